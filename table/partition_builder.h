// PartitionBuilder makes the partitions of a table: the index and the filter of
// its data blocks. It gets each key at once, but a block only when that has its
// place in the file. So it must be told of the blocks that wait.
//
// Finished partitions stay in memory until all data blocks are written, so that
// they are together in the file. They are about a fiftieth of the table.
//
// Threads: thread-compatible.
#ifndef LISSOM_TABLE_PARTITION_BUILDER_H_
#define LISSOM_TABLE_PARTITION_BUILDER_H_

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "table/block/index_block.h"
#include "table/format/format.h"
#include "table/format/internal_key.h"
#include "table/key_prefix.h"
#include "table/table_builder.h"

namespace lissom {

class PartitionBuilder {
 public:
  struct Partition {
    std::string bytes;
    InternalKey last;
  };

  explicit PartitionBuilder(const TableBuilderOptions& options);

  bool filtered() const { return probes_ != 0; }
  size_t prefix_length() const { return prefix_length_; }  // 0: no prefixes.

  // Adds a key with this KeyHash to the filter. Also adds its prefix, unless
  // the key before has done so, with which it has `shared` bytes in common.
  [[gnu::always_inline]] void AddKey(std::string_view user_key,
                                     const uint64_t& hash, size_t shared,
                                     bool is_new) {
    // A key whose versions continue in the next partition is in both filters.
    if (!filtered() || !(is_new || may_begin_partition())) return;
    if (has_prefixes_or_stems_) {
      if (prefix_length_ == 0) {
        AddStem(user_key);
      } else if (prefix_length_ <= user_key.size() &&
                 (shared < prefix_length_ || may_begin_partition())) {
        hashes_.push_back(PrefixHash(user_key.substr(0, prefix_length_)));
      }
    }
    hashes_.push_back(hash);
  }
  // Requires: its keys were added, and are neither held nor queued.
  void AddBlock(const BlockHandle& handle, const InternalKeyView& separator,
                bool is_last);
  // Says that the next block does not directly follow the last one.
  void AddGap();

  // Takes out the hashes of a block that waits for a dictionary, until they are
  // given to Release. Requires: all blocks before it are held, too.
  std::vector<uint64_t> Hold();
  void Release(std::span<const uint64_t> hashes);

  // Keeps the hashes of a block in a CompressionQueue out of the filters, until
  // Dequeue gets the result. Call NoteQueue before the next AddKey.
  size_t Enqueue() {
    const size_t count = hashes_.size() - queue_end_;
    queued_hashes_ += count;
    return count;
  }
  void Dequeue(size_t count) { queued_hashes_ -= count; }
  void NoteQueue(bool is_empty) { queue_end_ = is_empty ? 0 : hashes_.size(); }

  std::span<const Partition> finished() const { return partitions_; }
  uint64_t blocks() const { return blocks_; }
  uint64_t raw_block_bytes() const { return raw_block_bytes_; }
  // What all partitions will take in the file.
  uint64_t EstimatedBytes() const {
    const auto filter = static_cast<uint64_t>(
        static_cast<double>(hashes_.size() + held_hashes_) * bits_per_key_ / 8);
    return partition_.size() + filter + partition_bytes_;
  }

 private:
  // May the next key be the first of a partition?
  bool may_begin_partition() const { return hashes_.size() == queue_end_; }
  void AddStem(std::string_view user_key);  // See VersionBytesOf.
  void CutPartition();

  const double bits_per_key_;  // 0: no filter.
  const int probes_;
  const size_t prefix_length_;
  const size_t version_bytes_;
  const bool has_prefixes_or_stems_ = prefix_length_ + version_bytes_ != 0;
  uint64_t last_stem_hash_ = 0;

  IndexBlockBuilder partition_;
  // Of the keys in the open partition, in the queue, and in the open block.
  std::vector<uint64_t> hashes_;
  size_t queued_hashes_ = 0;
  size_t queue_end_ = 0;  // In hashes_. 0: the queue is empty.
  uint64_t held_hashes_ = 0;

  std::vector<Partition> partitions_;
  uint64_t partition_bytes_ = 0;
  uint64_t blocks_ = 0;
  uint64_t raw_block_bytes_ = 0;
};

}  // namespace lissom

#endif  // LISSOM_TABLE_PARTITION_BUILDER_H_
