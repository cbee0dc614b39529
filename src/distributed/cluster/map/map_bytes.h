// Encodes and decodes a Map for the disk. record/FORMAT.md shows the bytes.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_MAP_BYTES_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_MAP_BYTES_H_

#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "src/distributed/cluster/map/map.h"

namespace lissom::cluster {

std::string EncodeMap(const Map& map);
// kDataLoss: `bytes` is not the encoding of a map that passes CheckMap.
// kUnimplemented: the map has a feature level above kMaxLevel.
absl::StatusOr<Map> DecodeMap(std::string_view bytes);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_MAP_MAP_BYTES_H_
