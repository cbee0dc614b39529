// A database on a disk that it has filled itself. Deletes must give space back,
// by compactions that fit into what is free, and meanwhile level 0 keeps to its
// limit, reads go on, and nothing that was acknowledged is lost.
#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "absl/strings/str_format.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/engine/resume_options.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/small_disk.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::full_disk_test {
namespace {

constexpr uint64_t kMiB = uint64_t{1} << 20;
constexpr uint64_t kCapacity = 4 * kMiB;
constexpr int kStopTrigger = 8;

class FullDisk : public testing::TestWithParam<bool> {
 protected:
  FullDisk() {
    disk_->set_tells_free_bytes(GetParam());
    db_ = *Open();
  }

  absl::StatusOr<std::unique_ptr<DB>> Open() {
    Options options = SmallOptions(disk_, seed_);
    if (has_timers_) {
      options.clock = clock_;
      options.executor = executor_;
    }
    options.compression = {Compression::None()};
    options.level0_file_num_compaction_trigger = compaction_trigger_;
    options.level0_slowdown_writes_trigger = kStopTrigger - 1;
    options.level0_stop_writes_trigger = kStopTrigger;
    return DB::Open(options, "/db");
  }

  static std::string Key(uint64_t i) {
    return absl::StrFormat("%08d", i * 7919 % 10007);
  }
  std::string Value() {
    return std::to_string(random_.Next()) + std::string(1000, 'v');
  }

  // Puts new keys until one is refused.
  void Fill() {
    absl::Status status;
    for (uint64_t i = count_; status.ok(); ++i) {
      const std::string value = Value();
      status = db_->Put({}, Key(i), value);
      if (status.ok()) {
        held_[Key(i)] = value;
        count_ = i + 1;
      }
      NoteLevel0();
    }
    EXPECT_TRUE(absl::IsResourceExhausted(status) ||
                absl::IsFailedPrecondition(status))
        << status;
  }
  void NoteLevel0() {
    longest_level0_ =
        std::max(longest_level0_, db_->GetMetrics().levels[0].tables);
  }
  // Lets time pass for what is tried again by itself.
  void Pass(absl::Duration time) {
    clock_->Advance(time);
    while (executor_->RunOne()) {
    }
  }
  // The level 0 of the database is short: only the lack of space can make a
  // compaction begin.
  void PutAfterOpenAndDeletes() {
    for (uint64_t i = 0; i < 500; ++i) {
      held_[Key(i)] = Value();
      ASSERT_OK(db_->Put({}, Key(i), held_[Key(i)]));
      count_ = i + 1;
    }
    ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
    ASSERT_OK(db_->Close());
    db_.reset();
    compaction_trigger_ = 4;
    db_ = *Open();
    disk_->set_capacity(disk_->used());
    for (uint64_t i = 0; i < count_; i += 2) {
      ASSERT_OK(db_->Delete({}, Key(i)));
      held_.erase(Key(i));
    }
    const absl::Status status = db_->Put({}, "after", Value());
    EXPECT_OK(status);
    CheckContents();
  }
  void CheckContents() {
    for (uint64_t i = 0; i < count_; ++i) {
      const auto wanted = held_.find(Key(i));
      const auto value = db_->Get(Key(i));
      if (wanted == held_.end()) {
        ASSERT_TRUE(IsNotFound(value.status())) << Key(i) << value.status();
      } else {
        ASSERT_EQ(value.value_or("?"), wanted->second) << Key(i);
      }
    }
  }

  const uint64_t seed_ = TestSeed();
  Random random_{seed_};
  const std::shared_ptr<SmallDisk> disk_ =
      std::make_shared<SmallDisk>(kCapacity);
  const std::shared_ptr<ManualClock> clock_ = std::make_shared<ManualClock>();
  const std::shared_ptr<SimulatedExecutor> executor_ =
      std::make_shared<SimulatedExecutor>(seed_, clock_);
  int compaction_trigger_ = 2;
  bool has_timers_ = true;  // From the next Open on.
  std::unique_ptr<DB> db_;
  std::map<std::string, std::string> held_;
  uint64_t count_ = 0;
  uint64_t longest_level0_ = 0;
};

TEST_P(FullDisk, DeletesGiveSpaceBackByThemselves) {
  Fill();
  EXPECT_GT(disk_->used(), kCapacity * 3 / 4);
  CheckContents();
  // Another file is removed. To resume, the memtables must fit.
  disk_->set_capacity(kCapacity * 11 / 10);
  for (int i = 0; i < 20; ++i) Pass(absl::Seconds(30));
  for (uint64_t i = 0; i < count_; i += 2) {
    const absl::Status status = db_->Delete({}, Key(i));
    ASSERT_OK(status) << i << " of " << count_;
    held_.erase(Key(i));
    NoteLevel0();
  }
  ASSERT_OK(db_->Flush());
  for (int i = 0; i < 20; ++i) Pass(absl::Seconds(10));
  EXPECT_OK(db_->WaitForIdle());
  EXPECT_LE(longest_level0_, kStopTrigger + 2u);
  CheckContents();
  const uint64_t before = count_;
  Fill();
  EXPECT_GT(count_ - before, before / 4) << "half of them was deleted";
}

// Another program fills the disk while the database is open.
TEST_P(FullDisk, OpensForWritingAndDeletesGiveSpaceBack) {
  for (uint64_t i = 0; i < 1000; ++i) {
    held_[Key(i)] = Value();
    ASSERT_OK(db_->Put({}, Key(i), held_[Key(i)]));
    count_ = i + 1;
  }
  disk_->set_capacity(disk_->used());
  Fill();
  // Where the free space is not known, a flush may have failed.
  for (int i = 0; i < 20; ++i) Pass(absl::Seconds(30));
  ASSERT_OK(db_->Close());
  db_.reset();
  disk_->set_capacity(disk_->used());

  absl::StatusOr<std::unique_ptr<DB>> opened = Open();
  ASSERT_OK(opened);
  db_ = *std::move(opened);
  CheckContents();
  const uint64_t before = disk_->used();
  for (uint64_t i = 0; i < count_; ++i) {
    const absl::Status status = db_->Delete({}, Key(i));
    ASSERT_OK(status) << i << " of " << count_;
    held_.erase(Key(i));
  }
  CheckContents();
  // Where nobody knows how much is free, the database has a smaller reserve.
  if (!GetParam()) disk_->set_capacity(before * 11 / 10);
  const absl::Status compacted =
      db_->CompactRange({}, std::nullopt, std::nullopt);
  EXPECT_OK(compacted);
  EXPECT_LT(disk_->used(), before / 3) << "the reserve stays";
  EXPECT_OK(db_->Put({}, "after", Value()));
}

TEST_P(FullDisk, APutFindsTheSpaceOfDeletesAfterOpen) {
  if (!GetParam()) GTEST_SKIP() << "nobody knows that space is short";
  PutAfterOpenAndDeletes();
}

// No file is removed later: the compaction that the put waits for must do it.
TEST_P(FullDisk, APutFindsTheSpaceOfDeletesWithoutTimers) {
  if (!GetParam()) GTEST_SKIP() << "nobody knows that space is short";
  has_timers_ = false;
  PutAfterOpenAndDeletes();
}

INSTANTIATE_TEST_SUITE_P(, FullDisk, testing::Bool(), [](const auto& info) {
  return std::string(info.param ? "TellsFreeBytes" : "DoesNotTell");
});

// The disk has space for a new manifest, but not for the log after it, and what
// the second try does fails, too.
TEST(FullDiskAtOpen, LosesNothingWhateverFailsInTheSecondTry) {
  auto files = std::make_shared<FaultInjectionFileSystem>(
      std::make_shared<MemoryFileSystem>(
          MemoryFileSystem::Options{.record_operations = false}));
  const Options options = SmallOptions(files, 1);
  bool failed = true;
  for (uint64_t skip = 0; failed; ++skip) {
    ASSERT_OK((*DB::Open(options, "/db"))->Put({}, std::to_string(skip), "v"));
    files->Arm({.op = FileOp::kCreate,
                .kind = IoContext::Kind::kWal,
                .error_number = ENOSPC,
                .on_hit = [&](const std::string&) {
                  files->Arm({.skip = skip, .sticky = true});
                }});
    failed = !DB::Open(options, "/db").ok();
    files->DisarmAll();
    const absl::StatusOr<std::unique_ptr<DB>> db = DB::Open(options, "/db");
    ASSERT_OK(db) << skip;
    for (uint64_t i = 0; i <= skip; ++i) {
      EXPECT_EQ((*db)->Get(std::to_string(i)).value_or("?"), "v") << skip;
    }
    ASSERT_LT(skip, 1000u);
  }
}

// A disk that fails whatever compactions read: level 0 must not grow past its
// limit for that.
TEST(FullLevel0, PutsAreRefusedWithTheCauseUntilCompactionsGoOn) {
  auto files = std::make_shared<FaultInjectionFileSystem>(
      std::make_shared<MemoryFileSystem>(
          MemoryFileSystem::Options{.record_operations = false}));
  auto clock = std::make_shared<ManualClock>();
  Options options = SmallOptions(files, 1);
  options.clock = clock;
  options.executor = std::make_shared<SimulatedExecutor>(1, clock);
  options.level0_slowdown_writes_trigger = kStopTrigger;
  options.level0_stop_writes_trigger = kStopTrigger;
  // The last put is accepted one table below the limit. Then each memtable may
  // still become a table.
  options.max_write_buffer_number = 3;
  const std::unique_ptr<DB> db = *DB::Open(options, "/db");
  const uint64_t fault = files->Arm(
      {.op = FileOp::kRead, .kind = IoContext::Kind::kTable, .sticky = true});
  absl::Status status;
  for (int i = 0; i < 1000 && status.ok(); ++i) {
    status = db->Put({}, std::to_string(i % 10), std::string(5000, 'v'));
    EXPECT_LE(db->GetMetrics().levels[0].tables, kStopTrigger + 2u);
  }
  EXPECT_TRUE(absl::IsResourceExhausted(status)) << status;
  EXPECT_TRUE(IsTransient(status)) << status;
  EXPECT_THAT(std::string(status.message()),
              testing::HasSubstr("level0_stop_writes_trigger"));
  EXPECT_THAT(std::string(status.message()), testing::HasSubstr("read"));
  EXPECT_OK(db->Delete({}, "1"));
  EXPECT_GT(files->hits(fault), 1u);
  files->DisarmAll();
  clock->Advance(absl::Seconds(300));
  EXPECT_OK(db->Put({}, "1", "again"));
  EXPECT_OK(db->WaitForIdle());
  EXPECT_LT(db->GetMetrics().levels[0].tables, kStopTrigger + 0u);
}

TEST(DiskReserve, ShrinksAfterACompactionByHand) {
  const auto disk = std::make_shared<MemoryFileSystem>();
  Options options = SmallOptions(disk, /*seed=*/1);
  options.write_buffer_size = 16 * kMiB;
  const std::unique_ptr<DB> db = DB::Open(options, "/db").value();
  const auto reserved = [&] {
    return disk->GetFileInfo("/db/CURRENT.000000.tmp").value().size;
  };
  ASSERT_OK(db->Put({}, "k", std::string(2 * kMiB, 'v')));
  ASSERT_OK(db->Delete({}, "k"));
  EXPECT_GT(reserved(), 3 * kMiB);
  ASSERT_OK(db->CompactRange({}, std::nullopt, std::nullopt));
  EXPECT_LT(reserved(), kMiB);
}

}  // namespace
}  // namespace lissom::full_disk_test
