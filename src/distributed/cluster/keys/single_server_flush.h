// A server that is alone deletes all strong keys of a database in a partition
// with range deletes. It reads one record of each hash slot and database.
//
// This is the removal of tombstones that SingleServerTombstones allows, for all
// keys at once, so it keeps to the same rules: T7, P1 and W3. The ranges are in
// the batch of the turn, so a crash leaves all of these keys or none. The
// eventual database needs its tombstones for the contexts of its clients.
//
// The keys are deleted one by one instead while a backup runs, or if a client
// has watched an absent key of the partition since the server started.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_KEYS_SINGLE_SERVER_FLUSH_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_KEYS_SINGLE_SERVER_FLUSH_H_

#include "src/distributed/cluster/calls/turn.h"
#include "src/distributed/cluster/store/store.h"
#include "src/distributed/cluster/strong/single_server_tombstones.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

// `call` is the kList of the client's `message`. Deletes the keys of its hash
// slots, and answers with a page without keys. Returns false and does nothing
// if they must be deleted one by one.
// Requires: the partition has neither open calls nor a sweep.
bool FlushAlone(Store& store, SingleServerTombstones& tombstones, Turn& turn,
                const Message& message, const Call& call);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_KEYS_SINGLE_SERVER_FLUSH_H_
