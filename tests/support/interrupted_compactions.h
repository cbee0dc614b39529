// While an InterruptedCompactions lives, each table that a compaction writes is
// a step, and automatic compactions stop after their first step. So the small
// trees of random tests often have partial tables (db/compaction/steps.h).
#ifndef LISSOM_TESTS_SUPPORT_INTERRUPTED_COMPACTIONS_H_
#define LISSOM_TESTS_SUPPORT_INTERRUPTED_COMPACTIONS_H_

#include <algorithm>
#include <string>

#include "db/compaction/steps.h"
#include "db/version/manifest.h"
#include "lissom/file_system.h"

namespace lissom {

struct [[maybe_unused]] InterruptedCompactions {
#ifdef LISSOM_CHECKS
  static constexpr bool kHasEffect = true;
  InterruptedCompactions() { compactions_are_interrupted = true; }
  ~InterruptedCompactions() { compactions_are_interrupted = false; }
#else
  static constexpr bool kHasEffect = false;
#endif
};

// False also if there is no readable manifest.
inline bool HasPartialTables(FileSystem& files, const std::string& directory) {
  const absl::StatusOr<ManifestState> state = ReadManifest(files, directory);
  return state.ok() &&
         std::ranges::any_of(state->tables, [](const auto& entry) {
           return entry.table.is_partial();
         });
}

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_INTERRUPTED_COMPACTIONS_H_
