// ResourceManager is one memory budget, and one block cache within it, for
// several databases of a process.
//
//   auto resources = lissom::ResourceManager::Create(size_t{1} << 30);
//   if (!resources.ok()) return resources.status();
//   lissom::Options options;
//   options.resources = *resources;
//   auto users = lissom::DB::Open(options, "/data/users");
//   auto orders = lissom::DB::Open(options, "/data/orders");
//
// The budget counts what DBOptions::memory_budget counts, for all these
// databases together:
// - All databases put their blocks into the one cache. Blocks that are used
//   again stay there.
// - When the memtables of all databases together hold too much, large and old
//   ones are flushed, even if their database is idle.
// - What a flush frees serves the next memtable of any database, or makes room
//   for the cache. If neither needs it for seconds, it goes back to the system.
// - The buffers of running compactions take about a quarter of the budget at
//   most. Further compactions wait, in the order in which they became due.
//   Databases with a rate limiter have another quarter, so that they do not
//   hold the others up. Up to four different limiters can each have a
//   compaction running, even beyond that quarter.
// - A database gives its share back when its DB object and its iterators are
//   destroyed. The ResourceManager itself lives as long as a shared_ptr to it.
//
// Databases whose options set neither `resources` nor `memory_budget` share a
// default budget of the process in the same way. It exists while one of them is
// open. So together they take no more than a quarter of the memory that the
// process may use, however many there are. Databases that are opened for
// reading only share a second budget of this kind.
//
// Threads: thread-safe. A forked child must create its own. Do not derive from
// this class.
#ifndef LISSOM_RESOURCE_MANAGER_H_
#define LISSOM_RESOURCE_MANAGER_H_

#include <cstddef>
#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lissom/export.h"

namespace lissom {

class LISSOM_EXPORT ResourceManager {
 public:
  // Makes a manager with a budget of so many bytes. kInvalidArgument: it is not
  // 4 MiB to 64 TiB.
  static absl::StatusOr<std::shared_ptr<ResourceManager>> Create(
      size_t memory_budget);

  virtual ~ResourceManager() = default;
  ResourceManager(const ResourceManager&) = delete;
  ResourceManager& operator=(const ResourceManager&) = delete;

  // Returns the budget that was given to Create.
  virtual size_t memory_budget() const = 0;
  // Returns the bytes that cached blocks may take.
  virtual size_t block_cache_capacity() const = 0;
  // Returns the bytes that they take now.
  virtual size_t block_cache_usage() const = 0;
  // Returns the bytes that the memtables of all databases hold. Each is counted
  // to within an eighth of its size.
  virtual size_t memtable_bytes() const = 0;
  // Returns the bytes of flushed memtables that are kept for the next ones.
  size_t kept_memtable_bytes() const;
  // Returns the bytes that all memtables may take, including the kept ones.
  size_t memtable_limit() const;

  // Changes the capacity of the cache, also while databases use it. Blocks that
  // no longer fit are evicted at once. The databases then take as much more or
  // less memory. The cache keeps its number of shards, which is at most 64. So
  // after it has shrunk, blocks above a 64th of it may not be cached.
  // kInvalidArgument: it is more than 64 TiB.
  absl::Status SetBlockCacheCapacity(size_t bytes);
  // Changes the limit for memtables in the same way. If they hold too much,
  // flushes begin. A database never takes more than its own options allow.
  // kInvalidArgument: it is not 128 KiB to 64 TiB.
  absl::Status SetMemtableLimit(size_t bytes);

 private:
  friend class SharedResources;
  friend struct Options;
  ResourceManager() = default;

  // Options have this size, so they stay valid when the capacity changes.
  size_t first_cache_capacity_ = 0;
};

}  // namespace lissom

#endif  // LISSOM_RESOURCE_MANAGER_H_
