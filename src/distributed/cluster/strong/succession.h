// Succession passes the lead of partitions on when no server has failed: after
// the leader's copy has moved away, while its server is slow, and before that
// stops. It also returns each lead to the partition's first owner once that has
// answered for a while, so that all servers have their shares.
//
// A write that loses its ballot may end as "unknown" (rule B6). So the leader
// refuses new calls, finishes those that it has, and only then nominates
// another owner. The nomination is a ballot of that owner, which it tells all
// servers. No write ever has this ballot, because no worker has its start
// number, 0. The nominee takes the lead with a higher one at its first call.
//
// A worker whose server stops goes through these stages:
//
//   passing    it passes its leads on
//   telling    it tells all servers that it retires. When they have answered,
//              they forward no more calls to it.
//   flushing   when it has answered all calls, it tells them again. When they
//              have answered, they have received those answers.
//
// Silent servers are not waited for.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_STRONG_SUCCESSION_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_STRONG_SUCCESSION_H_

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <utility>

#include "src/distributed/cluster/calls/turn.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

class Succession {
 public:
  // What the worker knows about a partition.
  struct Parts {
    std::function<Ballot(PartitionNumber)> highest;
    std::function<void(PartitionNumber, const Ballot&)> learn;
    // Whether its Leader has calls.
    std::function<bool(PartitionNumber)> is_busy;
  };

  Succession(Turn& turn, Parts parts) : turn_(turn), parts_(std::move(parts)) {}
  Succession(const Succession&) = delete;
  Succession& operator=(const Succession&) = delete;

  // Returns the server that has the lead, whether it answers or not.
  ServerNumber LeaderOf(PartitionNumber partition) const;
  // Whether this server may begin calls as the leader.
  bool MayLead(PartitionNumber partition) const;
  // Nominates a successor if this server has the lead and may not keep it.
  // Returns false if that must wait for calls.
  bool PassOn(PartitionNumber partition);

  void Adopt(const Map& before);
  // The server is about to stop.
  void Retire();
  // Takes the answer to a Probe. Ignores unknown ids.
  void TakeAnswer(PartitionNumber partition, ServerNumber from, CallId call);

  // Ends a step of the worker. `has_calls` says whether the worker has any call
  // under way; it matters only while the server retires.
  void EndStep(bool has_calls);
  // Whether it has no lead to pass on.
  bool idle() const { return passing_.empty(); }
  bool has_retired() const { return stage_ == Stage::kRetired; }

 private:
  enum class Stage : uint8_t {
    kWorking,
    kPassing,
    kTelling,
    kFlushing,
    kRetired
  };

  // Returns the first other owner with a copy that is not silent, and if
  // possible not slow; 0: none.
  ServerNumber SuccessorOf(PartitionNumber partition) const;
  ServerNumber PreferredLeader(PartitionNumber partition) const;
  bool IsReturning(PartitionNumber partition) const;
  void ReturnLeads();
  void BeginToTell(Stage stage);
  void Tell();

  Turn& turn_;
  const Parts parts_;
  Stage stage_ = Stage::kWorking;
  std::set<PartitionNumber> passing_;  // It may have a lead to pass on there.
  CallId telling_;                     // Of all messages of the stage.
  std::set<std::pair<PartitionNumber, ServerNumber>> unanswered_;
  Timers::Id tell_again_;
  bool is_timed_ = false;  // ReturnLeads is.
  // For the partitions whose preferred leader does not lead: how often in a row
  // ReturnLeads has found it fit.
  std::map<PartitionNumber, int> fit_rounds_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_STRONG_SUCCESSION_H_
