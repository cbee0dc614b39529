// Values in blob files make little work for the levels, so no limit of these
// slows their writes down. But writes can make garbage faster than compactions
// collect it. The pressure (db/write/write_throttle.h) and the rate in this
// file keep such a family from growing to several times its live size.
#ifndef LISSOM_DB_COMPACTION_BLOB_PRESSURE_H_
#define LISSOM_DB_COMPACTION_BLOB_PRESSURE_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "absl/time/time.h"
#include "db/compaction/level_targets.h"
#include "db/compaction/plan_maker.h"
#include "db/version/version.h"
#include "util/excess.h"

namespace lissom {

// The values by which levels exceed their targets count as garbage too, because
// each may have replaced another one. The pressure rises from 0 to 1 while the
// garbage, less one memtable, grows from 50% to 100% of the deepest tables.
inline double BlobGarbagePressure(const Version& version,
                                  const LevelTargets& targets,
                                  size_t write_buffer_size) {
  const uint64_t live = version.BottommostBytes();
  if (live == 0) return 0;
  double garbage = RatioOf(version.blobs().dead_bytes(), live) -
                   RatioOf(write_buffer_size, live);
  for (int n = 0; n < kLastLevel; ++n) {
    const LevelSummary& level = version.summary(n);
    const uint64_t amount = n == 0 ? level.tables.size() : level.weight;
    const uint64_t target = n == 0
                                ? static_cast<uint64_t>(targets.level0_tables)
                                : targets.bytes[static_cast<size_t>(n)];
    garbage += RatioOf(Excess(amount, target), amount) *
               RatioOf(level.blob_bytes, live);
  }
  return std::clamp(2 * garbage - 1, 0.0, 1.0);
}

// Measures how fast the compactions of a family write while it has that
// pressure. The time in which they wait for a thread counts too.
// Thread-compatible.
class CollectionRate {
 public:
  void NotePressure(absl::Duration now, double pressure) {
    if (!has_pressure_) since_ = now;
    has_pressure_ = pressure > 0;
  }
  // A step of a compaction has ended.
  void NoteWritten(absl::Duration now, uint64_t bytes) {
    if (!has_pressure_) return;
    bytes_ = bytes_ / 2 + bytes;
    time_ = time_ / 2 + TimeOfStep(now);
    since_ = now;
  }
  // Returns the bytes per second for writes. They keep at least 25% of the
  // measured rate, so a large delete never stops them. That is slow enough,
  // because at a pressure of 1 the collection frees as much as it writes.
  double ForWrites(absl::Duration now, double pressure,
                   size_t write_buffer_size) const {
    const absl::Duration time =
        std::max(time_ + TimeOfStep(now), absl::Milliseconds(10));
    return std::max((1 - pressure) / pressure, 0.25) *
           static_cast<double>(
               std::max<uint64_t>(bytes_, write_buffer_size / 16)) /
           absl::ToDoubleSeconds(time);
  }

 private:
  // The limits are for a clock that has failed, and for a long pause.
  absl::Duration TimeOfStep(absl::Duration now) const {
    return std::clamp(now - since_, absl::ZeroDuration(), absl::Minutes(1));
  }

  bool has_pressure_ = false;
  absl::Duration since_;  // The last step, or the beginning of the pressure.
  // Sums over the steps, each of which halves the earlier ones.
  uint64_t bytes_ = 0;
  absl::Duration time_;
};

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_BLOB_PRESSURE_H_
