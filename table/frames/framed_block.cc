#include "table/frames/framed_block.h"

#include <algorithm>
#include <cstring>

#include "table/block/data_block.h"
#include "table/frames/frame_decoder.h"
#include "table/frames/frame_encoder.h"
#include "util/coding.h"

namespace lissom {
namespace {

static_assert(FrameDecoder::kInputSlack <= kBlockTrailerSize);
static_assert(FrameDecoder::kOutputSlack <= DataBlock::kSlack);

// Larger frames are smaller on disk, and make a Get decompress more.
// Both sizes take about the same time to decode.
constexpr size_t kCodedFrameBytes = 1400;
constexpr size_t kFixedFrameBytes = 4096;

// In the first byte, beside the flags of the data block. Neither a data block
// nor a frame of zstd begins with this bit.
constexpr uint8_t kFramedMark = 0x80;

constexpr size_t kHeaderEnd = DataBlockLayout::kHeaderSize;

constexpr Flaw kMalformedBlock = {.what = "malformed block of frames"};

size_t OffsetWidth(uint8_t flags) {
  return (flags & DataBlockLayout::kWideOffsets) != 0 ? 4 : 2;
}

// The parts of a data block that is known to be right.
struct RawParts {
  explicit RawParts(std::string_view raw)
      : count(DecodeFixed32(raw.data() + DataBlockBytes::kCountAt)),
        offset_width(OffsetWidth(static_cast<uint8_t>(raw[0]))),
        offsets(raw.data() + kHeaderEnd + count) {
    raw.remove_prefix(kHeaderEnd + count + (count + 1) * offset_width);
    entries = raw.substr(raw.size() - Offset(count));
    trailers_and_prefix = raw.substr(0, raw.size() - entries.size());
  }
  uint32_t Offset(size_t i) const {
    const char* const at = offsets + i * offset_width;
    return offset_width == 2 ? DecodeFixed16(at) : DecodeFixed32(at);
  }

  size_t count;
  size_t offset_width;
  const char* offsets;
  std::string_view trailers_and_prefix;
  std::string_view entries;
};

bool ReadFrame(Decoder& in, FrameOfBlock* frame) {
  uint32_t size = 0;
  return ReadShortVarint(in, &frame->entries) && ReadShortVarint(in, &size) &&
         in.ReadBytes(size, &frame->bytes);
}

}  // namespace

// The frames of a block have about the same size.
std::span<const FrameOfBlock> FramedBlockBuilder::Divide(
    std::string_view raw, FrameEncoding encoding) {
  const RawParts parts(raw);
  const size_t total = parts.entries.size();
  const size_t usual =
      encoding == FrameEncoding::kFixed ? kFixedFrameBytes : kCodedFrameBytes;
  const size_t target =
      total / std::max<size_t>((total + usual / 2) / usual, 1);
  sizes_.resize(parts.count);
  frames_.clear();
  size_t first = 0;  // The first entry of the frame, and its offset.
  size_t begin = 0;
  const auto end_frame = [&](size_t next, size_t end) {
    frames_.push_back({.entries = static_cast<uint32_t>(next - first),
                       .bytes = parts.entries.substr(begin, end - begin)});
    first = next;
    begin = end;
  };
  for (uint32_t i = 0, at = 0; i < parts.count; ++i) {
    const uint32_t size = sizes_[i] = parts.Offset(i + 1) - at;
    if (at + size - begin > target) {
      if (size > kMaxFrameBytes) return {};
      // A short rest does not get a frame of its own.
      if (at + size - begin > kMaxFrameBytes ||
          (at + size / 2 - begin > target && at > begin &&
           total - at > target / 2)) {
        end_frame(i, at);
      }
    }
    at += size;
  }
  end_frame(parts.count, total);
  return frames_;
}

bool FramedBlockBuilder::Build(FrameEncoder& encoder, std::string_view raw,
                               std::string* out, bool by_rows) {
  if (Divide(raw, encoder.encoding()).empty()) return false;
  compressed_.clear();
  std::span<const uint32_t> rows = sizes_;
  for (const FrameOfBlock& frame : frames_) {
    AppendVarint64(&compressed_, frame.entries);
    AppendLengthPrefixed(
        &compressed_,
        encoder.Encode(frame.bytes, rows.first(by_rows ? frame.entries : 0)));
    rows = rows.subspan(frame.entries);
  }
  const RawParts parts(raw);
  uint32_t least = UINT32_MAX;
  uint32_t most = 0;
  for (const uint32_t size : sizes_) {
    least = std::min(least, size);
    most = std::max(most, size);
  }
  const uint32_t spread = most - least;
  const int size_width = spread == 0 ? 0 : spread <= UINT8_MAX ? 1 : 2;
  head_.assign(1, static_cast<char>(raw[1] | size_width << 4));
  AppendVarint64(&head_, parts.count);
  AppendVarint64(&head_,
                 DecodeFixed32(raw.data() + DataBlockBytes::kPrefixSizeAt));
  AppendVarint64(&head_,
                 DecodeFixed32(raw.data() + DataBlockBytes::kSuffixSizeAt));
  AppendVarint64(&head_, least);
  AppendVarint64(&head_,
                 DecodeFixed64(raw.data() + DataBlockBytes::kTrailerBaseAt));
  head_ += raw.substr(kHeaderEnd, parts.count);
  const size_t sizes_at = head_.size();
  head_.resize(sizes_at + parts.count * static_cast<size_t>(size_width));
  for (int i = 0; i < size_width; ++i) {
    char* to = head_.data() + sizes_at + i;
    for (const uint32_t size : sizes_) {
      *to = static_cast<char>((size - least) >> 8 * i);
      to += size_width;
    }
  }
  head_ += parts.trailers_and_prefix;
  out->assign(1, static_cast<char>(raw[0] | kFramedMark));
  AppendVarint64(out, head_.size() + compressed_.size());
  out->append(head_).append(compressed_);
  return true;
}

[[gnu::cold]] std::optional<uint64_t> FramedBlock::SizeAt(
    std::string_view front) {
  Decoder in(front);
  uint8_t first = 0;
  uint32_t rest = 0;
  if (!in.ReadByte(&first) || (first & kFramedMark) == 0 ||
      !in.ReadVarint32(&rest)) {
    return std::nullopt;
  }
  return front.size() - in.rest().size() + rest;
}

Flaw FramedBlock::Parse(std::string_view stored) {
  Decoder in(stored);
  uint32_t rest = 0;
  uint8_t widths = 0;
  uint32_t count = 0;
  uint32_t prefix_size = 0;
  if (!in.ReadByte(&flags_) || (flags_ & kFramedMark) == 0 ||
      !ReadShortVarint(in, &rest) || rest != in.rest().size() ||
      !in.ReadByte(&widths) || !ReadShortVarint(in, &count) ||
      !ReadShortVarint(in, &prefix_size) ||
      !ReadShortVarint(in, &suffix_size_) ||
      !ReadShortVarint(in, &least_size_) || !in.ReadVarint64(&trailer_base_)) {
    return kMalformedBlock;
  }
  flags_ ^= kFramedMark;
  trailer_width_ = widths & 0xf;
  size_width_ = widths >> 4;
  if (count == 0 || size_width_ > 2 || least_size_ > kMaxFrameBytes ||
      !in.ReadBytes(count, &tags_) ||
      !in.ReadBytes(size_t{count} * size_width_, &sizes_) ||
      !in.ReadBytes(size_t{count} * trailer_width_, &trailers_) ||
      !in.ReadBytes(prefix_size, &prefix_)) {
    return kMalformedBlock;
  }
  frames_ = in.rest();
  return {};
}

// This reads two bytes, of which the last may be in the slack.
inline uint64_t FramedBlock::EntrySize(size_t i) const {
  const uint32_t mask = (1u << 8 * size_width_) - 1;
  return least_size_ + (DecodeFixed16(sizes_.data() + i * size_width_) & mask);
}

inline uint64_t FramedBlock::FrontSize(uint64_t count) const {
  return kHeaderEnd + count * (1 + trailer_width_) +
         (count + 1) * OffsetWidth(flags_) + prefix_.size();
}

[[gnu::cold]] uint64_t FramedBlock::RawSize() const {
  uint64_t size = FrontSize(tags_.size());
  for (size_t i = 0; i < tags_.size(); ++i) size += EntrySize(i);
  return size;
}

inline void FramedBlock::WriteFront(size_t first, size_t count,
                                    char* out) const {
  EncodeFixed32(out, flags_ | uint32_t{trailer_width_} << 8);
  EncodeFixed32(out + DataBlockBytes::kCountAt, static_cast<uint32_t>(count));
  EncodeFixed64(out + DataBlockBytes::kTrailerBaseAt, trailer_base_);
  EncodeFixed32(out + DataBlockBytes::kPrefixSizeAt,
                static_cast<uint32_t>(prefix_.size()));
  EncodeFixed32(out + DataBlockBytes::kSuffixSizeAt, suffix_size_);
  out += kHeaderEnd;
  out = std::copy_n(tags_.data() + first, count, out);
  out += (count + 1) * OffsetWidth(flags_);
  out = std::copy_n(trailers_.data() + first * trailer_width_,
                    count * trailer_width_, out);
  std::copy(prefix_.begin(), prefix_.end(), out);
}

Flaw FramedBlock::Decode(const FrameDecoder& decoder,
                         std::optional<uint64_t> hash, size_t room, char* out,
                         size_t* size) const {
  const Range needed =
      hash.has_value() ? EntriesWithTag(tags_, *hash) : Range{0, entries()};
  if (Flaw flaw = DecodeRange(decoder, needed, room, out, size)) return flaw;
  return hash.has_value() || *size == room ? Flaw() : kMalformedBlock;
}

// Decodes the first key of each frame but the first, until one is too late.
Flaw FramedBlock::FindRange(const FrameDecoder& decoder, const KeyOrder& order,
                            std::string_view user_key, size_t room,
                            char* scratch, Range* range) const {
  *range = {0, entries()};
  Decoder in(frames_);
  FrameOfBlock frame;
  for (size_t first = 0; first < entries(); first += frame.entries) {
    if (!ReadFrame(in, &frame) || frame.entries == 0 ||
        frame.entries > entries() - first)
      return kMalformedBlock;
    if (first == 0) continue;
    size_t bytes = size_t{frame.entries} * least_size_;
    for (size_t i = 0; size_width_ != 0 && i < frame.entries; ++i)
      bytes += EntrySize(first + i) - least_size_;
    const bool is_equal = (flags_ & DataBlockLayout::kEqualSuffixes) != 0;
    const size_t wanted =
        std::min<size_t>(EntrySize(first), is_equal ? suffix_size_ : SIZE_MAX);
    if (prefix_.size() + bytes > room) return kMalformedBlock;
    char* const to = scratch + prefix_.size();
    Decoder entry({to, wanted});
    uint32_t suffix_size = suffix_size_;
    if (!decoder.Decode(frame.bytes, bytes, wanted, to) ||
        (!is_equal && !entry.ReadVarint32(&suffix_size)) ||
        suffix_size > entry.rest().size()) {
      return kMalformedBlock;
    }
    char* const key = scratch + (wanted - entry.rest().size());
    prefix_.copy(key, prefix_.size());
    const int side =
        order.CompareUser({key, prefix_.size() + suffix_size}, user_key);
    if (side < 0) range->begin = first;
    if (side > 0) {
      range->end = first;
      break;
    }
  }
  return {};
}

Flaw FramedBlock::DecodeRange(const FrameDecoder& decoder, Range range,
                              size_t room, char* out, size_t* size) const {
  const auto [needed, end] = range;
  Decoder in(frames_);
  FrameOfBlock frame;
  size_t first = 0;  // Of the first frame that is needed.
  for (;; first += frame.entries) {
    if (!ReadFrame(in, &frame)) return kMalformedBlock;
    if (first + frame.entries > needed) break;
  }
  const size_t count = end - first;
  const size_t width = OffsetWidth(flags_);
  const size_t front = FrontSize(count);
  if (front > room) return kMalformedBlock;
  // An offset is stored with four bytes. The next one replaces those that it
  // does not need.
  char* const offsets = out + kHeaderEnd + count;
  char* const entries = out + front;
  // Stores to `out` cannot change a copy, so its members stay in registers.
  const FramedBlock self = *this;
  size_t done = 0;  // Bytes of entries.
  for (size_t i = first; i < end;) {
    if (frame.entries > tags_.size() - i) return kMalformedBlock;
    const size_t begin = done;
    const size_t frame_end = i + frame.entries;
    for (; i < std::min(frame_end, end); ++i) {
      EncodeFixed32(offsets + (i - first) * width, static_cast<uint32_t>(done));
      done += self.EntrySize(i);
    }
    size_t bytes = done - begin;
    for (; i < frame_end; ++i) bytes += EntrySize(i);
    if (front + begin + bytes > room) return kMalformedBlock;
    if (!decoder.Decode(frame.bytes, bytes, done - begin, entries + begin)) {
      return {.what = "frame does not decompress"};
    }
    if (i < end && !ReadFrame(in, &frame)) return kMalformedBlock;
  }
  // DataBlock::Parse finds it if the offsets are too narrow for this.
  const auto last = static_cast<uint32_t>(done);
  std::memcpy(offsets + count * width, &last, width);
  WriteFront(first, count, out);
  *size = front + done;
  return end < tags_.size() || in.empty() ? Flaw() : kMalformedBlock;
}

}  // namespace lissom
