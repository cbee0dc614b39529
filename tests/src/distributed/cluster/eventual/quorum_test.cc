#include "src/distributed/cluster/eventual/quorum.h"

#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "src/distributed/cluster/wire/message.h"
#include "tests/src/distributed/cluster/map/created_map.h"

namespace lissom::cluster::quorum_test {
namespace {

constexpr int kLocal = Consistency::kLocalQuorum;
constexpr int kEach = Consistency::kEachQuorum;

// Servers 1 to 4 are in the north, 5 to 7 in the south, and 8 in the west.
Map ThreeDataCenters() {
  Map map = CreatedMap(8, /*copies=*/5);
  for (Server& server : map.servers) {
    server.data_center = std::string(1, "?nnnnsssw"[server.number]);
  }
  return map;
}

ServerSet SetOf(const std::vector<ServerNumber>& servers) {
  ServerSet set;
  for (const ServerNumber server : servers) set.Insert(server);
  return set;
}

TEST(Quorum, CountsTheRightCopies) {
  struct Row {
    std::string why;
    std::string partition;
    int level;
    ServerNumber caller;
    std::vector<ServerNumber> answered;
    bool is_enough;
  };
  const std::vector<Row> rows = {
      {"two of three", "1 2 3 5 6", kLocal, 4, {1, 3}, true},
      {"remote ones do not help", "1 2 3 5 6", kLocal, 4, {1, 5, 6}, false},
      {"one of two", "1 2 3 5 6", kLocal, 5, {1, 2, 3, 5}, false},
      {"a local fallback", "1 2 3 5 6", kLocal, 5, {5, 7}, true},
      {"a remote fallback", "1 2 3 5 6", kLocal, 5, {5, 4, 8}, false},
      {"no local replica", "1 2 3 5 6", kLocal, 8, {1, 5}, false},
      {"then a majority", "1 2 3 5 6", kLocal, 8, {1, 5, 6}, true},
      {"only the old server", "1>5 6 8", kLocal, 2, {1}, false},
      {"only the new server", "1>2 6 8", kLocal, 2, {2}, false},
      {"both servers of a move", "1>5 6 8", kLocal, 2, {1, 5}, true},
      {"a move that comes in", "1>5 6 8", kLocal, 7, {6}, true},
      {"a replica being rebuilt", "0>1 6 8", kLocal, 2, {1, 6}, false},
      {"a learner", "5 +1", kLocal, 1, {1}, false},
      {"a majority in each", "1 2 3 5 8", kEach, 1, {1, 2, 5, 8}, true},
      {"one is missing", "1 2 3 5 8", kEach, 1, {1, 2, 3, 4, 5}, false},
      {"a fallback in each", "1 2 3 5 8", kEach, 1, {1, 4, 6, 8}, true},
      {"only where replicas are", "1 2 5", kEach, 8, {1, 2, 5}, true},
      {"fallbacks anywhere", "1 2 3", Consistency::kQuorum, 1, {1, 8}, true},
  };
  const Map map = ThreeDataCenters();
  for (const Row& row : rows) {
    const PartitionMap partition = ParsePartition(row.partition, 1);
    const Quorum quorum = QuorumOf(row.level, partition, row.caller);
    EXPECT_EQ(CountMissing(quorum, map, partition, SetOf(row.answered)) == 0,
              row.is_enough)
        << row.why;
  }
}

TEST(Quorum, TwoCanBeCombined) {
  const Map map = ThreeDataCenters();
  const PartitionMap partition = ParsePartition("1 5 8", 1);
  const Quorum both = BothOf(QuorumOf(kLocal, partition, 2), {.copies = 2});
  EXPECT_GT(CountMissing(both, map, partition, SetOf({1})), 0u);
  EXPECT_GT(CountMissing(both, map, partition, SetOf({5, 8})), 0u);
  EXPECT_EQ(CountMissing(both, map, partition, SetOf({1, 8})), 0u);
}

}  // namespace
}  // namespace lissom::cluster::quorum_test
