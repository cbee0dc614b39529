#include "table/partition_builder.h"

#include <algorithm>
#include <utility>

#include "table/block/bloom_filter.h"
#include "util/binding_comparator.h"

namespace lissom {
namespace {

// A partition ends when its index and filter reach this size. Partitions are
// small because a point read that does not find one in the cache reads and
// parses all of it. The top index, which stays in memory, then has an entry for
// each 500 KiB of data.
constexpr size_t kPartitionSize = 8 << 10;
// A partition has at least this many blocks, unless it reaches
// kMaxPartitionSize. If separators are long, this makes fewer and larger
// partitions, so the top index stays small.
constexpr size_t kMinBlocks = 8;
constexpr size_t kMaxPartitionSize = 32 << 10;

double FilterBits(const FilterPolicy& policy) {
  const double bits = policy.bits_per_key();
  return bits > 0 ? std::clamp(bits, 1.0, 64.0) : 0;
}

}  // namespace

[[gnu::cold]] PartitionBuilder::PartitionBuilder(
    const TableBuilderOptions& options)
    : bits_per_key_(
          options.order.uses_filters() ? FilterBits(options.filter_policy) : 0),
      probes_(bits_per_key_ > 0 ? BloomProbes(bits_per_key_) : 0),
      prefix_length_(filtered() && options.order.is_stock()
                         ? options.prefix_extractor.length()
                         : 0),
      version_bytes_(VersionBytesOf(options.order.comparator())) {}

void PartitionBuilder::AddStem(std::string_view user_key) {
  if (user_key.size() < version_bytes_) return;
  user_key.remove_suffix(version_bytes_);
  const uint64_t hash = PrefixHash(user_key);
  if (hash != last_stem_hash_ || may_begin_partition()) hashes_.push_back(hash);
  last_stem_hash_ = hash;
}

void PartitionBuilder::AddBlock(const BlockHandle& handle,
                                const InternalKeyView& separator,
                                bool is_last) {
  ++blocks_;
  raw_block_bytes_ += handle.raw_size;
  partition_.Add(separator, handle);
  const size_t filter_size =
      filtered()
          ? BloomFilterSize(hashes_.size() - queued_hashes_, bits_per_key_)
          : 0;
  const size_t size = partition_.size() + filter_size;
  const bool full = size >= kPartitionSize && partition_.count() >= kMinBlocks;
  if (is_last || full || size >= kMaxPartitionSize) {
    CutPartition();
  }
}

// The blocks of a partition have no gaps. It is not known which hashes are
// those of the next block, so both filters get all.
void PartitionBuilder::AddGap() {
  if (partition_.empty()) return;
  std::vector<uint64_t> hashes = hashes_;
  CutPartition();
  hashes_ = std::move(hashes);
}

std::vector<uint64_t> PartitionBuilder::Hold() {
  std::vector<uint64_t> held = hashes_;  // Which keeps its memory.
  held_hashes_ += held.size();
  hashes_.clear();
  return held;
}

void PartitionBuilder::Release(std::span<const uint64_t> hashes) {
  held_hashes_ -= hashes.size();
  // If the versions of a key continue from the block before, its hash may be
  // in the lists of both blocks. It is added only once.
  const bool goes_on =
      !hashes.empty() && !hashes_.empty() && hashes.front() == hashes_.back();
  hashes_.insert(hashes_.end(), hashes.begin() + (goes_on ? 1 : 0),
                 hashes.end());
}

void PartitionBuilder::CutPartition() {
  Partition& done = partitions_.emplace_back();
  done.last = InternalKey(partition_.last());
  std::string filter;
  if (filtered()) {
    const auto end = hashes_.end() - static_cast<ptrdiff_t>(queued_hashes_);
    AppendBloomFilter({hashes_.begin(), end}, bits_per_key_, probes_, &filter);
    hashes_.erase(hashes_.begin(), end);
  }
  partition_.Finish(filter, &done.bytes);
  partition_bytes_ += done.bytes.size() + kBlockTrailerSize;
}

}  // namespace lissom
