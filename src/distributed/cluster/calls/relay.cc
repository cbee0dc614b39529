#include "src/distributed/cluster/calls/relay.h"

#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "src/distributed/cluster/wire/call_errors.h"

namespace lissom::cluster {

void Relay::Forward(ServerNumber from, CallId name, PartitionNumber partition,
                    ClientCall request) {
  const ServerNumber leader = std::exchange(request.relay_to, 0);
  if (leader == turn_.options.self || turn_.map->Find(leader) == nullptr ||
      turn_.IsSilent(leader, partition)) {
    return turn_.Answer(from, partition, name, Refused());
  }
  const CallId id = turn_.NextCall();
  calls_[id] = {.from = from,
                .name = name,
                .partition = partition,
                .leader = leader,
                .only_reads = request.call.only_reads(),
                .expiry = turn_.timers.At(turn_.now + request.timeout,
                                          [this, id] { Abandon(id); })};
  request.timeout = request.timeout * 7 / 8;  // As in ClientCalls::Forward.
  turn_.Request(leader, partition, id, std::move(request));
}

void Relay::PassBack(CallId forwarded_as, const Body& answer) {
  const auto it = calls_.find(forwarded_as);
  if (it == calls_.end()) return;
  const RelayedCall& call = it->second;
  turn_.timers.Cancel(call.expiry);
  turn_.Answer(call.from, call.partition, call.name, answer);
  calls_.erase(it);
}

void Relay::LoseServer(ServerNumber server, CallId first) {
  std::vector<CallId> lost;
  for (const auto& [id, call] : calls_) {
    if (call.leader == server && id < first) lost.push_back(id);
  }
  for (const CallId& id : lost) Abandon(id);
}

// Rule S7: only a read may be sent again.
void Relay::Abandon(CallId forwarded_as) {
  if (calls_.at(forwarded_as).only_reads ||
      turn_.options.left_out == Rule::kS7) {
    return PassBack(forwarded_as, Refused());
  }
  PassBack(forwarded_as,
           ClientAnswer{MaybeWritten(
               "the server that has the call does not answer its relay")});
}

}  // namespace lissom::cluster
