// DataBlock is a block of entries in memory. Its bytes are those of the file,
// after decompression. DataBlockCursor iterates over its entries.
//
//   header     24 bytes: flags, trailer width, number of entries, trailer base,
//              length of the common prefix, length of all suffixes
//   tags       1 byte per entry: bits of the key's hash
//   offsets    2 (or 4) bytes per entry, and one more: where entries begin
//   trailers   0 to 8 bytes per entry: trailer minus the base
//   prefix     the common beginning of all user keys of the block
//   entries    [suffix length, unless all are equal][suffix][value]
//
// A point read compares the tag of its key with 16 tags at once, and looks only
// at entries with an equal tag. So does a seek. If the block does not have its
// key, it searches the heads of the suffixes, 4 bytes of each. They are
// computed at the first such seek in a block. Any entry can be read without
// decoding others, so both directions cost the same.
//
// Safety: Parse accepts any bytes and checks every offset and length. Later
// accesses rely on this. Parse does not check the order of the keys. A block
// whose keys are out of order gives wrong answers, but no access out of bounds.
// Threads: a block is immutable after Parse and thread-safe; the heads are
// published atomically. A cursor is thread-compatible and borrows the block.
#ifndef LISSOM_TABLE_BLOCK_DATA_BLOCK_H_
#define LISSOM_TABLE_BLOCK_DATA_BLOCK_H_

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "table/format/format.h"
#include "table/format/internal_key.h"
#include "util/coding.h"
#include "util/memory/block_cache.h"
#include "util/memory/block_memory.h"
#include "util/memory/prefetch.h"

namespace lissom {

// Constants that the reader and the builder of data blocks share.
struct DataBlockLayout {
  static constexpr size_t kHeaderSize = 24;
  static constexpr uint8_t kWideOffsets = 1;    // 4 bytes each, not 2.
  static constexpr uint8_t kEqualSuffixes = 2;  // No suffix length stored.
  // All entries have the same kind, so only the sequences are stored.
  static constexpr uint8_t kShiftedTrailers = 4;
  static constexpr uint8_t kKnownFlags = 7;

  // The top bits are not used for tags, because they choose the filter's line.
  static uint8_t Tag(uint64_t hash) { return static_cast<uint8_t>(hash >> 46); }
};

class DataBlock final : public CachedBlock {
 public:
  // Returns a block with room for `size` bytes, or null if there is no memory
  // for it. Fill it, then call Parse. It is allocated from `memory` if that is
  // not null and supports the size.
  static Ref<DataBlock> Allocate(size_t size, BlockMemory* memory = nullptr);

  char* mutable_data() { return bytes(); }
  // Parses the first `size` bytes as the block. Requires: `size` is at most the
  // size in Allocate. Call this once, before the block is shared.
  // `sequence_shift` is added to all its sequences, modulo 2^56.
  Flaw Parse(size_t size, uint64_t sequence_shift = 0);

  // For a block that is not cached: heads would cost more than they save. Call
  // this before the block is shared.
  void ForgoHeads() { forgoes_heads_ = true; }

  size_t charge() const override;
  uint32_t count() const { return count_; }

  // Returns the index of the newest entry of `key` that is visible at its
  // sequence, or count() if there is none. Requires: in the order of the block,
  // equal keys have equal bytes.
  uint32_t Find(const LookupKey& key) const {
    return EndFind(BeginFind(key), key);
  }
  // The two steps of Find. The first one prefetches what the second one reads.
  // Do other work between them if there is any.
  uint32_t BeginFind(const LookupKey& key) const;
  uint32_t EndFind(uint32_t begun, const LookupKey& key) const;

  // Has entry `i` the tag by which Find looks for a key with this hash?
  bool HasTag(uint32_t i, uint64_t hash) const {
    return static_cast<uint8_t>(bytes()[DataBlockLayout::kHeaderSize + i]) ==
           DataBlockLayout::Tag(hash);
  }

  std::string_view prefix() const {
    return {bytes() + prefix_at_, prefix_size_};
  }
  uint64_t trailer(uint32_t i) const {
    if (trailer_width_ == 0) return trailer_base_;
    // This reads 8 bytes. The rest of the block or slack follows the trailers.
    const uint64_t raw =
        DecodeFixed64(bytes() + trailers_at_ + size_t{i} * trailer_width_);
    const uint64_t mask = ~uint64_t{0} >> (64 - 8 * trailer_width_);
    return trailer_base_ + ((raw & mask) << trailer_shift_);
  }
  // The user key without prefix(), and the value.
  struct Entry {
    std::string_view suffix;
    std::string_view value;
  };
  Entry entry(uint32_t i) const {
    const char* begin = bytes() + entries_at_ + offset(i);
    const char* end = bytes() + entries_at_ + offset(i + 1);
    uint64_t suffix_size = suffix_size_;
    if (!equal_suffixes_) {
      begin = ReadVarint(begin, &suffix_size);
    }
    return {
        {begin, suffix_size},
        {begin + suffix_size, static_cast<size_t>(end - begin) - suffix_size}};
  }

  // The upper halves of the heads of all suffixes. The first call computes
  // them. Null: `order` has no heads, the block forgoes them, or there is no
  // memory for them. Requires: `order` is the order of the table.
  const uint32_t* heads(const KeyOrder& order) const {
    const uint32_t* heads = heads_.load(std::memory_order_acquire);
    return heads != nullptr ? heads : MakeHeads(order);
  }

  // For a scan that comes to entry `from`: prefetches the beginnings of the
  // entries from there on, in its direction. If they are small, this does
  // nothing and returns false, because the processor does it by itself.
  bool FetchLargeEntries(uint32_t from, bool forward) const;
  // Prefetch an entry of up to 128 bytes, its first line, or the heads if they
  // are computed.
  void FetchEntry(uint32_t i) const {
    const char* const entries = bytes() + entries_at_;
    const char* const begin = entries + offset(i);
    PrefetchLine(begin);
    PrefetchLine(begin, kCacheLine);
    PrefetchLine(std::min(begin + 128, entries + offset(i + 1)));
  }
  void FetchKey(uint32_t i) const {
    PrefetchLine(bytes() + entries_at_ + offset(i));
  }
  void FetchHeads() const;
  // Prefetch the members and the header of the block at `address`, or the line
  // with one of its bytes. They read nothing, so the block may be destroyed,
  // and `offset` may be behind its end.
  static void FetchHeader(const void* address) {
    PrefetchLines(address, kObjectSize + kCacheLine);
  }
  static void FetchByte(const void* address, size_t offset) {
    PrefetchLine(address, kObjectSize + offset);
  }

  // Entries of this size are so far apart that a scan has to prefetch them.
  static constexpr size_t kLargeEntrySize = 256;

  // Readable bytes after the block. Some loads read more bytes than they need.
  static constexpr size_t kSlack = 32;

  static void operator delete(DataBlock* block, std::destroying_delete_t);

 private:
  DataBlock(size_t room, bool pooled)
      : pooled_(pooled), room_(static_cast<uint32_t>(room)) {}
  ~DataBlock() override;

  Flaw ParseHeader(size_t size);
  Flaw CheckEntries(size_t size) const;
  Flaw CheckTrailers() const;
  uint32_t NextWithTag(uint32_t from, uint64_t hash) const;
  bool KeyIs(uint32_t i, std::string_view user_key) const;
  uint32_t FindVisible(uint32_t first, const LookupKey& key) const;
  const uint32_t* MakeHeads(const KeyOrder& order) const;

  // The bytes follow the object, so the processor can load both at once.
  char* bytes() { return reinterpret_cast<char*>(this) + kObjectSize; }
  const char* bytes() const {
    return reinterpret_cast<const char*>(this) + kObjectSize;
  }
  size_t offset(uint32_t i) const {
    const char* at = bytes() + offsets_at_;
    return wide_offsets_ ? DecodeFixed32(at + size_t{i} * sizeof(uint32_t))
                         : DecodeFixed16(at + size_t{i} * sizeof(uint16_t));
  }
  // Requires: there is a varint at `from`. Parse has checked this.
  static const char* ReadVarint(const char* from, uint64_t* v) {
    uint64_t value = 0;
    for (int shift = 0;; shift += 7) {
      const uint8_t byte = static_cast<uint8_t>(*from++);
      value |= uint64_t{byte & 0x7fu} << shift;
      if (byte < 0x80) break;
    }
    *v = value;
    return from;
  }

  static constexpr size_t kObjectSize = 128;

  uint32_t count_ = 0;
  uint32_t offsets_at_ = 0;
  uint32_t trailers_at_ = 0;
  uint32_t prefix_at_ = 0;
  uint32_t prefix_size_ = 0;
  uint32_t entries_at_ = 0;
  uint32_t suffix_size_ = 0;
  uint64_t trailer_base_ = 0;
  uint8_t trailer_width_ = 0;
  uint8_t trailer_shift_ = 0;
  bool wide_offsets_ = false;
  const bool pooled_;  // Allocated from a BlockMemory.
  bool equal_suffixes_ = false;
  bool forgoes_heads_ = false;
  const uint32_t room_;
  // Release when MakeHeads stores them, acquire when they are read.
  mutable std::atomic<const uint32_t*> heads_{nullptr};
};

}  // namespace lissom

#endif  // LISSOM_TABLE_BLOCK_DATA_BLOCK_H_
