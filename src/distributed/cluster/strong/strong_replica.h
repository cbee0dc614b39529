// StrongReplica runs on each owner. It stores what the leader of a ballot
// sends, and keeps the promises of its server (rule B2). Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_STRONG_STRONG_REPLICA_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_STRONG_STRONG_REPLICA_H_

#include <optional>

#include "absl/container/flat_hash_map.h"
#include "src/distributed/cluster/calls/turn.h"
#include "src/distributed/cluster/store/store.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

class StrongReplica {
 public:
  // Both outlive it.
  StrongReplica(Store& store, Turn& turn) : store_(store), turn_(turn) {}

  // The answer to a request. It may be sent once the turn is committed.
  // nullopt: the store failed, and the request counts as lost.
  using Answer = std::optional<Body>;
  Answer Take(PartitionNumber partition, const Promise& promise);
  Answer Take(PartitionNumber partition, const Write& write);
  Answer Take(PartitionNumber partition, const Read& read);
  Answer Take(PartitionNumber partition, const Copy& copy);
  Answer Take(PartitionNumber partition, const List& list);

  // The ballot promised last; zeros: none, or the store failed.
  Ballot Promised(PartitionNumber partition);

 private:
  // Raises the promise if needed. Returns an Answer only if the request is
  // refused or the store failed.
  std::optional<Answer> Refusal(PartitionNumber partition,
                                const Ballot& ballot);
  // Returns whether the stamp is higher than all that were noted before.
  bool NoteStamp(PartitionNumber partition, const Stamp& stamp);
  // Reads the present record, so that the store remembers it if it is damaged.
  bool IsDamaged(const Write& write);
  bool HasSpaceFor(PartitionNumber partition, const Write& write);

  Store& store_;
  Turn& turn_;
  absl::flat_hash_map<PartitionNumber, Ballot> promised_;  // As in the store.
  absl::flat_hash_map<PartitionNumber, Stamp> newest_;     // Of Write and Copy.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_STRONG_STRONG_REPLICA_H_
