// In RocksDB's TtlDB a value stores when it was written, and the TTL of the
// current open decides how long it lives. The bindings store that write time as
// an expiry time that is exactly 6000 years later, by giving the column family
// this expire_after. The engine never reaches such a time, so only the
// compaction filter of the binding removes these values.
#ifndef LISSOM_SRC_ROCKSDB_OPEN_WRITE_TIMES_H_
#define LISSOM_SRC_ROCKSDB_OPEN_WRITE_TIMES_H_

#include <cstdint>

#include "util/binding_filter.h"

namespace lissom {

// Returns the write time in seconds since 1970 that an expiry time in
// microseconds stands for, or -1 if it is an ordinary expiry time. An ingestion
// stores the very end of a second, which still belongs to that second.
constexpr int64_t WriteTimeOf(uint64_t expiry) {
  const int64_t time =
      static_cast<int64_t>((expiry - 1) / 1'000'000) - kWriteTimeShiftSeconds;
  return time >= 0 && time <= UINT32_MAX ? time : -1;
}

}  // namespace lissom

#endif  // LISSOM_SRC_ROCKSDB_OPEN_WRITE_TIMES_H_
