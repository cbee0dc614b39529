// A *split block* is a compressed data block with one put, whose value is
// compressed by itself. So a compaction can read the key, and copy the value to
// another table, without decompressing it.
//
//   | header of a zstd frame | plain: all before the value | the value |
//
// To all other readers it is an ordinary frame of zstd, without a dictionary.
#ifndef LISSOM_TABLE_SPLIT_BLOCK_H_
#define LISSOM_TABLE_SPLIT_BLOCK_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "table/format/internal_key.h"
#include "table/internal_iterator.h"

namespace lissom {

// When a builder makes split blocks. Frames are usually smaller, and the tables
// of a compaction must not grow, so only flushes prefer split blocks.
enum class Splitting : uint8_t { kNever, kInsteadOfZstd, kPreferred };

struct SplitBlock {
  // Smaller values lose too much without a dictionary.
  static constexpr size_t kMinValueBytes = size_t{4} << 10;

  // Makes a split block of the data block `raw`. False: that is not of this
  // kind, or there is no memory.
  static bool Compress(int level, std::string_view raw, std::string* out);
  // The result refers to `stored`. nullopt: that is no split block.
  static std::optional<SplitBlock> Parse(std::string_view stored);

  // Replaces *out by the stored form. Returns the size of the data block.
  size_t Encode(std::string* out) const;

  InternalKeyView key;
  CompressedValue value;
};

}  // namespace lissom

#endif  // LISSOM_TABLE_SPLIT_BLOCK_H_
