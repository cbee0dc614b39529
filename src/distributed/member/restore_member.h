// RestoreMember writes the directory with which a Member of a restored cluster
// starts. See Cluster::Restore.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_RESTORE_MEMBER_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_RESTORE_MEMBER_H_

#include <string>

#include "absl/status/statusor.h"
#include "lissom/cluster.h"
#include "src/distributed/member/member_options.h"

namespace lissom {

// `options` are those with which the server will start; they need no log.
absl::StatusOr<std::string> RestoreMember(MemberOptions options,
                                          const RestoreOptions& restore);

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_RESTORE_MEMBER_H_
