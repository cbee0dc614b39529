#include "table/block/spare_dictionary.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <new>

#include "absl/status/status.h"
#include "table/format/format.h"
#include "util/coding.h"
#include "util/memory/compression.h"

namespace lissom {
namespace {

// The headers of two blocks of zstd (RFC 8878, 3.1.1.2) that stand for no
// bytes. The first one repeats the byte after it zero times.
constexpr std::string_view kEmptyRun("\2\0\0", 3);
constexpr std::string_view kEmptyRawBlock("\0\0\0", 3);
constexpr size_t kEmptyRunBytes = kEmptyRun.size() + 1;

// Each byte of the copy takes a run, so it is compressed first.
constexpr int kSpareLevel = 3;

// Where the blocks of a zstd frame begin (RFC 8878, 3.1.1.1), or its end if it
// is too short.
size_t ZstdHeaderBytes(std::string_view frame) {
  constexpr size_t kDescriptorAt = 4;
  if (frame.size() <= kDescriptorAt) return frame.size();
  const auto descriptor = static_cast<uint8_t>(frame[kDescriptorAt]);
  const bool has_window = (descriptor & 0x20) == 0;
  const std::array<size_t, 4> id_bytes = {0, 1, 2, 4};
  const std::array<size_t, 4> size_bytes = {has_window ? 0u : 1u, 2, 4, 8};
  return std::min(frame.size(), kDescriptorAt + 1 + (has_window ? 1 : 0) +
                                    id_bytes[descriptor & 3] +
                                    size_bytes[descriptor >> 6]);
}

}  // namespace

bool AddSpareDictionary(const FileId& id, std::string_view dictionary,
                        size_t raw_size, std::string* frame) {
  std::string copy;
  if (!Compress(kSpareLevel, dictionary, &copy)) return false;
  AppendFixed32(&copy, static_cast<uint32_t>(dictionary.size()));
  SealBlock(id, /*offset=*/0, Codec::kZstd, /*start=*/0, &copy);
  std::string runs;
  runs.reserve(copy.size() * kEmptyRunBytes);
  for (const char byte : copy) runs.append(kEmptyRun).push_back(byte);
  // Equal sizes would say that the block is not compressed.
  if (frame->size() + runs.size() == raw_size) runs += kEmptyRawBlock;
  frame->insert(ZstdHeaderBytes(*frame), runs);
  return raw_size <= MaxRawSize(frame->size());
}

size_t SpareDictionaryBytes(std::string_view dictionary) {
  std::string copy;
  const bool shrunk = Compress(kSpareLevel, dictionary, &copy);
  return (shrunk ? copy.size() : dictionary.size()) * kEmptyRunBytes;
}

std::optional<std::string> SpareDictionaryIn(const FileId& id,
                                             std::string_view front) {
  std::string copy;
  front.remove_prefix(ZstdHeaderBytes(front));
  for (; front.size() >= kEmptyRunBytes && front.starts_with(kEmptyRun);
       front.remove_prefix(kEmptyRunBytes)) {
    copy.push_back(front[kEmptyRun.size()]);
  }
  constexpr size_t kEndBytes = sizeof(uint32_t) + kBlockTrailerSize;
  if (copy.size() < kEndBytes || !BlockChecksumHolds(id, /*offset=*/0, copy)) {
    return std::nullopt;
  }
  const size_t stored_size = copy.size() - kEndBytes;
  const size_t size = DecodeFixed32(copy.data() + stored_size);
  if (size > kMaxDictionaryBytes) return std::nullopt;
  std::string dictionary(size, '\0');
  const absl::Status status =
      Decompress({copy.data(), stored_size}, size, dictionary.data());
  // A repair must not take this for damage, and give up all keys of the table.
  if (absl::IsResourceExhausted(status)) throw std::bad_alloc();
  if (!status.ok()) return std::nullopt;
  return dictionary;
}

}  // namespace lissom
