// Decides how a flush or a compaction packs values (table/README.md). A result
// of nullopt says that it packs none.
#ifndef LISSOM_DB_OUTPUT_JOB_PACKING_H_
#define LISSOM_DB_OUTPUT_JOB_PACKING_H_

#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "absl/status/statusor.h"
#include "db/memtable/memtable.h"
#include "db/output/table_output.h"
#include "db/version/version.h"
#include "lissom/options.h"
#include "table/packed/known_dictionaries.h"

namespace lissom {

// `version` has the tables so far, or is null. The call may open one.
std::optional<Packing> PackingOfFlush(const OutputDeps& deps,
                                      const ColumnFamilyOptions& options,
                                      const Version* version);

// Sets Packing::keys and sample_table. `memtables` must outlive `packing`.
void ShowMemtables(std::span<const Ref<const Memtable>> memtables,
                   Packing& packing);

enum class CompactionAim : uint8_t {
  kSpeed,
  kSmallTables,  // It takes the time to make frames.
  kNoGrowth,     // Disk space is short.
  kNoRemains,  // Nothing of deleted values may stay, not even in a dictionary.
};
std::optional<Packing> PackingOfCompaction(const OutputDeps& deps,
                                           const ColumnFamilyOptions& options,
                                           int output_level, CompactionAim aim);

// Returns the range of the tables whose dictionaries may have phrases that only
// values from `begin` to `end` had (value_dictionary.h), or nullopt if there
// are none. A bound of nullopt is no limit. It opens each table that has packed
// values, and skips those that are too corrupt for that.
absl::StatusOr<std::optional<ClosedKeyRange>> RangeWithPhrasesOf(
    const Version& version, std::optional<std::string_view> begin,
    std::optional<std::string_view> end);

}  // namespace lissom

#endif  // LISSOM_DB_OUTPUT_JOB_PACKING_H_
