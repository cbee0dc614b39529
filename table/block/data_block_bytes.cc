#include "table/block/data_block_bytes.h"

#include "util/search.h"

namespace lissom {

Flaw DataBlockBytes::Parse(std::string_view raw) {
  constexpr Flaw kMalformed = {.what = "malformed data block"};
  if (raw.size() < DataBlockLayout::kHeaderSize) return kMalformed;
  raw_ = raw;
  flags_ = static_cast<uint8_t>(raw[0]);
  const size_t count = DecodeFixed32(raw.data() + kCountAt);
  Decoder in(raw.substr(DataBlockLayout::kHeaderSize));
  if (count == 0 || !in.ReadBytes(count, &tags_) ||
      !in.ReadBytes((count + 1) * (has(DataBlockLayout::kWideOffsets) ? 4 : 2),
                    &offsets_) ||
      !in.ReadBytes(count * trailer_width(), &trailers_) ||
      !in.ReadBytes(DecodeFixed32(raw.data() + kPrefixSizeAt), &prefix_)) {
    return kMalformed;
  }
  entries_ = in.rest();
  for (size_t i = 0; i < count; ++i) {
    if (offset(i) > offset(i + 1)) return kMalformed;
  }
  return offset(0) == 0 && offset(count) == entries_.size() ? Flaw()
                                                            : kMalformed;
}

// The kind is the lowest byte of a trailer.
EntryKind DataBlockBytes::kind(size_t i) const {
  const auto base = static_cast<uint8_t>(raw_[kTrailerBaseAt]);
  if (trailer_width() == 0 || has(DataBlockLayout::kShiftedTrailers))
    return TrailerKind(base);
  return TrailerKind(uint64_t{base} +
                     static_cast<uint8_t>(trailers_[i * trailer_width()]));
}

DataBlock::Entry DataBlockBytes::PartsOf(size_t i) const {
  Decoder in(entry(i));
  uint32_t suffix_size = DecodeFixed32(raw_.data() + kSuffixSizeAt);
  std::string_view suffix;
  if ((!has(DataBlockLayout::kEqualSuffixes) &&
       !ReadShortVarint(in, &suffix_size)) ||
      !in.ReadBytes(suffix_size, &suffix)) {
    return {};
  }
  return {.suffix = suffix, .value = in.rest()};
}

EntryRange DataBlockBytes::EntriesAround(const KeyOrder& order,
                                         std::string_view user_key,
                                         char* scratch) const {
  char* const suffix = CopyShort(prefix_, scratch);
  const auto side = [&](size_t i) {
    return order.CompareUser({scratch, CopyShort(PartsOf(i).suffix, suffix)},
                             user_key);
  };
  size_t begin = 0;
  for (size_t last = count() - 1; begin < last;) {
    const size_t middle = (begin + last) / 2;
    if (side(middle) < 0) {
      begin = middle + 1;
    } else {
      last = middle;
    }
  }
  const auto may_be_version = [&](size_t i) {
    return order.has_equal_bytes() ? tags_[i] == tags_[begin] : side(i) == 0;
  };
  size_t end = begin + 1;
  while (end < count() && may_be_version(end)) ++end;
  return {begin, end};
}

char* DataBlockBytes::WriteFront(EntryRange range, size_t offset_width,
                                 char* out) const {
  constexpr uint8_t kWide = DataBlockLayout::kWideOffsets;
  const size_t count = range.end - range.begin;
  std::memcpy(out, raw_.data(), DataBlockLayout::kHeaderSize);
  out[0] =
      static_cast<char>((flags_ & ~kWide) | (offset_width == 2 ? 0 : kWide));
  EncodeFixed32(out + kCountAt, static_cast<uint32_t>(count));
  out = CopyShort(tags_.substr(range.begin, count),
                  out + DataBlockLayout::kHeaderSize);
  out += (count + 1) * offset_width;
  out = CopyShort(
      trailers_.substr(range.begin * trailer_width(), count * trailer_width()),
      out);
  return CopyShort(prefix_, out);
}

}  // namespace lissom
