#include "table/split_block.h"

#include <cstdint>

#include "table/block/data_block.h"
#include "table/block/lone_entry.h"
#include "util/coding.h"
#include "util/memory/compression.h"

namespace lissom {
namespace {

// The layout is that of RFC 8878. A frame begins with a magic number and a
// descriptor. Ours announces a size of eight bytes, which zstd itself does only
// above 4 GiB. The size follows, and then the header of the plain part.
constexpr std::string_view kSplitStart = "\x28\xb5\x2f\xfd\xe0";
constexpr size_t kPlainHeaderAt = kSplitStart.size() + sizeof(uint64_t);
constexpr size_t kPlainAt = kPlainHeaderAt + 3;
constexpr int kPlainSizeShift = 3;  // The lower bits say: plain, not the last.

constexpr size_t kMaxSplitKeyBytes = 256;  // Keys are not compressed.

// Returns the key and the size of the value, if `front` is the beginning of a
// data block of `size` bytes that may be split.
std::optional<SplitBlock> LonePutIn(std::string_view front, uint64_t size) {
  constexpr size_t kHeader = DataBlockLayout::kHeaderSize;
  if (size >= kLargeEntryBytes || front.size() < kHeader) return std::nullopt;
  // The fields are those of AppendLoneEntry.
  const uint32_t count = DecodeFixed32(front.data() + 4);
  const uint64_t trailer = DecodeFixed64(front.data() + 8);
  const size_t key_size = DecodeFixed32(front.data() + 16);
  const bool is_wide = (front[0] & DataBlockLayout::kWideOffsets) != 0;
  const size_t key_at = kHeader + 1 + (is_wide ? 8 : 4);
  const size_t value_at = key_at + key_size;
  if (count != 1 || TrailerKind(trailer) != EntryKind::kPut ||
      key_size > kMaxSplitKeyBytes || value_at > front.size() ||
      value_at + SplitBlock::kMinValueBytes > size) {
    return std::nullopt;
  }
  const SplitBlock block = {.key = {front.substr(key_at, key_size), trailer},
                            .value = {.size = size - value_at}};
  std::string expected;
  AppendLoneEntry(block.key, KeyHash(block.key.user_key), block.value.size,
                  &expected);
  if (front.substr(0, key_at) != expected) return std::nullopt;
  return block;
}

}  // namespace

bool SplitBlock::Compress(int level, std::string_view raw, std::string* out) {
  const std::optional<SplitBlock> block = LonePutIn(raw, raw.size());
  if (!block.has_value() ||
      !lissom::Compress(level, raw.substr(raw.size() - block->value.size),
                        out)) {
    return false;
  }
  std::string before_value;
  block->Encode(&before_value);
  out->replace(0, ZstdHeaderBytes(*out), before_value);
  return true;
}

std::optional<SplitBlock> SplitBlock::Parse(std::string_view stored) {
  if (stored.size() <= kPlainAt || !stored.starts_with(kSplitStart))
    return std::nullopt;
  const uint64_t size = DecodeFixed64(stored.data() + kSplitStart.size());
  const uint32_t plain_header =
      DecodeFixed32(stored.data() + kPlainHeaderAt) & 0xffffff;
  stored.remove_prefix(kPlainAt);
  std::optional<SplitBlock> block = LonePutIn(stored, size);
  if (!block.has_value()) return std::nullopt;
  const size_t plain_size = size - block->value.size;
  if (plain_header != plain_size << kPlainSizeShift) return std::nullopt;
  block->value.bytes = stored.substr(plain_size);
  return block;
}

size_t SplitBlock::Encode(std::string* out) const {
  out->assign(kSplitStart).resize(kPlainAt);
  AppendLoneEntry(key, KeyHash(key.user_key), value.size, out);
  out->append(key.user_key);
  const size_t plain_size = out->size() - kPlainAt;
  EncodeFixed64(out->data() + kSplitStart.size(), plain_size + value.size);
  for (size_t i = 0; kPlainHeaderAt + i < kPlainAt; ++i) {
    (*out)[kPlainHeaderAt + i] =
        static_cast<char>(plain_size << kPlainSizeShift >> 8 * i);
  }
  out->append(value.bytes);
  return plain_size + value.size;
}

}  // namespace lissom
