#include "src/distributed/cluster/strong/leader_inquiry.h"

#include <memory>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "tests/src/distributed/cluster/worker/several_workers.h"

namespace lissom::cluster::leader_inquiry_test {
namespace {

class LeaderInquiry : public SeveralWorkers {
 protected:
  Map MapWith(Epoch epoch, const std::vector<ServerNumber>& owners) const {
    Map map = *map_;
    for (PartitionMap& each : map.partitions)
      each = PartitionMap::Of(epoch, owners);
    return map;
  }
  void StartAnew() {
    StopAll();
    for (auto& entry : servers_) entry.second.disk.clear();
    map_ = MapOf(3);
    map_ = std::make_shared<const Map>(MapWith(1, {1, 2, 3}));
    StartAll();
    Run(absl::Milliseconds(10));
  }
};

// Server 1 has begun the first write when server 2, which has not heard of
// that yet, becomes the first owner. Server 1 is the last to adopt that map.
TEST_F(LeaderInquiry, TheFirstWritesSucceedWhileTheFirstOwnerChanges) {
  for (int steps = 1; steps <= 5; ++steps) {
    StartAnew();
    deaf_ = 2;
    called_ = 1;
    Submit(Kind::kIncrement, "k");
    for (int i = 0; i < steps; ++i) StepAll();
    deaf_ = 0;
    paused_ = 1;
    Adopt(MapWith(2, {2, 1, 3}));
    called_ = 2;
    Submit(Kind::kIncrement, "k");
    Run(absl::Milliseconds(50));
    paused_ = 0;
    Run(absl::Milliseconds(500));
    ASSERT_EQ(answered_, calls_) << steps;
    EXPECT_EQ(RecordOf(3, "k").value, "2");
  }
}

TEST_F(LeaderInquiry, DoesNotNeedAllOwners) {
  StartAnew();
  Adopt(MapWith(2, {1, 2, 3}));
  deaf_ = 3;
  Submit(Kind::kIncrement, "k");
  Run(absl::Milliseconds(500));
  EXPECT_EQ(answered_, calls_);
}

}  // namespace
}  // namespace lissom::cluster::leader_inquiry_test
