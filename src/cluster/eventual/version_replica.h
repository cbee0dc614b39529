// VersionReplica keeps this server's copies of the records of the eventual
// database. A copy changes in two ways: another server sends a record, or this
// server makes a new version. (HintedHandoff and Removal delete copies.)
//
// The server has copies of keys that it does not own when it was a fallback for
// an owner.
// Thread-compatible.
#ifndef LISSOM_SRC_CLUSTER_EVENTUAL_VERSION_REPLICA_H_
#define LISSOM_SRC_CLUSTER_EVENTUAL_VERSION_REPLICA_H_

#include <functional>
#include <optional>
#include <string_view>

#include "absl/status/statusor.h"
#include "src/cluster/calls/turn.h"
#include "src/cluster/record/new_version.h"
#include "src/cluster/store/store.h"
#include "src/cluster/wire/message.h"

namespace lissom::cluster {

class VersionReplica {
 public:
  // Is told the key of each record that was stored.
  using OnStored = std::function<void(PartitionNumber, std::string_view key)>;

  // `store` and `turn` outlive it.
  VersionReplica(Store& store, OnStored on_stored, const Turn& turn);

  // The answer, which may leave after the turn was committed; nullopt: the
  // store failed, or this server leaves the cluster and does not own the
  // partition. The request counts as lost then.
  std::optional<Merged> Take(PartitionNumber partition,
                             const MergeRequest& request);

  // Whether the copy takes that write into account. False: or the store failed.
  bool Knows(std::string_view key, const EventId& event);
  // The copy; without versions: or the store failed.
  VersionedRecord CopyOf(std::string_view key);

  struct NewVersion {
    std::string_view key;
    // What the writer has seen; nullopt: all that the copy has.
    const std::optional<Context>& seen;
    VersionedRecord reported;  // By other servers. The copy takes it first.
    Version version;
  };
  struct Written {
    VersionedRecord record;       // To be sent to the owners.
    Context context;              // See NewVersion.
    bool replaces_value = false;  // Not only tombstones and expired values.
  };
  // Errors: those of MakeVersion, and of the store. kUnavailable: or this
  // server leaves, and does not own the partition. The copy has not changed
  // then.
  absl::StatusOr<Written> Write(PartitionNumber partition, NewVersion write);

 private:
  bool MayStore(PartitionNumber partition) const {
    return !turn_.IsLeaving() ||
           turn_.partition(partition).IsOwner(actors_.server);
  }

  Store& store_;
  const OnStored on_stored_;
  const Turn& turn_;
  const Actors actors_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_EVENTUAL_VERSION_REPLICA_H_
