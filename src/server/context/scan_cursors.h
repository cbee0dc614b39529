// ScanCursors turns a place among the keys into the cursor of SCAN, and back.
// Clients keep cursors in floating-point numbers, so a cursor has 53 bits:
//
//   handle (39 bits) | hash slot (14 bits)
//
// The handle is a hash of the key at which the scan goes on, or 0 where the
// hash slot begins. Only the newest handles are remembered, and only by this
// server. An unknown handle begins its hash slot again, so keys may be repeated
// but none is missed.
//
// With --redirect a handle also stands for the ScanShare::version under which
// the scan began, so it is needed even where a hash slot begins.
//
// Threads: thread-safe.
#ifndef LISSOM_SRC_SERVER_CONTEXT_SCAN_CURSORS_H_
#define LISSOM_SRC_SERVER_CONTEXT_SCAN_CURSORS_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <string>

#include "absl/base/thread_annotations.h"
#include "src/cluster/wire/key_page.h"
#include "util/threads/mutex.h"

namespace lissom::server {

class ScanCursors {
 public:
  static constexpr size_t kMaxBytes = size_t{8} << 20;

  // Returns 0 only for the place before all keys. `share` is 0 if the scan
  // covers all partitions.
  uint64_t CursorOf(const cluster::KeyPosition& position, uint64_t share = 0);
  // These take any number. The share of an unknown handle is 0.
  cluster::KeyPosition PositionOf(uint64_t cursor) const;
  uint64_t ShareOf(uint64_t cursor) const;

 private:
  struct Entry {
    std::string key;
    uint64_t share = 0;
  };

  mutable Mutex mu_;
  std::map<uint64_t, Entry> keys_ ABSL_GUARDED_BY(mu_);  // By cursor.
  std::deque<uint64_t> oldest_first_ ABSL_GUARDED_BY(mu_);
  size_t bytes_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_SERVER_CONTEXT_SCAN_CURSORS_H_
