// Removal deletes the records of partitions that this server does not own any
// more. Strong records go at once: their new owner has got them (rule S4). Of
// the eventual database, it deletes those that the new owner has read here and
// that have not changed since. The others are foreign records, which
// HintedHandoff brings to the owners.
//
// After a start it looks for such partitions in the store.
// Thread-compatible.
#ifndef LISSOM_SRC_CLUSTER_REBALANCE_REMOVAL_H_
#define LISSOM_SRC_CLUSTER_REBALANCE_REMOVAL_H_

#include <cstddef>
#include <deque>
#include <optional>
#include <string>
#include <string_view>

#include "absl/container/flat_hash_map.h"
#include "absl/container/flat_hash_set.h"
#include "src/cluster/calls/turn.h"
#include "src/cluster/eventual/hinted_handoff.h"
#include "src/cluster/store/store.h"

namespace lissom::cluster {

class Removal {
 public:
  // All of them outlive it. Cost: a seek in the store for each partition of the
  // worker that this server does not own.
  Removal(Store& store, HintedHandoff& hinted_handoff, Turn& turn);

  // The map has changed.
  void Adopt(const Map& before);
  // `to` reads this server's copy of the partition, and gets it if it is the
  // next server of the replica.
  void Give(PartitionNumber partition, ServerNumber to);
  bool idle() const { return jobs_.empty(); }
  // A record of the eventual database was stored.
  void Notice(PartitionNumber partition, std::string_view key);

 private:
  // What has changed since the next owner has begun to read the partition.
  struct Given {
    ServerNumber to = 0;
    absl::flat_hash_set<std::string> changed = {};
    size_t bytes = 0;
    bool is_full = false;  // More has changed. So all records are handed over.

    void Add(std::string_view key);
  };
  struct Job {
    PartitionNumber partition = 0;
    std::optional<Given> given = std::nullopt;
    std::string next = {};  // Stored key from which it goes on.

    bool MayDelete(std::string_view stored_key) const;
  };

  void Add(Job job);
  void RemoveLater(absl::Duration wait);
  void RemoveMore();
  // False: this was the last piece.
  absl::StatusOr<bool> RemovePiece(Job* job);

  Store& store_;
  HintedHandoff& hinted_handoff_;
  Turn& turn_;
  absl::flat_hash_map<PartitionNumber, Given> given_;
  std::deque<Job> jobs_;   // The first one is being worked on.
  bool is_timed_ = false;  // There is a timer for RemoveMore.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_REBALANCE_REMOVAL_H_
