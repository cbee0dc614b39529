#include "table/block/block_dictionary.h"

#include <memory>
#include <vector>

#include "table/block/spare_dictionary.h"
#include "util/memory/compression.h"

namespace lissom {
namespace {

// The size of the samples from which zstd makes its statistics. For a
// dictionary of 4 KiB, samples of 16 KiB gave a worse ratio than no dictionary
// (3.35 against 3.65), and samples of 4 KiB gave a better one (3.77).
constexpr size_t kSampleBytes = 4096;

// A piece of this size can contain a few values, and is so small that the
// dictionary has pieces of many blocks.
constexpr size_t kPieceBytes = 512;

struct Samples {
  std::string bytes;
  std::vector<size_t> sizes;
};

Samples CutSamples(std::span<const std::string_view> blocks) {
  Samples samples;
  for (size_t i = 0; i < blocks.size(); ++i) {
    if (IsForTrial(i)) continue;
    samples.bytes.append(blocks[i]);
    for (size_t left = blocks[i].size(); left > 0;) {
      samples.sizes.push_back(std::min(left, kSampleBytes));
      left -= samples.sizes.back();
    }
  }
  return samples;
}

// Takes pieces of `bytes` at regular distances, about `content_bytes` in total.
// Requires: `bytes` has at least `content_bytes` bytes.
std::string TakePieces(std::string_view bytes, size_t content_bytes) {
  std::string content;
  const size_t pieces = (content_bytes + kPieceBytes - 1) / kPieceBytes;
  const size_t stride = bytes.size() / pieces;
  for (size_t i = 0; i < pieces; ++i) {
    content.append(bytes.substr(i * stride, kPieceBytes));
  }
  return content;
}

size_t StoredSize(size_t raw, bool compressed, size_t shrunk) {
  return compressed && IsWorthStoring(raw, shrunk) ? shrunk : raw;
}

bool Pays(const Compression& compression, std::string_view dictionary,
          std::span<const std::string_view> blocks, bool is_all) {
  const std::unique_ptr<CompressionDictionary> ready =
      CompressionDictionary::Create(compression.level(), dictionary);
  if (ready == nullptr) return false;
  uint64_t with = 0;
  uint64_t without = 0;
  std::string out;
  for (size_t i = 0; i < blocks.size(); ++i) {
    if (!IsForTrial(i)) continue;
    const size_t raw = blocks[i].size();
    const bool fine = Compress(*ready, blocks[i], &out);
    with += StoredSize(raw, fine, out.size());
    const bool plain = Compress(compression.level(), blocks[i], &out);
    without += StoredSize(raw, plain, out.size());
  }
  // The trial has a quarter of the blocks, so it counts a quarter of the size.
  if (is_all) {
    with +=
        (dictionary.size() + SpareDictionaryBytes(dictionary)) / kTrialStride;
  }
  constexpr uint64_t kMinGain = 20;  // 5 %.
  return with + without / kMinGain < without;
}

}  // namespace

std::string MakeBlockDictionary(const Compression& compression,
                                std::span<const std::string_view> blocks,
                                bool is_all) {
  const size_t size = std::clamp(compression.dictionary_bytes(),
                                 kMinDictionaryBytes, kMaxDictionaryBytes);
  size_t total = 0;
  for (const std::string_view block : blocks) total += block.size();
  if (blocks.size() < kMinDictionaryBlocks || total < 8 * size) return {};
  const Samples samples = CutSamples(blocks);
  // Without the blocks for the trial, too few bytes may be left.
  if (samples.bytes.size() < size) return {};
  std::string dictionary = TrainDictionary(compression.level(), size,
                                           TakePieces(samples.bytes, size),
                                           samples.bytes, samples.sizes);
  if (dictionary.empty() || !Pays(compression, dictionary, blocks, is_all)) {
    return {};
  }
  return dictionary;
}

}  // namespace lissom
