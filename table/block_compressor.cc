#include "table/block_compressor.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "table/block/block_dictionary.h"
#include "table/block/spare_dictionary.h"
#include "table/frames/flat_code.h"

namespace lissom {
namespace {

// zstd at level -1 copies literals, and is slow for each match. So it
// decompresses faster than frames if a match has more literals than this. Then
// frames must save a quarter of its bytes. Rows and texts have 2 to 6 literals
// a match. db_bench's values have 25: frames would save a fifth of their bytes,
// and make scans a third slower. Literals in the flat code cost little.
constexpr uint64_t kManyLiterals = 16;

constexpr uint64_t kLongUncompressedRun = 64;  // Blocks.

// The search by rows is so much faster that it may leave a twelfth more.
bool RowsSuit(uint64_t by_rows, uint64_t by_hashes) {
  return by_rows <= by_hashes + by_hashes / 12;
}

// After a long run of attempts in vain, only some more are made.
bool IsTurnToTry(uint64_t in_vain, uint64_t long_run) {
  constexpr uint64_t kOneIn = 7;  // Few data have this period.
  return in_vain < long_run || in_vain % kOneIn == 0;
}

bool MayStore(std::string_view raw, std::string_view compressed) {
  return IsWorthStoring(raw.size(), compressed.size()) &&
         raw.size() <= MaxRawSize(compressed.size());
}

}  // namespace

[[gnu::cold]] BlockCompressor BlockCompressor::Twin() const {
  BlockCompressor twin(compression_, splitting_);
  twin.for_zstd_ = for_zstd_;
  if (encoder_ != nullptr)
    twin.encoder_ = std::make_unique<FrameEncoder>(*encoder_);
  twin.decoder_ = decoder_;
  twin.tries_rows_ = tries_rows_;
  twin.by_rows_ = by_rows_;
  twin.usual_share_ = usual_share_;
  return twin;
}

bool BlockCompressor::has_work() const {
  return compression_.enabled() &&
         (!compression_.automatic() ||
          uncompressed_in_a_row_ < kLongUncompressedRun);
}

Codec BlockCompressor::WithZstd(std::string_view raw, std::string* out) const {
  if (splitting_ != Splitting::kNever &&
      SplitBlock::Compress(compression_.level(), raw, out)) {
    return MayStore(raw, *out) ? Codec::kZstd : Codec::kNone;
  }
  const bool fine = for_zstd_ != nullptr
                        ? lissom::Compress(*for_zstd_, raw, out)
                        : lissom::Compress(compression_.level(), raw, out);
  if (!fine || !MayStore(raw, *out)) return Codec::kNone;
  return for_zstd_ != nullptr ? Codec::kZstdDictionary : Codec::kZstd;
}

Codec BlockCompressor::Compress(std::string_view raw, std::string* out) {
  if (!compression_.enabled()) return Codec::kNone;
  const bool tries = !compression_.automatic() ||
                     IsTurnToTry(uncompressed_in_a_row_, kLongUncompressedRun);
  const Codec codec = tries ? WithBestCodec(raw, out) : Codec::kNone;
  uncompressed_in_a_row_ =
      codec == Codec::kNone ? uncompressed_in_a_row_ + 1 : 0;
  return codec;
}

// A table may have other data further on, so some blocks get both searches.
bool BlockCompressor::WithFrames(std::string_view raw, std::string* out) {
  constexpr uint64_t kOneIn = 37;
  if (!tries_rows_ || ++framed_blocks_ % kOneIn != 0) {
    return framer_.Build(*encoder_, raw, out, by_rows_);
  }
  if (!framer_.Build(*encoder_, raw, out, /*by_rows=*/true)) return false;
  framer_.Build(*encoder_, raw, &other_, /*by_rows=*/false);
  by_rows_ = RowsSuit(out->size(), other_.size());
  if (other_.size() < out->size()) out->swap(other_);
  return true;
}

// Values may resemble each other much more than themselves. So some get both
// ways, and frames stay if they save more than half.
bool BlockCompressor::SplitsInsteadOfFrames(std::string_view raw,
                                            std::string* out) {
  constexpr uint64_t kOneIn = 29;
  if (splitting_ != Splitting::kPreferred || encoder_ == nullptr ||
      raw.size() < SplitBlock::kMinValueBytes || raw.size() > kMaxFrameBytes) {
    return false;
  }
  const auto pays = [this] { return split_bytes_ <= 2 * framed_bytes_; };
  const bool compares = large_blocks_ % kOneIn == 0;
  if (!compares && !pays()) {
    ++large_blocks_;
    return false;
  }
  if (!SplitBlock::Compress(compression_.level(), raw, out)) return false;
  ++large_blocks_;
  if (compares && framer_.Build(*encoder_, raw, &other_, by_rows_)) {
    split_bytes_ += out->size() - split_bytes_ / 8;
    framed_bytes_ += other_.size() - framed_bytes_ / 8;
  }
  return pays() && MayStore(raw, *out);
}

Codec BlockCompressor::WithBestCodec(std::string_view raw, std::string* out) {
  if (SplitsInsteadOfFrames(raw, out)) return Codec::kZstd;
  if (encoder_ == nullptr || !WithFrames(raw, out) || !MayStore(raw, *out)) {
    return WithZstd(raw, out);
  }
  if (static_cast<double>(out->size()) >
          usual_share_ * static_cast<double>(raw.size()) &&
      IsTurnToTry(zstd_losses_in_a_row_++, /*long_run=*/8) &&
      WithZstd(raw, &other_) != Codec::kNone && other_.size() < out->size()) {
    zstd_losses_in_a_row_ = 0;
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

[[gnu::cold]] BlockCompressor::Trial BlockCompressor::RunTrial(
    std::span<const std::string_view> blocks, std::span<const size_t> plain,
    bool by_rows) {
  std::vector<std::string_view> samples;
  std::vector<std::vector<uint32_t>> rows;
  for (size_t i = 0; i < blocks.size(); ++i) {
    if (IsForTrial(i) && blocks.size() > 1) continue;
    size_t first = 0;
    for (const FrameOfBlock& frame : framer_.Divide(blocks[i])) {
      samples.push_back(frame.bytes);
      const auto sizes = framer_.sizes().subspan(first, frame.entries);
      if (by_rows) rows.emplace_back(sizes.begin(), sizes.end());
      first += frame.entries;
    }
  }
  Trial trial = {TrainFrameDictionary(samples, kMaxHistoryBytes, rows)};
  trial.encoder = std::make_unique<FrameEncoder>(trial.dictionary);
  for (size_t i = 0; i < plain.size(); ++i) {
    const std::string_view block = blocks[i * kTrialStride];
    const bool framed =
        framer_.Build(*trial.encoder, block, &other_, by_rows) &&
        MayStore(block, other_);
    trial.bytes += framed ? other_.size() : plain[i];
  }
  return trial;
}

[[gnu::cold]] void BlockCompressor::TryFrames(
    std::span<const std::string_view> blocks) {
  uint64_t raw = 0;
  uint64_t without = 0;
  std::vector<size_t> plain;
  for (size_t i = 0; i < blocks.size(); i += kTrialStride) {
    const std::string_view block = blocks[i];
    plain.push_back(WithZstd(block, &other_) == Codec::kNone ? block.size()
                                                             : other_.size());
    raw += block.size();
    without += plain.back();
  }
  Trial by_hashes = RunTrial(blocks, plain, /*by_rows=*/false);
  if (by_hashes.bytes == raw) return;
  Trial by_rows = RunTrial(blocks, plain, /*by_rows=*/true);
  by_rows_ = tries_rows_ =
      by_rows.bytes < without && RowsSuit(by_rows.bytes, by_hashes.bytes);
  const bool has_many_literals = by_hashes.encoder->literals() >
                                 kManyLiterals * by_hashes.encoder->steps();
  auto& [dictionary, encoder, with] = by_rows_ ? by_rows : by_hashes;
  const bool zstd_is_quick =
      has_many_literals && dictionary.literals != kFlatCode;
  if (with >= (zstd_is_quick ? without - without / 4 : without)) return;
  usual_share_ = 1.25 * static_cast<double>(with) / static_cast<double>(raw);
  // The decoder gets the dictionary from its stored bytes, as in a reader.
  std::string stored = dictionary.Encode();
  const std::optional<FrameDictionary> read = FrameDictionary::Decode(stored);
  if (!read.has_value()) {
    ++frame_check_failures_;
    return;
  }
  decoder_ = std::make_shared<const FrameDecoder>(*read);
  dictionary_ = std::move(stored);
  encoder_ = std::move(encoder);
  uncompressed_in_a_row_ = 0;
}

}  // namespace lissom
