// Maps of clusters that exist, for tests of what may follow them, and
// partitions drawn as text:
//
//   "1 2>4 0>5 +6"   three replicas: server 1 has the first; the second one
//   moves
//                    from 2 to 4; the third was lost, and 5 gets it. 6 learns.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_MAP_CREATED_MAP_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_MAP_CREATED_MAP_H_

#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/map/change.h"
#include "src/distributed/cluster/map/map.h"

namespace lissom::cluster {

// Servers with the addresses s1, s2 and so on. The directory of server n is n.
inline Map CreatedMap(int servers, int copies = 3, int partitions = 64) {
  std::vector<std::string> addresses;
  for (int i = 1; i <= servers; ++i) {
    addresses.push_back(absl::StrCat("s", i));
  }
  Map map = *FixedMap(
      {.addresses = addresses, .copies = copies, .partitions = partitions});
  map.cluster = 77;
  for (Server& server : map.servers) server.directory = server.number;
  return map;
}

inline PartitionMap ParsePartition(const std::string& text, Epoch epoch) {
  std::vector<Replica> replicas;
  std::vector<ServerNumber> learners;
  std::istringstream words(text);
  for (std::string word; words >> word;) {
    if (word[0] == '+') {
      learners.push_back(static_cast<ServerNumber>(std::stoul(word.substr(1))));
      continue;
    }
    Replica& replica = replicas.emplace_back();
    size_t end = 0;
    replica.server = static_cast<ServerNumber>(std::stoul(word, &end));
    if (end == word.size()) continue;
    replica.next = static_cast<ServerNumber>(std::stoul(word.substr(end + 1)));
  }
  return {epoch, std::move(replicas), std::move(learners)};
}

inline std::string ToText(const PartitionMap& partition) {
  std::string text;
  for (const Replica& replica : partition.replicas()) {
    absl::StrAppend(&text, text.empty() ? "" : " ", replica.server);
    if (replica.next != 0) absl::StrAppend(&text, ">", replica.next);
  }
  for (const ServerNumber server : partition.learners()) {
    absl::StrAppend(&text, " +", server);
  }
  return text;
}

// With all partitions like this.
inline Map WithPartitions(Map map, const std::string& text) {
  for (PartitionMap& partition : map.partitions) {
    partition = ParsePartition(text, map.version);
  }
  return map;
}

// The next server joins.
inline MapChange Joining(const Map& map) {
  const size_t number = map.servers.size() + 1;
  return {
      .joining = {.address = absl::StrCat("s", number), .directory = number}};
}

inline MapChange Leaving(ServerNumber server) {
  return {.kind = MapChange::Kind::kLeave, .server = server};
}

inline MapChange Replacing(ServerNumber server) {
  return {.kind = MapChange::Kind::kReplace, .server = server};
}

inline MapChange Weighing(ServerNumber server, uint32_t weight) {
  return {
      .kind = MapChange::Kind::kSetWeight, .server = server, .weight = weight};
}

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_MAP_CREATED_MAP_H_
