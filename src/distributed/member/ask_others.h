// Before a server gives up its data to come back as a new one, it asks the
// others whether the cluster still needs that data. Asking changes nothing.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_ASK_OTHERS_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_ASK_OTHERS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "lissom/cluster.h"
#include "src/distributed/cluster/map/map.h"

namespace lissom {

struct ReplaceQuestion {
  cluster::ServerNumber server = 0;       // The server to replace.
  cluster::Map known = {};                // Lists it. May be outdated.
  std::vector<std::string> through = {};  // Where other servers may be.
  TlsOptions tls = {};
  // Only asks whether the others are in no other cluster than `known`.
  bool only_cluster = false;
};

// Returns OK if a new server can replace `question.server`, or if that server
// is already gone. The first server that answers decides, using the newest map
// that it knows.
// kFailedPrecondition: the server cannot be replaced; the message says why.
// kUnavailable: no server has answered within `timeout`.
absl::Status AskOthers(const ReplaceQuestion& question,
                       absl::Duration timeout = absl::Seconds(5));

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_ASK_OTHERS_H_
