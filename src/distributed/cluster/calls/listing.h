// How an owner answers a List: what it has of a partition.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_LISTING_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_LISTING_H_

#include <cstddef>
#include <cstdint>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "src/distributed/cluster/calls/worker_options.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/store/store.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

// Anti-entropy must not keep a worker's clients waiting, so the worker reads
// the database in pieces of this size.
inline constexpr size_t kPieceBytes = size_t{256} << 10;
// Returns the pause between two pieces. With it, all workers of a server
// together read 64 MiB a second.
absl::Duration WaitAfterPiece(const WorkerOptions& options);

// What an owner lists for a hash slot with damaged or unreadable records. Such
// a hash slot never counts as equal to another one.
inline constexpr uint64_t kDamagedHash = UINT64_MAX;

// Lists only committed records. One call reads about kPieceBytes and lists
// about 64 KiB of keys at most; Listed::next says where to continue. Fails if
// the database cannot be read; but for buckets and keys, what is unreadable
// because of damage counts as missing.
absl::StatusOr<Listed> ListCopy(Store& store, const Map& map,
                                PartitionNumber partition, const List& list);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_LISTING_H_
