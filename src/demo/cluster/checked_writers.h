// CheckedWriters are clients that write continuously and remember which values
// the cluster must have afterwards.
//
// Each writer has a thread and a connection. It sets its own keys, and
// increments counters that all writers share. It switches to another server
// from time to time, and after each failure.
//
// If a write fails, the writer stays with that partition until a write
// succeeds. So its pause is as long as the longest outage of a partition.
//
// A key is not written again after a write with an unknown outcome, because
// that write could still take effect, even after later ones. A new key replaces
// it.
//
// Threads: only the owner may call it.
#ifndef LISSOM_SRC_DEMO_CLUSTER_CHECKED_WRITERS_H_
#define LISSOM_SRC_DEMO_CLUSTER_CHECKED_WRITERS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "src/demo/cluster/known_key.h"
#include "src/distributed/net/sockets/numeric_address.h"

namespace lissom::tools {

class CheckedWriters {
 public:
  struct Tally {
    uint64_t acknowledged = 0;
    uint64_t refused = 0;  // Failed, and certainly nothing was written.
    uint64_t unknown = 0;  // Failed, and perhaps it was written.
    // The longest time between two acknowledged writes of one writer.
    absl::Duration longest_pause;
  };

  // The writers start at once. Their keys contain `name`, so that they differ
  // from the keys of other CheckedWriters.
  CheckedWriters(std::string name, std::vector<NumericAddress> servers,
                 size_t writers);
  ~CheckedWriters();  // Stops the writers.
  CheckedWriters(const CheckedWriters&) = delete;
  CheckedWriters& operator=(const CheckedWriters&) = delete;

  // Returns what has happened since the last call.
  Tally TakeTally();

  // Ends the writers. Returns all keys that they have used, and the counters.
  // Requires: it is the first call.
  std::vector<KnownKey> Stop();

 private:
  class Writer;

  const std::string name_;
  const std::vector<NumericAddress> servers_;
  std::vector<std::unique_ptr<Writer>> writers_;
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_DEMO_CLUSTER_CHECKED_WRITERS_H_
