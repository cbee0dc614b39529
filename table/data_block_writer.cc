#include "table/data_block_writer.h"

#include <algorithm>
#include <array>
#include <optional>
#include <span>
#include <utility>

#include "absl/strings/str_cat.h"
#include "table/block/block_dictionary.h"
#include "table/block/single_entry.h"
#include "util/memory/compression.h"
#include "util/memory/page_buffer.h"
#include "util/status_macros.h"

namespace lissom {

[[gnu::cold]] DataBlockWriter::DataBlockWriter(const Deps& deps,
                                               size_t block_size)
    : options_(deps.options),
      path_(deps.path),
      file_(deps.file),
      partitions_(deps.partitions),
      properties_(deps.properties),
      hold_up_to_(DictionarySampleBytes(options_.compression)),
      compressor_(options_.compression, options_.packing),
      queue_(compressor_, options_.spare_thread, block_size) {}

absl::Status DataBlockWriter::Add(Block block) {
  if (hold_up_to_ != 0) {
    HoldBlock(block.raw, block.separator);
    if (held_bytes_ < hold_up_to_ && !block.is_last) return absl::OkStatus();
    return ReleaseBlocks(block.is_last);
  }
  if (queue_.Takes(block.raw.size())) {
    block.hashes = partitions_.Enqueue();
    queue_.Add(block);
    return PlaceQueued(/*all=*/block.is_last);
  }
  block.codec = compressor_.Compress(block.raw, &compressed_);
  block.compressed = compressed_;
  return PlaceBlock(block);
}

absl::Status DataBlockWriter::PlaceAll() {
  return hold_up_to_ != 0 ? ReleaseBlocks(/*is_last=*/false)
                          : PlaceQueued(/*all=*/true);
}

void DataBlockWriter::HoldBlock(std::string_view raw,
                                const InternalKeyView& separator) {
  HeldBlock& block = held_.emplace_back();
  block.raw = raw;
  block.separator = InternalKey(separator);
  block.hashes = partitions_.Hold();
  const size_t raw_size = RawSizeOfDraft(raw);
  const bool has_copies = raw_size != raw.size();
  constexpr size_t kMeasuredOneIn = 16;
  if (options_.compression.automatic() && !has_copies &&
      held_.size() % kMeasuredOneIn == 1 &&
      Compress(options_.compression.level(), raw, &compressed_)) {
    held_percent_ = std::min<size_t>(100 * compressed_.size() / raw_size, 100);
  }
  held_bytes_ += raw_size;
  held_stored_bytes_ +=
      kBlockTrailerSize +
      (has_copies ? raw.size() : raw_size * held_percent_ / 100);
}

[[gnu::cold]] absl::Status DataBlockWriter::ReleaseBlocks(bool is_last) {
  std::vector<std::string_view> blocks;
  blocks.reserve(held_.size());
  for (const HeldBlock& block : held_) blocks.push_back(block.raw);
  compressor_.Train(blocks, is_last);
  if (compressor_.has_frames()) {
    properties_.codec = Codec::kFrames;
    properties_.has_fixed_steps = compressor_.has_fixed_steps();
    // With this copy a repair can read the blocks if the tail is lost.
    file_.Add(compressor_.dictionary());
  }
  std::vector<HeldBlock> held = std::exchange(held_, {});
  hold_up_to_ = held_bytes_ = held_stored_bytes_ = 0;
  for (size_t i = 0; i < held.size(); ++i) {
    partitions_.Release(held[i].hashes);
    const HeldBlock block = std::move(held[i]);
    const Codec codec =
        i == 0 ? compressor_.CompressFirst(options_.id, block.raw, &compressed_)
               : compressor_.Compress(block.raw, &compressed_);
    absl::Status status =
        PlaceBlock({.raw = block.raw,
                    .codec = codec,
                    .compressed = compressed_,
                    .separator = block.separator.view(),
                    .is_last = is_last && i + 1 == held.size()});
    if (!status.ok()) return status;
  }
  return absl::OkStatus();
}

absl::Status DataBlockWriter::PlaceQueued(bool all) {
  LISSOM_RETURN_IF_ERROR(queue_.Deliver(all, [this](const Block& block) {
    partitions_.Dequeue(block.hashes);
    return PlaceBlock(block);
  }));
  partitions_.NoteQueue(/*is_empty=*/queue_.raw_bytes() == 0);
  return absl::OkStatus();
}

absl::Status DataBlockWriter::PlaceBlock(const Block& block) {
  std::optional<std::string_view> raw = block.raw;
  if (block.codec == Codec::kNone || fills_cache())
    raw = compressor_.RawOf(block.raw);
  if (!raw.has_value()) {
    return absl::InternalError(
        absl::StrCat(path_, ": a copied value does not decompress"));
  }
  if (block.codec == Codec::kPacked) PrepareForPacked(block.compressed);
  BlockHandle handle = file_.Add(*raw, block.codec, block.compressed);
  handle.raw_size = static_cast<uint32_t>(RawSizeOfDraft(block.raw));
  if (fills_cache()) options_.filler->AddData(handle, *raw);
  partitions_.AddBlock(handle, block.separator, block.is_last);
  return block.is_last ? absl::OkStatus() : file_.WriteIfFull();
}

// Writes the dictionaries of the block that the file does not have yet. With
// these copies a repair can read the blocks if the tail is lost.
void DataBlockWriter::PrepareForPacked(std::string_view stored) {
  properties_.codec = Codec::kPacked;
  for (const SharedDictionary& one : compressor_.packer()->dictionaries()) {
    if (std::ranges::count(value_dictionaries_, one) != 0 ||
        !PackedBlock::Uses(stored, *one))
      continue;
    partitions_.AddGap();
    value_dictionaries_.push_back(one);
    properties_.has_fixed_steps |= one->encoding() == FrameEncoding::kFixed;
    properties_.value_dictionaries.push_back(
        {.spare = file_.Add(one->bytes())});
  }
}

// Compresses some pieces of the value to find out. Most large values are
// compressed already, and compressing all of one takes as much memory again.
bool DataBlockWriter::SeemsWorthCompressing(std::string_view value, int level,
                                            size_t sample_bytes,
                                            LeastSaving saving) {
  if (value.size() < kLargeEntryBytes) return true;
  constexpr size_t kPieces = 8;
  size_t shrunk = 0;
  for (size_t i = 0; i < kPieces; ++i) {
    const std::string_view piece =
        value.substr(value.size() / kPieces * i, sample_bytes / kPieces);
    if (!Compress(level, piece, &compressed_)) return false;
    shrunk += compressed_.size();
  }
  return IsWorthStoring(sample_bytes, shrunk, saving);
}

absl::StatusOr<BlockHandle> DataBlockWriter::WriteSingleEntry(
    const InternalKeyView& key, uint64_t hash, std::string_view value) {
  front_.clear();
  AppendSingleEntry(key, hash, value.size(), &front_);
  const size_t raw_size = front_.size() + key.user_key.size() + value.size();
  std::array<std::string_view, 4> pieces = {front_, key.user_key, value};
  PageBuffer shrunk;
  Codec codec = Codec::kNone;
  int level = options_.compression.level();
  const bool is_auto = options_.compression.packs_values();
  const LeastSaving saving = compressor_.least_saving();
  bool tries = options_.compression.enabled() &&
               SeemsWorthCompressing(value, level, kLargeEntryBytes,
                                     is_auto ? LeastSaving::kThird : saving);
  if (!tries && is_auto) {
    // The second sample is smaller, unless space is short.
    level = kEntropyCodingLevel;
    tries = SeemsWorthCompressing(
        value, level,
        kLargeEntryBytes / (saving == LeastSaving::kThird ? 16 : 1), saving);
  }
  if (tries &&
      Compress(level, std::span(pieces).first(3),
               MaxShrunkSize(raw_size, saving), &shrunk) &&
      raw_size <= MaxRawSize(shrunk.size())) {
    pieces = {std::string_view(shrunk.data(), shrunk.size())};
    codec = Codec::kZstd;
  }
  const BlockHandle handle = {
      .offset = file_.offset(),
      .stored_size = static_cast<uint32_t>(
          codec == Codec::kNone ? raw_size : shrunk.size()),
      .raw_size = static_cast<uint32_t>(raw_size)};
  LISSOM_RETURN_IF_ERROR(file_.WriteDirectly(handle, codec, pieces));
  return handle;
}

[[gnu::cold]] void DataBlockWriter::ReportFrameCheckFailures() const {
  const uint64_t blocks =
      compressor_.frame_check_failures() + queue_.frame_check_failures();
  if (blocks == 0 || options_.on_frame_check_failure == nullptr) return;
  options_.on_frame_check_failure(
      blocks,
      absl::StrCat(path_, ": the frames of ", blocks,
                   blocks == 1 ? " block" : " blocks",
                   " did not decode to what was written. The table stores "
                   "these entries without frames, so nothing is lost. The "
                   "cause is faulty hardware or a bug in lissom"));
}

[[gnu::cold]] void DataBlockWriter::AddDictionariesToTail() {
  if (!compressor_.dictionary().empty()) {
    properties_.dictionary = file_.Add(compressor_.dictionary());
  }
  for (size_t i = 0; i < value_dictionaries_.size(); ++i) {
    properties_.value_dictionaries[i].in_tail =
        file_.Add(value_dictionaries_[i]->bytes());
  }
}

}  // namespace lissom
