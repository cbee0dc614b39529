// CacheFiller puts the blocks of a table into the block cache while the table
// is written. Then the first reads of the table need no file. Copying a block
// from memory costs much less than reading, verifying and decompressing it.
//
// It uses only free room of the cache, and stops at the first block for which
// there is no room or no memory. It never fails: a block that it has not cached
// is read from the file.
//
// Its destructor removes the blocks from the cache. So it must live as long as
// the table is used, and no blocks stay if the table is never finished or read.
// Threads: thread-compatible.
#ifndef LISSOM_TABLE_BLOCK_CACHE_FILLER_H_
#define LISSOM_TABLE_BLOCK_CACHE_FILLER_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string_view>
#include <vector>

#include "table/block/bloom_filter.h"
#include "table/format/format.h"
#include "table/format/internal_key.h"
#include "util/memory/block_cache.h"

namespace lissom {

class CacheFiller {
 public:
  explicit CacheFiller(std::shared_ptr<BlockCache> cache);
  ~CacheFiller();
  CacheFiller(const CacheFiller&) = delete;
  CacheFiller& operator=(const CacheFiller&) = delete;

  // The readers of the table must use this key (TableReaderOptions).
  uint64_t cache_key() const { return cache_key_; }

  // False: AddData does nothing any more.
  bool takes_data() const { return adding_; }
  // `raw` is the block without compression and without its trailer.
  void AddData(const BlockHandle& handle, std::string_view raw);
  // Call this for the partitions in their order, after all data blocks. Data
  // blocks stay in the cache only together with their partition, because they
  // are found through it when they are removed.
  void AddPartition(const BlockHandle& handle, std::string_view bytes,
                    const KeyOrder& order, FilterId filter);

 private:
  const std::shared_ptr<BlockCache> cache_;
  const uint64_t cache_key_;
  bool adding_ = true;  // Data blocks.
  // The cached data blocks. Those from next_ on still wait for their partition.
  std::vector<BlockHandle> data_;
  size_t next_ = 0;
  std::vector<BlockHandle> partitions_;  // The cached ones.
};

}  // namespace lissom

#endif  // LISSOM_TABLE_BLOCK_CACHE_FILLER_H_
