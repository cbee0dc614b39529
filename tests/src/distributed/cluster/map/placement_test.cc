#include "src/distributed/cluster/map/placement.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::cluster::placement_test {
namespace {

using Servers = std::vector<Server>;

Servers Alike(size_t count) {
  Servers servers(count);
  for (size_t i = 0; i < count; ++i) {
    servers[i].number = static_cast<ServerNumber>(i + 1);
  }
  return servers;
}

Placement Nobody(size_t partitions, size_t copies) {
  return Placement(partitions, std::vector<ServerNumber>(copies));
}

// By server number.
std::vector<size_t> CountReplicas(const Placement& owners,
                                  const Servers& servers) {
  std::vector<size_t> counts(servers.size() + 1);
  for (const std::vector<ServerNumber>& partition : owners) {
    for (const ServerNumber server : partition) ++counts[server];
  }
  return counts;
}

size_t CountMoved(const Placement& from, const Placement& to) {
  size_t moved = 0;
  for (size_t p = 0; p < from.size(); ++p) {
    for (const ServerNumber server : to[p]) {
      if (!Contains(from[p], server)) ++moved;
    }
  }
  return moved;
}

// Whether no other placement gives the servers as many replicas and moves
// fewer. If there was one, servers could pass replicas on in a circle and save
// a move. Racks are ignored.
bool MovesTheMinimum(const Placement& from, const Placement& to,
                     const Servers& servers) {
  constexpr int kNever = 1000;
  const size_t end = servers.size() + 1;
  // How many replicas more would move if a server gave one to another.
  std::vector<std::vector<int>> costs(end, std::vector<int>(end, kNever));
  for (size_t p = 0; p < from.size(); ++p) {
    for (const ServerNumber owner : to[p]) {
      for (const Server& server : servers) {
        if (!server.KeepsData() || Contains(to[p], server.number)) continue;
        int& cost = costs[owner][server.number];
        cost = std::min(cost, int{Contains(from[p], owner)} -
                                  int{Contains(from[p], server.number)});
      }
    }
  }
  for (size_t via = 1; via < end; ++via) {
    for (size_t a = 1; a < end; ++a) {
      for (size_t b = 1; b < end; ++b) {
        costs[a][b] = std::min(costs[a][b], costs[a][via] + costs[via][b]);
      }
      if (costs[a][a] < 0) return false;
    }
  }
  return true;
}

// The replicas of each server if there were fractions of them: in proportion to
// the weights, but at most one of each partition.
std::vector<double> Shares(const Placement& owners, const Servers& servers) {
  const auto partitions = static_cast<double>(owners.size());
  double replicas = partitions * static_cast<double>(owners[0].size());
  std::vector<double> shares(servers.size() + 1);
  std::vector<std::pair<uint32_t, ServerNumber>> heaviest_last;
  double weight = 0;
  for (const Server& server : servers) {
    if (!server.KeepsData()) continue;
    heaviest_last.emplace_back(server.weight, server.number);
    weight += server.weight;
  }
  std::sort(heaviest_last.begin(), heaviest_last.end());
  for (; !heaviest_last.empty(); heaviest_last.pop_back()) {
    const auto [own, number] = heaviest_last.back();
    shares[number] = std::min(partitions, replicas * own / weight);
    replicas -= shares[number];
    weight -= own;
  }
  return shares;
}

void ExpectShares(const Placement& owners, const Servers& servers) {
  const std::vector<double> shares = Shares(owners, servers);
  const std::vector<size_t> counts = CountReplicas(owners, servers);
  for (size_t server = 1; server <= servers.size(); ++server) {
    EXPECT_NEAR(static_cast<double>(counts[server]), shares[server],
                std::max(1.001, 0.02 * shares[server]))
        << "server " << server;
  }
}

// `counts` of a partition's replicas are as even as the numbers of servers
// allow.
template <typename Name>
void ExpectSpread(std::map<Name, size_t> counts,
                  const std::map<Name, size_t>& servers) {
  for (const auto& [name, available] : servers) {
    for (const auto& [other, count] : counts) {
      ASSERT_TRUE(counts[name] == available || count <= counts[name] + 1);
    }
  }
}

// Different servers, in different data centres, then racks.
void ExpectApart(const Placement& owners, const Servers& servers) {
  using Rack = std::pair<std::string, std::string>;
  std::map<std::string, size_t> centers;
  std::map<std::string, std::map<Rack, size_t>> racks;
  size_t available = 0;
  for (const Server& server : servers) {
    if (!server.KeepsData()) continue;
    ++available;
    ++centers[server.data_center];
    ++racks[server.data_center][{server.data_center, server.rack}];
  }
  for (const std::vector<ServerNumber>& partition : owners) {
    std::set<ServerNumber> distinct(partition.begin(), partition.end());
    distinct.erase(0);
    ASSERT_EQ(distinct.size(), std::min(partition.size(), available));
    std::map<std::string, size_t> in_center;
    std::map<std::string, std::map<Rack, size_t>> in_rack;
    for (const ServerNumber owner : distinct) {
      const Server& server = servers[owner - 1];
      ASSERT_TRUE(server.KeepsData());
      ++in_center[server.data_center];
      ++in_rack[server.data_center][{server.data_center, server.rack}];
    }
    ExpectSpread(in_center, centers);
    for (const auto& [center, of_center] : racks) {
      ExpectSpread(in_rack[center], of_center);
    }
  }
}

void ExpectFirstOwnersSpread(const Placement& owners, const Servers& servers) {
  std::vector<size_t> firsts(servers.size() + 1);
  for (const std::vector<ServerNumber>& partition : owners) {
    ++firsts[partition[0]];
  }
  const std::vector<size_t> counts = CountReplicas(owners, servers);
  const size_t copies = owners[0].size();
  for (size_t server = 1; server <= servers.size(); ++server) {
    EXPECT_GE(firsts[server], counts[server] / copies);
    EXPECT_LE(firsts[server], (counts[server] + copies - 1) / copies);
  }
}

// Places, and checks all that holds for every placement.
Placement PlaceAndCheck(const Servers& servers, const Placement& present) {
  Placement owners = Place(servers, present);
  ExpectApart(owners, servers);
  if (!Contains(owners[0], 0)) ExpectFirstOwnersSpread(owners, servers);
  EXPECT_EQ(Place(servers, owners), owners);
  return owners;
}

struct Shape {
  size_t servers = 0;
  size_t copies = 0;
  size_t partitions = 0;
  bool has_racks = false;
};

Shape RandomShape(Random* random) {
  Shape shape = {.copies = 1 + 2 * random->Uniform(4),
                 .partitions = size_t{64} << random->Uniform(4),
                 .has_racks = random->OneIn(2)};
  shape.servers = shape.copies + 1 + random->Uniform(20);
  if (random->OneIn(50)) {
    shape.servers = 1000;
    shape.partitions = 16384;
  }
  return shape;
}

uint32_t RandomWeight(Random* random) {
  return static_cast<uint32_t>(1 + random->Uniform(8)) * Server::kUsualWeight;
}

Server RandomServer(const Shape& shape, ServerNumber number, Random* random) {
  Server server;
  server.number = number;
  server.weight = RandomWeight(random);
  if (!shape.has_racks) return server;
  // Data centres of different sizes, with 1 to 4 racks.
  const uint64_t center = random->Uniform(1 + random->Uniform(5));
  server.data_center = absl::StrCat(center);
  server.rack = absl::StrCat(random->Uniform(1 + center));
  return server;
}

// A server joins, leaves, or gets another weight. Returns its number.
ServerNumber ChangeOne(const Shape& shape, Servers* servers, Random* random) {
  const auto count = static_cast<ServerNumber>(servers->size());
  if (random->OneIn(3)) {
    servers->push_back(RandomServer(shape, count + 1, random));
    return count + 1;
  }
  Server& server = (*servers)[random->Uniform(count)];
  if (random->OneIn(2)) {
    server.state = Server::State::kLeaving;
  } else {
    server.weight = RandomWeight(random);
  }
  return server.number;
}

TEST(Placement, ServersAreAlikeInClustersOfAnySize) {
  for (const Shape& shape : std::vector<Shape>{
           {1, 1, 64}, {3, 3, 1024}, {10, 3, 1024}, {1000, 7, 16384}}) {
    const Servers servers = Alike(shape.servers);
    const Placement owners =
        PlaceAndCheck(servers, Nobody(shape.partitions, shape.copies));
    ExpectShares(owners, servers);
  }
}

// How many replicas the servers have won that have more than before.
size_t CountWon(const std::vector<size_t>& before,
                const std::vector<size_t>& after) {
  size_t won = 0;
  for (size_t server = 1; server < after.size(); ++server) {
    const size_t old = server < before.size() ? before[server] : 0;
    won += std::max(after[server], old) - old;
  }
  return won;
}

TEST(Placement, FewSlotsMoveWhenAServerChanges) {
  Random random(TestSeed());
  for (uint64_t i = 0; i < Scaled(300); ++i) {
    const Shape shape = RandomShape(&random);
    SCOPED_TRACE(testing::Message()
                 << shape.servers << " servers, " << shape.copies << " copies, "
                 << shape.partitions << " partitions, "
                 << (shape.has_racks ? "racks" : "no racks"));
    Servers servers;
    while (servers.size() < shape.servers) {
      servers.push_back(RandomServer(
          shape, static_cast<ServerNumber>(servers.size() + 1), &random));
    }
    const Placement before =
        PlaceAndCheck(servers, Nobody(shape.partitions, shape.copies));
    const std::vector<size_t> old_counts = CountReplicas(before, servers);
    if (!shape.has_racks) ExpectShares(before, servers);

    const ServerNumber changed = ChangeOne(shape, &servers, &random);
    const Placement after = PlaceAndCheck(servers, before);
    if (!shape.has_racks) {
      ExpectShares(after, servers);
      // All others win, or all lose.
      const std::vector<size_t> counts = CountReplicas(after, servers);
      const size_t old = changed < old_counts.size() ? old_counts[changed] : 0;
      const size_t difference =
          std::max(counts[changed], old) - std::min(counts[changed], old);
      EXPECT_LE(CountWon(old_counts, counts), difference + difference / 20);
      EXPECT_TRUE(shape.servers > 100 ||
                  MovesTheMinimum(before, after, servers));
    }
    if (testing::Test::HasFailure()) return;
  }
}

TEST(Placement, AServerThatJoinsARackGetsItsSlotsFromThere) {
  Servers servers = Alike(12);
  for (Server& server : servers) server.rack = "abc"[server.number % 3];
  const Placement before = PlaceAndCheck(servers, Nobody(1024, 3));
  ExpectShares(before, servers);
  servers.push_back({.number = 13, .address = "", .rack = "a"});
  const Placement after = PlaceAndCheck(servers, before);
  const std::vector<size_t> counts = CountReplicas(after, servers);
  EXPECT_NEAR(static_cast<double>(counts[13]), 1024.0 / 5, 1);
  EXPECT_EQ(CountMoved(before, after), counts[13]);
}

TEST(Placement, OwnersThatStayKeepTheirPlaces) {
  const Servers servers = Alike(6);
  Servers fewer = servers;
  fewer[2].state = Server::State::kLeaving;
  const Placement before = Place(servers, Nobody(1024, 3));
  const Placement after = Place(fewer, before);
  size_t reordered = 0;
  for (size_t p = 0; p < before.size(); ++p) {
    for (size_t replica = 0; replica < 3; ++replica) {
      if (after[p][replica] == before[p][replica]) continue;
      if (Contains(before[p], after[p][replica])) ++reordered;
    }
  }
  EXPECT_LT(reordered, 100u);  // For the first owners.
}

TEST(Placement, TheLoadOfAFailedServerGoesToAllOthers) {
  std::vector<size_t> shared(11);
  for (const std::vector<ServerNumber>& partition :
       Place(Alike(10), Nobody(1024, 3))) {
    if (!Contains(partition, 1)) continue;
    for (const ServerNumber server : partition) ++shared[server];
  }
  // Each of the nine has a ninth of 2 x 307 places; random draws vary.
  for (size_t server = 2; server < shared.size(); ++server) {
    EXPECT_GT(shared[server], 34u);
    EXPECT_LT(shared[server], 102u);
  }
}

TEST(Placement, NobodyOwnsWhatTheServersCannotTake) {
  const Placement present = {{1, 2, 3}, {3, 0, 2}};
  EXPECT_EQ(Place(Alike(2), {{0, 0, 0}, {2, 0, 0}}),
            (Placement{{1, 2, 0}, {2, 1, 0}}));
  Servers servers = Alike(3);
  servers[1].weight = 0;
  EXPECT_EQ(Place(servers, present), (Placement{{1, 0, 3}, {3, 1, 0}}));
  servers[0].state = servers[2].state = Server::State::kGone;
  EXPECT_EQ(Place(servers, present), Nobody(2, 3));
}

// Servers with different compilers form one cluster, and each places by itself.
TEST(Placement, IsTheSameEverywhere) {
  std::string text;
  for (const std::vector<ServerNumber>& partition :
       Place(Alike(9), Nobody(64, 3))) {
    for (const ServerNumber server : partition) absl::StrAppend(&text, server);
    text += ' ';
  }
  EXPECT_EQ(text,
            "528 749 675 751 863 174 185 958 746 275 731 813 217 825 741 941 "
            "562 124 832 914 547 674 374 298 318 682 527 924 964 167 236 318 "
            "396 964 639 968 321 128 315 698 594 231 831 132 823 587 869 785 "
            "692 471 123 498 569 257 235 293 476 675 496 495 496 435 731 385 ");
}

}  // namespace
}  // namespace lissom::cluster::placement_test
