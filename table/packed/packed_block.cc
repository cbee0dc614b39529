#include "table/packed/packed_block.h"

#include <algorithm>
#include <array>
#include <new>

#include "absl/status/status.h"
#include "table/block/data_block.h"
#include "util/check.h"
#include "util/coding.h"
#include "util/memory/compression.h"
#include "util/search.h"

namespace lissom {
namespace {

// The key block is the slack of the last value.
static_assert(FrameDecoder::kInputSlack <= DataBlockLayout::kHeaderSize);

// The first byte is this plus the number of dictionaries.
constexpr uint8_t kPackedMark = 0x40;

// The first number of a value has its size, a flag, and the *way*: 0 for zstd,
// or 1 for the first dictionary of the block, and so on.
constexpr int kValueSizeShift = 4;
constexpr uint32_t kValueExpires = 8;
constexpr uint32_t kValueWayMask = 7;
static_assert(kMaxValueDictionaries <= kValueWayMask);

constexpr Flaw kMalformedPackedBlock = {.what = "malformed packed block"};

}  // namespace

Flaw Unpack(const CompressedValue& value, char* out) {
  bool decodes = false;
  if (value.dictionary != nullptr) {
    decodes = value.dictionary->decoder().Decode(value.bytes, value.size,
                                                 value.size, out);
  } else {
    const absl::Status status = Decompress(value.bytes, value.size, out);
    if (absl::IsResourceExhausted(status)) throw std::bad_alloc();
    decodes = status.ok();
  }
  if (!decodes) return {.what = "value does not decompress"};
  if (value.expiry != 0) EncodeFixed64(out + value.size, value.expiry);
  return {};
}

void PackedBlockBuilder::Add(size_t index, const CompressedValue& value) {
  size_t way = 0;
  if (value.dictionary != nullptr) {
    way = 1 + static_cast<size_t>(
                  std::ranges::find(dictionaries_, value.dictionary) -
                  dictionaries_.begin());
    if (way > dictionaries_.size()) dictionaries_.push_back(value.dictionary);
  }
  LISSOM_DCHECK(way <= kMaxValueDictionaries);
  if (index > entries_) values_.append(index - entries_, '\0');
  entries_ = index + 1;
  std::array<char, 2 * kMaxVarint64Bytes> sizes;
  char* end = EncodeVarint64(sizes.data(),
                             value.size << kValueSizeShift |
                                 (value.expiry != 0 ? kValueExpires : 0) | way);
  end = EncodeVarint64(end, value.bytes.size());
  values_.append(std::string_view(sizes.data(), end)).append(value.bytes);
  if (value.expiry != 0) AppendFixed64(&values_, value.expiry);
  raw_bytes_ += value.raw_size();
}

void PackedBlockBuilder::Finish(std::string_view key_block, std::string* out) {
  DataBlockBytes keys;
  [[maybe_unused]] const Flaw flaw = keys.Parse(key_block);
  LISSOM_DCHECK(!flaw);
  values_.append(keys.count() - entries_, '\0');
  out->assign(1, static_cast<char>(kPackedMark + dictionaries_.size()));
  AppendVarint64(
      out, keys.SizeWith(keys.all(), keys.BytesOf(keys.all()) + raw_bytes_));
  AppendVarint64(out, values_.size());
  AppendVarint64(out, key_block.size());
  for (const ValueDictionary* one : dictionaries_)
    AppendFixed32(out, one->id());
  out->append(values_).append(key_block);
  Clear();
}

void PackedBlockBuilder::Clear() {
  dictionaries_.clear();
  values_.clear();
  entries_ = raw_bytes_ = 0;
}

std::optional<PackedBlock::Head> PackedBlock::HeadOf(std::string_view front) {
  Decoder in(front);
  Head head;
  uint8_t first = 0;
  uint32_t values_size = 0;
  if (!in.ReadByte(&first) || first < kPackedMark ||
      first > kPackedMark + kMaxValueDictionaries ||
      !ReadShortVarint(in, &head.raw_size) ||
      !ReadShortVarint(in, &values_size) ||
      !ReadShortVarint(in, &head.key_block_size)) {
    return std::nullopt;
  }
  head.dictionaries = size_t{first} - kPackedMark;
  head.ids_at = front.size() - in.rest().size();
  head.stored_size = head.ids_at + head.dictionaries * sizeof(uint32_t) +
                     uint64_t{values_size} + head.key_block_size;
  return head;
}

bool PackedBlock::Uses(std::string_view stored,
                       const ValueDictionary& dictionary) {
  const Head head = HeadOf(stored).value_or(Head());
  for (size_t i = 0; i < head.dictionaries; ++i) {
    if (DecodeFixed32(&stored[head.ids_at + i * sizeof(uint32_t)]) ==
        dictionary.id())
      return true;
  }
  return false;
}

Flaw PackedBlock::Parse(std::string_view stored,
                        ValueDictionaries dictionaries) {
  const std::optional<Head> head = HeadOf(stored);
  if (!head.has_value() || head->stored_size != stored.size())
    return kMalformedPackedBlock;
  stored.remove_prefix(head->ids_at);
  std::array<const ValueDictionary*, 1 + kMaxValueDictionaries> ways = {};
  for (size_t way = 1; way <= head->dictionaries; ++way) {
    const auto found = std::ranges::find(
        dictionaries, DecodeFixed32(stored.data()), &ValueDictionary::id);
    if (found == dictionaries.end())
      return {.what = "block needs a dictionary that is missing or corrupt"};
    ways[way] = found->get();
    stored.remove_prefix(sizeof(uint32_t));
  }
  const size_t keys_at = stored.size() - head->key_block_size;
  if (Flaw flaw = keys_.Parse(stored.substr(keys_at))) return flaw;
  raw_size_ = head->raw_size;
  return ParseValues(stored.substr(0, keys_at),
                     std::span(ways).first(1 + head->dictionaries));
}

Flaw PackedBlock::ParseValues(std::string_view bytes,
                              std::span<const ValueDictionary* const> ways) {
  Decoder in(bytes);
  uint64_t entry_bytes = keys_.BytesOf(keys_.all());
  values_.assign(keys_.count(), {});
  for (CompressedValue& value : values_) {
    uint32_t first = 0;
    uint32_t stored_size = 0;
    if (!ReadShortVarint(in, &first)) return kMalformedPackedBlock;
    if (first == 0) continue;
    value.size = first >> kValueSizeShift;
    if (value.size == 0 || (first & kValueWayMask) >= ways.size() ||
        !ReadShortVarint(in, &stored_size) ||
        !in.ReadBytes(stored_size, &value.bytes) ||
        ((first & kValueExpires) != 0 &&
         (!in.ReadFixed64(&value.expiry) || value.expiry == 0))) {
      return kMalformedPackedBlock;
    }
    value.dictionary = ways[first & kValueWayMask];
    entry_bytes += value.raw_size();
  }
  return in.empty() && keys_.SizeWith(keys_.all(), entry_bytes) == raw_size_
             ? Flaw()
             : kMalformedPackedBlock;
}

Flaw PackedBlock::ParsePlain(std::string_view raw) {
  if (Flaw flaw = keys_.Parse(raw)) return flaw;
  values_.assign(keys_.count(), {});
  raw_size_ = raw.size();
  return {};
}

Flaw PackedBlock::DecodeRange(EntryRange range, char* out, size_t* size) const {
  size_t entry_bytes = keys_.BytesOf(range);
  for (size_t i = range.begin; i < range.end; ++i)
    entry_bytes += values_[i].raw_size();
  *size = keys_.SizeWith(range, entry_bytes);
  Flaw flaw;
  keys_.Rewrite(range, entry_bytes, out, [&](size_t i, char* to) {
    to = CopyShort(keys_.entry(i), to);
    const CompressedValue& value = values_[i];
    if (value.size != 0 && !flaw) flaw = Unpack(value, to);
    return to + value.raw_size();
  });
  return flaw;
}

Flaw PackedBlock::Decode(std::string* out) const {
  out->resize(raw_size_ + FrameDecoder::kOutputSlack);
  size_t size = 0;
  const Flaw flaw = DecodeRange(keys_.all(), out->data(), &size);
  out->resize(size);
  return flaw;
}

}  // namespace lissom
