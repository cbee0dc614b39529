// Blob files in all that handles the files of a database: Open, Destroy,
// checkpoints, followers, backups and ingestion.
#include <cerrno>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "lissom/backup.h"
#include "lissom/sst_file.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "tests/db/backup/db_on_disk.h"

namespace lissom::blob_files_test {
namespace {

using namespace db_on_disk;  // NOLINT(google-build-using-namespace): helpers.
using absl::StatusCode;

Options ApartOn(std::shared_ptr<FileSystem> files) {
  Options options = OptionsOn(std::move(files));
  options.min_blob_size = 64;
  options.column_families["other"] =
      static_cast<const ColumnFamilyOptions&>(options);
  return options;
}

class BlobFilesTest : public testing::Test {
 protected:
  void PutValues(char c, int begin = 0) {
    PutKeys(*db_, begin, begin + 4, std::string(100, c));
  }
  void Replace(char c) {  // All blob files, by a new one.
    PutValues(c);
    Must(db_->CompactRange({}, std::nullopt, std::nullopt));
  }
  std::vector<std::string> Blobs(const char* directory = "/db/") {
    return FilesWith(*disk_, directory, ".blob");
  }

  std::shared_ptr<MemoryFileSystem> disk_ =
      std::make_shared<MemoryFileSystem>();
  std::shared_ptr<FaultInjectionFileSystem> faulty_ =
      std::make_shared<FaultInjectionFileSystem>(disk_);
  Options options_ = ApartOn(faulty_);
  std::unique_ptr<DB> db_ = Create(options_);
  std::unique_ptr<BackupEngine> backups_ =
      Must(BackupEngine::Open({.file_system = faulty_}, "/b"));
};

TEST_F(BlobFilesTest, OpenWritesChecksAndRemovesThemAndSoDoesDestroy) {
  PutValues('a');
  const Content content = ContentOf(*db_);
  Must(db_->Close());
  // The replay has written its files when the new manifest fails.
  faulty_->Arm({.op = FileOp::kCreate, .path_contains = "MANIFEST"});
  EXPECT_EQ(DB::Open(options_, "/db").status().code(), StatusCode::kInternal);
  EXPECT_TRUE(Blobs().empty());
  Must(disk_->SetBytes("/db/000099.blob", "lissombl, but of no table"));
  EXPECT_EQ(ContentAt(options_, "/db"), content);
  ASSERT_EQ(Blobs().size(), 1u);
  const std::string blob = Blobs()[0];
  EXPECT_GT(blob, "/db/000099.blob");
  for (const bool cut : {true, false}) {
    Must(cut ? disk_->Truncate(blob, 100) : disk_->RemoveFile(blob, {}));
    const absl::Status status = DB::Open(options_, "/db").status();
    EXPECT_EQ(status.code(), StatusCode::kDataLoss);
    EXPECT_EQ(DetailOf(status).value_or(ErrorDetail{}).file, blob);
  }
  EXPECT_EQ(DB::OpenReadOnly(options_, "/db").status().code(),
            StatusCode::kDataLoss);
  Must(disk_->SetBytes(blob, "x"));
  Must(DB::Destroy(options_, "/db"));
  EXPECT_TRUE(FilesWith(*disk_, "/db").empty());
}

TEST_F(BlobFilesTest, ACheckpointHasThoseOfItsFamiliesLinkedOrCopied) {
  const ColumnFamily other = Must(db_->CreateColumnFamily(options_, "other"));
  Must(db_->Put({}, other, "k", std::string(100, 'o')));
  Replace('a');
  Must(db_->Flush());
  const Content content = ContentOf(*db_);
  const auto reader = Must(DB::OpenReadOnly(options_, "/db"));
  for (const std::string how : {"/linked", "/copied"}) {
    for (DB* const db : {db_.get(), reader.get()}) {
      const std::string path = how + (db == db_.get() ? "-writer" : "-reader");
      Must(db->CreateCheckpoint({}, path));
      const auto cut = disk_->CrashImageNow(CrashPolicy::SyncedOnly());
      EXPECT_EQ(ContentAt(ApartOn(cut), path), content);
      Must(db->CreateCheckpoint(
          {.families = {Must(db->GetColumnFamily("other"))}}, path + "1"));
      EXPECT_EQ(Blobs((path + "1").c_str()).size(), 1u);
      EXPECT_EQ(ContentAt(options_, path + "1").size(), 1u);
    }
    faulty_->Arm({.op = FileOp::kLink, .sticky = true, .error_number = EXDEV});
  }
}

TEST_F(BlobFilesTest, AFollowerReadsAndCopiesThoseThatTheWriterHasRemoved) {
  Replace('a');
  const auto follower = Must(DB::OpenReadOnly(options_, "/db"));
  for (const char c : {'b', 'd'}) {
    Replace(c);
    PutValues(c, 2);  // Only in the log.
    Must(follower->CatchUp());
    const Content content = ContentOf(*db_);
    const std::vector<std::string> before = Blobs();
    PutValues('x', 2);
    Replace('y');
    ASSERT_EQ(disk_->GetBytes(before.at(0)).status().code(),
              StatusCode::kDataLoss);
    const std::string path = std::string("/copy") + c;
    Must(follower->CreateCheckpoint({}, path));
    Must(backups_->RestoreBackup(Must(backups_->CreateBackup(*follower)).id,
                                 path + "-restored"));
    Must(follower->VerifyChecksums());
    EXPECT_EQ(ContentOf(*follower), content);
    EXPECT_EQ(ContentAt(options_, path), content);
    EXPECT_EQ(ContentAt(options_, path + "-restored"), content);
  }
  Must(disk_->RemoveFile(Blobs().back(), {}));
  EXPECT_EQ(follower->CatchUp().code(), StatusCode::kDataLoss);
}

TEST_F(BlobFilesTest, AFollowerKeepsNoMoreOpenThanItsLimitAllows) {
  for (int i = 0; i < 30; ++i) {
    PutValues('a', 4 * i);
    Must(db_->Flush());
  }
  Options options = options_;
  options.max_open_files = 64;
  const auto follower = Must(DB::OpenReadOnly(options, "/db"));
  EXPECT_EQ(follower->GetMetrics().open_tables, 36u);
  Must(db_->DeleteRange({}, Key(0), Key(120)));
  Replace('b');
  EXPECT_EQ(Must(follower->Get(Key(0))), std::string(100, 'a') + Key(0));
  EXPECT_EQ(follower->Get(Key(119)).status().code(), StatusCode::kUnavailable);
  Must(follower->CatchUp());
  EXPECT_EQ(ContentOf(*follower), ContentOf(*db_));
}

TEST_F(BlobFilesTest, BackupsShareVerifyAndPurgeThem) {
  Replace('a');
  const BackupInfo first = Must(backups_->CreateBackup(*db_));
  const std::string stored = Blobs("/b/").at(0);
  const size_t size = Must(disk_->GetBytes(stored)).size();
  PutValues('b', 4);
  const BackupInfo second = Must(backups_->CreateBackup(*db_));
  EXPECT_EQ(second.copied_bytes, second.bytes - first.bytes);
  EXPECT_EQ(Must(backups_->ListBackups())[1].blob_files, 2u);
  for (size_t at = 0; at < size; at += 7) {
    Must(disk_->FlipBit(stored, 8 * at));
    ASSERT_EQ(backups_->VerifyBackup(1).code(), StatusCode::kDataLoss) << at;
    Must(disk_->FlipBit(stored, 8 * at));
  }
  Must(disk_->FlipBit(stored, 800));
  EXPECT_EQ(backups_->RestoreBackup(1, "/new").code(), StatusCode::kDataLoss);
  EXPECT_TRUE(FilesWith(*disk_, "/new").empty());
  EXPECT_EQ(Must(backups_->CreateBackup(*db_)).copied_bytes, size);
  Must(backups_->VerifyBackup(1));
  PutValues('c', 4);
  Replace('c');
  const uint64_t last = Must(backups_->CreateBackup(*db_)).id;
  Must(backups_->PurgeOldBackups(1));
  EXPECT_EQ(Blobs("/b/").size(), Blobs().size());
  const auto cut = disk_->CrashImageNow(CrashPolicy::SyncedOnly());
  Must(Must(BackupEngine::Open({.file_system = cut}, "/b"))
           ->RestoreBackup(last, "/new"));
  EXPECT_EQ(ContentAt(ApartOn(cut->CrashImageNow({})), "/new"),
            ContentOf(*db_));
  Replace('d');
  Must(disk_->FlipBit(Blobs().back(), 800));
  EXPECT_EQ(backups_->CreateBackup(*db_).status().code(),
            StatusCode::kDataLoss);
}

TEST_F(BlobFilesTest, IngestedFilesHaveTheirValuesUntilACompaction) {
  Replace('a');
  for (const char* kind : {".sst", ".blob"}) {
    EXPECT_EQ(db_->IngestExternalFiles({}, FilesWith(*disk_, kind)).code(),
              StatusCode::kInvalidArgument);
  }
  const std::vector<std::string> paths = {"/file"};
  const std::string value(5000, 'i');
  const auto file = Must(SstFileWriter::Create(options_, paths[0]));
  Must(file->Put(Key(1), value));
  Must(file->Finish());
  Must(db_->IngestExternalFiles({}, paths));
  EXPECT_EQ(Blobs("/").size(), 1u);
  EXPECT_GT(db_->GetMetrics().table_bytes, value.size());
  Must(db_->CompactRange({}, std::nullopt, std::nullopt));
  EXPECT_LT(db_->GetMetrics().table_bytes, value.size());
  EXPECT_EQ(Must(db_->Get(Key(1))), value);
}

}  // namespace
}  // namespace lissom::blob_files_test
