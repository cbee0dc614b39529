// How an owner answers a List: what it has of a partition.
#ifndef LISSOM_SRC_CLUSTER_CALLS_LISTING_H_
#define LISSOM_SRC_CLUSTER_CALLS_LISTING_H_

#include <cstddef>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "src/cluster/calls/worker_options.h"
#include "src/cluster/map/map.h"
#include "src/cluster/store/store.h"
#include "src/cluster/wire/message.h"

namespace lissom::cluster {

// A worker that compares copies must not keep its clients waiting: in one go it
// reads this much of the database,
inline constexpr size_t kPieceBytes = size_t{256} << 10;
// and reads the next piece after this time. All workers of a server together
// then read 64 MiB a second.
absl::Duration WaitAfterPiece(const WorkerOptions& options);

// Shows only what was committed. Reads about kPieceBytes, and lists keys of
// about 64 KiB; Listed::next says where to go on. Errors: the database cannot
// be read.
absl::StatusOr<Listed> ListCopy(Store& store, const Map& map,
                                PartitionNumber partition, const List& list);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_CALLS_LISTING_H_
