// ResourceManager lets several databases in a process share one memory budget,
// and one block cache within that budget.
//
//   auto resources = lissom::ResourceManager::Create(size_t{1} << 30);
//   if (!resources.ok()) return resources.status();
//   lissom::Options options;
//   options.resources = *resources;
//   auto users = lissom::DB::Open(options, "/data/users");
//   auto orders = lissom::DB::Open(options, "/data/orders");
//
// The budget covers the same memory as DBOptions::memory_budget, for all these
// databases together:
// - All databases put their blocks into the same cache. Blocks that are read
//   repeatedly stay cached, whichever database they belong to.
// - When the memtables of all databases together use too much memory, large and
//   old ones are flushed, even if their database is idle.
// - If the flushes fall behind and the memtables exceed memtable_limit(), a
//   database that holds more than its equal share of that limit flushes its
//   memtables, and its writes wait for that. The other databases continue, so
//   memtables can reach about twice the limit. The cache shrinks meanwhile.
// - Memory that a flush frees is reused for the next memtable of any database,
//   or makes room for the cache. If neither needs it within seconds, it is
//   returned to the operating system.
// - The buffers of running compactions take at most about 25% of the budget.
//   Further compactions wait, in the order in which they became due. Databases
//   with a rate limiter get a separate 25%, so that they do not delay the
//   others. Up to four different limiters can each have a compaction running,
//   even if that exceeds the 25%. Limiters that are much slower than another
//   one do not count against it, so they cannot delay its compactions.
// - A database releases its share when its DB object and its iterators have
//   been destroyed. The ResourceManager itself lives as long as any shared_ptr
//   refers to it.
//
// Databases whose options set neither `resources` nor `memory_budget` share a
// process-wide default budget in the same way. That budget exists while at
// least one of them is open. However many such databases there are, they
// together take no more than 25% of the memory available to the process.
// Read-only databases share a second default budget.
//
// Threads: thread-safe. A forked child must create its own ResourceManager. Do
// not derive from this class.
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
  // Creates a manager with a memory budget of the given number of bytes.
  // kInvalidArgument: the budget is not between 4 MiB and 64 TiB.
  static absl::StatusOr<std::shared_ptr<ResourceManager>> Create(
      size_t memory_budget);

  virtual ~ResourceManager() = default;
  ResourceManager(const ResourceManager&) = delete;
  ResourceManager& operator=(const ResourceManager&) = delete;

  // Returns the budget that was given to Create.
  virtual size_t memory_budget() const = 0;
  // Returns the capacity of the block cache, in bytes.
  virtual size_t block_cache_capacity() const = 0;
  // Returns the bytes that cached blocks currently use.
  virtual size_t block_cache_usage() const = 0;
  // Returns the bytes that the memtables of all databases use. Each memtable is
  // counted to within 12.5% of its size.
  virtual size_t memtable_bytes() const = 0;
  // Returns the bytes of flushed memtables that are kept for reuse by new ones.
  size_t kept_memtable_bytes() const;
  // Returns the limit on the bytes of all memtables, including the memory that
  // is kept for reuse.
  size_t memtable_limit() const;

  // Changes the capacity of the block cache, even while databases are using it.
  // Blocks that no longer fit are evicted immediately. The databases' total
  // memory use grows or shrinks by the same amount. The cache keeps its number
  // of shards, which is at most 64. After it has shrunk, blocks larger than
  // 1/64 of its capacity may therefore not be cached.
  // kInvalidArgument: the capacity is more than 64 TiB.
  absl::Status SetBlockCacheCapacity(size_t bytes);
  // Changes the memory limit for memtables in the same way. If the memtables
  // exceed the new limit, flushes start. A database never uses more than its
  // own options allow.
  // kInvalidArgument: the limit is not between 128 KiB and 64 TiB.
  absl::Status SetMemtableLimit(size_t bytes);

 private:
  friend class SharedResources;
  friend struct Options;
  ResourceManager() = default;

  // Options use this initial capacity, so they stay valid when it changes.
  size_t first_cache_capacity_ = 0;
};

}  // namespace lissom

#endif  // LISSOM_RESOURCE_MANAGER_H_
