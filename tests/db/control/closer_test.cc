// The end of an open database: what was acknowledged before it is durable then,
// with a log or without. If that fails, every call returns the error.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/open_db.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"
#include "util/threads/sync_point.h"

namespace lissom::closer_test {
namespace {

class CloserTest : public testing::Test {
 protected:
  static Options OptionsFor(std::shared_ptr<FileSystem> files) {
    Options options;
    options.create_if_missing = true;
    options.file_system = std::move(files);
    options.info_log = std::make_shared<NullLogger>();
    options.write_buffer_size = size_t{64} << 10;
    return options;
  }
  static std::unique_ptr<DB> OpenOn(std::shared_ptr<FileSystem> files) {
    return OpenDb(OptionsFor(std::move(files)));
  }
  std::unique_ptr<DB> Open() const { return OpenOn(files_); }

  const std::shared_ptr<MemoryFileSystem> memory_ =
      std::make_shared<MemoryFileSystem>(
          MemoryFileSystem::Options{.record_operations = false});
  const std::shared_ptr<FaultInjectionFileSystem> files_ =
      std::make_shared<FaultInjectionFileSystem>(memory_);
};

TEST_F(CloserTest, WhatCameBeforeSurvivesAPowerCut) {
  auto db = Open();
  ASSERT_OK(db->Put({}, "logged", "1"));
  ASSERT_OK(db->Put({.disable_wal = true}, "unlogged", "2"));
  ASSERT_OK(db->Put({}, "logged too", "3"));
  ASSERT_OK(db->Close());
  const auto after = OpenOn(memory_->CrashImageNow(CrashPolicy::SyncedOnly()));
  EXPECT_EQ(after->Get("logged").value_or("?"), "1");
  EXPECT_EQ(after->Get("unlogged").value_or("?"), "2");
  EXPECT_EQ(after->Get("logged too").value_or("?"), "3");
}

TEST_F(CloserTest, NoAcknowledgedWriteThatComesMeanwhileIsLost) {
  for (int round = 0; round < 30; ++round) {
    auto db = Open();
    ASSERT_OK(db->Put({.disable_wal = true}, "first", "x"));
    int written = 0;
    std::thread writer([&] {
      while (db->Put({.disable_wal = true}, absl::StrCat(written), "x").ok()) {
        ++written;
      }
    });
    while (db->LatestSequence() < 50) std::this_thread::yield();
    EXPECT_OK(db->Close());
    writer.join();
    db = Open();
    for (int i = 0; i < written; ++i) {
      ASSERT_OK(db->Get(absl::StrCat(i))) << i << " of " << written;
    }
    db.reset();
    ASSERT_OK(DB::Destroy(OptionsFor(files_), "/db"));
  }
}

TEST_F(CloserTest, WhatCannotBeMadeDurableFailsEveryCall) {
  auto db = Open();
  ASSERT_OK(db->Put({}, "logged", "1"));
  ASSERT_OK(db->Put({.disable_wal = true}, "unlogged", "2"));
  files_->Arm({.op = FileOp::kCreate, .path_contains = ".sst", .sticky = true});
  const absl::Status status = db->Close();
  EXPECT_EQ(status.code(), absl::StatusCode::kInternal) << status;
  EXPECT_EQ(db->Close(), status) << "of a second call";
  EXPECT_TRUE(absl::IsCancelled(db->Put({}, "late", "3")));
  files_->DisarmAll();
  db = Open();
  EXPECT_EQ(db->Get("logged").value_or("?"), "1");
  EXPECT_TRUE(IsNotFound(db->Get("unlogged").status()));
}

// No memtable has changes any more, but the log has one of the dropped family.
TEST_F(CloserTest, ADroppedFamilyLeavesALogThatCanBeReplayed) {
  auto db = Open();
  const auto family = db->CreateColumnFamily({}, "dropped");
  ASSERT_OK(family);
  ASSERT_OK(db->Put({.disable_wal = true}, *family, "a", "1"));
  ASSERT_OK(db->Put({}, *family, "b", "2"));
  ASSERT_OK(db->DropColumnFamily(*family));
  ASSERT_OK(db->Close());
  db = Open();
  ASSERT_NE(db, nullptr);
  EXPECT_EQ(db->ColumnFamilyNames(), std::vector<std::string>{"default"});
  EXPECT_OK(db->Put({}, "c", "3"));
}

#ifdef LISSOM_CHECKS
// Space is short, so Close compacts in steps. Each needs the space of the
// tables that the step before it has replaced.
TEST_F(CloserTest, TheFilesOfEachStepAreRemovedBeforeTheNext) {
  Options options = OptionsFor(files_);
  options.executor = std::make_shared<SimulatedExecutor>(1);
  options.compression = {Compression::None()};
  options.write_buffer_size = size_t{1} << 20;
  options.max_space_bytes = uint64_t{1} << 20;
  options.target_file_size_base = size_t{32} << 10;
  options.level0_file_num_compaction_trigger = 2;
  const std::unique_ptr<DB> db = *DB::Open(options, "/db");
  const auto put = [&](int first, int step) {
    for (int i = first; i < 400; i += step) {
      ASSERT_OK(db->Put({}, absl::StrCat(i), std::string(1000, 'v')));
    }
    ASSERT_OK(db->Flush());
  };
  put(0, 2);
  put(1, 2);
  ASSERT_OK(db->CompactRange({}, std::nullopt, std::nullopt));
  put(0, 3);
  put(0, 3);  // Now a compaction is due. It does not run before Close.
  int steps = 0;
  std::vector<std::string> files;
  SyncPoints::Set("CompactionManager:BeforeCompactionInstall", [&] {
    if (++steps > 2) return;
    std::vector<std::string> tables = memory_->Files();
    std::erase_if(tables, [](const std::string& path) {
      return path.find(".sst") == std::string::npos;
    });
    if (steps == 2) {
      EXPECT_FALSE(std::includes(tables.begin(), tables.end(), files.begin(),
                                 files.end()));
    }
    files = std::move(tables);
  });
  EXPECT_OK(db->Close());
  SyncPoints::ClearAll();
  EXPECT_GT(steps, 1);
}
#endif  // LISSOM_CHECKS

}  // namespace
}  // namespace lissom::closer_test
