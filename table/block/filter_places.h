// FilterPlaces remembers where the filters of a table's partitions are in
// memory. With it a Get prefetches the line of a filter at once. Without it the
// Get would first wait for the partition, which knows the place of its filter.
//
// A place is only a hint: the cache may have evicted the partition, and loaded
// it again at another place. Then the wrong address is prefetched. Nothing is
// ever read through a place.
// Threads: thread-safe.
#ifndef LISSOM_TABLE_BLOCK_FILTER_PLACES_H_
#define LISSOM_TABLE_BLOCK_FILTER_PLACES_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>

#include "table/block/bloom_filter.h"

namespace lissom {

class FilterPlaces {
 public:
  FilterPlaces() = default;
  explicit FilterPlaces(size_t partitions)
      : places_(new std::atomic<uint64_t>[partitions]()) {}
  static size_t BytesFor(size_t partitions) {
    return partitions * sizeof(std::atomic<uint64_t>);
  }

  // Returns the address of the line that the filter of the partition reads for
  // `hash`. Null: its place is not known.
  const void* LineOf(uint32_t partition, uint64_t hash) const {
    const uint64_t place = places_[partition].load(std::memory_order_relaxed);
    const uint64_t line = (place >> kCountBits) +
                          BloomFilterView::LineIndex(hash, place & kMaxCount);
    // NOLINTNEXTLINE(performance-no-int-to-ptr): it is only prefetched.
    return reinterpret_cast<const void*>(line * kBloomLineSize);
  }

  // Call this whenever the filter is read. It seldom writes, so that threads do
  // not take the places out of each other's caches.
  void Note(uint32_t partition, const BloomFilterView& filter) const {
    const uint64_t first =
        reinterpret_cast<uintptr_t>(filter.data()) / kBloomLineSize;
    const uint64_t place =
        filter.lines() <= kMaxCount ? first << kCountBits | filter.lines() : 0;
    std::atomic<uint64_t>& noted = places_[partition];
    if (noted.load(std::memory_order_relaxed) != place) {
      noted.store(place, std::memory_order_relaxed);
    }
  }

 private:
  // A place is the number of the filter's first line in memory, and the number
  // of its lines in the low bits. Addresses have 48 bits.
  static constexpr int kCountBits = 22;
  static constexpr uint64_t kMaxCount = (uint64_t{1} << kCountBits) - 1;

  std::unique_ptr<std::atomic<uint64_t>[]> places_;
};

}  // namespace lissom

#endif  // LISSOM_TABLE_BLOCK_FILTER_PLACES_H_
