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

namespace lissom {

class DataBlockBuilder {
 public:
  DataBlockBuilder() = default;
  // For measurements: if `share_prefix` is false, whole keys are stored.
  explicit DataBlockBuilder(bool share_prefix) : share_prefix_(share_prefix) {}

  // Requires: `key` comes after the last key; `hash` is its KeyHash; the block
  // stays smaller than kMaxBlockSize.
  void Add(const InternalKeyView& key, uint64_t hash, std::string_view value);

  bool empty() const { return tags_.empty(); }
  size_t count() const { return tags_.size(); }

  // The approximate size of the block with one more entry of these sizes. Only
  // Finish knows the exact prefix and the width of the trailers.
  size_t SizeWith(size_t key_size, size_t value_size) const;
  size_t size() const { return empty() ? 0 : SizeWith(0, 0); }

  // Appends the block to *to and starts the next one. Requires: !empty().
  void Finish(std::string* to);

 private:
  struct Layout;
  Layout Plan() const;

  bool share_prefix_ = true;
  std::string tags_;
  std::string data_;            // Each whole key, followed by its value.
  std::vector<size_t> starts_;  // Where entries begin in data_.
  std::vector<uint32_t> key_sizes_;
  std::vector<uint64_t> trailers_;
  size_t prefix_size_ = 0;  // Of the prefix that all keys so far share.
};

}  // namespace lissom

#endif  // LISSOM_TABLE_BLOCK_DATA_BLOCK_BUILDER_H_
