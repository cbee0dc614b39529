#include "table/block/table_in_cache.h"

namespace lissom {

void EraseDataBlocks(BlockCache& cache, uint64_t file,
                     const IndexBlock& partition) {
  for (uint32_t i = 0; i < partition.count(); ++i) {
    cache.Erase(DataKey(file, partition.handle(i)));
  }
  cache.Reclaim();
}

void ErasePartition(BlockCache& cache, uint64_t file,
                    const BlockHandle& handle) {
  const Ref<const CachedBlock> partition = cache.Erase(IndexKey(file, handle));
  if (!partition) return;
  EraseDataBlocks(cache, file, static_cast<const IndexBlock&>(*partition));
}

}  // namespace lissom
