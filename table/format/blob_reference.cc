#include "table/format/blob_reference.h"

#include <algorithm>

#include "lissom/write_batch.h"
#include "table/format/field_values.h"
#include "table/format/format.h"
#include "util/coding.h"

namespace lissom {
namespace {

// A compaction decodes each reference several times. Decoder::ReadVarint64 is
// not inline, and would take 10% of its time.
[[gnu::always_inline]] inline bool TakeVarint(std::string_view& in,
                                              uint64_t& number) {
  number = 0;
  for (int shift = 0; shift < 64 && !in.empty(); shift += 7) {
    const auto byte = static_cast<uint8_t>(in.front());
    in.remove_prefix(1);
    number |= uint64_t{byte & 0x7fu} << shift;
    if (byte < 0x80) return shift < 63 || byte < 2;
  }
  return false;
}

bool ReadKindAndNumber(Decoder& in, BlobFileInfo& file) {
  if (!in.ReadVarint64(&file.number)) return false;
  if (file.number != 0) return true;
  uint64_t kind = 0;
  if (!in.ReadVarint64(&kind) || kind == 0 ||
      kind > static_cast<uint8_t>(BlobKind::kAdopted)) {
    return false;
  }
  file.kind = static_cast<BlobKind>(kind);
  return (!file.is_adopted() || in.ReadVarint32(&file.value_bytes)) &&
         in.ReadVarint64(&file.number);
}

}  // namespace

bool BlobReference::HasValidSizes() const {
  return stored_size > 0 && stored_size <= size &&
         size <= WriteBatch::kMaxValueBytes && size <= MaxRawSize(stored_size);
}

void BlobReference::AppendTo(std::string* to) const {
  AppendVarint64(to, file);
  AppendVarint64(to, offset);
  AppendVarint64(to, checksum.has_value() ? 0 : stored_size);
  AppendVarint64(to, size);
  if (checksum.has_value() || expiry != 0)
    AppendFixed64(to, checksum.value_or(expiry));
}

bool BlobReference::Decode(std::string_view bytes) {
  uint64_t stored = 0;
  uint64_t raw = 0;
  if (!TakeVarint(bytes, file) || !TakeVarint(bytes, offset) ||
      !TakeVarint(bytes, stored) || !TakeVarint(bytes, raw) || file == 0 ||
      (stored | raw) > UINT32_MAX) {
    return false;
  }
  size = static_cast<uint32_t>(raw);
  stored_size = stored == 0 ? size : static_cast<uint32_t>(stored);
  const bool has_word = bytes.size() == sizeof(uint64_t);
  const uint64_t word = has_word ? DecodeFixed64(bytes.data()) : 0;
  expiry = stored == 0 ? 0 : word;
  checksum = stored == 0 ? std::optional(word) : std::nullopt;
  return HasValidSizes() &&
         (stored == 0 ? has_word : bytes.empty() || word != 0);
}

size_t BlobUseIndex(std::span<const BlobUse> uses, uint64_t number) {
  const auto at = std::partition_point(
      uses.begin(), uses.end(),
      [number](const BlobUse& use) { return use.file.number < number; });
  return static_cast<size_t>(at - uses.begin());
}

const BlobUse* FindBlobUse(std::span<const BlobUse> uses, uint64_t number) {
  const size_t i = BlobUseIndex(uses, number);
  return i < uses.size() && uses[i].file.number == number ? &uses[i] : nullptr;
}

uint64_t BlobBytesOf(std::span<const BlobUse> uses) {
  uint64_t bytes = 0;
  for (const BlobUse& use : uses) bytes += use.bytes;
  return bytes;
}

uint64_t BlobBytesIn(std::span<const BlobUse> uses,
                     std::span<const uint64_t> files) {
  uint64_t bytes = 0;
  for (const BlobUse& use : uses) {
    if (std::binary_search(files.begin(), files.end(), use.file.number)) {
      bytes += use.bytes;
    }
  }
  return bytes;
}

void AppendBlobUses(std::span<const BlobUse> uses, std::string* to) {
  for (const BlobUse& use : uses) {
    if (use.file.is_automatic()) {
      AppendVarint64(to, 0);  // No file has this number.
      AppendVarint64(to, static_cast<uint8_t>(use.file.kind));
      if (use.file.is_adopted()) AppendVarint64(to, use.file.value_bytes);
    }
    fields::AppendAll(to, use.file.number, use.file.size, use.file.id,
                      use.bytes);
  }
}

bool DecodeBlobUses(std::string_view bytes, std::vector<BlobUse>* uses) {
  constexpr uint64_t kMaxFileBytes = uint64_t{1} << 48;  // Sums must fit.
  Decoder in(bytes);
  do {
    BlobUse use;
    BlobFileInfo& file = use.file;
    if (!ReadKindAndNumber(in, file) ||
        !fields::ReadAll(in, &file.size, &file.id, &use.bytes) ||
        file.number <= (uses->empty() ? 0 : uses->back().file.number) ||
        file.size <= kBlobHeaderBytes || file.size > kMaxFileBytes ||
        use.bytes == 0 || use.bytes > file.size - kBlobHeaderBytes) {
      return false;
    }
    uses->push_back(use);
  } while (!in.empty());
  return true;
}

bool BlobUseCheck::Add(std::string_view value) {
  BlobReference reference;
  if (!reference.Decode(value)) return false;
  const size_t i = BlobUseIndex(left_, reference.file);
  if (i == left_.size() || left_[i].file.number != reference.file ||
      !left_[i].file.Holds(reference) ||
      left_[i].bytes < reference.record_bytes()) {
    return false;
  }
  left_[i].bytes -= reference.record_bytes();
  return true;
}

}  // namespace lissom
