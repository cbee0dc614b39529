// Decides where a flush puts its large values (docs/large-values.md).
//
// Unless the user has set min_blob_size, they leave the table only if they make
// up most of the memtable and do not compress. The decision is made for the
// whole flush, so a family with few large values has no blob files.
#ifndef LISSOM_DB_OUTPUT_VALUE_SURVEY_H_
#define LISSOM_DB_OUTPUT_VALUE_SURVEY_H_

#include <cstdint>

#include "db/output/flush_job.h"

namespace lissom {

enum class ValuePlace : uint8_t {
  kTable,
  kRequestedFile,
  kAutomaticFile,
  kWal
};

ValuePlace PlaceOfLargeValues(const OutputDeps& deps, const FlushInput& input);

// Does the family need its values in tables, unless the user says otherwise? A
// filter reads every value, and `ttl` limits how long any remains may stay.
inline bool NeedsValuesInTables(const ColumnFamilyOptions& options) {
  return options.compaction_filter_factory != nullptr ||
         options.ttl > absl::ZeroDuration();
}
// May a job of this family write automatic blob files?
bool Separates(const ColumnFamilyOptions& options, const TableSource& source);

}  // namespace lissom

#endif  // LISSOM_DB_OUTPUT_VALUE_SURVEY_H_
