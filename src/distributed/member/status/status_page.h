// The status page shows a cluster as one of its servers sees it: alarms, load,
// the ring of partitions, moves and servers.
//
// It is one HTML document without scripts, which loads nothing else. Its size
// does not depend on the number of partitions. Names and messages are escaped.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_STATUS_STATUS_PAGE_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_STATUS_STATUS_PAGE_H_

#include <string>

#include "absl/time/time.h"
#include "src/distributed/member/cluster_status.h"

namespace lissom {

// `now` is the time that the page shows.
std::string StatusPage(const ClusterStatus& status, absl::Time now);

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_STATUS_STATUS_PAGE_H_
