// DataBlockBuilder collects sorted entries and makes one data block of them
// (data_block.h has the layout). Use the same builder for many blocks: it
// allocates no memory once its buffers have grown.
// Threads: thread-compatible.
#ifndef LISSOM_TABLE_BLOCK_DATA_BLOCK_BUILDER_H_
#define LISSOM_TABLE_BLOCK_DATA_BLOCK_BUILDER_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "table/format/internal_key.h"
#include "util/search.h"

namespace lissom {

class DataBlockBuilder {
 public:
  DataBlockBuilder() = default;
  // For measurements: if `share_prefix` is false, whole keys are stored.
  explicit DataBlockBuilder(bool share_prefix) : share_prefix_(share_prefix) {}

  // Requires: `key` comes after the last key; `hash` is its KeyHash; the block
  // stays smaller than kMaxBlockSize.
  void Add(const InternalKeyView& key, uint64_t hash, std::string_view value) {
    Add(key, hash, value, empty() ? 0 : SharedPrefix(last_key(), key.user_key));
  }
  // The same for a caller that knows how many first bytes the two keys share.
  void Add(const InternalKeyView& key, uint64_t hash, std::string_view value,
           size_t shared);

  bool empty() const { return entries_.empty(); }
  size_t count() const { return entries_.size(); }
  // Valid until the next Add. Requires: !empty().
  std::string_view last_key() const {
    return {data_.data() + entries_.back().start, entries_.back().key_size};
  }

  // The approximate size of the block with one more entry of these sizes. Only
  // Finish knows the exact prefix and the width of the trailers.
  size_t SizeWith(size_t key_size, size_t value_size) const;
  size_t size() const { return empty() ? 0 : SizeWith(0, 0); }

  // Appends the block to *to and starts the next one. Requires: !empty().
  void Finish(std::string* to);

 private:
  struct Entry {
    uint64_t trailer;
    size_t start;  // In data_.
    uint32_t key_size;
    uint8_t tag;
  };
  struct Layout;
  Layout Plan() const;

  bool share_prefix_ = true;
  std::vector<Entry> entries_;
  // Each whole key, followed by its value, in the first used_ bytes.
  std::string data_;
  size_t used_ = 0;
  size_t prefix_size_ = 0;  // Of the prefix that all keys so far share.
};

}  // namespace lissom

#endif  // LISSOM_TABLE_BLOCK_DATA_BLOCK_BUILDER_H_
