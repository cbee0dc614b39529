#include "table/block_compressor.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "table/block/block_dictionary.h"
#include "table/block/spare_dictionary.h"

namespace lissom {
namespace {

// zstd at level -1 copies literals, and is slow for each match. So it
// decompresses faster than frames if a match has more literals than this. Then
// frames must save a quarter of its bytes. Rows and texts have 2 to 6 literals
// a match. db_bench's values have 25: frames would save a fifth of their bytes,
// and make scans a third slower.
constexpr uint64_t kManyLiterals = 16;

bool MayStore(std::string_view raw, std::string_view compressed) {
  return IsWorthStoring(raw.size(), compressed.size()) &&
         raw.size() <= MaxRawSize(compressed.size());
}

}  // namespace

Codec BlockCompressor::WithZstd(std::string_view raw, std::string* out) const {
  const bool fine = for_zstd_ != nullptr
                        ? lissom::Compress(*for_zstd_, raw, out)
                        : lissom::Compress(compression_.level(), raw, out);
  if (!fine || !MayStore(raw, *out)) return Codec::kNone;
  return for_zstd_ != nullptr ? Codec::kZstdDictionary : Codec::kZstd;
}

Codec BlockCompressor::Compress(std::string_view raw, std::string* out) {
  if (!compression_.enabled()) return Codec::kNone;
  constexpr uint64_t kLongRun = 64;
  constexpr uint64_t kOneIn = 7;  // Few data have this period.
  const bool tries = !compression_.automatic() ||
                     uncompressed_in_a_row_ < kLongRun ||
                     uncompressed_in_a_row_ % kOneIn == 0;
  const Codec codec = tries ? WithBestCodec(raw, out) : Codec::kNone;
  uncompressed_in_a_row_ =
      codec == Codec::kNone ? uncompressed_in_a_row_ + 1 : 0;
  return codec;
}

Codec BlockCompressor::WithBestCodec(std::string_view raw, std::string* out) {
  if (encoder_ == nullptr || !framer_.Build(*encoder_, raw, out) ||
      !MayStore(raw, *out)) {
    return WithZstd(raw, out);
  }
  if (static_cast<double>(out->size()) >
          usual_share_ * static_cast<double>(raw.size()) &&
      WithZstd(raw, &other_) != Codec::kNone && other_.size() < out->size()) {
    out->swap(other_);
    return Codec::kZstd;
  }
  if (DecodesTo(raw, out)) return Codec::kFrames;
  ++frame_check_failures_;
  return WithZstd(raw, out);
}

bool BlockCompressor::DecodesTo(std::string_view raw, std::string* framed) {
  const size_t room = raw.size() + FrameDecoder::kOutputSlack;
  if (decoded_.size() < room) decoded_.resize(room);
  const size_t stored_size = framed->size();
  framed->append(FrameDecoder::kInputSlack, '\0');
  FramedBlock block;
  size_t size = 0;
  const bool decodes = !block.Parse({framed->data(), stored_size}) &&
                       !block.Decode(*decoder_, /*hash=*/std::nullopt,
                                     raw.size(), decoded_.data(), &size);
  framed->resize(stored_size);
  return decodes && raw == std::string_view(decoded_.data(), size);
}

[[gnu::cold]] Codec BlockCompressor::CompressFirst(const FileId& id,
                                                   std::string_view raw,
                                                   std::string* out) {
  if (for_zstd_ != nullptr) {
    if (lissom::Compress(*for_zstd_, raw, out) &&
        AddSpareDictionary(id, dictionary_, raw.size(), out)) {
      return Codec::kZstdDictionary;
    }
    for_zstd_.reset();
    dictionary_.clear();
  }
  return Compress(raw, out);
}

[[gnu::cold]] void BlockCompressor::Train(
    std::span<const std::string_view> blocks, bool is_all) {
  if (compression_.automatic()) {
    size_t bytes = 0;
    for (const std::string_view block : blocks) bytes += block.size();
    // The dictionary would be too much of a smaller table, also in memory.
    if (bytes >= DictionarySampleBytes(compression_)) TryFrames(blocks);
    return;
  }
  dictionary_ = MakeBlockDictionary(compression_, blocks, is_all);
  if (dictionary_.empty()) return;
  for_zstd_ = CompressionDictionary::Create(compression_.level(), dictionary_);
  // If there is no memory for it, the table gets no dictionary.
  if (for_zstd_ == nullptr) dictionary_.clear();
}

[[gnu::cold]] void BlockCompressor::TryFrames(
    std::span<const std::string_view> blocks) {
  std::vector<std::string_view> samples;
  for (size_t i = 0; i < blocks.size(); ++i) {
    if (IsForTrial(i) && blocks.size() > 1) continue;
    for (const FrameOfBlock& frame : framer_.Divide(blocks[i])) {
      samples.push_back(frame.bytes);
    }
  }
  const FrameDictionary dictionary =
      TrainFrameDictionary(samples, kMaxHistoryBytes);
  auto encoder = std::make_unique<FrameEncoder>(dictionary);
  uint64_t raw = 0;
  uint64_t with = 0;
  uint64_t without = 0;
  for (size_t i = 0; i < blocks.size(); ++i) {
    if (!IsForTrial(i)) continue;
    const std::string_view block = blocks[i];
    const size_t plain =
        WithZstd(block, &other_) == Codec::kNone ? block.size() : other_.size();
    const bool framed =
        framer_.Build(*encoder, block, &other_) && MayStore(block, other_);
    raw += block.size();
    with += framed ? other_.size() : plain;
    without += plain;
  }
  const bool zstd_is_quick =
      encoder->literals() > kManyLiterals * encoder->steps();
  if (with >= (zstd_is_quick ? without - without / 4 : without)) return;
  usual_share_ = 1.25 * static_cast<double>(with) / static_cast<double>(raw);
  // The decoder gets the dictionary from its stored bytes, as in a reader.
  std::string stored = dictionary.Encode();
  const std::optional<FrameDictionary> read = FrameDictionary::Decode(stored);
  if (!read.has_value()) {
    ++frame_check_failures_;
    return;
  }
  decoder_ = std::make_unique<const FrameDecoder>(*read);
  dictionary_ = std::move(stored);
  encoder_ = std::move(encoder);
  uncompressed_in_a_row_ = 0;
}

}  // namespace lissom
