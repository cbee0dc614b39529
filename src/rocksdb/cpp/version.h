// The version of RocksDB whose API the headers follow.
#pragma once

#include <rocksdb/lissom/basics.h>

namespace ROCKSDB_NAMESPACE {

inline constexpr int kMajorVersion = ROCKSDB_MAJOR;
inline constexpr int kMinorVersion = ROCKSDB_MINOR;

inline std::string GetRocksVersionAsString(bool with_patch = true) {
  return std::to_string(ROCKSDB_MAJOR) + "." + std::to_string(ROCKSDB_MINOR) +
         (with_patch ? "." + std::to_string(ROCKSDB_PATCH) : "");
}
inline std::string GetRocksBuildInfoAsString(const std::string& program,
                                             bool /*verbose*/ = false) {
  return program + " (RocksDB) " + GetRocksVersionAsString();
}
inline const std::unordered_map<std::string, std::string>&
GetRocksBuildProperties() {
  static const auto& none = *new std::unordered_map<std::string, std::string>;
  return none;
}

}  // namespace ROCKSDB_NAMESPACE
