#include "table/block/cache_filler.h"

#include <cstring>
#include <utility>

#include "table/block/data_block.h"
#include "table/block/index_block.h"
#include "table/block/table_in_cache.h"
#include "util/guarded.h"

namespace lissom {

CacheFiller::CacheFiller(std::shared_ptr<BlockCache> cache)
    : cache_(std::move(cache)), cache_key_(cache_->NewFileKey()) {}

CacheFiller::~CacheFiller() {
  Quietly([this] {
    for (const BlockHandle& partition : partitions_) {
      ErasePartition(*cache_, cache_key_, partition);
    }
    for (; next_ < data_.size(); ++next_) {
      cache_->Erase(DataKey(cache_key_, data_[next_]));
    }
    cache_->Reclaim();
  });
}

void CacheFiller::AddData(const BlockHandle& handle, std::string_view raw) {
  if (!std::exchange(adding_, false)) return;
  Ref<DataBlock> block = DataBlock::Allocate(raw.size(), &cache_->memory());
  if (!block) return;
  std::memcpy(block->mutable_data(), raw.data(), raw.size());
  if (block->Parse(raw.size())) return;
  Quietly([&] {
    data_.push_back(handle);
    adding_ = cache_->InsertIfRoom(DataKey(cache_key_, handle), *block);
  });
}

void CacheFiller::AddPartition(const BlockHandle& handle,
                               std::string_view bytes, const KeyOrder& order,
                               FilterId filter) {
  Quietly([&] {
    const Ref<IndexBlock> partition = IndexBlock::Create(&cache_->memory());
    if (partition->Parse(bytes, order, filter, handle.offset)) return;
    partitions_.push_back(handle);
    if (cache_->InsertIfRoom(IndexKey(cache_key_, handle), *partition,
                             BlockCache::Rank::kIndex)) {
      // Otherwise the first read of each block would have to search for it.
      for (uint32_t i = 0; i < partition->count() && !data_.empty(); ++i) {
        cache_->Link(DataKey(cache_key_, partition->handle(i)),
                     partition->slots(), i);
      }
    } else {
      // This makes room for the next partitions.
      EraseDataBlocks(*cache_, cache_key_, *partition);
    }
    const uint64_t last = partition->handle(partition->count() - 1).offset;
    while (next_ < data_.size() && data_[next_].offset <= last) ++next_;
    if (next_ == data_.size()) data_ = std::vector<BlockHandle>();
  });
}

}  // namespace lissom
