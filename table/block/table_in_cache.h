// How the blocks of a table are named in the block cache, and how they are
// removed from it. `file` is the table's number from BlockCache::NewFileKey.
#ifndef LISSOM_TABLE_BLOCK_TABLE_IN_CACHE_H_
#define LISSOM_TABLE_BLOCK_TABLE_IN_CACHE_H_

#include <cstdint>

#include "table/block/index_block.h"
#include "table/format/format.h"
#include "util/memory/block_cache.h"

namespace lissom {

// Data blocks have even keys, and index blocks odd ones. Otherwise a malicious
// file could give both kinds the same key, and a reader would use a cached
// block of the wrong kind.
inline BlockKey DataKey(uint64_t file, const BlockHandle& handle) {
  return {file, handle.offset * 2};
}
inline BlockKey IndexKey(uint64_t file, const BlockHandle& handle) {
  return {file, handle.offset * 2 + 1};
}
// No file is so large that an offset, doubled, has the highest bit.
inline BlockKey RangeDeletesKey(uint64_t file, const BlockHandle& handle) {
  return {file, handle.offset | uint64_t{1} << 63};
}

// Removes the data blocks that `partition` lists.
void EraseDataBlocks(BlockCache& cache, uint64_t file,
                     const IndexBlock& partition);
// Removes a partition and its data blocks. If the partition is not in the
// cache, the data blocks stay until they are evicted.
void ErasePartition(BlockCache& cache, uint64_t file,
                    const BlockHandle& handle);

}  // namespace lissom

#endif  // LISSOM_TABLE_BLOCK_TABLE_IN_CACHE_H_
