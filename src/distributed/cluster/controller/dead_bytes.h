// DeadBytes decides when a server compacts its whole database, because records
// have expired, were deleted or have moved away.
//
// The database frees such space as later writes cause compactions, or when
// there is no write for a minute. A server may have neither: its heartbeats
// alone are a write each second. So a compaction is due when
//
// - the dead bytes are a tenth of the database, which limits its cost,
// - they grow at no more than a tenth of their highest rate, so that steady
//   deletes are left to the database, and
// - ten times as long has passed as the last such compaction took.
//
// The count is only in memory. Thread-compatible. The time is handed in.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_DEAD_BYTES_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_DEAD_BYTES_H_

#include <cstdint>
#include <optional>

#include "absl/functional/function_ref.h"
#include "absl/time/time.h"
#include "src/distributed/cluster/calls/timers.h"

namespace lissom::cluster {

class DeadBytes {
 public:
  static constexpr uint64_t kMinBytes = uint64_t{4} << 20;
  static constexpr absl::Duration kInterval = absl::Seconds(3);  // For rates.
  static constexpr absl::Duration kRestAfterFailure = absl::Minutes(10);

  // Returns the size of the database. It is called seldom.
  using Measure = absl::FunctionRef<uint64_t()>;

  void Add(uint64_t bytes) {
    bytes_ += bytes;
    in_interval_ += bytes;
  }
  // Call it about once a second, unless a compaction runs.
  bool IsDue(Time now, Measure measure);
  // Only the first of the conditions.
  bool AreMany(Measure measure) const;
  void NoteCompaction(Time now);  // It has begun.
  // A sweep has begun to compact this share of the database, from 0 to 1.
  void NoteSweep(double share);
  // The last compaction of either kind has failed, so its bytes count again.
  void NoteFailure(Time now);

 private:
  uint64_t bytes_ = 0;      // That no compaction has taken on.
  uint64_t compacted_ = 0;  // That the last one has taken on.
  uint64_t in_interval_ = 0;
  uint64_t max_in_interval_ = 0;
  Time interval_end_ = -absl::InfiniteDuration();
  std::optional<Time> began_;  // The compaction that runs.
  Time rests_until_ = -absl::InfiniteDuration();
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_DEAD_BYTES_H_
