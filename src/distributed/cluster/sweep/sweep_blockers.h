// SweepBlockers remembers since when servers have prevented sweeps, so that an
// alarm can name those that have done so for a day.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_SWEEP_SWEEP_BLOCKERS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_SWEEP_SWEEP_BLOCKERS_H_

#include <map>
#include <utility>
#include <vector>

#include "absl/time/time.h"
#include "src/distributed/cluster/calls/timers.h"
#include "src/distributed/cluster/map/map.h"

namespace lissom::cluster {

class SweepBlockers {
 public:
  static constexpr absl::Duration kAlarmAfter = absl::Hours(24);

  // `blockers` are the servers that prevent sweeps now. Returns those of them
  // that were among the blockers of every call for kAlarmAfter.
  std::vector<ServerNumber> Update(const ServerSet& blockers, Time now) {
    std::map<ServerNumber, Time> since;
    std::vector<ServerNumber> overdue;
    for (const ServerNumber server : blockers.all()) {
      const auto known = since_.find(server);
      since[server] = known != since_.end() ? known->second : now;
      if (now - since[server] >= kAlarmAfter) overdue.push_back(server);
    }
    since_ = std::move(since);
    return overdue;
  }

 private:
  std::map<ServerNumber, Time> since_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_SWEEP_SWEEP_BLOCKERS_H_
