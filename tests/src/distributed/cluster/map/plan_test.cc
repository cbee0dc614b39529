#include "src/distributed/cluster/map/plan.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "src/distributed/cluster/map/check_step.h"
#include "src/distributed/cluster/map/placement.h"
#include "tests/src/distributed/cluster/map/created_map.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::cluster::plan_test {
namespace {

// Servers that get copies and report them, and the map that they have now.
class Cluster {
 public:
  explicit Cluster(Map map) : map_(std::move(map)) {}

  const Map& map() const { return map_; }
  std::string Partition(size_t i) const { return ToText(map_.partitions[i]); }

  // False: it is refused.
  bool Change(const MapChange& change) {
    const absl::StatusOr<Map> next = Apply(map_, change);
    if (next.ok() && *next != map_) Adopt(*next);
    return next.ok();
  }

  // False: nothing is to change now.
  bool Plan() {
    const std::optional<Map> next = NextMap(map_, reports_);
    if (next.has_value()) Adopt(*next);
    return next.has_value();
  }

  void Report(PartitionNumber partition, ServerNumber server) {
    if (down_.contains(server)) return;
    reported_.insert({partition, map_.partitions[partition].epoch(), server});
  }
  // Everybody reports who gets a copy, or one of n of them.
  void ReportAll(Random* random = nullptr, uint64_t n = 1) {
    for (PartitionNumber p = 0; p < map_.partitions.size(); ++p) {
      for (const ServerNumber server : map_.partitions[p].owners()) {
        if (n == 1 || random->OneIn(n)) Report(p, server);
      }
    }
  }

  // Plans until nothing is left to do. Returns how many maps that took.
  size_t Settle() {
    size_t steps = 0;
    for (ReportAll(); Plan() && steps < 100; ++steps) ReportAll();
    return steps;
  }

  void SetDown(ServerNumber server, bool is_silent = false) {
    down_.insert(server);
    if (is_silent) silent_.insert(server);
  }
  void SetUp(ServerNumber server) {
    down_.erase(server);
    silent_.erase(server);
  }

 private:
  void Adopt(Map next) {
    const absl::Status status = CheckStep(map_, next);
    ASSERT_OK(status);
    for (PartitionNumber p = 0; p < next.partitions.size(); ++p) {
      for (const Replica& replica : next.partitions[p].replicas()) {
        EXPECT_TRUE(HadCopy(p, replica.server))
            << ToText(map_.partitions[p]) << " -> "
            << ToText(next.partitions[p]);
      }
    }
    map_ = std::move(next);
  }

  bool HadCopy(PartitionNumber p, ServerNumber server) const {
    const PartitionMap& partition = map_.partitions[p];
    const std::vector<Replica>& replicas = partition.replicas();
    return server == 0 || reported_.contains({p, partition.epoch(), server}) ||
           std::any_of(replicas.begin(), replicas.end(),
                       [&](const Replica& replica) {
                         return replica.server == server;
                       });
  }

  Map map_;
  std::set<ServerNumber> down_;
  std::set<ServerNumber> silent_;
  std::set<std::tuple<PartitionNumber, Epoch, ServerNumber>> reported_;
  const Reports reports_ = {
      .is_down = [this](ServerNumber server) { return down_.contains(server); },
      .is_silent =
          [this](ServerNumber server) { return silent_.contains(server); },
      .is_caught_up =
          [this](PartitionNumber p, ServerNumber server) {
            return reported_.contains({p, map_.partitions[p].epoch(), server});
          },
      .is_empty = [](ServerNumber) { return true; }};
};

// Everything is where it belongs, and complete.
void ExpectSettled(const Map& map) {
  EXPECT_EQ(CountOpenMoves(map), 0u);
  Placement owners;
  size_t members = 0;
  for (const Server& server : map.servers) {
    EXPECT_NE(server.state, Server::State::kLeaving) << server.number;
    if (server.state == Server::State::kMember) ++members;
  }
  EXPECT_EQ(map.voters.size(),
            std::max(VoterCount(members), static_cast<size_t>(map.copies)));
  for (const PartitionMap& partition : map.partitions) {
    EXPECT_FALSE(partition.IsChanging()) << ToText(partition);
    EXPECT_EQ(partition.replicas().size(), static_cast<size_t>(map.copies));
    owners.push_back(partition.owners());
  }
  EXPECT_EQ(Place(map.servers, owners), owners);
}

TEST(Plan, OneCopyBecomesThree) {
  Cluster cluster(CreatedMap(1));
  EXPECT_FALSE(cluster.Plan());
  ASSERT_TRUE(cluster.Change(Joining(cluster.map())));
  EXPECT_EQ(CountOpenMoves(cluster.map()), 64u);
  // A majority of two would be both, so the first one keeps counting alone.
  EXPECT_EQ(cluster.Settle(), 1u);
  EXPECT_EQ(cluster.Partition(0), "1 +2");
  EXPECT_EQ(CountOpenMoves(cluster.map()), 0u);

  ASSERT_TRUE(cluster.Change(Joining(cluster.map())));
  ASSERT_TRUE(cluster.Plan());
  EXPECT_EQ(cluster.Partition(0), "1 +2 +3");
  cluster.Report(0, 2);
  EXPECT_FALSE(cluster.Plan());
  cluster.Report(0, 3);
  ASSERT_TRUE(cluster.Plan());
  EXPECT_EQ(cluster.Partition(0), "1 2 +3");
  EXPECT_EQ(cluster.Partition(1), "1 +2 +3");
  EXPECT_FALSE(cluster.Plan());  // It must report under the new epoch.
  cluster.Report(0, 3);
  ASSERT_TRUE(cluster.Plan());
  EXPECT_EQ(cluster.Partition(0), "1 2 3");
  cluster.Settle();
  ExpectSettled(cluster.map());
}

TEST(Plan, AServerIsLostWhileCopiesGrow) {
  Cluster cluster(WithPartitions(CreatedMap(3), "1 2 +3"));
  ASSERT_TRUE(cluster.Change(Replacing(2)));
  ASSERT_TRUE(cluster.Plan());
  EXPECT_EQ(cluster.Partition(0), "1 0>3");
  cluster.Settle();
  EXPECT_EQ(cluster.Partition(0), "1 3");
  ASSERT_TRUE(cluster.Change(Joining(cluster.map())));
  cluster.Settle();
  ExpectSettled(cluster.map());
}

TEST(Plan, ThreeCopiesBecomeFive) {
  Cluster cluster(WithPartitions(CreatedMap(5, 5), "1 2 3"));
  cluster.SetDown(5);
  ASSERT_TRUE(cluster.Plan());
  EXPECT_EQ(cluster.Partition(0), "1 2 3 +4");
  cluster.ReportAll();
  EXPECT_FALSE(cluster.Plan());
  cluster.SetUp(5);
  for (const std::string expected :
       {"1 2 3 +4 +5", "1 2 3 4 +5", "1 2 3 4 5"}) {
    ASSERT_TRUE(cluster.Plan());
    EXPECT_EQ(cluster.Partition(0), expected);
    cluster.ReportAll();
  }
  cluster.Settle();
  ExpectSettled(cluster.map());
}

TEST(Plan, TheServerWithTheOnlyCopiesLeaves) {
  Cluster cluster(CreatedMap(1));
  ASSERT_TRUE(cluster.Change(Joining(cluster.map())));
  cluster.Settle();
  ASSERT_TRUE(cluster.Change(Leaving(1)));
  ASSERT_TRUE(cluster.Plan());
  EXPECT_EQ(cluster.Partition(0), "1>2");
  EXPECT_EQ(cluster.map().voters, std::vector<ServerNumber>{2});
  EXPECT_LE(cluster.Settle(), 3u);
  EXPECT_EQ(cluster.Partition(0), "2");
  EXPECT_EQ(cluster.map().Find(1), nullptr);
  EXPECT_EQ(CountOpenMoves(cluster.map()), 0u);
}

// It has stored the next map first, and must be able to tell the others.
TEST(Plan, TheOnlyVoterIsNotGoneInTheMapThatReplacesIt) {
  Cluster cluster(CreatedMap(1));
  ASSERT_TRUE(cluster.Change(Joining(cluster.map())));
  ASSERT_TRUE(cluster.Change(Weighing(1, 0)));
  cluster.Settle();
  ASSERT_EQ(cluster.Partition(0), "2");
  ASSERT_EQ(cluster.map().voters, std::vector<ServerNumber>{1});
  ASSERT_TRUE(cluster.Change(Leaving(1)));
  ASSERT_TRUE(cluster.Plan());
  EXPECT_EQ(cluster.map().voters, std::vector<ServerNumber>{2});
  EXPECT_NE(cluster.map().Find(1), nullptr);
  ASSERT_TRUE(cluster.Plan());
  EXPECT_EQ(cluster.map().Find(1), nullptr);
}

TEST(Plan, CopiesGrowOnlyWithTheServersThatStay) {
  Cluster cluster(WithPartitions(CreatedMap(3), "1 +2 +3"));
  cluster.ReportAll();
  ASSERT_TRUE(cluster.Change(Leaving(1)));
  ASSERT_TRUE(cluster.Plan());
  EXPECT_EQ(cluster.Partition(0), "1>2 +3");
}

TEST(Plan, FewReplicasMoveAtATime) {
  Cluster cluster(CreatedMap(3, 3, 1024));
  ASSERT_TRUE(cluster.Change(Joining(cluster.map())));
  EXPECT_EQ(CountOpenMoves(cluster.map()), 768u);
  ASSERT_TRUE(cluster.Plan());
  const auto moving = std::count_if(
      cluster.map().partitions.begin(), cluster.map().partitions.end(),
      [](const PartitionMap& partition) { return partition.IsChanging(); });
  EXPECT_EQ(static_cast<size_t>(moving), kMaxMoves);
  EXPECT_FALSE(cluster.Plan());
  cluster.Settle();
  ExpectSettled(cluster.map());
}

TEST(Plan, NothingMovesWhileAnOwnerIsDown) {
  Cluster cluster(WithPartitions(CreatedMap(4), "1 2 3"));
  cluster.SetDown(1);
  cluster.Plan();  // It may exchange the voter.
  EXPECT_EQ(cluster.Partition(0), "1 2 3");
  EXPECT_FALSE(cluster.Plan());
  cluster.SetUp(1);
  EXPECT_TRUE(cluster.Plan());
  EXPECT_GT(CountOpenMoves(cluster.map()), 0u);
}

TEST(Plan, AMoveToASilentServerIsGivenUp) {
  Map map = WithPartitions(CreatedMap(4), "1 2 3");
  map.partitions[0] = ParsePartition("1 2 3>4", 1);
  Cluster cluster(map);
  cluster.SetDown(4);
  EXPECT_FALSE(cluster.Plan());
  cluster.SetDown(4, /*is_silent=*/true);
  ASSERT_TRUE(cluster.Plan());
  EXPECT_EQ(cluster.Partition(0), "1 2 3");
  EXPECT_FALSE(cluster.Plan());
}

TEST(Plan, ALostCopyWaitsForTheNextServer) {
  Cluster cluster(CreatedMap(3));
  ASSERT_TRUE(cluster.Change(Replacing(2)));
  cluster.Settle();
  EXPECT_EQ(CountOpenMoves(cluster.map()), 64u);
  MapChange change = Joining(cluster.map());
  change.joining.address = "s2";
  ASSERT_TRUE(cluster.Change(change));
  EXPECT_LE(cluster.Settle(), 3u);
  ExpectSettled(cluster.map());
}

TEST(Plan, LostCopiesComeBeforeMoves) {
  // Server 5 has joined, and has nothing yet.
  Map map = WithPartitions(CreatedMap(5, 3, 1024), "1 2 3");
  for (size_t i = 1000; i < 1024; ++i) {
    map.partitions[i] = ParsePartition("1 2 0", 1);
  }
  Cluster cluster(map);
  ASSERT_TRUE(cluster.Plan());
  for (size_t i = 1000; i < 1024; ++i) {
    EXPECT_NE(cluster.map().partitions[i].replicas()[2].next, 0u);
  }
}

// Changes of all kinds, in any order, with reports that come late.
class RandomRun {
 public:
  explicit RandomRun(uint64_t seed) : random_(seed), cluster_(FirstMap()) {}

  void Run() {
    for (int i = 0; i < 150; ++i) Step();
    for (const Server& server : cluster_.map().servers) {
      cluster_.SetUp(server.number);
    }
    while (CountServers() < cluster_.map().copies) Join();
    // All 5 x 64 replicas could move in two batches, 5 x 1024 in twenty.
    EXPECT_LE(cluster_.Settle(),
              cluster_.map().partitions.size() == 64 ? 10u : 30u);
    ExpectSettled(cluster_.map());
  }

 private:
  Map FirstMap() {
    const int copies = static_cast<int>(1 + 2 * random_.Uniform(3));
    const int servers = static_cast<int>(random_.Uniform(4));
    return CreatedMap(servers == 0 ? 1 : std::max(3, copies) + servers, copies,
                      random_.OneIn(30) ? 1024 : 64);
  }

  void Step() {
    const auto server = static_cast<ServerNumber>(
        1 + random_.Uniform(cluster_.map().servers.size()));
    switch (random_.Uniform(12)) {
      case 0:
        return Join();
      case 1:
        cluster_.Change(Leaving(server));
        return;
      case 2:
        cluster_.Change(Replacing(server));
        return;
      case 3:
        cluster_.Change(Weighing(server, RandomWeight()));
        return;
      case 4:
        return cluster_.SetDown(server, random_.OneIn(2));
      case 5:
      case 6:
        return cluster_.SetUp(server);
      default:
        cluster_.ReportAll(&random_, 1 + random_.Uniform(4));
        cluster_.Plan();
    }
  }

  void Join() {
    MapChange change = Joining(cluster_.map());
    change.joining.rack = std::string(1, "abcd"[random_.Uniform(4)]);
    change.joining.data_center = std::string(1, "xy"[random_.Uniform(2)]);
    change.joining.weight = 1 + RandomWeight();
    ASSERT_TRUE(cluster_.Change(change));
  }

  uint32_t RandomWeight() {
    return static_cast<uint32_t>(random_.Uniform(5)) * 50;
  }

  int CountServers() const {
    const std::vector<Server>& servers = cluster_.map().servers;
    return static_cast<int>(
        std::count_if(servers.begin(), servers.end(),
                      [](const Server& server) { return server.KeepsData(); }));
  }

  Random random_;
  Cluster cluster_;
};

TEST(Plan, SettlesAfterAnyChanges) {
  const uint64_t seed = TestSeed();
  for (uint64_t i = 0; i < Scaled(100); ++i) {
    SCOPED_TRACE(testing::Message() << "seed " << seed + i);
    RandomRun(seed + i).Run();
    if (testing::Test::HasFailure()) return;
  }
}

}  // namespace
}  // namespace lissom::cluster::plan_test
