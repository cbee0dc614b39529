#include "table/block/data_block_cursor.h"

#include <algorithm>
#include <cstring>
#include <utility>

namespace lissom {

void DataBlockCursor::Attach(const DataBlock* block) {
  block_ = block;
  index_ = 0;
  count_ = 0;
  if (block == nullptr) return;
  count_ = block->count();
  index_ = count_;
  const std::string_view prefix = block->prefix();
  prefix_size_ = prefix.size();
  joined_size_ = 0;
  if (prefix_size_ == 0) return;
  if (count_ == 1 && JoinSingleKey()) return;
  if (buffer_.size() < prefix_size_ + kShortSuffix) {
    buffer_.resize(prefix_size_ + kShortSuffix);
  }
  std::memcpy(buffer_.data(), prefix.data(), prefix_size_);
}

// Returns false if there are other bytes between the prefix and the suffix.
bool DataBlockCursor::JoinSingleKey() {
  const std::string_view prefix = block_->prefix();
  if (block_->entry(0).suffix.data() != prefix.data() + prefix.size()) {
    return false;
  }
  joined_size_ = std::exchange(prefix_size_, 0);
  return true;
}

char* DataBlockCursor::LongSuffixRoom(size_t size) {
  if (buffer_.size() < prefix_size_ + size) buffer_.resize(prefix_size_ + size);
  return buffer_.data() + prefix_size_;
}

uint32_t DataBlockCursor::Find(const KeyOrder& order, const DataBlock& block,
                               const LookupKey& key) {
  DataBlockCursor cursor(order);
  cursor.Attach(&block);
  cursor.Seek(key.seek_key());
  return cursor.Valid() && order.IsSameKey(cursor.key().user_key, key.user_key)
             ? cursor.index()
             : block.count();
}

void DataBlockCursor::BeginSeek(const InternalKeyView& target) {
  // Most seeks are for a key that exists. The tags lead to it, and they are in
  // the first lines of the block. The heads are elsewhere in memory.
  sought_ = count_;
  const SequenceNumber sequence = TrailerSequence(target.trailer);
  if (target.trailer == SeekTrailer(sequence) && order_.has_equal_bytes()) {
    sought_key_ = LookupKey(target.user_key, sequence);
    sought_ = block_->BeginFind(sought_key_);
  }
  if (sought_ == count_) block_->FetchHeads();
}

void DataBlockCursor::ChooseEntry(const InternalKeyView& target) {
  if (sought_ < count_) sought_ = block_->EndFind(sought_, sought_key_);
  if (sought_ < count_) return;
  sought_ = SearchHeads(target);
  if (sought_ < count_) block_->FetchEntry(sought_);
}

// Returns the first index whose key is not before `target`, or count_.
uint32_t DataBlockCursor::SearchHeads(const InternalKeyView& target) {
  const uint32_t* heads = block_->heads(order_);
  // Heads can be compared only if the target also has the block's prefix.
  if (heads == nullptr || target.user_key.substr(0, prefix_size_) !=
                              std::string_view(block_->prefix())) {
    return LowerBound(target, 0, count_);
  }
  const uint32_t head = static_cast<uint32_t>(
      order_.Head(target.user_key.substr(prefix_size_)) >> 32);
  const uint32_t* first = heads;
  for (uint32_t n = count_; n > 1;) {
    const uint32_t half = n / 2;
    first += first[half - 1] < head ? half : 0;  // No branch to mispredict.
    n -= half;
  }
  first += *first < head ? 1 : 0;
  const uint32_t* const end = heads + count_;
  const uint32_t low = static_cast<uint32_t>(first - heads);
  if (first == end || *first != head) return low;
  const uint32_t* const last = std::upper_bound(first, end, head);
  return LowerBound(target, low, static_cast<uint32_t>(last - heads));
}

// Returns the first index in [low, high) whose key is not before `target`, or
// `high` if there is none.
uint32_t DataBlockCursor::LowerBound(const InternalKeyView& target,
                                     uint32_t low, uint32_t high) {
  while (low < high) {
    const uint32_t middle = low + (high - low) / 2;
    // Without heads, each step would wait for memory.
    if (high - low > 2) {
      block_->FetchKey(low + (middle - low) / 2);
      block_->FetchKey(middle + (high - middle + 1) / 2);
    }
    MoveTo(middle);
    if (order_.Compare(key(), target) < 0) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

}  // namespace lissom
