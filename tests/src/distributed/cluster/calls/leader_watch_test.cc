#include "src/distributed/cluster/calls/leader_watch.h"

#include <memory>
#include <utility>
#include <variant>
#include <vector>

#include "gtest/gtest.h"

namespace lissom::cluster::leader_watch_test {
namespace {

constexpr PartitionNumber kPartition = 0;
constexpr ServerNumber kLeader = 2;

std::shared_ptr<const Map> MapWithProbes() {
  Map map;
  map.partitions.assign(2, PartitionMap::Of(1, {1, 2, 3}));
  return std::make_shared<const Map>(std::move(map));
}

class LeaderWatchTest : public testing::Test {
 protected:
  LeaderWatchTest() { turn_.output = &output_; }

  void Send(int writes) {
    for (int i = 0; i < writes; ++i) {
      EXPECT_FALSE(watch_.HoldsBack(kPartition, kLeader, turn_.NextCall()));
      watch_.NoteSent(kPartition, kLeader);
    }
  }
  std::vector<CallId> HoldOneBack() {
    Send(8);
    const CallId id = turn_.NextCall();
    EXPECT_TRUE(watch_.HoldsBack(kPartition, kLeader, id));
    return {id};
  }
  void Wait(int milliseconds) {
    const Time end = turn_.now + absl::Milliseconds(milliseconds);
    while (turn_.timers.Next() <= end) {
      turn_.now = turn_.timers.Next();
      turn_.timers.RunNext();
    }
    turn_.now = end;
  }

  Output output_;
  Turn turn_{{.self = 1, .map = MapWithProbes()}, /*seed=*/1};
  std::vector<CallId> released_;
  LeaderWatch watch_{turn_, [this](CallId id) { released_.push_back(id); }};
};

TEST_F(LeaderWatchTest, HoldsOnlyTheNinthWriteBackUntilTheNextAnswer) {
  const std::vector<CallId> held = HoldOneBack();
  Send(3);
  EXPECT_TRUE(released_.empty());
  for (int i = 0; i < 2; ++i) {
    watch_.NoteEnded(kPartition, kLeader);
    EXPECT_EQ(released_, held);
  }
}

TEST_F(LeaderWatchTest, CountsEachPartitionAndLeaderApart) {
  Send(8);
  EXPECT_FALSE(watch_.HoldsBack(kPartition + 1, kLeader, turn_.NextCall()));
  EXPECT_FALSE(watch_.HoldsBack(kPartition, kLeader + 1, turn_.NextCall()));
}

TEST_F(LeaderWatchTest, ProbesAPausedLeaderAndReleasesTheWriteWhenItIsSilent) {
  const std::vector<CallId> held = HoldOneBack();
  Wait(400);
  ASSERT_EQ(output_.requests.size(), 1U);
  EXPECT_EQ(output_.requests[0].to, kLeader);
  EXPECT_TRUE(std::holds_alternative<Probe>(output_.requests[0].message.body));
  EXPECT_TRUE(released_.empty());
  Wait(100);
  EXPECT_TRUE(turn_.IsSilent(kLeader, kPartition));
  EXPECT_EQ(released_, held);
}

TEST_F(LeaderWatchTest, ReleasesTheWriteIfTheLeaderAnswersTheProbe) {
  const std::vector<CallId> held = HoldOneBack();
  Wait(200);
  turn_.peers.Heard(kLeader, turn_.now);
  turn_.peers.HeardAbout(kLeader, kPartition, turn_.now);
  Wait(100);
  EXPECT_EQ(released_, held);
}

TEST_F(LeaderWatchTest, SendsNoProbeWhileWritesEndAndLeavesNoTimer) {
  Send(5);
  for (int i = 0; i < 5; ++i) {
    watch_.NoteEnded(kPartition, kLeader);
    Wait(100);
  }
  EXPECT_TRUE(output_.requests.empty());
  EXPECT_EQ(turn_.timers.Next(), absl::InfiniteDuration());
}

}  // namespace
}  // namespace lissom::cluster::leader_watch_test
