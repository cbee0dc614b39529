// Forwarder takes the place of a Worker while the server's database refuses
// writes. It forwards the calls of clients to other owners, and refuses those
// of other servers. It stores nothing and counts no answers, so it is safe
// under a map that has become old (rule S1).
//
// All its messages have the epoch 0, which no map has. The others then treat
// this server as silent, and take its partitions over. Rule S6 holds as in
// ClientCalls.
//
// When the database accepts writes again, the driver calls Close, steps on
// until done(), and gives the next worker the calls and links that are left.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_WORKER_FORWARDER_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_WORKER_FORWARDER_H_

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <span>
#include <utility>
#include <vector>

#include "src/distributed/cluster/calls/peers.h"
#include "src/distributed/cluster/calls/timers.h"
#include "src/distributed/cluster/calls/turn.h"
#include "src/distributed/cluster/wire/message.h"
#include "src/distributed/cluster/worker/link_changes.h"

namespace lissom::cluster {

class Forwarder {
 public:
  // The ids of its calls follow `last_call`, whose start is from Numbers. The
  // server is opening all its links anew, and the forwarder waits for that.
  Forwarder(ServerNumber self, std::shared_ptr<const Map> map,
            CallId last_call);

  // As those of Worker. There is nothing to commit.
  void Step(Time now, std::span<const Event> events, const LinkChanges& links,
            Output* output);
  void Adopt(std::shared_ptr<const Map> map) { map_ = std::move(map); }
  Time NextTimer() const { return timers_.Next(); }

  // Forwards no more calls. Those in flight get a second to end.
  void Close(Time now);
  bool done() const { return is_closed_ && forwarded_.empty(); }
  // The calls that no server has run, as events for the next worker.
  std::vector<Event> CallsLeft(Time now) const;

 private:
  struct ForwardedCall {
    PartitionNumber partition = 0;
    Call call;
    Time sent;  // When it was last forwarded.
    Time deadline;
    Timers::Id expiry;
    CallId forwarded_as;
    ServerNumber server = 0;  // That has it. 0: none has.
    size_t refusals = 0;
  };
  using Calls = std::map<CallId, ForwardedCall>;  // By the client's id.

  void Begin(const Message& message, const ClientCall& request);
  void Take(const Event& event);
  void Forward(CallId id);
  void RetryAfter(absl::Duration wait, Calls::iterator it);
  // The servers that may run the call, the most likely one first.
  std::vector<ServerNumber> ServersFor(const ForwardedCall& pending) const;
  void Send(ServerNumber to, const ForwardedCall& pending, CallId as,
            ClientCall request);
  // The server that has the call will not answer.
  void GiveUp(CallId id);
  void Finish(Calls::iterator it, absl::StatusOr<Reply> reply);

  const ServerNumber self_;
  std::shared_ptr<const Map> map_;
  CallId last_call_;
  Time now_;
  Output* output_ = nullptr;  // Of the present step.
  Timers timers_;
  Peers peers_;
  bool is_closed_ = false;
  Calls calls_;
  std::map<CallId, CallId> forwarded_;  // From forwarded_as to the client's id.
  std::map<PartitionNumber, Ballot> highest_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_WORKER_FORWARDER_H_
