// Jobs give their entries a common sequence. The model, crash, fault, damage
// and repair tests cross that with the other features.
#include <memory>
#include <string>
#include <vector>

#include "db/compaction/compaction_job.h"
#include "gmock/gmock.h"
#include "lissom/repair.h"
#include "lissom/transaction.h"
#include "tests/db/backup/db_on_disk.h"
#include "tests/support/shape.h"

namespace lissom::raised_sequences_test {
namespace {

using namespace db_on_disk;  // NOLINT(google-build-using-namespace): helpers.

constexpr int kKeys = 12'000;

class RaisedSequencesTest : public testing::Test {
 protected:
  RaisedSequencesTest() {
    options_.write_buffer_size = 8 << 20;
    db_ = Create(options_);
  }

  // Neighbours get sequences that are far apart.
  void PutAll(const std::string& value) {
    WriteBatch batch;
    for (int i = 0; i < kKeys; ++i) batch.Put(Key(i * 7919 % kKeys), value);
    Must(db_->Write({}, batch));
  }
  LiveTable Compacted() {
    Must(db_->CompactRange({.rewrite_last_level = true}, {}, {}));
    return Must(db_->GetLiveTables()).at(0);
  }

  const std::shared_ptr<MemoryFileSystem> disk_ =
      std::make_shared<MemoryFileSystem>();
  Options options_ = OptionsOn(disk_);
  std::unique_ptr<DB> db_;
};

TEST_F(RaisedSequencesTest, SaveSpaceOnceNoSnapshotIsOlder) {
  auto snapshot = db_->GetSnapshot();
  PutAll("v");
  const LiveTable exact = Compacted();
  EXPECT_EQ(exact.smallest_sequence, snapshot->sequence() + 1);
  snapshot.reset();
  const LiveTable raised = Compacted();
  EXPECT_EQ(raised.smallest_sequence, exact.largest_sequence);
  EXPECT_EQ(raised.largest_sequence, exact.largest_sequence);
  EXPECT_LT(raised.bytes, exact.bytes - kKeys * 19 / 10);
}

TEST_F(RaisedSequencesTest, CauseNoConflictAndHideNone) {
  PutAll("old");
  const auto reads_old = db_->BeginTransaction({});
  const auto reads_changed = db_->BeginTransaction({});
  std::string value;
  Must(reads_old->Get({}, Key(1), &value));
  EXPECT_TRUE(absl::IsNotFound(reads_changed->Get({}, "later", &value)));
  Must(db_->Put({}, "later", "new"));
  Must(db_->Flush());
  const LiveTable table = Must(db_->GetLiveTables()).at(0);
  EXPECT_EQ(table.smallest_sequence + 1, table.largest_sequence);
  Must(reads_old->Put(Key(1), "mine"));
  Must(reads_old->Commit({}));
  absl::Status status = reads_changed->Put("later", "mine");
  status.Update(reads_changed->Commit({}));
  EXPECT_TRUE(absl::IsAborted(status)) << status;
}

TEST_F(RaisedSequencesTest, ARepairStillReportsATableThatShouldBeGone) {
  PutAll("old");
  Must(db_->Flush());
  const std::string path = FilesWith(*disk_, ".sst").at(0);
  const std::string outdated = Must(disk_->GetBytes(path));
  for (const int key : {5, 6}) {
    Must(db_->Delete({}, Key(key)));
    Compacted();
  }
  db_.reset();
  Must(disk_->SetBytes(path, outdated));
  Must(disk_->RemoveFile(FilesWith(*disk_, "MANIFEST").at(0), {}));
  EXPECT_THAT(Must(DB::Repair(options_, "/db")).hurt,
              testing::Contains(testing::Field(&HurtRange::kind,
                                               HurtRange::Kind::kOlderValues)));
}

// A repair may take the table that the iterator keeps.
TEST_F(RaisedSequencesTest, StayBelowAReplacedTableWhileItsFileExists) {
  PutAll("old");
  Must(db_->Flush());
  const uint64_t old = db_->LatestSequence();
  auto it = db_->NewIterator();
  Must(db_->Put({}, Key(1), "new"));
  EXPECT_EQ(Compacted().smallest_sequence, old + 1);
  Must(db_->Put({}, Key(1), "newer"));
  EXPECT_EQ(Compacted().smallest_sequence, old + 1);
  it.reset();
  EXPECT_EQ(Compacted().smallest_sequence, old + 2);
}

TEST(CommonSequence, StaysBelowAllThatIsAboveThePlan) {
  const auto common = [](const std::string& above, SequenceNumber flushed) {
    CompactionPlan plan;
    plan.version =
        testing::ParseShape(above + "\nL5: 2[c-f]@100-50000\nL6: 1[b-m]@1-90");
    plan.start_level = 5;
    plan.output_level = 6;
    plan.inputs = plan.version->level(5);
    plan.overlapping = plan.version->level(6);
    return CommonSequenceOf(plan, *plan.version, flushed);
  };
  EXPECT_EQ(common("", 90'000), 50'000u);
  EXPECT_EQ(common("", 700), 700u)
      << "an ingested table is newer than a memtable";
  EXPECT_EQ(common("L0: 4[m-z]@300-60000", 90'000), 299u);
  EXPECT_EQ(common("L4: 3[a-b]@200-210 4[n-z]@100-110", 90'000), 199u);
}

}  // namespace
}  // namespace lissom::raised_sequences_test
