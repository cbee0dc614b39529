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

inline void PutLastTime(uint64_t ms, WriteBatch& batch) {
  std::string bytes;
  AppendVarint64(&bytes, ms);
  batch.Put(kLastTimeKey, bytes);
}

// For a server that sends no heartbeats. An earlier time will do if it fails.
inline void StoreLastTime(uint64_t ms, DB& db) {
  WriteBatch batch;
  PutLastTime(ms, batch);
  db.Write({.timeout = absl::ZeroDuration(), .frees_space = true}, batch)
      .IgnoreError();
}

// nullopt: there is none, or it cannot be read. The server can do without it.
inline std::optional<uint64_t> ReadLastTime(DB& db) {
  std::string bytes;
  uint64_t ms = 0;
  if (!db.Get(ReadOptions(), kLastTimeKey, &bytes).ok() ||
      !Decoder(bytes).ReadVarint64(&ms))
    return std::nullopt;
  return ms;
}

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_STORE_LAST_TIME_H_
