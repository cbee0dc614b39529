// SharedResources implements ResourceManager: it has the block cache and the
// memory of memtables and compactions that databases with a common memory
// budget share. A database that shares nothing has one, too, and so has one
// that shares only some of these parts.
//
// Threads: thread-safe.
#ifndef LISSOM_DB_OPEN_RESOURCES_H_
#define LISSOM_DB_OPEN_RESOURCES_H_

#include <cstddef>
#include <cstdint>
#include <memory>

#include "db/compaction/compaction_memory.h"
#include "db/data_files/table_file.h"
#include "db/memtable/memtable_memory.h"
#include "lissom/options.h"
#include "lissom/resource_manager.h"
#include "util/memory/block_cache.h"

namespace lissom {

// Gives each column family of one database memory of its own, as in RocksDB.
class FamilyMemory : public FamilyCaches {
 public:
  // What the memtables of all families may contain together at the moment.
  virtual size_t memtable_bytes() const = 0;
};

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
  // Requires: the options have resources, as those of an open database.
  static const SharedResources& Of(const Options& options) {
    return static_cast<const SharedResources&>(*options.resources);
  }

  // Requires: all sizes in `sizes` are set.
  explicit SharedResources(const Options& sizes);
  // Has these parts, and shares those of `others` for all that are null or 0.
  struct Parts {
    size_t budget = 0;
    std::shared_ptr<BlockCache> cache = nullptr;
    std::shared_ptr<MemtableMemory> memtables = nullptr;
    std::shared_ptr<const FamilyMemory> families = nullptr;
  };
  SharedResources(std::shared_ptr<const SharedResources> others, Parts parts);

  const std::shared_ptr<BlockCache>& cache() const { return parts_.cache; }
  const std::shared_ptr<MemtableMemory>& memtables() const {
    return parts_.memtables;
  }
  // A compaction keeps its buffers while it waits for a rate limiter. So the
  // databases with a limiter have memory apart from those without one.
  CompactionMemory& CompactionsFor(const Options& options) const {
    return options.rate_limiter == nullptr ? *compactions_
                                           : *limited_compactions_;
  }
  // Null: all families have cache(), and share the memtables of the default
  // one.
  const std::shared_ptr<const FamilyMemory>& families() const {
    return parts_.families;
  }

  size_t memory_budget() const override { return parts_.budget; }
  size_t block_cache_capacity() const override { return cache()->capacity(); }
  size_t block_cache_usage() const override { return cache()->usage(); }
  size_t memtable_bytes() const override { return memtables()->bytes(); }

 private:
  friend class ResourceManager;
  void Connect();

  const std::shared_ptr<const SharedResources> others_;  // Or null.
  const std::shared_ptr<CompactionMemory> compactions_;
  const std::shared_ptr<CompactionMemory> limited_compactions_;
  // Only constructors change these two.
  Parts parts_;
  size_t max_lent_ = 0;  // What memtables may take from the cache.
};

// What the memtables of all column families of an open database may contain
// together at the moment.
size_t CurrentMemtableShare(const Options& options);

}  // namespace lissom

#endif  // LISSOM_DB_OPEN_RESOURCES_H_
