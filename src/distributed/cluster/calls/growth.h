// These functions decide what a worker may store while disks are full.
//
// A server with a full disk goes on as a leader and as a replica, but stores
// only what makes a key smaller. It misses the other writes, and gets them from
// anti-entropy later. A call that does not make its key smaller is refused if
// the servers with space are too few for it.
//
// Some writes are under way when a disk becomes full. Their keys can be read
// only once a majority has them, so a server that is needed for that majority
// still stores a few.
//
// Fallbacks count as servers with space for eventual writes that are not
// strict.
//
// A read cannot repair a key at a full server. If a strong read needs that
// server, it succeeds if the leader knows that a majority has stored the value.
// Servers tell each other so, and forget it when they restart. Otherwise, as
// after a write with an unknown outcome, the read may be refused. The key can
// still be deleted.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_GROWTH_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_GROWTH_H_

#include <cstddef>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/distributed/cluster/calls/turn.h"
#include "src/distributed/cluster/record/key_state.h"
#include "src/distributed/cluster/record/strong_record.h"
#include "src/distributed/cluster/record/versions.h"

namespace lissom::cluster {

// Returns an owner with a full disk, or 0.
ServerNumber FindFullOwner(const Turn& turn, PartitionNumber partition);
// Returns an owner with a full disk if the other owners that answer are no
// majority, and otherwise 0.
ServerNumber FindNeededFullOwner(const Turn& turn, PartitionNumber partition);

// Whether compactions may be about to free space on a full owner.
bool ExpectsSpace(const Turn& turn, PartitionNumber partition);

// Returns `error`, and names an owner's full disk if that may have caused it.
absl::Status WithFullDisk(absl::Status error, const Turn& turn,
                          PartitionNumber partition);

// Like Apply, if the call deletes the value, makes it smaller, changes only its
// expiry or changes nothing. Otherwise it leaves `key` as it is, and returns
// the refusal for the server `full`.
absl::StatusOr<Reply> ApplyWithoutSpace(const Call& call, KeyState& key,
                                        const Turn& turn, ServerNumber full);

// Whether this server may replace the record `before` by `after`, although its
// disk is full.
bool MayStoreWithoutSpace(Turn& turn, PartitionNumber partition,
                          const StrongRecord& before,
                          const StrongRecord& after);
bool MayStoreWithoutSpace(Turn& turn, PartitionNumber partition,
                          const VersionedRecord& before,
                          const VersionedRecord& after);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_GROWTH_H_
