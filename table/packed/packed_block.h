// A *packed block* is the stored form of a data block in which each value is
// compressed alone. So a compaction can copy the values, and a point read
// decompresses only one. table/FORMAT.md has the bytes.
//
//   | sizes | ids of dictionaries | compressed values | key block |
//
// The *key block* is a data block in which these values are empty.
#ifndef LISSOM_TABLE_PACKED_PACKED_BLOCK_H_
#define LISSOM_TABLE_PACKED_PACKED_BLOCK_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "absl/container/inlined_vector.h"
#include "table/block/data_block_bytes.h"
#include "table/format/compressed_value.h"
#include "table/format/format.h"
#include "table/format/internal_key.h"
#include "table/packed/value_dictionary.h"

namespace lissom {

// Writes value.raw_size() bytes to `out`. Both sides need the slack of
// FrameDecoder, which the values of a PackedBlock have. Throws std::bad_alloc.
Flaw Unpack(const CompressedValue& value, char* out);

// Thread-compatible. It keeps its buffers for the next block.
class PackedBlockBuilder {
 public:
  // Copies the value of entry `index`. Requires: the indexes ascend, and the
  // dictionaries are those of one TableDictionaries.
  void Add(size_t index, const CompressedValue& value);
  bool empty() const { return values_.empty(); }
  size_t stored_bytes() const { return values_.size(); }
  // Replaces *out by the block, and calls Clear.
  void Finish(std::string_view key_block, std::string* out);
  void Clear();

 private:
  absl::InlinedVector<const ValueDictionary*, kMaxValueDictionaries>
      dictionaries_;
  std::string values_;
  size_t entries_ = 0;    // That values_ covers.
  size_t raw_bytes_ = 0;  // Of the values.
};

// A view of a packed block. Safety: it accepts any bytes.
class PackedBlock {
 public:
  struct Head {
    uint64_t stored_size = 0;
    uint32_t raw_size = 0;  // Of the data block.
    uint32_t key_block_size = 0;
    size_t ids_at = 0;
    size_t dictionaries = 0;
  };
  // Of the block that begins with `front`. nullopt: that is of another kind.
  static std::optional<Head> HeadOf(std::string_view front);
  // Requires: `stored` is a valid packed block.
  static bool Uses(std::string_view stored, const ValueDictionary& dictionary);

  // `dictionaries` are those of the table, and outlive the view.
  Flaw Parse(std::string_view stored, ValueDictionaries dictionaries);
  // Views a data block as a packed one without compressed values.
  Flaw ParsePlain(std::string_view raw);

  size_t raw_size() const { return raw_size_; }
  const DataBlockBytes& keys() const { return keys_; }
  // One for each entry. Its size is 0 if the key block has the value.
  std::span<const CompressedValue> values() const { return values_; }

  // Writes a data block of these entries to `out`, and sets *size. `out` has
  // raw_size() bytes, and FrameDecoder::kOutputSlack more. The result must
  // still be parsed. Requires: the range is not empty.
  Flaw DecodeRange(EntryRange range, char* out, size_t* size) const;
  // Replaces *out by the whole data block.
  Flaw Decode(std::string* out) const;

 private:
  Flaw ParseValues(std::string_view bytes,
                   std::span<const ValueDictionary* const> ways);

  DataBlockBytes keys_;
  absl::InlinedVector<CompressedValue, 24> values_;
  size_t raw_size_ = 0;
};

// A *draft* is a data block, or a packed block with the values that were copied
// into it. Returns the size of the data block that it stands for.
inline size_t RawSizeOfDraft(std::string_view draft) {
  const std::optional<PackedBlock::Head> head = PackedBlock::HeadOf(draft);
  return head.has_value() ? head->raw_size : draft.size();
}

}  // namespace lissom

#endif  // LISSOM_TABLE_PACKED_PACKED_BLOCK_H_
