// KeyQueue has the calls on one key that wait at the leader, in the order of
// their arrival, and chooses those of the next group.
//
// A kFetch may *reserve* the key. All calls then wait until one comes with the
// token of that fetch, which goes first. So a client that reads, computes and
// writes makes progress on a hot key. A reservation decides only the order of
// calls: the condition of the write is checked all the same.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_STRONG_KEY_QUEUE_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_STRONG_KEY_QUEUE_H_

#include <string>
#include <utility>

#include "absl/time/time.h"
#include "src/distributed/cluster/strong/call_group.h"

namespace lissom::cluster {

class KeyQueue {
 public:
  // The leader ends a reservation after this time.
  static constexpr absl::Duration kMaxReservation = absl::Milliseconds(200);

  void Add(LeaderCall call);
  // Moves the first calls to the end of `group`, unless the key is reserved. At
  // most one of them reserves the key.
  void MoveNextGroup(LeaderCalls* group);
  LeaderCalls& calls() { return calls_; }

  void Reserve(std::string token) { token_ = std::move(token); }
  void EndReservation() { token_.clear(); }
  bool is_reserved() const { return !token_.empty(); }

 private:
  LeaderCalls calls_;
  std::string token_;  // Of the reservation. Empty: there is none.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_STRONG_KEY_QUEUE_H_
