// CompactAndErase is one call of DB::CompactRange. It flushes and compacts the
// range, and then removes the other copies of what was deleted there:
//
//   copies in                  any call                 a thorough call
//   blob files                 found by their remains   found by their remains
//   shared dictionaries        found by their origins   all of the family
//   starts of partial tables   yes                      yes
//   bounds of range deletes    no                       yes
//   the manifest               no                       yes
//   files that jobs still use  yes                      yes
//
// Each step works on a set of files to which concurrent writes add nothing, so
// the call ends however much is written.
//
// A call is thorough if it has no bounds, or rewrite_last_level.
#ifndef LISSOM_DB_JOBS_RANGE_COMPACTION_H_
#define LISSOM_DB_JOBS_RANGE_COMPACTION_H_

#include <optional>
#include <string_view>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "db/core/db_deps.h"
#include "lissom/options.h"

namespace lissom {

// `flush` flushes the family. For a thorough call it must release all WALs.
absl::Status CompactAndErase(
    const DbDeps& deps, Family& family, const CompactRangeOptions& options,
    std::optional<std::string_view> begin, std::optional<std::string_view> end,
    absl::FunctionRef<absl::Status(bool is_thorough)> flush) LISSOM_DB_UNLOCKED;

}  // namespace lissom

#endif  // LISSOM_DB_JOBS_RANGE_COMPACTION_H_
