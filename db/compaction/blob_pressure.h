// Writes that go into automatic blob files make little work for the levels, so
// no limit of these slows them down. But they can make garbage faster than
// compactions collect it. This pressure (db/write/write_throttle.h) keeps such
// a family from growing to several times its live size.
#ifndef LISSOM_DB_COMPACTION_BLOB_PRESSURE_H_
#define LISSOM_DB_COMPACTION_BLOB_PRESSURE_H_

#include <algorithm>
#include <cstddef>
#include <cstdint>

#include "db/output/value_survey.h"
#include "db/version/version.h"
#include "lissom/options.h"

namespace lissom {

// It begins when the dead bytes exceed 33% of the live ones plus two memtables.
// It is at most 0.5, because deleting most keys makes much garbage at once, and
// must not stop writes.
inline double BlobGarbagePressure(const Version& version,
                                  const ColumnFamilyOptions& options,
                                  size_t write_buffer_size) {
  const BlobSet& blobs = version.blobs();
  if (blobs.automatic_files() == 0 || !blobs.separation().separates() ||
      NeedsValuesInTables(options)) {
    return 0;
  }
  const uint64_t allowed =
      (blobs.live_bytes() + version.TableBytes()) / 3 + 2 * write_buffer_size;
  return std::clamp(
      static_cast<double>(blobs.dead_bytes()) / static_cast<double>(allowed) -
          1,
      0.0, 0.5);
}

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_BLOB_PRESSURE_H_
