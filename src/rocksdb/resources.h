// The handles of what several databases may share: caches, limits for memtables
// and for the rate of writes, and the file system. A program may destroy such a
// handle as soon as it has put it into options.
//
// Threads: thread-safe.
#ifndef LISSOM_SRC_ROCKSDB_RESOURCES_H_
#define LISSOM_SRC_ROCKSDB_RESOURCES_H_

#include <atomic>
#include <cstddef>
#include <memory>
#include <mutex>

#include "lissom/file_system.h"
#include "lissom/rate_limiter.h"
#include "lissom/resource_manager.h"
#include "src/rocksdb/settings.h"

namespace lissom::rocksdb_c {

// lissom has one budget for the cache and the memtables. So the databases that
// use one cache share a ResourceManager, which is made for the first of them.
class Cache {
 public:
  explicit Cache(size_t capacity) : capacity_(capacity) {}

  size_t capacity() const { return capacity_.load(std::memory_order_relaxed); }
  // This takes effect when no database uses the cache any more.
  void set_capacity(size_t capacity) {
    capacity_.store(capacity, std::memory_order_relaxed);
  }
  size_t usage() const;
  // `memtable_bytes` is what the calling database wants besides the cache.
  std::shared_ptr<ResourceManager> Resources(size_t memtable_bytes);

 private:
  std::atomic<size_t> capacity_;
  mutable std::mutex mu_;
  std::weak_ptr<ResourceManager> resources_;  // Guarded by mu_.
};

}  // namespace lissom::rocksdb_c

struct rocksdb_cache_t {
  std::shared_ptr<lissom::rocksdb_c::Cache> cache;
};

struct rocksdb_write_buffer_manager_t {
  // The limit for the memtables of a database that is opened; 0: none.
  std::shared_ptr<std::atomic<size_t>> limit;
  bool has_cache = false;
};

struct rocksdb_ratelimiter_t {
  std::shared_ptr<lissom::RateLimiter> limiter;
};

struct rocksdb_filterpolicy_t {
  double bits_per_key = 0;
};

struct rocksdb_env_t : lissom::rocksdb_c::EnvSettings {
  std::shared_ptr<lissom::FileSystem> files = lissom::FileSystem::Posix();
};

#endif  // LISSOM_SRC_ROCKSDB_RESOURCES_H_
