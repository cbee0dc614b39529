// Shows a ClusterStatus to people: a summary, a table of the servers, and the
// alarms.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_STATUS_STATUS_TEXT_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_STATUS_STATUS_TEXT_H_

#include <string>
#include <vector>

#include "src/distributed/member/cluster_status.h"

namespace lissom {

// The lines have only printable ASCII characters, whatever racks are called.
std::vector<std::string> ToLines(const ClusterStatus& status);

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_STATUS_STATUS_TEXT_H_
