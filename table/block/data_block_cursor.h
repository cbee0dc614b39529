// DataBlockCursor iterates over the entries of a data block.
// Threads: thread-compatible. It borrows the block.
#ifndef LISSOM_TABLE_BLOCK_DATA_BLOCK_CURSOR_H_
#define LISSOM_TABLE_BLOCK_DATA_BLOCK_CURSOR_H_

#include <cstddef>
#include <cstdint>
#include <string_view>

#include "absl/container/inlined_vector.h"
#include "table/block/data_block.h"
#include "table/format/internal_key.h"

namespace lissom {

// A position in a data block: at an entry, or at none. If it is at none, it
// does not know whether it left the block at the beginning or at the end.
class DataBlockCursor {
 public:
  explicit DataBlockCursor(const KeyOrder& order) : order_(order) {}

  // Returns what DataBlock::Find returns, but works in every order, because it
  // asks the comparator instead of the tags.
  static uint32_t Find(const KeyOrder& order, const DataBlock& block,
                       const LookupKey& key);

  // Moves the cursor to `block`, at no entry. The block must live until the
  // next Attach or Detach.
  void Attach(const DataBlock* block);
  void Detach() { Attach(nullptr); }

  bool Valid() const { return index_ < count_; }
  void SeekToFirst() { MoveTo(0); }
  void SeekToLast() { MoveTo(count_ - 1); }
  // The first entry that is not before `target`.
  void Seek(const InternalKeyView& target) {
    BeginSeek(target);
    ChooseEntry(target);
    EndSeek();
  }
  // The three steps of Seek. Each prefetches what the next one reads. Do other
  // work between them if there is any, but do not use the cursor.
  void BeginSeek(const InternalKeyView& target);
  void ChooseEntry(const InternalKeyView& target);
  void EndSeek() { MoveTo(sought_); }
  void Next() { MoveTo(index_ + 1); }
  void Prev() { MoveTo(index_ == 0 ? count_ : index_ - 1); }

  // For callers that read the entries of the block themselves. Requires:
  // Valid(), and `suffix` is that of entry `index`. SkipTo returns its user
  // key. Afterwards key() and value() must not be called before the next move.
  const DataBlock* block() const { return block_; }
  uint32_t index() const { return index_; }
  std::string_view SkipTo(uint32_t index, std::string_view suffix) {
    index_ = index;
    return KeyWith(suffix);
  }

  // Requires: Valid(). The key lives until the next move.
  InternalKeyView key() const { return {user_key_, block_->trailer(index_)}; }
  std::string_view value() const { return value_; }

 private:
  void MoveTo(uint32_t index) {
    index_ = index;
    if (index >= count_) return;
    const DataBlock::Entry entry = block_->entry(index);
    // GCC would copy whole views through the stack, which stalls the CPU.
    value_ = {entry.value.data(), entry.value.size()};
    const std::string_view key = KeyWith(entry.suffix);
    user_key_ = {key.data(), key.size()};
  }
  std::string_view KeyWith(std::string_view suffix) {
    if (prefix_size_ == 0)
      return {suffix.data() - joined_size_, suffix.size() + joined_size_};
    char* to = buffer_.data() + prefix_size_;
    if (suffix.size() <= kShortSuffix) {
      // This always copies 16 bytes, because a constant size is faster. The
      // block and the buffer have enough room for it.
      __builtin_memcpy(to, suffix.data(), kShortSuffix);
    } else {
      to = LongSuffixRoom(suffix.size());
      __builtin_memcpy(to, suffix.data(), suffix.size());
    }
    return {to - prefix_size_, prefix_size_ + suffix.size()};
  }
  [[gnu::noinline]] bool JoinSingleKey();
  char* LongSuffixRoom(size_t size);

  uint32_t SearchHeads(const InternalKeyView& target);
  uint32_t LowerBound(const InternalKeyView& target, uint32_t low,
                      uint32_t high);

  static constexpr size_t kShortSuffix = 16;
  static_assert(kShortSuffix <= DataBlock::kSlack);

  const KeyOrder& order_;
  const DataBlock* block_ = nullptr;
  uint32_t count_ = 0;
  uint32_t index_ = 0;
  size_t prefix_size_ = 0;
  std::string_view user_key_;
  std::string_view value_;
  // The prefix, followed by room for a suffix. Most keys need no allocation.
  absl::InlinedVector<char, 64> buffer_;
  // In a block with one entry, the suffix may come right after the prefix. The
  // key, which may be large, is then used in place and not copied: this is the
  // size of the prefix, and prefix_size_ is 0. Otherwise this is 0.
  size_t joined_size_ = 0;
  // During a seek: the first entry that may be the result. count_: none yet.
  uint32_t sought_ = 0;
  LookupKey sought_key_;  // The target, if it can be found by its tag.
};

}  // namespace lissom

#endif  // LISSOM_TABLE_BLOCK_DATA_BLOCK_CURSOR_H_
