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
// A client that changes servers for each page may therefore never get through a
// hash slot of over 10,000 keys.
//
// With --redirect a handle also stands for the partitions that the scan covers,
// so it is needed even where a hash slot begins. Only such handles are odd.
//
// Threads: thread-safe.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_SCAN_CURSORS_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_SCAN_CURSORS_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "src/distributed/cluster/wire/key_page.h"
#include "util/threads/mutex.h"

namespace lissom::server {

class ScanCursors {
 public:
  static constexpr size_t kMaxBytes = size_t{8} << 20;

  struct Share {
    uint64_t version = 0;  // That of ScanShare when the scan began.
    std::vector<bool> covers;
  };

  // Returns 0 only for the place before all keys. `share` is null if the scan
  // covers all partitions.
  uint64_t CursorOf(const cluster::KeyPosition& position,
                    const std::shared_ptr<const Share>& share = nullptr);
  // These take any number. The share of an unknown handle is null.
  cluster::KeyPosition PositionOf(uint64_t cursor) const;
  std::shared_ptr<const Share> ShareOf(uint64_t cursor) const;
  static bool IsOfAShare(uint64_t cursor) {
    return cursor / cluster::kHashSlotCount % 2 == 1;
  }

 private:
  struct Entry {
    std::string key;
    std::shared_ptr<const Share> share;
    size_t bytes() const;
  };

  mutable Mutex mu_;
  std::map<uint64_t, Entry> keys_ ABSL_GUARDED_BY(mu_);  // By cursor.
  std::deque<uint64_t> oldest_first_ ABSL_GUARDED_BY(mu_);
  size_t bytes_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_SCAN_CURSORS_H_
