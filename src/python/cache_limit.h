// CacheLimit keeps the block cache small in a process that is one of several
// readers. By default a cache may take a fifth of the machine, and the kernel
// already holds the files once for all of them.
//
// The size of a cache is fixed, also in a forked child. So reads stop adding
// data blocks to it instead. Indexes and filters are still cached, and as many
// tables stay open as in any other reader.
//
// Threads: all functions need the GIL.
#ifndef LISSOM_SRC_PYTHON_CACHE_LIMIT_H_
#define LISSOM_SRC_PYTHON_CACHE_LIMIT_H_

#include <cstddef>
#include <cstdint>

#include "lissom/db.h"
#include "src/python/waiting.h"

namespace lissom::python {

class CacheLimit {
 public:
  enum class Holds : uint8_t { kNever, kAfterFork, kAlways };

  explicit CacheLimit(Holds holds) : holds_(holds) {}

  bool holds() const {
    return holds_ == Holds::kAlways ||
           (holds_ == Holds::kAfterFork && IsForkedChild());
  }

  // Returns ReadOptions::fill_cache for a read of so many keys.
  bool MayFill(const DB& db, size_t keys) {
    if (!holds()) return true;
    if (keys > kMaxKeys) return false;
    if (keys >= keys_until_look_) {
      has_room_ = db.GetMetrics().block_cache_usage < kBytes;
      // A full cache gets room only when the writer replaces tables.
      keys_until_look_ = has_room_ ? 16 : 16 * kMaxKeys;
    } else {
      keys_until_look_ -= keys;
    }
    return has_room_;
  }

 private:
  static constexpr uint64_t kBytes = 32 << 20;
  static constexpr size_t kMaxKeys = 1024;  // More could go far beyond that.

  const Holds holds_;
  size_t keys_until_look_ = 0;  // The metrics cost too much for every read.
  bool has_room_ = true;
};

}  // namespace lissom::python

#endif  // LISSOM_SRC_PYTHON_CACHE_LIMIT_H_
