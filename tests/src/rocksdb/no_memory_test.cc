// Lets each allocation of a call fail in turn. No exception may leave the call,
// and it either does all its work or reports an error.
#include <string>
#include <utility>

#include "gtest/gtest.h"
#include "tests/src/rocksdb/c_helpers.h"
#include "tests/support/allocation_counter.h"

namespace lissom::no_memory_test {
namespace {

using c_helpers::Owned;
using c_helpers::Take;

class NoMemory : public testing::Test {
 protected:
  NoMemory() {
    rocksdb_options_set_create_if_missing(options_, 1);
    rocksdb_options_set_env(options_, env_);
  }
  ~NoMemory() override {
    rocksdb_writeoptions_destroy(write_);
    rocksdb_readoptions_destroy(read_);
    rocksdb_options_destroy(options_);
    rocksdb_env_destroy(env_);
  }

  // `work` gets a new database, and returns whether it has reported no error.
  // Then `check` runs.
  template <typename Work, typename Check>
  void TryAll(Work work, Check check) {
    long failing = 0;
    for (bool has_failed = true; has_failed; ++failing) {
      const std::string path = "/db" + std::to_string(failing);
      const auto database = Owned(
          rocksdb_optimistictransactiondb_open(options_, path.c_str(), nullptr),
          rocksdb_optimistictransactiondb_close);
      database_ = database.get();
      db_ = rocksdb_optimistictransactiondb_get_base_db(database_);
      rocksdb_put(db_, write_, "a", 1, value_.data(), value_.size(), nullptr);
      bool has_worked = false;
      has_failed = WithFailingAllocation(failing, [&] { has_worked = work(); });
      if (has_worked) check();
      EXPECT_TRUE(has_worked || has_failed);
    }
    EXPECT_TRUE(failing > 5 || !kCountsAllocations);
  }
  bool HasNoError() {
    const bool has_none = error_ == nullptr;
    rocksdb_free(std::exchange(error_, nullptr));
    return has_none;
  }
  std::string Get(const char* key) {
    return c_helpers::ValueOf(rocksdb_get, db_, read_, key, 1);
  }

  rocksdb_env_t* const env_ = rocksdb_create_mem_env();
  rocksdb_options_t* const options_ = rocksdb_options_create();
  rocksdb_readoptions_t* const read_ = rocksdb_readoptions_create();
  rocksdb_writeoptions_t* const write_ = rocksdb_writeoptions_create();
  const std::string value_ = std::string(300, 'v');
  rocksdb_optimistictransactiondb_t* database_ = nullptr;
  rocksdb_t* db_ = nullptr;
  char* error_ = nullptr;
};

TEST_F(NoMemory, ABatchIsWrittenWholeOrNotAtAll) {
  const auto write = [&] {
    const auto batch =
        Owned(rocksdb_writebatch_create(), rocksdb_writebatch_destroy);
    if (batch == nullptr) return false;
    rocksdb_writebatch_put(batch.get(), "b", 1, value_.data(), value_.size());
    rocksdb_writebatch_set_save_point(batch.get());
    rocksdb_writebatch_put(batch.get(), "c", 1, value_.data(), value_.size());
    rocksdb_write(db_, write_, batch.get(), &error_);
    return HasNoError();
  };
  TryAll(write, [&] { EXPECT_EQ(Get("b") + Get("c"), value_ + value_); });
}

TEST_F(NoMemory, AScanOfATransactionIsCompleteOrFails) {
  const auto how = Owned(rocksdb_optimistictransaction_options_create(),
                         rocksdb_optimistictransaction_options_destroy);
  rocksdb_optimistictransaction_options_set_set_snapshot(how.get(), 1);
  int keys = 0;
  const auto scan = [&] {
    const auto t = Owned(rocksdb_optimistictransaction_begin(
                             database_, write_, how.get(), nullptr),
                         rocksdb_transaction_destroy);
    if (t == nullptr) return false;
    rocksdb_transaction_put(t.get(), "b", 1, value_.data(), value_.size(),
                            &error_);
    const auto it = Owned(rocksdb_transaction_create_iterator(t.get(), read_),
                          rocksdb_iter_destroy);
    if (!HasNoError() || it == nullptr) return false;
    rocksdb_iter_seek_to_first(it.get());
    for (keys = 0; rocksdb_iter_valid(it.get()) != 0; ++keys)
      rocksdb_iter_next(it.get());
    rocksdb_iter_get_error(it.get(), &error_);
    rocksdb_transaction_commit(t.get(), &error_);
    return HasNoError();
  };
  TryAll(scan, [&] {
    EXPECT_EQ(keys, 2);
    EXPECT_EQ(Get("b"), value_);
  });
}

TEST_F(NoMemory, AMultiGetHasTheValueOrAnError) {
  char* value = nullptr;
  size_t size = 0;
  const auto read = [&] {
    const char* const key = "a";
    const size_t key_size = 1;
    for (int i = 0; i < 2 && error_ == nullptr; ++i) {
      rocksdb_free(std::exchange(value, nullptr));
      rocksdb_multi_get(db_, read_, 1, &key, &key_size, &value, &size, &error_);
    }
    return HasNoError();
  };
  TryAll(read,
         [&] { EXPECT_EQ(Take(std::exchange(value, nullptr), size), value_); });
}

}  // namespace
}  // namespace lissom::no_memory_test
