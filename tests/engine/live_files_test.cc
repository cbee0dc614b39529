// A copy of the files that were listed during a hold must open, whatever the
// database does between the listing and the copy.
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "db/bindings.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/repair.h"
#include "lissom/sst_file.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "lissom/update_iterator.h"
#include "tests/support/expect_ok.h"
#include "tests/support/records.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::live_files_test {
namespace {

using bindings::NamedFiles;

Options OptionsOn(std::shared_ptr<FileSystem> files) {
  Options options;
  options.file_system = std::move(files);
  options.executor = std::make_shared<SimulatedExecutor>(1);
  options.info_log = std::make_shared<NullLogger>();
  options.write_buffer_size = size_t{1} << 20;
  return options;
}

class LiveFilesTest : public ::testing::Test {
 protected:
  LiveFilesTest() {
    options_.create_if_missing = true;
    options_.executor = executor_;
    db_ = *bindings::Open(options_, "/db", {.can_hold_files = true});
    EXPECT_OK(db_->Put({}, "before", ""));
    EXPECT_TRUE(bindings::HoldFiles(*db_));
  }

  NamedFiles List() { return *bindings::NamedFilesOf(*db_); }
  std::vector<std::string> ListLogs() { return List().logs; }
  void RunTasks() {
    while (executor_->RunOne()) {
    }
  }
  void Ingest() {
    const std::vector<std::string> paths = {"/external.sst"};
    const auto file = *SstFileWriter::Create(options_, paths[0]);
    ASSERT_OK(file->Put("ingested", ""));
    ASSERT_OK(file->Finish());
    ASSERT_OK(db_->IngestExternalFiles({}, paths));
    ASSERT_OK(db_->Put({}, "after", ""));
  }
  void WriteToNewFamily() {
    ASSERT_OK(db_->Put({}, *db_->CreateColumnFamily({}, "new"), "after", ""));
  }
  std::map<std::string, std::string> Read(
      const std::vector<std::string>& names) {
    std::map<std::string, std::string> files;
    for (const std::string& name : names) {
      files[name] = *memory_->GetBytes("/db" + name);
    }
    return files;
  }
  // Copies the files as they are now, and reads `key` from the copy.
  void ExpectInCopy(const NamedFiles& list, const std::string& key,
                    std::vector<std::string> names = {}) {
    names.insert(names.end(), {"/CURRENT", list.manifest});
    names.insert(names.end(), list.logs.begin(), list.logs.end());
    names.insert(names.end(), list.data_files.begin(), list.data_files.end());
    std::map<std::string, std::string> files = Read(names);
    files[list.manifest].resize(list.manifest_bytes);
    const auto copy = std::make_shared<MemoryFileSystem>();
    ASSERT_OK(copy->CreateDirectory("/db"));
    for (const auto& [name, bytes] : files) {
      ASSERT_OK(copy->SetBytes("/db" + name, bytes));
    }
    const auto reader = DB::OpenReadOnly(OptionsOn(copy), "/db");
    ASSERT_OK(reader);
    EXPECT_OK((*reader)->Get(key));
    const auto db = DB::Open(OptionsOn(copy), "/db");
    ASSERT_OK(db);
    EXPECT_OK((*db)->Get(key));
  }
  // Returns a copy of the directory without the files that have `part` in
  // their names.
  std::shared_ptr<MemoryFileSystem> CopyWithout(const std::string& part) {
    auto copy = memory_->CrashImageNow(CrashPolicy::Everything());
    for (const std::string& path : copy->Files()) {
      if (path.find(part) != std::string::npos) {
        EXPECT_OK(copy->RemoveFile(path, {}));
      }
    }
    return copy;
  }
  // Reads `key` from a copy without WALs, first read-only.
  absl::Status GetWithoutLogs(const std::string& key) {
    const Options options = OptionsOn(CopyWithout(".log"));
    const auto reader = DB::OpenReadOnly(options, "/db");
    if (reader.ok()) {
      EXPECT_OK((*reader)->CatchUp());
      EXPECT_OK((*reader)->Get(key));
    }
    const auto db = DB::Open(options, "/db");
    EXPECT_EQ(reader.status().code(), db.status().code());
    return db.ok() ? (*db)->Get(key).status() : db.status();
  }

  std::shared_ptr<MemoryFileSystem> memory_ =
      std::make_shared<MemoryFileSystem>();
  std::shared_ptr<FaultInjectionFileSystem> files_ =
      std::make_shared<FaultInjectionFileSystem>(memory_);
  std::shared_ptr<SimulatedExecutor> executor_ =
      std::make_shared<SimulatedExecutor>(1);
  Options options_ = OptionsOn(files_);
  std::unique_ptr<DB> db_;
};

TEST_F(LiveFilesTest, CopyOpensAfterAnIngestion) {
  const NamedFiles list = List();
  Ingest();
  ExpectInCopy(list, "before");
  ExpectInCopy(list, "before", ListLogs());
}

TEST_F(LiveFilesTest, CopyOpensAfterAWriteToANewFamily) {
  const NamedFiles list = List();
  WriteToNewFamily();
  ExpectInCopy(list, "before");
  ExpectInCopy(list, "before", ListLogs());
  const NamedFiles later = List();
  EXPECT_EQ(ListLogs(), later.logs);
}

// Programs often take the size of each listed file first, and copy that much.
TEST_F(LiveFilesTest, AListedLogKeepsItsLengthWhenAFlushAdoptsIt) {
  Random random(1);
  for (int i = 0; i < 100; ++i) {
    const std::string value = IncompressibleBytes(random, 4000);
    ASSERT_OK(db_->Put({}, std::to_string(i), value));
  }
  ASSERT_OK(db_->Flush({.wait = false}));
  const std::vector<std::string> logs = ListLogs();
  ASSERT_FALSE(logs.empty());
  const std::map<std::string, std::string> listed = Read(logs);
  RunTasks();
  ASSERT_EQ(db_->GetMetrics().automatic_blob_files, 1u);
  EXPECT_TRUE(Read(logs) == listed);
}

TEST_F(LiveFilesTest, CopiesMayOverlap) {
  const NamedFiles first = List();
  Ingest();
  WriteToNewFamily();
  ASSERT_TRUE(bindings::HoldFiles(*db_));
  const NamedFiles second = List();
  ExpectInCopy(first, "before", ListLogs());
  ExpectInCopy(second, "ingested", ListLogs());
}

TEST_F(LiveFilesTest, ACopyAfterAFlushNeedsNoLog) {
  ASSERT_OK(db_->Flush());
  EXPECT_OK(GetWithoutLogs("before"));
  ASSERT_OK(db_->CompactRange({}, nullptr, nullptr));
  EXPECT_OK(GetWithoutLogs("before"));
}

TEST_F(LiveFilesTest, TheFlushMayComeBeforeTheHold) {
  bindings::ReleaseFiles(*db_, /*ends_all=*/true);
  ASSERT_OK(db_->Flush());
  EXPECT_TRUE(absl::IsDataLoss(GetWithoutLogs("before")));
  ASSERT_TRUE(bindings::HoldFiles(*db_));
  EXPECT_OK(GetWithoutLogs("before"));
}

TEST_F(LiveFilesTest, AFlushReplacesALogThatNoMemtableNeeds) {
  ASSERT_OK(db_->Flush());
  const ColumnFamily brief = *db_->CreateColumnFamily({}, "brief");
  ASSERT_OK(db_->Put({}, brief, "key", ""));
  ASSERT_OK(db_->DropColumnFamily(brief));
  ASSERT_OK(db_->Flush({}, db_->DefaultColumnFamily()));
  EXPECT_OK(GetWithoutLogs("before"));
}

TEST_F(LiveFilesTest, AFlushAfterResumeRecordsTheEmptyLog) {
  files_->Arm({.op = FileOp::kSync});
  ASSERT_FALSE(db_->Put({.sync = true}, "failed", "").ok());
  files_->DisarmAll();
  ASSERT_OK(db_->Resume());
  ASSERT_OK(db_->Flush());
  EXPECT_OK(GetWithoutLogs("before"));
}

TEST_F(LiveFilesTest, FlushesWithoutAWriteInBetweenShareOneLog) {
  const uint64_t sequence = db_->LatestSequence();
  for (int i = 0; i < 5; ++i) ASSERT_OK(db_->Flush({.wait = false}));
  ASSERT_OK(db_->Flush());
  EXPECT_EQ(db_->LatestSequence(), sequence);
}

TEST_F(LiveFilesTest, ACopyWithoutItsEmptyLogNeedsNoRepair) {
  ASSERT_OK(db_->Flush());
  const auto report = DB::Repair(OptionsOn(CopyWithout(".log")), "/db");
  ASSERT_OK(report);
  EXPECT_FALSE(report->repaired);
}

TEST_F(LiveFilesTest, AnyOtherMissingLogIsDataLoss) {
  // It had a record at the last edit.
  ASSERT_OK(db_->CreateColumnFamily({}, "new"));
  EXPECT_TRUE(absl::IsDataLoss(GetWithoutLogs("before")));
  // The hold has ended.
  ASSERT_OK(db_->Flush());
  bindings::ReleaseFiles(*db_, /*ends_all=*/true);
  ASSERT_OK(db_->Put({.sync = true}, "after", ""));
  EXPECT_TRUE(absl::IsDataLoss(GetWithoutLogs("before")));
}

TEST_F(LiveFilesTest, AManifestThatHasLostEditsDoesNotPassForACopy) {
  const auto open_cut = [this](const NamedFiles& list) {
    const auto copy = memory_->CrashImageNow(CrashPolicy::Everything());
    const std::string path = "/db" + list.manifest;
    EXPECT_OK(copy->SetBytes(
        path, copy->GetBytes(path)->substr(0, list.manifest_bytes)));
    return DB::Open(OptionsOn(copy), "/db").status();
  };
  ASSERT_OK(db_->Flush());
  const NamedFiles before_ingestion = List();
  Ingest();
  EXPECT_TRUE(absl::IsDataLoss(open_cut(before_ingestion)));
  const NamedFiles before_release = List();
  bindings::ReleaseFiles(*db_, /*ends_all=*/true);
  EXPECT_TRUE(absl::IsDataLoss(open_cut(before_release)));
}

TEST_F(LiveFilesTest, ALaterListOfLogsAddsTheWritesInBetween) {
  const NamedFiles list = List();
  ASSERT_OK(db_->Put({}, "between", ""));
  const std::vector<std::string> logs = ListLogs();
  Ingest();
  ExpectInCopy(list, "between", logs);
}

TEST_F(LiveFilesTest, NoListedLogChanges) {
  const auto follower = *DB::OpenReadOnly(OptionsOn(memory_), "/db");
  const std::string value(10'000, 'v');
  for (int i = 0; i < 70; ++i) ASSERT_OK(db_->Put({}, "half", value));
  RunTasks();
  ASSERT_OK(db_->Put({.disable_wal = true}, "unlogged", ""));
  ASSERT_OK(follower->CatchUp());
  const NamedFiles list = List();
  ASSERT_EQ(list.logs.size(), 1u);
  const auto before = Read(list.logs);
  const uint64_t sequence = db_->LatestSequence();
  ASSERT_OK(db_->Put({.sync = true}, "after", ""));
  EXPECT_EQ(db_->LatestSequence(), sequence + 1);
  EXPECT_TRUE(Read(list.logs) == before);
  ExpectInCopy(list, "half");

  // All readers of the logs follow the switch.
  ExpectInCopy(List(), "after");
  ASSERT_OK(follower->CatchUp());
  EXPECT_OK(follower->Get("after"));
  const auto feed = *db_->GetUpdatesSince(1);
  Update update;
  int batches = 0;
  while (*feed->Next(&update)) {
    if (update.kind == Update::Kind::kBatch) ++batches;
  }
  EXPECT_EQ(batches, 72);
  ASSERT_OK(db_->Close());
  EXPECT_OK((*DB::Open(OptionsOn(memory_), "/db"))->Get("after"));
}

TEST_F(LiveFilesTest, TheManifestRollsOnlyAfterTheHold) {
  const NamedFiles list = List();
  // Long keys make the manifest grow faster.
  const std::string key(60'000, 'k');
  while (List().manifest_bytes < (uint64_t{5} << 20)) {
    ASSERT_OK(db_->Put({}, key, ""));
    ASSERT_OK(db_->Flush());
    RunTasks();
    ASSERT_EQ(List().manifest, list.manifest);
  }
  ExpectInCopy(list, "before");
  bindings::ReleaseFiles(*db_, /*ends_all=*/true);
  ASSERT_OK(db_->Put({}, key, ""));
  ASSERT_OK(db_->Flush());
  EXPECT_NE(List().manifest, list.manifest);
}

TEST_F(LiveFilesTest, ListsCostNoSyncWithoutAWriteInBetween) {
  const NamedFiles first = List();
  files_->ResetCounters();
  for (int i = 0; i < 10; ++i) {
    EXPECT_EQ(ListLogs(), first.logs);
    EXPECT_EQ(List().manifest_bytes, first.manifest_bytes);
  }
  EXPECT_EQ(files_->count(FileOp::kSync), 0u);
  // The list has paid for the next WAL, so the write does not.
  ASSERT_OK(db_->Put({}, "key", ""));
  EXPECT_EQ(files_->count(FileOp::kSync), 0u);
}

TEST_F(LiveFilesTest, ListedLogsDoNotPileUp) {
  for (int i = 0; i < 150; ++i) {
    ASSERT_LE(List().logs.size(), 65u);
    ASSERT_OK(db_->Put({}, std::to_string(i), ""));
    RunTasks();
    bindings::ReleaseFiles(*db_, /*ends_all=*/true);
    ASSERT_TRUE(bindings::HoldFiles(*db_));
  }
  const NamedFiles list = List();
  for (const char* key : {"before", "70", "149"}) ExpectInCopy(list, key);
}

TEST_F(LiveFilesTest, ListsInTheErrorStateAndWhenReadOnly) {
  files_->Arm({.op = FileOp::kSync});
  ASSERT_FALSE(db_->Put({.sync = true}, "failed", "").ok());
  ExpectInCopy(List(), "before", ListLogs());
  const auto reader = *DB::OpenReadOnly(OptionsOn(memory_), "/db");
  ExpectInCopy(*bindings::NamedFilesOf(*reader), "before");
}

}  // namespace
}  // namespace lissom::live_files_test
