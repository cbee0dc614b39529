// LeaderWatch watches the leaders that owe answers to forwarded writes. Such a
// write cannot be taken back (rule S6), so it waits for a leader that pauses.
//
// - If no answer comes, it probes the leader. So that counts as silent before
//   the next writes are sent to it, too.
// - All clients of a hot key wait at once, and none is left whose call would
//   make another server lead. So when many writes are away, it holds one back
//   until the next answer, or until the leader is silent.
//
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_LEADER_WATCH_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_LEADER_WATCH_H_

#include <cstddef>
#include <functional>
#include <optional>
#include <utility>

#include "absl/container/flat_hash_map.h"
#include "src/distributed/cluster/calls/turn.h"

namespace lissom::cluster {

class LeaderWatch {
 public:
  // `release` forwards a write that was held back, unless that has ended.
  LeaderWatch(Turn& turn, std::function<void(CallId)> release)
      : turn_(turn), release_(std::move(release)) {}

  // Returns true if the write must wait for `release`.
  bool HoldsBack(PartitionNumber partition, ServerNumber leader, CallId id);
  // One NoteEnded follows each NoteSent.
  void NoteSent(PartitionNumber partition, ServerNumber leader);
  void NoteEnded(PartitionNumber partition, ServerNumber leader);

 private:
  using Key = std::pair<PartitionNumber, ServerNumber>;
  struct Writes {
    size_t away = 0;
    int quiet_looks = 0;  // Since one has ended.
    std::optional<CallId> held;
  };

  void LookLater(Key key);
  void Look(Key key);
  void Release(Writes& writes);  // It may move the entries of writes_.

  Turn& turn_;
  const std::function<void(CallId)> release_;
  absl::flat_hash_map<Key, Writes> writes_;  // Each has a timer.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_LEADER_WATCH_H_
