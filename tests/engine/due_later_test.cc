// Compactions that become due though nothing is written: a snapshot goes, a
// table comes of age.
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_format.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::due_later_test {
namespace {

constexpr int kKeys = 200;

class DueLater : public testing::Test {
 protected:
  void Open(absl::Duration ttl = absl::ZeroDuration()) {
    clock_->SetNow(absl::FromUnixSeconds(1'700'000'000));  // 0 is no age.
    Options& options = options_;
    options.create_if_missing = true;
    options.file_system = std::make_shared<MemoryFileSystem>();
    options.clock = clock_;
    options.executor = executor_;
    options.ttl = ttl;
    auto opened = DB::Open(options, "/db");
    ASSERT_OK(opened);
    db_ = *std::move(opened);
  }

  static std::string Key(int i) { return absl::StrFormat("key%06d", i); }
  void PutAll() {
    for (int i = 0; i < kKeys; ++i) {
      ASSERT_OK(db_->Put({}, Key(i), "value"));
    }
  }
  void DeleteAll() {
    for (int i = 0; i < kKeys; ++i) ASSERT_OK(db_->Delete({}, Key(i)));
  }
  void CompactAll() {
    ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
    ASSERT_OK(db_->WaitForIdle());
  }
  // What has come due by itself, and nothing else.
  void RunDue() {
    while (executor_->RunOne()) {
    }
  }
  uint64_t TablesAt(size_t level) {
    return db_->GetMetrics().levels[level].tables;
  }

  const std::shared_ptr<ManualClock> clock_ = std::make_shared<ManualClock>();
  const std::shared_ptr<SimulatedExecutor> executor_ =
      std::make_shared<SimulatedExecutor>(TestSeed(), clock_);
  Options options_;
  std::unique_ptr<DB> db_;
};

TEST_F(DueLater, TombstonesThatASnapshotKeptGoWithIt) {
  Open();
  PutAll();
  CompactAll();
  std::unique_ptr<const Snapshot> first = db_->GetSnapshot();
  std::unique_ptr<const Snapshot> second = db_->GetSnapshot();
  DeleteAll();
  CompactAll();
  const auto snapshot_reads = [&] {
    std::string value = "nothing";
    db_->Get({.snapshot = second.get()}, Key(7), &value).IgnoreError();
    return value;
  };
  EXPECT_EQ(TablesAt(6), 1u);
  first.reset();
  RunDue();
  EXPECT_EQ(TablesAt(6), 1u);  // The second one needs it.
  EXPECT_EQ(snapshot_reads(), "value");

  second.reset();
  RunDue();
  EXPECT_EQ(TablesAt(6), 0u);
  // The timers for the tombstones fire once more, and are not set again.
  clock_->Advance(absl::Minutes(1));
  RunDue();
  EXPECT_EQ(executor_->timers(), 0u);
}

TEST_F(DueLater, ATableGoesDownWhenItComesOfAge) {
  Open(absl::Hours(1));
  PutAll();
  ASSERT_OK(db_->Flush());
  ASSERT_OK(db_->WaitForIdle());
  EXPECT_EQ(TablesAt(0), 1u);
  EXPECT_EQ(executor_->timers(), 1u);
  // A younger table needs no timer of its own yet.
  clock_->Advance(absl::Minutes(40));
  RunDue();
  ASSERT_OK(db_->Put({}, "other", "value"));
  ASSERT_OK(db_->Flush());
  ASSERT_OK(db_->WaitForIdle());
  EXPECT_EQ(TablesAt(0), 2u);
  EXPECT_EQ(executor_->timers(), 1u);

  clock_->Advance(absl::Minutes(21));
  RunDue();
  EXPECT_EQ(TablesAt(0), 1u);
  EXPECT_EQ(TablesAt(6), 1u);
  EXPECT_EQ(executor_->timers(), 1u);
  clock_->Advance(absl::Minutes(40));
  RunDue();
  EXPECT_EQ(TablesAt(0), 0u);
  EXPECT_EQ(executor_->timers(), 0u);
}

// --- Tombstones that reads keep stepping over -------------------------------

class SkippedTombstones : public DueLater {
 protected:
  // Finds the first key so often that `count` tombstones are stepped over if
  // all keys are deleted.
  void StepOver(int count) {
    for (int steps = 0; steps < count; steps += kKeys) {
      const std::unique_ptr<Iterator> it = db_->NewIterator();
      it->SeekToFirst();
      ASSERT_FALSE(it->Valid());
      ASSERT_OK(it->status());
    }
  }
  uint64_t Tables() {
    uint64_t count = 0;
    for (const auto& level : db_->GetMetrics().levels) count += level.tables;
    return count;
  }
};

TEST_F(SkippedTombstones, GoFromMemoryAndFromLevel0) {
  Open();
  PutAll();
  CompactAll();
  DeleteAll();
  StepOver(100'000);
  RunDue();
  EXPECT_EQ(TablesAt(0), 0u);  // Reads have not paid for a flush yet.
  StepOver(100'000);
  RunDue();
  EXPECT_EQ(TablesAt(0), 1u);
  StepOver(100'000);
  RunDue();
  EXPECT_EQ(Tables(), 0u);
}

TEST_F(SkippedTombstones, StayWhileASnapshotNeedsThem) {
  Open();
  PutAll();
  CompactAll();
  std::unique_ptr<const Snapshot> snapshot = db_->GetSnapshot();
  DeleteAll();
  StepOver(1'000'000);
  RunDue();
  EXPECT_EQ(TablesAt(0), 0u);  // A flush would not help.
  ASSERT_OK(db_->Flush());
  StepOver(1'000'000);
  RunDue();
  EXPECT_EQ(TablesAt(0), 1u);
  EXPECT_EQ(TablesAt(6), 1u);
  snapshot.reset();
  RunDue();
  EXPECT_EQ(Tables(), 0u);
}

// The parameter is the prefix of the queue's keys.
class QueueAmidState : public DueLater,
                       public testing::WithParamInterface<const char*> {
 protected:
  static constexpr int kStateKeys = 4000;
  static constexpr int kBatch = 500;

  void Put(const std::string& key, size_t size) {
    model_[key] = std::string(size, static_cast<char>(random_.Uniform(256)));
    ASSERT_OK(db_->Put({}, key, model_[key]));
  }
  void Enqueue() {
    for (int i = 0; i < kBatch; ++i) Put(GetParam() + Key(tail_++), 1);
  }
  void ChangeBoth() {
    for (int i = 0; i < 20; ++i) {
      Put(Key(static_cast<int>(random_.Uniform(kStateKeys))), 1000);
    }
    Enqueue();
    for (int i = 0; i < kBatch; ++i) {
      const std::string key = GetParam() + Key(head_++);
      model_.erase(key);
      ASSERT_OK(db_->Delete({}, key));
    }
    ASSERT_OK(db_->Flush());
  }
  void PollUntilNoTombstoneIsLeft() {
    for (int polls = 0; polls < 1000; ++polls) {
      db_->NewIterator()->Seek(GetParam());
      RunDue();
      const auto it = db_->NewIterator({.max_skipped_entries = 1});
      it->Seek(GetParam());
      if (it->status().ok()) return;
    }
    FAIL() << "the tombstones stay";
  }

  void CheckRounds() {
    options_.compression = {Compression::None()};
    options_.target_file_size_base = 3 << 20;
    Open();
    for (int i = 0; i < kStateKeys; ++i) Put(Key(i), 1000);
    Enqueue();
    CompactAll();
    const uint64_t before = db_->GetMetrics().compaction_written_bytes;
    for (int round = 0; round < 10; ++round) {
      ChangeBoth();
      ASSERT_NO_FATAL_FAILURE(PollUntilNoTombstoneIsLeft());
    }
    EXPECT_LT(db_->GetMetrics().compaction_written_bytes - before,
              2u * kStateKeys * 1000);
    const auto it = db_->NewIterator();
    it->SeekToFirst();
    for (const auto& [key, value] : model_) {
      ASSERT_TRUE(it->Valid());
      ASSERT_EQ(it->key(), key);
      ASSERT_EQ(it->value(), value);
      ASSERT_EQ(db_->Get(key).value(), value);
      it->Next();
    }
    EXPECT_FALSE(it->Valid());
  }

  Random random_{TestSeed()};
  std::map<std::string, std::string> model_;
  int head_ = 0;
  int tail_ = 0;
};

TEST_P(QueueAmidState, IsCompactedWithoutTheState) { CheckRounds(); }

TEST_P(QueueAmidState, IsSoThroughSeveralLevels) {
  options_.max_bytes_for_level_base = 1 << 20;
  CheckRounds();
}

INSTANTIATE_TEST_SUITE_P(Places, QueueAmidState,
                         testing::Values("a", "key001500/", "z"));

// As after a machine has slept: only the wall clock has moved.
TEST_F(DueLater, ExpiredTablesGoWithinAMinuteAfterTheWallClockHasJumped) {
  Open();
  ASSERT_OK(db_->PutWithExpiry({}, "a", "1", clock_->Now() + absl::Hours(48)));
  CompactAll();
  for (int minute = 0; minute < 100; ++minute) {
    clock_->Advance(absl::Minutes(1));
    RunDue();
  }
  EXPECT_EQ(db_->GetMetrics().tables, 1u);
  EXPECT_EQ(executor_->timers(), 1u);
  clock_->SetNow(clock_->Now() + absl::Hours(72));
  clock_->Advance(absl::Minutes(1));
  RunDue();
  EXPECT_EQ(db_->GetMetrics().tables, 0u);
}

// The wall clock was set back: the timer comes too early, and again.
TEST_F(DueLater, ATimerThatComesTooEarlyIsSetAgain) {
  Open(absl::Hours(1));
  PutAll();
  ASSERT_OK(db_->Flush());
  ASSERT_OK(db_->WaitForIdle());
  const absl::Time made = clock_->Now();
  clock_->SetNow(made - absl::Minutes(30));
  clock_->Advance(absl::Minutes(61));
  RunDue();
  EXPECT_EQ(TablesAt(0), 1u);
  EXPECT_EQ(executor_->timers(), 1u);
  clock_->Advance(absl::Minutes(30));
  RunDue();
  EXPECT_EQ(TablesAt(0), 0u);
}

TEST_F(DueLater, SnapshotsAndTimersMayOutliveTheDatabase) {
  Open(absl::Hours(1));
  PutAll();
  CompactAll();
  std::unique_ptr<const Snapshot> closed = db_->GetSnapshot();
  std::unique_ptr<const Snapshot> gone = db_->GetSnapshot();
  DeleteAll();
  CompactAll();
  ASSERT_OK(db_->Put({}, "other", "value"));
  ASSERT_OK(db_->Flush());
  EXPECT_EQ(executor_->timers(), 1u);
  ASSERT_OK(db_->Close());
  closed.reset();
  RunDue();
  db_.reset();
  gone.reset();
  clock_->Advance(absl::Hours(2));
  RunDue();
  EXPECT_EQ(executor_->timers(), 0u);
}

class IdleMinutes : public DueLater {
 protected:
  // Returns how many compactions begin after 8 of 20 MB were deleted.
  uint64_t Compactions(uint64_t max_space_bytes = 0) {
    options_.compression = {Compression::None()};
    options_.target_file_size_base = 1 << 20;
    Open();
    const std::string value(100'000, 'v');
    for (int i = 0; i < kKeys; ++i) EXPECT_OK(db_->Put({}, Key(i), value));
    CompactAll();
    db_.reset();
    options_.max_space_bytes = max_space_bytes;
    db_ = DB::Open(options_, "/db").value();
    for (int i = 0; i < 80; ++i) EXPECT_OK(db_->Delete({}, Key(2 * i)));
    EXPECT_OK(db_->WaitForIdle());
    const uint64_t before = db_->GetMetrics().compactions;
    for (int second = 0; second < 150; ++second) {
      clock_->Advance(absl::Seconds(1));
      RunDue();
    }
    return db_->GetMetrics().compactions - before;
  }
};

TEST_F(IdleMinutes, FreeDeadValues) { EXPECT_GT(Compactions(), 0u); }

TEST_F(IdleMinutes, ChangeNoTableWithoutCompactWhenIdle) {
  options_.compact_when_idle = false;
  EXPECT_EQ(Compactions(), 0u);
}

TEST_F(IdleMinutes, HelpAShortDiskEvenThen) {
  options_.compact_when_idle = false;
  EXPECT_GT(Compactions(/*max_space_bytes=*/20'200'000), 0u);
}

}  // namespace
}  // namespace lissom::due_later_test
