// The limits of compactions that run because reads have lost time.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "tests/support/open_db.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/small_disk.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::read_compaction_test {
namespace {

constexpr size_t kKiB = 1024;
constexpr uint64_t kMiB = kKiB * kKiB;

// Each job seems to take the CPU time that the test has set.
class JobClock final : public Clock {
 public:
  explicit JobClock(std::shared_ptr<Clock> base) : base_(std::move(base)) {}

  absl::Time Now() override { return base_->Now(); }
  absl::Duration Monotonic() override { return base_->Monotonic(); }
  absl::Duration ThreadCpuTime() override { return used_ += per_job_; }
  void set_per_job(absl::Duration time) { per_job_ = time; }

 private:
  const std::shared_ptr<Clock> base_;
  absl::Duration per_job_;
  absl::Duration used_;
};

class ReadCompaction : public testing::Test {
 protected:
  ReadCompaction() {
    options_.create_if_missing = true;
    options_.clock = job_clock_;
    options_.executor = executor_;
    options_.compression = {Compression::None()};
    options_.block_cache_size = 16 * kMiB;
  }

  // Opens a new database that has one sorted run.
  void Load(uint64_t keys = 20'000, size_t value_bytes = 100) {
    db_.reset();
    disk_ = std::make_shared<SmallDisk>(1024 * kMiB);
    options_.file_system = disk_;
    db_ = OpenDb(options_);
    keys_ = keys;
    value_bytes_ = value_bytes;
    for (uint64_t key = 0; key < keys; ++key) Put(key);
    ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
    RunJobs();
  }
  // Flushes a table that overlaps all others, with one key in `step`.
  void AddRun(uint64_t step) {
    for (uint64_t key = 0; key < keys_; key += step) Put(key);
    Put(keys_ - 1);
    ASSERT_OK(db_->Flush());
    RunJobs();
  }
  void Seek(uint64_t count) {
    {
      const std::unique_ptr<Iterator> it = db_->NewIterator();
      for (uint64_t i = 0; i < count; ++i) {
        const std::string key = Key(random_.Uniform(keys_));
        it->Seek(key);
        ASSERT_TRUE(it->Valid());
        ASSERT_EQ(it->key(), key);
      }
    }
    RunJobs();
  }
  // Returns after how many seeks level 0 is empty, or else `limit`.
  uint64_t SeeksUntilMerged(uint64_t limit, uint64_t at_once = 1000) {
    uint64_t seeks = 0;
    for (; seeks < limit && Level0() > 0; seeks += at_once) Seek(at_once);
    return seeks;
  }
  void RunJobs() {
    while (executor_->RunOne()) {
    }
  }
  uint64_t Level0() { return db_->GetMetrics().levels[0].tables; }
  uint64_t Written() { return db_->GetMetrics().compaction_written_bytes; }
  static std::string Key(uint64_t key) { return absl::StrCat(100'000 + key); }
  void Put(uint64_t key) {
    std::string value(value_bytes_, 'v');
    if (options_.compression[0].enabled()) {
      for (char& c : value) c = static_cast<char>(random_.Uniform(256));
    }
    ASSERT_OK(db_->Put({.disable_wal = true}, Key(key), value));
  }

  const uint64_t seed_ = TestSeed();
  Random random_{seed_};
  const std::shared_ptr<ManualClock> clock_ = std::make_shared<ManualClock>();
  const std::shared_ptr<JobClock> job_clock_ =
      std::make_shared<JobClock>(clock_);
  const std::shared_ptr<SimulatedExecutor> executor_ =
      std::make_shared<SimulatedExecutor>(seed_, clock_);
  std::shared_ptr<SmallDisk> disk_;
  Options options_;
  std::unique_ptr<DB> db_;
  uint64_t keys_ = 0;
  size_t value_bytes_ = 0;
};

// With the data of Load and AddRun, about 30,000 seeks pay for the merge.
constexpr uint64_t kManySeeks = 100'000;

TEST_F(ReadCompaction, SmallChangesAreMergedOnlyWithEachOther) {
  options_.level0_file_num_compaction_trigger = 16;
  Load();
  const uint64_t before = Written();
  constexpr uint64_t kRounds = 8;
  for (uint64_t round = 0; round < kRounds; ++round) {
    AddRun(500);
    Seek(kManySeeks / 2);
    EXPECT_LE(Level0(), 2u);
  }
  EXPECT_LT(Written() - before, 10 * kRounds * keys_ / 500 * value_bytes_);
}

TEST_F(ReadCompaction, ARunGoesDownOnlyIfItRewritesAtMostTenTimesItsBytes) {
  Load();
  AddRun(12);
  EXPECT_EQ(SeeksUntilMerged(kManySeeks), kManySeeks);
  Load();
  AddRun(8);
  EXPECT_LT(SeeksUntilMerged(kManySeeks), kManySeeks);
}

TEST_F(ReadCompaction, PayForTheMeasuredCpuTimeOfCompactions) {
  const auto seeks = [this](absl::Duration per_job) {
    job_clock_->set_per_job(per_job);
    Load();
    AddRun(5);
    return SeeksUntilMerged(10 * kManySeeks);
  };
  const uint64_t usual = seeks(absl::ZeroDuration());
  EXPECT_LT(seeks(absl::Milliseconds(1)), 1.2 * static_cast<double>(usual));
  // A seek loses less than a microsecond on the extra run.
  const uint64_t slow = seeks(absl::Milliseconds(100));
  EXPECT_GT(slow, 100'000u);
  EXPECT_LT(slow, 10 * kManySeeks);
}

TEST_F(ReadCompaction, PayMoreForStrongCompressionBeforeItIsMeasured) {
  options_.compression = {Compression::Zstd(9)};
  Load();
  AddRun(5);
  const uint64_t seeks = SeeksUntilMerged(10 * kManySeeks);
  EXPECT_GT(seeks, kManySeeks);
  EXPECT_LT(seeks, 10 * kManySeeks);
}

TEST_F(ReadCompaction, LeaveTablesAloneWhileAnOldIteratorKeepsThem) {
  Load();
  AddRun(5);
  std::unique_ptr<Iterator> old = db_->NewIterator();
  clock_->Advance(absl::Seconds(1));
  EXPECT_EQ(SeeksUntilMerged(kManySeeks), kManySeeks);
  old.reset();
  Seek(1000);
  EXPECT_EQ(Level0(), 0u);
}

TEST_F(ReadCompaction, DoNotWaitForShortIteratorsThatAlwaysOverlap) {
  Load();
  AddRun(5);
  clock_->Advance(absl::Seconds(1));
  std::unique_ptr<Iterator> open;
  for (uint64_t seeks = 0; seeks < kManySeeks && Level0() > 0; seeks += 500) {
    open = db_->NewIterator();
    clock_->Advance(absl::Milliseconds(10));
    Seek(500);
  }
  EXPECT_EQ(Level0(), 0u);
}

TEST_F(ReadCompaction, DoNotWaitForShortIteratorsThatAreFarApart) {
  Load();
  AddRun(5);
  for (uint64_t seeks = 0; seeks < kManySeeks && Level0() > 0; seeks += 500) {
    clock_->Advance(absl::Seconds(1));
    std::unique_ptr<Iterator> open = db_->NewIterator();
    Seek(500);
    open.reset();
    RunJobs();
  }
  EXPECT_EQ(Level0(), 0u);
}

TEST_F(ReadCompaction, ScatteredTombstonesAreNoQueue) {
  Load();
  for (uint64_t key = 0; key < keys_; key += 100)
    ASSERT_OK(db_->Delete({}, Key(key)));
  ASSERT_OK(db_->Flush());
  const uint64_t before = Written();
  for (int round = 0; round < 300; ++round) {
    const std::unique_ptr<Iterator> it = db_->NewIterator();
    for (int i = 0; i < 1000; ++i) it->Seek(Key(100 * random_.Uniform(200)));
    ASSERT_OK(it->status());
    RunJobs();
  }
  EXPECT_EQ(Written(), before);
}

TEST_F(ReadCompaction, DoNotWaitForAnOldIteratorThatKeepsOtherTables) {
  Load();
  const std::unique_ptr<Iterator> old = db_->NewIterator();
  clock_->Advance(absl::Seconds(1));
  ASSERT_OK(db_->CompactRange({.rewrite_last_level = true}, std::nullopt,
                              std::nullopt));
  AddRun(5);
  EXPECT_LT(SeeksUntilMerged(kManySeeks), kManySeeks);
}

TEST_F(ReadCompaction, LeaveFreeSpaceOfHalfTheTablesEvenIfTheInputsStay) {
  for (const double free_share : {1.3, 1.8}) {
    Load(20'000, 1000);
    AddRun(5);
    ASSERT_OK(db_->CreateCheckpoint({}, "/checkpoint").status());
    const auto tables = static_cast<double>(db_->GetMetrics().table_bytes);
    const uint64_t capacity =
        disk_->used() + static_cast<uint64_t>(free_share * tables);
    disk_->set_capacity(capacity);
    SeeksUntilMerged(2 * kManySeeks);
    EXPECT_EQ(Level0(), free_share < 1.5 ? 1u : 0u);
    EXPECT_GT(static_cast<double>(capacity - disk_->used()), tables / 2);
  }
}

TEST_F(ReadCompaction, SeeksAmongLargeValuesAreChargedByTheirBytes) {
  options_.block_cache_size = kMiB;
  options_.level0_file_num_compaction_trigger = 16;
  for (const size_t value_bytes : {64 * kKiB, 512 * kKiB}) {
    Load(8 * kMiB / value_bytes, value_bytes);
    for (int run = 0; run < 3; ++run) AddRun(1);
    // A seek reads one value of each run, so `keys_` seeks read all tables.
    const uint64_t seeks = SeeksUntilMerged(10 * keys_, 1);
    EXPECT_GT(seeks, keys_) << value_bytes;
    EXPECT_LT(seeks, 6 * keys_) << value_bytes;
  }
}

TEST_F(ReadCompaction, LookupsWithoutFiltersAreChargedByTheirBytes) {
  options_.block_cache_size = kMiB;
  options_.filter_policy = FilterPolicy::None();
  Load(128, 64 * kKiB);
  AddRun(2);
  for (int i = 0; i < 2000 && Level0() > 0; ++i) {
    ASSERT_OK(db_->Get(Key(2 * random_.Uniform(keys_ / 2 - 1) + 1)).status());
    RunJobs();
  }
  EXPECT_EQ(Level0(), 0u);
}

TEST_F(ReadCompaction, AFewTombstonesDoNotRewriteManyLargeValues) {
  options_.target_file_size_base = kMiB;
  Load(256, 64 * kKiB);
  ASSERT_OK(db_->CompactRange({.rewrite_last_level = true}, std::nullopt,
                              std::nullopt));
  for (uint64_t key = 0; key < keys_; key += 16)
    ASSERT_OK(db_->Delete({}, Key(key)));
  ASSERT_OK(db_->Flush());
  const uint64_t before = Written();
  for (uint64_t round = 0; round < 100; ++round) {
    const std::unique_ptr<Iterator> it = db_->NewIterator();
    for (int i = 0; i < 1000; ++i) it->Seek(Key(16 * random_.Uniform(16)));
    ASSERT_OK(it->status());
    RunJobs();
  }
  EXPECT_EQ(Written(), before);
}

}  // namespace
}  // namespace lissom::read_compaction_test
