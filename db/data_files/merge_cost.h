// The cost model with which the compaction policy compares the time that reads
// have lost (db/read/lost_time.h) with the time of a compaction. Both are in
// units of kTimeUnit, which is about the time of skipping one tombstone.
#ifndef LISSOM_DB_DATA_FILES_MERGE_COST_H_
#define LISSOM_DB_DATA_FILES_MERGE_COST_H_

#include <algorithm>
#include <cstdint>
#include <map>

#include "absl/time/time.h"
#include "lissom/compression.h"
#include "util/threads/mutex.h"

namespace lissom {

inline constexpr absl::Duration kTimeUnit = absl::Nanoseconds(25);

// Estimates the CPU time of a compaction that writes so many entries and bytes.
// Each compaction needs some time for its files and syncs. The bytes of large
// values are cheaper than those of small ones, because they are only copied.
constexpr uint64_t TimeOfMerging(uint64_t entries, uint64_t bytes,
                                 double slowdown = 1) {
  const uint64_t work =
      4 * entries + std::min(bytes / 8, 32 * entries + bytes / 32);
  return (uint64_t{1} << 15) +
         static_cast<uint64_t>(slowdown * static_cast<double>(work));
}

// MergeSpeed learns how much slower than that estimate the flushes and
// compactions of one column family are, for example because of its compression,
// its comparator or its compaction filter. Thread-safe.
class MergeSpeed {
 public:
  // A job has needed `cpu_time` to write these entries and bytes. This ignores
  // small jobs and a time of zero, which say nothing about the speed.
  void Note(Compression compression, uint64_t entries, uint64_t bytes,
            absl::Duration cpu_time);
  // Returns the slowdown for TimeOfMerging, which is at least 1. Until a job
  // with this compression level has been measured, it follows from the level.
  double Slowdown(Compression compression) const;

 private:
  // Sums in which recent jobs weigh more than earlier ones.
  struct Times {
    double estimated = 0;
    double measured = 0;
  };

  mutable Mutex mu_;  // No other lock is taken under it.
  std::map<int, Times> by_level_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom

#endif  // LISSOM_DB_DATA_FILES_MERGE_COST_H_
