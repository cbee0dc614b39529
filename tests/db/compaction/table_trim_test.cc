// An ingested table that is larger than the free space is split in steps.
#include <algorithm>
#include <cerrno>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "lissom/backup.h"
#include "lissom/db.h"
#include "lissom/repair.h"
#include "lissom/sst_file.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/small_disk.h"
#include "tests/support/temporary_directory.h"
#include "tests/support/test_env.h"
#include "util/threads/sync_point.h"

namespace lissom::table_trim_test {
namespace {

using Rows = std::map<std::string, std::string>;
constexpr int kRows = 6000;
constexpr uint64_t kDiskBytes = 4'200'000;  // The file takes two thirds.
constexpr uint64_t kSplitBytes = kDiskBytes / 8;

std::string Key(int i) { return std::to_string(100'000 + i); }

LiveTable Largest(DB& db) {
  const std::vector<LiveTable> all = db.GetLiveTables().value();
  return *std::max_element(all.begin(), all.end(),
                           [](auto& a, auto& b) { return a.bytes < b.bytes; });
}

void ExpectRows(DB& db, const Rows& rows, const ReadOptions& how = {}) {
  const auto it = db.NewIterator(how);
  it->SeekToFirst();
  for (const auto& [key, value] : rows) {
    ASSERT_TRUE(it->Valid() && it->key() == key && it->value() == value)
        << key << " " << it->status();
    it->Next();
  }
  EXPECT_FALSE(it->Valid());
  size_t backwards = 0;
  for (it->SeekToLast(); it->Valid(); it->Prev()) ++backwards;
  EXPECT_OK(it->status());
  EXPECT_EQ(backwards, rows.size());
  for (int i = 0; i < 2 * kRows; i += 97) {
    std::string value;
    EXPECT_EQ(db.Get(how, Key(i), &value).code(),
              rows.contains(Key(i)) ? absl::StatusCode::kOk
                                    : absl::StatusCode::kNotFound);
  }
  EXPECT_OK(db.VerifyChecksums());
}

// Without range deletes the file goes to the last level. With one or with many,
// it goes to level 0, above the keys that these remove.
enum class Ranges : uint8_t { kNone, kOne, kMany };

class TableTrimTest : public testing::TestWithParam<Ranges> {
 protected:
  TableTrimTest() { Start(memory_, ""); }
  ~TableTrimTest() override { SyncPoints::ClearAll(); }

  void Start(std::shared_ptr<FileSystem> files, const std::string& root) {
    root_ = root;
    faults_ = std::make_shared<FaultInjectionFileSystem>(
        std::make_shared<SmallDisk>(kDiskBytes, std::move(files)));
    options_.create_if_missing = true;
    options_.file_system = faults_;
    options_.clock = clock_;
    options_.executor = std::make_shared<SimulatedExecutor>(TestSeed(), clock_);
    options_.info_log = std::make_shared<NullLogger>();
    options_.compression = {Compression::None()};
    options_.write_buffer_size = options_.target_file_size_base = 128 << 10;
    options_.block_size = 512;
    options_.filter_policy = FilterPolicy::Bloom(64);  // For small partitions.
    db_ = DB::Open(options_, root + "/db").value();
    if (GetParam() == Ranges::kNone) return;
    for (int i = 1; i < 2 * kRows; i += 14) {
      EXPECT_OK(db_->Put({}, Key(i), rows_[Key(i)] = "old"));
    }
    EXPECT_OK(db_->Flush());
  }

  void WriteFile() {
    const auto writer = SstFileWriter::Create(options_, root_ + "/in").value();
    const auto remove = [&](int begin, int end) {
      EXPECT_OK(writer->DeleteRange(Key(begin), Key(end)));
      rows_.erase(rows_.lower_bound(Key(begin)), rows_.lower_bound(Key(end)));
    };
    if (GetParam() == Ranges::kOne) remove(100, kRows / 2);
    for (int i = 0; GetParam() == Ranges::kMany && i < 2 * kRows; i += 10) {
      remove(i, i + 9);
    }
    for (int i = 0; i < 2 * kRows; i += 2) {
      rows_[Key(i)] = Key(i) + std::string(400, 'v');
      EXPECT_OK(writer->Put(Key(i), rows_[Key(i)]));
    }
    EXPECT_OK(writer->Finish());
  }
  void Ingest() {
    const std::vector<std::string> paths = {root_ + "/in"};
    EXPECT_OK(db_->IngestExternalFiles({.move_files = true}, paths));
    db_->WaitForIdle().IgnoreError();  // A test injects some.
  }
  // Ingests the file, and calls `hold` during its third trim.
  void IngestUntil(const std::function<void()>& hold) {
    WriteFile();
    int trims = 0;
    SyncPoints::Set("TableTrim:Linked", [&] {
      if (++trims == 3) hold();
    });
    Ingest();
    SyncPoints::ClearAll();
    EXPECT_EQ(trims, 3);
    EXPECT_GT(Largest(*db_).bytes, kSplitBytes);
  }
  void ExpectSplitAfterAWrite() {
    clock_->Advance(absl::Seconds(2));
    EXPECT_OK(db_->Delete({}, "absent"));
    EXPECT_OK(db_->Flush());
    EXPECT_OK(db_->WaitForIdle());
    EXPECT_LT(Largest(*db_).bytes, kSplitBytes);
    ExpectRows(*db_, rows_);
  }
  Options On(std::shared_ptr<FileSystem> files) const {
    Options options = options_;
    options.file_system = std::move(files);
    options.disable_auto_compactions = true;
    return options;
  }

  const std::shared_ptr<MemoryFileSystem> memory_ =
      std::make_shared<MemoryFileSystem>(
          MemoryFileSystem::Options{.record_operations = false});
  const std::shared_ptr<ManualClock> clock_ = std::make_shared<ManualClock>();
  std::shared_ptr<FaultInjectionFileSystem> faults_;
  std::string root_;
  Options options_;
  Rows rows_;
  std::unique_ptr<DB> db_;
};

TEST_P(TableTrimTest, SplitsTheTable) {
  const Rows before = rows_;
  const auto snapshot = db_->GetSnapshot();
  WriteFile();
  Ingest();
  EXPECT_LT(Largest(*db_).bytes, kSplitBytes);
  ExpectRows(*db_, rows_);
  ExpectRows(*db_, before, {.snapshot = snapshot.get()});
  EXPECT_OK(db_->Close());
}

// The key has left the table, but the hole over it is not punched yet.
TEST_P(TableTrimTest, CompactRangeDoesNotOverlookTheStartOfTheFile) {
  IngestUntil([&] {
    EXPECT_OK(db_->SetOptions({{"disable_auto_compactions", "true"}}));
  });
  const std::string key =
      Key(std::stoi(Largest(*db_).smallest_key) - 100'000 - 2);
  ASSERT_OK(db_->Delete({}, key));
  const absl::Status status = db_->CompactRange({}, key, key);
  const bool stays =
      std::ranges::any_of(memory_->Files(), [&](const std::string& path) {
        return memory_->GetBytes(path)->find(rows_[key]) != path.npos;
      });
  EXPECT_TRUE(stays ? absl::IsResourceExhausted(status) : status.ok())
      << status;
}

TEST_P(TableTrimTest, CompactRangeOfKeysBeforeTheFileLeavesItAlone) {
  IngestUntil([&] {
    EXPECT_OK(db_->SetOptions({{"disable_auto_compactions", "true"}}));
  });
  const std::string trimmed = Largest(*db_).file_name;
  EXPECT_OK(db_->CompactRange({}, "0", "0"));
  EXPECT_EQ(Largest(*db_).file_name, trimmed);
}

TEST_P(TableTrimTest, APowerCutLosesNothing) {
  WriteFile();
  std::vector<std::shared_ptr<MemoryFileSystem>> images;
  for (const char* point : {"TableTrim:Linked", "FileCleaner:FilesRemoved"}) {
    SyncPoints::Set(point, [&] {
      if (memory_->GetFileInfo("/in")->size != 0) return;
      images.push_back(memory_->CrashImageNow(
          CrashPolicy::Torn(TestSeed() + images.size())));
    });
  }
  Ingest();
  SyncPoints::ClearAll();
  EXPECT_GT(images.size(), 8u);
  for (const auto& image : images) {
    ExpectRows(*DB::Open(On(image), "/db").value(), rows_);
  }
}

TEST_P(TableTrimTest, ARepairTellsTheLinkOfATrimFromASecondIngestion) {
  WriteFile();
  std::vector<std::shared_ptr<MemoryFileSystem>> images;
  SyncPoints::Set("TableTrim:Linked", [&] {
    images.push_back(memory_->CrashImageNow(CrashPolicy::SyncedOnly()));
  });
  Ingest();
  SyncPoints::ClearAll();
  ASSERT_GE(images.size(), 3u);
  // Tears the manifest's end, and counts the ingested files that are reported.
  const auto repair = [&](const std::shared_ptr<MemoryFileSystem>& image) {
    for (const std::string& path : image->Files()) {
      if (!path.starts_with("/db/MANIFEST")) continue;
      EXPECT_OK(image->SetBytes(path, *image->GetBytes(path) + "torn edit"));
    }
    return std::ranges::count_if(
        DB::Repair(On(image), "/db").value().hurt, [](const HurtRange& hurt) {
          return hurt.reason.find("was ingested") != std::string::npos;
        });
  };
  EXPECT_EQ(repair(images[2]), 0);
  ExpectRows(*DB::Open(On(images[2]), "/db").value(), rows_);

  const LiveTable table =
      Largest(*DB::OpenReadOnly(On(images[0]), "/db").value());
  ASSERT_OK(
      images[0]->LinkFile("/db/" + table.file_name, "/db/000900.sst", {}));
  ASSERT_OK(images[0]->SetBytes("/db/INGESTED-000900", ""));
  EXPECT_EQ(repair(images[0]), 1);
}

TEST_P(TableTrimTest, WaitsForAnIterator) {
  std::unique_ptr<Iterator> it;
  IngestUntil([&] { it = db_->NewIterator(); });
  size_t count = 0;
  for (it->SeekToFirst(); it->Valid(); it->Next()) ++count;
  EXPECT_OK(it->status());
  EXPECT_EQ(count, rows_.size());
  ASSERT_OK(db_->SetOptions({{"max_space_bytes", std::to_string(kDiskBytes)}}));
  EXPECT_OK(db_->Put({}, "new", rows_["new"] = "both names count once"));
  it.reset();
  ExpectSplitAfterAWrite();
}

TEST_P(TableTrimTest, WaitsForAReaderThatHasOnlyADescriptor) {
  const TemporaryDirectory directory("table_trim");
  std::shared_ptr<FileSystem> files = memory_;
  if (GetParam() != Ranges::kOne)
    Start(files = FileSystem::Posix(), directory.path());
  std::unique_ptr<DB> reader;
  IngestUntil(
      [&] { reader = DB::OpenReadOnly(On(files), root_ + "/db").value(); });
  ExpectRows(*reader, rows_);
  reader.reset();
  ExpectSplitAfterAWrite();
  db_.reset();
}

// This is also how release 0.4.0 leaves such a table.
TEST_P(TableTrimTest, LeavesAFileWithAnotherNameAloneAndBeginsAtAnOpen) {
  WriteFile();
  ASSERT_OK(faults_->LinkFile("/in", "/mine", {}));
  const std::string bytes = memory_->GetBytes("/mine").value();
  Ingest();
  EXPECT_EQ(Largest(*db_).smallest_key, Key(0));
  EXPECT_OK(db_->Close());
  EXPECT_TRUE(memory_->GetBytes("/mine").value() == bytes);
  ASSERT_OK(faults_->RemoveFile("/mine", {}));
  db_ = DB::Open(options_, "/db").value();
  ExpectSplitAfterAWrite();
}

TEST_P(TableTrimTest, ATrimmedTableIsBackedUpCheckpointedAndRepaired) {
  std::unique_ptr<Iterator> it;
  IngestUntil([&] { it = db_->NewIterator(); });
  const auto other = std::make_shared<MemoryFileSystem>();
  const auto backups = BackupEngine::Open({.file_system = other}, "/b").value();
  const uint64_t id = backups->CreateBackup(*db_).value().id;
  EXPECT_OK(backups->VerifyBackup(id));
  ASSERT_OK(backups->RestoreBackup(id, "/db", other));
  ExpectRows(*DB::Open(On(other), "/db").value(), rows_);
  EXPECT_FALSE(DB::Repair(On(other), "/db").value().repaired);

  const LiveTable table = Largest(*db_);
  ASSERT_OK(other->FlipBit("/db/" + table.file_name, table.bytes * 4));
  const RepairReport report = DB::Repair(On(other), "/db").value();
  ASSERT_EQ(report.hurt.size(), 1u);
  const auto repaired = DB::Open(On(other), "/db").value();
  Rows saved = rows_;
  EXPECT_EQ(std::erase_if(saved,
                          [&](const auto& row) {
                            return absl::IsNotFound(
                                repaired->Get(row.first).status());
                          }),
            1u);
  ExpectRows(*repaired, saved);

  ASSERT_OK(db_->CreateCheckpoint({}, "/copy"));
  it.reset();
  EXPECT_OK(db_->WaitForIdle());
  ExpectRows(*DB::Open(On(memory_), "/copy").value(), rows_);
  ASSERT_OK(DB::Destroy(options_, "/copy"));
  ExpectSplitAfterAWrite();
}

TEST_P(TableTrimTest, GoesOnAfterAnErrorAndLeavesNoFile) {
  WriteFile();
  std::vector<uint64_t> faults;
  SyncPoints::Set("Ingester:BeforeVisible", [&] {
    for (const FileOp op : {FileOp::kTrim, FileOp::kLink, FileOp::kSync}) {
      faults.push_back(faults_->Arm(
          {.op = op, .path_contains = ".sst", .skip = 1, .error_number = EIO}));
    }
  });
  Ingest();
  for (int i = 0; i < 10 && !db_->WaitForIdle().ok(); ++i) {
    clock_->Advance(absl::Minutes(1));
  }
  ExpectSplitAfterAWrite();
  for (const uint64_t fault : faults) EXPECT_EQ(faults_->hits(fault), 1u);
  EXPECT_THAT(memory_->Files(), testing::Contains(testing::EndsWith(".sst"))
                                    .Times(db_->GetLiveTables()->size()));
}

TEST_P(TableTrimTest, StopsIfTheTablesWouldGrowBeyondTheDisk) {
  options_.filter_policy = FilterPolicy::None();
  options_.block_size = 1024;
  const auto writer = SstFileWriter::Create(options_, "/in").value();
  for (int i = 0; i < 300'000; ++i) ASSERT_OK(writer->Put(Key(i), "abc"));
  ASSERT_OK(writer->Finish());
  Ingest();  // The family's filter would double its size.
  EXPECT_GT(Largest(*db_).bytes, kDiskBytes / 2);
  EXPECT_EQ(Largest(*db_).smallest_key, Key(0));
}

INSTANTIATE_TEST_SUITE_P(, TableTrimTest,
                         testing::Values(Ranges::kNone, Ranges::kOne,
                                         Ranges::kMany));

}  // namespace
}  // namespace lissom::table_trim_test
