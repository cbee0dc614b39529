// The handles of what several databases may share: caches, limits for memtables
// and for the rate of writes, and the file system. A program may destroy such a
// handle as soon as it has put it into options.
//
// Threads: thread-safe.
#ifndef LISSOM_SRC_ROCKSDB_RESOURCES_RESOURCES_H_
#define LISSOM_SRC_ROCKSDB_RESOURCES_RESOURCES_H_

#include <atomic>
#include <cstddef>
#include <memory>
#include <utility>

#include "db/bindings.h"
#include "lissom/file_system.h"
#include "lissom/rate_limiter.h"
#include "src/rocksdb/settings.h"
#include "util/os/descriptor_retries.h"
#include "util/threads/while_used.h"

namespace lissom::rocksdb_c {

inline constexpr size_t kMaxMemoryBytes = size_t{1} << 45;

// The limit for what has none in RocksDB: lissom's default budget.
size_t AffordableBytes();

// A cache of RocksDB. It has a block cache while databases use it.
class Cache {
 public:
  explicit Cache(size_t capacity) : capacity_(capacity) {}

  size_t capacity() const { return capacity_; }
  void SetCapacity(size_t capacity);
  size_t usage() const;  // With the memtables that count for it.

  // If `instead` is not null, it is the result, and this only reports its
  // usage.
  std::shared_ptr<BlockCache> Blocks(
      const std::shared_ptr<BlockCache>& instead = nullptr) const;

 private:
  size_t BlockBytes() const;

  std::atomic<size_t> capacity_;
  mutable WhileUsed<BlockCache> own_;
  mutable WhileUsed<BlockCache> instead_;
};

// What options have if the program sets no cache.
struct DefaultCaches {
  static constexpr size_t kBytes = size_t{32} << 20;
  Cache of_writers{kBytes};
  Cache of_readers{kBytes};
};

// A write buffer manager. It has the memory of memtables while databases use
// it.
class MemtableLimit {
 public:
  // 0 bytes are no limit. If there is a cache, the memtables count for it.
  MemtableLimit(size_t bytes, std::shared_ptr<Cache> cache)
      : bytes_(bytes), cache_(std::move(cache)) {}

  size_t bytes() const { return bytes_; }
  void SetBytes(size_t bytes);
  bool is_part_of_cache() const { return cache_ != nullptr; }
  // Returns a number of the memory, or 0 if no database uses it.
  size_t Read(size_t (MemtableMemory::*number)() const);

  std::shared_ptr<MemtableMemory> Memtables();

 private:
  MemtableMemory::Sizes Sizes() const;

  std::atomic<size_t> bytes_;
  const std::shared_ptr<Cache> cache_;
  WhileUsed<MemtableMemory> memtables_;
};

}  // namespace lissom::rocksdb_c

struct rocksdb_cache_t {
  std::shared_ptr<lissom::rocksdb_c::Cache> cache;
};

struct rocksdb_write_buffer_manager_t {
  std::shared_ptr<lissom::rocksdb_c::MemtableLimit> limit;
};

struct rocksdb_ratelimiter_t {
  std::atomic<int64_t> bytes_per_second;  // As the program has set it.
  std::shared_ptr<lissom::RateLimiter> limiter;
  bool limits_writes = true;  // Reads are never limited.
};

struct rocksdb_filterpolicy_t {
  double bits_per_key = 0;
};

struct rocksdb_env_t : lissom::rocksdb_c::EnvSettings {
  std::shared_ptr<lissom::FileSystem> files =
      lissom::WithDescriptorRetries(lissom::FileSystem::Posix());
  int compaction_threads = 1;  // Both are only for the getters.
  int flush_threads = 0;
};

#endif  // LISSOM_SRC_ROCKSDB_RESOURCES_RESOURCES_H_
