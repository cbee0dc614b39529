#include "src/distributed/cluster/strong/leader_inquiry.h"

#include <algorithm>
#include <vector>

#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

bool NeedsLeaderInquiry(const Turn& turn, PartitionNumber partition,
                        const Ballot& highest) {
  return highest == Ballot() && turn.partition(partition).epoch() > 1;
}

// A majority is not enough: the earlier leader may have only its own promise.
CallId BeginLeaderInquiry(Turn& turn, QuorumCalls& calls,
                          PartitionNumber partition, const std::string& key,
                          const std::function<void()>& done) {
  const CallId id = calls.Ask(
      partition, Read{key, {}},
      [&turn, partition, done](const QuorumAnswers& answers) {
        for (const ServerNumber owner : answers.servers()) {
          if (!answers.HasAnswerOf(owner) && turn.IsFit(owner, partition))
            return false;
        }
        done();
        return true;
      });
  Time due = turn.now + Peers::kMinTimeout;
  for (const ServerNumber owner : turn.partition(partition).owners()) {
    if (turn.slow.Contains(owner)) continue;
    due = std::max(due, turn.peers.DueAt(owner, turn.now));
  }
  turn.timers.At(due, [&calls, id, done] {
    if (calls.Withdraw(id).has_value()) done();
  });
  return id;
}

}  // namespace lissom::cluster
