// When Sweeps compacts the whole database. The simulator tests the rest.
#include "src/distributed/cluster/controller/sweeps.h"

#include <cstdint>
#include <memory>
#include <string_view>
#include <thread>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/metrics.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "src/distributed/cluster/map/sweep_step.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "tests/src/distributed/cluster/map/created_map.h"
#include "tests/support/expect_ok.h"

namespace lissom::cluster::sweeps_test {
namespace {

class SweepsTest : public testing::Test, private Transport, private Logger {
 protected:
  static constexpr PartitionNumber kPartitions = 64;

  SweepsTest() {
    options_.address = "s1";
    options_.log = std::shared_ptr<Logger>(files_, static_cast<Logger*>(this));
    options_.measure_disk = [this] { return disk_; };
    ledger_.NoteFreed(2 * DeadBytes::kMinBytes);
  }

  // Returns whether a compaction has run, which flushes what this writes.
  bool Run(int seconds) {
    EXPECT_OK(db_->Put({}, RecordKey("key"), "value"));
    for (int i = 0; i < seconds; ++i) {
      now_ += absl::Seconds(1);
      sweeps_.Step({.map = map_, .down = {}, .now = now_}, 1, *this);
      while (compactor_.busy()) std::this_thread::yield();
    }
    return db_->GetMetrics().active_memtable_entries == 0;
  }
  // Sweeps all partitions, and returns the poll for that.
  SweepPoll Sweep(uint64_t removed) {
    SweepPoll poll = {.epoch = map_.version + 1};
    for (PartitionNumber p = 0; p < kPartitions; ++p) {
      poll.partitions.push_back(p);
      ledger_.Begin(p, poll.epoch);
      ledger_.Finish(p,
                     {.epoch = poll.epoch, .records = 1, .removed = removed});
    }
    map_ = *BeginSweeps(map_, poll.partitions, poll.epoch);
    map_.version = poll.epoch;
    return poll;
  }
  void Request() {
    sweeps_.Request(absl::Hours(1), [](const absl::Status&) {});
    EXPECT_FALSE(Run(1));
  }
  std::unique_ptr<DB> Open() {
    Options options;
    options.file_system = files_;
    options.create_if_missing = true;
    return *DB::Open(options, "/db");
  }

  bool Send(ServerNumber, std::vector<Message>) override { return false; }
  void Reconnect() override {}
  void SetServers(std::vector<Server>) override {}
  void Log(LogLevel, std::string_view) override {}

  const std::shared_ptr<FaultInjectionFileSystem> files_ =
      std::make_shared<FaultInjectionFileSystem>(
          std::make_shared<MemoryFileSystem>());
  const std::unique_ptr<DB> db_ = Open();
  Map map_ = CreatedMap(3, 3, kPartitions);
  DiskUse disk_;
  Time now_;
  NodeOptions options_;
  MapUpdates updates_{
      {.db = *db_, .clock = *options_.clock, .adopt = nullptr, .wake = [] {}}};
  SweepLedger ledger_;
  RangeCompactor compactor_{*db_, *this};
  Sweeps sweeps_{{.options = options_,
                  .updates = updates_,
                  .ledger = ledger_,
                  .compactor = &compactor_,
                  .wake = [] {}}};
};

TEST_F(SweepsTest, WhatASweepHasCompactedIsNotCompactedAgain) {
  Sweep(/*removed=*/1);
  EXPECT_TRUE(Run(1));
  EXPECT_FALSE(Run(60));
}

TEST_F(SweepsTest, OnlyARequestedSweepCompactsAtOnce) {
  disk_ = {.disk_percent = 60, .data_percent = 50};
  sweeps_.Take(2, Sweep(/*removed=*/0));
  EXPECT_FALSE(Run(1));
  Request();
  sweeps_.Take(1, Sweep(/*removed=*/0));
  EXPECT_TRUE(Run(1));
}

TEST_F(SweepsTest, ACompactionWaitsForTheBackupAndForSpace) {
  map_.backup = "monday";
  EXPECT_FALSE(Run(60));
  map_.backup.clear();
  disk_ = {.disk_percent = 60, .data_percent = 31};
  EXPECT_FALSE(Run(60));
  disk_.data_percent = 30;
  EXPECT_TRUE(Run(6));
}

TEST_F(SweepsTest, AFailedCompactionIsRepeated) {
  ASSERT_OK(db_->Put({}, RecordKey("key"), "old"));
  ASSERT_OK(db_->Flush());
  const uint64_t fault = files_->Arm({.op = FileOp::kCreate,
                                      .kind = IoContext::Kind::kTable,
                                      .skip = 1,  // The flush.

                                      .sticky = true});
  EXPECT_TRUE(Run(6));
  ASSERT_GT(files_->hits(fault), 0U);
  files_->DisarmAll();
  EXPECT_FALSE(Run(60));
  EXPECT_TRUE(Run(600));
}

}  // namespace
}  // namespace lissom::cluster::sweeps_test
