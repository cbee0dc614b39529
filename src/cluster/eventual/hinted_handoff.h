// HintedHandoff brings foreign records to their owners: records of the eventual
// database in partitions that this server does not own. It has taken them as a
// fallback. (Others call this hinted handoff.)
//
//   A second after a foreign record was stored, the records of its partition go
//   to all owners, one after the other. When a majority of the owners has
//   stored one, it is deleted here. If the owners do not answer, or the record
//   has changed meanwhile, there is another round.
//
// Removal looks for foreign records after a start, and after a change of the
// map.
// Thread-compatible.
#ifndef LISSOM_SRC_CLUSTER_EVENTUAL_HINTED_HANDOFF_H_
#define LISSOM_SRC_CLUSTER_EVENTUAL_HINTED_HANDOFF_H_

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "src/cluster/calls/turn.h"
#include "src/cluster/eventual/copy_calls.h"
#include "src/cluster/store/store.h"

namespace lissom::cluster {

class HintedHandoff {
 public:
  // All of them outlive it.
  HintedHandoff(Store& store, CopyCalls& calls, Turn& turn)
      : store_(store), calls_(calls), turn_(turn) {}

  // The store may have foreign records of the partition. Nothing happens if
  // this server owns it.
  void Notice(PartitionNumber partition);
  // The map has changed. This server may own some of the partitions now.
  void Adopt();
  // Whether there are no foreign records that it knows of.
  bool idle() const { return rounds_.empty(); }

 private:
  struct Round {
    std::optional<std::string> key = std::nullopt;  // The one that was sent.
    size_t bytes = 0;                               // Of its record.
    std::optional<CallId> asked = std::nullopt;     // While it is under way.
    Time begin = absl::ZeroDuration();
    // When a record was last stored, or could not be handed over. If that was
    // not before the begin, there is another round.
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
  absl::StatusOr<bool> SendNext(Rounds::iterator it);  // False: there is none.
  void Delete(Rounds::iterator it, const VectorClock& sent);
  void End(Rounds::iterator it);

  Store& store_;
  CopyCalls& calls_;
  Turn& turn_;
  Rounds rounds_;  // Of the partitions that have foreign records.
  std::deque<PartitionNumber> due_;
  size_t running_ = 0;  // Rounds that have begun.
  size_t bytes_ = 0;    // Of the records that are under way.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_EVENTUAL_HINTED_HANDOFF_H_
