// Calls fail when RocksDB's do, with its words, and succeed when its do.
#include <filesystem>
#include <fstream>
#include <string>
#include <vector>

#include "tests/src/rocksdb/c_fixture.h"

namespace lissom::errors_test {
namespace {

using c_helpers::ErrorOf;
using c_helpers::Keep;
using c_helpers::Name;
using c_helpers::NewOptions;
using c_helpers::Owned;
using c_helpers::ReadFile;
using c_helpers::Refuses;
using c_helpers::Set;
using c_helpers::ValueOf;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::StartsWith;

class CErrors : public c_helpers::CFixture {
 protected:
  static auto Invalid(const std::string& words) {
    return AllOf(StartsWith("Invalid argument: "), HasSubstr(words));
  }
  std::vector<std::string> Tables() const {
    std::vector<std::string> paths;
    for (const auto& entry : std::filesystem::directory_iterator(path_)) {
      if (entry.path().extension() == ".sst") paths.push_back(entry.path());
    }
    return paths;
  }
};

TEST_F(CErrors, WithoutADatabase) {
  size_t count = 0;
  const auto missing = StartsWith("IO error: No such file or directory");
  EXPECT_THAT(
      ErrorOf(rocksdb_list_column_families, options_, path_.c_str(), &count),
      missing);
  EXPECT_THAT(ErrorOf(rocksdb_open_for_read_only, options_, path_.c_str(), 0),
              missing);
  rocksdb_options_set_create_if_missing(options_, 0);
  EXPECT_THAT(Open(), Invalid("does not exist (create_if_missing is false)"));
}

TEST_F(CErrors, WithAnOpenDatabase) {
  ASSERT_EQ(OpenFamilies({options_}), "");
  EXPECT_THAT(ErrorOf(rocksdb_create_column_family, db_, options_, "f1"),
              Invalid("Column family already exists"));
  EXPECT_THAT(ErrorOf(rocksdb_merge, db_, write_, "k", 1, "", 0),
              Refuses("merge_operator"));
  ASSERT_EQ(ErrorOf(rocksdb_drop_column_family, db_, families_[1]), "");
  const auto put = [&] {
    return ErrorOf(rocksdb_put_cf, db_, write_, families_[1], "k", 1, "", 0);
  };
  EXPECT_THAT(put(), Invalid("Invalid column family"));
  rocksdb_writeoptions_set_ignore_missing_column_families(write_, 1);
  EXPECT_EQ(put(), "");
  EXPECT_THAT(ErrorOf(rocksdb_open, options_, path_.c_str()),
              StartsWith("IO error: While lock file: " + path_ + "/LOCK: "));
  const auto backups = Owned(
      rocksdb_backup_engine_open(options_, (path_ + "2").c_str(), nullptr),
      rocksdb_backup_engine_close);
  EXPECT_THAT(ErrorOf(rocksdb_backup_engine_verify_backup, backups.get(), 7),
              StartsWith("NotFound: "));
  rocksdb_options_set_error_if_exists(options_, 1);
  EXPECT_THAT(Open(), Invalid("exists (error_if_exists is true)"));
  db_ = rocksdb_open_for_read_only(options_, path_.c_str(), 0, nullptr);
  ASSERT_NE(db_, nullptr);
  EXPECT_THAT(Put("k", ""), Refuses("read only mode"));
  EXPECT_THAT(Flush(), Refuses("read only mode"));
}

TEST_F(CErrors, WhenAWriteMayNotWait) {
  const auto locks = Owned(rocksdb_transactiondb_options_create(),
                           rocksdb_transactiondb_options_destroy);
  rocksdb_transactiondb_options_set_default_lock_timeout(locks.get(), 0);
  auto* const database =
      rocksdb_transactiondb_open(options_, locks.get(), path_.c_str(), nullptr);
  db_ = rocksdb_transactiondb_get_base_db(database);
  const auto how = Owned(rocksdb_transaction_options_create(),
                         rocksdb_transaction_options_destroy);
  const auto t =
      Owned(rocksdb_transaction_begin(database, write_, how.get(), nullptr),
            rocksdb_transaction_destroy);
  ASSERT_EQ(ErrorOf(rocksdb_transaction_put, t.get(), "k", 1, "", 0), "");
  EXPECT_THAT(Put("k", ""),
              StartsWith("Operation timed out: Timeout waiting to lock key"));
}

TEST_F(CErrors, AKeyThatIsTooLongToBeStoredIsAbsent) {
  auto* const database =
      rocksdb_optimistictransactiondb_open(options_, path_.c_str(), nullptr);
  db_ = rocksdb_optimistictransactiondb_get_base_db(database);
  const std::string key(9 << 20, 'k');
  const char* const bytes = key.data();
  const size_t key_size = key.size();
  EXPECT_EQ(Get(key), "absent");
  EXPECT_EQ(rocksdb_key_may_exist(db_, read_, bytes, key_size, nullptr, nullptr,
                                  nullptr, 0, nullptr),
            0);
  const auto how = Owned(rocksdb_optimistictransaction_options_create(),
                         rocksdb_optimistictransaction_options_destroy);
  const auto t = Owned(
      rocksdb_optimistictransaction_begin(database, write_, how.get(), nullptr),
      rocksdb_transaction_destroy);
  EXPECT_EQ(ValueOf(rocksdb_transaction_get, t.get(), read_, bytes, key_size),
            "absent");
  const auto read_many = [&](auto function, auto* handle) {
    return ValueOf([&](size_t* size, char** error) {
      char* value = nullptr;
      function(handle, read_, 1, &bytes, &key_size, &value, size, error);
      return value;
    });
  };
  EXPECT_EQ(read_many(rocksdb_multi_get, db_), "absent");
  EXPECT_EQ(read_many(rocksdb_transaction_multi_get_for_update, t.get()),
            "absent");
}

TEST_F(CErrors, TheOpenFindsEachTableThatIsDamaged) {
  rocksdb_options_set_disable_auto_compactions(options_, 1);
  ASSERT_EQ(Open(), "");
  // Tables that overlap, touch, hide each other, or have a single key.
  for (const std::string keys :
       {"az", "bd", "bd", "df", "d", "d", "ce", "xy", "~"}) {
    for (const char key : keys) ASSERT_EQ(Put({key}, keys), "");
    ASSERT_EQ(Flush(), "");
  }
  Close();
  const std::vector<std::string> tables = Tables();
  ASSERT_EQ(tables.size(), 9u);
  for (const std::string& table : tables) {
    const std::string bytes = ReadFile(table);
    std::ofstream(table) << std::string(bytes.size(), '\0');
    const auto names_it = AllOf(StartsWith("Corruption: "), HasSubstr(table),
                                HasSubstr("paranoid_checks"));
    EXPECT_THAT(Open(), names_it);
    EXPECT_THAT(ErrorOf(rocksdb_open_for_read_only, options_, path_.c_str(), 0),
                names_it);
    for (const char* lenient :
         {"paranoid_checks=false", "max_open_files=100"}) {
      ASSERT_EQ(Set(options_, lenient), "");
      EXPECT_EQ(Open(), "");
      ASSERT_EQ(Set(options_, "paranoid_checks=true;max_open_files=-1"), "");
    }
    Close();
    std::ofstream(table) << bytes;
  }
  ASSERT_EQ(Open(), "");
  EXPECT_EQ(Property("num-open-tables"), 9u);
}

TEST_F(CErrors, TheOpenPassesADamagedTableWhoseRangeIsDeleted) {
  rocksdb_options_set_disable_auto_compactions(options_, 1);
  ASSERT_EQ(OpenWith({"b", "c"}), "");
  ASSERT_EQ(Flush(), "");
  const std::string table = Tables().at(0);
  ASSERT_EQ(DeleteRange("a", "d"), "");
  Close();
  const size_t size = ReadFile(table).size();
  ASSERT_GT(size, 0u);
  std::ofstream(table) << std::string(size, '\0');
  EXPECT_EQ(Open(), "");
}

TEST_F(CErrors, ADamagedBlockOfDataDoesNotKeepTheDatabaseFromOpening) {
  ASSERT_EQ(Open(), "");
  ASSERT_EQ(Put("a", std::string(5000, 'a')) + Put("b", "b"), "");
  ASSERT_EQ(Flush(), "");
  Close();
  const std::string table = Tables().at(0);
  std::string bytes = ReadFile(table);
  bytes[10] ^= 1;
  std::ofstream(table) << bytes;
  ASSERT_EQ(Open(), "");
  EXPECT_THAT(Get("a"), StartsWith("Corruption: "));
}

TEST_F(CErrors, AFamilyOpensWithoutItsMergeOperatorAndLosesNoOperand) {
  const auto with_operator = NewOptions();
  const auto plain = NewOptions();
  rocksdb_options_set_merge_operator(
      with_operator.get(),
      rocksdb_mergeoperator_create(nullptr, Keep, c_helpers::Append, nullptr,
                                   nullptr, Name));
  ASSERT_EQ(Set(options_, "merge_operator=uint64add"), "");
  ASSERT_EQ(OpenFamilies({with_operator.get(), with_operator.get()}), "");
  const auto merge = [&](size_t i) {
    return ErrorOf(rocksdb_merge_cf, db_, write_, families_[i], "k", 1,
                   "12345678", 8);
  };
  const auto get = [&](size_t i) {
    return ValueOf(rocksdb_get_cf, db_, read_, families_[i], "k", size_t{1});
  };
  const auto compact = [&](size_t i) {
    rocksdb_compact_range_cf(db_, families_[i], nullptr, 0, nullptr, 0);
  };
  ASSERT_EQ(merge(0) + merge(1) + merge(2), "");
  compact(1);
  rocksdb_options_set_merge_operator(options_, nullptr);
  ASSERT_EQ(OpenFamilies({plain.get(), plain.get()}), "");
  EXPECT_EQ(get(1), "new12345678");
  EXPECT_THAT(get(2), HasSubstr("Merge operator failed"));
  EXPECT_THAT(merge(2), Refuses("merge_operator"));
  compact(2);
  EXPECT_EQ(ErrorOf(rocksdb_drop_column_family, db_, families_[1]), "");
  ASSERT_EQ(OpenFamilies({plain.get(), with_operator.get()}), "");
  EXPECT_EQ(get(2), "new12345678");
}

TEST_F(CErrors, TheNameOfAMissingOperatorNeedNotBeText) {
  rocksdb_options_set_merge_operator(
      options_,
      rocksdb_mergeoperator_create(nullptr, Keep, c_helpers::Append, nullptr,
                                   nullptr, [](void*) { return "caf\xe9"; }));
  ASSERT_EQ(Open(), "");
  ASSERT_EQ(ErrorOf(rocksdb_merge, db_, write_, "k", 1, "v", 1), "");
  rocksdb_options_set_merge_operator(options_, nullptr);
  EXPECT_EQ(Open(), "");
}

TEST_F(CErrors, ReadsMayIgnoreRangeDeletes) {
  ASSERT_EQ(OpenWith({"a", "b"}), "");
  ASSERT_EQ(Flush(), "");
  rocksdb_readoptions_set_ignore_range_deletions(read_, 1);
  const auto scan = [&] {
    const auto it = NewIterator();
    rocksdb_iter_seek_to_first(it.get());
    return Rest(it.get());
  };
  EXPECT_EQ(Get("a") + Get("c") + scan(), "aabsentab");
  const auto batch =
      Owned(rocksdb_writebatch_create(), rocksdb_writebatch_destroy);
  rocksdb_writebatch_delete_range(batch.get(), "b", 1, "c", 1);
  ASSERT_EQ(ErrorOf(rocksdb_write, db_, write_, batch.get()), "");
  EXPECT_EQ(Get("b") + Get("c") + scan(), "babsentab");
  rocksdb_readoptions_set_ignore_range_deletions(read_, 0);
  EXPECT_EQ(Get("b") + scan(), "absenta");
  rocksdb_readoptions_set_ignore_range_deletions(read_, 1);
  Compact();
  EXPECT_EQ(Get("b") + scan(), "absenta");
}

TEST_F(CErrors, ANullTimestampIsNone) {
  ASSERT_EQ(OpenWith({"k"}), "");
  for (const auto set : {rocksdb_readoptions_set_timestamp,
                         rocksdb_readoptions_set_iter_start_ts}) {
    set(read_, "12345678", 8);
    EXPECT_THAT(Get("k"),
                HasSubstr("Invalid argument: rocksdb_readoptions_set_"));
    set(read_, nullptr, 0);
    EXPECT_EQ(Get("k"), "k");
  }
}

TEST_F(CErrors, FifoIsAcceptedIfItDeletesNothing) {
  const auto fifo = Owned(rocksdb_fifo_compaction_options_create(),
                          rocksdb_fifo_compaction_options_destroy);
  rocksdb_fifo_compaction_options_set_max_table_files_size(fifo.get(),
                                                           UINT64_MAX);
  rocksdb_options_set_fifo_compaction_options(options_, fifo.get());
  rocksdb_options_set_compaction_style(options_, rocksdb_fifo_compaction);
  EXPECT_THAT(Open(), Refuses("default ttl"));
  rocksdb_options_set_ttl(options_, 0);
  EXPECT_EQ(Open(), "");
  rocksdb_options_set_ttl(options_, 60);
  EXPECT_THAT(Open(), Refuses("FIFO"));
  ASSERT_EQ(
      Set(options_, "ttl=0;compaction_options_fifo={max_data_files_size=1G}"),
      "");
  EXPECT_THAT(Open(), Refuses("FIFO"));
}

TEST_F(CErrors, TheRecoveryThatSkipsRecordsOpensAnIntactDatabase) {
  rocksdb_options_set_wal_recovery_mode(
      options_, rocksdb_skip_any_corrupted_records_recovery);
  ASSERT_EQ(OpenWith({"a", "z"}), "");
  ASSERT_EQ(Open(), "");
  EXPECT_EQ(Get("z"), "z");
}

TEST_F(CErrors, TheRecoveryThatSkipsRecordsReportsADamagedOne) {
  rocksdb_options_set_wal_recovery_mode(
      options_, rocksdb_skip_any_corrupted_records_recovery);
  rocksdb_writeoptions_set_sync(write_, 1);
  ASSERT_EQ(OpenWith({"first", "second", "third", "fourth"}), "");
  const std::string crashed = path_ + "2";
  std::filesystem::copy(path_, crashed);
  for (const auto& entry : std::filesystem::directory_iterator(crashed)) {
    if (entry.path().extension() != ".log") continue;
    std::string bytes = ReadFile(entry.path());
    const size_t at = bytes.find("second");
    if (at != std::string::npos) bytes[at] ^= 1;
    std::ofstream(entry.path()) << bytes;
  }
  EXPECT_THAT(ErrorOf(rocksdb_open, options_, crashed.c_str()),
              StartsWith("Corruption: "));
}

}  // namespace
}  // namespace lissom::errors_test
