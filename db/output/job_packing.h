// Decides how a flush or a compaction packs values (table/README.md). A result
// of nullopt says that it packs none.
#ifndef LISSOM_DB_OUTPUT_JOB_PACKING_H_
#define LISSOM_DB_OUTPUT_JOB_PACKING_H_

#include <cstdint>
#include <optional>

#include "db/output/table_output.h"
#include "db/version/version.h"
#include "lissom/options.h"
#include "table/packed/known_dictionaries.h"

namespace lissom {

// `version` has the tables so far, or is null. The call may open one.
std::optional<Packing> PackingOfFlush(const OutputDeps& deps,
                                      const ColumnFamilyOptions& options,
                                      const Version* version);

enum class CompactionAim : uint8_t {
  kSpeed,
  kSmallTables,  // It takes the time to make frames.
  kNoGrowth,     // Disk space is short.
  kNoRemains,  // Nothing of deleted values may stay, not even in a dictionary.
};
std::optional<Packing> PackingOfCompaction(const OutputDeps& deps,
                                           const ColumnFamilyOptions& options,
                                           int output_level, CompactionAim aim);

}  // namespace lissom

#endif  // LISSOM_DB_OUTPUT_JOB_PACKING_H_
