// LeaderRoutes chooses the server that gets a call on a strong key.
//
// A silent leader may have failed, or only the link to it. So this server asks
// the other owners, as witnesses, whether they hear the leader:
//
//   one of them hears it   calls go through that server (Relay)
//   none of them does      the first owner that answers takes the lead
//   not known yet          calls wait, and the witnesses are asked again
//
// So a server never takes the lead from a leader that the others hear, unless
// that has said that it is slow. Like Peers, this decides only whom to ask, and
// never makes an answer wrong.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_LEADER_ROUTES_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_LEADER_ROUTES_H_

#include <map>
#include <vector>

#include "src/distributed/cluster/calls/client_calls.h"
#include "src/distributed/cluster/calls/turn.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

class LeaderRoutes {
 public:
  explicit LeaderRoutes(Turn& turn) : turn_(turn) {}

  // Returns where a call for `leader` goes. If the result is a silent server,
  // the call must wait and ask again.
  Destination Find(PartitionNumber partition, ServerNumber leader,
                   const Ballot& highest);

  // Returns what this server, as a witness, knows about `leader`.
  Probed::Contact Witness(PartitionNumber partition, ServerNumber leader);
  // Takes the answer of a witness.
  void Take(PartitionNumber partition, ServerNumber witness,
            const Probed& answer);
  // A relay has not reached `leader`, so the witnesses must be asked again.
  void ForgetRelay(ServerNumber leader) { relays_.erase(leader); }

 private:
  struct Inquiry {
    ServerNumber leader = 0;
    Time asked = -absl::InfiniteDuration();
    // When each witness last said that the leader is silent.
    std::map<ServerNumber, Time> silent = {};
  };

  std::vector<ServerNumber> WitnessesOf(PartitionNumber partition,
                                        ServerNumber leader) const;
  // Returns true if all witnesses agree. Otherwise it asks them.
  bool IsSilentForAll(PartitionNumber partition, ServerNumber leader);

  Turn& turn_;
  std::map<ServerNumber, ServerNumber> relays_;  // By silent leader.
  std::map<PartitionNumber, Inquiry> inquiries_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_LEADER_ROUTES_H_
