// With each heartbeat a server stores a time that has certainly passed. If it
// starts again without a majority, it checks its clock against that.
#ifndef LISSOM_SRC_CLUSTER_STORE_LAST_TIME_H_
#define LISSOM_SRC_CLUSTER_STORE_LAST_TIME_H_

#include <cstdint>
#include <optional>
#include <string>

#include "lissom/db.h"
#include "lissom/write_batch.h"
#include "util/coding.h"

namespace lissom::cluster {

inline constexpr char kLastTimeKey[] = "stime";

struct LastTime {
  uint64_t ms = 0;           // Since 1970.
  absl::Duration monotonic;  // Read just after it.
};

inline void PutLastTime(const LastTime& time, WriteBatch& batch) {
  std::string bytes;
  AppendVarint64(&bytes, time.ms);
  AppendVarint64(
      &bytes, static_cast<uint64_t>(absl::ToInt64Milliseconds(time.monotonic)));
  batch.Put(kLastTimeKey, bytes);
}

// For a server that sends no heartbeats. An earlier time will do if it fails.
inline void StoreLastTime(const LastTime& time, DB& db) {
  WriteBatch batch;
  PutLastTime(time, batch);
  db.Write({.timeout = absl::ZeroDuration(), .frees_space = true}, batch)
      .IgnoreError();
}

// nullopt: there is none, or it cannot be read. The server can do without it.
inline std::optional<LastTime> ReadLastTime(DB& db) {
  std::string bytes;
  if (!db.Get(ReadOptions(), kLastTimeKey, &bytes).ok()) return std::nullopt;
  Decoder decoder(bytes);
  uint64_t ms = 0;
  uint64_t monotonic_ms = 0;
  if (!decoder.ReadVarint64(&ms) || !decoder.ReadVarint64(&monotonic_ms))
    return std::nullopt;
  return LastTime{ms, absl::Milliseconds(static_cast<int64_t>(monotonic_ms))};
}

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_STORE_LAST_TIME_H_
