// CheckedWriters are clients that write without a pause, and know afterwards
// which values must be there.
//
// Each has a thread and a connection. It sets keys of its own, and increments
// counters that all share. From time to time, and after each failure, it goes
// on through another server.
//
// If a write fails, the next one is to the same partition, until one succeeds.
// So a writer pauses for as long as the partition that suffers longest.
//
// A key whose write has an unknown fate is not written again: that write could
// still happen, even after later ones. A new key takes its place.
//
// Threads: for its owner.
#ifndef LISSOM_SRC_DEMO_CLUSTER_CHECKED_WRITERS_H_
#define LISSOM_SRC_DEMO_CLUSTER_CHECKED_WRITERS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "src/demo/cluster/known_key.h"
#include "src/member/numeric_address.h"

namespace lissom::tools {

class CheckedWriters {
 public:
  struct Tally {
    uint64_t acknowledged = 0;
    uint64_t refused = 0;  // Failed, and certainly nothing was written.
    uint64_t unknown = 0;  // Failed, and perhaps it was written.
    // Of any writer, from one acknowledged write to the next.
    absl::Duration longest_pause;
  };

  // They begin at once. Their keys contain `name`, so that those of other
  // CheckedWriters are different ones.
  CheckedWriters(std::string name, std::vector<NumericAddress> servers,
                 size_t writers);
  ~CheckedWriters();  // Ends them.
  CheckedWriters(const CheckedWriters&) = delete;
  CheckedWriters& operator=(const CheckedWriters&) = delete;

  // What has happened since the last call.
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
