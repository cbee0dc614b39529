#include "src/distributed/cluster/threads/server_meter.h"

#include <vector>

#include "gtest/gtest.h"

namespace lissom::cluster::server_meter_test {
namespace {

TEST(ServerMeter, LoadIsTheBusyShareOfTheLastThreeIntervals) {
  ServerMeter meter;
  meter.GaugeOf(1);
  meter.Sample(absl::Seconds(0), {});
  std::vector<Event> events(4);
  events[0].message.partition = 2;
  meter.GaugeOf(0).NoteTurn(events, absl::Milliseconds(800), {}, 0);
  meter.Sample(absl::Seconds(1), {});
  EXPECT_EQ(meter.Report().load_percent, 40);
  EXPECT_EQ(meter.Report().hottest_percent, 75);
  meter.Sample(absl::Seconds(2), {});
  EXPECT_EQ(meter.Report().load_percent, 20);
  meter.Sample(absl::Seconds(3), {});
  meter.Sample(absl::Seconds(4), {});
  EXPECT_EQ(meter.Report().load_percent, 0);
}

TEST(ServerMeter, ADoubtOpensAllPartitionsAtOnce) {
  ServerMeter meter;
  ServerMeter::Gauge& gauge = meter.GaugeOf(0);
  EXPECT_FALSE(meter.HasCaughtUp());
  gauge.NoteTurn(
      {}, {}, {.doubts = meter.doubts(), .partitions = 8, .is_behind = false},
      /*conflicts=*/2);
  EXPECT_EQ(meter.Report().partitions_to_repair, 0u);
  EXPECT_EQ(meter.Report().conflicts, 2u);
  EXPECT_TRUE(meter.HasCaughtUp());
  meter.Doubt();
  EXPECT_EQ(meter.Report().partitions_to_repair, 8u);
  gauge.NoteTurn({}, {}, {.doubts = meter.doubts(), .is_behind = true}, 0);
  EXPECT_TRUE(meter.HasCaughtUp());
}

}  // namespace
}  // namespace lissom::cluster::server_meter_test
