// Relay forwards calls for a server that cannot reach the leader itself.
//
//   client --> its server --> relay --> leader
//
// Rule S7: a relay sends a call once, to the server that the call names, and
// that server never relays it again. The relay says that nothing was done only
// if it has not sent the call, or if the leader has said so. So rule S6 holds
// for the whole way.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_RELAY_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_RELAY_H_

#include <map>

#include "src/distributed/cluster/calls/turn.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

class Relay {
 public:
  explicit Relay(Turn& turn) : turn_(turn) {}

  // Sends the call `name` of server `from` to `request.relay_to`, or refuses it
  // if that server is silent. Requires: the call is no duplicate.
  void Forward(ServerNumber from, CallId name, PartitionNumber partition,
               ClientCall request);

  // Passes the leader's ClientAnswer or Refused back. Ignores unknown ids.
  void PassBack(CallId forwarded_as, const Body& answer);

  // See ClientCalls::LoseServer.
  void LoseServer(ServerNumber server, CallId first);

  bool idle() const { return calls_.empty(); }

 private:
  struct RelayedCall {
    ServerNumber from = 0;
    CallId name = {};  // The id by which `from` knows the call.
    PartitionNumber partition = 0;
    ServerNumber leader = 0;
    bool only_reads = false;
    Timers::Id expiry = {};
  };

  // Ends a call whose answer will not come.
  void Abandon(CallId forwarded_as);

  Turn& turn_;
  std::map<CallId, RelayedCall> calls_;  // By the ids that the leaders know.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_RELAY_H_
