// Gives the same random calls to lissom and to the system's RocksDB, through
// the same C names, and compares all results.
#include <dlfcn.h>

#include <algorithm>
#include <array>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "gtest/gtest.h"
#include "tests/src/rocksdb/c_helpers.h"
#include "tests/support/temporary_directory.h"
#include "tests/support/test_env.h"
#include "util/coding.h"

// The function of this name in the library that the script runs on.
#define C(name) Pick(&rocksdb_##name, "rocksdb_" #name)

namespace lissom::compare_test {
namespace {

using c_helpers::ErrorOf;
using c_helpers::Take;
using c_helpers::ValueOf;

enum class Mode : uint8_t { kPlain, kLocks, kOptimistic, kTtl };

// Holds a database, draws arguments, and writes down what it sees.
class Script {
 public:
  // `library` is RocksDB's, or null for lissom.
  Script(void* library, uint64_t seed, Mode mode)
      : library_(library), random_(seed), mode_(mode) {
    C(options_set_create_if_missing)(options_, 1);
    C(options_set_create_missing_column_families)(options_, 1);
    C(options_set_write_buffer_size)(options_, 1 << 20);
    C(options_set_prefix_extractor)
    (options_, C(slicetransform_create_fixed_prefix)(1));
    if (mode == Mode::kTtl) {
      // Otherwise it would be open when an expired value goes.
      C(options_set_disable_auto_compactions)(options_, 1);
    } else {
      C(options_set_merge_operator)
      (options_, C(mergeoperator_create)(
                     nullptr, c_helpers::Keep, c_helpers::Append,
                     c_helpers::NoPartialMerge, nullptr, c_helpers::Name));
    }
    Open();
  }
  ~Script() {
    Close();
    C(writeoptions_destroy)(write_);
    C(options_destroy)(options_);
  }

  const std::vector<std::string>& seen() const { return seen_; }

 protected:
  template <typename Function>
  Function Pick(Function ours, const char* name) const {
    return library_ == nullptr
               ? ours
               : reinterpret_cast<Function>(dlsym(library_, name));
  }

  // Only the kind of an error is compared.
  void See(const std::string& call, const std::string& result) {
    seen_.push_back(
        absl::StrCat(call, " -> ", result.substr(0, result.find(':'))));
  }
  std::string Key() {
    const uint64_t number = random_.Uniform(24);
    return {static_cast<char>('a' + number / 4),
            static_cast<char>('0' + number % 4)};
  }
  std::string Value() {
    return random_.OneIn(8) ? "" : absl::StrCat(seen_.size(), ",");
  }
  // Returns 0 to 4 hours in seconds.
  int Hours() { return static_cast<int>(random_.Uniform(5)) * 3600; }
  rocksdb_column_family_handle_t* Family() {
    return families_[random_.Uniform(2)];
  }

  void Open() {
    const char* const path = directory_.path().c_str();
    const char* const names[] = {"default", "other"};
    const rocksdb_options_t* const each[] = {options_, options_};
    char* error = nullptr;
    if (mode_ == Mode::kPlain) {
      db_ = C(open_column_families)(options_, path, 2, names, each, families_,
                                    &error);
    } else if (mode_ == Mode::kTtl) {
      const int ttls[] = {Hours(), Hours()};
      db_ = C(open_column_families_with_ttl)(options_, path, 2, names, each,
                                             families_, ttls, &error);
    } else if (mode_ == Mode::kLocks) {
      auto* const locks = C(transactiondb_options_create)();
      C(transactiondb_options_set_transaction_lock_timeout)(locks, 0);
      C(transactiondb_options_set_default_lock_timeout)(locks, 0);
      with_locks_ = C(transactiondb_open_column_families)(
          options_, locks, path, 2, names, each, families_, &error);
      C(transactiondb_options_destroy)(locks);
    } else {
      optimistic_ = C(optimistictransactiondb_open_column_families)(
          options_, path, 2, names, each, families_, &error);
      db_ = C(optimistictransactiondb_get_base_db)(optimistic_);
    }
    ASSERT_EQ(error, nullptr) << error;
  }
  void Close() {
    for (auto* family : families_) C(column_family_handle_destroy)(family);
    if (mode_ == Mode::kPlain || mode_ == Mode::kTtl) return C(close)(db_);
    if (mode_ == Mode::kLocks) return C(transactiondb_close)(with_locks_);
    C(optimistictransactiondb_close_base_db)(db_);
    C(optimistictransactiondb_close)(optimistic_);
  }

  void SeePosition(const std::string& move, rocksdb_iterator_t* it) {
    std::string entry = "end " + ErrorOf(C(iter_get_error), it);
    if (C(iter_valid)(it) != 0) {
      size_t size = 0;
      const char* bytes = C(iter_key)(it, &size);
      entry.assign(bytes, size);
      bytes = C(iter_value)(it, &size);
      entry.append("=").append(bytes, size);
    }
    See(move, entry);
  }
  // Moves at random, and destroys the iterator. It calls `before_seek`, too.
  template <typename Change>
  void Walk(rocksdb_iterator_t* it, Change before_seek) {
    for (int i = 0; i < 12; ++i) {
      const uint64_t move = random_.Uniform(C(iter_valid)(it) != 0 ? 16 : 4);
      const std::string key = Key();
      if (move < 4) before_seek();
      if (move == 0) C(iter_seek_to_first)(it);
      if (move == 1) C(iter_seek_to_last)(it);
      if (move == 2) C(iter_seek)(it, key.data(), key.size());
      if (move == 3) C(iter_seek_for_prev)(it, key.data(), key.size());
      if (move >= 4) (move < 11 ? C(iter_next) : C(iter_prev))(it);
      SeePosition(absl::StrCat("move ", move, " ", key), it);
    }
    C(iter_destroy)(it);
  }

  // Calls a function that reads several keys of several families.
  template <typename Function, typename Handle>
  void ReadThree(Function function, Handle* handle,
                 rocksdb_readoptions_t* read) {
    const std::string keys[] = {Key(), Key(), Key()};
    const rocksdb_column_family_handle_t* in[] = {Family(), Family(), Family()};
    const char* const bytes[] = {keys[0].data(), keys[1].data(),
                                 keys[2].data()};
    const size_t key_sizes[] = {2, 2, 2};
    char* values[3];
    size_t sizes[3];
    char* errors[3];
    function(handle, read, in, 3, bytes, key_sizes, values, sizes, errors);
    for (int i = 0; i < 3; ++i) {
      See("multi_get " + keys[i],
          Take(values[i], sizes[i]) + Take(errors[i], 1));
    }
  }

  void* const library_;
  Random random_;
  const Mode mode_;
  const TemporaryDirectory directory_{"compare_test"};
  rocksdb_options_t* const options_ = C(options_create)();
  rocksdb_writeoptions_t* const write_ = C(writeoptions_create)();
  rocksdb_t* db_ = nullptr;
  rocksdb_transactiondb_t* with_locks_ = nullptr;
  rocksdb_optimistictransactiondb_t* optimistic_ = nullptr;
  rocksdb_column_family_handle_t* families_[2] = {};
  std::vector<std::string> seen_;
};

class PlainScript : public Script {
 public:
  using Script::Script;
  ~PlainScript() { ReleaseSnapshot(); }

  void Step() {
    const uint64_t choice = random_.Uniform(400);
    if (choice < 170) return Write();
    if (choice < 200) return WriteBatch();
    if (choice < 220) return ReadIndexedBatch();
    if (choice < 380) return Read();
    if (choice < 396) {
      ReleaseSnapshot();
      snapshot_ = C(create_snapshot)(db_);
    } else if (choice < 399) {
      C(compact_range_cf)(db_, Family(), nullptr, 0, nullptr, 0);
    } else {
      ReleaseSnapshot();
      Close();
      Open();
    }
  }

 private:
  void ReleaseSnapshot() {
    if (snapshot_ != nullptr) C(release_snapshot)(db_, snapshot_);
    snapshot_ = nullptr;
  }

  void Write() {
    auto* const family = Family();
    const std::string key = Key();
    const std::string value = Value();
    const uint64_t kind = random_.Uniform(16);
    const auto call = [&](auto function, auto... rest) {
      See(absl::StrCat("write ", kind, " ", key),
          ErrorOf(function, db_, write_, family, key.data(), key.size(),
                  rest...));
    };
    if (kind == 0) return call(C(delete_range_cf), (key + "z").data(), 3);
    if (kind < 4) return call(C(delete_cf));
    call(kind < 8 ? C(merge_cf) : C(put_cf), value.data(), value.size());
  }

  void WriteBatch() {
    rocksdb_writebatch_t* const batch = C(writebatch_create)();
    for (int i = 0; i < 8; ++i) {
      auto* const family = Family();
      const std::string key = Key();
      const std::string value(random_.OneIn(20) ? 200 : 1, 'b');
      const std::string end = std::max(key, Key());
      const uint64_t kind = random_.Uniform(9);
      const auto pair =
          kind == 0 ? C(writebatch_merge_cf) : C(writebatch_put_cf);
      if (kind < 3)
        pair(batch, family, key.data(), 2, value.data(), value.size());
      if (kind == 3) C(writebatch_delete_cf)(batch, family, key.data(), 2);
      if (kind == 4) C(writebatch_delete_range_cf)
      (batch, family, key.data(), 2, end.data(), 2);
      if (kind == 5) C(writebatch_put_log_data)(batch, key.data(), 2);
      if (kind == 6) C(writebatch_set_save_point)(batch);
      if (kind == 7) See("pop", ErrorOf(C(writebatch_pop_save_point), batch));
      if (kind == 8)
        See("undo", ErrorOf(C(writebatch_rollback_to_save_point), batch));
    }
    size_t size = 0;
    const char* const bytes = C(writebatch_data)(batch, &size);
    seen_.emplace_back(bytes, size);
    rocksdb_writebatch_t* const copy = C(writebatch_create_from)(bytes, size);
    See("write", ErrorOf(C(write), db_, write_, copy));
    C(writebatch_destroy)(copy);
    C(writebatch_destroy)(batch);
  }

  // RocksDB 7 cannot iterate over the merges of a batch, so only the second
  // family gets any.
  void ChangeIndexedBatch(rocksdb_writebatch_wi_t* batch) {
    auto* const family = Family();
    const std::string key = Key();
    const std::string value = Value();
    const uint64_t kind = random_.Uniform(8);
    const auto pair = kind < 2 && family == families_[1]
                          ? C(writebatch_wi_merge_cf)
                          : C(writebatch_wi_put_cf);
    if (kind < 4)
      pair(batch, family, key.data(), 2, value.data(), value.size());
    if (kind / 2 == 2) C(writebatch_wi_delete_cf)(batch, family, key.data(), 2);
    if (kind == 6) C(writebatch_wi_set_save_point)(batch);
  }

  void ReadIndexedBatch() {
    rocksdb_writebatch_wi_t* const batch = C(writebatch_wi_create)(0, 1);
    rocksdb_readoptions_t* const read = C(readoptions_create)();
    for (int i = 0; i < 30; ++i) {
      ChangeIndexedBatch(batch);
      if (random_.OneIn(10)) {
        See("undo", ErrorOf(C(writebatch_wi_rollback_to_save_point), batch));
      }
      auto* const family = Family();
      const std::string key = Key();
      See("batch " + key, ValueOf(C(writebatch_wi_get_from_batch_cf), batch,
                                  options_, family, key.data(), 2));
      See("both " + key, ValueOf(C(writebatch_wi_get_from_batch_and_db_cf),
                                 batch, db_, read, family, key.data(), 2));
    }
    Walk(C(writebatch_wi_create_iterator_with_base)(
             batch, C(create_iterator)(db_, read)),
         [&] { ChangeIndexedBatch(batch); });
    See("write", ErrorOf(C(write_writebatch_wi), db_, write_, batch));
    C(readoptions_destroy)(read);
    C(writebatch_wi_destroy)(batch);
  }

  void Read() {
    rocksdb_readoptions_t* const read = C(readoptions_create)();
    if (random_.OneIn(3)) C(readoptions_set_snapshot)(read, snapshot_);
    auto* const family = Family();
    const std::string lower = Key();
    const std::string upper = std::max(lower, Key()) + "0";
    See("get " + lower, ValueOf(C(get_cf), db_, read, family, lower.data(), 2));
    ReadThree(C(multi_get_cf), db_, read);
    const uint64_t limits = random_.Uniform(8);
    if ((limits & 1) != 0)
      C(readoptions_set_iterate_lower_bound)(read, lower.data(), 2);
    if ((limits & 2) != 0)
      C(readoptions_set_iterate_upper_bound)(read, upper.data(), 3);
    if ((limits & 4) != 0) C(readoptions_set_prefix_same_as_start)(read, 1);
    See(absl::StrCat("iterator ", limits, " ", lower, " ", upper), "");
    Walk(C(create_iterator_cf)(db_, read, family), [&] { Write(); });
    C(readoptions_destroy)(read);
  }

  const rocksdb_snapshot_t* snapshot_ = nullptr;
};

// Each open has other TTLs. Ingestions supply the old values, whose ages lie
// midway between two TTLs.
class TtlScript : public Script {
 public:
  using Script::Script;

  void Step() {
    const uint64_t choice = random_.Uniform(200);
    auto* const family = Family();
    const std::string key = Key();
    const std::string value = Value();
    if (choice < 10) {
      See("put " + key, ErrorOf(C(put_cf), db_, write_, family, key.data(), 2,
                                value.data(), value.size()));
    } else if (choice < 15) {
      See("delete " + key,
          ErrorOf(C(delete_cf), db_, write_, family, key.data(), 2));
    } else if (choice < 19) {
      Ingest(family);
    } else if (choice < 21) {
      See("compact", "");
      C(compact_range_cf)(db_, family, nullptr, 0, nullptr, 0);
    } else if (choice < 22) {
      See("reopen", "");
      Close();
      Open();
    } else {
      rocksdb_readoptions_t* const read = C(readoptions_create)();
      See("get " + key, ValueOf(C(get_cf), db_, read, family, key.data(), 2));
      ReadThree(C(multi_get_cf), db_, read);
      if (choice < 50) Walk(C(create_iterator_cf)(db_, read, family), [] {});
      C(readoptions_destroy)(read);
    }
  }

 private:
  void Ingest(rocksdb_column_family_handle_t* family) {
    const std::string path = directory_.path() + "/to-ingest";
    auto* const env = C(envoptions_create)();
    auto* const file = C(sstfilewriter_create)(env, options_);
    std::string errors = ErrorOf(C(sstfilewriter_open), file, path.c_str());
    std::set<std::string> keys;
    for (int i = 0; i < 10; ++i) keys.insert(Key());
    const int64_t now = absl::ToUnixSeconds(absl::Now());
    for (const std::string& key : keys) {
      std::string value = Value();
      const int age = 1800 + Hours() * (random_.OneIn(8) ? 1000 : 1);
      AppendFixed32(&value, static_cast<uint32_t>(now - age));
      errors += ErrorOf(C(sstfilewriter_put), file, key.data(), 2, value.data(),
                        value.size());
    }
    errors += ErrorOf(C(sstfilewriter_finish), file);
    auto* const how = C(ingestexternalfileoptions_create)();
    const char* const name = path.c_str();
    errors += ErrorOf(C(ingest_external_file_cf), db_, family, &name, 1, how);
    EXPECT_EQ(errors, "");
    C(ingestexternalfileoptions_destroy)(how);
    C(sstfilewriter_destroy)(file);
    C(envoptions_destroy)(env);
  }
};

// The results of these calls depend on the tables. So each step begins with at
// most one table, without gaps between its keys, and with a few unflushed keys.
class FileScript : public Script {
 public:
  using Script::Script;

  void Step() {
    if (++steps_ % 100 != 0) return;  // It takes much longer than other steps.
    See("clear",
        ErrorOf(C(delete_range_cf), db_, write_, families_[0], "a", 1, "z", 1));
    Compact();
    if (!random_.OneIn(3)) {
      for (const char key : Letters()) Put(key);
      Compact();
    }
    for (uint64_t i = random_.Uniform(3); i > 0; --i) Put(Letters().front());
    random_.OneIn(2) ? Ingest() : DeleteFiles();
    rocksdb_readoptions_t* const read = C(readoptions_create)();
    for (char key = 'a'; key < 'm'; ++key) {
      See({key}, ValueOf(C(get), db_, read, &key, 1));
    }
    C(readoptions_destroy)(read);
  }

 private:
  // Unless it is forced, RocksDB moves range deletes down and keeps them.
  void Compact() {
    constexpr unsigned char kForce = 2;
    auto* const how = C(compactoptions_create)();
    C(compactoptions_set_bottommost_level_compaction)(how, kForce);
    C(compact_range_opt)(db_, how, nullptr, 0, nullptr, 0);
    C(compactoptions_destroy)(how);
  }
  std::string Letters() {
    const size_t first = random_.Uniform(9);
    return std::string("abcdefghijkl").substr(first, 1 + random_.Uniform(4));
  }
  void Put(char key) {
    const std::string value = Value();
    See(std::string("put ") + key,
        ErrorOf(C(put), db_, write_, &key, 1, value.data(), value.size()));
  }

  void DeleteFiles() {
    const char first = static_cast<char>('a' + random_.Uniform(6));
    const char last = static_cast<char>('f' + random_.Uniform(7));
    See(std::string("delete files ") + first + last,
        ErrorOf(C(delete_file_in_range), db_, &first, 1, &last, 1));
  }

  void WriteFile(const std::string& path) {
    auto* const env = C(envoptions_create)();
    auto* const writer = C(sstfilewriter_create)(env, options_);
    See("open", ErrorOf(C(sstfilewriter_open), writer, path.c_str()));
    const std::string value = Value();
    for (const char key : Letters()) {
      See(std::string("add ") + key, ErrorOf(C(sstfilewriter_put), writer, &key,
                                             1, value.data(), value.size()));
    }
    See("finish", ErrorOf(C(sstfilewriter_finish), writer));
    C(sstfilewriter_destroy)(writer);
    C(envoptions_destroy)(env);
  }
  void Ingest() {
    const std::string paths[] = {directory_.path() + "/first",
                                 directory_.path() + "/second"};
    for (const std::string& path : paths) WriteFile(path);
    const char* const names[] = {paths[0].c_str(), paths[1].c_str()};
    const uint64_t choice = random_.Uniform(8);
    auto* const how = C(ingestexternalfileoptions_create)();
    C(ingestexternalfileoptions_set_allow_global_seqno)(how, choice & 1);
    C(ingestexternalfileoptions_set_allow_blocking_flush)(how, choice & 2);
    See(absl::StrCat("ingest ", choice),
        ErrorOf(C(ingest_external_file), db_, names, 1 + choice / 4, how));
    C(ingestexternalfileoptions_destroy)(how);
  }

  uint64_t steps_ = 0;
};

// Three transactions and plain writes take turns. Nothing waits for a lock.
class TransactionScript : public Script {
 public:
  using Script::Script;
  ~TransactionScript() {
    for (auto* transaction : transactions_) {
      if (transaction != nullptr) C(transaction_destroy)(transaction);
    }
  }

  void Step() {
    const uint64_t number = random_.Uniform(3);
    if (transactions_[number] == nullptr) Begin(number);
    rocksdb_transaction_t* const transaction = transactions_[number];
    const uint64_t choice = random_.Uniform(20);
    See(absl::StrCat("transaction ", number, " does ", choice), "");
    if (choice < 8) return Change(transaction);
    if (choice < 14) return Read(transaction, choice);
    if (choice < 16) return WriteBeside();
    if (choice == 16) return UndoChange(transaction);
    if (choice == 17) {
      // It continues with its old snapshot.
      return See("rollback", ErrorOf(C(transaction_rollback), transaction));
    }
    See("commit", ErrorOf(C(transaction_commit), transaction));

    Begin(number);
  }

 private:
  void Begin(uint64_t number) {
    rocksdb_transaction_t*& transaction = transactions_[number];
    const unsigned char takes_snapshot = random_.OneIn(2);
    if (mode_ == Mode::kLocks) {
      auto* const options = C(transaction_options_create)();
      C(transaction_options_set_set_snapshot)(options, takes_snapshot);
      transaction =
          C(transaction_begin)(with_locks_, write_, options, transaction);
      return C(transaction_options_destroy)(options);
    }
    auto* const options = C(optimistictransaction_options_create)();
    C(optimistictransaction_options_set_set_snapshot)(options, takes_snapshot);
    transaction = C(optimistictransaction_begin)(optimistic_, write_, options,
                                                 transaction);
    C(optimistictransaction_options_destroy)(options);
  }

  // If a key is locked and has also changed, lissom reports the change at once,
  // and RocksDB first waits for the lock.
  void SeeLock(const std::string& call, const std::string& result) {
    const bool has_failed = result.starts_with("Resource busy") ||
                            result.starts_with("Operation timed out");
    See(call, has_failed ? "no lock" : result);
  }

  void Change(rocksdb_transaction_t* transaction) {
    auto* const family = Family();
    const std::string key = Key();
    const std::string value = Value();
    const uint64_t kind = random_.Uniform(4);
    const auto pair = kind == 1 && family == families_[1]
                          ? C(transaction_merge_cf)
                          : C(transaction_put_cf);
    SeeLock("change " + key,
            kind == 0 ? ErrorOf(C(transaction_delete_cf), transaction, family,
                                key.data(), 2)
                      : ErrorOf(pair, transaction, family, key.data(), 2,
                                value.data(), value.size()));
  }

  // lissom keeps the lock of an undone change, so nothing else uses its key.
  void UndoChange(rocksdb_transaction_t* transaction) {
    const std::string key = absl::StrCat("c", seen_.size());
    See("undo", ErrorOf(C(transaction_rollback_to_savepoint), transaction));
    C(transaction_set_savepoint)(transaction);
    See("put", ErrorOf(C(transaction_put), transaction, key.data(), key.size(),
                       "", 0));
    Read(transaction, 13);
    See("undo", ErrorOf(C(transaction_rollback_to_savepoint), transaction));
  }

  void Read(rocksdb_transaction_t* transaction, uint64_t choice) {
    rocksdb_readoptions_t* const read = C(readoptions_create)();
    const rocksdb_snapshot_t* const snapshot =
        C(transaction_get_snapshot)(transaction);
    if (random_.OneIn(2)) C(readoptions_set_snapshot)(read, snapshot);
    auto* const family = Family();
    const std::string key = Key();
    const auto for_update = [&](size_t* size, char** error) {
      return C(transaction_get_for_update_cf)(transaction, read, family,
                                              key.data(), 2, size, 1, error);
    };
    if (choice < 10) SeeLock("for update " + key, ValueOf(for_update));
    See("get " + key, ValueOf(C(transaction_get_cf), transaction, read, family,
                              key.data(), 2));
    if (choice == 12) ReadThree(C(transaction_multi_get_cf), transaction, read);
    if (choice == 13)
      Walk(C(transaction_create_iterator)(transaction, read), [] {});
    C(free)(const_cast<rocksdb_snapshot_t*>(snapshot));
    C(readoptions_destroy)(read);
  }

  void WriteBeside() {
    auto* const family = Family();
    const std::string key = Key();
    See("put " + key,
        mode_ == Mode::kLocks
            ? ErrorOf(C(transactiondb_put_cf), with_locks_, write_, family,
                      key.data(), 2, "p", 1)
            : ErrorOf(C(put_cf), db_, write_, family, key.data(), 2, "p", 1));
  }

  std::array<rocksdb_transaction_t*, 3> transactions_ = {};
};

template <typename Kind>
void Compare(Mode mode) {
  void* const rocksdb = dlopen(LISSOM_SYSTEM_ROCKSDB, RTLD_NOW | RTLD_LOCAL);
  ASSERT_NE(rocksdb, nullptr) << LISSOM_SYSTEM_ROCKSDB;
  const uint64_t seed = TestSeed();
  const auto run = [&](void* library) {
    Kind script(library, seed, mode);
    for (uint64_t i = Scaled(6000); i > 0; --i) script.Step();
    return script.seen();
  };
  const std::vector<std::string> theirs = run(rocksdb);
  const std::vector<std::string> ours = run(nullptr);
  const size_t same = static_cast<size_t>(
      std::mismatch(theirs.begin(), theirs.end(), ours.begin(), ours.end())
          .first -
      theirs.begin());
  if (same == theirs.size()) return;
  std::string before;
  for (size_t i = same - std::min<size_t>(same, 30); i < same; ++i) {
    absl::StrAppend(&before, theirs[i], "\n");
  }
  FAIL() << before << "RocksDB: " << theirs[same]
         << "\nlissom: " << ours.at(same);
}

TEST(SameAsRocksDb, WithoutTransactions) { Compare<PlainScript>(Mode::kPlain); }
TEST(SameAsRocksDb, WithTtlsThatChange) { Compare<TtlScript>(Mode::kTtl); }
TEST(SameAsRocksDb, WithFiles) { Compare<FileScript>(Mode::kPlain); }
TEST(SameAsRocksDb, WithLocks) { Compare<TransactionScript>(Mode::kLocks); }
TEST(SameAsRocksDb, WithOptimisticTransactions) {
  Compare<TransactionScript>(Mode::kOptimistic);
}

}  // namespace
}  // namespace lissom::compare_test

#undef C
