// Decides where a flush puts its large values (docs/large-values.md).
//
// Unless the user has set min_blob_size, they leave the table only if they make
// up most of the memtable and do not compress. The decision is made for the
// whole flush, so a family with few large values has no blob files.
#ifndef LISSOM_DB_OUTPUT_VALUE_SURVEY_H_
#define LISSOM_DB_OUTPUT_VALUE_SURVEY_H_

#include <cstdint>

#include "db/data_files/blob_depth.h"
#include "db/output/flush_job.h"

namespace lissom {

enum class ValuePlace : uint8_t {
  kTable,
  kRequestedFile,
  kAutomaticFile,
  kWal
};

ValuePlace PlaceOfLargeValues(const OutputDeps& deps, const FlushInput& input);

// May a job write automatic blob files? A compaction filter reads every value,
// so they would only make its compactions slower.
inline bool Separates(const ColumnFamilyOptions& options) {
  return options.min_blob_size == Options::kAutoBlobSize &&
         (options.compaction_filter_factory == nullptr ||
          blob_limits_are_small);
}

}  // namespace lissom

#endif  // LISSOM_DB_OUTPUT_VALUE_SURVEY_H_
