// Writers that compete for a bounded space neither fill it nor starve.
#include <atomic>
#include <future>
#include <thread>
#include <vector>

#include "absl/synchronization/notification.h"
#include "tests/engine/bounded_disk.h"
#include "util/threads/sync_point.h"

namespace lissom::bounded_disk {
namespace {

class BoundedDiskWriters : public BoundedDisk {};

TEST_P(BoundedDiskWriters, WithSmallAndLargeBatchesAllGoOn) {
  Open(/*has_threads=*/true);
  ASSERT_EQ(Resize(70), absl::OkStatus());
  std::vector<std::jthread> writers;
  writers.reserve(12);
  for (uint64_t writer = 0; writer < 12; ++writer) {
    writers.emplace_back([this, writer] {
      Random random(seed_ + writer);
      const uint64_t size = writer < 2 ? 1 : Count(2);
      for (uint64_t done = 0; done < Count(Scaled(6)); done += size) {
        WriteBatch batch;
        for (uint64_t i = 0; i < size; ++i) {
          const Row& row = rows_[random.Uniform(rows_.size())];
          batch.Put(Key(row.id), Value(row.offset));
        }
        ASSERT_EQ(db_->Write({}, batch), absl::OkStatus());
      }
    });
  }
  writers.clear();
  CheckRows();
}

INSTANTIATE_TEST_SUITE_P(, BoundedDiskWriters,
                         ::testing::Combine(::testing::Bool(),
                                            ::testing::Bool()),
                         NameOf);

using BoundedDiskOfTables = BoundedDisk;
INSTANTIATE_TEST_SUITE_P(, BoundedDiskOfTables,
                         ::testing::Values(std::tuple(false, false)), NameOf);

TEST_P(BoundedDiskOfTables, ACompactionAndACopyCanBeginAtTheSameMoment) {
  options_.disable_auto_compactions = true;
  Open(/*has_threads=*/true);
  ASSERT_EQ(Resize(50), absl::OkStatus());
  ASSERT_EQ(db_->CompactRange({}, {}, {}), absl::OkStatus());
  // This makes the reserve large.
  ASSERT_EQ(Overwrite(3, {.frees_space = true}), absl::OkStatus());
  ASSERT_EQ(db_->Flush(), absl::OkStatus());
  ASSERT_EQ(db_->WaitForIdle(), absl::OkStatus());
  ASSERT_EQ(db_->CompactRange({}, "x", "y"), absl::OkStatus());  // Trims it.
  absl::Notification has_written;
  absl::Notification has_copied;
  const auto free_bytes = [&] {
    return options_.file_system->FreeBytes(path_).value_or(0);
  };
  std::atomic<uint64_t> pause_below = 0;  // A move of a table writes nothing.
  std::future<absl::Status> compaction;
  SyncPoints::Set("Ingester:CopiesAdmitted", [&] {
    pause_below = free_bytes() - space_ / 500;
    compaction = std::async(std::launch::async,
                            [&] { return db_->CompactRange({}, {}, {}); });
    EXPECT_TRUE(has_written.WaitForNotificationWithTimeout(absl::Seconds(20)));
  });
  SyncPoints::Set("CompactionManager:BeforeCompactionInstall", [&] {
    if (free_bytes() >= pause_below || pause_below.exchange(0) == 0) return;
    has_written.Notify();
    has_copied.WaitForNotification();
  });
  // The file and its copy take nearly all free space.
  const uint64_t count = (free_bytes() - space_ / 50) / 2 / kStoredBytes;
  // The compaction has still to write most of level 0, beside the whole copy.
  SyncPoints::Set("Ingester:Copied", [&] {
    const uint64_t errors = db_->GetMetrics().background_errors;
    has_copied.Notify();
    compaction.wait();
    EXPECT_EQ(db_->GetMetrics().background_errors, errors);
  });
  EXPECT_EQ(Ingest(std::span(rows_).first(count), {}), absl::OkStatus());
  if (!has_copied.HasBeenNotified()) has_copied.Notify();
  const absl::Status compacted =
      compaction.valid() ? compaction.get() : absl::UnknownError("not begun");
  EXPECT_EQ(compacted, absl::OkStatus());
  EXPECT_EQ(db_->WaitForIdle(), absl::OkStatus());
  SyncPoints::ClearAll();
  CheckRows();
}

}  // namespace
}  // namespace lissom::bounded_disk
