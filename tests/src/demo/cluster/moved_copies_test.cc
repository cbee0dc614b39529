#include "src/demo/cluster/moved_copies.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/map/map.h"

namespace lissom::tools::moved_copies_test {
namespace {

using cluster::Map;
using cluster::PartitionMap;
using cluster::Server;
using cluster::ServerNumber;

// With so many servers, and these owners of its partitions.
Map MapOf(ServerNumber servers,
          const std::vector<std::vector<ServerNumber>>& partitions) {
  Map map;
  for (ServerNumber number = 1; number <= servers; ++number) {
    map.servers.emplace_back().number = number;
  }
  for (const std::vector<ServerNumber>& owners : partitions) {
    map.partitions.push_back(PartitionMap::Of(1, owners));
  }
  return map;
}

TEST(MovedCopies, ANewServerNeedsAnEqualShare) {
  const Map before = MapOf(3, {{1, 2, 3}, {2, 3, 1}, {3, 1, 2}, {1, 2, 3}});
  const Map after = MapOf(4, {{4, 2, 3}, {2, 4, 1}, {1, 3, 4}, {3, 2, 1}});
  EXPECT_EQ(CountCopies(before, 4), 0);
  EXPECT_EQ(CountCopies(after, 4), 3);
  EXPECT_EQ(CountMovedCopies(before, after), 3);
  EXPECT_EQ(MinimumMoves(before, after), 3);
}

TEST(MovedCopies, OthersNeedOnlyTheCopiesOfAServerThatIsGone) {
  const Map before = MapOf(5, {{1, 2, 4}, {2, 3, 1}, {4, 5, 3}});
  Map after = MapOf(5, {{2, 1, 3}, {2, 3, 5}, {1, 5, 3}});
  after.servers[3].state = Server::State::kGone;
  EXPECT_EQ(CountMovedCopies(before, after), 3);
  EXPECT_EQ(MinimumMoves(before, after), 2);
}

}  // namespace
}  // namespace lissom::tools::moved_copies_test
