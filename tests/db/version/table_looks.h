// Counts the work of building Versions, for tests that check how it grows.
#ifndef LISSOM_TESTS_DB_VERSION_TABLE_LOOKS_H_
#define LISSOM_TESTS_DB_VERSION_TABLE_LOOKS_H_

#ifdef LISSOM_CHECKS

#include <cstdint>

#include "absl/functional/function_ref.h"
#include "util/threads/sync_point.h"

namespace lissom {

// Returns how often `work` looks at a table of an edit or of a manifest while
// it builds Versions.
inline uint64_t CountTableLooks(absl::FunctionRef<void()> work) {
  uint64_t looks = 0;
  SyncPoints::Set("VersionBuilder:LookAtTable", [&looks] { ++looks; });
  work();
  SyncPoints::ClearAll();
  return looks;
}

}  // namespace lissom

#endif  // LISSOM_CHECKS
#endif  // LISSOM_TESTS_DB_VERSION_TABLE_LOOKS_H_
