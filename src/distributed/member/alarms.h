// Finds what an operator should look at. Each kind of alarm is one function in
// alarms.cc, and one entry in the table at its end.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_ALARMS_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_ALARMS_H_

#include <string>
#include <vector>

#include "src/distributed/member/cluster_status.h"

namespace lissom {

// Returns the alarms of `status`, the most serious kinds first. It does not
// read ClusterStatus::alarms or ClusterStatus::to_do.
std::vector<Alarm> FindAlarms(const ClusterStatus& status);

// Says which servers do not work or still lack writes, and what to do about
// them. Empty: there are none. Requires: `status` has a map.
std::string DescribeUnhealthy(const ClusterStatus& status);

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_ALARMS_H_
