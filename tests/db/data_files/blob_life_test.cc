// How blob files are written, emptied and deleted in a whole database.
#include <algorithm>
#include <cerrno>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/transaction.h"
#include "tests/db/backup/db_on_disk.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "tests/support/small_disk.h"
#include "util/random.h"

namespace lissom::blob_life_test {
namespace {

using namespace db_on_disk;  // NOLINT(google-build-using-namespace): helpers.

Options ApartOn(std::shared_ptr<FileSystem> files) {
  Options options = OptionsOn(std::move(files));
  options.min_blob_size = 64;
  options.disable_auto_compactions = false;
  options.target_file_size_base = 16 << 10;
  options.max_bytes_for_level_base = 64 << 10;
  return options;
}

absl::Status CompactAll(DB& db) {
  return db.CompactRange({}, std::nullopt, std::nullopt);
}

class BlobLifeTest : public testing::Test {
 protected:
  void Restart() {
    db_.reset();
    disk_ = std::make_shared<MemoryFileSystem>();
    faulty_ = std::make_shared<FaultInjectionFileSystem>(disk_);
    db_ = Create(ApartOn(faulty_));
  }
  void SetUp() override { Restart(); }
  void Put(int begin, int end, char c) {
    PutKeys(*db_, begin, end, std::string(500, c));
    Must(db_->Flush());
  }
  // Leaves a blob file of which two values are live, and one without a dead
  // value in the log.
  Content Prepare() {
    Put(0, 8, 'a');
    PutKeys(*db_, 2, 8, std::string(100, 'b'));
    Must(db_->SyncWal());
    return ContentOf(*db_);
  }
  std::vector<std::string> Blobs() { return FilesWith(*disk_, ".blob"); }

  std::shared_ptr<MemoryFileSystem> disk_;
  std::shared_ptr<FaultInjectionFileSystem> faulty_;
  std::unique_ptr<DB> db_;
};

TEST_F(BlobLifeTest, ACompactionCopiesReferencesAndReadsNoValue) {
  Put(0, 4, 'a');
  Put(0, 2, 'b');
  Put(2, 4, 'c');
  const std::vector<std::string> before = Blobs();
  Must(CompactAll(*db_));
  EXPECT_EQ(Blobs(), std::vector(before.begin() + 1, before.end()));
  EXPECT_EQ(db_->GetMetrics().blob_bytes_read, 0u);
  const Content content = ContentOf(*db_);
  Must(db_->SetOptions({{"min_blob_size", "0"}}));
  Must(CompactAll(*db_));
  EXPECT_TRUE(Blobs().empty());
  EXPECT_EQ(ContentOf(*db_), content);
}

TEST_F(BlobLifeTest, AFileStaysAsLongAsAnIteratorOrItsFamily) {
  const ColumnFamily other =
      Must(db_->CreateColumnFamily(ApartOn(faulty_), "other"));
  Must(db_->Put({}, other, "k", std::string(100, 'o')));
  Put(0, 2, 'a');
  auto it = db_->NewIterator({});
  Put(0, 2, 'b');
  Must(CompactAll(*db_));
  EXPECT_EQ(Blobs().size(), 3u);
  EXPECT_GT(db_->GetMetrics().obsolete_bytes, 1000u);
  it->SeekToFirst();
  EXPECT_EQ(it->value(), std::string(500, 'a') + Key(0));
  it.reset();
  Must(db_->DropColumnFamily(other));
  Must(db_->WaitForIdle());
  EXPECT_EQ(Blobs().size(), 1u);
}

TEST_F(BlobLifeTest, AFileStaysUntilACheckpointHasCopiedIt) {
  const Content content = Prepare();
  Must(db_->Flush());
  const std::vector<std::string> before = Blobs();
  const auto replace_all = [&](const std::string&) {
    Put(0, 8, 'c');
    Must(CompactAll(*db_));
    EXPECT_EQ(Blobs().size(), before.size() + 1);
  };
  faulty_->Arm(
      {.op = FileOp::kLink, .error_number = EXDEV, .on_hit = replace_all});
  Must(db_->CreateCheckpoint({}, "/copy"));
  Must(db_->WaitForIdle());
  EXPECT_EQ(FilesWith(*disk_, "/db/", ".blob").size(), 1u);
  EXPECT_EQ(ContentAt(ApartOn(disk_), "/copy"), content);
}

TEST_F(BlobLifeTest, AValueThatMovesIsNoChangeForSnapshotsAndTransactions) {
  Prepare();
  const std::string first = Blobs().at(0);
  const auto transaction = db_->BeginTransaction();
  Put(1, 2, 'c');
  Must(CompactAll(*db_));
  ASSERT_NE(Blobs().at(0), first);
  std::string value;
  Must(transaction->Get({}, Key(1), &value));
  EXPECT_EQ(value, std::string(500, 'a') + Key(1));
  Must(transaction->GetForUpdate({}, Key(0), &value));
  Must(transaction->Put(Key(0), value + "more"));
  Must(transaction->Commit());
}

TEST_F(BlobLifeTest, ExpiryAndRangeDeletesFreeFilesWithoutReadingThem) {
  for (const bool by_expiry : {true, false}) {
    const auto clock = std::make_shared<ManualClock>();
    db_.reset();
    disk_ = std::make_shared<MemoryFileSystem>();
    Options options = ApartOn(disk_);
    options.clock = clock;
    options.executor = std::make_shared<SimulatedExecutor>(1, clock);
    options.merge_operator = nullptr;
    if (by_expiry) options.expire_after = absl::Hours(1);
    db_ = Create(options);
    for (int i = 0; i < 500; i += 100) Put(i, i + 100, 'a');
    Must(db_->WaitForIdle());
    EXPECT_EQ(Blobs().size(), 5u);
    clock->Advance(absl::Hours(24));
    if (!by_expiry) Must(db_->DeleteRange({}, Key(0), Key(500)));
    Put(500, 501, 'b');
    Must(db_->WaitForIdle());
    EXPECT_EQ(Blobs().size(), 1u) << by_expiry;
    EXPECT_EQ(db_->GetMetrics().blob_bytes_read, 0u);
    EXPECT_EQ(ContentOf(*db_).size(), 1u);
  }
}

TEST_F(BlobLifeTest, WithoutTheOptionFilesAreStillReadAndEmptied) {
  const Content content = Prepare();
  Must(db_->Close());
  Options options = ApartOn(disk_);
  options.min_blob_size = 0;
  const std::vector<std::string> before = Blobs();
  EXPECT_EQ(ContentOf(*Must(DB::OpenReadOnly(options, "/db"))), content);
  db_ = Create(options);
  EXPECT_EQ(Blobs(), before);
  // The first file is mostly dead after these, and is emptied into a table.
  for (int i = 0; i < 4; ++i) {
    Must(db_->Put({}, Key(7), content.rbegin()->second));
    Must(db_->Flush());
  }
  Must(db_->WaitForIdle());
  EXPECT_TRUE(Blobs().empty());
  EXPECT_EQ(ContentOf(*db_), content);
}

TEST_F(BlobLifeTest, APowerCutAtEachStepLosesNothingAndLeavesNoFile) {
  const Content content = Prepare();
  const size_t first = disk_->operation_count();
  Must(CompactAll(*db_));
  EXPECT_GT(db_->GetMetrics().blob_bytes_read, 1000u);  // Two have moved.
  EXPECT_EQ(db_->GetMetrics().dead_blob_bytes, 0u);
  CrashReplayer replayer(*disk_);
  for (size_t n = first; n <= disk_->operation_count(); ++n) {
    replayer.AdvanceTo(n);
    for (const CrashPolicy& cut : PowerCuts(TestSeed() + n)) {
      SCOPED_TRACE(std::to_string(n) + " " + ToString(cut));
      const auto image = replayer.Image(cut);
      const auto db = Must(DB::Open(ApartOn(image), "/db"));
      Must(db->WaitForIdle());
      Must(db->VerifyChecksums());
      EXPECT_EQ(ContentOf(*db), content);
      EXPECT_EQ(FilesWith(*image, ".blob").size(), db->GetMetrics().blob_files);
    }
  }
}

TEST_F(BlobLifeTest, AnErrorAtEachStepLosesNothingAndLeavesNoFile) {
  bool was_hit = true;
  for (uint64_t step = 0; was_hit && !HasFailure(); ++step) {
    SCOPED_TRACE(step);
    Restart();
    const Content content = Prepare();
    const uint64_t fault =
        faulty_->Arm({.skip = step / 2,
                      .effect = step % 2 == 0 ? Fault::Effect::kHalf
                                              : Fault::Effect::kDone});
    const absl::Status status = CompactAll(*db_);
    was_hit = faulty_->hits(fault) > 0;
    EXPECT_TRUE(was_hit || (status.ok() && step > 60)) << status;
    faulty_->DisarmAll();
    const auto cut = disk_->CrashImageNow(CrashPolicy::SyncedOnly());
    EXPECT_EQ(ContentAt(ApartOn(cut), "/db"), content);
    Must(db_->Resume());
    Must(CompactAll(*db_));
    EXPECT_EQ(ContentOf(*db_), content);
    // A file whose creation reported an error stays until the next Open.
    EXPECT_LE(Blobs().size(), db_->GetMetrics().blob_files + step % 2);
  }
}

TEST_F(BlobLifeTest, ADamagedFileFailsOneCompactionAndIsThenLeftAlone) {
  Put(0, 20, 'a');
  Must(disk_->FlipBit(Blobs()[0],
                      uint64_t{8} * 60));  // In the value of the first key.
  Must(db_->Merge({}, Key(0), "operand"));
  for (int round = 0; round < 12; ++round) {
    PutKeys(*db_, 1, 20, "small");
    Must(db_->Flush());
    db_->WaitForIdle().IgnoreError();  // It reports the one failure.
  }
  const Metrics metrics = db_->GetMetrics();
  EXPECT_EQ(metrics.background_errors, 1u);
  EXPECT_LT(metrics.levels[0].tables, 4u);
  EXPECT_TRUE(absl::IsDataLoss(db_->Get(Key(0)).status()));
  EXPECT_TRUE(absl::IsDataLoss(CompactAll(*db_)));
  Must(db_->Delete({}, Key(0)));
  Must(CompactAll(*db_));
  EXPECT_TRUE(Blobs().empty());
}

TEST_F(BlobLifeTest, ATableRefersToFewFiles) {
  Options options = ApartOn(std::make_shared<MemoryFileSystem>());
  options.target_file_size_base = 1 << 20;
  db_ = Create(options);
  for (int i = 0; i < 140; ++i) Put(i, i + 1, 'a');
  const Content content = ContentOf(*db_);
  Must(CompactAll(*db_));
  EXPECT_EQ(Must(db_->GetLiveTables()).at(0).blob_files.size(), 1u);
  EXPECT_EQ(ContentOf(*db_), content);
}

TEST_F(BlobLifeTest, AFlushWithoutSpaceForABlobFileKeepsValuesInTheTable) {
  faulty_->Arm({.op = FileOp::kAppend,
                .path_contains = ".blob",
                .sticky = true,
                .error_number = ENOSPC});
  Put(0, 4, 'a');
  EXPECT_TRUE(Blobs().empty());
  EXPECT_EQ(ContentOf(*db_).size(), 4u);
}

TEST(BlobGarbage, OverwritesCostTheSameAtNAndTenNAndLeaveLittleDead) {
  const std::string value(1000, 'v');
  Random random(TestSeed());
  for (const int keys : {200, 2000}) {
    const auto db = Create(ApartOn(std::make_shared<MemoryFileSystem>(
        MemoryFileSystem::Options{.record_operations = false})));
    for (int i = 0; i < 5 * keys; ++i) {
      const int key = i < keys ? i : static_cast<int>(random.Uniform(keys));
      Must(db->Put({}, Key(key), value));
    }
    Must(db->WaitForIdle());
    const Metrics m = db->GetMetrics();
    EXPECT_LT(m.WriteAmplification(), 2) << keys;
    EXPECT_LE(2 * m.dead_blob_bytes, m.blob_file_bytes + m.table_bytes) << keys;
    EXPECT_GT(m.blob_bytes_read, 0u) << keys;
    Must(db->VerifyChecksums());
  }
}

TEST(BlobGarbage, OverwritesLeaveAThirdOfTheLiveBytesDead) {
  constexpr int kKeys = 500;
  const std::string value(4000, 'v');
  Random random(TestSeed());
  const auto db = Create(ApartOn(std::make_shared<MemoryFileSystem>(
      MemoryFileSystem::Options{.record_operations = false})));
  for (int i = 0; i < 4 * kKeys; ++i) {
    const int key = i < kKeys ? i : static_cast<int>(random.Uniform(kKeys));
    Must(db->Put({}, Key(key), value));
    if (i < kKeys || i % 50 != 0) continue;
    Must(db->WaitForIdle());
    const Metrics m = db->GetMetrics();
    ASSERT_LE(4 * m.dead_blob_bytes, m.blob_file_bytes + m.table_bytes) << i;
    // This includes overwritten values that no compaction has found yet.
    ASSERT_LT(m.blob_file_bytes, kKeys * value.size() * 17 / 10) << i;
  }
}

TEST(BlobGarbage, DeletesMakeRoomOnAFullDiskAndAtTheLimit) {
  constexpr uint64_t kBytes = 1 << 20;
  const std::string value(2000, 'v');
  for (const bool by_limit : {false, true}) {
    Options options = ApartOn(
        std::make_shared<SmallDisk>(by_limit ? 10 * kBytes : 3 * kBytes / 2));
    options.max_space_bytes = by_limit ? kBytes : 0;
    const auto db = Create(options);
    int keys = 0;
    while (keys < 1000 && db->Put({}, Key(keys), value).ok()) ++keys;
    EXPECT_LT(keys, by_limit ? 600 : 800);
    // No file becomes half dead.
    for (int i = 0; i < keys; i += 3) Must(db->Delete({}, Key(i)));
    Must(db->Flush());
    for (int i = 0; i < keys / 6; ++i) {
      db->WaitForIdle().IgnoreError();  // Space may have been short before.
      ASSERT_OK(db->Put({}, Key(keys + i), value)) << by_limit << i;
    }
  }
}

}  // namespace
}  // namespace lissom::blob_life_test
