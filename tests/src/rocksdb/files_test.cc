// Where files go, who may read them, and how large they may become.
#include <chrono>
#include <cstdint>
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "lissom/testing/memory_file_system.h"
#include "src/rocksdb/open/database.h"
#include "src/rocksdb/open/directories.h"
#include "tests/src/rocksdb/c_fixture.h"
#include "tests/support/latch.h"

namespace lissom::files_test {
namespace {

using c_helpers::ErrorOf;
using c_helpers::Owned;
using c_helpers::ReadFile;
using c_helpers::Variable;
using ::testing::AllOf;
using ::testing::HasSubstr;
using ::testing::StartsWith;

class CFiles : public c_helpers::CFixture {
 protected:
  auto NewManager() {
    auto manager = Owned(rocksdb_sst_file_manager_create(nullptr),
                         rocksdb_sst_file_manager_destroy);
    rocksdb_options_set_sst_file_manager(options_, manager.get());
    return manager;
  }
  std::string WaitForCompact(uint64_t timeout_micros = 0) {
    const auto how = Owned(rocksdb_wait_for_compact_options_create(),
                           rocksdb_wait_for_compact_options_destroy);
    rocksdb_wait_for_compact_options_set_timeout(how.get(), timeout_micros);
    return ErrorOf(rocksdb_wait_for_compact, db_, how.get());
  }
  // Makes a table with the letters of `keys`, as deep in the tree as it can be.
  void IngestTable(const std::string& keys, const std::string& value) {
    const std::string file = path_ + ".new";
    const char* const name = file.c_str();
    const auto writer = Owned(rocksdb_sstfilewriter_create(nullptr, options_),
                              rocksdb_sstfilewriter_destroy);
    std::string errors =
        ErrorOf(rocksdb_sstfilewriter_open, writer.get(), name);
    for (const char& key : keys) {
      errors += ErrorOf(rocksdb_sstfilewriter_put, writer.get(), &key, 1u,
                        value.data(), value.size());
    }
    errors += ErrorOf(rocksdb_sstfilewriter_finish, writer.get());
    const auto how = Owned(rocksdb_ingestexternalfileoptions_create(),
                           rocksdb_ingestexternalfileoptions_destroy);
    errors += ErrorOf(rocksdb_ingest_external_file, db_, &name, 1u, how.get());
    EXPECT_EQ(errors, "");
  }
  // Deletes the files in the range, and returns the keys that are left.
  std::string DeleteFiles(const char* first, const char* last) {
    EXPECT_EQ(ErrorOf(rocksdb_delete_file_in_range, db_, first, first ? 1u : 0u,
                      last, last ? 1u : 0u),
              "");
    const auto it = NewIterator();
    rocksdb_iter_seek_to_first(it.get());
    return Rest(it.get());
  }
};

TEST_F(CFiles, OnlyWholeTablesBelowLevel0AreDeleted) {
  rocksdb_options_set_disable_auto_compactions(options_, 1);
  ASSERT_EQ(Open(), "");
  for (const char* const keys : {"ac", "dfg", "hk", "xz"})
    IngestTable(keys, "old");
  ASSERT_EQ(Put("f", "flushed") + Flush() + Put("g", "unflushed"), "");
  const auto before = NewIterator();
  EXPECT_EQ(DeleteFiles("b", "j"), "acfghkxz");
  EXPECT_EQ(Get("f") + Get("g"), "flushedunflushed");
  EXPECT_EQ(DeleteFiles(nullptr, "c"), "fghkxz");
  rocksdb_iter_seek_to_first(before.get());
  EXPECT_EQ(Rest(before.get()), "acdfghkxz");
}

TEST_F(CFiles, ADeletedFileLeavesTheDiskAndStaysDeleted) {
  ASSERT_EQ(Open(), "");
  IngestTable("ab", "old");
  const auto files = Owned(rocksdb_livefiles(db_), rocksdb_livefiles_destroy);
  const std::string name = rocksdb_livefiles_name(files.get(), 0);
  IngestTable("cd", "old");
  rocksdb_delete_file(db_, name.c_str());
  EXPECT_FALSE(std::filesystem::exists(path_ + name));
  ASSERT_EQ(Open(), "");
  EXPECT_EQ(Get("a") + Get("c"), "absentold");
}

TEST_F(CFiles, OnlyTheOldestFileOfLevel0CanBeDeletedByItsName) {
  rocksdb_options_set_disable_auto_compactions(options_, 1);
  ASSERT_EQ(Open(), "");
  for (const char* const key : {"a", "b"}) {
    ASSERT_EQ(Put(key, key), "");
    ASSERT_EQ(Flush(), "");
  }
  ASSERT_EQ(Property("num-files-at-level0"), 2u);
  const auto files = Owned(rocksdb_livefiles(db_), rocksdb_livefiles_destroy);
  const std::string one = rocksdb_livefiles_name(files.get(), 0);
  const std::string other = rocksdb_livefiles_name(files.get(), 1);
  rocksdb_delete_file(db_, std::max(one, other).c_str());
  EXPECT_EQ(DeleteFiles(nullptr, nullptr), "ab");
  rocksdb_delete_file(db_, std::min(one, other).c_str());
  EXPECT_EQ(Get("a") + Get("b"), "absentb");
}

TEST_F(CFiles, DeletingFilesBringsNoOldValueBack) {
  ASSERT_EQ(c_helpers::Set(options_,
                           "disable_auto_compactions=true;"
                           "compression=kNoCompression;"
                           "max_bytes_for_level_base=16384"),
            "");
  ASSERT_EQ(Open(), "");
  IngestTable("amz", std::string(100'000, 'o'));
  IngestTable("m", "new");
  ASSERT_EQ(Property("num-files-at-level0"), 0u);
  EXPECT_EQ(DeleteFiles("m", "m"), "amz");
  EXPECT_EQ(Get("m"), "new");
  EXPECT_EQ(DeleteFiles("a", nullptr), "");
}

TEST_F(CFiles, DeletingFilesSparesTheValuesBelowMergeOperands) {
  rocksdb_options_set_merge_operator(
      options_, rocksdb_mergeoperator_create(
                    nullptr, c_helpers::Keep, c_helpers::Append,
                    c_helpers::NoPartialMerge, nullptr, c_helpers::Name));
  ASSERT_EQ(Open(), "");
  for (const char* const keys : {"a", "b", "c"}) IngestTable(keys, "old");
  ASSERT_EQ(ErrorOf(rocksdb_merge, db_, write_, "a", 1, "1", 1), "");
  ASSERT_EQ(Flush(), "");
  ASSERT_EQ(ErrorOf(rocksdb_merge, db_, write_, "b", 1, "2", 1), "");
  EXPECT_EQ(DeleteFiles(nullptr, nullptr), "ab");
  EXPECT_EQ(Get("a") + Get("b"), "old1old2");
}

TEST_F(CFiles, WalFilesGoWhenTheyAreOlderThanTheirTtl) {
  const auto make_files_old = [&] {
    for (const auto& file : std::filesystem::directory_iterator(path_)) {
      if (file.path().extension() != ".log") continue;
      std::error_code ignored;  // The database may remove the file meanwhile.
      std::filesystem::last_write_time(
          file,
          std::filesystem::file_time_type::clock::now() - std::chrono::hours(2),
          ignored);
    }
  };
  rocksdb_options_set_WAL_ttl_seconds(options_, 3600);
  ASSERT_EQ(OpenWith({"a"}), "");
  ASSERT_EQ(Flush() + Put("b", "") + Flush() + WaitForCompact(), "");
  EXPECT_EQ(Since(1), "1 2 ");
  make_files_old();
  ASSERT_EQ(Put("c", "") + Flush() + WaitForCompact(), "");
  EXPECT_THAT(Since(1), testing::Not(StartsWith("1 ")));
  EXPECT_EQ(Since(3), "3 ");
  Close();
  make_files_old();
  ASSERT_EQ(Open(), "");
  EXPECT_THAT(Since(3), testing::Not(StartsWith("3 ")));
}

TEST_F(CFiles, DirectoriesOnAnotherFileSystemAreRejected) {
  const char* const elsewhere = "/dev/absent/data";
  rocksdb_options_set_wal_dir(options_, elsewhere);
  EXPECT_THAT(Open(), c_helpers::Refuses("wal_dir"));
  rocksdb_options_set_wal_dir(options_, (path_ + "/wal").c_str());
  const auto path =
      Owned(rocksdb_dbpath_create(elsewhere, 0), rocksdb_dbpath_destroy);
  const rocksdb_dbpath_t* paths[] = {path.get()};
  rocksdb_options_set_db_paths(options_, paths, 1);
  EXPECT_THAT(Open(), c_helpers::Refuses("db_paths"));
  EXPECT_FALSE(std::filesystem::exists(path_));
  rocksdb_options_set_db_paths(options_, paths, 0);
  ASSERT_EQ(Open(), "");
  rocksdb_options_set_cf_paths(options_, paths, 1);
  EXPECT_THAT(ErrorOf(rocksdb_create_column_family, db_, options_, "new"),
              c_helpers::Refuses("cf_paths"));
}

TEST_F(CFiles, AFileManagerCountsTheTablesOfAllItsOpenDatabases) {
  const auto manager = NewManager();
  ASSERT_EQ(OpenWith({"a"}), "");
  ASSERT_EQ(Flush(), "");
  const uint64_t first = Property("live-sst-files-size");
  EXPECT_EQ(rocksdb_sst_file_manager_get_total_size(manager.get()), first);
  auto other = Owned(db_, rocksdb_close);
  db_ = rocksdb_open(options_, (path_ + "2").c_str(), nullptr);
  ASSERT_EQ(Put("b", ""), "");
  ASSERT_EQ(Flush(), "");
  const uint64_t second = Property("live-sst-files-size");
  EXPECT_EQ(rocksdb_sst_file_manager_get_total_size(manager.get()),
            first + second);
  other.reset();
  EXPECT_EQ(rocksdb_sst_file_manager_get_total_size(manager.get()), second);
}

TEST_F(CFiles, AtItsLimitOnlyDeletesAreAcceptedUntilTheyHaveMadeRoom) {
  const auto manager = NewManager();
  rocksdb_sst_file_manager_set_max_allowed_space_usage(manager.get(), 100);
  auto* const database =
      rocksdb_optimistictransactiondb_open(options_, path_.c_str(), nullptr);
  db_ = rocksdb_optimistictransactiondb_get_base_db(database);
  ASSERT_EQ(Put("a", std::string(1000, 'a')), "");
  EXPECT_FALSE(
      rocksdb_sst_file_manager_is_max_allowed_space_reached(manager.get()));
  ASSERT_EQ(Flush(), "");
  EXPECT_TRUE(
      rocksdb_sst_file_manager_is_max_allowed_space_reached(manager.get()));
  const auto is_full = StartsWith(
      "IO error: Space limit reached: Max allowed space was reached");
  EXPECT_THAT(Put("b", ""), is_full);
  const auto batch =
      Owned(rocksdb_writebatch_create(), rocksdb_writebatch_destroy);
  rocksdb_writebatch_delete(batch.get(), "a", 1);
  EXPECT_EQ(ErrorOf(rocksdb_write, db_, write_, batch.get()), "");
  rocksdb_writebatch_put(batch.get(), "b", 1, "", 0);
  EXPECT_THAT(ErrorOf(rocksdb_write, db_, write_, batch.get()), is_full);
  const auto how = Owned(rocksdb_optimistictransaction_options_create(),
                         rocksdb_optimistictransaction_options_destroy);
  const auto t = Owned(
      rocksdb_optimistictransaction_begin(database, write_, how.get(), nullptr),
      rocksdb_transaction_destroy);
  ASSERT_EQ(ErrorOf(rocksdb_transaction_put, t.get(), "b", 1, "", 0), "");
  EXPECT_THAT(ErrorOf(rocksdb_transaction_commit, t.get()), is_full);
  EXPECT_EQ(Get("b"), "absent");
  Compact();
  EXPECT_EQ(Put("c", ""), "");
}

TEST(CreateParents, MakesThemDurableButNotThePathItself) {
  MemoryFileSystem files;
  rocksdb_c::CreateParents(files, "/a/b/db/");
  const auto image = files.CrashImageNow(CrashPolicy::SyncedOnly());
  EXPECT_TRUE(rocksdb_c::Exists(*image, "/a/b"));
  EXPECT_FALSE(rocksdb_c::Exists(files, "/a/b/db"));
}

TEST_F(CFiles, NoFileGoesUntilTheLastHoldHasEnded) {
  const auto paths = [&] {
    std::set<std::filesystem::path> all;
    for (const auto& entry : std::filesystem::directory_iterator(path_)) {
      if (entry.path().extension() != ".tmp") all.insert(entry.path());
    }
    return all;
  };
  ASSERT_EQ(OpenWith({"a"}), "");
  ASSERT_EQ(ErrorOf(rocksdb_enable_file_deletions, db_), "");
  ASSERT_EQ(ErrorOf(rocksdb_disable_file_deletions, db_), "");
  ASSERT_EQ(ErrorOf(rocksdb_disable_file_deletions, db_), "");
  ASSERT_EQ(Flush(), "");
  const auto live = Owned(rocksdb_livefiles(db_), rocksdb_livefiles_destroy);
  const std::string table = path_ + rocksdb_livefiles_name(live.get(), 0);
  const auto before = paths();
  ASSERT_EQ(Put("a", "new"), "");
  Compact();
  ASSERT_EQ(ErrorOf(rocksdb_enable_file_deletions, db_), "");
  EXPECT_EQ(Property("is-file-deletions-enabled"), 0u);
  EXPECT_THAT(paths(), testing::IsSupersetOf(before));
  const auto how = Owned(rocksdb_wait_for_compact_options_create(),
                         rocksdb_wait_for_compact_options_destroy);
  ASSERT_EQ(ErrorOf(rocksdb_wait_for_compact, db_, how.get()), "");
  const std::string copy = path_ + ".copy";
  std::filesystem::create_directory(copy);
  for (const auto& path : paths()) std::filesystem::copy(path, copy);
  ASSERT_EQ(ErrorOf(rocksdb_enable_file_deletions, db_), "");
  EXPECT_EQ(Property("is-file-deletions-enabled"), 1u);
  Close();
  EXPECT_FALSE(std::filesystem::exists(table));
  db_ = rocksdb_open(options_, copy.c_str(), nullptr);
  ASSERT_NE(db_, nullptr);
  EXPECT_EQ(Get("a"), "new");
}

TEST_F(CFiles, AFeedReadsTheLogsThatAreHeld) {
  for (const uint64_t kept_mebibytes : {0, 1}) {
    rocksdb_options_set_WAL_size_limit_MB(options_, kept_mebibytes);
    ASSERT_EQ(Open(), "");
    ASSERT_EQ(ErrorOf(rocksdb_disable_file_deletions, db_), "");
    for (int i = 0; i < 4; ++i) {
      ASSERT_EQ(Put("k", std::string(600'000, 'v')), "");
      ASSERT_EQ(Flush(), "");
    }
    ASSERT_EQ(WaitForCompact(), "");
    EXPECT_EQ(Since(1), "1 2 3 4 ");
    ASSERT_EQ(ErrorOf(rocksdb_enable_file_deletions, db_), "");
    EXPECT_THAT(Since(1), HasSubstr("no longer contains"));
    Close();
    std::filesystem::remove_all(path_);
  }
}

TEST_F(CFiles, AFileManagerCountsHeldFilesButRefusesNoWriteForThem) {
  const auto manager = NewManager();
  ASSERT_EQ(c_helpers::Set(options_, "compression=0;enable_blob_files=true"),
            "");
  rocksdb_sst_file_manager_set_max_allowed_space_usage(manager.get(), 350'000);
  const auto expect_size_on_disk = [&](bool is_reached) {
    ASSERT_EQ(WaitForCompact(), "");
    uint64_t bytes = 0;
    for (const auto& entry : std::filesystem::directory_iterator(path_)) {
      const std::string type = entry.path().extension();
      if (type == ".sst" || type == ".blob") bytes += entry.file_size();
    }
    EXPECT_EQ(rocksdb_sst_file_manager_get_total_size(manager.get()), bytes);
    EXPECT_EQ(
        rocksdb_sst_file_manager_is_max_allowed_space_reached(manager.get()),
        is_reached);
  };
  ASSERT_EQ(Open(), "");
  ASSERT_EQ(ErrorOf(rocksdb_disable_file_deletions, db_), "");
  for (int i = 0; i < 6; ++i) {
    ASSERT_EQ(Put("k", std::string(100'000, 'v')), "");
    Compact();
  }
  expect_size_on_disk(true);
  ASSERT_EQ(ErrorOf(rocksdb_enable_file_deletions, db_), "");
  expect_size_on_disk(false);
}

TEST_F(CFiles, TheWaitForCompactionsEndsWithItsTimeout) {
  Latch may_go_on(1);
  const auto block = [](void* latch, int, const char*, size_t, const char*,
                        size_t, char**, size_t*,
                        unsigned char*) -> unsigned char {
    static_cast<Latch*>(latch)->wait();
    return 0;
  };
  const auto filter =
      Owned(rocksdb_compactionfilter_create(&may_go_on, c_helpers::Keep, block,
                                            c_helpers::Name),
            rocksdb_compactionfilter_destroy);
  rocksdb_options_set_compaction_filter(options_, filter.get());
  rocksdb_options_set_level0_file_num_compaction_trigger(options_, 2);
  ASSERT_EQ(Open(), "");
  for (int i = 0; i < 2; ++i) {
    EXPECT_EQ(Put("k", "v"), "");
    EXPECT_EQ(Flush(), "");
  }
  EXPECT_THAT(WaitForCompact(1), StartsWith("Operation timed out: "));
  may_go_on.count_down();
  EXPECT_EQ(WaitForCompact(UINT64_MAX), "");
  EXPECT_EQ(Property("num-files-at-level0"), 0u);
  Close();
}

TEST_F(CFiles, TheOldFlagEndsAllHoldsAndAnOpenRemovesWhatWasHeld) {
  ASSERT_EQ(OpenWith({"a"}), "");
  ASSERT_EQ(Flush(), "");
  for (int i = 0; i < 2; ++i) rocksdb_disable_file_deletions(db_, nullptr);
  // NOLINTNEXTLINE(performance-no-int-to-ptr): it is the flag of RocksDB 8.
  rocksdb_enable_file_deletions(db_, reinterpret_cast<char**>(uintptr_t{1}));
  EXPECT_EQ(Property("is-file-deletions-enabled"), 1u);
  rocksdb_disable_file_deletions(db_, nullptr);
  const auto live = Owned(rocksdb_livefiles(db_), rocksdb_livefiles_destroy);
  const std::string table = path_ + rocksdb_livefiles_name(live.get(), 0);
  ASSERT_EQ(Put("a", "new"), "");
  Compact();
  Close();
  EXPECT_TRUE(std::filesystem::exists(table));
  ASSERT_EQ(Open(), "");
  EXPECT_EQ(Get("a"), "new");
  Close();
  EXPECT_FALSE(std::filesystem::exists(table));
}

TEST_F(CFiles, AHoldDoesNotKeepTheOldNameOfAnIngestedFile) {
  ASSERT_EQ(Open(), "");
  const auto writer = Owned(rocksdb_sstfilewriter_create(nullptr, options_),
                            rocksdb_sstfilewriter_destroy);
  const auto how = Owned(rocksdb_ingestexternalfileoptions_create(),
                         rocksdb_ingestexternalfileoptions_destroy);
  rocksdb_ingestexternalfileoptions_set_move_files(how.get(), 1);
  ASSERT_EQ(ErrorOf(rocksdb_disable_file_deletions, db_), "");
  for (const char* const name : {"/1.sst", "/0000001.sst", "/000900.sst"}) {
    const std::string file = path_ + name;
    const char* const path = file.c_str();
    ASSERT_EQ(ErrorOf(rocksdb_sstfilewriter_open, writer.get(), path), "");
    ASSERT_EQ(ErrorOf(rocksdb_sstfilewriter_put, writer.get(), "k", 1, "v", 1),
              "");
    ASSERT_EQ(ErrorOf(rocksdb_sstfilewriter_finish, writer.get()), "");
    ASSERT_EQ(ErrorOf(rocksdb_ingest_external_file, db_, &path, 1, how.get()),
              "");
    EXPECT_FALSE(std::filesystem::exists(file)) << name;
  }
}

TEST_F(CFiles, TheEndOfAHoldRemovesNothingFromALaterDatabase) {
  const auto how = Owned(rocksdb_wait_for_compact_options_create(),
                         rocksdb_wait_for_compact_options_destroy);
  for (const bool closes : {false, true}) {
    ASSERT_EQ(OpenWith({"old"}), "");
    ASSERT_EQ(ErrorOf(rocksdb_disable_file_deletions, db_), "");
    ASSERT_EQ(Flush(), "");
    ASSERT_EQ(Put("old", "again"), "");
    Compact();
    rocksdb_wait_for_compact_options_set_close_db(how.get(), closes ? 1 : 0);
    ASSERT_EQ(ErrorOf(rocksdb_wait_for_compact, db_, how.get()), "");
    const auto old = Owned(std::exchange(db_, nullptr), rocksdb_close);
    const auto empty_directory = [&] {
      for (const auto& entry : std::filesystem::directory_iterator(path_)) {
        std::filesystem::remove(entry.path());
      }
    };
    empty_directory();
    ASSERT_EQ(OpenWith({"new"}), "");
    ASSERT_EQ(Flush(), "");
    Close();
    ASSERT_EQ(ErrorOf(rocksdb_enable_file_deletions, old.get()), "");
    ASSERT_EQ(Open(), "");
    EXPECT_EQ(Get("new"), "new");
    Close();
    empty_directory();
  }
}

TEST_F(CFiles, TheListOfCompressionsCountsFromTheBaseLevel) {
  ASSERT_EQ(c_helpers::Set(
                options_,
                "compression_per_level=kNoCompression:kNoCompression:kZSTD;"
                "max_bytes_for_level_base=500K"),
            "");
  ASSERT_EQ(Open(), "");
  const std::string value(100'000, 'v');
  const auto how =
      Owned(rocksdb_compactoptions_create(), rocksdb_compactoptions_destroy);
  rocksdb_compactoptions_set_bottommost_level_compaction(how.get(), 2);
  const auto compacted_bytes = [&] {
    rocksdb_compact_range_opt(db_, how.get(), nullptr, 0, nullptr, 0);
    return Property("live-sst-files-size");
  };
  ASSERT_EQ(Put("k", value), "");
  EXPECT_GT(compacted_bytes(), value.size());
  for (int i = 0; i < 9; ++i) ASSERT_EQ(Put(std::to_string(i), value), "");
  ASSERT_EQ(Flush(), "");
  EXPECT_LT(compacted_bytes(), value.size());
}

TEST_F(CFiles, AListThatIsSetAfterTheOpenCountsFromTheBaseLevelToo) {
  ASSERT_EQ(Open(), "");
  const std::string value(100'000, 'v');
  const auto bytes_with = [&](const char* name, const char* text) {
    EXPECT_EQ(ErrorOf(rocksdb_set_options, db_, 1, &name, &text), "");
    EXPECT_EQ(Put("k", value), "");
    Compact();
    return Property("live-sst-files-size");
  };
  EXPECT_GT(bytes_with("compression_per_level", "0:0:kZSTD"), value.size());
  EXPECT_LT(bytes_with("max_bytes_for_level_base", "50K"), value.size());
}

TEST_F(CFiles, TheLogGoesToItsDirectory) {
  const std::string logs = directory_.path() + "/logs";
  rocksdb_options_set_db_log_dir(options_, logs.c_str());
  rocksdb_options_set_bloom_locality(options_, 7);
  for (int i = 0; i < 3; ++i) ASSERT_EQ(Open(), "");
  Close();
  EXPECT_FALSE(std::filesystem::exists(path_ + "/LOG"));
  std::map<std::string, std::string> files;
  for (const auto& entry : std::filesystem::directory_iterator(logs)) {
    files[entry.path().filename()] = ReadFile(entry.path());
  }
  ASSERT_EQ(files.size(), 2u);
  EXPECT_THAT(files.begin()->first, testing::EndsWith("_db_LOG"));
  EXPECT_THAT(files.begin()->second,
              AllOf(HasSubstr("bloom_locality"), HasSubstr("closed")));
  rocksdb_options_set_db_log_dir(options_, (logs + "/no/parent").c_str());
  ASSERT_EQ(Open(), "");
  EXPECT_TRUE(std::filesystem::exists(path_ + "/LOG"));
}

TEST_F(CFiles, TheLogHasALevelASizeAndACount) {
  rocksdb_options_set_bloom_locality(options_, 7);
  rocksdb_options_set_max_log_file_size(options_, 2000);
  rocksdb_options_set_keep_log_file_num(options_, 3);
  for (const std::string& logs : {path_, directory_.path() + "/logs"}) {
    if (logs != path_) rocksdb_options_set_db_log_dir(options_, logs.c_str());
    ASSERT_EQ(Open(), "");
    for (int i = 0; i < 15; ++i) {
      ASSERT_EQ(Put("k", "v"), "");
      ASSERT_EQ(Flush(), "");
    }
    Close();
    int count = 0;
    for (const auto& entry : std::filesystem::directory_iterator(logs)) {
      if (entry.path().filename().string().find("LOG") == std::string::npos)
        continue;
      ++count;
      EXPECT_LT(entry.file_size(), 2000u + 4200);
      EXPECT_THAT(ReadFile(entry.path()), AllOf(HasSubstr("bloom_locality"),
                                                HasSubstr("records replayed")));
    }
    EXPECT_EQ(count, 3);
  }
  rocksdb_options_set_db_log_dir(options_, "");
  rocksdb_options_set_info_log_level(options_, 2);
  ASSERT_EQ(Open(), "");
  Close();
  EXPECT_THAT(ReadFile(path_ + "/LOG"),
              AllOf(HasSubstr("opened"), testing::Not(HasSubstr("closed"))));
}

TEST_F(CFiles, TheDirectoryOfTheLogMayBeWithinANewDatabase) {
  const std::string logs = path_ + "/logs";
  rocksdb_options_set_db_log_dir(options_, logs.c_str());
  for (const bool exists : {false, true}) {
    if (exists) std::filesystem::create_directory(path_);
    ASSERT_EQ(Open(), "");
    Close();
    EXPECT_TRUE(std::filesystem::exists(logs));
    EXPECT_FALSE(std::filesystem::exists(path_ + "/LOG"));
    std::filesystem::remove_all(path_);
  }
}

TEST_F(CFiles, AVariableTurnsIdleCompactionsOff) {
  constexpr const char* kName = "LISSOM_ROCKSDB_COMPACT_WHEN_IDLE";
  for (const char* value : {"", "1", "0"}) {
    const Variable variable(kName, value);
    ASSERT_EQ(Open(), "");
    EXPECT_EQ(db_->db->GetOptions()->compact_when_idle, *value != '0');
  }
  const Variable variable(kName, "later");
  EXPECT_THAT(Open(), HasSubstr(kName));
}

TEST_F(CFiles, AVariableMapsTheWal) {
  constexpr const char* kName = "LISSOM_ROCKSDB_MAP_WAL";
  for (const char* value : {"", "1", "0"}) {
    const Variable variable(kName, value);
    ASSERT_EQ(Open(), "");
    EXPECT_EQ(db_->db->GetOptions()->map_wal, *value == '1');
  }
  const Variable variable(kName, "later");
  EXPECT_THAT(Open(), HasSubstr(kName));
}

TEST_F(CFiles, DirectIoIsSelectedByItsSetterAndByAnOptionsString) {
  const auto is_direct = [this] {
    EXPECT_EQ(Open(), "");
    return db_->db->GetOptions()->use_direct_io_for_flush_and_compaction;
  };
  EXPECT_FALSE(is_direct());
  rocksdb_options_set_use_direct_io_for_flush_and_compaction(options_, 1);
  EXPECT_TRUE(is_direct());
  rocksdb_options_set_use_direct_io_for_flush_and_compaction(options_, 0);
  ASSERT_EQ(ErrorOf(rocksdb_get_options_from_string, options_,
                    "use_direct_io_for_flush_and_compaction=true", options_),
            "");
  EXPECT_TRUE(is_direct());
}

TEST_F(CFiles, AVariableLetsOtherUsersReadTheFiles) {
  const auto mode_of = [](const std::filesystem::path& path) {
    return static_cast<int>(std::filesystem::status(path).permissions()) & 0777;
  };
  for (const char* wrong : {"rw", "44", "755"}) {
    const Variable variable("LISSOM_ROCKSDB_FILE_MODE", wrong);
    EXPECT_THAT(Open(), HasSubstr("LISSOM_ROCKSDB_FILE_MODE"));
  }
  const Variable variable("LISSOM_ROCKSDB_FILE_MODE", "640");
  ASSERT_EQ(OpenWith({"a"}), "");
  const auto checkpoint = Owned(rocksdb_checkpoint_object_create(db_, nullptr),
                                rocksdb_checkpoint_object_destroy);
  ASSERT_EQ(ErrorOf(rocksdb_checkpoint_create, checkpoint.get(),
                    (path_ + "2/below").c_str(), 0),
            "");
  const auto backups = Owned(
      rocksdb_backup_engine_open(options_, (path_ + "3").c_str(), nullptr),
      rocksdb_backup_engine_close);
  ASSERT_EQ(
      ErrorOf(rocksdb_backup_engine_create_new_backup, backups.get(), db_), "");
  const auto writer = Owned(rocksdb_sstfilewriter_create(nullptr, options_),
                            rocksdb_sstfilewriter_destroy);
  ASSERT_EQ(
      ErrorOf(rocksdb_sstfilewriter_open, writer.get(), (path_ + "4").c_str()),
      "");
  Close();
  for (const auto& entry :
       std::filesystem::recursive_directory_iterator(directory_.path())) {
    EXPECT_EQ(mode_of(entry), entry.is_directory() ? 0750 : 0640) << entry;
  }
}

TEST_F(CFiles, AnIngestionMovesAFileThatIsNamedLikeATableButNoLiveOne) {
  ASSERT_EQ(Open(), "");
  const std::string file = path_ + "/123456789012.sst";
  const auto writer = Owned(rocksdb_sstfilewriter_create(nullptr, options_),
                            rocksdb_sstfilewriter_destroy);
  ASSERT_EQ(ErrorOf(rocksdb_sstfilewriter_open, writer.get(), file.c_str()),
            "");
  ASSERT_EQ(ErrorOf(rocksdb_sstfilewriter_put, writer.get(), "k", 1, "in", 2),
            "");
  ASSERT_EQ(ErrorOf(rocksdb_sstfilewriter_finish, writer.get()), "");
  const auto how = Owned(rocksdb_ingestexternalfileoptions_create(),
                         rocksdb_ingestexternalfileoptions_destroy);
  rocksdb_ingestexternalfileoptions_set_move_files(how.get(), 1);
  const auto ingest = [&](const std::string& path) {
    const char* const name = path.c_str();
    return ErrorOf(rocksdb_ingest_external_file, db_, &name, 1, how.get());
  };
  ASSERT_EQ(ingest(file), "");
  EXPECT_FALSE(std::filesystem::exists(file));
  const auto live = Owned(rocksdb_livefiles(db_), rocksdb_livefiles_destroy);
  EXPECT_THAT(ingest(path_ + rocksdb_livefiles_name(live.get(), 0)),
              StartsWith("Invalid argument: "));
  ASSERT_EQ(Open(), "");
  EXPECT_EQ(Get("k"), "in");
}

}  // namespace
}  // namespace lissom::files_test
