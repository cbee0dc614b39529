// The counters of a thread. All of them stay zero, as in the C API, and as in a
// RocksDB that was built without them.
#pragma once

#include <rocksdb/lissom/fields.h>

namespace ROCKSDB_NAMESPACE {

enum PerfLevel : unsigned char {
  kUninitialized,
  kDisable,
  kEnableCount,
  kEnableWait,
  kEnableTimeExceptForMutex,
  kEnableTimeAndCPUTimeExceptForMutex,
  kEnableTime,
  kOutOfBounds
};

struct PerfContext : lissom_c::PerfFields {
  void Reset() { *this = {}; }
  std::string ToString(bool /*exclude_zeros*/ = false) const { return ""; }
  void EnablePerLevelPerfContext() {}
  void DisablePerLevelPerfContext() {}
  void ClearPerLevelPerfContext() {}
};

struct IOStatsContext : lissom_c::IoFields {
  void Reset() { *this = {}; }
  std::string ToString(bool /*exclude_zeros*/ = false) const { return ""; }
};

namespace lissom_c {
inline thread_local PerfLevel perf_level = kDisable;
inline thread_local PerfContext perf_context;
inline thread_local IOStatsContext io_context;
}  // namespace lissom_c

inline void SetPerfLevel(PerfLevel level) { lissom_c::perf_level = level; }
inline PerfLevel GetPerfLevel() { return lissom_c::perf_level; }
inline PerfContext* get_perf_context() { return &lissom_c::perf_context; }
inline IOStatsContext* get_iostats_context() { return &lissom_c::io_context; }

}  // namespace ROCKSDB_NAMESPACE
