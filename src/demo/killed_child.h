// A child process of the demo writes until it is killed with -9.
// After each write has returned OK, it sends the number of the write through a
// pipe. So the parent knows which writes must survive.
#ifndef LISSOM_SRC_DEMO_KILLED_CHILD_H_
#define LISSOM_SRC_DEMO_KILLED_CHILD_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

namespace lissom::tools {

// Starts `command` with the flag --ack-fd added, and kills it after it has
// acknowledged `writes` writes. Returns the numbers of all that it has
// acknowledged, which may be more.
absl::StatusOr<std::vector<uint64_t>> RunAndKill(
    std::vector<std::string> command, uint64_t writes);

// For the child. Thread-safe.
absl::Status Acknowledge(int ack_descriptor, uint64_t number);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_DEMO_KILLED_CHILD_H_
