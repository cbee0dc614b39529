#include "src/distributed/cluster/record/vector_clock.h"

#include "gtest/gtest.h"

namespace lissom::cluster::vector_clock_test {
namespace {

constexpr Actor kFirst = {.server = 1, .number = 10};
constexpr Actor kSecond = {.server = 1, .number = 20};
constexpr Actor kOther = {.server = 2, .number = 15};

TEST(VectorClock, CoversAllEarlierEventsOfAActorAndNoOthers) {
  const VectorClock clock(EventId{kFirst, 3});
  EXPECT_TRUE(clock.Covers({kFirst, 1}));
  EXPECT_TRUE(clock.Covers({kFirst, 3}));
  EXPECT_FALSE(clock.Covers({kFirst, 4}));
  EXPECT_FALSE(clock.Covers({kSecond, 1}));
  EXPECT_FALSE(clock.Covers({kOther, 1}));
  EXPECT_FALSE(VectorClock().Covers({kFirst, 1}));
}

TEST(VectorClock, JoinKeepsTheLastEventOfEachActor) {
  VectorClock clock(EventId{kFirst, 3});
  clock.Join(VectorClock(EventId{kOther, 1}));
  clock.Join(VectorClock(EventId{kFirst, 2}));
  clock.Join(VectorClock(EventId{kSecond, 5}));
  clock.Join(VectorClock(EventId{kSecond, 6}));
  EXPECT_EQ(clock.last_events(),
            (std::vector<EventId>{{kFirst, 3}, {kSecond, 6}, {kOther, 1}}));
  EXPECT_EQ(clock.LastEventOf(1), (EventId{kSecond, 6}));
  EXPECT_EQ(clock.LastEventOf(3), std::nullopt);
}

}  // namespace
}  // namespace lissom::cluster::vector_clock_test
