// BlockCompressor compresses the data blocks of one table, as its Compression
// says. If the table may have a dictionary, the builder holds its first blocks
// (DictionarySampleBytes) and shows them to Train, which decides.
//
// The checksum of a block covers only its stored bytes, so it would confirm a
// mistake of the frame encoder. Therefore each framed block is decoded as a
// reader does it, and is stored another way if the result differs.
//
// With a Packing, blocks of larger values are packed while that takes little
// more space. To find out, some of them are compressed in both ways.
//
// With an automatic compression, a long run of blocks that do not shrink makes
// it try only some of the next ones, until one does.
//
// Threads: thread-compatible.
#ifndef LISSOM_TABLE_BLOCK_COMPRESSOR_H_
#define LISSOM_TABLE_BLOCK_COMPRESSOR_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include "lissom/compression.h"
#include "table/format/format.h"
#include "table/frames/frame_decoder.h"
#include "table/frames/frame_encoder.h"
#include "table/frames/framed_block.h"
#include "table/packed/value_packer.h"
#include "util/file_id.h"
#include "util/memory/compression.h"

namespace lissom {

class BlockCompressor {
 public:
  // Packing is only for Compression::Auto.
  explicit BlockCompressor(const Compression& compression,
                           const std::optional<Packing>& packing = std::nullopt)
      : compression_(compression),
        packer_(packing.has_value() ? std::make_unique<ValuePacker>(
                                          *packing, compression.level())
                                    : nullptr) {}

  // Returns how a draft (packed_block.h) should be stored. Unless that is
  // kNone, *out has the stored bytes.
  Codec Compress(std::string_view draft, std::string* out);
  // Returns the data block of a draft, which is valid until the next call of
  // any function. nullopt: a copied value does not decompress.
  std::optional<std::string_view> RawOf(std::string_view draft);
  ValuePacker* packer() const { return packer_.get(); }  // Null: no Packing.

  // The same for the first block of the table `id`, after Train. It also gets
  // the spare copy of a dictionary for zstd; if that fails, the table has none.
  Codec CompressFirst(const FileId& id, std::string_view raw, std::string* out);

  // Makes a dictionary for all later calls of Compress, if one pays for
  // `drafts`. `is_all`: the table has no others. Call it at most once.
  void Train(std::span<const std::string_view> drafts, bool is_all);

  // Returns a compressor with the same dictionary, for another thread.
  BlockCompressor Twin() const;
  // False: most blocks are copied, or stored as they are without an attempt.
  bool has_work() const;
  LeastSaving least_saving(bool has_fixed_steps = false) const {
    return packer_ != nullptr ? packer_->least_saving(has_fixed_steps)
                              : LeastSaving::kEighth;
  }
  // Does a block take ten times as long as by default, or more?
  bool is_slow() const { return compression_.level() > 6; }

  // For the table. Empty: there is none.
  const std::string& dictionary() const { return dictionary_; }
  bool has_frames() const { return encoder_ != nullptr; }
  bool has_fixed_steps() const {
    return has_frames() && encoder_->encoding() == FrameEncoding::kFixed;
  }
  // How many blocks have failed the check of their frames.
  uint64_t frame_check_failures() const {
    return frame_check_failures_ +
           (packer_ != nullptr ? packer_->check_failures() : 0);
  }

 private:
  Codec WithBestCodec(std::string_view draft, std::string* out);
  Codec InBothWays(std::string_view draft, std::string* out);
  Codec AsWhole(std::string_view draft, std::string* out);
  Codec WithZstd(std::string_view raw, std::string* out) const;
  // The size of `raw` in a table that has only zstd. It overwrites other_.
  size_t SizeWithoutFrames(std::string_view raw);
  // Leaves *framed as it was.
  bool DecodesTo(std::string_view raw, std::string* framed);
  bool WithFrames(std::string_view raw, std::string* out);

  // One way to make frames, and what it makes of the blocks for the trial.
  struct Trial {
    FrameDictionary dictionary;
    std::unique_ptr<FrameEncoder> encoder = nullptr;
    uint64_t bytes = 0;
  };
  // Gives the table the frames of `trial`, whose blocks have `raw` bytes.
  void UseFrames(Trial trial, uint64_t raw);
  // `plain` has the size of each block for the trial without frames.
  Trial RunTrial(FrameDictionary dictionary,
                 std::span<const std::string_view> blocks,
                 std::span<const size_t> plain, bool by_rows);
  bool PackingPays(std::span<const std::string_view> drafts);
  void TryFramesForRest(std::span<const std::string_view> drafts, size_t bytes);
  bool MayHaveFixedSteps(std::span<const std::string_view> blocks) const;
  void TryFrames(std::span<const std::string_view> blocks);

  const Compression compression_;
  std::string dictionary_;
  std::shared_ptr<const CompressionDictionary> for_zstd_;
  std::unique_ptr<FrameEncoder> encoder_;
  std::shared_ptr<const FrameDecoder> decoder_;  // Set together with encoder_.
  FramedBlockBuilder framer_;
  // Whether the search by rows (MatchFinder) has won the trial, and the last of
  // the later comparisons.
  bool tries_rows_ = false;
  bool by_rows_ = false;
  uint64_t framed_blocks_ = 0;
  // If frames leave more than this share of a block, it is unlike those of the
  // trial, and zstd may be better.
  double usual_share_ = 0;
  uint64_t zstd_losses_in_a_row_ = 0;  // With such blocks.
  std::unique_ptr<ValuePacker> packer_;
  bool packs_ = true;  // The blocks that suit the packer.
  int doubts_ = 0;     // Comparisons in a row that have said otherwise.
  int64_t work_until_compared_ = 0;
  uint64_t frame_check_failures_ = 0;
  uint64_t uncompressed_in_a_row_ = 0;  // Blocks.
  uint64_t copied_in_a_row_ = 0;
  std::string unpacked_;  // Scratch, as the next ones.
  std::string packed_;
  std::string other_;
  std::string decoded_;  // It only grows, so it is filled only once.
};

}  // namespace lissom

#endif  // LISSOM_TABLE_BLOCK_COMPRESSOR_H_
