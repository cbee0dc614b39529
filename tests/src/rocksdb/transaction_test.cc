// The C functions of transactions, as far as compare_test does not cover them.
#include <new>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/src/rocksdb/c_fixture.h"
#include "util/threads/sync_point.h"

namespace lissom::transaction_test {
namespace {

using c_helpers::ErrorOf;
using c_helpers::Owned;
using c_helpers::Refuses;
using c_helpers::ValueOf;
using ::testing::HasSubstr;
using ::testing::StartsWith;

class CTransactions : public c_helpers::CFixture {};

class CLockingTransactions : public c_helpers::CFixture {
 protected:
  ~CLockingTransactions() override {
    rocksdb_transaction_options_destroy(how_);
  }

  void OpenWithLocks(int64_t max_locks = -1) {
    const auto locks = Owned(rocksdb_transactiondb_options_create(),
                             rocksdb_transactiondb_options_destroy);
    rocksdb_transactiondb_options_set_max_num_locks(locks.get(), max_locks);
    rocksdb_transactiondb_options_set_transaction_lock_timeout(locks.get(), 0);
    database_ = rocksdb_transactiondb_open(options_, locks.get(), path_.c_str(),
                                           nullptr);
    db_ = rocksdb_transactiondb_get_base_db(database_);
  }
  auto Begin() {
    return Owned(rocksdb_transaction_begin(database_, write_, how_, nullptr),
                 rocksdb_transaction_destroy);
  }
  static std::string PutIn(const auto& transaction, const std::string& key,
                           const std::string& value = "v") {
    return ErrorOf(rocksdb_transaction_put, transaction.get(), key.data(),
                   key.size(), value.data(), value.size());
  }
  static std::string Commit(const auto& transaction) {
    return ErrorOf(rocksdb_transaction_commit, transaction.get());
  }
  static std::string Name(const auto& transaction, const std::string& name) {
    return ErrorOf(rocksdb_transaction_set_name, transaction.get(), name.data(),
                   name.size());
  }

  rocksdb_transactiondb_t* database_ = nullptr;
  rocksdb_transaction_options_t* const how_ =
      rocksdb_transaction_options_create();
};

TEST_F(CLockingTransactions, ShareTheLimitOnLocksUntilTheyEnd) {
  const auto is_over = HasSubstr("max_num_locks");
  OpenWithLocks(2);
  auto first = Begin();
  const auto second = Begin();
  EXPECT_EQ(PutIn(first, "a"), "");
  EXPECT_EQ(PutIn(first, "a"), "");
  EXPECT_THAT(PutIn(second, "a"), StartsWith("Operation timed out: "));
  const auto lock = [&](const char* key) {
    size_t size = 0;
    return ErrorOf(rocksdb_transaction_get_for_update, second.get(), read_, key,
                   1u, &size, 1);
  };
  EXPECT_EQ(lock("b"), "");
  EXPECT_EQ(PutIn(second, "b"), "");
  EXPECT_THAT(PutIn(first, "c"), is_over);
  EXPECT_THAT(lock("c"), is_over);
  EXPECT_EQ(Commit(first), "");
  EXPECT_EQ(PutIn(second, "d"), "");
  first = Begin();
  EXPECT_THAT(PutIn(first, "e"), is_over);
  EXPECT_EQ(ErrorOf(rocksdb_transaction_rollback, second.get()), "");
  EXPECT_EQ(PutIn(first, "e"), "");
  EXPECT_EQ(PutIn(first, "f"), "");
  first.reset();
  EXPECT_EQ(PutIn(second, "e"), "");
  EXPECT_EQ(PutIn(second, "f"), "");
  EXPECT_EQ(Commit(second), "");
  EXPECT_EQ(Get("a") + Get("c") + Get("f"), "vabsentv");
}

TEST_F(CLockingTransactions, ShareTheLimitOnLocksWithPlainWrites) {
  const auto is_over = HasSubstr("max_num_locks");
  OpenWithLocks(2);
  const auto write_batch = [&](const std::string& keys) {
    const auto batch =
        Owned(rocksdb_writebatch_create(), rocksdb_writebatch_destroy);
    for (const char& key : keys) {
      rocksdb_writebatch_put(batch.get(), &key, 1, "v", 1);
    }
    return ErrorOf(rocksdb_transactiondb_write, database_, write_, batch.get());
  };
  EXPECT_THAT(write_batch("xyz"), is_over);
  EXPECT_EQ(write_batch("xyx"), "");
  const auto transaction = Begin();
  EXPECT_EQ(PutIn(transaction, "a"), "");
  EXPECT_THAT(write_batch("xz"), is_over);
  EXPECT_EQ(Put("x", "new"), "");
  EXPECT_EQ(PutIn(transaction, "b"), "");
  EXPECT_THAT(Put("z", "v"), is_over);
  EXPECT_THAT(Delete("x"), is_over);
  EXPECT_EQ(write_batch(""), "");
  EXPECT_EQ(Commit(transaction), "");
  EXPECT_EQ(Delete("y"), "");
  EXPECT_EQ(Get("x") + Get("y") + Get("z"), "newabsentabsent");
}

TEST_F(CLockingTransactions, RejectOnlyTheChangesThatExceedTheirSize) {
  OpenWithLocks();
  rocksdb_transaction_options_set_max_write_batch_size(how_, 23);
  const auto transaction = Begin();
  EXPECT_EQ(PutIn(transaction, "a"), "");
  EXPECT_THAT(PutIn(transaction, "b", "vv"), StartsWith("Operation aborted: "));
  EXPECT_EQ(PutIn(transaction, "c"), "");
  EXPECT_EQ(Commit(transaction), "");
  EXPECT_EQ(Get("a") + Get("b") + Get("c"), "vabsentv");
}

TEST_F(CLockingTransactions, AreCommittedOnlyOnceAndNotWithoutTheirPrepare) {
  OpenWithLocks();
  const auto transaction = Begin();
  EXPECT_EQ(Commit(transaction), "");
  EXPECT_EQ(PutIn(transaction, "a"), "");
  EXPECT_THAT(Commit(transaction), HasSubstr("already been committed"));
  EXPECT_THAT(ErrorOf(rocksdb_transaction_rollback, transaction.get()),
              HasSubstr("already been committed"));
  rocksdb_transaction_begin(database_, write_, how_, transaction.get());
  EXPECT_EQ(PutIn(transaction, "b"), "");
  EXPECT_EQ(Commit(transaction), "");
  rocksdb_transaction_options_set_skip_prepare(how_, 0);
  rocksdb_transaction_begin(database_, write_, how_, transaction.get());
  EXPECT_EQ(PutIn(transaction, "c"), "");
  EXPECT_THAT(Commit(transaction), HasSubstr("not prepared"));
  EXPECT_EQ(Get("a") + Get("b") + Get("c"), "absentvabsent");
}

TEST_F(CLockingTransactions, HaveUniqueNames) {
  OpenWithLocks();
  auto first = Begin();
  auto second = Begin();
  const auto third = Begin();
  EXPECT_THAT(Name(first, ""), StartsWith("Invalid argument: "));
  EXPECT_EQ(Name(first, "a"), "");
  EXPECT_THAT(Name(first, "b"), HasSubstr("already been named"));
  EXPECT_THAT(Name(second, "a"), HasSubstr("unique"));
  EXPECT_EQ(Commit(first), "");
  EXPECT_EQ(Name(second, "a"), "");
  first.reset();
  EXPECT_THAT(Name(third, "a"), HasSubstr("unique"));
  second.reset();
  EXPECT_EQ(Name(third, "a"), "");
  rocksdb_transaction_begin(database_, write_, how_, third.get());
  EXPECT_EQ(Name(third, "a"), "");
}

TEST_F(CTransactions, AnExpiredTransactionCannotBeCommitted) {
  const auto locks = Owned(rocksdb_transactiondb_options_create(),
                           rocksdb_transactiondb_options_destroy);
  auto* const database =
      rocksdb_transactiondb_open(options_, locks.get(), path_.c_str(), nullptr);
  db_ = rocksdb_transactiondb_get_base_db(database);
  const auto how = Owned(rocksdb_transaction_options_create(),
                         rocksdb_transaction_options_destroy);
  const auto commit = [&](int64_t milliseconds) {
    rocksdb_transaction_options_set_expiration(how.get(), milliseconds);
    const auto t =
        Owned(rocksdb_transaction_begin(database, write_, how.get(), nullptr),
              rocksdb_transaction_destroy);
    EXPECT_EQ(ErrorOf(rocksdb_transaction_put, t.get(), "k", 1, "v", 1), "");
    if (milliseconds == 0) {  // Others can take its lock.
      EXPECT_EQ(ErrorOf(rocksdb_delete, db_, write_, "k", 1), "");
    }
    return ErrorOf(rocksdb_transaction_commit, t.get());
  };
  EXPECT_THAT(commit(0), StartsWith("Operation expired: "));
  EXPECT_EQ(Get("k"), "absent");
  EXPECT_EQ(commit(INT64_MAX), "");
  EXPECT_EQ(Get("k"), "v");
}

// The timeout for locks is zero, and a write must still wait for other writes.
TEST_F(CTransactions, ThreadsCountInTransactionsBesidePlainWrites) {
  const auto locks = Owned(rocksdb_transactiondb_options_create(),
                           rocksdb_transactiondb_options_destroy);
  rocksdb_transactiondb_options_set_default_lock_timeout(locks.get(), 0);
  rocksdb_transactiondb_options_set_transaction_lock_timeout(locks.get(), -1);
  auto* const database =
      rocksdb_transactiondb_open(options_, locks.get(), path_.c_str(), nullptr);
  db_ = rocksdb_transactiondb_get_base_db(database);
  ASSERT_EQ(Put("count", ""), "");
  const auto how = Owned(rocksdb_transaction_options_create(),
                         rocksdb_transaction_options_destroy);
  const auto count = [&] {
    const auto t =
        Owned(rocksdb_transaction_begin(database, write_, how.get(), nullptr),
              rocksdb_transaction_destroy);
    for (int i = 0; i < 200; ++i) {
      const std::string more =
          "+" + ValueOf([&](size_t* size, char** error) {
            return rocksdb_transaction_get_for_update(t.get(), read_, "count",
                                                      5, size, 1, error);
          });
      EXPECT_EQ(ErrorOf(rocksdb_transaction_put, t.get(), "count", 5,
                        more.data(), more.size()),
                "");
      EXPECT_EQ(ErrorOf(rocksdb_transaction_commit, t.get()), "");
      EXPECT_EQ(Put("other", more), "");
      rocksdb_transaction_begin(database, write_, how.get(), t.get());
    }
  };
  std::vector<std::thread> threads(3);
  for (std::thread& thread : threads) thread = std::thread(count);
  for (std::thread& thread : threads) thread.join();
  EXPECT_EQ(Get("count"), std::string(600, '+'));
}

TEST_F(CTransactions, ASyncedCommitOfNothingSyncsEarlierWrites) {
  rocksdb_options_enable_statistics(options_);
  auto* const database =
      rocksdb_optimistictransactiondb_open(options_, path_.c_str(), nullptr);
  db_ = rocksdb_optimistictransactiondb_get_base_db(database);
  const auto how = Owned(rocksdb_optimistictransaction_options_create(),
                         rocksdb_optimistictransaction_options_destroy);
  ASSERT_EQ(Put("k", ""), "");
  constexpr uint32_t kWalSyncs = 84;
  for (const unsigned char sync : {0, 1}) {
    rocksdb_writeoptions_set_sync(write_, sync);
    const auto t = Owned(rocksdb_optimistictransaction_begin(
                             database, write_, how.get(), nullptr),
                         rocksdb_transaction_destroy);
    EXPECT_EQ(ErrorOf(rocksdb_transaction_commit, t.get()), "");
    EXPECT_EQ(rocksdb_options_statistics_get_ticker_count(options_, kWalSyncs),
              sync);
  }
}

TEST_F(CTransactions, ALargeCommitWithoutMemoryKeepsChangesAndSavePoints) {
  auto* const database =
      rocksdb_optimistictransactiondb_open(options_, path_.c_str(), nullptr);
  db_ = rocksdb_optimistictransactiondb_get_base_db(database);
  const auto how = Owned(rocksdb_optimistictransaction_options_create(),
                         rocksdb_optimistictransaction_options_destroy);
  const auto t = Owned(
      rocksdb_optimistictransaction_begin(database, write_, how.get(), nullptr),
      rocksdb_transaction_destroy);
  const std::string value(1 << 20, 'v');
  for (char key = 'a'; key <= 't'; ++key) {
    if (key == 'c') rocksdb_transaction_set_savepoint(t.get());
    rocksdb_transaction_put(t.get(), &key, 1, value.data(), value.size(),
                            nullptr);
  }
  const auto has = [&](char key) {
    return value == ValueOf([&](size_t* size, char** error) {
             return rocksdb_transaction_get(t.get(), read_, &key, 1, size,
                                            error);
           });
  };
  int releases = 0;
  SyncPoints::Set("InsertBatch:ReleasesPages", [&] {
    if (++releases == 3) throw std::bad_alloc();
  });
  const std::string failure = ErrorOf(rocksdb_transaction_commit, t.get());
  SyncPoints::ClearAll();
  ASSERT_NE(failure, "");
  EXPECT_TRUE(has('b') && has('c') && has('t'));
  EXPECT_EQ(ErrorOf(rocksdb_transaction_rollback_to_savepoint, t.get()), "");
  EXPECT_TRUE(has('b') && !has('c'));
  EXPECT_EQ(ErrorOf(rocksdb_transaction_commit, t.get()), failure);
  EXPECT_EQ(Get("b"), "absent");
}

// The first read begins lissom's transaction, or sorts the changes.
TEST_F(CTransactions, ThreadsReadThroughOneTransactionAtOnce) {
  auto* const database =
      rocksdb_optimistictransactiondb_open(options_, path_.c_str(), nullptr);
  db_ = rocksdb_optimistictransactiondb_get_base_db(database);
  const auto how = Owned(rocksdb_optimistictransaction_options_create(),
                         rocksdb_optimistictransaction_options_destroy);
  const auto t = Owned(
      rocksdb_optimistictransaction_begin(database, write_, how.get(), nullptr),
      rocksdb_transaction_destroy);
  ASSERT_EQ(Put("k", "stored"), "");
  const auto read = [&](const std::string& expected) {
    const auto it = Owned(rocksdb_transaction_create_iterator(t.get(), read_),
                          rocksdb_iter_destroy);
    rocksdb_iter_seek(it.get(), "k", 1);
    EXPECT_EQ(Rest(it.get()), "k");
    for (int i = 0; i < 2000; ++i) {
      const std::string absent = "absent" + std::to_string(i);
      EXPECT_EQ(ValueOf([&](size_t* size, char** error) {
                  return rocksdb_transaction_get_for_update(
                      t.get(), read_, absent.data(), absent.size(), size, 1,
                      error);
                }),
                "absent");
      EXPECT_EQ(
          ValueOf(rocksdb_transaction_get, t.get(), read_, "k", size_t{1}),
          expected);
      EXPECT_EQ(ValueOf([&](size_t* size, char** error) {
                  const char* const key = "k";
                  const size_t key_size = 1;
                  char* value = nullptr;
                  rocksdb_transaction_multi_get(t.get(), read_, 1, &key,
                                                &key_size, &value, size, error);
                  return value;
                }),
                expected);
    }
  };
  const auto read_at_once = [&](const std::string& expected) {
    std::vector<std::jthread> readers(4);
    for (std::jthread& reader : readers) reader = std::jthread(read, expected);
  };
  read_at_once("stored");
  for (int i = 0; i <= 20'000; ++i) {
    const std::string key = i == 20'000 ? "k" : std::to_string(i);
    rocksdb_transaction_put(t.get(), key.data(), key.size(), "own", 3, nullptr);
  }
  read_at_once("own");
  EXPECT_EQ(ErrorOf(rocksdb_transaction_commit, t.get()), "");
  EXPECT_EQ(Get("k"), "own");
}

TEST_F(CTransactions, ATransactionDoesNotCommitLessThanItShows) {
  auto* const database =
      rocksdb_optimistictransactiondb_open(options_, path_.c_str(), nullptr);
  db_ = rocksdb_optimistictransactiondb_get_base_db(database);
  const auto how = Owned(rocksdb_optimistictransaction_options_create(),
                         rocksdb_optimistictransaction_options_destroy);
  const auto t = Owned(
      rocksdb_optimistictransaction_begin(database, write_, how.get(), nullptr),
      rocksdb_transaction_destroy);
  const auto batch =
      Owned(rocksdb_transaction_get_writebatch_wi(t.get()), rocksdb_free);
  ASSERT_EQ(ErrorOf(rocksdb_transaction_put, t.get(), "j", 1, "", 0), "");
  rocksdb_writebatch_wi_clear(batch.get());  // The size stays the same.
  rocksdb_writebatch_wi_put(batch.get(), "k", 1, "", 0);
  EXPECT_THAT(ErrorOf(rocksdb_transaction_commit, t.get()),
              Refuses("rocksdb_transaction_get_writebatch_wi"));
}

}  // namespace
}  // namespace lissom::transaction_test
