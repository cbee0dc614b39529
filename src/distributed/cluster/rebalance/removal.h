// Removal deletes the records of partitions that this server no longer owns. It
// deletes strong records at once, because their new owner has them (rule S4).
// It deletes a record of the eventual database only if the new owner has read
// it from this server and it has not changed since. The remaining records are
// foreign records, which HintedHandoff sends to the owners.
//
// After a start, Removal searches the store for such partitions.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_REBALANCE_REMOVAL_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_REBALANCE_REMOVAL_H_

#include <cstddef>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "src/distributed/cluster/calls/turn.h"
#include "src/distributed/cluster/eventual/hinted_handoff.h"
#include "src/distributed/cluster/store/store.h"

namespace lissom::cluster {

class Removal {
 public:
  // The arguments must outlive this object. Cost: a seek in the store for each
  // partition of the worker that this server does not own.
  Removal(Store& store, HintedHandoff& hinted_handoff, Turn& turn);

  // The map has changed.
  void Adopt(const Map& before);
  // Notes that `to` is reading this server's copy of the partition. Does
  // nothing unless this server's replica is moving to `to`.
  void Give(PartitionNumber partition, ServerNumber to);
  bool idle() const { return jobs_.empty(); }
  // A record of the eventual database was stored.
  void Notice(PartitionNumber partition, std::string_view key);

 private:
  // The keys that have changed since the next owner began to read the
  // partition.
  struct Given {
    ServerNumber to = 0;
    absl::flat_hash_set<std::string> changed = {};
    size_t bytes = 0;
    bool is_full = false;  // Too many changes: all records are handed off.

    void Add(std::string_view key);
  };
  struct Job {
    PartitionNumber partition = 0;
    std::optional<Given> given = std::nullopt;
    std::string next = {};  // The stored key at which the job continues.

    bool MayDelete(std::string_view stored_key) const;
  };

  void Add(Job job);
  void RemoveLater(absl::Duration wait);
  void RemoveMore();
  // Returns false after the last piece.
  absl::StatusOr<bool> RemovePiece(Job* job);

  Store& store_;
  HintedHandoff& hinted_handoff_;
  Turn& turn_;
  absl::flat_hash_map<PartitionNumber, Given> given_;
  std::deque<Job> jobs_;   // The first one is being worked on.
  bool is_timed_ = false;  // There is a timer for RemoveMore.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_REBALANCE_REMOVAL_H_
