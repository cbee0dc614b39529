// Another program fills the disk, and goes on taking what becomes free. The
// database must open, read and accept deletes, and puts once there is space.
//
// On the simulated disk the neighbour takes every free byte at random moments.
// On a real one it fills the disk, and then tries 256 KB more every 5 ms.
#include <cstdint>
#include <cstdio>
#include <memory>
#include <string>
#include <thread>

#include "absl/status/status.h"
#include "absl/synchronization/notification.h"
#include "db/files/space_budget.h"
#include "gmock/gmock.h"
#include "tests/engine/bounded_disk.h"
#include "tests/support/guaranteed_deletes.h"

namespace lissom::bounded_disk {
namespace {

class Neighbour : public BoundedDisk {
 protected:
  Neighbour() {
    if (disk_ == nullptr) return;
    disk_->set_keeps_space(true);
    disk_->set_before_change([this] {
      if (is_greedy_ && random_.OneIn(20)) disk_->set_capacity(disk_->used());
      return changes_left_ > 0 && --changes_left_ > 0;
    });
    Open(/*has_threads=*/false);
  }
  ~Neighbour() override {
    FreeTheDisk();
    if (disk_ != nullptr) disk_->set_before_change([] { return true; });
  }

  void FillTheDisk(bool is_greedy = true) {
    is_greedy_ = is_greedy;
    if (disk_ != nullptr) return disk_->set_capacity(disk_->used());
    FileSystem& files = *options_.file_system;
    const auto bulk = files.Create(path_ + ".bulk", {}).value();
    std::shared_ptr<WritableFile> rest =
        files.Create(path_ + ".rest", {}).value();
    for (uint64_t size = 0, more = 64 * kMiB; more >= kMiB;) {
      if (bulk->Allocate(size + more, {}).ok()) {
        size += more;
      } else {
        more /= 2;
      }
    }
    const auto append = [this, rest](size_t bytes) {
      const std::string_view piece(noise_.data(), bytes);
      return rest->Append({&piece, 1}, {}).ok();
    };
    while (append(4096)) {
    }
    thread_ = std::thread([this, append] {
      while (is_greedy_ &&
             !stop_.WaitForNotificationWithTimeout(absl::Milliseconds(5)))
        append(256'000);
    });
  }
  void FreeTheDisk() {
    if (thread_.joinable()) {
      stop_.Notify();
      thread_.join();
      EXPECT_OK(options_.file_system->RemoveFile(path_ + ".bulk", {}));
      EXPECT_OK(options_.file_system->RemoveFile(path_ + ".rest", {}));
    }
    is_greedy_ = false;
    if (disk_ != nullptr) disk_->set_capacity(space_);
  }

  absl::Status Reopen() {
    db_.reset();
    changes_left_ = UINT64_MAX;
    LISSOM_ASSIGN_OR_RETURN(db_, DB::Open(options_, path_));
    return absl::OkStatus();
  }
  // These deletes free nothing.
  absl::Status DeleteAbsentKeys(uint64_t log_bytes) {
    constexpr uint64_t kMinBytesOfDelete = 40;
    for (uint64_t i = 0; i < log_bytes / kMinBytesOfDelete; ++i) {
      LISSOM_RETURN_IF_ERROR(
          db_->Delete({.sync = i % 1000 == 0}, Key(next_id_++)));
    }
    return absl::OkStatus();
  }
  void OverwriteUntilRefused(const WriteOptions& options) {
    ASSERT_OK(Resize(25));
    ASSERT_OK(Overwrite(random_.Uniform(30), options));
    FillTheDisk();
    ASSERT_THAT(Overwrite(500, options).ToString(),
                testing::HasSubstr("Deletes are accepted"));
  }
  void CheckPromise() {
    const uint64_t amount = GuaranteedDeletes(space_ / 4);
    ASSERT_OK(DeleteAbsentKeys(amount / 2));
    ASSERT_OK(db_->Close());
    ASSERT_OK(Reopen());
    CheckRows();
    ASSERT_OK(DeleteAbsentKeys(amount / 2));
    FreeTheDisk();
    absl::Status put;
    const absl::Time end = absl::Now() + absl::Seconds(10);
    if (disk_ != nullptr) Idle(10);
    do {
      put = Overwrite(1);
    } while (!put.ok() && disk_ == nullptr && absl::Now() < end);
    EXPECT_OK(put);
  }

  bool is_greedy_ = false;
  uint64_t changes_left_ = UINT64_MAX;  // Until the simulated process dies.
  absl::Notification stop_;
  std::thread thread_;
};

TEST_P(Neighbour, ComesAmidOverwrites) {
  ASSERT_NO_FATAL_FAILURE(OverwriteUntilRefused({}));
  CheckPromise();
}

TEST_P(Neighbour, ComesAmidOverwritesWithoutALog) {
  ASSERT_NO_FATAL_FAILURE(OverwriteUntilRefused({.disable_wal = true}));
  CheckPromise();
}

TEST_P(Neighbour, ComesWhileALongLogWaitsForOpen) {
  options_.flush_on_close = false;
  ASSERT_OK(Reopen());
  ASSERT_OK(Resize(25));
  db_.reset();
  FillTheDisk();
  ASSERT_OK(Reopen());
  CheckPromise();
}

TEST_P(Neighbour, DeletesEndBeforeTheyTakeWhatOpenNeeds) {
  ASSERT_OK(Put(rows_.emplace_back()));
  std::unique_ptr<const Snapshot> snapshot = db_->GetSnapshot();
  FillTheDisk();
  ASSERT_OK(DeleteAbsentKeys(GuaranteedDeletes(0)));
  EXPECT_THAT(DeleteAbsentKeys(space_).ToString(),
              testing::HasSubstr("deletes have used up"));
  snapshot.reset();
  ASSERT_OK(db_->Close());
  ASSERT_OK(Reopen());
  CheckRows();
}

// No table fits beside itself, but what is left of one does.
TEST_P(Neighbour, PutsResumeAfterMostKeysWereDeleted) {
  options_.min_blob_size = 0;
  options_.write_buffer_size = options_.target_file_size_base = space_ / 16;
  ASSERT_OK(Reopen());
  uint64_t count = 0;
  const auto key = [](uint64_t i) { return std::to_string(1'000'000'000 + i); };
  while (count < Count(19)) ASSERT_OK(db_->Put({}, key(count++), AnyValue()));
  ASSERT_OK(Reopen());
  while (count < Count(21)) ASSERT_OK(db_->Put({}, key(count++), AnyValue()));
  FillTheDisk(/*is_greedy=*/false);
  while (db_->Put({}, key(count), AnyValue()).ok()) ++count;
  for (uint64_t i = 0; i < count; ++i) {
    ASSERT_OK(i % 4 == 0 ? absl::OkStatus() : db_->Delete({}, key(i)));
  }
  Idle(10);
  EXPECT_OK(Resize(1));
}

INSTANTIATE_TEST_SUITE_P(, Neighbour,
                         testing::Combine(testing::Bool(),
                                          testing::Values(false)),
                         NameOf);

// bounded_disk.sh does not select these.
class SimulatedNeighbour : public Neighbour {};

TEST_P(SimulatedNeighbour, ACrashEndsAFlushThatHasBorrowed) {
  ASSERT_OK(Resize(5));
  FillTheDisk(/*is_greedy=*/false);
  const uint64_t reserved = disk_->GetFileInfo("/db/CURRENT.000000.tmp")->size;
  bool is_dead = false;
  disk_->set_before_change([&] {
    is_dead |= disk_->GetFileInfo("/db/CURRENT.000000.tmp")->size <
                   reserved - space_ / 23 &&
               disk_->free() == 0;
    return !is_dead;
  });
  EXPECT_TRUE(absl::IsFailedPrecondition(db_->Flush()));
  db_.reset();
  disk_->set_before_change([] { return true; });
  FillTheDisk(/*is_greedy=*/false);
  ASSERT_OK(Reopen());
  CheckRows();
}

TEST_P(SimulatedNeighbour, ACompactionByHandThatCannotFitEnds) {
  disk_->set_capacity(100 * space_);  // So that its tables become large.
  ASSERT_OK(Resize(25));
  ASSERT_OK(db_->CompactRange({}, {}, {}));
  for (uint64_t i = 0; i < Count(24); ++i)
    ASSERT_OK(db_->Delete({}, Key(next_id_++)));
  options_.disable_auto_compactions = true;
  ASSERT_OK(Reopen());
  FillTheDisk();
  const absl::Status status = db_->CompactRange({}, {}, {});
  EXPECT_TRUE(status.ok() || absl::IsResourceExhausted(status)) << status;
  CheckPromise();
}

TEST_P(SimulatedNeighbour, APlainFileSystemStillClosesAndOpens) {
  disk_->set_keeps_space(false);
  disk_->set_tells_free_bytes(false);
  ASSERT_OK(Reopen());
  ASSERT_OK(Resize(1));
  ASSERT_OK(Overwrite(2, {.disable_wal = true}));
  FillTheDisk(/*is_greedy=*/false);
  ASSERT_OK(db_->Close());
  ASSERT_OK(Reopen());
  FillTheDisk(/*is_greedy=*/false);
  {
    const std::unique_ptr<const Snapshot> snapshot = db_->GetSnapshot();
    EXPECT_THAT(DeleteAbsentKeys(space_).ToString(),
                testing::HasSubstr("deletes have used up"));
  }
  ASSERT_OK(Reopen());
  CheckRows();
}

TEST_P(SimulatedNeighbour, TheProcessDiesAtAnyMoment) {
  ASSERT_OK(Resize(25));
  ASSERT_OK(Overwrite(random_.Uniform(30)));
  FillTheDisk();
  changes_left_ = random_.Uniform(400);
  EXPECT_THAT(Overwrite(500).code(),
              ::testing::AnyOf(absl::StatusCode::kResourceExhausted,
                               absl::StatusCode::kInternal,
                               absl::StatusCode::kFailedPrecondition));
  changes_left_ = 0;
  ASSERT_OK(Reopen());
  CheckPromise();
}

TEST_P(SimulatedNeighbour, WritesResumeSoonAfterALongTimeWithoutSpace) {
  ASSERT_OK(Resize(1));
  disk_->set_capacity(0);  // Even what the reserve frees is gone.
  EXPECT_TRUE(absl::IsFailedPrecondition(db_->Flush()) ||
              absl::IsFailedPrecondition(db_->Flush()));
  Idle(135);
  FreeTheDisk();
  Idle(10);
  EXPECT_OK(Overwrite(1));
  CheckRows();
}

INSTANTIATE_TEST_SUITE_P(, SimulatedNeighbour,
                         testing::Combine(testing::Bool(),
                                          testing::Values(false)));

}  // namespace
}  // namespace lissom::bounded_disk
