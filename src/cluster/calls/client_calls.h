// ClientCalls are the calls of the clients of this server, until they are
// answered. Any server takes any call:
//
//   GET        asks all owners; what a majority holds under one stamp is the
//              answer (rule B3). If they do not agree, the leader settles it.
//   the rest   goes to the leader, wherever that is.
//
// A call on the eventual database goes to its coordinator: VersionCalls of this
// server, or of another one.
//
// Rule S6: a write that was handed to one server is never handed to a second
// one, unless the first said that it did nothing. Otherwise it could happen
// twice. If no answer comes, nobody knows, and the client is told so.
// Thread-compatible.
#ifndef LISSOM_SRC_CLUSTER_CALLS_CLIENT_CALLS_H_
#define LISSOM_SRC_CLUSTER_CALLS_CLIENT_CALLS_H_

#include <functional>
#include <map>

#include "src/cluster/calls/quorum_calls.h"
#include "src/cluster/calls/turn.h"
#include "src/cluster/wire/message.h"

namespace lissom::cluster {

// Where a call is to go.
struct Destination {
  ServerNumber server = 0;
  Ballot highest;  // Of the partition, as far as this server knows.
  // The leader of that ballot, if `server` is to replace it because it is
  // silent.
  ServerNumber instead_of = 0;
};

class ClientCalls {
 public:
  using FindLeader = std::function<Destination(PartitionNumber)>;
  // Who is to have a call on the eventual database that other servers have
  // refused so many times.
  using FindCoordinator =
      std::function<Destination(PartitionNumber, const Command&, int refusals)>;

  ClientCalls(QuorumCalls& quorum_calls, Turn& turn, FindLeader find_leader,
              FindCoordinator find_coordinator)
      : quorum_calls_(quorum_calls),
        turn_(turn),
        find_leader_(std::move(find_leader)),
        find_coordinator_(std::move(find_coordinator)) {}

  // Answers the client's `id`, at the latest when its timeout ends.
  // kInvalidArgument in the answer: of CheckSize or CheckEventual, or the
  // context is wrong.
  void Begin(PartitionNumber partition, CallId id, const ClientCall& request);

  // What the server says that a call was handed to. Other ids are ignored.
  void TakeAnswer(CallId forwarded_as, const ClientAnswer& answer);
  void TakeRefusal(CallId forwarded_as);

  // No answer will come from `server` to what it was handed before `first`.
  void LoseServer(ServerNumber server, CallId first);

 private:
  struct Call {
    PartitionNumber partition = 0;
    Command command;
    Time deadline;
    Timers::Id expiry;
    CallId read;              // The question to all owners.
    CallId forwarded_as;      // To the leader: a new id each time.
    ServerNumber leader = 0;  // Whom it was handed to.
    bool away = false;        // Forwarded on, and not refused since.
    int refusals = 0;
  };
  using Calls = std::map<CallId, Call>;  // By the client's id.

  void AskOwners(CallId id);
  bool TakeRead(CallId id, const QuorumAnswers& answers);
  void Forward(CallId id);
  Destination FindServer(const Call& call) const;
  void TrySilentServer(ServerNumber server, const Call& call);
  void Expire(CallId id);
  // Whether a call that is away may be handed to another server.
  bool MayRepeat(const Call& call) const;
  void Finish(Calls::iterator it, absl::StatusOr<Reply> reply);
  // Takes the entry of forwarded_ away. calls_.end(): nobody waits for that
  // answer.
  Calls::iterator TakeForwarded(CallId forwarded_as);

  QuorumCalls& quorum_calls_;
  Turn& turn_;
  const FindLeader find_leader_;
  const FindCoordinator find_coordinator_;
  Calls calls_;
  std::map<CallId, CallId> forwarded_;  // From forwarded_as to the client's id.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_CALLS_CLIENT_CALLS_H_
