#include "src/cluster/threads/vitals.h"

#include <vector>

#include "gtest/gtest.h"

namespace lissom::cluster::vitals_test {
namespace {

TEST(Vitals, LoadIsTheBusyShareOfTheLastThreeIntervals) {
  Vitals vitals;
  vitals.GaugeOf(1);
  vitals.Sample(absl::Seconds(0), {});
  std::vector<Event> events(4);
  events[0].message.partition = 2;
  vitals.GaugeOf(0).NoteTurn(events, absl::Milliseconds(800), {}, 0);
  vitals.Sample(absl::Seconds(1), {});
  EXPECT_EQ(vitals.Report().load_percent, 40);
  EXPECT_EQ(vitals.Report().hottest_percent, 75);
  vitals.Sample(absl::Seconds(2), {});
  EXPECT_EQ(vitals.Report().load_percent, 20);
  vitals.Sample(absl::Seconds(3), {});
  vitals.Sample(absl::Seconds(4), {});
  EXPECT_EQ(vitals.Report().load_percent, 0);
}

TEST(Vitals, ADoubtOpensAllPartitionsAtOnce) {
  Vitals vitals;
  Vitals::Gauge& gauge = vitals.GaugeOf(0);
  EXPECT_FALSE(vitals.HasCaughtUp());
  gauge.NoteTurn(
      {}, {}, {.doubts = vitals.doubts(), .partitions = 8, .is_behind = false},
      /*conflicts=*/2);
  EXPECT_EQ(vitals.Report().partitions_to_repair, 0u);
  EXPECT_EQ(vitals.Report().conflicts, 2u);
  EXPECT_TRUE(vitals.HasCaughtUp());
  vitals.Doubt();
  EXPECT_EQ(vitals.Report().partitions_to_repair, 8u);
  gauge.NoteTurn({}, {}, {.doubts = vitals.doubts(), .is_behind = true}, 0);
  EXPECT_TRUE(vitals.HasCaughtUp());
}

}  // namespace
}  // namespace lissom::cluster::vitals_test
