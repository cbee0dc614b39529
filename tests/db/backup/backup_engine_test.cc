// Backups of whole databases: what they have, what they share, and what damage,
// errors and power cuts do to them.
#include <cerrno>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/backup.h"
#include "lissom/repair.h"
#include "lissom/sst_file.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "tests/db/backup/db_on_disk.h"
#include "tests/support/by_length.h"

namespace lissom::backup_engine_test {
namespace {

using namespace db_on_disk;  // NOLINT(google-build-using-namespace): helpers.
using absl::StatusCode;
using Ids = std::vector<uint64_t>;

std::unique_ptr<BackupEngine> EngineOn(std::shared_ptr<FileSystem> files) {
  return Must(BackupEngine::Open({.file_system = std::move(files)}, "/b"));
}

Ids IdsOf(const BackupEngine& engine) {
  Ids ids;
  for (const BackupInfo& info : Must(engine.ListBackups())) {
    ids.push_back(info.id);
  }
  return ids;
}

Content Restored(const BackupEngine& engine, uint64_t id,
                 Options options = OptionsOn(nullptr)) {
  options.file_system = std::make_shared<MemoryFileSystem>();
  Must(engine.RestoreBackup(id, "/restored", options.file_system));
  return ContentAt(options, "/restored");
}

// The database and the backups are on two disks.
class BackupTest : public testing::Test {
 protected:
  void AddTable() {
    PutKeys(*db_, 40 * tables_, 40 * tables_ + 60, Key(tables_) + "th table ");
    Must(db_->Flush());
    ++tables_;
  }
  BackupInfo Backup() {
    BackupInfo info = Must(engine_->CreateBackup(*db_));
    contents_[info.id] = ContentOf(*db_);
    return info;
  }
  std::vector<std::string> Stored() { return FilesWith(*disk_, ".sst"); }

  std::shared_ptr<MemoryFileSystem> home_ =
      std::make_shared<MemoryFileSystem>();
  std::shared_ptr<MemoryFileSystem> disk_ =
      std::make_shared<MemoryFileSystem>();
  std::shared_ptr<FaultInjectionFileSystem> faulty_ =
      std::make_shared<FaultInjectionFileSystem>(disk_);
  std::unique_ptr<DB> db_ = Create(OptionsOn(home_));
  std::unique_ptr<BackupEngine> engine_ = EngineOn(faulty_);
  std::map<uint64_t, Content> contents_;
  int tables_ = 0;
};

TEST_F(BackupTest, SharesTablesAndDeletesOnlyThoseThatNoOtherBackupHas) {
  EXPECT_EQ(Backup().tables, 0u);
  AddTable();
  const BackupInfo second = Backup();
  AddTable();
  const BackupInfo third = Backup();
  EXPECT_EQ(third.copied_bytes, third.bytes - second.bytes);
  EXPECT_EQ(third.last_sequence, 120u);
  Must(db_->CompactRange({}, std::nullopt, std::nullopt));
  Backup();
  EXPECT_EQ(Stored().size(), 3u);
  for (const auto& [id, content] : contents_) {
    EXPECT_EQ(Restored(*engine_, id), content) << id;
  }
  Must(engine_->DeleteBackup(3));
  EXPECT_EQ(Stored().size(), 2u);
  EXPECT_EQ(Restored(*engine_, 2), contents_[2]);
  Must(engine_->PurgeOldBackups(1));
  EXPECT_EQ(IdsOf(*engine_), Ids{4});
  Must(engine_->PurgeOldBackups(0));
  EXPECT_TRUE(Stored().empty());
  EXPECT_EQ(Backup().id, 5u);
}

TEST_F(BackupTest, EveryCopyHasTheOptionsOfTheCFunctionsDurably) {
  AddTable();
  const auto reader = Must(DB::OpenReadOnly(OptionsOn(home_), "/db"));
  Must(engine_->RestoreBackup(Backup().id, "/without", home_));
  EXPECT_TRUE(FilesWith(*home_, "rocksdb-options").empty());
  for (const std::string_view bytes : {"settings\n", ""}) {
    home_->RemoveFile("/db/rocksdb-options", {}).IgnoreError();
    Must(home_->SetBytes("/db/rocksdb-options", bytes));
    for (DB* const db : {db_.get(), reader.get()}) {
      const uint64_t id = Must(engine_->CreateBackup(*db)).id;
      const std::string restored = "/restored" + std::to_string(id);
      const std::string checkpoint = "/checkpoint" + std::to_string(id);
      Must(engine_->RestoreBackup(id, restored, home_));
      Must(db->CreateCheckpoint({}, checkpoint));
      const auto image = home_->CrashImageNow(CrashPolicy::SyncedOnly());
      for (const std::string& path : {restored, checkpoint}) {
        EXPECT_EQ(Must(image->GetBytes(path + "/rocksdb-options")),
                  bytes.empty() ? "damaged\n" : bytes);
        EXPECT_EQ(ContentAt(OptionsOn(image), path), ContentOf(*db_));
      }
    }
  }
}

TEST(Backup, HasAllKindsOfDataAlsoBesideAWriter) {
  for (const bool read_only : {false, true}) {
    Options options = OptionsOn(std::make_shared<MemoryFileSystem>());
    options.compression = {Compression::Zstd(1)};
    options.column_families["odd"].comparator = std::make_shared<ByLength>();
    const auto db = Create(options);
    const ColumnFamily odd =
        Must(db->CreateColumnFamily(options.column_families["odd"], "odd"));
    const auto file = Must(SstFileWriter::Create(options, "/file"));
    Must(file->Put("ingested", "value"));
    Must(file->Finish());
    Must(db->IngestExternalFiles({}, std::vector<std::string>{"/file"}));
    PutKeys(*db, 0, 4000, "value");
    WriteBatch ranges;  // So many that a table divides them.
    for (int i = 0; i < 3000; i += 2) ranges.DeleteRange(Key(i), Key(i + 1));
    Must(db->Write({}, ranges));
    Must(db->Merge({}, "list", "a"));
    Must(db->Flush());
    Must(db->Merge({}, "list", "b"));
    Must(db->PutWithExpiry({}, odd, "gone", "x", absl::FromUnixSeconds(1)));
    Must(db->Put({}, odd, "large", std::string(1100000, 'x')));
    Must(db->Put({}, odd, "in the log", "x"));
    const Content content = ContentOf(*db);
    const auto reader = Must(DB::OpenReadOnly(options, "/db"));
    if (read_only) {  // The writer removes the tables that the reader has.
      Must(db->Put({}, "later", "x"));
      Must(db->CompactRange({}, std::nullopt, std::nullopt));
    }
    const auto engine = EngineOn(options.file_system);
    Must(engine->CreateBackup(read_only ? *reader : *db));
    EXPECT_TRUE(Restored(*engine, 1, options) == content) << read_only;
  }
}

TEST_F(BackupTest, FindsDamageInEveryPartOfItsFiles) {
  AddTable();
  Backup();
  for (const std::string& path :
       {Stored()[0], std::string("/b/000001.backup")}) {
    const size_t size = Must(disk_->GetBytes(path)).size();
    for (size_t at = 0; at < size; at += 7) {
      Must(disk_->FlipBit(path, 8 * at));
      ASSERT_EQ(engine_->VerifyBackup(1).code(), StatusCode::kDataLoss) << at;
      Must(disk_->FlipBit(path, 8 * at));
    }
  }
  Must(disk_->FlipBit(Stored()[0], 800));
  const auto before = BytesOf(*disk_);
  EXPECT_EQ(engine_->RestoreBackup(1, "/new").code(), StatusCode::kDataLoss);
  EXPECT_TRUE(BytesOf(*disk_) == before);
}

TEST_F(BackupTest, CopiesADamagedSharedTableAgain) {
  PutKeys(*db_, 0, 1000, "a table with a middle");
  const uint64_t bytes = Backup().bytes;
  const std::string table = Stored()[0];
  const std::function<absl::Status()> damages[] = {
      [&] { return disk_->FlipBit(table, 4 * bytes); },
      [&] { return disk_->Truncate(table, 10); },
      [&] { return disk_->RemoveFile(table, {}); }};
  for (const auto& damage : damages) {
    Must(damage());
    EXPECT_EQ(Backup().copied_bytes, bytes);
    Must(engine_->VerifyBackup(1));
  }
}

TEST_F(BackupTest, RefusesADamagedTableOfTheDatabase) {
  AddTable();
  AddTable();
  Must(home_->FlipBit(FilesWith(*home_, ".sst").back(), 800));
  EXPECT_EQ(engine_->CreateBackup(*db_).status().code(), StatusCode::kDataLoss);
  EXPECT_TRUE(BytesOf(*disk_).empty());
}

TEST_F(BackupTest, KeepsItsCopiesIfAWriterHasRemovedATable) {
  for (int i = 0; i < 141; ++i) {  // The middle one cannot stay open.
    Must(db_->Put({}, Key(i), "x"));
    Must(db_->Flush());
  }
  const auto home = home_->Clone();
  Options options = OptionsOn(home);
  options.max_open_files = 64;
  const auto reader = Must(DB::OpenReadOnly(options, "/db"));
  Must(home->RemoveFile(FilesWith(*home, ".sst")[70], {}));
  EXPECT_EQ(engine_->CreateBackup(*reader).status().code(),
            StatusCode::kUnavailable);
  EXPECT_TRUE(IdsOf(*engine_).empty());
  const auto purged = disk_->Clone();
  Must(EngineOn(purged)->PurgeOldBackups(1));
  EXPECT_TRUE(FilesWith(*purged, ".sst").empty());
  const BackupInfo info = Backup();
  EXPECT_LT(info.copied_bytes, info.bytes);
  EXPECT_EQ(Restored(*engine_, info.id), contents_[info.id]);
}

TEST_F(BackupTest, KeepsGoodBackupsWhileANewerOneIsDamaged) {
  for (int i = 0; i < 3; ++i) {
    AddTable();
    Backup();
  }
  Must(disk_->FlipBit("/b/000003.backup", 100));
  Must(disk_->FlipBit("/b/000002.backup", 100));
  EXPECT_EQ(Must(engine_->ListBackups())[2].status.code(),
            StatusCode::kDataLoss);
  EXPECT_EQ(engine_->PurgeOldBackups(1).code(), StatusCode::kDataLoss);
  Must(engine_->DeleteBackup(3));
  EXPECT_EQ(Stored().size(), 3u);
  Must(engine_->DeleteBackup(2));
  EXPECT_EQ(Stored().size(), 1u);
  EXPECT_EQ(Restored(*engine_, 1), contents_[1]);
}

TEST_F(BackupTest, AListFindsDamageInEachByteOfABackupsFile) {
  AddTable();
  Backup();
  const std::string path = "/b/000001.backup";
  const size_t size = Must(disk_->GetBytes(path)).size();
  for (size_t at = 0; at < size; ++at) {
    Must(disk_->FlipBit(path, 8 * at));
    ASSERT_TRUE(absl::IsDataLoss(Must(engine_->ListBackups())[0].status)) << at;
    Must(disk_->FlipBit(path, 8 * at));
  }
}

TEST_F(BackupTest, APurgeNeverRemovesTheLastSoundBackup) {
  Backup();
  Backup();
  AddTable();
  Backup();
  Must(disk_->FlipBit(FilesWith(*disk_, ".sst").back(), 800));
  EXPECT_EQ(engine_->PurgeOldBackups(1).code(), StatusCode::kDataLoss);
  EXPECT_EQ(IdsOf(*engine_), (Ids{1, 2, 3}));
  Must(engine_->PurgeOldBackups(2));
  EXPECT_EQ(IdsOf(*engine_), (Ids{2, 3}));
}

TEST_F(BackupTest, APurgeKeepsTheNewestBackupsOfEachDatabase) {
  AddTable();
  for (int i = 0; i < 3; ++i) Backup();
  EXPECT_EQ(Must(engine_->NewestBackup()), 3u);
  // A checkpoint, a restored database, and a plain copy, which has the same id.
  Must(db_->CreateCheckpoint({}, "/checkpoint"));
  Must(engine_->RestoreBackup(3, "/restored", home_));
  db_.reset();
  Must(home_->CreateDirectory("/copy"));
  for (const std::string& path : FilesWith(*home_, "/db/")) {
    Must(
        home_->SetBytes("/copy" + path.substr(3), Must(home_->GetBytes(path))));
  }
  for (const char* const path : {"/checkpoint", "/restored", "/copy"}) {
    db_ = Must(DB::Open(OptionsOn(home_), path));
    Must(db_->CompactRange({.rewrite_last_level = true}, {}, {}));
    for (int i = 0; i < 3; ++i) Backup();
  }
  Must(engine_->PurgeOldBackups(2));
  EXPECT_EQ(IdsOf(*engine_), (Ids{2, 3, 5, 6, 8, 9, 11, 12}));
  EXPECT_EQ(Restored(*engine_, 3), contents_[3]);
  const BackupInfo last = Must(engine_->ListBackups()).back();
  EXPECT_EQ(last.database_id, Must(db_->GetProperty("lissom.database-id")));
  EXPECT_EQ(last.database_path, "/copy");
  EXPECT_THAT(engine_->NewestBackup().status().ToString(),
              testing::HasSubstr("the newest of /db is 3"));
}

TEST_F(BackupTest, ANewDatabaseInTheSamePlaceDoesNotPushOutTheOldOne) {
  Backup();
  AddTable();
  Backup();
  db_.reset();
  Must(DB::Destroy(OptionsOn(home_), "/db"));
  db_ = Create(OptionsOn(home_));
  Backup();
  EXPECT_EQ(Must(engine_->NewestBackup()), 3u);
  // Each database must keep an intact backup.
  Must(disk_->FlipBit(Stored().back(), 800));
  EXPECT_EQ(engine_->PurgeOldBackups(1).code(), StatusCode::kDataLoss);
  Must(disk_->FlipBit(Stored().back(), 800));
  Must(engine_->PurgeOldBackups(1));
  EXPECT_EQ(IdsOf(*engine_), (Ids{2, 3}));
}

class BackupSeriesTest : public BackupTest {
 protected:
  void Open(const std::string& path = "/db") {
    db_.reset();
    db_ = Must(DB::Open(OptionsOn(home_), path));
  }
  void Destroy() {
    db_.reset();
    Must(DB::Destroy(OptionsOn(home_), "/db"));
  }
  void RestoreInPlace(uint64_t id) {
    Destroy();
    Must(engine_->RestoreBackup(id, "/db", home_));
    Open();
  }
  void Move(const std::string& from, const std::string& to) {
    db_.reset();
    Must(home_->CreateDirectory(to));
    for (const std::string& path : FilesWith(*home_, from + "/")) {
      Must(home_->RenameFile(path, to + path.substr(from.size()), {}));
    }
    Must(home_->RemoveDirectory(from));
  }
  Ids AfterPurge(size_t keep) {
    Must(engine_->PurgeOldBackups(keep));
    return IdsOf(*engine_);
  }
};

TEST_F(BackupSeriesTest, ARestoreOfTheNewestBackupInPlaceContinuesIt) {
  Must(db_->Put({}, "ada", "secret"));
  BackupInfo newest = Backup();
  for (uint64_t run = 2; run <= 6; ++run) {
    RestoreInPlace(newest.id);
    Must(db_->Delete({}, "ada"));
    Must(db_->CompactRange({}, std::nullopt, std::nullopt));
    Open();  // A new manifest must still name the backup.
    if (run % 2 == 0) db_ = Must(DB::OpenReadOnly(OptionsOn(home_), "/db"));
    const BackupInfo before = std::exchange(newest, Backup());
    EXPECT_NE(newest.database_id, before.database_id);
    EXPECT_EQ(AfterPurge(2), (Ids{run - 1, run}));
  }
  for (const auto& [path, bytes] : BytesOf(*disk_)) {
    EXPECT_EQ(bytes.find("secret"), std::string::npos) << path;
  }
  // It continues after the restored backup is gone, too.
  EXPECT_EQ(AfterPurge(1), Ids{6});
  Backup();
  EXPECT_EQ(AfterPurge(1), Ids{7});
}

TEST_F(BackupSeriesTest, ARestoreOfAnOlderBackupBeginsANewOne) {
  Backup();
  Backup();
  RestoreInPlace(1);
  Backup();
  Backup();
  EXPECT_EQ(AfterPurge(1), (Ids{2, 4}));
}

TEST_F(BackupSeriesTest, TheRestoredBackupMustStillBeTheNewest) {
  Must(engine_->RestoreBackup(Backup().id, "/clone", home_));
  Backup();
  Destroy();
  Move("/clone", "/db");
  Open();
  Backup();
  EXPECT_EQ(AfterPurge(1), (Ids{2, 3}));
}

TEST_F(BackupSeriesTest, ADatabaseThatReturnsDoesNotPushOutItsSuccessor) {
  Backup();
  Move("/db", "/aside");
  RestoreInPlace(1);
  Backup();
  Destroy();
  Move("/aside", "/db");
  Open();
  Backup();
  Backup();
  EXPECT_EQ(AfterPurge(1), (Ids{2, 4}));
}

TEST_F(BackupSeriesTest, ABackupInAnotherDirectoryIsNotTheRestoredOne) {
  const auto other = EngineOn(std::make_shared<MemoryFileSystem>());
  Must(other->CreateBackup(*db_));
  AddTable();
  Backup();
  Destroy();
  Must(other->RestoreBackup(1, "/db", home_));
  Open();
  Backup();
  EXPECT_EQ(AfterPurge(1), (Ids{1, 2}));
}

TEST_F(BackupSeriesTest, ACheckpointOrALossyRepairOfARestoreBeginsANewOne) {
  AddTable();
  RestoreInPlace(Backup().id);
  Must(db_->CreateCheckpoint({}, "/checkpoint"));
  AddTable();  // The checkpoint does not share it.
  db_.reset();
  Must(home_->FlipBit(FilesWith(*home_, "/db/", ".sst").back(), 800));
  EXPECT_FALSE(Must(DB::Repair(OptionsOn(home_), "/db")).hurt.empty());
  Open();
  Backup();
  Destroy();
  Move("/checkpoint", "/db");
  Open();
  Backup();
  EXPECT_EQ(AfterPurge(1), (Ids{1, 2, 3}));
}

TEST_F(BackupTest, WrongCallsChangeNothing) {
  AddTable();
  Backup();
  const auto before = BytesOf(*disk_);
  const auto open = [this](const char* path, bool create) {
    return BackupEngine::Open(
               {.file_system = home_, .create_if_missing = create}, path)
        .status();
  };
  Must(db_->Close());
  const std::pair<absl::Status, StatusCode> rows[] = {
      {engine_->RestoreBackup(1, "/db", home_), StatusCode::kAlreadyExists},
      {engine_->RestoreBackup(1, "/b"), StatusCode::kAlreadyExists},
      {engine_->RestoreBackup(1, "/no/parent"), StatusCode::kInvalidArgument},
      {engine_->RestoreBackup(2, "/new"), StatusCode::kFailedPrecondition},
      {engine_->VerifyBackup(0), StatusCode::kFailedPrecondition},
      {engine_->DeleteBackup(2), StatusCode::kFailedPrecondition},
      {engine_->CreateBackup(*db_).status(), StatusCode::kCancelled},
      {open("/db", true), StatusCode::kInvalidArgument},
      {open("/absent", false), StatusCode::kInvalidArgument},
      {open("", true), StatusCode::kInvalidArgument}};
  for (const auto& [status, code] : rows)
    EXPECT_EQ(status.code(), code) << status;
  EXPECT_TRUE(BytesOf(*disk_) == before);
}

// should_stop runs in the middle of a call, as another process would.
TEST_F(BackupTest, AnotherUserCanReadButNotWriteMeanwhile) {
  AddTable();
  Backup();
  AddTable();
  std::function<bool()> meanwhile = [this] {
    EXPECT_EQ(engine_->PurgeOldBackups(0).code(),
              StatusCode::kFailedPrecondition);
    Must(engine_->VerifyBackup(1));
    return Stored().size() == 2;
  };
  const auto other = Must(BackupEngine::Open(
      {.file_system = disk_, .should_stop = [&] { return meanwhile(); }},
      "/b"));
  AddTable();
  EXPECT_EQ(other->CreateBackup(*db_).status().code(), StatusCode::kCancelled);
  EXPECT_EQ(Stored().size(), 1u);
  Backup();
  meanwhile = [this] { return !engine_->PurgeOldBackups(0).ok(); };
  EXPECT_EQ(other->RestoreBackup(2, "/new").code(),
            StatusCode::kFailedPrecondition);
  EXPECT_TRUE(FilesWith(*disk_, "/new").empty());
}

TEST_F(BackupTest, APowerCutLeavesOnlyWholeBackups) {
  const uint64_t seed = TestSeed();
  AddTable();
  Backup();
  const size_t first_made = disk_->operation_count();
  AddTable();
  Must(db_->CompactRange({}, std::nullopt, std::nullopt));
  Backup();
  const size_t second_made = disk_->operation_count();
  Must(engine_->PurgeOldBackups(1));
  Must(engine_->RestoreBackup(2, "/new"));
  const size_t end = disk_->operation_count();
  CrashReplayer replayer(*disk_);
  for (size_t n = 0; n <= end; ++n) {
    replayer.AdvanceTo(n);
    for (const CrashPolicy& policy : PowerCuts(seed + n)) {
      SCOPED_TRACE(ToString(policy) + " after " + std::to_string(n));
      const auto image = replayer.Image(policy);
      const auto engine = EngineOn(image);
      const Ids ids = IdsOf(*engine);
      for (const uint64_t id : ids) Must(engine->VerifyBackup(id));
      ASSERT_GE(ids.empty() ? 0 : ids.back(),
                uint64_t{n >= first_made} + uint64_t{n >= second_made});
      const auto restored = DB::OpenReadOnly(OptionsOn(image), "/new");
      ASSERT_TRUE(restored.ok() ? ContentOf(**restored) == contents_[2]
                                : n < end);
      const uint64_t next = Must(engine->CreateBackup(*db_)).id;
      Must(engine->PurgeOldBackups(1));
      Must(engine->VerifyBackup(next));
      ASSERT_EQ(FilesWith(*image, "backup-tables").size(), 1u);
    }
  }
}

TEST_F(BackupTest, AnErrorAtAnyStepHasNoEffect) {
  AddTable();
  Backup();
  AddTable();
  Must(db_->Put({}, "only in the log", "x"));
  const auto reader = Must(DB::OpenReadOnly(OptionsOn(home_), "/db"));
  const auto before = BytesOf(*disk_);
  contents_[2] = ContentOf(*db_);
  // A call that succeeds has done all its work, and that work is durable.
  const auto expect_done = [this](const MemoryFileSystem& disk, bool restores) {
    for (const auto& left :
         {disk.Clone(), disk.CrashImageNow(CrashPolicy::SyncedOnly())}) {
      const auto engine = EngineOn(left);
      ASSERT_EQ(IdsOf(*engine), (restores ? Ids{1} : Ids{1, 2}));
      EXPECT_EQ(Restored(*engine, 1), contents_[1]);
      if (restores) {
        EXPECT_EQ(ContentAt(OptionsOn(left), "/new"), contents_[1]);
      } else {
        EXPECT_EQ(Restored(*engine, 2), contents_[2]);
      }
    }
  };
  for (const bool restores : {false, true}) {
    for (const auto effect : {Fault::Effect::kNothing, Fault::Effect::kDone}) {
      int failures = 0;
      for (uint64_t step = 0;; ++step) {
        SCOPED_TRACE(testing::Message()
                     << (restores ? "restore" : "backup") << ", step " << step);
        const auto disk = disk_->Clone();
        const auto faulty = std::make_shared<FaultInjectionFileSystem>(disk);
        const auto engine = EngineOn(faulty);
        const uint64_t fault =
            faulty->Arm({.skip = step,
                         .error_number = step % 2 ? EIO : ENOSPC,
                         .effect = effect});
        const absl::Status status =
            restores ? engine->RestoreBackup(1, "/new")
                     : engine->CreateBackup(*reader).status();
        if (status.ok()) {
          expect_done(*disk, restores);
          ASSERT_FALSE(HasFailure());
          if (faulty->hits(fault) == 0) break;
          continue;
        }
        ++failures;
        ASSERT_EQ(faulty->hits(fault), 1u) << status;
        ASSERT_TRUE(BytesOf(*disk) == before) << status;
        ASSERT_FALSE(absl::IsDataLoss(status)) << status;
      }
      EXPECT_GE(failures, 10);
    }
  }
}

TEST_F(BackupTest, AnErrorAtAnyStepOfAPurgeLeavesOnlyWholeBackups) {
  for (int i = 0; i < 4; ++i) {
    AddTable();
    if (i != 1) Must(db_->CompactRange({}, std::nullopt, std::nullopt));
    Backup();
    if (i == 2) Must(engine_->DeleteBackup(3));  // Leaves a marker.
  }
  for (const size_t keep : {size_t{0}, size_t{1}}) {
    const auto purged = disk_->Clone();
    Must(EngineOn(purged)->PurgeOldBackups(keep));
    for (const auto effect : {Fault::Effect::kNothing, Fault::Effect::kDone}) {
      for (uint64_t step = 0, hits = 1; hits != 0; ++step) {
        SCOPED_TRACE(step);
        const auto disk = disk_->Clone();
        const auto faulty = std::make_shared<FaultInjectionFileSystem>(disk);
        const auto engine = EngineOn(faulty);
        const uint64_t fault = faulty->Arm({.skip = step, .effect = effect});
        const absl::Status status = engine->PurgeOldBackups(keep);
        hits = faulty->hits(fault);
        faulty->DisarmAll();
        ASSERT_FALSE(absl::IsDataLoss(status)) << status;
        ASSERT_TRUE(!status.ok() || disk->Files() == purged->Files());
        const auto cut = disk->CrashImageNow(CrashPolicy::RandomSubset(step));
        for (const auto& left : {EngineOn(disk), EngineOn(cut)}) {
          for (const uint64_t id : IdsOf(*left)) Must(left->VerifyBackup(id));
        }
        Must(engine->PurgeOldBackups(keep));
        ASSERT_EQ(disk->Files(), purged->Files());
      }
    }
  }
}

TEST_F(BackupTest, ANewBackupCostsTheSameHoweverManyThereAre) {
  AddTable();
  const auto reads_after = [this](size_t backups) {
    while (contents_.size() < backups) Backup();
    faulty_->ResetCounters();
    Backup();
    const uint64_t reads = faulty_->count(FileOp::kRead);
    Must(engine_->ListBackups());
    Must(engine_->DeleteBackup(backups));
    EXPECT_LE(faulty_->count(FileOp::kRead), reads + 3 * (backups + 1));
    return reads;
  };
  const uint64_t few = reads_after(5);
  EXPECT_EQ(reads_after(50), few);
}

TEST_F(BackupTest, DeletingThemOneByOneReadsLittleForEach) {
  for (const uint64_t backups : {4u, 40u}) {
    for (uint64_t i = 0; i < backups; ++i) {
      AddTable();
      Must(engine_->CreateBackup(*db_));
    }
    const Ids ids = IdsOf(*engine_);
    faulty_->ResetCounters();
    for (const uint64_t id : ids) Must(engine_->DeleteBackup(id));
    EXPECT_LE(faulty_->count(FileOp::kRead), 4 * backups);
    EXPECT_TRUE(Stored().empty());
  }
}

TEST_F(BackupTest, ADeleteSeesWhatOthersHaveDoneSinceTheLastOne) {
  const auto add_three = [this] {
    for (int i = 0; i < 3; ++i) {
      AddTable();
      Must(EngineOn(disk_)->CreateBackup(*db_));
    }
  };
  add_three();
  Must(engine_->DeleteBackup(1));
  for (const std::string& path : disk_->Files())
    Must(disk_->RemoveFile(path, {}));
  add_three();  // With the same ids.
  Must(engine_->DeleteBackup(1));
  Must(engine_->VerifyBackup(3));
  add_three();
  Must(engine_->DeleteBackup(2));
  Must(engine_->VerifyBackup(6));
}

}  // namespace
}  // namespace lissom::backup_engine_test
