// HintedHandoff sends foreign records to their owners. A foreign record is a
// record of the eventual database in a partition that this server does not own.
// The server has accepted it as a fallback.
//
// One second after a foreign record was stored, a round begins: it sends the
// records of that partition to all owners, one record at a time. When a
// majority of the owners has stored a record, this server deletes it. If the
// owners do not answer, or the record has changed meanwhile, another round
// follows.
//
// Removal looks for foreign records after a start and after a map change.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_EVENTUAL_HINTED_HANDOFF_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_EVENTUAL_HINTED_HANDOFF_H_

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "src/distributed/cluster/calls/turn.h"
#include "src/distributed/cluster/eventual/copy_calls.h"
#include "src/distributed/cluster/store/store.h"

namespace lissom::cluster {

class HintedHandoff {
 public:
  // The arguments must outlive this object.
  HintedHandoff(Store& store, CopyCalls& calls, Turn& turn)
      : store_(store), calls_(calls), turn_(turn) {}

  // Notes that the store may have foreign records of the partition. Does
  // nothing if this server owns the partition.
  void Notice(PartitionNumber partition);
  // The map has changed. This server may own some of the partitions now.
  void Adopt();
  // Whether no foreign records are known.
  bool idle() const { return rounds_.empty(); }

 private:
  struct Round {
    std::optional<std::string> key = std::nullopt;  // The last key sent.
    size_t bytes = 0;                               // The size of its record.
    std::optional<CallId> asked = std::nullopt;     // Set while in flight.
    Time begin = absl::ZeroDuration();
    // When a record was last stored, or could not be handed off. If this is not
    // before `begin`, another round follows.
    Time changed = absl::ZeroDuration();
  };
  using Rounds = std::map<PartitionNumber, Round>;

  absl::StatusOr<std::optional<std::string>> NextKey(
      PartitionNumber partition, const std::optional<std::string>& after);
  void BeginLater(PartitionNumber partition);
  void BeginRounds();
  bool CanBegin(PartitionNumber partition);
  // Sends the next record, or ends the round.
  void GoOn(Rounds::iterator it);
  // Returns false if no record is left.
  absl::StatusOr<bool> SendNext(Rounds::iterator it);
  void Delete(Rounds::iterator it, const VectorClock& sent);
  void End(Rounds::iterator it);

  Store& store_;
  CopyCalls& calls_;
  Turn& turn_;
  Rounds rounds_;  // One for each partition that has foreign records.
  std::deque<PartitionNumber> due_;
  size_t running_ = 0;  // Rounds that have begun.
  size_t bytes_ = 0;    // The size of the records in flight.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_EVENTUAL_HINTED_HANDOFF_H_
