// Automatic blob files are named like tables. These tests check everything that
// finds, copies, verifies, removes or repairs the files of a database, both for
// an adopted WAL and for a file into which a flush has copied the values.
#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "db/filename.h"
#include "gtest/gtest.h"
#include "lissom/backup.h"
#include "lissom/repair.h"
#include "lissom/status.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "tests/db/backup/db_on_disk.h"
#include "util/coding.h"
#include "util/random.h"

namespace lissom::automatic_blob_repair_test {
namespace {

using namespace db_on_disk;  // NOLINT(google-build-using-namespace): helpers.
using absl::StatusCode;

constexpr int kKeys = 40;  // In each flush.

Options LargeBuffersOn(std::shared_ptr<FileSystem> files) {
  Options options = OptionsOn(std::move(files));
  options.write_buffer_size = 4 << 20;
  options.target_file_size_base = 256
                                  << 10;  // A compaction has several outputs.
  return options;
}

size_t LostRanges(const RepairReport& report) {
  return static_cast<size_t>(std::ranges::count(
      report.hurt, HurtRange::Kind::kLost, &HurtRange::kind));
}

bool WasMoved(const RepairReport& report, const std::string& path) {
  return std::ranges::count(report.moved_files,
                            path.substr(path.rfind('/') + 1)) == 1;
}

bool Exists(const MemoryFileSystem& disk, const std::string& path) {
  return disk.GetBytes(path).ok();
}

void RemoveManifests(MemoryFileSystem& disk) {
  for (const std::string& path : FilesWith(disk, "/db/MANIFEST-"))
    Must(disk.RemoveFile(path, {}));
}

// The parameter says whether flushes adopt the WAL.
class AutomaticBlobRepairTest : public testing::TestWithParam<bool> {
 protected:
  // Each value ends like a table of RocksDB, and so does an adopted WAL.
  void PutValues(DB& db, int begin) {
    for (int i = begin; i < begin + kKeys; ++i) {
      std::string value;
      while (value.size() < 16000) AppendFixed64(&value, random_.Next());
      value += "\xf7\xcf\xf4\x85\xb7\x41\xe2\x88";
      Must(db.Put({.disable_wal = !GetParam()}, Key(i), value));
    }
  }

  // Returns the path of the new blob file.
  std::string FlushValues(int begin = 0) {
    const size_t before = Blobs(*disk_).size();
    PutValues(*db_, begin);
    Must(db_->Flush());
    content_ = ContentOf(*db_);
    return Blobs(*disk_).at(before);
  }

  static std::vector<std::string> Blobs(const MemoryFileSystem& disk,
                                        std::string_view directory = "/db/") {
    std::vector<std::string> paths = FilesWith(disk, directory, ".sst");
    std::erase_if(paths, [&](const std::string& path) {
      return !Must(disk.GetBytes(path))
                  .starts_with(GetParam() ? "lissomwl" : "lissombl");
    });
    return paths;
  }

  void CorruptValue(const std::string& path, int key) {
    const size_t at =
        Must(disk_->GetBytes(path)).find(content_.at({"default", Key(key)}));
    ASSERT_NE(at, std::string::npos);
    Must(disk_->FlipBit(path, 8 * (at + 100)));
  }

  // Repairs a copy of the disk, which must then have content_.
  RepairReport RepairCopy(bool has_manifest) {
    const std::shared_ptr<MemoryFileSystem> copy = disk_->Clone();
    if (!has_manifest) RemoveManifests(*copy);
    RepairReport report = Must(DB::Repair(LargeBuffersOn(copy), "/db"));
    EXPECT_TRUE(ContentAt(LargeBuffersOn(copy), "/db") == content_);
    return report;
  }

  Random random_{1};
  Content content_;
  std::shared_ptr<MemoryFileSystem> disk_ =
      std::make_shared<MemoryFileSystem>();
  std::shared_ptr<FaultInjectionFileSystem> faulty_ =
      std::make_shared<FaultInjectionFileSystem>(disk_);
  Options options_ = LargeBuffersOn(faulty_);
  std::unique_ptr<DB> db_ = Create(options_);
};

TEST_P(AutomaticBlobRepairTest, RepairKeepsWholeFiles) {
  const std::string first = FlushValues();
  const std::string second = FlushValues(kKeys / 2);
  Must(db_->Close());
  EXPECT_FALSE(RepairCopy(/*has_manifest=*/true).repaired);
  const RepairReport report = RepairCopy(/*has_manifest=*/false);
  EXPECT_EQ(LostRanges(report), 0u);
  EXPECT_FALSE(WasMoved(report, first));
  EXPECT_FALSE(WasMoved(report, second));
}

TEST_P(AutomaticBlobRepairTest, RepairLosesOnlyTheCorruptValue) {
  const std::string blob = FlushValues();
  Must(db_->Close());
  CorruptValue(blob, 7);
  content_.erase({"default", Key(7)});
  for (const bool has_manifest : {true, false}) {
    const RepairReport report = RepairCopy(has_manifest);
    EXPECT_TRUE(WasMoved(report, blob));
    ASSERT_EQ(LostRanges(report), 1u);
    const auto lost = std::ranges::find(report.hurt, HurtRange::Kind::kLost,
                                        &HurtRange::kind);
    EXPECT_EQ(lost->first, Key(7));
    EXPECT_EQ(lost->last, Key(7));
  }
}

TEST_P(AutomaticBlobRepairTest, ACorruptHeaderFailsVerificationButNoRead) {
  const std::string blob = FlushValues();
  Must(db_->Close());
  for (uint64_t byte = 0; byte < (GetParam() ? 56 : 40); ++byte) {
    SCOPED_TRACE(byte);
    const uint64_t bit = 8 * byte + byte % 8;
    Must(disk_->FlipBit(blob, bit));
    const std::unique_ptr<DB> db = Must(DB::Open(options_, "/db"));
    EXPECT_TRUE(ContentOf(*db) == content_);
    EXPECT_TRUE(absl::IsDataLoss(db->VerifyChecksums()));
    Must(disk_->FlipBit(blob, bit));
  }
}

TEST_P(AutomaticBlobRepairTest, RepairLosesNothingToACorruptHeader) {
  const std::string blob = FlushValues();
  Must(db_->Close());
  for (uint64_t byte = 0; byte < 40; byte += 4) {
    SCOPED_TRACE(byte);
    Must(disk_->FlipBit(blob, 8 * byte));
    EXPECT_EQ(LostRanges(RepairCopy(/*has_manifest=*/true)), 0u);
    EXPECT_EQ(LostRanges(RepairCopy(/*has_manifest=*/false)), 0u);
    Must(disk_->FlipBit(blob, 8 * byte));
  }
}

TEST_P(AutomaticBlobRepairTest,
       RepairReportsOnlyTheKeysOfAnEmptyOrMissingFile) {
  const std::string blob = FlushValues();
  FlushValues(kKeys);
  Must(db_->Close());
  for (int i = 0; i < kKeys; ++i) content_.erase({"default", Key(i)});
  for (const bool is_empty : {true, false}) {
    Must(is_empty ? disk_->Truncate(blob, 0) : disk_->RemoveFile(blob, {}));
    const absl::Status status = DB::Open(options_, "/db").status();
    EXPECT_EQ(DetailOf(status).value_or(ErrorDetail{}).file, blob);
    EXPECT_NE(status.ToString().find("blob file"), std::string::npos) << status;
    EXPECT_EQ(LostRanges(RepairCopy(/*has_manifest=*/true)), 1u);
    EXPECT_EQ(LostRanges(RepairCopy(/*has_manifest=*/false)), 1u);
  }
}

TEST_P(AutomaticBlobRepairTest, RepairMovesAnUnusedFileAndDoesNotReplayIt) {
  const std::string blob = FlushValues();
  const std::string bytes = Must(disk_->GetBytes(blob));
  Must(db_->Delete({}, Key(3)));
  Must(db_->CompactRange({}, std::nullopt, std::nullopt));
  content_.erase({"default", Key(3)});
  Must(db_->Close());
  ASSERT_FALSE(Exists(*disk_, blob));
  Must(disk_->SetBytes(blob, bytes));
  const RepairReport report = RepairCopy(/*has_manifest=*/false);
  EXPECT_EQ(LostRanges(report), 0u);
  EXPECT_TRUE(WasMoved(report, blob));
}

// Only the missing blob file shows that the compaction has taken effect.
TEST_P(AutomaticBlobRepairTest, RepairLeavesOutInputsWhoseBlobFileWasFreed) {
  FlushValues();
  FlushValues();
  Must(db_->Close());
  const std::shared_ptr<MemoryFileSystem> before = disk_->Clone();
  db_ = Create(options_);
  const size_t begin = disk_->operation_count();
  Must(db_->CompactRange({}, std::nullopt, std::nullopt));
  Must(db_->Close());
  const std::vector<std::string> blobs = Blobs(*before);
  ASSERT_EQ(blobs.size(), 2u);
  size_t point = begin;
  while (Exists(*disk_->CrashImage(point, CrashPolicy::Everything()), blobs[0]))
    ASSERT_LE(++point, disk_->operation_count());
  disk_ = disk_->CrashImage(point, CrashPolicy::Everything());
  for (const std::string& path : FilesWith(*before, "/db/", ".sst")) {
    if (std::ranges::count(blobs, path) == 0)
      Must(disk_->SetBytes(path, Must(before->GetBytes(path))));
  }
  EXPECT_EQ(LostRanges(RepairCopy(/*has_manifest=*/false)), 0u);
}

// A blob file that exists must not make an unfinished compaction look finished.
TEST_P(AutomaticBlobRepairTest, RepairDuringACompactionKeepsAllValues) {
  FlushValues();
  const size_t begin = disk_->operation_count();
  Must(db_->CompactRange({}, std::nullopt, std::nullopt));
  Must(db_->Close());
  for (size_t point = begin; point <= disk_->operation_count(); ++point) {
    SCOPED_TRACE(point);
    const auto image = disk_->CrashImage(point, CrashPolicy::Everything());
    RemoveManifests(*image);
    Must(DB::Repair(LargeBuffersOn(image), "/db"));
    EXPECT_TRUE(ContentAt(LargeBuffersOn(image), "/db") == content_);
  }
}

// This includes the moments at which an adopted WAL has both of its names.
TEST_P(AutomaticBlobRepairTest, ACrashDuringTheFlushLosesNoLoggedValue) {
  PutValues(*db_, 0);
  Must(db_->SyncWal());
  const Content content = ContentOf(*db_);
  const size_t begin = disk_->operation_count();
  Must(db_->Flush());
  Must(db_->Close());
  const std::string blob = Blobs(*disk_).at(0);
  for (size_t point = begin; point <= disk_->operation_count(); ++point) {
    SCOPED_TRACE(point);
    for (const CrashPolicy& policy : PowerCuts(point)) {
      const auto image = disk_->CrashImage(point, policy);
      const auto db = Must(DB::Open(LargeBuffersOn(image), "/db"));
      const Content found = ContentOf(*db);
      EXPECT_TRUE(found == content || (!GetParam() && found.empty()));
      EXPECT_EQ(Blobs(*image).size(), db->GetMetrics().automatic_blob_files);
    }
    const auto image = disk_->CrashImage(point, CrashPolicy::Everything());
    if (!GetParam() || !Exists(*image, blob)) continue;
    RemoveManifests(*image);
    Must(DB::Repair(LargeBuffersOn(image), "/db"));
    EXPECT_TRUE(ContentAt(LargeBuffersOn(image), "/db") == content);
  }
}

TEST_P(AutomaticBlobRepairTest, OpenAndDestroyRemoveOnlyTheFilesOfTheDatabase) {
  const std::string bytes = Must(disk_->GetBytes(FlushValues()));
  Must(db_->Close());
  Options other = options_;
  other.create_if_missing = true;
  other.random_seed = 12345;
  const auto db = Must(DB::Open(other, "/other"));
  PutValues(*db, 0);
  Must(db->Flush());
  const std::vector<std::string> foreign = {TableFileName("/db", 91),
                                            TableFileName("/db", 20270102)};
  Must(disk_->SetBytes(foreign[0],
                       Must(disk_->GetBytes(Blobs(*disk_, "/other/").at(0)))));
  Must(disk_->SetBytes(foreign[1], bytes));
  const std::string leftover = TableFileName("/db", 90);
  Must(disk_->SetBytes(leftover, bytes));
  EXPECT_TRUE(ContentAt(options_, "/db") == content_);
  EXPECT_FALSE(Exists(*disk_, leftover));
  Must(DB::Destroy(options_, "/db"));
  EXPECT_EQ(FilesWith(*disk_, "/db/"), foreign);
}

TEST_P(AutomaticBlobRepairTest, DestroyRecognisesThemWithoutAManifest) {
  const std::string blob = FlushValues();
  Must(db_->Close());
  for (const std::string& path : FilesWith(*disk_, "/db/")) {
    if (path != blob && path != "/db/LOCK") Must(disk_->RemoveFile(path, {}));
  }
  Options creating = options_;
  creating.create_if_missing = true;
  EXPECT_FALSE(DB::Open(creating, "/db").ok());
  EXPECT_TRUE(Exists(*disk_, blob));
  Must(DB::Destroy(options_, "/db"));
  EXPECT_TRUE(FilesWith(*disk_, "/db/").empty());
}

TEST_P(AutomaticBlobRepairTest, BackupsShareVerifyAndRestoreThem) {
  FlushValues();
  const auto backups = Must(BackupEngine::Open({.file_system = disk_}, "/b"));
  const BackupInfo first = Must(backups->CreateBackup(*db_));
  EXPECT_EQ(first.tables, 1u);
  EXPECT_EQ(first.blob_files, 1u);
  const std::string stored = FilesWith(*disk_, "/b/", ".blob").at(0);
  FlushValues(kKeys);
  const BackupInfo second = Must(backups->CreateBackup(*db_));
  EXPECT_EQ(second.copied_bytes, second.bytes - first.bytes);
  Must(backups->PurgeOldBackups(1));
  Must(backups->RestoreBackup(second.id, "/restored"));
  EXPECT_EQ(Blobs(*disk_, "/restored/").size(), 2u);
  EXPECT_TRUE(ContentAt(options_, "/restored") == content_);
  CorruptValue(stored, 7);
  EXPECT_EQ(backups->VerifyBackup(second.id).code(), StatusCode::kDataLoss);
  EXPECT_EQ(backups->RestoreBackup(second.id, "/bad").code(),
            StatusCode::kDataLoss);
  EXPECT_TRUE(FilesWith(*disk_, "/bad/").empty());
}

TEST_P(AutomaticBlobRepairTest, CheckpointsLinkOrCopyThem) {
  FlushValues();
  const auto reader = Must(DB::OpenReadOnly(options_, "/db"));
  for (const std::string how : {"/linked", "/copied"}) {
    for (DB* const db : {db_.get(), reader.get()}) {
      const std::string path = how + (db == db_.get() ? "-writer" : "-reader");
      Must(db->CreateCheckpoint({}, path));
      const auto image = disk_->CrashImageNow(CrashPolicy::SyncedOnly());
      EXPECT_EQ(Blobs(*image, path + "/").size(), 1u);
      EXPECT_TRUE(ContentAt(LargeBuffersOn(image), path) == content_);
    }
    faulty_->Arm({.op = FileOp::kLink, .sticky = true, .error_number = EXDEV});
  }
}

TEST_P(AutomaticBlobRepairTest, AFollowerReadsAndCopiesOneThatWasRemoved) {
  const auto follower = Must(DB::OpenReadOnly(options_, "/db"));
  const std::string blob = FlushValues();
  Must(follower->CatchUp());
  Must(db_->Delete({}, Key(3)));
  Must(db_->CompactRange({}, std::nullopt, std::nullopt));
  ASSERT_FALSE(Exists(*disk_, blob));
  Must(follower->VerifyChecksums());
  Must(follower->CreateCheckpoint({}, "/copy"));
  EXPECT_TRUE(ContentOf(*follower) == content_);
  EXPECT_TRUE(ContentAt(options_, "/copy") == content_);
  Must(follower->CatchUp());
  EXPECT_TRUE(ContentOf(*follower) == ContentOf(*db_));
}

TEST_P(AutomaticBlobRepairTest, MergedFilesAreFollowedBackedUpAndRepaired) {
  const auto follower = Must(DB::OpenReadOnly(options_, "/db"));
  const std::string first = FlushValues();
  FlushValues(kKeys / 2);
  Must(follower->CatchUp());
  Must(db_->CompactRange({}, std::nullopt, std::nullopt));
  ASSERT_FALSE(Exists(*disk_, first));
  ASSERT_GT(db_->GetMetrics().blob_bytes_read, 0u);
  ASSERT_GT(db_->GetMetrics().automatic_blob_files, 1u);
  EXPECT_TRUE(ContentOf(*follower) == content_);
  Must(follower->CatchUp());
  EXPECT_TRUE(ContentOf(*follower) == content_);
  const auto backups = Must(BackupEngine::Open({.file_system = disk_}, "/b"));
  Must(backups->RestoreBackup(Must(backups->CreateBackup(*db_)).id, "/new"));
  EXPECT_TRUE(ContentAt(options_, "/new") == content_);
  Must(db_->Close());
  EXPECT_EQ(LostRanges(RepairCopy(/*has_manifest=*/false)), 0u);
}

TEST_P(AutomaticBlobRepairTest, VerifyChecksumsAndBackupsFindCorruption) {
  const std::string blob = FlushValues();
  const auto reader = Must(DB::OpenReadOnly(options_, "/db"));
  const auto backups = Must(BackupEngine::Open({.file_system = disk_}, "/b"));
  const uint64_t size = Must(disk_->GetBytes(blob)).size();
  Must(db_->VerifyChecksums());
  for (const uint64_t byte : {uint64_t{0}, uint64_t{60}, size / 2, size - 1}) {
    SCOPED_TRACE(byte);
    Must(disk_->FlipBit(blob, 8 * byte));
    for (const absl::Status& status :
         {db_->VerifyChecksums(), reader->VerifyChecksums(),
          backups->CreateBackup(*db_).status()}) {
      EXPECT_EQ(status.code(), StatusCode::kDataLoss);
      EXPECT_EQ(DetailOf(status).value_or(ErrorDetail{}).file, blob);
    }
    Must(disk_->FlipBit(blob, 8 * byte));
  }
}

INSTANTIATE_TEST_SUITE_P(BothKinds, AutomaticBlobRepairTest, testing::Bool(),
                         [](const testing::TestParamInfo<bool>& adopts) {
                           return adopts.param ? "Adopted" : "Copied";
                         });

}  // namespace
}  // namespace lissom::automatic_blob_repair_test
