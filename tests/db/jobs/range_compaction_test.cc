// What CompactRange erases from which files, and what that costs.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/forwarding_file_system.h"
#include "lissom/repair.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "tests/db/backup/db_on_disk.h"
#include "tests/support/small_disk.h"
#include "util/threads/mutex.h"
#include "util/threads/sync_point.h"

namespace lissom::range_compaction_test {
namespace {

using namespace db_on_disk;  // NOLINT(google-build-using-namespace): helpers.
using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr char kSecret[] = "card-4111-1111";
CompactRangeOptions Rewriting() { return {.rewrite_last_level = true}; }

std::vector<std::string> HoldersIn(const MemoryFileSystem& disk,
                                   std::string_view text) {
  std::vector<std::string> holders;
  for (const auto& [path, bytes] : BytesOf(disk)) {
    if (bytes.find(text) != std::string::npos) holders.push_back(path);
  }
  return holders;
}

class RangeCompactionTest : public testing::Test {
 protected:
  ~RangeCompactionTest() override {
    db_.reset();
#ifdef LISSOM_CHECKS
    SyncPoints::ClearAll();
#endif
  }
  void Open() {
    db_.reset();
    db_ = Create(options_);
  }
  std::vector<std::string> Holders(std::string_view text = kSecret) const {
    return HoldersIn(*disk_, text);
  }
  // Also expects that power loss brings no file back.
  void ExpectErased(std::string_view text = kSecret) const {
    EXPECT_THAT(Holders(text), IsEmpty());
    EXPECT_THAT(
        HoldersIn(*disk_->CrashImageNow(CrashPolicy::SyncedOnly()), text),
        IsEmpty());
  }
  // The secret is the value of Key(5), in the last level.
  void Fill() {
    PutKeys(*db_, 0, 10, "value");
    Must(db_->Put({}, Key(5), kSecret));
    Must(db_->CompactRange({}, {}, {}));
  }

  const std::shared_ptr<MemoryFileSystem> disk_ =
      std::make_shared<MemoryFileSystem>();
  const std::shared_ptr<FaultInjectionFileSystem> faults_ =
      std::make_shared<FaultInjectionFileSystem>(disk_);
  Options options_ = OptionsOn(faults_);
  std::unique_ptr<DB> db_;
};

TEST_F(RangeCompactionTest, ErasesAWalThatAnotherFamilyNeeds) {
  for (const bool is_bounded : {false, true}) {
    Open();
    const ColumnFamily other =
        Must(db_->CreateColumnFamily({}, is_bounded ? "second" : "first"));
    Must(db_->Put({}, other, "key", "value"));
    Must(db_->Put({}, "ada", kSecret));
    Must(db_->Delete({}, "ada"));
    Must(is_bounded ? db_->CompactRange(Rewriting(), "ada", "ada")
                    : db_->CompactRange({}, {}, {}));
    ExpectErased();
    Open();
    EXPECT_EQ(ContentOf(*db_).size(), is_bounded ? 2u : 1u);
  }
}

TEST_F(RangeCompactionTest, ErasesAWalThatADroppedFamilyHasKept) {
  Open();
  const ColumnFamily other = Must(db_->CreateColumnFamily({}, "other"));
  Must(db_->Put({}, other, "key", "value"));
  Must(db_->Put({}, "ada", kSecret));
  Must(db_->Delete({}, "ada"));
  Must(db_->Flush({}, db_->DefaultColumnFamily()));
  Must(db_->DropColumnFamily(other));
  Must(db_->CompactRange({}, {}, {}));
  ExpectErased();
}

TEST_F(RangeCompactionTest, ErasesAKeyFromTheManifest) {
  Open();
  Must(db_->Put({}, "ada", "value"));
  Must(db_->Put({}, kSecret, "value"));
  Must(db_->Flush());
  Must(db_->Delete({}, kSecret));
  Must(db_->CompactRange({}, kSecret, kSecret));
  ASSERT_THAT(Holders(), ElementsAre(testing::HasSubstr("MANIFEST")));
  Must(db_->CompactRange({}, {}, {}));
  ExpectErased();
  options_.file_system = disk_->CrashImageNow(CrashPolicy::SyncedOnly());
  EXPECT_EQ(ContentAt(options_, "/db").size(), 1u);
}

TEST_F(RangeCompactionTest, ASecondCallWritesNothing) {
  options_.min_blob_size = 16;
  Open();
  PutKeys(*db_, 0, 10, "a value for a blob file");
  Must(db_->Flush());
  Must(db_->Delete({}, Key(5)));
  Must(db_->CompactRange({}, {}, {}));
  faults_->ResetCounters();
  Must(db_->CompactRange({}, {}, {}));
  EXPECT_EQ(faults_->count(FileOp::kCreate), 0u);
  EXPECT_EQ(faults_->count(FileOp::kAppend), 0u);
}

TEST_F(RangeCompactionTest, ErasesWhatAReleasedSnapshotHasLeftInTheLastLevel) {
  Open();
  for (const int change : {0, 1, 2}) {
    Fill();
    auto snapshot = db_->GetSnapshot();
    Must(change == 0   ? db_->Put({}, Key(5), "new")
         : change == 1 ? db_->Delete({}, Key(5))
                       : db_->DeleteRange({}, Key(4), Key(6)));
    Must(db_->CompactRange({}, Key(5), Key(5)));
    const std::vector<std::string> holders = Holders();
    ASSERT_EQ(holders.size(), 1u);
    Must(db_->CompactRange({}, Key(5), Key(5)));
    EXPECT_EQ(Holders(), holders) << "a rewrite would gain nothing";
    snapshot.reset();
    Must(db_->CompactRange({}, Key(5), Key(5)));
    ExpectErased();
  }
}

TEST_F(RangeCompactionTest, ErasesATombstoneThatASnapshotHasLeft) {
  Open();
  Must(db_->Put({}, "ada", "value"));
  auto snapshot = db_->GetSnapshot();
  Must(db_->Delete({}, kSecret));
  Must(db_->CompactRange({}, {}, {}));
  snapshot.reset();
  Must(db_->CompactRange({}, {}, {}));
  ExpectErased();
}

// The tables in the range do not reach the level of the table with Key(0).
TEST_F(RangeCompactionTest, ErasesAKeyThatIsTheBoundOfARangeDelete) {
  options_.max_bytes_for_level_base = 64 << 10;
  Open();
  PutKeys(*db_, 0, 3000, std::string(100, 'v'));
  Must(db_->CompactRange({}, {}, {}));
  Must(db_->DeleteRange({}, Key(2990), kSecret));
  Must(db_->CompactRange(Rewriting(), kSecret, kSecret));
  ExpectErased();
  EXPECT_EQ(ContentOf(*db_).size(), 2990u);
}

class BlobErasureTest : public RangeCompactionTest {
 protected:
  static constexpr int kKeys = 400;

  BlobErasureTest() {
    options_.min_blob_size = 100;
    options_.write_buffer_size = 4 << 20;
    options_.target_file_size_base = 16 << 10;
  }
  // Each table refers to each blob file.
  void FillBlobFiles(int files) {
    for (int file = 0; file < files; ++file) {
      for (int i = file; i < kKeys; i += files) {
        Must(db_->Put({.disable_wal = true}, Key(i),
                      (i < files ? kSecret : "") + std::string(4000, 'v')));
      }
      Must(db_->Flush());
    }
    Must(db_->CompactRange({}, {}, {}));
    Must(db_->DeleteRange({}, Key(0), Key(files)));
  }
};

TEST_F(BlobErasureTest, EmptiesFilesThatTablesOutsideTheRangeReferTo) {
  Open();
  FillBlobFiles(2);
  ASSERT_FALSE(Holders().empty());
  Must(db_->CompactRange({}, Key(0), Key(1)));
  ExpectErased();
  EXPECT_EQ(std::ssize(ContentOf(*db_)), kKeys - 2);
}

// The disk has no space for a second copy of all values.
TEST_F(BlobErasureTest, EmptiesTheFilesInTurnOnANearlyFullDisk) {
  const auto small = std::make_shared<SmallDisk>(100 << 20, disk_);
  options_.file_system = small;
  options_.allow_fallocate = false;
  Open();
  FillBlobFiles(8);
  Must(db_->Flush());
  small->set_capacity(small->used() + (900 << 10));
  Must(db_->CompactRange({}, {}, {}));
  ExpectErased();
  EXPECT_EQ(std::ssize(ContentOf(*db_)), kKeys - 8);
}

TEST_F(RangeCompactionTest, FailsWhileAReplacedTableCannotBeRemoved) {
  Open();
  Fill();
  Must(db_->Delete({}, Key(5)));
  faults_->Arm(
      {.op = FileOp::kRemove, .path_contains = ".sst", .sticky = true});
  EXPECT_FALSE(db_->CompactRange({}, Key(5), Key(5)).ok());
  faults_->DisarmAll();
  Must(db_->CompactRange({}, Key(5), Key(5)));
  ExpectErased();
}

TEST_F(RangeCompactionTest, ACallThatIsStoppedBeforehandCompactsNothing) {
  Open();
  PutKeys(*db_, 0, 10, "value");
  std::stop_source source;
  source.request_stop();
  EXPECT_TRUE(absl::IsCancelled(
      db_->CompactRange({.stop = source.get_token()}, {}, {})));
  EXPECT_EQ(db_->GetMetrics().compaction_written_bytes, 0u);
}

TEST_F(RangeCompactionTest, TheLogDoesNotNameAKeyWhoseMergeFails) {
  options_.info_log = nullptr;
  options_.merge_operator = MergeOperator::UInt64Add();
  Open();
  Must(db_->Put({}, kSecret, "no number"));
  Must(db_->Merge({}, kSecret, std::string(8, '\1')));
  Must(db_->CompactRange({}, {}, {}));
  ASSERT_THAT(Holders("a merge operator or a compaction filter has failed"),
              ElementsAre("/db/LOG"));
  Must(db_->Delete({}, kSecret));
  Must(db_->CompactRange({}, {}, {}));
  ExpectErased();
}

TEST_F(RangeCompactionTest, DestroyRemovesOnlyTheFilesOfRepairsFromLost) {
  const auto repair = [&] {
    Open();
    Must(db_->Put({}, "ada", kSecret));
    db_.reset();
    for (const std::string& path : FilesWith(*disk_, "/db/MANIFEST"))
      Must(disk_->RemoveFile(path, {}));
    Must(DB::Repair(options_, "/db"));
    ASSERT_THAT(FilesWith(*disk_, "/db/lost/", ".log"),
                testing::Not(IsEmpty()));
  };
  repair();
  repair();
  Must(DB::Destroy(options_, "/db"));
  EXPECT_EQ(Must(disk_->GetFileInfo("/db")).type, FileInfo::Type::kAbsent);

  repair();
  Must(disk_->CreateDirectory("/db/lost/202701"));
  const std::vector<std::string> of_user = {
      "/db/lost/000001/000777.log", "/db/lost/000001/notes",
      "/db/lost/000007.sst", "/db/lost/202701/000001.log",
      "/db/lost/202701/REPORT"};
  for (const std::string& path : of_user) Must(disk_->SetBytes(path, "mine"));
  Must(DB::Destroy(options_, "/db"));
  EXPECT_THAT(disk_->Files(), testing::UnorderedElementsAreArray(of_user));
}

#ifdef LISSOM_CHECKS
// Holds the next flush when it creates its table.
class SlowFlushes : public ForwardingFileSystem {
 public:
  using ForwardingFileSystem::ForwardingFileSystem;
  absl::StatusOr<std::unique_ptr<WritableFile>> Create(
      const std::string& path, const IoContext& context) override {
    if (path.ends_with(".sst")) {
      MutexLock lock(mu_);
      if (state_ == State::kArmed) state_ = State::kHolding;
      cv_.SignalAll();
      while (state_ == State::kHolding) cv_.Wait(mu_);
    }
    return ForwardingFileSystem::Create(path, context);
  }
  // Returns when a flush of the database is held.
  void Begin(DB& db) {
    Set(State::kArmed);
    Must(db.Put({}, "later", "value"));
    Must(db.Flush({.wait = false}));
    MutexLock lock(mu_);
    while (state_ != State::kHolding) cv_.Wait(mu_);
  }
  void End() { Set(State::kFree); }

 private:
  enum class State : uint8_t { kFree, kArmed, kHolding };
  void Set(State state) {
    MutexLock lock(mu_);
    state_ = state;
    cv_.SignalAll();
  }

  Mutex mu_;
  CondVar cv_;
  State state_ ABSL_GUARDED_BY(mu_) = State::kFree;
};

TEST_F(RangeCompactionTest, WaitsForASlowFlushThatHoldsAReplacedTable) {
  const auto slow = std::make_shared<SlowFlushes>(disk_);
  options_.file_system = slow;
  options_.executor = nullptr;
  Open();
  Fill();
  Must(db_->Delete({}, Key(5)));
  SyncPoints::Set("CompactionManager:BeforeCompactionInstall",
                  [&] { slow->Begin(*db_); });
  SyncPoints::Set("RangeCompaction:AwaitsJobs", [&] { slow->End(); });
  Must(db_->CompactRange({}, Key(5), Key(5)));
  const auto image = disk_->Clone();
  slow->End();
  EXPECT_THAT(HoldersIn(*image, kSecret), IsEmpty());
}
#endif

}  // namespace
}  // namespace lissom::range_compaction_test
