// TableRangeDeletes are the range deletes of an open table. A few of them are
// in the tail, and stay in memory. More are *divided* into blocks, each for a
// range of keys. Then only the index of these stays in memory, and the blocks
// come through the block cache. So neither opening a table nor a read costs
// more if it has more range deletes. table/FORMAT.md describes the bytes.
//
// Errors: those of BlockFetcher and of CheckMayRead.
// Threads: immutable after Parse, thread-safe.
#ifndef LISSOM_TABLE_TABLE_RANGE_DELETES_H_
#define LISSOM_TABLE_TABLE_RANGE_DELETES_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "table/format/format.h"
#include "table/format/internal_key.h"
#include "table/range_delete/range_deletes.h"
#include "util/memory/block_cache.h"
#include "util/threads/ref_counted.h"

namespace lissom {

class BlockFetcher;
struct TableReadOptions;

// Range deletes that readers and the cache share. It may outlive its table, but
// must not be searched after its database is destroyed.
struct RangeDeleteBlock final : CachedBlock {
  explicit RangeDeleteBlock(RangeDeletes ranges) : set(std::move(ranges)) {}
  size_t charge() const override { return sizeof(*this) + set.memory_bytes(); }

  const RangeDeletes set;
};

class TableRangeDeletes {
 public:
  // Is the set so small that a table need not divide it?
  static bool FitIntoTail(const RangeDeletes& set);
  // Divides the set into blocks, and returns their index. `write` appends a
  // block and its trailer to the file, the first one at `offset`.
  static absl::StatusOr<std::string> WriteBlocks(
      const RangeDeletes& set, uint64_t offset,
      absl::FunctionRef<absl::Status(std::string_view block)> write);
  // The number of range deletes that the manifest has for a table.
  static uint64_t CountOf(const RangeDeletes& all, bool is_divided) {
    return is_divided ? all.undivided_count() : all.count();
  }

  // There are none until Parse is called. `fetcher` outlives the object.
  explicit TableRangeDeletes(const BlockFetcher& fetcher) : fetcher_(fetcher) {}
  // For a trimmed table: no range delete covers a key before this one, so
  // blocks may be empty. Call it before Parse.
  void IgnoreBefore(std::string_view key) { first_key_.emplace(key); }
  // Reads the block in the tail, which begins at `offset`.
  Flaw Parse(std::string_view block, uint64_t offset);

  bool is_divided() const { return !handles_.empty(); }
  // Those in the tail count as one block, which has no handle.
  size_t blocks() const { return in_tail_ ? 1 : handles_.size(); }
  std::span<const BlockHandle> handles() const { return handles_; }
  size_t memory_bytes() const;

  // Each key belongs to one block, which has all range deletes over it. KeysOf
  // returns the keys of a block, without a sequence. Requires: blocks() > 0.
  size_t BlockFor(std::string_view key) const;
  RangeDeletePiece KeysOf(size_t block) const;
  absl::StatusOr<Ref<const RangeDeleteBlock>> Fetch(
      size_t block, const TableReadOptions& options) const;
  // Returns all of them as one set, for checks. It may be empty.
  absl::StatusOr<Ref<const RangeDeleteBlock>> FetchAll(
      const TableReadOptions& options) const;

  // Sets *newest to the sequence of the newest range delete over the key that
  // its reader sees. 0: there is none, or an error. Requires: the caller is in
  // no epoch.
  absl::Status Newest(const LookupKey& key, const TableReadOptions& options,
                      SequenceNumber* newest) const;
  // Like Newest, but returns false instead of reading the file. Requires: the
  // caller is inside an EpochGuard.
  bool NewestIfCached(const LookupKey& key, const TableReadOptions& options,
                      SequenceNumber* newest) const {
    *newest = in_tail_ ? in_tail_->set.Newest(key.user_key, key.sequence) : 0;
    return !is_divided() || NewestInCache(key, options, newest);
  }

  // Removes the blocks from the cache.
  void EraseBlocks() const;

 private:
  Flaw ParseIndex(std::string_view index, uint64_t limit);
  RangeDeletes Trimmed(RangeDeletes set) const;
  std::string_view FirstKeyOf(size_t block) const;
  absl::StatusOr<RangeDeletes> Read(size_t block,
                                    const TableReadOptions& options) const;
  const RangeDeleteBlock* Find(size_t block,
                               const TableReadOptions& options) const;
  bool NewestInCache(const LookupKey& key, const TableReadOptions& options,
                     SequenceNumber* newest) const;

  const BlockFetcher& fetcher_;
  Ref<const RangeDeleteBlock> in_tail_ = nullptr;
  // The index.
  std::vector<BlockHandle> handles_;
  std::vector<size_t> key_ends_;  // Where the first key of each block ends.
  std::string keys_;
  std::optional<std::string> first_key_;  // Of IgnoreBefore.
};

}  // namespace lissom

#endif  // LISSOM_TABLE_TABLE_RANGE_DELETES_H_
