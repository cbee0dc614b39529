// CostProgram is a random program of promises_test that measures what adaptive
// compaction and automatic blob files cost. A RandomProgram is too small for
// that, because nothing is postponed below 16 MiB, and it reads too little to
// pay for a compaction.
//
// The sizes, writes and reads depend only on the seed, so a run with fixed
// targets can be compared. Compactions always keep up with the writes.
// Thread-compatible. The functions report failures to gtest.
#ifndef LISSOM_TESTS_ENGINE_PROMISE_COSTS_H_
#define LISSOM_TESTS_ENGINE_PROMISE_COSTS_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "tests/support/open_db.h"
#include "tests/support/records.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/small_disk.h"
#include "util/random.h"

namespace lissom::model {

struct Costs {
  uint64_t live_bytes = 0;
  uint64_t peak_disk_bytes = 0;
  // The most that tables and blob files took while no job was due.
  uint64_t idle_bytes = 0;
  uint64_t automatic_blob_files = 0;  // At the end.
  uint64_t rejected_writes = 0;
  uint64_t bytes_put = 0;        // After the load.
  uint64_t bytes_compacted = 0;  // What compactions have written since then.
  // The least free space after any reads, divided by the size of the tables.
  double free_share = 1;
  // Of ReadOrEraseLargeValues: the files after its load, their target size, and
  // the bytes that each round has written to blob files.
  uint64_t tables = 0;
  uint64_t blob_files = 0;
  uint64_t table_bytes = 0;
  std::vector<uint64_t> bytes_moved;
};

enum class SpaceLimit : uint8_t { kNone, kDisk, kMaxSpaceBytes };

// Each compaction waits for 100 ms before it begins, as on a crowded machine.
class LateCompactions final : public Executor {
 public:
  explicit LateCompactions(std::shared_ptr<Executor> base)
      : base_(std::move(base)) {}

  void Schedule(Priority priority, std::function<void()> task) override {
    if (priority != Priority::kLow)
      return base_->Schedule(priority, std::move(task));
    base_->ScheduleAfter(absl::Milliseconds(100), priority, std::move(task));
  }
  bool ScheduleAfter(absl::Duration delay, Priority priority,
                     std::function<void()> task) override {
    return base_->ScheduleAfter(delay, priority, std::move(task));
  }
  void Await(Wait& wait) override { base_->Await(wait); }

 private:
  const std::shared_ptr<Executor> base_;
};

class CostProgram {
 public:
  static constexpr size_t kSmallTableBytes = 512 << 10;  // And of a memtable.

  CostProgram(uint64_t seed, bool adapts)
      : random_(seed),
        executor_(std::make_shared<SimulatedExecutor>(seed, clock_)) {
    options_.create_if_missing = true;
    options_.file_system = disk_;
    options_.clock = clock_;
    options_.executor = executor_;
    options_.random_seed = seed | 1;
    options_.max_background_jobs = 2;
    options_.allow_fallocate = false;  // So the tables decide the peak.
    options_.compression = {Compression::None()};
    options_.adaptive_compaction = adapts;
  }

  // Overwrites as many bytes as the database has, and reads nothing. The tree
  // is that of the default options for 600 MB to 12 GB, at a smaller scale.
  Costs Overwrite(SpaceLimit limit) {
    const size_t table_bytes = size_t{128 << 10} << random_.Uniform(5);
    options_.write_buffer_size = options_.target_file_size_base = table_bytes;
    options_.max_bytes_for_level_base = 4 * table_bytes;
    const uint64_t live = (18 + random_.Uniform(6)) << 20;
    const uint64_t space =
        live * (130 + random_.Uniform(70)) / 100 + 4 * table_bytes;
    if (limit == SpaceLimit::kDisk) disk_->set_capacity(space);
    if (limit == SpaceLimit::kMaxSpaceBytes) options_.max_space_bytes = space;
    Load(live, 2000 + random_.Uniform(6000));
    const uint64_t hot_keys = keys_ / (random_.OneIn(3) ? 2 : 1);
    for (uint64_t i = 0; i < keys_; ++i) Put(random_.Uniform(hot_keys));
    return Finish();
  }

  // Loads values that do not compress, and overwrites 50% more bytes than that
  // at random. The WAL is on, so that flushes may adopt it.
  Costs OverwriteLargeValues(size_t min_blob_size) {
    options_.min_blob_size = min_blob_size;
    UseSmallTree();
    db_ = OpenDb(options_);
    const size_t value_bytes = 2000 + random_.Uniform(6000);
    costs_.live_bytes = (12 + random_.Uniform(4)) << 20;
    keys_ = costs_.live_bytes / value_bytes;
    for (uint64_t i = 0; i < keys_ * 5 / 2; ++i) {
      const std::string key = Key(i < keys_ ? i : random_.Uniform(keys_));
      EXPECT_OK(db_->Put({}, key, IncompressibleBytes(random_, value_bytes)));
      if (executor_->queued() == 0) continue;
      RunJobs();
      const Metrics now = db_->GetMetrics();
      costs_.idle_bytes =
          std::max(costs_.idle_bytes, now.table_bytes + now.blob_file_bytes);
      costs_.automatic_blob_files = now.automatic_blob_files;
    }
    return Finish();
  }

  // Overwrites skewed keys with values of 1 to 10 KB, far faster than they can
  // be compacted.
  Costs OutpaceCompactions() {
    UseSmallTree();
    options_.executor = std::make_shared<LateCompactions>(executor_);
    db_ = OpenDb(options_);
    keys_ = 3200 + random_.Uniform(1000);  // Less than 16 MiB is never idle.
    const auto size_of = [](uint64_t key) { return 1000 + key * 7919 % 9000; };
    for (uint64_t i = 0; i < keys_ * 5; ++i) {
      const uint64_t key =
          i < keys_ ? i : random_.Uniform(random_.OneIn(2) ? keys_ : keys_ / 4);
      if (i < keys_) costs_.live_bytes += size_of(key);
      PutLarge(key, size_of(key));
      if (i % 16 == 0)
        costs_.peak_disk_bytes = std::max(costs_.peak_disk_bytes, DataBytes());
    }
    EXPECT_OK(db_->Flush());
    for (int look = 0; look < 40; ++look) {
      EXPECT_OK(db_->WaitForIdle());
      clock_->Advance(absl::Seconds(5));
      RunJobs();
    }
    costs_.idle_bytes = DataBytes();
    return costs_;
  }

  // Loads large values under scattered keys, with flushes of a random size.
  // Then it scans parts of them between restarts, or else deletes a few values
  // at a time and compacts their range.
  Costs ReadOrEraseLargeValues(bool reads, int last_scans = 8) {
    UseSmallTree();
    options_.target_file_size_base = kSmallTableBytes << random_.Uniform(3);
    options_.max_bytes_for_level_base = 4 * options_.target_file_size_base;
    db_ = OpenDb(options_);
    const size_t value_bytes = 1100 + random_.Uniform(900);
    costs_.live_bytes = (10 + random_.Uniform(14)) << 20;
    keys_ = costs_.live_bytes / value_bytes;
    constexpr uint64_t kPrime = 1'000'003;
    for (uint64_t i = 0; i < keys_; ++i)
      PutLarge(i * kPrime % keys_, value_bytes);
    EXPECT_OK(db_->Flush());
    EXPECT_OK(db_->WaitForIdle());
    costs_.tables = db_->GetLiveTables().value().size();
    costs_.blob_files = db_->GetMetrics().blob_files;
    for (int round = 0; round < 6; ++round) {
      db_.reset();
      db_ = OpenDb(options_);
      const uint64_t first = random_.Uniform(keys_ - 10);
      if (reads) {
        for (int i = 0; i < (round < 5 ? 8 : last_scans); ++i)
          Scan(first, keys_ >> (5 - round));
      } else {
        for (uint64_t key = first; key < first + 10; ++key)
          EXPECT_OK(db_->Delete({}, Key(key)));
        EXPECT_OK(db_->CompactRange({.rewrite_last_level = random_.OneIn(2)},
                                    Key(first), Key(first + 9)));
      }
      const Metrics now = db_->GetMetrics();
      costs_.bytes_moved.push_back(now.blob_bytes_written);
    }
    costs_.table_bytes = options_.target_file_size_base;
    return costs_;
  }

  // Changes a part of the keys and then seeks, three times. Checkpoints keep
  // the replaced tables on a disk with little free space.
  Costs MostlyRead() {
    Load(uint64_t{1} << 20, 200 + random_.Uniform(800));
    for (int round = 0; round < 3; ++round) {
      disk_->set_capacity(kLargeDisk);
      const uint64_t step = uint64_t{2} << random_.Uniform(9);
      for (uint64_t key = 0; key < keys_; key += step) Put(key);
      EXPECT_OK(db_->Flush());
      EXPECT_OK(db_->CreateCheckpoint({}, absl::StrCat("/copy", round)));
      const uint64_t tables = db_->GetMetrics().table_bytes;
      disk_->set_capacity(disk_->used() +
                          tables * (80 + random_.Uniform(200)) / 100);
      for (int i = 0; i < 20; ++i) Seek(1000);
      costs_.free_share =
          std::min(costs_.free_share,
                   static_cast<double>(disk_->free()) /
                       static_cast<double>(db_->GetMetrics().table_bytes));
    }
    return Finish();
  }

 private:
  static constexpr uint64_t kLargeDisk = uint64_t{1} << 40;

  static std::string Key(uint64_t key) { return absl::StrCat(100'000 + key); }

  void UseSmallTree() {
    options_.write_buffer_size = kSmallTableBytes;
    options_.target_file_size_base = kSmallTableBytes;
    options_.max_bytes_for_level_base = 4 * kSmallTableBytes;
  }

  void PutLarge(uint64_t key, size_t bytes) {
    EXPECT_OK(db_->Put({}, Key(key), IncompressibleBytes(random_, bytes)));
    clock_->Advance(absl::Microseconds(10));
    RunJobs();
  }

  // The size of the tables and blob files in the directory.
  uint64_t DataBytes() {
    uint64_t bytes = 0;
    const std::vector<std::string> names = disk_->ListDirectory("/db").value();
    for (const std::string& name : names) {
      if (name.ends_with(".sst"))
        bytes += disk_->GetFileInfo("/db/" + name)->size;
    }
    return bytes;
  }

  void Scan(uint64_t first, uint64_t count) {
    {
      const std::unique_ptr<Iterator> it =
          db_->NewIterator({.fill_cache = false});
      it->Seek(Key(std::min(first, keys_ - count)));
      for (; it->Valid() && count > 0; --count) it->Next();
      EXPECT_OK(it->status());
    }
    RunJobs();
  }

  void Load(uint64_t bytes, size_t value_bytes) {
    db_ = OpenDb(options_);
    keys_ = bytes / value_bytes;
    value_.assign(value_bytes, 'v');
    for (uint64_t key = 0; key < keys_; ++key) Put(key);
    EXPECT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
    const Metrics metrics = db_->GetMetrics();
    costs_.live_bytes = metrics.table_bytes;
    costs_.bytes_put = 0;
    compacted_in_load_ = metrics.compaction_written_bytes;
  }

  void Put(uint64_t key) {
    const absl::Status status =
        db_->Put({.disable_wal = true}, Key(key), value_);
    EXPECT_TRUE(status.ok() || absl::IsResourceExhausted(status)) << status;
    costs_.rejected_writes += status.ok() ? 0 : 1;
    costs_.bytes_put += Key(key).size() + value_.size();
    RunJobs();
  }

  void Seek(int count) {
    {
      const std::unique_ptr<Iterator> it = db_->NewIterator();
      for (int i = 0; i < count; ++i) it->Seek(Key(random_.Uniform(keys_)));
      EXPECT_OK(it->status());
    }
    RunJobs();
  }

  void RunJobs() {
    while (executor_->RunOne()) {
    }
  }

  Costs Finish() {
    costs_.peak_disk_bytes = disk_->peak();
    costs_.bytes_compacted =
        db_->GetMetrics().compaction_written_bytes - compacted_in_load_;
    return costs_;
  }

  Random random_;
  const std::shared_ptr<ManualClock> clock_ = std::make_shared<ManualClock>();
  const std::shared_ptr<SimulatedExecutor> executor_;
  const std::shared_ptr<SmallDisk> disk_ =
      std::make_shared<SmallDisk>(kLargeDisk);
  Options options_;
  std::unique_ptr<DB> db_;
  uint64_t keys_ = 0;
  std::string value_;
  uint64_t compacted_in_load_ = 0;
  Costs costs_;
};

}  // namespace lissom::model

#endif  // LISSOM_TESTS_ENGINE_PROMISE_COSTS_H_
