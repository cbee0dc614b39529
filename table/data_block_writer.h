// DataBlockWriter takes the finished data blocks of a table to its file, its
// partitions and the cache, in their order. It also writes their dictionaries.
//
//   the first blocks --> held for a dictionary --> BlockCompressor --> placed
//   later blocks ------> CompressionQueue, or ---> BlockCompressor --> placed
//
// After an error it may only be destroyed.
// Threads: thread-compatible.
#ifndef LISSOM_TABLE_DATA_BLOCK_WRITER_H_
#define LISSOM_TABLE_DATA_BLOCK_WRITER_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "table/block/cache_filler.h"
#include "table/block_appender.h"
#include "table/block_compressor.h"
#include "table/compression_queue.h"
#include "table/partition_builder.h"
#include "table/properties.h"
#include "table/table_builder.h"

namespace lissom {

class DataBlockWriter {
 public:
  using Block = CompressionQueue::Block;

  // All outlive the writer.
  struct Deps {
    const TableBuilderOptions& options;
    const std::string& path;
    BlockAppender& file;
    PartitionBuilder& partitions;
    TableProperties& properties;  // Gets the codec and the dictionaries.
  };
  DataBlockWriter(const Deps& deps, size_t block_size);

  // As TableBuilder::TakesCompressed.
  bool TakesCopy(const CompressedValue& value) {
    return compressor_.packer() != nullptr &&
           compressor_.packer()->TakesCopy(value);
  }
  // Takes a block that is not compressed yet. No block waits after the last
  // one. Requires: the partitions have its keys, and no later ones.
  absl::Status Add(Block block);
  // Places all blocks that wait. Requires: no key was added since the last Add.
  absl::Status PlaceAll();

  // Writes a large entry as a block of its own, which the caller must add to
  // the partitions. `hash` is its KeyHash. Requires: no block waits.
  absl::StatusOr<BlockHandle> WriteSingleEntry(const InternalKeyView& key,
                                               uint64_t hash,
                                               std::string_view value);

  // These two are called after the last block.
  void ReportFrameCheckFailures() const;
  void AddDictionariesToTail();

  // What the blocks that wait and the dictionaries will add to the file, if the
  // blocks so far have shrunk from `raw_bytes` to `stored_bytes`.
  uint64_t EstimatedBytes(uint64_t raw_bytes, uint64_t stored_bytes) const {
    return queue_.raw_bytes() * stored_bytes / (raw_bytes + 1) +
           held_stored_bytes_ + value_dictionaries_.size() * kMaxHistoryBytes +
           compressor_.dictionary().size();
  }

 private:
  bool fills_cache() const {
    return options_.filler != nullptr && options_.filler->takes_data();
  }
  void HoldBlock(std::string_view raw, const InternalKeyView& separator);
  // Makes the dictionary of the held blocks, and places them.
  absl::Status ReleaseBlocks(bool is_last);
  absl::Status PlaceQueued(bool all);
  // Appends a block to the file and adds it to the open partition.
  absl::Status PlaceBlock(const Block& block);
  void PrepareForPacked(std::string_view stored);
  bool SeemsWorthCompressing(std::string_view value, int level,
                             size_t sample_bytes, LeastSaving saving);

  const TableBuilderOptions& options_;
  const std::string& path_;
  BlockAppender& file_;
  PartitionBuilder& partitions_;
  TableProperties& properties_;

  // Data blocks that stay in memory until there are enough for a dictionary.
  struct HeldBlock {
    std::string raw;
    InternalKey separator;
    std::vector<uint64_t> hashes;
  };
  // When the held blocks have this many bytes, the dictionary is made. 0: no
  // blocks are held (any more).
  size_t hold_up_to_;
  std::vector<HeldBlock> held_;
  size_t held_bytes_ = 0;
  uint64_t held_stored_bytes_ = 0;  // An estimate.
  size_t held_percent_ = 100;       // What zstd leaves of the last few.

  BlockCompressor compressor_;
  CompressionQueue queue_;
  std::vector<SharedDictionary> value_dictionaries_;  // As in properties_.
  std::string front_;       // Scratch: the beginning of a single entry's block.
  std::string compressed_;  // Scratch: a compressed block.
};

}  // namespace lissom

#endif  // LISSOM_TABLE_DATA_BLOCK_WRITER_H_
