#include "table/block/data_block_builder.h"

#include <algorithm>
#include <cstring>
#include <limits>

#include "table/block/data_block.h"
#include "util/check.h"
#include "util/coding.h"
#include "util/search.h"

namespace lissom {

// What Plan() has chosen for a block.
struct DataBlockBuilder::Layout {
  uint8_t flags = 0;
  uint8_t trailer_width = 0;
  uint8_t trailer_shift = 0;
  uint64_t trailer_base = 0;
  size_t entries_size = 0;
};

void DataBlockBuilder::Add(const InternalKeyView& key, uint64_t hash,
                           std::string_view value, size_t shared) {
  const std::string_view user_key = key.user_key;
  if (empty()) {
    prefix_size_ = share_prefix_ ? user_key.size() : 0;
  } else {
    prefix_size_ = std::min(prefix_size_, shared);
  }
  const size_t start = used_;
  const size_t end = start + user_key.size() + value.size();
  if (end > data_.size()) data_.resize(end);
  Entry& entry = entries_.emplace_back();
  entry.trailer = key.trailer;
  entry.start = start;
  entry.key_size = static_cast<uint32_t>(user_key.size());
  entry.tag = DataBlockLayout::Tag(hash);
  used_ = end;
  CopyShort(value, CopyShort(user_key, data_.data() + start));
}

size_t DataBlockBuilder::SizeWith(size_t key_size, size_t value_size) const {
  const size_t count = entries_.size() + 1;
  const size_t payload =
      used_ + key_size + value_size - prefix_size_ * (count - 1);
  const bool wide = payload > std::numeric_limits<uint16_t>::max();
  // Each entry has a tag, an offset and a trailer. This assumes trailers of
  // four bytes: 24 bits of sequence and the kind.
  return DataBlockLayout::kHeaderSize + payload + count * (1 + 4) +
         (count + 1) * (wide ? 4 : 2);
}

DataBlockBuilder::Layout DataBlockBuilder::Plan() const {
  Layout plan;
  plan.entries_size = used_ - prefix_size_ * entries_.size();
  const Entry& first = entries_.front();
  uint32_t other_sizes = 0;  // The bits that differ from those of the first.
  uint64_t other_trailers = 0;
  uint64_t least = first.trailer;
  uint64_t most = first.trailer;
  for (const Entry& entry : entries_) {
    other_sizes |= entry.key_size ^ first.key_size;
    other_trailers |= entry.trailer ^ first.trailer;
    least = std::min(least, entry.trailer);
    most = std::max(most, entry.trailer);
  }
  if (other_sizes == 0) {
    plan.flags |= DataBlockLayout::kEqualSuffixes;
  } else {
    for (const Entry& entry : entries_) {
      plan.entries_size += VarintLength(entry.key_size - prefix_size_);
    }
  }
  if (plan.entries_size > std::numeric_limits<uint16_t>::max()) {
    plan.flags |= DataBlockLayout::kWideOffsets;
  }
  plan.trailer_base = least;
  const bool one_kind = (other_trailers & 0xff) == 0;
  uint64_t range = most - least;
  if (one_kind && range != 0) {
    plan.flags |= DataBlockLayout::kShiftedTrailers;
    plan.trailer_shift = 8;
    range >>= 8;
  }
  for (; range != 0; range >>= 8) ++plan.trailer_width;
  return plan;
}

void DataBlockBuilder::Finish(std::string* to) {
  LISSOM_DCHECK(!empty());
  const Layout plan = Plan();
  const bool equal = (plan.flags & DataBlockLayout::kEqualSuffixes) != 0;
  const bool wide = (plan.flags & DataBlockLayout::kWideOffsets) != 0;
  const size_t count = entries_.size();
  const size_t offset_width = wide ? 4 : 2;
  const size_t front = DataBlockLayout::kHeaderSize + count +
                       (count + 1) * offset_width + count * plan.trailer_width +
                       prefix_size_;
  const size_t start = to->size();
  // The last trailer is stored with eight bytes, which may need more room than
  // the block has. The extra room is removed at the end.
  to->resize(start + front + plan.entries_size + sizeof(uint64_t));
  char* const block = to->data() + start;

  block[0] = static_cast<char>(plan.flags);
  block[1] = static_cast<char>(plan.trailer_width);
  std::memset(block + 2, 0, 2);
  EncodeFixed32(block + 4, static_cast<uint32_t>(count));
  EncodeFixed64(block + 8, plan.trailer_base);
  EncodeFixed32(block + 16, static_cast<uint32_t>(prefix_size_));
  EncodeFixed32(
      block + 20,
      equal ? static_cast<uint32_t>(entries_.front().key_size - prefix_size_)
            : 0);
  char* at = block + DataBlockLayout::kHeaderSize;
  char* tag = at;
  char* offsets = at + count;
  at = offsets + (count + 1) * offset_width;
  for (const Entry& entry : entries_) {
    *tag++ = static_cast<char>(entry.tag);
    // This always writes eight bytes. The next trailer, the prefix and the
    // entries overwrite those that are not needed.
    EncodeFixed64(at,
                  (entry.trailer - plan.trailer_base) >> plan.trailer_shift);
    at += plan.trailer_width;
  }
  const char* const data = data_.data();
  const size_t prefix_size = prefix_size_;
  char* const begin = at = CopyShort({data, prefix_size}, at);
  const auto add_offset = [&] {
    const auto offset = static_cast<uint32_t>(at - begin);
    // Little-endian: the low bytes come first. This is right for both widths.
    wide ? std::memcpy(offsets, &offset, 4) : std::memcpy(offsets, &offset, 2);
    offsets += offset_width;
  };
  entries_.emplace_back().start = used_;
  for (const Entry *entry = entries_.data(), *end = entry + count; entry != end;
       ++entry) {
    add_offset();
    if (!equal) at = EncodeVarint64(at, entry->key_size - prefix_size);
    at = CopyShort({data + entry->start + prefix_size, data + entry[1].start},
                   at);
  }
  add_offset();
  LISSOM_DCHECK(at == begin + plan.entries_size);
  to->resize(start + front + plan.entries_size);

  entries_.clear();
  used_ = 0;
  prefix_size_ = 0;
}

}  // namespace lissom
