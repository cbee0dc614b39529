// ClientCalls tracks the calls of this server's clients until they are
// answered. Any server accepts any call:
//
//   kGet, kRead  ask all owners, and run on a record that a majority has under
//                one stamp (rule B3). If they disagree, the leader does a read
//                repair. With any_replica they ask one owner.
//   the rest     is forwarded to the leader.
//
// Rule E1: a read of a value that has expired by this server's clock is
// forwarded, too. The next reader's clock may be behind.
//
// A call on the eventual database goes to its coordinator: VersionCalls of this
// server, or of another one.
//
// Rule S6: a write that was forwarded to one server is never forwarded to a
// second one, unless the first said that it did nothing. Otherwise the write
// could happen twice. If no answer comes, the client is told that the outcome
// is unknown.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_CLIENT_CALLS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_CLIENT_CALLS_H_

#include <functional>
#include <map>
#include <set>
#include <utility>

#include "src/distributed/cluster/calls/leader_watch.h"
#include "src/distributed/cluster/calls/quorum_calls.h"
#include "src/distributed/cluster/calls/turn.h"
#include "src/distributed/cluster/store/store.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

// Where a call is to go.
struct Destination {
  ServerNumber server = 0;
  Ballot highest;  // The partition's highest ballot that this server knows.
  // The leader of that ballot, if `server` is to replace it because it is
  // silent.
  ServerNumber instead_of = 0;
  ServerNumber relay_to = 0;  // The leader, if `server` is only a relay.
};

class ClientCalls {
 public:
  using FindLeader = std::function<Destination(PartitionNumber)>;
  // Chooses the coordinator of a call on the eventual database that other
  // servers have refused `refusals` times.
  using FindCoordinator =
      std::function<Destination(PartitionNumber, const Call&, int refusals)>;

  ClientCalls(Store& store, QuorumCalls& quorum_calls, Turn& turn,
              FindLeader find_leader, FindCoordinator find_coordinator)
      : store_(store),
        quorum_calls_(quorum_calls),
        turn_(turn),
        find_leader_(std::move(find_leader)),
        find_coordinator_(std::move(find_coordinator)) {}

  // Answers the client's call `id`, at the latest when it times out. The answer
  // is an error if CheckForm fails, or if the context is wrong.
  void Begin(PartitionNumber partition, CallId id, const ClientCall& request);

  // These take the response to a forwarded call. Unknown ids are ignored.
  void TakeAnswer(CallId forwarded_as, const ClientAnswer& answer);
  void TakeFound(CallId asked_as, const StrongRecord& record);  // any_replica.
  // Returns the leader if the call was sent through a relay, and otherwise 0.
  ServerNumber RelayedTo(CallId forwarded_as) const;
  void TakeRefusal(CallId forwarded_as);

  // There is news about the partition's servers, so the calls that wait for one
  // look again.
  void Resume(PartitionNumber partition);
  bool idle() const { return calls_.empty(); }

  // `server` will not answer the calls that were forwarded to it before
  // `first`.
  void LoseServer(ServerNumber server, CallId first);

 private:
  struct PendingCall {
    PartitionNumber partition = 0;
    Call call;
    Time sent;  // When it was last forwarded.
    Time deadline;
    Timers::Id expiry;
    CallId read;              // The read request to all owners.
    CallId forwarded_as;      // A new id each time it is forwarded.
    ServerNumber leader = 0;  // The server that it was forwarded to.
    bool away = false;        // It was forwarded and not refused since.
    bool is_watched = false;  // By watch_, while it is away.
    bool was_held = false;
    ServerNumber relay_to = 0;
    int refusals = 0;
    Timers::Id retry;  // Set while it is in waiting_.
  };
  using Calls = std::map<CallId, PendingCall>;  // By the client's id.

  void AwaitTime(CallId id, Time begin);
  void AskOwners(CallId id);
  bool TakeRead(CallId id, const QuorumAnswers& answers);
  void AskOneReplica(CallId id);
  // Returns 0 if all replicas are silent or slow.
  ServerNumber NearestReplica(PartitionNumber partition) const;
  void RunRead(Calls::iterator it, const StrongRecord& record);
  void Forward(CallId id);
  void EndWatch(PendingCall& pending);
  void Postpone(Calls::iterator it);
  // Forwards the call at `when`, unless it was answered or forwarded by then.
  void ForwardAt(Time when, CallId id);
  Destination FindServer(const PendingCall& pending) const;
  void TrySilentServer(ServerNumber server, const PendingCall& pending);
  void Expire(CallId id);
  // Whether a forwarded call may be sent to another server as well.
  bool MayRepeat(const PendingCall& pending) const;
  void Finish(Calls::iterator it, absl::StatusOr<Reply> reply);
  // Removes the entry from forwarded_ and returns its call, or calls_.end() if
  // no call waits for that answer.
  Calls::iterator TakeForwarded(CallId forwarded_as);

  Store& store_;
  QuorumCalls& quorum_calls_;
  Turn& turn_;
  const FindLeader find_leader_;
  const FindCoordinator find_coordinator_;
  LeaderWatch watch_{turn_, [this](CallId id) { Forward(id); }};
  Calls calls_;
  std::map<CallId, CallId> forwarded_;  // From forwarded_as to the client's id.
  // The calls that no server can take at present.
  std::set<std::pair<PartitionNumber, CallId>> waiting_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_CLIENT_CALLS_H_
