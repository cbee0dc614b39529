// TableCounters counts what the readers of one database's files meet. The block
// cache does not count lookups itself, because databases may share it.
//
// Threads: thread-safe.
#ifndef LISSOM_TABLE_TABLE_COUNTERS_H_
#define LISSOM_TABLE_TABLE_COUNTERS_H_

#include <cstddef>
#include <cstdint>

#include "util/memory/block_cache.h"
#include "util/threads/striped_counter.h"

namespace lissom {

class TableCounters {
 public:
  // kIndex: partitions with their filters. kData: all others, also blobs.
  using Rank = BlockCache::Rank;

  void AddHit(Rank rank) { counters_.Add(IndexOf(kHits, rank)); }
  // Counts the result of a lookup in the cache, and returns it. Null: a miss.
  [[gnu::noinline]] const CachedBlock* Count(Rank rank,
                                             const CachedBlock* found) {
    counters_.Add(IndexOf(found != nullptr ? kHits : kMisses, rank));
    return found;
  }
  void AddFailedOpen() { counters_.Add(kFailedOpens); }

  uint64_t hits(Rank rank) const { return counters_.Sum(IndexOf(kHits, rank)); }
  uint64_t misses(Rank rank) const {
    return counters_.Sum(IndexOf(kMisses, rank));
  }
  uint64_t misses_of_thread(Rank rank) const {
    return counters_.Own(IndexOf(kMisses, rank));
  }
  uint64_t failed_opens() const { return counters_.Sum(kFailedOpens); }

 private:
  // Hits and misses have a counter for each rank.
  static constexpr size_t kHits = 0;
  static constexpr size_t kMisses = 2;
  static constexpr size_t kFailedOpens = 4;

  static constexpr size_t IndexOf(size_t first, Rank rank) {
    return first + (rank == Rank::kIndex ? 1 : 0);
  }

  StripedCounters<kFailedOpens + 1> counters_;
};

}  // namespace lissom

#endif  // LISSOM_TABLE_TABLE_COUNTERS_H_
