#include "table/block/spare_dictionary.h"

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
