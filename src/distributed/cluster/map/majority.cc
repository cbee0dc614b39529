#include "src/distributed/cluster/map/majority.h"

#include <algorithm>
#include <cstddef>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"

namespace lissom::cluster {

std::vector<PartitionNumber> FindWithoutMajority(
    const Map& map, const std::vector<ServerNumber>& absent) {
  std::vector<PartitionNumber> found;
  if (absent.empty()) return found;
  for (PartitionNumber number = 0; number < map.partitions.size(); ++number) {
    const PartitionMap& partition = map.partitions[number];
    // A move ends or is cancelled, so only the present servers matter.
    size_t present = 0;
    for (const Replica& replica : partition.replicas()) {
      if (replica.server != 0 && !Contains(absent, replica.server)) ++present;
    }
    if (present <= partition.replicas().size() / 2) found.push_back(number);
  }
  return found;
}

std::string DescribeWithoutMajority(
    const std::vector<PartitionNumber>& partitions) {
  constexpr size_t kMaxNamed = 8;
  const auto named =
      static_cast<std::ptrdiff_t>(std::min(partitions.size(), kMaxNamed));
  const bool is_one = partitions.size() == 1;
  return absl::StrCat(
      partitions.size(), is_one ? " partition (" : " partitions (",
      absl::StrJoin(partitions.begin(), partitions.begin() + named, ", "),
      partitions.size() > kMaxNamed ? ", ...) " : ") ", is_one ? "has" : "have",
      " no majority");
}

}  // namespace lissom::cluster
