// DataBlockBytes is a view of the bytes of a data block (data_block.h), for
// making another form of it. Unlike a DataBlock, it needs no copy of them.
//
// Safety: it accepts any bytes, but checks only what its own accesses need.
// Threads: thread-compatible.
#ifndef LISSOM_TABLE_BLOCK_DATA_BLOCK_BYTES_H_
#define LISSOM_TABLE_BLOCK_DATA_BLOCK_BYTES_H_

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

#include "table/block/data_block.h"
#include "table/format/format.h"
#include "table/format/internal_key.h"
#include "util/coding.h"

namespace lissom {

// The entries of a block from `begin` to before `end`.
struct EntryRange {
  size_t begin = 0;
  size_t end = 0;
};

// As Decoder::ReadVarint32, but quick for the one or two bytes that most have.
inline bool ReadShortVarint(Decoder& in, uint32_t* number) {
  const std::string_view rest = in.rest();
  if (rest.size() < 2 || (rest[0] & rest[1] & 0x80) != 0) {
    return in.ReadVarint32(number);
  }
  const uint32_t both = DecodeFixed16(rest.data());
  const uint32_t is_long = both >> 7 & 1;
  *number = (both & 0x7f) | (both >> 8 << 7) * is_long;
  in = Decoder(rest.substr(1 + is_long));
  return true;
}

// Returns a range that is not empty, and has all entries whose tag is that of
// this KeyHash. Requires: there are tags.
inline EntryRange EntriesWithTag(std::string_view tags, uint64_t hash) {
  const auto tag = static_cast<char>(DataBlockLayout::Tag(hash));
  const size_t found = tags.find(tag);
  EntryRange range = {.begin = found == std::string_view::npos ? 0 : found};
  for (size_t at = range.begin; at != std::string_view::npos;) {
    range.end = at + 1;
    at = tags.find(tag, range.end);
  }
  return range;
}

class DataBlockBytes {
 public:
  // Where the header has its fields.
  static constexpr size_t kCountAt = 4;
  static constexpr size_t kTrailerBaseAt = 8;
  static constexpr size_t kPrefixSizeAt = 16;
  static constexpr size_t kSuffixSizeAt = 20;

  Flaw Parse(std::string_view raw);

  std::string_view raw() const { return raw_; }
  size_t count() const { return tags_.size(); }
  EntryRange all() const { return {0, count()}; }
  std::string_view tags() const { return tags_; }
  std::string_view prefix() const { return prefix_; }  // Of all keys.
  EntryKind kind(size_t i) const;
  std::string_view entry(size_t i) const {
    return {entries_.data() + offset(i), BytesOf({i, i + 1})};
  }
  // Its parts. Both are empty if it is malformed.
  DataBlock::Entry PartsOf(size_t i) const;
  size_t BytesOf(EntryRange range) const {
    return offset(range.end) - offset(range.begin);
  }

  // Returns few entries, so that all keys before them are before `user_key`,
  // and all others after it. `scratch` has room for any key of the block.
  EntryRange EntriesAround(const KeyOrder& order, std::string_view user_key,
                           char* scratch) const;

  // The size of a block with the keys of `range` and other values, if its
  // entries have `entry_bytes` together.
  uint64_t SizeWith(EntryRange range, uint64_t entry_bytes) const {
    const uint64_t count = range.end - range.begin;
    return DataBlockLayout::kHeaderSize + count * (1 + trailer_width()) +
           (count + 1) * OffsetWidthFor(entry_bytes) + prefix_.size() +
           entry_bytes;
  }
  // Writes such a block to `out`. write(i, to) writes entry `i`, and returns
  // its end.
  template <typename Write>
  void Rewrite(EntryRange range, size_t entry_bytes, char* out,
               Write write) const {
    const size_t width = OffsetWidthFor(entry_bytes);
    char* const entries = WriteFront(range, width, out);
    char* offsets =
        out + DataBlockLayout::kHeaderSize + (range.end - range.begin);
    char* to = entries;
    for (size_t i = range.begin;; ++i, offsets += width) {
      const auto offset = static_cast<uint32_t>(to - entries);
      width == 2 ? std::memcpy(offsets, &offset, 2)
                 : std::memcpy(offsets, &offset, 4);
      if (i == range.end) return;
      to = write(i, to);
    }
  }

 private:
  static size_t OffsetWidthFor(uint64_t entry_bytes) {
    return entry_bytes > UINT16_MAX ? 4 : 2;
  }
  bool has(uint8_t flag) const { return (flags_ & flag) != 0; }
  size_t trailer_width() const { return static_cast<uint8_t>(raw_[1]); }
  size_t offset(size_t i) const {
    return has(DataBlockLayout::kWideOffsets)
               ? DecodeFixed32(offsets_.data() + 4 * i)
               : DecodeFixed16(offsets_.data() + 2 * i);
  }
  // Writes all before the entries but the offsets, and returns the end.
  char* WriteFront(EntryRange range, size_t offset_width, char* out) const;

  uint8_t flags_ = 0;
  std::string_view raw_;
  std::string_view tags_;
  std::string_view offsets_;
  std::string_view trailers_;
  std::string_view prefix_;
  std::string_view entries_;
};

}  // namespace lissom

#endif  // LISSOM_TABLE_BLOCK_DATA_BLOCK_BYTES_H_
