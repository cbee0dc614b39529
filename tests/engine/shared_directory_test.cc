// A database beside the files of a user or of another engine. They are never
// touched, also not when CURRENT no longer says whose the database is.
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "db/filename.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/backup.h"
#include "lissom/db.h"
#include "lissom/repair.h"
#include "lissom/sst_file.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/open_db.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"

namespace lissom::shared_directory_test {
namespace {

using ::testing::HasSubstr;
using ::testing::IsSupersetOf;

using Contents = std::map<std::string, std::string>;

Contents UsersFiles() {
  return {{"/db/.gitkeep", ""},
          {"/db/settings.json", "{}"},
          {"/db/server.log", "started"},
          {"/db/old/000001.log", "in a directory"},
          {"/db/1.log", "the first"},
          {"/db/2027.log", "a year"},
          {"/db/notes.tmp", "half"},
          {"/db/000002.log", "has the name of the first log"},
          {"/db/000005.blob", "a picture"},
          {"/db/000123.log", "lissom log"},
          {"/db/270102.log", "a day"},
          {"/db/20270102.log", "another day"},
          {"/db/20270103.log", ""},
          {"/db/20270102.sst", "temperatures"},
          {"/db/1798875000.blob", std::string(100, '\0')},
          {"/db/9999999999999999999.log", ""},
          {"/db/MANIFEST-2027", "cargo"},
          {"/db/MANIFEST-20270102", "more cargo"}};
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
  void WriteTable(const std::string& path, const std::string& key) {
    const auto writer = SstFileWriter::Create(options_, path);
    ASSERT_OK(writer);
    ASSERT_OK((*writer)->Put(key, "ingested"));
    ASSERT_OK((*writer)->Finish());
  }
  // The paths of the database's files with this text, ascending.
  std::vector<std::string> Own(const std::string& text) const {
    std::vector<std::string> paths = disk_->Files();
    std::erase_if(paths, [&, theirs = UsersFiles()](const std::string& path) {
      return theirs.contains(path) || path.find(text) == path.npos;
    });
    return paths;
  }
  // Up to 0.5.0, one file of a user did that.
  void RaiseCounterTo(uint64_t number) {
    for (; number > 9000; number -= 9000) Write(WalFileName("/db", number), "");
    Write(WalFileName("/db", number), "");
    OpenDb(options_).reset();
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
    EXPECT_EQ(All(), UsersFiles());
  }
}

TEST_F(SharedDirectory, OpenRemovesLeftoversAndNamesWhatItSpares) {
  Fill();
  const std::string table = All()[Own(".sst").back()];
  const std::string log = All()[Own(".log").back()];
  WriteTable("/db/20270104.sst", "theirs");
  Contents theirs = UsersFiles();
  theirs.insert({{"/db/20270104.sst", All()["/db/20270104.sst"]},
                 {"/db/20270105.sst", table},
                 {"/db/20270105.log", log}});
  const Contents leftovers = {
      {"/db/000050.log", ""},
      {"/db/000051.log", std::string(4096, '\0')},
      {"/db/000052.log", std::string("lis\0\0\0\0\0", 8)},
      {"/db/000053.sst", table},
      {"/db/000054.sst", table.substr(0, 30)},
      {"/db/000055.blob", "lissomb"},
      {"/db/MANIFEST-000056", "lissommf"}};
  for (const auto& [path, bytes] : theirs) Write(path, bytes);
  for (const auto& [path, bytes] : leftovers) Write(path, bytes);
  ASSERT_OK(disk_->CreateDirectory("/db/000057.log"));
  EXPECT_OK(DB::OpenReadOnly(options_, "/db"));
  std::unique_ptr<DB> db = OpenDb(options_);
  ASSERT_NE(db, nullptr);
  EXPECT_EQ(db->Get("logged").value_or("?"), "2");
  db.reset();
  for (const auto& [path, bytes] : leftovers) {
    EXPECT_FALSE(All().contains(path)) << path;
  }
  EXPECT_LT(Own("MANIFEST").back(), "/db/MANIFEST-000070");
  EXPECT_THAT(All()["/db/LOG"], HasSubstr(" 20270102.log"));
  EXPECT_THAT(All()["/db/LOG"], HasSubstr("leftover file 000054.sst"));
  ASSERT_OK(DB::Destroy(options_, "/db"));
  EXPECT_EQ(All(), theirs);
  Fill();
  EXPECT_THAT(All(), IsSupersetOf(theirs));
}

TEST_F(SharedDirectory, ARepairNeedsOnlyTablesWhateverTheirNumbers) {
  Fill();
  const std::string table = All()[Own(".sst").back()];
  Reset();
  Write("/db/050000.sst", table);
  ASSERT_OK(DB::Repair(options_, "/db"));
  EXPECT_OK(OpenDb(options_)->Get("flushed"));
}

TEST_F(SharedDirectory, RescuedTablesKeepANewDatabaseOutButOtherBytesDoNot) {
  Write("/db/050000.sst", "temperatures");
  Fill();
  const std::string table = All()[Own(".sst").front()];
  Reset();
  Write("/db/150000.sst", table);
  EXPECT_THAT(DB::Open(options_, "/db").status().ToString(),
              HasSubstr("150000.sst"));
}

TEST_F(SharedDirectory, ACopyOfATableProvesNothingAfterDamage) {
  Fill();
  Contents theirs = UsersFiles();
  theirs["/db/20270105.sst"] = All()[Own(".sst").back()];
  Write("/db/20270105.sst", theirs["/db/20270105.sst"]);
  ASSERT_OK(disk_->RemoveFile(Own("MANIFEST").back(), {}));
  ASSERT_OK(DB::Destroy(options_, "/db"));
  EXPECT_EQ(All(), theirs);
}

TEST_F(SharedDirectory, ARepairTakesAnOverwrittenManifestAway) {
  Fill();
  Write(Own("MANIFEST").back(), "looks like a file of the user");
  SetCurrent(std::nullopt);
  ASSERT_OK(DB::Repair(options_, "/db"));
  ASSERT_OK(DB::Destroy(options_, "/db"));
  Fill();
}

TEST_F(SharedDirectory, TheOldestOfManyBackupsIsListedWhenItIsDamaged) {
  const auto backups = BackupEngine::Open({.file_system = disk_}, "/backups");
  Write("/backups/050000.backup", "overwritten");
  Write("/backups/050001.backup", "");
  EXPECT_EQ(backups.value()->ListBackups().value().size(), 2u);
}

TEST_F(SharedDirectory, TheCounterPassesTheirNumbers) {
  options_.min_blob_size = 100;
  options_.keep_wal_bytes = 1 << 30;
  Fill();
  Contents theirs = UsersFiles();
  const auto add = [&](const std::string& path) {
    if (!All().contains(path)) Write(path, theirs[path] = "of the user");
  };
  for (uint64_t n = 8; n < 120; n += 1 + n % 3 + n % 2) {
    for (const auto name : {WalFileName, BlobFileName, ManifestFileName}) {
      add(name("/db", n));
    }
  }
  for (uint64_t round = 0; round < 20; ++round) {
    const std::unique_ptr<DB> db = OpenDb(options_);
    ASSERT_NE(db, nullptr);
    // These appear while it is open.
    const uint64_t manifest = std::stoull(All()["/db/CURRENT"].substr(16));
    for (uint64_t n = 0; n < 8; ++n) add(WalFileName("/db", manifest + n));
    for (const bool flushes : {true, true, false}) {
      ASSERT_OK(db->Put({}, "large", std::string(200, 'v')));
      if (flushes) {
        ASSERT_OK(db->Flush());
      }
    }
    // A later one that is no log might have said that its writes have failed.
    if (round != 1) {
      EXPECT_EQ(All().contains("/db/000003.log"), round == 0) << round;
    }
  }
  ASSERT_OK(DB::Destroy(options_, "/db"));
  EXPECT_EQ(All(), theirs);
}

TEST_F(SharedDirectory, TheyStayBelowARaisedCounter) {
  Fill();
  RaiseCounterTo(400'000);
  ASSERT_GT(Own("MANIFEST").back(), "/db/MANIFEST-400000");
  Contents theirs = UsersFiles();
  theirs.insert({{"/db/270103.log", ""},
                 {"/db/270103.sst", "temperatures"},
                 {"/db/399999.log", "a day"}});
  for (const auto& [path, bytes] : theirs) Write(path, bytes);
  OpenDb(options_).reset();
  ASSERT_OK(DB::Destroy(options_, "/db"));
  EXPECT_EQ(All(), theirs);
}

TEST_F(SharedDirectory, WithoutAManifestTheFilesShowTheCounter) {
  Fill();
  RaiseCounterTo(50'000);
  WriteTable("/table", "ours");
  ASSERT_OK(OpenDb(options_)->IngestExternalFiles(
      {.move_files = true}, std::vector<std::string>{"/table"}));
  ASSERT_OK(disk_->RemoveFile(Own("MANIFEST").back(), {}));
  SetCurrent(std::nullopt);
  WriteTable("/db/20270104.sst", "theirs");
  Contents theirs = UsersFiles();
  theirs["/db/20270104.sst"] = All()["/db/20270104.sst"];
  const std::shared_ptr<MemoryFileSystem> damaged = disk_->Clone();
  ASSERT_OK(DB::Destroy(options_, "/db"));
  EXPECT_EQ(All(), theirs);
  Use(damaged);
  ASSERT_OK(DB::Repair(options_, "/db"));
  const std::unique_ptr<DB> db = OpenDb(options_);
  ASSERT_NE(db, nullptr);
  for (const char* key : {"flushed", "logged", "ours"}) EXPECT_OK(db->Get(key));
  EXPECT_TRUE(IsNotFound(db->Get("theirs").status()));
  EXPECT_THAT(All(), IsSupersetOf(theirs));
}

TEST_F(SharedDirectory, AnOverwrittenLogIsStillALoss) {
  Fill();
  for (const char* path : {"/db/000002.log", "/db/000123.log"}) {
    ASSERT_OK(disk_->RemoveFile(path, {}));
  }
  const std::string log = Own(".log").front();
  Write(log, "looks like a file of the user");
  EXPECT_TRUE(IsDataLoss(DB::Open(options_, "/db").status()));
  EXPECT_TRUE(IsDataLoss(DB::OpenReadOnly(options_, "/db").status()));
  ASSERT_OK(disk_->RemoveFile(Own("MANIFEST").back(), {}));
  const absl::StatusOr<RepairReport> report = DB::Repair(options_, "/db");
  ASSERT_OK(report);
  ASSERT_FALSE(report->hurt.empty());
  EXPECT_EQ(report->hurt.back().kind, HurtRange::Kind::kLost);
  EXPECT_THAT(report->hurt.back().reason, HasSubstr(log));
}

TEST_F(SharedDirectory, NoErrorOfAReadCostsAFile) {
  Fill();
  const std::shared_ptr<MemoryFileSystem> filled = disk_;
  for (const int error : {EIO, EACCES}) {
    for (uint64_t skip = 0; skip < 60; ++skip) {
      SCOPED_TRACE(skip);
      Use(filled->Clone());
      const auto faulty = std::make_shared<FaultInjectionFileSystem>(disk_);
      faulty->Arm({.op = FileOp::kRead, .skip = skip, .error_number = error});
      Options options = options_;
      options.file_system = faulty;
      DB::Open(options, "/db").status().IgnoreError();  // Both may succeed.
      DB::Destroy(options, "/db").IgnoreError();
      ExpectDestroyed();
    }
  }
}

TEST_F(SharedDirectory, APurgeSparesAFileThatIsNamedLikeABackup) {
  const std::unique_ptr<DB> db = OpenDb(options_);
  const auto backups = BackupEngine::Open({.file_system = disk_}, "/backups");
  ASSERT_OK(backups);
  const Contents theirs = {{"/backups/20270102.backup", "a dump"},
                           {"/backups/20270101.deleted", "a list"}};
  for (const auto& [path, bytes] : theirs) Write(path, bytes);
  const auto backup = (*backups)->CreateBackup(*db);
  ASSERT_OK(backup);
  EXPECT_EQ(backup->id, 1u);
  EXPECT_EQ(backup->tables + backup->blob_files, 0u);
  ASSERT_OK((*backups)->PurgeOldBackups(0));
  EXPECT_THAT(All(), IsSupersetOf(theirs));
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

TEST_F(SharedDirectory, ATargetMayHaveFilesOfTheSystemAndOthersAreNamed) {
  const std::unique_ptr<DB> db = OpenDb(options_);
  Contents theirs;
  for (const char* target : {"/backups", "/copy", "/restored"}) {
    const std::string path = target;
    ASSERT_OK(disk_->CreateDirectory(path));
    ASSERT_OK(disk_->CreateDirectory(path + "/.snapshot"));
    for (const char* name : {"/.DS_Store", "/.nfs0000000000a1b2c300000001"}) {
      Write(path + name, theirs[path + name] = "of the system");
    }
  }
  const auto backups = BackupEngine::Open({.file_system = disk_}, "/backups");
  ASSERT_OK(backups);
  ASSERT_OK((*backups)->CreateBackup(*db));
  EXPECT_OK((*backups)->RestoreBackup(1, "/restored"));
  EXPECT_OK(db->CreateCheckpoint({}, "/copy"));
  EXPECT_THAT(All(), IsSupersetOf(theirs));
  for (const absl::Status& status :
       {BackupEngine::Open({.file_system = disk_}, "/db/old").status(),
        (*backups)->RestoreBackup(1, "/db/old"),
        db->CreateCheckpoint({}, "/db/old").status()}) {
    EXPECT_THAT(status.ToString(), HasSubstr("it contains 000001.log"));
  }
}

TEST_F(SharedDirectory, AUsersFileWithANameThatADatabaseNeedsRefusesIt) {
  for (const char* path :
       {"/db/LOG", "/db/LOG.old", "/db/LOCK", "/db/OPTIONS", "/db/OPTIONS.tmp",
        "/db/000123.sst", "/db/MANIFEST-000007"}) {
    SCOPED_TRACE(path);
    Reset();
    Write(path, "of the user");
    const Contents before = All();
    EXPECT_TRUE(absl::IsInvalidArgument(DB::Open(options_, "/db").status()));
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
    if (path.starts_with("/db/MANIFEST-0")) {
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
