// The databases of a cluster. Each has keys of its own.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_RECORD_DATABASE_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_RECORD_DATABASE_H_

#include <cstdint>

namespace lissom::cluster {

// The number is part of each stored key. Number 1 is the eventual database, and
// all others are strong. Number 16 needs feature level 6.
enum class Database : uint8_t { kStrong, kEventual };
inline constexpr int kDatabaseCount = 17;

inline bool IsStrong(Database database) {
  return database != Database::kEventual;
}

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_RECORD_DATABASE_H_
