#include "table/block_compressor.h"

#include <algorithm>
#include <list>
#include <optional>
#include <utility>
#include <vector>

#include "table/block/block_dictionary.h"
#include "table/block/spare_dictionary.h"
#include "table/frames/common_phrases.h"
#include "table/frames/flat_code.h"
#include "util/coding.h"
#include "util/excess.h"

namespace lissom {
namespace {

using Content = ValuePacker::Content;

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

// After a long run of failed attempts, only some more are made, and after a
// very long run even fewer. The periods are primes, which few data have.
bool IsTurnToTry(uint64_t failures, uint64_t long_run) {
  constexpr uint64_t kVeryLongRun = 512;
  return failures < long_run ||
         failures % (failures < kVeryLongRun ? 7 : 61) == 0;
}

// Packed values save compactions so much time that they may take more space:
// 33% more than the whole block with its best codec, but only 12.5% more than
// with zstd at level -1. That is about the size that LZ4 would leave.
bool PackedSuits(uint64_t packed, uint64_t whole, uint64_t with_zstd) {
  return packed <= std::min(whole + whole / 3, with_zstd + with_zstd / 8);
}

// Do the values that were copied with these dictionaries save four times the
// space that the dictionaries and their spare copies take?
bool CopiesPay(std::span<const std::string_view> drafts,
               ValueDictionaries dictionaries) {
  size_t saved = 0;
  for (const std::string_view draft : drafts)
    saved += Excess(RawSizeOfDraft(draft), draft.size());
  size_t cost = 0;
  for (const SharedDictionary& one : dictionaries)
    cost += 2 * one->bytes().size();
  return cost > 0 && saved >= 4 * cost;
}

struct FrameSamples {
  std::vector<std::string_view> frames;
  std::vector<std::vector<uint32_t>> rows;  // Of each frame.
};

// Takes the blocks halfway between those for the trial. Requires: there is one.
[[gnu::cold]] FrameSamples FrameSamplesOf(
    std::span<const std::string_view> blocks) {
  FrameSamples samples;
  FramedBlockBuilder framer;
  for (size_t i = std::min(kTrialStride / 2, blocks.size() - 1);
       i < blocks.size(); i += kTrialStride) {
    size_t first = 0;
    for (const FrameOfBlock& frame : framer.Divide(blocks[i])) {
      samples.frames.push_back(frame.bytes);
      const auto sizes = framer.sizes().subspan(first, frame.entries);
      samples.rows.emplace_back(sizes.begin(), sizes.end());
      first += frame.entries;
    }
  }
  return samples;
}

}  // namespace

[[gnu::cold]] BlockCompressor BlockCompressor::Twin() const {
  BlockCompressor twin(compression_);
  if (packer_ != nullptr) twin.packer_ = packer_->Twin();
  twin.packs_ = packs_;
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
  return compression_.enabled() && copied_in_a_row_ < kLongUncompressedRun &&
         (!compression_.automatic() ||
          uncompressed_in_a_row_ < kLongUncompressedRun);
}

Codec BlockCompressor::WithZstd(std::string_view raw, std::string* out) const {
  const bool fine = for_zstd_ != nullptr
                        ? lissom::Compress(*for_zstd_, raw, out)
                        : lissom::Compress(compression_.level(), raw, out);
  if (!fine || !MayStore(raw.size(), out->size(), least_saving()))
    return Codec::kNone;
  return for_zstd_ != nullptr ? Codec::kZstdDictionary : Codec::kZstd;
}

size_t BlockCompressor::SizeWithoutFrames(std::string_view raw) {
  return WithZstd(raw, &other_) == Codec::kNone ? raw.size() : other_.size();
}

Codec BlockCompressor::Compress(std::string_view draft, std::string* out) {
  if (!compression_.enabled()) return Codec::kNone;
  const bool tries =
      !compression_.automatic() ||
      IsTurnToTry(uncompressed_in_a_row_, kLongUncompressedRun) ||
      PackedBlock::HeadOf(draft).has_value();
  const Codec codec = tries ? WithBestCodec(draft, out) : Codec::kNone;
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

std::optional<std::string_view> BlockCompressor::RawOf(std::string_view draft) {
  if (packer_ == nullptr || !PackedBlock::HeadOf(draft).has_value())
    return draft;
  PackedBlock block;
  if (block.Parse(draft, packer_->dictionaries()) || block.Decode(&unpacked_))
    return std::nullopt;
  return unpacked_;
}

Codec BlockCompressor::WithBestCodec(std::string_view draft, std::string* out) {
  const Content content =
      packer_ == nullptr ? Content::kUnsuited : packer_->Take(draft);
  copied_in_a_row_ =
      content == Content::kCopies && packs_ ? copied_in_a_row_ + 1 : 0;
  if (content == Content::kUnsuited) return AsWhole(draft, out);
  if (content == Content::kLargeValue)
    return packer_->Pack(out) ? Codec::kPacked : Codec::kNone;
  packer_->Learn();
  work_until_compared_ -= copied_in_a_row_ > 0 ? 1 : 8;
  if (work_until_compared_ <= 0) return InBothWays(draft, out);
  return packs_ && packer_->Pack(out) ? Codec::kPacked : AsWhole(draft, out);
}

// Values may resemble their neighbours much more than any dictionary.
Codec BlockCompressor::InBothWays(std::string_view draft, std::string* out) {
  constexpr int kDoubtsForChange = 4;
  constexpr int64_t kWorkBetweenComparisons = 512;
  const bool is_packed = packer_->Pack(&packed_);
  const Codec codec = AsWhole(draft, out);
  // AsWhole has decoded the draft, so RawOf cannot fail for frames.
  const size_t with_zstd = codec == Codec::kFrames
                               ? SizeWithoutFrames(RawOf(draft).value_or(draft))
                               : out->size();
  const bool pays =
      is_packed && (codec == Codec::kNone ||
                    PackedSuits(packed_.size(), out->size(), with_zstd));
  if (pays == packs_ || ++doubts_ == kDoubtsForChange) {
    packs_ = pays;
    doubts_ = 0;
    work_until_compared_ = kWorkBetweenComparisons;
  }
  if (!pays || !packs_) return codec;
  out->swap(packed_);
  return Codec::kPacked;
}

Codec BlockCompressor::AsWhole(std::string_view draft, std::string* out) {
  const std::string_view raw = RawOf(draft).value_or("");
  if (raw.empty()) return Codec::kNone;  // The builder reports that.
  if (encoder_ == nullptr || !WithFrames(raw, out) ||
      !MayStore(raw.size(), out->size(), least_saving(has_fixed_steps()))) {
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

// Compares with frames that have the dictionary of the values. Their own would
// take much longer to make.
[[gnu::cold]] bool BlockCompressor::PackingPays(
    std::span<const std::string_view> drafts) {
  constexpr size_t kTried = 6;
  uint64_t packed = 0;
  uint64_t framed = 0;
  uint64_t with_zstd = 0;
  for (size_t i = 0; i < drafts.size(); i += drafts.size() / kTried + 1) {
    const Content content = packer_->Take(drafts[i]);
    if (content == Content::kUnsuited || content == Content::kLargeValue)
      continue;
    FrameEncoder* const encoder = packer_->EncoderForDraft();
    if (encoder == nullptr && packer_->dictionaries().empty()) return false;
    const std::optional<std::string_view> raw = RawOf(drafts[i]);
    if (!raw.has_value() || encoder == nullptr ||
        !framer_.Build(*encoder, *raw, &other_))
      continue;
    framed += other_.size();
    with_zstd += SizeWithoutFrames(*raw);
    packed += packer_->Pack(&packed_) ? packed_.size() : raw->size();
  }
  return PackedSuits(packed, framed, with_zstd);
}

[[gnu::cold]] void BlockCompressor::Train(
    std::span<const std::string_view> drafts, bool is_all) {
  if (compression_.automatic()) {
    size_t bytes = 0;
    for (const std::string_view draft : drafts) bytes += RawSizeOfDraft(draft);
    // A dictionary would be too much of a smaller table, also in memory.
    const bool is_large = bytes >= DictionarySampleBytes(compression_);
    if (packer_ != nullptr &&
        (is_large || !is_all || CopiesPay(drafts, packer_->dictionaries()))) {
      packer_->UseDictionaries(drafts);
      packs_ = PackingPays(drafts);
    }
    if (is_large) TryFramesForRest(drafts, bytes);
    return;
  }
  dictionary_ = MakeBlockDictionary(compression_, drafts, is_all);
  if (dictionary_.empty()) return;
  for_zstd_ = CompressionDictionary::Create(compression_.level(), dictionary_);
  // If there is no memory for it, the table gets no dictionary.
  if (for_zstd_ == nullptr) dictionary_.clear();
}

[[gnu::cold]] BlockCompressor::Trial BlockCompressor::RunTrial(
    FrameDictionary dictionary, std::span<const std::string_view> blocks,
    std::span<const size_t> plain, bool by_rows) {
  Trial trial = {std::move(dictionary)};
  trial.encoder = std::make_unique<FrameEncoder>(trial.dictionary);
  const LeastSaving saving =
      least_saving(trial.dictionary.encoding == FrameEncoding::kFixed);
  for (size_t i = 0; i < plain.size(); ++i) {
    const std::string_view block = blocks[i * kTrialStride];
    const bool framed =
        framer_.Build(*trial.encoder, block, &other_, by_rows) &&
        MayStore(block.size(), other_.size(), saving);
    trial.bytes += framed ? other_.size() : plain[i];
  }
  return trial;
}

// Leaves out the drafts that will be packed. All have `bytes` together.
[[gnu::cold]] void BlockCompressor::TryFramesForRest(
    std::span<const std::string_view> drafts, size_t bytes) {
  std::list<std::string> unpacked;
  std::vector<std::string_view> rest;
  size_t rest_bytes = 0;
  for (const std::string_view draft : drafts) {
    const Content content =
        packer_ == nullptr ? Content::kUnsuited : packer_->Take(draft);
    if (content == Content::kLargeValue ||
        (packs_ && content != Content::kUnsuited && !packer_->saves_space()))
      continue;
    const std::optional<std::string_view> raw = RawOf(draft);
    if (!raw.has_value()) continue;
    rest.push_back(raw->data() == draft.data() ? draft
                                               : unpacked.emplace_back(*raw));
    rest_bytes += raw->size();
  }
  if (rest_bytes >= bytes / 8) TryFrames(rest);
}

// If space is short, the blocks may come from a table with coded frames.
[[gnu::cold]] bool BlockCompressor::MayHaveFixedSteps(
    std::span<const std::string_view> blocks) const {
  size_t bytes = 0;
  size_t entries = 0;
  for (const std::string_view block : blocks) {
    bytes += block.size();
    entries += DecodeFixed32(&block[DataBlockBytes::kCountAt]);
  }
  return compression_.packs_values() &&
         (packer_ == nullptr || !packer_->saves_space()) &&
         bytes >= kMinMeanBytesOfFixedSteps * entries;
}

[[gnu::cold]] void BlockCompressor::TryFrames(
    std::span<const std::string_view> blocks) {
  uint64_t raw = 0;
  uint64_t without = 0;
  std::vector<size_t> plain;
  for (size_t i = 0; i < blocks.size(); i += kTrialStride) {
    const std::string_view block = blocks[i];
    plain.push_back(SizeWithoutFrames(block));
    raw += block.size();
    without += plain.back();
  }
  const auto [frames, rows] = FrameSamplesOf(blocks);
  const std::string history = CommonPhrases(frames, kMaxHistoryBytes);
  Trial coded = RunTrial(TrainFrameDictionary(frames, history), blocks, plain,
                         /*by_rows=*/false);
  const bool has_many_literals =
      coded.encoder->literals() > kManyLiterals * coded.encoder->steps();
  if (coded.bytes != raw) {
    Trial by_rows = RunTrial(TrainFrameDictionary(frames, history, rows),
                             blocks, plain, /*by_rows=*/true);
    by_rows_ = tries_rows_ =
        by_rows.bytes < without && RowsSuit(by_rows.bytes, coded.bytes);
    if (by_rows_) coded = std::move(by_rows);
  }
  if (MayHaveFixedSteps(blocks)) {
    Trial fixed =
        RunTrial({.history = history, .encoding = FrameEncoding::kFixed},
                 blocks, plain, by_rows_);
    const auto share = [raw](const Trial& trial) {
      return static_cast<double>(trial.bytes) / static_cast<double>(raw);
    };
    if (fixed.bytes < without && FixedStepsPay(share(fixed), share(coded))) {
      return UseFrames(std::move(fixed), raw);
    }
  }
  const bool zstd_is_quick =
      has_many_literals && coded.dictionary.literals != kFlatCode;
  if (coded.bytes < (zstd_is_quick ? without - without / 4 : without))
    UseFrames(std::move(coded), raw);
}

[[gnu::cold]] void BlockCompressor::UseFrames(Trial trial, uint64_t raw) {
  auto& [dictionary, encoder, with] = trial;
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
