// The environment variables by which a user changes what a program cannot set.
#ifndef LISSOM_SRC_ROCKSDB_ENVIRONMENT_H_
#define LISSOM_SRC_ROCKSDB_ENVIRONMENT_H_

#include <cstdlib>
#include <string>

namespace lissom::rocksdb_c {

inline constexpr const char* kMemoryVariable = "LISSOM_ROCKSDB_MEMORY";
inline constexpr const char* kFileModeVariable = "LISSOM_ROCKSDB_FILE_MODE";
inline constexpr const char* kVersionVariable = "LISSOM_ROCKSDB_VERSION";
inline constexpr const char* kRemovalVariable =
    "LISSOM_ROCKSDB_ALLOW_REMOVED_DIRECTORY";
inline constexpr const char* kIdleVariable = "LISSOM_ROCKSDB_COMPACT_WHEN_IDLE";
inline constexpr const char* kAdaptiveVariable =
    "LISSOM_ROCKSDB_ADAPTIVE_COMPACTION";
inline constexpr const char* kMapWalVariable = "LISSOM_ROCKSDB_MAP_WAL";

// Returns an empty text if the variable is not set.
inline std::string ValueOfVariable(const char* name) {
  // NOLINTNEXTLINE(concurrency-mt-unsafe): the library sets no variable.
  const char* const value = std::getenv(name);
  return value == nullptr ? "" : value;
}

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_ENVIRONMENT_H_
