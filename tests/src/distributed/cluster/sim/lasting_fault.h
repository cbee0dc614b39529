// LastingFault brings one fault upon a simulated cluster, never ends it, and
// checks that the cluster makes progress. The fault strikes the leader of a
// key, and leaves a connected majority.
//
// Ten times a second it writes and reads through every other server, and after
// a broken link through the leader too. Each call that begins more than
// kTimeToRecover after the fault must succeed. A broken link must also leave
// the lead where it is. SickServer does the work for a slow server.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_LASTING_FAULT_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_LASTING_FAULT_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/time/time.h"
#include "tests/src/distributed/cluster/sim/sick_server.h"
#include "tests/src/distributed/cluster/sim/simulated_cluster.h"

namespace lissom::cluster {

class LastingFault {
 public:
  enum class Kind : uint8_t {
    kNone,
    kLink,    // Between the leader and one other server.
    kPauses,  // The leader pauses again and again.
    kWorker,  // The leader's worker hangs, and any others of its server go on.
    kDeath,   // The leader is killed, or loses power.
    // These need voters.
    kSlowDisk,
    kHangingDisk,
    kSlowLinks,
    kStarved,
  };
  static constexpr absl::Duration kTimeToRecover = absl::Seconds(1);

  // Its calls end at `end`. It reports to World::Fail. Requires: the cluster
  // has at least three servers, and no other faults.
  LastingFault(SimulatedCluster& cluster, Kind kind, Database database,
               Time end);

  uint64_t checked_calls() const {
    return sick_.has_value() ? sick_->checked_calls() : checked_calls_;
  }

 private:
  void Begin();
  void BreakLink();
  void Pause();
  void CallAll();
  void Submit(ServerNumber number, Call::Kind kind, const std::string& tag);
  // The ballot of the newest write in the leader's partition.
  Ballot NewestBallot();

  SimulatedCluster& cluster_;
  World& world_;
  const Kind kind_;
  const Database database_;
  const Time end_;
  std::optional<SickServer> sick_;
  ServerNumber victim_ = 0;
  Ballot first_ballot_;
  // Calls that lie between these times must succeed.
  Time good_from_ = absl::InfiniteDuration();
  Time good_until_ = absl::InfiniteDuration();
  uint64_t checked_calls_ = 0;
};

// "link"; "nothing" of kNone, and kNone of a name that is none.
std::string ToString(LastingFault::Kind kind);
LastingFault::Kind LastingFaultOf(const std::string& name);

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_LASTING_FAULT_H_
