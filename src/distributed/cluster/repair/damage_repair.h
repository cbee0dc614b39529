// DamageRepair gets new copies of the records that the store has found damaged.
// Until then the replica answers no read of them.
//
//   strong     It asks for anti-entropy, in which the leader reads a majority
//              of the others and writes the value again (StrongReplica, D1).
//   eventual   It reads a majority of the other owners and stores their merged
//              records.
//
// A record that a later version has written is not damaged, and is never
// replaced. DamageRepair also reads unreadable hash slots again, one at a time.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_REPAIR_DAMAGE_REPAIR_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_REPAIR_DAMAGE_REPAIR_H_

#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "src/distributed/cluster/calls/turn.h"
#include "src/distributed/cluster/eventual/copy_calls.h"
#include "src/distributed/cluster/store/store.h"

namespace lissom::cluster {

class DamageRepair {
 public:
  using WantExchange = std::function<void(PartitionNumber)>;

  // The references must outlive this object.
  DamageRepair(Store& store, CopyCalls& calls, Turn& turn, WantExchange want)
      : store_(store), calls_(calls), turn_(turn), want_(std::move(want)) {}

  // Call it at the end of each step.
  void Notice() {
    if (!is_timed_ &&
        (!store_.damaged().empty() || !store_.hashes().unreadable().empty())) {
      RepairLater();
    }
  }

 private:
  void RepairLater();
  void RepairRecords();
  void ReadOthers(PartitionNumber partition, const std::string& key);
  void RecountNextSlot();

  Store& store_;
  CopyCalls& calls_;
  Turn& turn_;
  const WantExchange want_;
  bool is_timed_ = false;
  std::vector<CallId> asked_;  // In the last round.
  std::string last_key_;       // The stored key that was looked at last.
  HashSlot last_slot_ = 0;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_REPAIR_DAMAGE_REPAIR_H_
