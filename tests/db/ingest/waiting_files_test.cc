// Files of SstFileWriter or of other databases that wait in the database
// directory, under names that the database could have given to its own files.
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "db/filename.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/backup.h"
#include "lissom/db.h"
#include "lissom/repair.h"
#include "lissom/sst_file.h"
#include "tests/db/backup/db_on_disk.h"
#include "tests/support/test_env.h"
#include "util/error.h"

namespace lissom::waiting_files_test {
namespace {

using db_on_disk::BytesOf;
using db_on_disk::FilesWith;
using db_on_disk::Must;
using ::testing::IsEmpty;
using ::testing::IsSupersetOf;
using Paths = std::vector<std::string>;

class WaitingFiles : public ::testing::Test {
 protected:
  void Use(const std::shared_ptr<MemoryFileSystem>& disk) {
    db_.reset();
    options_.file_system = disk_ = disk;
  }
  void Open() {
    db_.reset();
    db_ = db_on_disk::Create(options_);
  }
  // The file has the key `path`.
  void WriteFile(const std::string& path) {
    const auto writer = Must(SstFileWriter::Create(options_, path));
    Must(writer->Put(path, "ingested"));
    Must(writer->Finish());
  }
  void AddWaiting(uint64_t number) {
    const std::string path = TableFileName("/db", number);
    WriteFile(path);
    waiting_[path] = Must(disk_->GetBytes(path));
  }
  void Ingest(const std::string& path, bool move) {
    Must(db_->IngestExternalFiles({.move_files = move}, Paths{path}));
  }
  void FlushKey(const std::string& key) {
    Must(db_->Put({}, key, "flushed"));
    Must(db_->Flush());
  }
  // The files that are called like tables, and are neither waiting nor live.
  Paths Leftovers() const {
    Paths paths = FilesWith(*disk_, "/db/", ".sst");
    std::erase_if(paths,
                  [&](const auto& path) { return waiting_.contains(path); });
    for (const LiveTable& table : Must(db_->GetLiveTables())) {
      std::erase(paths, "/db/" + table.file_name);
    }
    for (const std::string& mark : FilesWith(*disk_, "/db/INGESTED-")) {
      const std::string table = "/db/" + mark.substr(mark.size() - 6) + ".sst";
      if (!disk_->GetBytes(table).ok()) paths.push_back(mark);
    }
    return paths;
  }
  void RemoveManifest() {
    db_.reset();
    for (const std::string& path : FilesWith(*disk_, "MANIFEST")) {
      Must(disk_->RemoveFile(path, {}));
    }
  }

  std::shared_ptr<MemoryFileSystem> disk_ =
      std::make_shared<MemoryFileSystem>();
  Options options_ = db_on_disk::OptionsOn(disk_);
  std::unique_ptr<DB> db_ = db_on_disk::Create(options_);
  std::map<std::string, std::string> waiting_;
};

TEST_F(WaitingFiles, StayAtOpenAndDestroyAndKeepNoNewDatabaseOut) {
  for (const uint64_t number : {1U, 2U, 6U, 123U}) AddWaiting(number);
  Ingest("/db/000123.sst", /*move=*/false);
  Open();
  FlushKey("a");
  Open();
  db_.reset();
  Must(DB::Destroy(options_, "/db"));
  EXPECT_EQ(BytesOf(*disk_), waiting_);
  Open();
  EXPECT_THAT(BytesOf(*disk_), IsSupersetOf(waiting_));
}

TEST_F(WaitingFiles, AnOpenDatabaseSkipsTheirNumbers) {
  for (uint64_t number = 1; number < 20; ++number) AddWaiting(number);
  FlushKey("a");
  for (uint64_t number = 21; number < 40; ++number) AddWaiting(number);
  WriteFile("/outside");
  Ingest("/outside", /*move=*/true);
  EXPECT_OK(db_->Get("/outside"));
  EXPECT_EQ(db_->GetMetrics().background_errors, 0u);
  EXPECT_THAT(BytesOf(*disk_), IsSupersetOf(waiting_));
}

TEST_F(WaitingFiles, MayBeMovedIntoTheDatabaseButItsOwnTablesMayNot) {
  WriteFile("/db/000123.sst");
  Ingest("/db/000123.sst", /*move=*/true);
  EXPECT_OK(db_->Get("/db/000123.sst"));
  const Paths own = FilesWith(*disk_, ".sst");
  ASSERT_EQ(own.size(), 1u);
  EXPECT_EQ(KindOf(db_->IngestExternalFiles({.move_files = true}, own)),
            ErrorKind::kOwnTable);
}

// A crash during an ingestion leaves marks whose tables were never created.
TEST_F(WaitingFiles, StayIfACrashHasLeftAMarkWithTheirNumber) {
  db_.reset();
  Must(disk_->SetBytes(IngestMarkFileName("/db", 123), ""));
  AddWaiting(123);
  Open();
  EXPECT_THAT(BytesOf(*disk_), IsSupersetOf(waiting_));
}

TEST_F(WaitingFiles, StayWhileTheyAreBeingWritten) {
  const auto writer = Must(SstFileWriter::Create(options_, "/db/000123.sst"));
  Must(writer->Put("a", "1"));
  EXPECT_TRUE(absl::IsAlreadyExists(
      SstFileWriter::Create(options_, "/db/000123.sst").status()));
  Must(SstFileWriter::Create(options_, "/db/000124.sst"));  // It is abandoned.
  Open();
  Must(writer->Finish());
  EXPECT_EQ(FilesWith(*disk_, ".sst"), Paths{"/db/000123.sst"});
  Ingest("/db/000123.sst", /*move=*/false);
  EXPECT_OK(db_->Get("a"));
}

TEST_F(WaitingFiles, DifferFromIngestedTablesEvenWithoutAManifest) {
  FlushKey("a");
  WriteFile("/outside");
  Ingest("/outside", /*move=*/true);
  for (const uint64_t number : {1U, 123U}) AddWaiting(number);
  RemoveManifest();
  const std::shared_ptr<MemoryFileSystem> corrupt = disk_->Clone();
  Must(DB::Destroy(options_, "/db"));
  EXPECT_EQ(BytesOf(*disk_), waiting_);
  Use(corrupt);
  Must(DB::Repair(options_, "/db"));
  Open();
  EXPECT_EQ(db_on_disk::ContentOf(*db_),
            (db_on_disk::Content{{{"default", "/outside"}, "ingested"},
                                 {{"default", "a"}, "flushed"}}));
  EXPECT_THAT(BytesOf(*disk_), IsSupersetOf(waiting_));
}

TEST_F(WaitingFiles, StayOutOfARepairEvenIfNoTableWasIngested) {
  FlushKey("a");
  AddWaiting(123);
  RemoveManifest();
  // Close may leave no WAL.
  for (const std::string& path : FilesWith(*disk_, ".log")) {
    Must(disk_->RemoveFile(path, {}));
  }
  Must(DB::Repair(options_, "/db"));
  Open();
  EXPECT_EQ(db_on_disk::ContentOf(*db_).size(), 1u);
  EXPECT_THAT(BytesOf(*disk_), IsSupersetOf(waiting_));
}

TEST_F(WaitingFiles, ARepairOfACheckpointNeedsNoMarks) {
  FlushKey("a");
  WriteFile("/outside");
  Ingest("/outside", /*move=*/true);
  Must(db_->CreateCheckpoint({}, "/copy"));
  const db_on_disk::Content content = db_on_disk::ContentOf(*db_);
  RemoveManifest();
  EXPECT_FALSE(DB::Open(options_, "/copy").ok());  // It leaves LOCK behind.
  Must(DB::Repair(options_, "/copy"));
  EXPECT_EQ(db_on_disk::ContentOf(*Must(DB::Open(options_, "/copy"))), content);
}

TEST_F(WaitingFiles, CopiesFromAnotherDatabaseStay) {
  Options options = options_;
  options.create_if_missing = true;
  options.min_blob_size = 100;
  // A flush, a recovery and a compaction each write files.
  auto other = Must(DB::Open(options, "/other"));
  std::map<std::string, std::string> copies;
  const auto copy = [&] {
    for (const std::string& path : FilesWith(*disk_, "/other/0")) {
      const std::string bytes = Must(disk_->GetBytes(path));
      copies["/db/0001" + path.substr(path.rfind('.') - 2)] = bytes;
    }
  };
  Must(other->Put({}, "a", std::string(200, 'a')));
  Must(other->Flush());
  Must(other->Put({}, "a", "logged"));
  other.reset();
  other = Must(DB::Open(options, "/other"));
  copy();
  Must(other->CompactRange({}, {}, {}));
  copy();
  FlushKey("b");
  for (const auto& [path, bytes] : copies) Must(disk_->SetBytes(path, bytes));
  Use(disk_->Clone());  // As after a kill.
  Open();
  EXPECT_EQ(db_on_disk::ContentOf(*db_).size(), 1u);
  db_.reset();
  Must(DB::Destroy(options_, "/db"));
  EXPECT_THAT(BytesOf(*disk_), IsSupersetOf(copies));
  EXPECT_EQ(FilesWith(*disk_, "/db/").size(), copies.size());
}

// These databases have new ids, but may still have files of the first one.
TEST_F(WaitingFiles, InheritedTablesAreRemovedWhenTheyAreLeftOver) {
  FlushKey("a");
  const std::string table = Must(disk_->GetBytes(FilesWith(*disk_, ".sst")[0]));
  Must(db_->CreateCheckpoint({}, "/checkpoint"));
  Must(Must(DB::OpenReadOnly(options_, "/db"))->CreateCheckpoint({}, "/read"));
  const auto backups =
      Must(BackupEngine::Open({.file_system = disk_}, "/backups"));
  Must(backups->RestoreBackup(Must(backups->CreateBackup(*db_)).id,
                              "/restored"));
  db_.reset();
  Must(disk_->RemoveFile(FilesWith(*disk_, "/db/MANIFEST").at(0), {}));
  Must(DB::Repair(options_, "/db"));
  for (const std::string path : {"/checkpoint", "/read", "/restored", "/db"}) {
    Must(disk_->SetBytes(TableFileName(path, 123), table));
    Must(DB::Open(options_, path));
    EXPECT_FALSE(disk_->GetBytes(TableFileName(path, 123)).ok()) << path;
  }
}

// The first table has no mark at first, as in a checkpoint.
TEST_F(WaitingFiles, NoPowerLossCostsOneOrLeavesATableOfTheDatabaseBehind) {
  const uint64_t seed = TestSeed();
  for (const uint64_t number : {1U, 9U, 12U}) AddWaiting(number);
  WriteFile("/outside");
  Ingest("/db/000001.sst", /*move=*/false);
  db_.reset();
  Must(disk_->RemoveFile(FilesWith(*disk_, "INGESTED").at(0), {}));
  Must(disk_->SyncDirectory("/db"));
  const size_t begin = disk_->operation_count();
  Open();
  Ingest("/db/000001.sst", /*move=*/false);
  Ingest("/outside", /*move=*/true);
  Must(db_->CompactRange({.rewrite_last_level = true}, {}, {}));
  Ingest("/db/000009.sst", /*move=*/false);
  EXPECT_THAT(Leftovers(), IsEmpty());
  db_.reset();
  const size_t closed = disk_->operation_count();
  Must(DB::Destroy(options_, "/db"));
  const std::shared_ptr<MemoryFileSystem> history = disk_;
  CrashReplayer replayer(*history);
  for (size_t n = begin; n <= history->operation_count(); ++n) {
    replayer.AdvanceTo(n);
    for (const CrashPolicy& policy : db_on_disk::PowerCuts(seed + n)) {
      SCOPED_TRACE(n);
      Use(replayer.Image(policy));
      if (n <= closed) {
        Open();
        ASSERT_THAT(Leftovers(), IsEmpty());
        db_.reset();
      }
      Must(DB::Destroy(options_, "/db"));
      ASSERT_EQ(FilesWith(*disk_, "/db/", ".sst").size(), waiting_.size());
      ASSERT_THAT(BytesOf(*disk_), IsSupersetOf(waiting_));
    }
  }
}

}  // namespace
}  // namespace lissom::waiting_files_test
