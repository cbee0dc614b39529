// Batches that change several column families: which memtables they go to, and
// what becomes of them when a family is dropped meanwhile. Also what flushes
// and drops need from the logs.
#include <atomic>
#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "db/write/write_path.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/db/batch/family_handle.h"
#include "tests/db/write/write_path_world.h"
#include "tests/support/expect_ok.h"
#include "util/threads/sync_point.h"

namespace lissom::write_families_test {
namespace {

using ::testing::Each;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

class WriteFamiliesTest : public WritePathTest {
 protected:
  WriteFamiliesTest() {
    begin_memtable_ = [this](uint32_t family) {
      begun_.push_back(family);
      return FamilyMemtable{.family = family,
                            .memtable = NewMemtable(path_->log_number()),
                            .write_buffer_size = 64 * kKiB};
    };
    on_growth_ = [this] { ++growths_; };
    Start();
  }

  // As DbImpl does it, which checks the families before.
  WriteRequest Checked(const WriteBatch& batch) const {
    WriteRequest request = RequestOf(batch);
    request.drops = path_->queue().drops();
    return request;
  }
  absl::Status WriteChecked(const WriteBatch& batch) {
    return Write(Checked(batch));
  }
  static WriteBatch PutIn(uint32_t family, const std::string& key) {
    WriteBatch batch;
    batch.Put(FamilyHandle(family), key, "v");
    return batch;
  }
  // The memtables of all families but the default one.
  std::span<const FamilyMemtable> Others() const {
    return std::span(path_->memtables().all()).subspan(1);
  }
  // The entries in the memtable of each family but the default one.
  std::vector<uint64_t> Entries() const {
    std::vector<uint64_t> entries;
    for (const auto& active : Others()) {
      entries.push_back(active.memtable->entries());
    }
    return entries;
  }

  std::vector<uint32_t> begun_;  // The families that got a memtable.
  int growths_ = 0;
};

TEST_F(WriteFamiliesTest, EachChangeGoesToTheMemtableOfItsFamily) {
  WriteBatch batch;
  batch.Put("a", "v");
  batch.Put(FamilyHandle(3), "a", "v");
  batch.Delete(FamilyHandle(5), "a");
  batch.Put(FamilyHandle(3), "b", "v");
  ASSERT_OK(WriteChecked(batch));
  EXPECT_EQ(visible(), 4u);
  EXPECT_THAT(begun_, ElementsAre(3, 5));
  EXPECT_EQ(path_->memtable()->entries(), 1u);
  EXPECT_THAT(Entries(), ElementsAre(2, 1));
  ASSERT_OK(WriteChecked(PutIn(5, "b")));
  EXPECT_THAT(begun_, ElementsAre(3, 5)) << "they have memtables already";
  EXPECT_THAT(Entries(), ElementsAre(2, 2));
}

TEST_F(WriteFamiliesTest, AMemtableThatWasSealedIsFollowedByAnother) {
  ASSERT_OK(WriteChecked(PutIn(3, "a")));
  path_->memtables().Forget(3);
  EXPECT_THAT(Entries(), IsEmpty());
  ASSERT_OK(WriteChecked(PutIn(3, "b")));
  EXPECT_THAT(begun_, ElementsAre(3, 3));
  EXPECT_THAT(Entries(), ElementsAre(1));
}

TEST_F(WriteFamiliesTest, KnowsWhichMemtablesHaveChangesWithoutALog) {
  ASSERT_OK(WriteChecked(PutIn(3, "a")));
  const WriteBatch batch = PutIn(5, "a");
  WriteRequest request = Checked(batch);
  request.disable_wal = true;
  ASSERT_OK(Write(request));
  ASSERT_EQ(Others().size(), 2u);
  EXPECT_FALSE(Others()[0].has_unlogged);
  EXPECT_TRUE(Others()[1].has_unlogged);
  EXPECT_FALSE(path_->memtables().all()[0].has_unlogged);

  WriteBatch both = PutIn(5, "b");
  both.Put("b", "v");
  ASSERT_OK(WriteChecked(both));
  EXPECT_FALSE(path_->memtables().all()[0].has_unlogged);
  request = Checked(both);
  request.disable_wal = true;
  ASSERT_OK(Write(request));
  EXPECT_TRUE(path_->memtables().all()[0].has_unlogged);
}

TEST_F(WriteFamiliesTest, TellsWhenAMemtableHasGrown) {
  ASSERT_OK(WriteChecked(PutIn(3, "a")));
  const int before = growths_;
  WriteBatch batch;
  batch.Put(FamilyHandle(3), "b", std::string(100 * kKiB, 'v'));
  ASSERT_OK(WriteChecked(batch));
  EXPECT_GT(growths_, before);
}

TEST_F(WriteFamiliesTest, AFullMemtableNeedsRoomBeforeTheNextWrite) {
  WriteBatch batch;
  batch.Put(FamilyHandle(3), "a", std::string(100 * kKiB, 'v'));
  ASSERT_OK(WriteChecked(batch));
  EXPECT_EQ(made_room_, 0);
  ASSERT_OK(WriteChecked(PutIn(5, "a")));
  EXPECT_EQ(made_room_, 1);
  EXPECT_FALSE(asked_to_seal_) << "that would be the default family";
}

// It looks only at those that a batch changes.
TEST_F(WriteFamiliesTest, KnowsWhatTheMemtablesUseTogether) {
  const auto sum = [this] {
    size_t bytes = 0;
    for (const FamilyMemtable& active : Others()) {
      bytes += active.memtable->memory_bytes();
    }
    return bytes;
  };
  for (const uint32_t family : {9u, 3u, 5u, 3u, 9u}) {
    WriteBatch batch;
    batch.Put("of the default family", "v");
    batch.Put(FamilyHandle(family), "a", std::string(family * kKiB, 'v'));
    batch.Put(FamilyHandle(4), "a", "v");
    batch.Delete(FamilyHandle(family), "b");
    ASSERT_OK(WriteChecked(batch));
    EXPECT_EQ(path_->memtables().other_bytes(), sum());
    EXPECT_GT(path_->memtables().other_bytes(),
              path_->memtables().empty_bytes());
  }
  for (const uint32_t family : {4u, 9u, 3u}) {
    path_->memtables().Forget(family);
    EXPECT_EQ(path_->memtables().other_bytes(), sum());
  }
  EXPECT_EQ(Others().size(), 1u);
  path_->memtables().Forget(5);
  EXPECT_EQ(path_->memtables().other_bytes(), 0u);
  EXPECT_EQ(path_->memtables().empty_bytes(), 0u);
}

TEST_F(WriteFamiliesTest, ADropEndsBatchesThatWereCheckedBeforeIt) {
  const WriteBatch batch = PutIn(3, "a");
  const WriteRequest request = Checked(batch);
  path_->queue().NoteDrop();
  const absl::Status status = Write(request);
  EXPECT_TRUE(absl::IsAborted(status)) << status;
  EXPECT_EQ(sent_back_.load(), 1);
  EXPECT_EQ(appends(), 0u);
  EXPECT_EQ(visible(), 0u);
  EXPECT_OK(Write(Puts({"a"}))) << "the default family is not dropped";
  EXPECT_OK(Write(Checked(batch))) << "checked again";
}

TEST_F(WriteFamiliesTest, ButNotThoseThatAreInTheQueue) {
  const WriteBatch batch = PutIn(3, "a");
  const WriteRequest request = Checked(batch);
  SequenceNumber seen = 0;
  const auto statuses = Queued({[&] { return Write(request); },
                                [&] {
                                  path_->queue().NoteDrop();
                                  return path_->RunExclusive([&] {
                                    seen = visible();
                                    return absl::OkStatus();
                                  });
                                }});
  EXPECT_THAT(statuses, Each(absl::OkStatus()));
  EXPECT_EQ(seen, 1u) << "the batch comes before the drop";
}

TEST_F(WriteFamiliesTest, SyncsEndedLogsWithoutTheCurrentOne) {
  for (const uint64_t next : {8, 9}) {
    ASSERT_OK(Write(Puts({"a"})));
    SwitchTo(next);
  }
  ASSERT_OK(Write(Puts({"b"})));
  size_t begin = disk_->operation_count();
  ASSERT_OK(path_->SyncEndedLogs(8));
  EXPECT_THAT(SyncsSince(begin), ElementsAre("/db/000007.log"));
  begin = disk_->operation_count();
  ASSERT_OK(path_->SyncEndedLogs(9));
  EXPECT_THAT(SyncsSince(begin), ElementsAre("/db/000008.log"));
  begin = disk_->operation_count();
  ASSERT_OK(SyncLogs());
  EXPECT_THAT(SyncsSince(begin), ElementsAre("/db/000009.log"));
}

// A flush may be faster than the leader that has sealed the memtable.
TEST_F(WriteFamiliesTest, WaitsForTheEndOfALogThatItMustSync) {
  ASSERT_OK(Write(Puts({"a"})));
  absl::Status status = absl::UnknownError("did not run");
  const int waits = executor_.waits();
  std::thread flush([&] { status = path_->SyncEndedLogs(8); });
  executor_.UntilWaits(waits + 1);
  const size_t begin = disk_->operation_count();
  SwitchTo(8);
  flush.join();
  EXPECT_OK(status);
  EXPECT_THAT(SyncsSince(begin),
              ElementsAre("/db/000008.log", "/db/000007.log"))
      << "the header of the new one comes first";
}

#ifdef LISSOM_CHECKS
// Calls `on_wait` on each thread that is about to wait.
class WatchedExecutor final : public Executor {
 public:
  explicit WatchedExecutor(std::function<void()> on_wait)
      : on_wait_(std::move(on_wait)) {}
  void Schedule(Priority, std::function<void()>) override {
    ADD_FAILURE() << "a write schedules nothing";
  }
  void Await(Wait& wait) override {
    on_wait_();
    Executor::Await(wait);
  }

 private:
  const std::function<void()> on_wait_;
};

// While a synced write waits for the sync of a flush, its thread may run a
// task. The task must know that it cannot queue behind that write.
TEST_F(WriteFamiliesTest, ASyncedWriteThatWaitsForAFlushIsKnownToBeInTheQueue) {
  std::atomic<bool> syncing = false;
  std::atomic<bool> waiting = false;
  bool in_queue = false;
  WatchedExecutor watched([&] {
    in_queue = path_->queue().HasThisThread();
    waiting = true;
    waiting.notify_all();
  });
  use_executor_ = &watched;
  Start();
  ASSERT_OK(Write(Puts({"a"})));
  SwitchTo(8);
  // The first write to a memtable reports its size, and may wait for that. So
  // the synced write must be a later one.
  ASSERT_OK(Write(Puts({"b"})));
  SyncPoints::Set("WritePath:BeforeOlderSync", [&] {
    syncing = true;
    syncing.notify_all();
    waiting.wait(false);
  });
  absl::Status flushed = absl::UnknownError("did not run");
  std::thread flush([&] { flushed = path_->SyncEndedLogs(8); });
  syncing.wait(false);
  const absl::Status written = Write(Puts({"c"}), /*sync=*/true);
  flush.join();
  SyncPoints::ClearAll();
  EXPECT_OK(flushed);
  EXPECT_OK(written);
  EXPECT_TRUE(in_queue);
  EXPECT_FALSE(path_->queue().HasThisThread());
}
#endif

TEST_F(WriteFamiliesTest, ASequenceMayBeTakenForSomethingElse) {
  ASSERT_OK(Write(Puts({"a"})));
  ASSERT_OK(path_->RunExclusive([this] {
    path_->TakeSequence();
    return absl::OkStatus();
  }));
  EXPECT_EQ(visible(), 2u);
  ASSERT_OK(Write(Puts({"b"})));
  EXPECT_EQ(visible(), 3u);
  const std::vector<TestRecord> records = ReadLog(kFirstLog).records;
  ASSERT_EQ(records.size(), 2u);
  EXPECT_EQ(records[1].ordinal, 3u);
  EXPECT_EQ(records[1].skipped, 1u);
}

}  // namespace
}  // namespace lissom::write_families_test
