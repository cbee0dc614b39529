// MemberPlace says which cluster a member creates or joins, if its directory
// does not belong to one yet.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_MEMBER_PLACE_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_MEMBER_PLACE_H_

#include <optional>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/db.h"
#include "src/distributed/cluster/controller/node_options.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/member/member_options.h"

namespace lissom {

// The values for the fields of cluster::NodeOptions with the same names.
struct MemberPlace {
  std::optional<cluster::Map> map = std::nullopt;
  std::optional<cluster::JoinOptions> join = std::nullopt;
};

// `stored` is the map in the directory, or null if there is none. If it is the
// map of an existing cluster, the result is empty.
// kInvalidArgument: the options describe an impossible cluster.
// kFailedPrecondition: they contradict the existing one; the message says how.
// Requires: CheckOptions has returned the options.
absl::StatusOr<MemberPlace> FindPlace(const MemberOptions& options,
                                      const cluster::Map* stored);

// Returns the map in `db`, or null if there is none. kFailedPrecondition: the
// database does not belong to a cluster. kDataLoss: it is damaged.
absl::StatusOr<std::shared_ptr<const cluster::Map>> ReadMap(DB& db);

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_MEMBER_PLACE_H_
