// When a Reader makes its owner delete files, and what it says of a dropped
// column family. What reads return is tested in point_lookup_test, in
// db_iterator_test, and with a whole database.
#include "db/read/reader.h"

#include <atomic>
#include <memory>

#include "gtest/gtest.h"
#include "tests/db/read/view_world.h"
#include "tests/support/test_env.h"

namespace lissom::reader_test {
namespace {

class ReaderTest : public testing::Test {
 protected:
  ReaderTest() {
    world_.AddMemtable({Put("a", 1, "1")});
    reader_->Publish(world_.NewView());
  }
  std::unique_ptr<Iterator> NewIterator(const ReadOptions& options = {}) {
    return reader_->NewIterator(options, reader_);
  }

  ViewWorld world_;
  const std::atomic<SequenceNumber> visible_{1};
  const std::shared_ptr<Clock> clock_ = Clock::System();
  MetricsRecorder metrics_{StatisticsLevel::kOff, *clock_};
  int deletions_ = 0;
  const std::shared_ptr<Reader> reader_ = std::make_shared<Reader>(ReaderDeps{
      .source = std::make_shared<const TableSource>(world_.tables().source()),
      .visible = visible_,
      .snapshots = std::make_shared<SnapshotList>(visible_),
      .log = std::make_shared<NullLogger>(),
      .clock = clock_,
      .delete_obsolete_files = [this] { ++deletions_; },
      .metrics = metrics_});
};

TEST_F(ReaderTest, TheNextIteratorThatEndsDeletesFilesAndLaterOnesDoNot) {
  auto first = NewIterator();
  auto second = NewIterator();
  auto third = NewIterator();
  const auto last = NewIterator();
  first.reset();
  EXPECT_EQ(deletions_, 0) << "no call of DeleteAfterIterators came before";
  reader_->DeleteAfterIterators();
  second.reset();
  EXPECT_EQ(deletions_, 1);
  third.reset();
  EXPECT_EQ(deletions_, 1) << "the owner has not asked again";
}

// An empty iterator would say that the family has no keys.
TEST_F(ReaderTest, ADroppedFamilyHasNoNewIterators) {
  const std::unique_ptr<const Snapshot> snapshot = reader_->GetSnapshot();
  const std::unique_ptr<Iterator> old =
      NewIterator({.snapshot = snapshot.get()});
  reader_->Drop();
  reader_->Publish(ViewWorld().NewView());
  EXPECT_TRUE(absl::IsFailedPrecondition(NewIterator()->status()));
  EXPECT_TRUE(absl::IsFailedPrecondition(
      NewIterator({.snapshot = snapshot.get()})->status()));
  EXPECT_EQ(Forward(*old), Entries{"a=1"}) << "the others continue";
}

}  // namespace
}  // namespace lissom::reader_test
