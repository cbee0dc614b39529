// SharedResources implements ResourceManager: it has the block cache and the
// memory of memtables and compactions that databases with a common memory
// budget share. A database that shares nothing has one, too.
//
// Threads: thread-safe.
#ifndef LISSOM_DB_OPEN_RESOURCES_H_
#define LISSOM_DB_OPEN_RESOURCES_H_

#include <cstddef>
#include <memory>

#include "db/compaction/compaction_memory.h"
#include "db/memtable/memtable_memory.h"
#include "lissom/options.h"
#include "lissom/resource_manager.h"
#include "util/memory/block_cache.h"

namespace lissom {

class SharedResources final : public ResourceManager {
 public:
  // The resources for a database with these options: those in the options. If
  // there are none and the options have a memory budget, new ones. Otherwise
  // the default ones of the process, which all databases without a budget
  // share; if the options have a block_cache_size, the database gets its own
  // cache with them. Read-only databases share other default ones: a forked
  // child may go on using them, so they must have no lock that a thread of a
  // writable database may hold.
  enum class Access : uint8_t { kWrite, kRead };
  static std::shared_ptr<SharedResources> For(const Options& options,
                                              Access access = Access::kWrite);

  // Requires: all sizes in `sizes` are set.
  explicit SharedResources(const Options& sizes);
  // Shares the memory of memtables and compactions with `others`, but has its
  // own cache.
  SharedResources(std::shared_ptr<const SharedResources> others,
                  size_t block_cache_size);

  const std::shared_ptr<BlockCache>& cache() const { return cache_; }
  const std::shared_ptr<MemtableMemory>& memtables() const {
    return memtables_;
  }
  CompactionMemory& compactions() const { return *compactions_; }

  size_t memory_budget() const override { return memory_budget_; }
  size_t block_cache_capacity() const override { return cache_->capacity(); }
  size_t block_cache_usage() const override { return cache_->usage(); }
  size_t memtable_bytes() const override { return memtables_->bytes(); }

 private:
  const std::shared_ptr<const SharedResources> others_;  // Or null.
  const size_t memory_budget_;
  const std::shared_ptr<BlockCache> cache_;
  const std::shared_ptr<MemtableMemory> memtables_;
  const std::shared_ptr<CompactionMemory> compactions_;
};

}  // namespace lissom

#endif  // LISSOM_DB_OPEN_RESOURCES_H_
