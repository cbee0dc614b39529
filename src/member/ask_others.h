// Before a server gives up its data to come back as a new one, it asks the
// others whether the cluster can do without them. The question changes nothing.
#ifndef LISSOM_SRC_MEMBER_ASK_OTHERS_H_
#define LISSOM_SRC_MEMBER_ASK_OTHERS_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "src/cluster/map/map.h"

namespace lissom {

struct ReplaceQuestion {
  cluster::ServerNumber server = 0;       // Is to be replaced.
  cluster::Map known = {};                // A map that has it. It may be old.
  std::vector<std::string> through = {};  // Where other servers may be.
};

// OK: a new server can take the place of `question.server`, or that is gone.
// The first server that answers decides, by the newest map that it knows.
// kFailedPrecondition: it cannot, and why. kUnavailable: nobody has answered
// within `timeout`.
absl::Status AskOthers(const ReplaceQuestion& question,
                       absl::Duration timeout = absl::Seconds(5));

}  // namespace lissom

#endif  // LISSOM_SRC_MEMBER_ASK_OTHERS_H_
