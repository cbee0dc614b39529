// VersionReplica keeps this server's copies of the records of the eventual
// database. A copy changes in two ways: another server sends a record, or this
// server makes a new version. (HintedHandoff and Removal delete copies.)
//
// The server has copies of keys that it does not own when it was a fallback for
// an owner.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_EVENTUAL_VERSION_REPLICA_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_EVENTUAL_VERSION_REPLICA_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string_view>

#include "absl/status/statusor.h"
#include "src/distributed/cluster/calls/turn.h"
#include "src/distributed/cluster/record/new_version.h"
#include "src/distributed/cluster/store/store.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

class VersionReplica {
 public:
  // Is called with the key of each record that was stored.
  using OnStored = std::function<void(PartitionNumber, std::string_view key)>;

  // `store` and `turn` must outlive this object.
  VersionReplica(Store& store, OnStored on_stored, Turn& turn);

  // Merges the request into the copy and returns the answer, which may be sent
  // only after the turn is committed. Returns nullopt if the store failed, or
  // if this server is leaving the cluster and does not own the partition. The
  // request then counts as lost.
  std::optional<Merged> Take(PartitionNumber partition,
                             const MergeRequest& request);

  // Whether the disk allows that: see growth.h.
  bool HasSpaceFor(PartitionNumber partition, const MergeRequest& request);

  // Whether the copy's clock covers `event`. Also false if the store failed.
  bool Knows(std::string_view key, const EventId& event);
  // Returns the copy, or an empty record if the store failed.
  VersionedRecord CopyOf(std::string_view key);

  // See Store::SweptBefore.
  uint64_t SweptBefore(PartitionNumber partition) {
    return store_.SweptBefore(partition);
  }

  struct WriteArgs {
    std::string_view key;
    // What the writer has seen. nullopt means everything in the copy.
    const std::optional<Context>& seen;
    VersionedRecord reported;  // From other servers. It is merged first.
    Version version;
    bool replaces_damage = false;  // A damaged copy counts as empty.
  };
  struct Written {
    VersionedRecord record;       // To be sent to the owners.
    Context context;              // See NewVersion.
    bool replaces_value = false;  // Tombstones and expired values do not count.
  };
  // Errors: those of MakeVersion and of the store, and kUnavailable if this
  // server is leaving and does not own the partition. After an error the copy
  // is unchanged.
  absl::StatusOr<Written> Write(PartitionNumber partition, WriteArgs write);

 private:
  bool MayStore(PartitionNumber partition) const {
    return !turn_.IsLeaving() ||
           turn_.partition(partition).IsOwner(actors_.server);
  }

  Store& store_;
  const OnStored on_stored_;
  Turn& turn_;
  const Actors actors_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_EVENTUAL_VERSION_REPLICA_H_
