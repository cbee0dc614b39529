// Worker is everything that a server does for some of its partitions: it owns
// them as a replica, may be their leader, and takes the calls of clients on
// them. On the eventual database it may also stand in for owners.
//
// It is a machine without threads, time or randomness of its own. The server
// calls it from a thread, the simulator from a loop, both like this:
//
//   worker.Step(now, events, links, &output);
//   send(output.requests);
//   if (store.Commit().ok()) {
//     send(output.answers);
//   } else {
//     ...  // Begin again with a new Store and a new Worker.
//   }
//
// Requests may leave before the commit, because a restart begins with a new
// start number, and so with new ballots.
//
// The transport keeps the order of the messages from one worker to another. It
// may lose messages, and deliver them late or twice, but never to a later
// worker than the one they were sent to: neither after a restart of the process
// nor after a failed commit. The later worker would not know which calls the
// earlier one has taken, and would do them again.
//
// Rules S1 and S2: it neither acts on a message of an earlier epoch nor counts
// it, except for calls of clients and their results, which are right under any
// map. Messages of a later epoch wait until this server has the map. It drops
// messages that cannot be true. A client's call must come to the partition of
// its key.
// Threads: thread-compatible.
#ifndef LISSOM_SRC_CLUSTER_WORKER_WORKER_H_
#define LISSOM_SRC_CLUSTER_WORKER_WORKER_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "src/cluster/calls/client_calls.h"
#include "src/cluster/calls/quorum_calls.h"
#include "src/cluster/calls/turn.h"
#include "src/cluster/calls/worker_options.h"
#include "src/cluster/eventual/copy_calls.h"
#include "src/cluster/eventual/hinted_handoff.h"
#include "src/cluster/eventual/version_calls.h"
#include "src/cluster/eventual/version_replica.h"
#include "src/cluster/rebalance/removal.h"
#include "src/cluster/rebalance/transfer.h"
#include "src/cluster/repair/anti_entropy.h"
#include "src/cluster/store/store.h"
#include "src/cluster/strong/leader.h"
#include "src/cluster/strong/strong_replica.h"
#include "src/cluster/wire/message.h"
#include "src/cluster/worker/link_changes.h"

namespace lissom::cluster {

class Worker {
 public:
  // `seed` is for waits of random length. `store` outlives the worker.
  Worker(Store& store, WorkerOptions options, uint64_t seed);
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  // Takes what has happened since the last step, and runs the timers that are
  // due. `now` never goes back. Adds to `output`.
  //
  // When a link breaks, what was sent on it in earlier steps may be lost. So a
  // call does not have to wait until the other server is silent for long.
  void Step(Time now, std::span<const Event> events, const LinkChanges& links,
            Output* output);

  // The server has stored this map, and acts under it from the next step on,
  // which should come soon (rule S1).
  void Adopt(std::shared_ptr<const Map> map) { next_map_ = std::move(map); }

  // The event for a later step of server `self` if `request` could not leave.
  // nullopt: none is needed.
  static std::optional<Event> EventOfUnsent(ServerNumber self,
                                            const Message& request);

  // What a server answers that has no worker at the moment, because its
  // database refuses writes: it did nothing with this call. Until it is heard
  // again, who gets the answer treats it as silent, and asks others instead.
  static Message RefusalWithoutWorker(const Message& call);

  // Step again then, with no events if there are none.
  Time NextTimer() const { return turn_.timers.Next(); }

 private:
  // Whether this server owns none of the worker's partitions, and has no
  // records of them.
  bool IsEmpty() const;
  void TakeMap();
  void Take(const Event& event);
  // Whether the worker may take the message now. It keeps it if the server does
  // not have its map yet.
  bool IsOfThisMap(const Event& event);
  void TakeLocal();
  // To the servers that `before` has not. Null: to all.
  void AwaitLinks(const Map* before);
  void TakeLinks(const LinkChanges& links, CallId first_call);
  // Lets answers to servers without a link wait for one.
  void HoldAnswers();
  template <typename Request>
  void ServeOwner(const Event& event, const Request& request);
  void WantAsLeader(PartitionNumber partition);
  void TakeList(const Event& event, const List& list);
  bool IsNewCall(const Event& event);
  void RefuseEarlyCalls(const Event& last);
  void TakeForwardedCall(const Event& event, const ClientCall& request);

  // Who is to have the calls on a partition.
  Destination FindLeader(PartitionNumber partition);
  bool ShouldLead(PartitionNumber partition, const ClientCall& request);
  Leader& LeaderOf(PartitionNumber partition);

  // The highest ballot known, whose server is the leader as far as we know.
  const Ballot& Highest(PartitionNumber partition);
  void Learn(PartitionNumber partition, const Ballot& ballot);

  Turn turn_;
  Store& store_;
  StrongReplica replica_;
  QuorumCalls quorum_calls_;
  CopyCalls copy_calls_;
  HintedHandoff hinted_handoff_;
  Removal removal_;
  VersionReplica version_replica_;
  VersionCalls version_calls_;
  ClientCalls client_calls_;
  // In order, so that the simulator can repeat what they do.
  absl::btree_map<PartitionNumber, std::unique_ptr<Leader>> leaders_;
  absl::flat_hash_map<PartitionNumber, Ballot> highest_;
  AntiEntropy anti_entropy_;
  Transfer transfer_;
  // The last call on each partition that each server handed on. An older one is
  // a copy. Only calls on one partition can be compared: the sender may have
  // more workers than this server, and their call ids have no common order.
  absl::flat_hash_map<std::pair<ServerNumber, PartitionNumber>, CallId>
      last_forwarded_;
  std::shared_ptr<const Map> next_map_;  // Null: there is none.
  struct EarlyEvent {
    Time since;
    Event event;
  };
  std::vector<EarlyEvent> early_events_;  // They wait for the next map.
  size_t early_bytes_ = 0;
  struct HeldAnswer {
    Time since;
    Outgoing answer;
  };
  std::vector<HeldAnswer> held_answers_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_WORKER_WORKER_H_
