// WaitUntil polls for something that happens in another process.
#ifndef LISSOM_SRC_DEMO_CLUSTER_WAIT_UNTIL_H_
#define LISSOM_SRC_DEMO_CLUSTER_WAIT_UNTIL_H_

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"

namespace lissom::tools {

// Calls `done` every few milliseconds until it returns true or an error.
// Returns that error, or kDeadlineExceeded if `timeout` passes first. `what`
// completes the sentence "waited in vain until ...".
absl::Status WaitUntil(const std::string& what, absl::Duration timeout,
                       absl::FunctionRef<absl::StatusOr<bool>()> done);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_DEMO_CLUSTER_WAIT_UNTIL_H_
