// A database beside the files of a user or of another engine. They are never
// touched, also not when CURRENT no longer says whose the database is.
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/backup.h"
#include "lissom/db.h"
#include "lissom/repair.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/open_db.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"

namespace lissom::shared_directory_test {
namespace {

using Contents = std::map<std::string, std::string>;

Contents UsersFiles() {
  return {{"/db/.gitkeep", ""},
          {"/db/settings.json", "{}"},
          {"/db/server.log", "started"},
          {"/db/old/000001.log", "in a directory"}};
}

class SharedDirectory : public testing::Test {
 protected:
  SharedDirectory() {
    options_.create_if_missing = true;
    options_.executor = std::make_shared<SimulatedExecutor>(1);
    Reset();
  }

  void Reset() {
    Use(std::make_shared<MemoryFileSystem>());
    EXPECT_OK(disk_->CreateDirectory("/db"));
    EXPECT_OK(disk_->CreateDirectory("/db/old"));
    EXPECT_OK(disk_->SyncDirectory("/"));
    EXPECT_OK(disk_->SyncDirectory("/db"));
    for (const auto& [path, bytes] : UsersFiles()) Write(path, bytes);
  }
  void Use(const std::shared_ptr<MemoryFileSystem>& disk) {
    options_.file_system = disk_ = disk;
  }
  void Write(const std::string& path, const std::string& bytes) {
    EXPECT_OK(disk_->SetBytes(path, bytes));
  }
  Contents All() const {
    Contents all;
    for (const std::string& path : disk_->Files()) {
      all[path] = *disk_->GetBytes(path);
    }
    return all;
  }
  // Leaves a closed database with a table and a log.
  void Fill() {
    const std::unique_ptr<DB> db = OpenDb(options_);
    ASSERT_NE(db, nullptr);
    EXPECT_TRUE(IsNotFound(db->Get("flushed").status()));
    ASSERT_OK(db->Put({}, "flushed", "1"));
    ASSERT_OK(db->Flush());
    ASSERT_OK(db->Put({}, "logged", "2"));
  }
  // Nullopt removes it.
  void SetCurrent(const std::optional<std::string>& bytes) {
    if (bytes.has_value()) return Write("/db/CURRENT", *bytes);
    EXPECT_OK(disk_->RemoveFile("/db/CURRENT", {}));
    EXPECT_OK(disk_->SyncDirectory("/db"));
  }
  static std::vector<std::optional<std::string>> DamagedCurrents() {
    return {std::nullopt, "", std::string(40, '\0'), "liss", "rubbish\n"};
  }
  void ExpectDestroyed() {
    EXPECT_OK(DB::Destroy(options_, "/db"));
    EXPECT_EQ(All(), UsersFiles());
  }

  Options options_;
  std::shared_ptr<MemoryFileSystem> disk_;
};

TEST_F(SharedDirectory, ADatabaseLivesAndEndsBesideThem) {
  options_.create_if_missing = false;
  const absl::Status none = DB::Open(options_, "/db").status();
  EXPECT_EQ(DetailOf(none).value_or(ErrorDetail{}).kind,
            ErrorKind::kNoDatabase);
  ExpectDestroyed();
  options_.create_if_missing = options_.use_saved_options = true;
  for (int round = 0; round < 2; ++round) {
    Fill();
    SetCurrent(std::nullopt);
    const absl::StatusOr<RepairReport> report = DB::Repair(options_, "/db");
    ASSERT_OK(report);
    std::unique_ptr<DB> db = OpenDb(options_);
    ASSERT_NE(db, nullptr);
    ASSERT_OK(db->CompactRange({}, std::nullopt, std::nullopt));
    EXPECT_EQ(db->Get("logged").value_or("?"), "2");
    db.reset();
    ASSERT_OK(DB::Destroy(options_, "/db"));
    Contents left = All();
    std::erase_if(left, [](const auto& file) {
      return file.first.starts_with("/db/lost/");
    });
    EXPECT_EQ(left, UsersFiles());
  }
}

TEST_F(SharedDirectory, CheckpointsAndRestoresLeaveThemAlone) {
  const auto source = DB::Open(options_, "/source");
  ASSERT_OK(source);
  ASSERT_OK(disk_->SetBytes("/source/.gitkeep", ""));
  const auto backups = BackupEngine::Open({.file_system = disk_}, "/backups");
  ASSERT_OK(backups);
  const auto backup = (*backups)->CreateBackup(**source);
  ASSERT_OK(backup);
  EXPECT_TRUE(
      absl::IsAlreadyExists((*source)->CreateCheckpoint({}, "/db").status()));
  EXPECT_TRUE(
      absl::IsAlreadyExists((*backups)->RestoreBackup(backup->id, "/db")));
  ASSERT_OK((*source)->CreateCheckpoint({}, "/copy"));
  EXPECT_FALSE(All().contains("/copy/.gitkeep"));
  Contents left = All();
  std::erase_if(
      left, [](const auto& file) { return !file.first.starts_with("/db/"); });
  EXPECT_EQ(left, UsersFiles());
  // The backups are no place for a database.
  EXPECT_TRUE(absl::IsInvalidArgument(DB::Open(options_, "/backups").status()));
  EXPECT_TRUE(absl::IsInvalidArgument(DB::Destroy(options_, "/backups")));
}

TEST_F(SharedDirectory, AUsersFileWithANameThatADatabaseNeedsRefusesIt) {
  for (const char* path : {"/db/LOG", "/db/LOG.old", "/db/LOCK", "/db/OPTIONS",
                           "/db/OPTIONS.tmp", "/db/20240101.log"}) {
    SCOPED_TRACE(path);
    Reset();
    Write(path, "of the user");
    const Contents before = All();
    EXPECT_FALSE(DB::Open(options_, "/db").ok());
    EXPECT_TRUE(absl::IsInvalidArgument(DB::Destroy(options_, "/db")));
    EXPECT_EQ(All(), before);
  }
}

TEST_F(SharedDirectory, APowerCutDuringTheCreationLeavesRoomForAnother) {
  const uint64_t seed = TestSeed();
  const size_t begin = disk_->operation_count();
  OpenDb(options_).reset();
  const size_t end = disk_->operation_count();
  CrashReplayer replayer(*disk_);
  for (size_t n = begin; n <= end; ++n) {
    SCOPED_TRACE(n);
    replayer.AdvanceTo(n);
    for (const CrashPolicy& policy :
         {CrashPolicy::Everything(), CrashPolicy::Torn(seed + n)}) {
      Use(replayer.Image(policy));
      Fill();
      ExpectDestroyed();
    }
  }
}

TEST_F(SharedDirectory, AFailedCreationLeavesRoomForAnother) {
  for (const FileOp op : {FileOp::kCreate, FileOp::kAppend, FileOp::kSync,
                          FileOp::kRename, FileOp::kSyncDirectory}) {
    for (uint64_t skip = 0; skip < 6; ++skip) {
      SCOPED_TRACE(testing::Message() << ToString(op) << " " << skip);
      Reset();
      const auto faulty = std::make_shared<FaultInjectionFileSystem>(disk_);
      faulty->Arm({.op = op, .skip = skip});
      Options options = options_;
      options.file_system = faulty;
      DB::Open(options, "/db").status().IgnoreError();  // It may succeed.
      Fill();
      ExpectDestroyed();
    }
  }
}

TEST_F(SharedDirectory, DestroyRemovesTheOptionsOfTheCFunctions) {
  Fill();
  Write("/db/rocksdb-options", "saved");
  Write("/db/rocksdb-options.tmp", "half");
  ExpectDestroyed();
}

TEST_F(SharedDirectory, DestroyLeavesTablesAndLogsThatWereCopiedThere) {
  Fill();
  const Contents database = All();
  Reset();
  for (const auto& [path, bytes] : database) {
    if (path.ends_with(".sst") || path.ends_with(".log")) Write(path, bytes);
  }
  const Contents before = All();
  EXPECT_TRUE(absl::IsInvalidArgument(DB::Destroy(options_, "/db")));
  EXPECT_EQ(All(), before);
}

TEST_F(SharedDirectory, DestroyWithoutAManifestCanBeRepeatedAfterAPowerCut) {
  const uint64_t seed = TestSeed();
  Fill();
  for (const std::string& path : disk_->Files()) {
    if (path.starts_with("/db/MANIFEST-")) {
      ASSERT_OK(disk_->RemoveFile(path, {}));
    }
  }
  SetCurrent(std::nullopt);
  const size_t begin = disk_->operation_count();
  ExpectDestroyed();
  const size_t end = disk_->operation_count();
  CrashReplayer replayer(*disk_);
  for (size_t n = begin; n <= end; ++n) {
    SCOPED_TRACE(n);
    replayer.AdvanceTo(n);
    for (uint64_t i = 0; i < 8; ++i) {
      Use(replayer.Image(CrashPolicy::RandomSubset(seed + i)));
      ExpectDestroyed();
    }
  }
}

TEST_F(SharedDirectory, DestroyNeedsNoCurrent) {
  for (const std::optional<std::string>& current : DamagedCurrents()) {
    Fill();
    Write("/db/000098.sst", "a table that a crash has cut short");
    Write("/db/000099.log", "");
    SetCurrent(current);
    EXPECT_TRUE(absl::IsDataLoss(DB::Open(options_, "/db").status()));
    ExpectDestroyed();
  }
  Fill();
}

TEST_F(SharedDirectory, DestroyWithoutCurrentRespectsTheLock) {
  const std::unique_ptr<DB> db = OpenDb(options_);
  SetCurrent(std::nullopt);
  const Contents before = All();
  EXPECT_TRUE(absl::IsFailedPrecondition(DB::Destroy(options_, "/db")));
  EXPECT_EQ(All(), before);
}

TEST_F(SharedDirectory, DestroyWithoutCurrentCanBeRepeatedAfterAPowerCut) {
  const uint64_t seed = TestSeed();
  for (const std::optional<std::string>& current : DamagedCurrents()) {
    Reset();
    Fill();
    SetCurrent(current);
    const size_t begin = disk_->operation_count();
    ExpectDestroyed();
    const size_t end = disk_->operation_count();
    CrashReplayer replayer(*disk_);
    for (size_t n = begin; n <= end; ++n) {
      SCOPED_TRACE(n);
      replayer.AdvanceTo(n);
      for (const CrashPolicy& policy :
           {CrashPolicy::Everything(), CrashPolicy::RandomSubset(seed + n)}) {
        Use(replayer.Image(policy));
        ExpectDestroyed();
      }
    }
  }
}

TEST_F(SharedDirectory, DestroyWithoutCurrentRemovesNothingBesideOthersFiles) {
  const Contents theirs = {
      {"/db/MANIFEST-000099", std::string("\x56\xf9\xb8\xf8\x1c\0\1\1", 8)},
      {"/db/20240101.log", "a day of the user"},
      {"/db/000099.sst", "RocksDB's \xf7\xcf\xf4\x85\xb7\x41\xe2\x88"},
      {"/db/000098.sst", "LevelDB's \x57\xfb\x80\x8b\x24\x75\x47\xdb"}};
  for (const std::optional<std::string>& current : DamagedCurrents()) {
    for (const auto& [path, bytes] : theirs) {
      SCOPED_TRACE(path);
      Reset();
      Fill();
      Write(path, bytes);
      SetCurrent(current);
      const Contents before = All();
      EXPECT_TRUE(absl::IsInvalidArgument(DB::Destroy(options_, "/db")));
      EXPECT_EQ(All(), before);
    }
  }
}

}  // namespace
}  // namespace lissom::shared_directory_test
