// Worker does all the work of a server for some of its partitions. It stores
// their replicas, may be their leader, and serves the calls of clients on them.
// On the eventual database it may also be a fallback for owners.
//
// It is a state machine without threads, a clock or randomness of its own. The
// server calls it from a thread, and the simulator from a loop, like this:
//
//   worker.Step(now, events, links, &output);
//   send(output.requests);
//   if (store.Commit().ok()) {
//     send(output.answers);
//   } else {
//     ...  // Begin again with a new Store and a new Worker.
//   }
//
// Requests may be sent before the commit, because a restart begins with a new
// start number, and so with new ballots.
//
// The transport keeps the order of the messages from one worker to another. It
// may lose messages, and deliver them late or twice, but never to a later
// worker than the one they were sent to: neither after a restart of the process
// nor after a failed commit. The later worker would not know which calls the
// earlier one has taken, and would do them again.
//
// Rules S1 and S2: the worker ignores messages of an earlier epoch, except for
// calls of clients and their results, which are valid under any map. Messages
// of a later epoch wait until this server has the map. Implausible messages are
// dropped. A client's call must be addressed to the partition of its key.
// Threads: thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_WORKER_WORKER_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_WORKER_WORKER_H_

#include <algorithm>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/container/btree_map.h"
#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "src/distributed/cluster/calls/client_calls.h"
#include "src/distributed/cluster/calls/leader_routes.h"
#include "src/distributed/cluster/calls/quorum_calls.h"
#include "src/distributed/cluster/calls/relay.h"
#include "src/distributed/cluster/calls/turn.h"
#include "src/distributed/cluster/calls/waiting_puts.h"
#include "src/distributed/cluster/calls/worker_options.h"
#include "src/distributed/cluster/eventual/copy_calls.h"
#include "src/distributed/cluster/eventual/hinted_handoff.h"
#include "src/distributed/cluster/eventual/record_offers.h"
#include "src/distributed/cluster/eventual/version_calls.h"
#include "src/distributed/cluster/eventual/version_replica.h"
#include "src/distributed/cluster/keys/expirer.h"
#include "src/distributed/cluster/keys/key_pages.h"
#include "src/distributed/cluster/rebalance/removal.h"
#include "src/distributed/cluster/rebalance/transfer.h"
#include "src/distributed/cluster/repair/anti_entropy.h"
#include "src/distributed/cluster/repair/damage_repair.h"
#include "src/distributed/cluster/repair/replica_check.h"
#include "src/distributed/cluster/store/store.h"
#include "src/distributed/cluster/strong/leader.h"
#include "src/distributed/cluster/strong/single_server_tombstones.h"
#include "src/distributed/cluster/strong/strong_replica.h"
#include "src/distributed/cluster/strong/succession.h"
#include "src/distributed/cluster/sweep/sweep_ledger.h"
#include "src/distributed/cluster/sweep/sweeper.h"
#include "src/distributed/cluster/wire/message.h"
#include "src/distributed/cluster/worker/link_changes.h"
#include "src/distributed/cluster/worker/worker_health.h"

namespace lissom::cluster {

template <typename Type, typename... Types>
concept OneOf = (std::same_as<Type, Types> || ...);

class Worker {
 public:
  // `seed` is for waits of random length. `store` outlives the worker. `ledger`
  // gets the results of sweeps, unless it is null.
  Worker(Store& store, WorkerOptions options, uint64_t seed,
         std::shared_ptr<SweepLedger> ledger = nullptr);
  Worker(const Worker&) = delete;
  Worker& operator=(const Worker&) = delete;

  // Takes what has happened since the last step, and runs the timers that are
  // due. `now` never goes back. Adds to `output`.
  //
  // When a link breaks, what was sent on it in earlier steps may be lost.
  // `links` reports this, so a call need not wait for the other server to time
  // out.
  void Step(Time now, std::span<const Event> events, const LinkChanges& links,
            Output* output);

  // The first part of a Step, which follows before the commit: takes messages
  // from other servers. Requires: no map waits to be adopted.
  void TakeMessages(Time now, std::span<const Event> messages, Output* output);

  // Sets the time since 1970 by which keys expire, for the following steps.
  // nullopt: it is not known, and `doubt` may say what is.
  void SetWallClock(std::optional<uint64_t> ms,
                    const std::optional<TimeInDoubt>& doubt = std::nullopt) {
    turn_.doubt = ms.has_value() ? std::nullopt : doubt;
    if (!turn_.knows_time) turn_.learned_time = absl::InfiniteDuration();
    turn_.knows_time = ms.has_value();
    turn_.wall_ms =
        ms.value_or(turn_.AwaitsTime() ? 0 : turn_.unconfirmed().from_ms);
  }
  // These servers are too slow to lead, for the following steps.
  void SetSlowServers(ServerSet slow) { turn_.slow = std::move(slow); }
  // The same for those whose disks are full.
  void SetFullServers(ServerSet full, ServerSet compacting = {}) {
    turn_.compacting = std::move(compacting);
    turn_.full = std::move(full);
    if (!turn_.IsDiskFull()) turn_.stored_while_full = 0;
  }
  WaitingPuts& waiting_puts() { return waiting_puts_; }

  // The short path of a server that is alone: runs a strong call at once,
  // with one read of the store and without a message. It is called outside
  // Step, and the reply may leave after Store::Commit. Returns nullopt and does
  // nothing if the call needs the usual path: the server is not alone or has a
  // new map or lacks space, the call is a kFetch or kList or has a token, the
  // partition has no ballot yet, the key has calls or is reserved, or its
  // record is unreadable.
  std::optional<absl::StatusOr<Reply>> RunAlone(Time now,
                                                PartitionNumber partition,
                                                const Call& call);
  // The same for plain requests on one key, with one read and one write for all
  // that it runs. Returns their Reply::value, or nothing.
  std::vector<std::string> RunAlone(Time now, PartitionNumber partition,
                                    std::span<const Call* const> requests);
  // The size of the records that were stored since the last commit.
  size_t uncommitted_bytes() const { return store_.uncommitted_bytes(); }

  // The server has stored this map, and acts under it from the next step on,
  // which should come soon (rule S1).
  void Adopt(std::shared_ptr<const Map> map) { next_map_ = std::move(map); }

  // The server is about to stop. From the next step on the worker passes its
  // leads on and takes no new calls of other servers: see Output::has_retired.
  void Retire() { succession_.Retire(); }

  // Returns the event to pass to a later step of server `self` if `request`
  // could not be sent; nullopt if none is needed.
  static std::optional<Event> EventOfUnsent(ServerNumber self,
                                            const Message& request);

  // Returns the answer of a server that currently has no worker because its
  // database refuses writes. The answer says that the call was not run. Its
  // receiver asks other servers, and treats this one as silent until its next
  // message.
  static Message RefusalWithoutWorker(const Message& call);

  // `doubts` counts the events after which the server may lack writes, from 1
  // on. If it has risen, a ReplicaCheck begins soon after the next step.
  void CheckReplicas(uint64_t doubts) { doubts_ = doubts; }
  // It is true when the last step is committed.
  WorkerHealth health() const;

  // Returns when Step must be called again, even if there are no events. Ask
  // after the commit.
  Time NextTimer() const {
    return std::min(
        {turn_.timers.Next(), expirer_.NextTimer(), waiting_puts_.NextTimer()});
  }

 private:
  // Whether this server is about to leave, and the worker has neither records
  // nor calls.
  bool IsEmpty() const;
  // Whether this server is leaving and owns nothing, so that it may be gone at
  // any moment.
  bool IsAboutToLeave() const;
  bool HasCalls() const;
  // Returns null if the call cannot take the short path.
  Leader* SingleCopyLeaderOf(PartitionNumber partition, const Call& call);
  void TakeMap();
  void TellSweeperOpenWrites();
  void Take(const Event& event);
  // Whether the worker may handle the message now. If the server does not have
  // the message's map yet, the message is kept for later.
  bool IsOfThisMap(const Event& event);
  void TakeLocal();
  // Expects links to the servers that are not in `before`; to all if it is
  // null.
  void AwaitLinks(const Map* before);
  void TakeLinks(const LinkChanges& links, CallId first_call);
  // Lets answers to servers without a link wait for one.
  void HoldAnswers();
  template <typename Request>
  void ServeOwner(const Event& event, const Request& request);
  void WantAsLeader(PartitionNumber partition);
  bool IsNewCall(const Event& event);
  void RefuseEarlyCalls(const Event& last);
  void TakeForwardedCall(const Event& event, const ClientCall& request);
  void RunForwardedCall(const Event& event);
  void TakeClientCall(const Message& message, const ClientCall& request);
  void ReadRepair(PartitionNumber partition, Database database,
                  const std::string& key);

  // Take calls these with the body of `event`. Each kind of body needs one.
  void Handle(const Event& event, const ClientCall& request);
  void Handle(const Event& event, const ClientAnswer& answer);
  void Handle(const Event& event, const Done&);
  void Handle(const Event& event, const Found& found);
  void Handle(const Event& event, const MergeRequest& request);
  void Handle(const Event& event, const Merged& merged);
  void Handle(const Event& event, const Refused& refused);
  void Handle(const Event& event, const Finished& finished);
  void Handle(const Event& event, const Listed& listed);
  void Handle(const Event& event, const List& list);
  void Handle(const Event& event, const Probe& probe);
  void Handle(const Event& event, const Probed& probed);
  void Handle(const Event& event,
              const OneOf<Promise, Write, Read, Copy> auto& request) {
    ServeOwner(event, request);
  }
  void Handle(const Event& event, const SweepQuestion& question) {
    sweeper_.Take(event, question);
  }
  void Handle(const Event& event, const SweepAnswer& answer) {
    sweeper_.Take(event, answer);
    transfer_.TakeSweepTime(event.message.partition, event.from);
  }
  // These are for other parts of the server.
  void Handle(const Event&,
              const OneOf<Heartbeats, HealthCheck, SweepPoll, SweepReport,
                          BackupMessage, MapMessage, CaughtUp> auto&) {}

  // Returns the owner that leads the partition, or that substitutes for a
  // silent leader.
  Destination FindLeader(PartitionNumber partition);
  // Returns the server that should get the calls on a partition.
  Destination RouteCall(PartitionNumber partition);
  bool ShouldLead(ServerNumber from, PartitionNumber partition,
                  const ClientCall& request);
  Leader& LeaderOf(PartitionNumber partition);
  bool IsBusy(PartitionNumber partition) const;  // Its Leader has calls.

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
  LeaderRoutes routes_{turn_};
  Relay relay_{turn_};
  WaitingPuts waiting_puts_{store_, turn_, [this](const Event& event) {
                              RunForwardedCall(event);
                              TakeLocal();
                            }};
  Succession succession_{
      turn_,
      {.highest = [this](PartitionNumber p) { return Highest(p); },
       .learn = [this](PartitionNumber p, const Ballot& b) { Learn(p, b); },
       .is_busy = [this](PartitionNumber p) { return IsBusy(p); }}};
  SingleServerTombstones tombstones_{turn_};
  // The map is ordered, so that the simulator's runs are repeatable.
  absl::btree_map<PartitionNumber, std::unique_ptr<Leader>> leaders_;
  // By partition: what SingleCopyLeaderOf has found under the present map.
  std::vector<Leader*> single_copy_leaders_;
  absl::flat_hash_map<PartitionNumber, Ballot> highest_;
  AntiEntropy anti_entropy_;
  Transfer transfer_;
  Sweeper sweeper_;
  DamageRepair damage_repair_{
      store_, copy_calls_, turn_,
      [this](PartitionNumber partition) { anti_entropy_.Want(partition); }};
  ReplicaCheck replica_check_{
      store_, turn_,
      [this](PartitionNumber partition) { return Highest(partition); },
      [this](PartitionNumber partition) { anti_entropy_.Want(partition); }};
  KeyPages key_pages_{store_, turn_};
  RecordOffers offers_{copy_calls_, turn_};
  Expirer expirer_{Expirer::Parts{
      .store = store_,
      .turn = turn_,
      .succession = succession_,
      .route = [this](PartitionNumber p) { return RouteCall(p); },
      .leader_of = [this](PartitionNumber p) -> Leader& {
        return LeaderOf(p);
      }}};
  uint64_t doubts_ = 0;
  // The last call that each server forwarded on each partition. An older call
  // is a duplicate. Only calls on one partition can be compared: the sender may
  // have more workers than this server, and their call ids have no common
  // order. The same holds for its bypass, whose entries have `true`.
  absl::flat_hash_map<std::tuple<ServerNumber, PartitionNumber, bool>, CallId>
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

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_WORKER_WORKER_H_
