// This part of the demo kills a process with -9 while it loads a database. No
// write that it had acknowledged may be missing afterwards.
//
// The child is this program again (killed_child.h). The parent kills it after a
// random number of records, opens the database and compares.
#ifndef LISSOM_SRC_DEMO_DEMO_KILL_H_
#define LISSOM_SRC_DEMO_DEMO_KILL_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/demo/package_index.h"

namespace lissom::tools {

struct KillOptions {
  std::string program;  // argv[0]: what the child runs.
  std::string input;    // The index file for the child; may be empty.
  std::string directory;
  uint64_t kills = 5;
  uint64_t seed = 0;
};

struct KillResult {
  uint64_t acknowledged = 0;
  uint64_t lost = 0;       // Acknowledged, and gone after the kill.
  uint64_t in_flight = 0;  // Written, but not acknowledged before the kill.
  double recovery_seconds = 0;  // Summed over all opens after a kill.
};

// Kills `kills` loads of one database and looks for every record after each.
// Lost writes are counted. A wrong value or any other failure is an error.
absl::StatusOr<KillResult> RunKills(const PackageIndex& index,
                                    const KillOptions& options);

// Runs in the child. Puts the records in an endless cycle, starting at `first`,
// and writes each number to `ack_descriptor`. Returns only on an error.
absl::Status LoadUntilKilled(const PackageIndex& index,
                             const std::string& directory, uint64_t first,
                             int ack_descriptor);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_DEMO_DEMO_KILL_H_
