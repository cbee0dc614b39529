// A framed block is the stored form of a data block (data_block.h) in which a
// point read need not decompress everything. The tags, and all else that comes
// before the entries, are not compressed. The entries are divided into frames,
// and each frame can be decompressed alone. table/FORMAT.md has the bytes.
#ifndef LISSOM_TABLE_FRAMES_FRAMED_BLOCK_H_
#define LISSOM_TABLE_FRAMES_FRAMED_BLOCK_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "table/block/data_block_bytes.h"
#include "table/format/format.h"
#include "table/format/internal_key.h"
#include "table/frames/frame_format.h"

namespace lissom {

class FrameDecoder;
class FrameEncoder;

// Some entries of a data block, which are next to each other.
struct FrameOfBlock {
  uint32_t entries = 0;
  std::string_view bytes;
};

// Thread-compatible. It keeps its buffers for the next block.
class FramedBlockBuilder {
 public:
  // Returns the frames of `raw`, which DataBlockBuilder has made; none if an
  // entry is too large for a frame. They are valid until the next call.
  std::span<const FrameOfBlock> Divide(
      std::string_view raw, FrameEncoding encoding = FrameEncoding::kCoded);
  // The sizes of the entries of that block.
  std::span<const uint32_t> sizes() const { return sizes_; }

  // Replaces *out by the framed block. Returns false if `raw` has no frames.
  // `by_rows`: see MatchFinder.
  bool Build(FrameEncoder& encoder, std::string_view raw, std::string* out,
             bool by_rows = false);

 private:
  std::vector<uint32_t> sizes_;  // Of the entries.
  std::vector<FrameOfBlock> frames_;
  std::string head_;
  std::string compressed_;
};

// A view of a framed block. Safety: it accepts any bytes, if
// FrameDecoder::kInputSlack more are readable behind them.
class FramedBlock {
 public:
  // The size of the framed block that begins with `front`, or nullopt if
  // another kind of block begins so.
  static std::optional<uint64_t> SizeAt(std::string_view front);

  Flaw Parse(std::string_view stored);

  // The size of the data block.
  uint64_t RawSize() const;

  // Writes the data block to `out`, and sets *size. With `hash` it may leave
  // out entries at both ends whose keys do not have this KeyHash. `out` has
  // `room` bytes, and FrameDecoder::kOutputSlack more. The result must still be
  // parsed.
  Flaw Decode(const FrameDecoder& decoder, std::optional<uint64_t> hash,
              size_t room, char* out, size_t* size) const;

  using Range = EntryRange;  // It begins with a frame.
  size_t entries() const { return tags_.size(); }
  // As Decode, for a data block of only these. Requires: it is not empty.
  Flaw DecodeRange(const FrameDecoder& decoder, Range range, size_t room,
                   char* out, size_t* size) const;
  // Sets *range to few frames, so that all keys before them are before
  // `user_key`, and all others after it. `scratch` is like `out`.
  Flaw FindRange(const FrameDecoder& decoder, const KeyOrder& order,
                 std::string_view user_key, size_t room, char* scratch,
                 Range* range) const;

 private:
  uint64_t EntrySize(size_t i) const;
  // The size of a data block with so many entries, without the entries.
  uint64_t FrontSize(uint64_t count) const;
  // Writes that part for the entries from `first` on, without the offsets.
  void WriteFront(size_t first, size_t count, char* out) const;

  uint8_t flags_ = 0;
  uint8_t trailer_width_ = 0;
  uint8_t size_width_ = 0;
  uint64_t trailer_base_ = 0;
  uint32_t suffix_size_ = 0;
  uint32_t least_size_ = 0;
  std::string_view tags_;
  std::string_view sizes_;
  std::string_view trailers_;
  std::string_view prefix_;
  std::string_view frames_;
};

}  // namespace lissom

#endif  // LISSOM_TABLE_FRAMES_FRAMED_BLOCK_H_
