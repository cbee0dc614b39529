#include "benchmarks/compare/volume.h"

#include <gtest/gtest.h>

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <string>
#include <vector>

#include "benchmarks/compare/host.h"
#include "benchmarks/compare/summary.h"
#include "benchmarks/compare/volume_load.h"
#include "tests/support/temporary_directory.h"

namespace lissom::bench::volume_test {
namespace {

// A thread in simulated time.
class FakeUser final : public VolumeUser {
 public:
  Time Now() override { return now_; }
  void SleepUntil(Time time) override { now_ = std::max(now_, time); }
  double Millis() const {
    return std::chrono::duration<double, std::milli>(now_ - Time()).count();
  }

 private:
  Time now_ = {};
};

TEST(Volume, TheSizeOfTheWritesMakesNoDifference) {
  for (const uint64_t size : {1'000, 125'000, 125'000'000}) {
    Volume volume;
    FakeUser user;
    for (uint64_t done = 0; done < 125'000'000; done += size) {
      volume.Write(user, size);
    }
    volume.Sync(user);
    EXPECT_DOUBLE_EQ(user.Millis(), 1002) << size;
  }
}

TEST(Volume, ReadersAndWritersShareTheBandwidth) {
  Volume volume;
  FakeUser writer;
  FakeUser reader;
  for (uint64_t offset = 0; offset < 125'000'000; offset += 5'000) {
    volume.Write(writer, 5'000);
    volume.Read(reader, 7, offset, 5'000);
  }
  EXPECT_NEAR(writer.Millis(), 2000, 15);
  EXPECT_NEAR(reader.Millis(), 2000, 15);
}

TEST(Volume, AWalUsesBandwidthButDoesNotWaitBehindACompaction) {
  Volume volume;
  FakeUser wal;
  FakeUser compaction;
  // The WAL gets 25 MB/s for a second.
  for (int i = 0; i < 25'000; ++i) {
    const VolumeUser::Time due =
        VolumeUser::Time() + i * std::chrono::microseconds(40);
    while (compaction.Now() <= due) volume.Write(compaction, 4'096);
    wal.SleepUntil(due);
    volume.Write(wal, 1'000);
    ASSERT_EQ(wal.Now(), due);
  }
  EXPECT_NEAR(static_cast<double>(volume.written_bytes()), 125e6, 2e6);
}

TEST(Volume, ASyncDoesNotWaitForOtherThreads) {
  Volume volume;
  FakeUser compaction;
  FakeUser manifest;
  volume.Write(compaction, 10'000'000);
  volume.Write(manifest, 125);
  volume.Sync(manifest);
  EXPECT_DOUBLE_EQ(manifest.Millis(), 2.001);
}

TEST(Volume, OnlyAReadThatContinuesThePreviousOneHasNoLatency) {
  Volume volume;
  FakeUser user;
  volume.Read(user, 7, 0, 4'096);
  volume.Read(user, 8, 4'096, 4'096);
  EXPECT_DOUBLE_EQ(user.Millis(), 1);
  volume.Read(user, 7, 4'096, 4'096);
  volume.Read(user, 8, 8'000, 4'096);
  EXPECT_DOUBLE_EQ(user.Millis(), 1);
  volume.Read(user, 7, 4'096, 4'096);
  volume.Read(user, 8, 20'000, 4'096);
  EXPECT_DOUBLE_EQ(user.Millis(), 2);
}

TEST(WorstSecond, NeedNotStartAtAWholeSecond) {
  const std::vector<double> times = {0.1, 0.2, 0.4, 1.5, 1.6, 1.7, 2};
  EXPECT_EQ(WorstSecond(times, 0, 2), 0);
  EXPECT_EQ(WorstSecond(std::vector{0.25, 0.5, 1.0, 1.25, 1.75, 2.0}, 0, 2), 2);
  EXPECT_EQ(WorstSecond(std::vector{1.5, 1.6, 2.0}, 0, 2), 0);
  EXPECT_EQ(WorstSecond(std::vector{0.25, 0.5}, 0, 0.5), 4);
}

// These tests assert only that calls are slow enough, which also holds on a
// busy machine.
class VolumeLoadTest : public testing::TestWithParam<const char*> {
 protected:
  void SetUp() override {
    request_.engine = GetParam();
    request_.path = directory_.path() + "/db";
    request_.write_buffer_size = request_.table_size = 128 << 10;
    request_.cache_size = 256 << 10;
    request_.keys = 4000;
    request_.value_size = 1000;
    request_.batch_size = 100;
    for (const char* what : {"open", "load", "settle"}) {
      ASSERT_EQ(Do(what).error, "");
    }
    request_.path = directory_.path() + "/checkpoints";
  }

  Reply Do(const char* what) {
    request_.what = what;
    return host_.Handle(request_);
  }

  const TemporaryDirectory directory_{"volume_test"};
  Host host_;
  Request request_;
};

TEST_P(VolumeLoadTest, FullSpeedIsLimitedByTheVolumeAndStalls) {
  // A slow machine needs longer to fill the memtables.
  Reply reply;
  for (int seconds = 1; reply.latencies.empty() && seconds <= 16;
       seconds *= 2) {
    request_.seconds = seconds;
    request_.interval_seconds = request_.seconds / 4;
    reply = Do("saturate_volume");
    ASSERT_EQ(reply.error, "");
  }
  EXPECT_LT(static_cast<double>(reply.written_bytes) / reply.seconds, 130e6);
  EXPECT_EQ(reply.series.size(), 4u);
  ASSERT_EQ(reply.latencies.size(), 1u);
  const LatencyRun& run = reply.latencies[0];
  EXPECT_EQ(run.operation, kVolumeFullSpeed.id);
  EXPECT_GT(run.done, 0);
  EXPECT_LT(run.seconds, reply.seconds);
}

TEST_P(VolumeLoadTest, ReadsAndSyncsAreSlowInEveryPhase) {
  request_.rate = 2000;
  request_.seconds = 0.1;
  const Reply reply = Do("offer_on_volume");
  ASSERT_EQ(reply.error, "");
  ASSERT_EQ(reply.latencies.size(), 6u);
  for (const LatencyRun& run : reply.latencies) {
    SCOPED_TRACE(run.operation);
    EXPECT_GE(run.seconds, 0.002);  // Even a checkpoint has to sync.
    EXPECT_GT(MicrosIn(run.percentiles, 100), 0);
    if (run.operation.ends_with("_get")) {
      EXPECT_GE(MicrosIn(run.percentiles, 50), 500);
    }
  }
}

TEST_P(VolumeLoadTest, AMissingKeyIsAnError) {
  request_.keys = 4'000'000'000;
  request_.rate = 1;
  request_.seconds = 0.01;
  EXPECT_EQ(Do("offer_on_volume").error, "a key that was loaded is missing");
}

INSTANTIATE_TEST_SUITE_P(Both, VolumeLoadTest,
                         testing::Values("lissom", "rocksdb"));

}  // namespace
}  // namespace lissom::bench::volume_test
