// Decides how a flush or a compaction packs values (table/README.md). A result
// of nullopt says that it packs none.
#ifndef LISSOM_DB_OUTPUT_JOB_PACKING_H_
#define LISSOM_DB_OUTPUT_JOB_PACKING_H_

#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string_view>

#include "absl/functional/function_ref.h"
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
  kNoRemains,    // No growth, and nothing of deleted values in any dictionary.
};
std::optional<Packing> PackingOfCompaction(const OutputDeps& deps,
                                           const ColumnFamilyOptions& options,
                                           int output_level, CompactionAim aim);

// Returns the numbers of the tables whose dictionaries may have bytes that only
// keys or values from `begin` to `end` had (value_dictionary.h). A bound of
// nullopt is no limit. It opens each table that has packed values, and skips
// those that are too corrupt for that. Before it opens one, it calls
// `check_cancelled`, and returns its error.
absl::StatusOr<std::set<uint64_t>> TablesWithPhrasesOf(
    const Version& version, std::optional<std::string_view> begin,
    std::optional<std::string_view> end,
    absl::FunctionRef<absl::Status()> check_cancelled);

}  // namespace lissom

#endif  // LISSOM_DB_OUTPUT_JOB_PACKING_H_
