// FoldCache remembers the values that reads have folded from long chains of
// merge operands. The next read of such a key folds only the newer operands. So
// merges with reads between them take linear time, and writes do nothing for
// it.
//
// Idea: the value of a key just after one of its operands never changes,
//   because no sequence is used twice, and an operand that a job has folded
//   from several has the sequence of the newest. So nothing is ever
//   invalidated. A reader may use a value when its walk through the versions
//   has come to an operand with exactly that sequence. After a put, a delete or
//   a range delete it does not get there. So a read that ignores range deletes
//   must not use the cache if its View has any.
//
// The values are in the block cache, which limits their memory and evicts them.
// A key has a few slots there. A new value replaces not the one that it was
// folded from, which concurrent readers may still need, but the one before
// that. The other slots serve readers at older snapshots.
//
// Threads: thread-safe. A race can only lose a value.
#ifndef LISSOM_DB_READ_FOLD_CACHE_H_
#define LISSOM_DB_READ_FOLD_CACHE_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "table/format/internal_key.h"
#include "util/memory/block_cache.h"
#include "util/threads/ref_counted.h"

namespace lissom {

// The value of a key just after one of its operands. Immutable.
class FoldedValue final : public CachedBlock {
 public:
  // `from` is the sequence of the FoldedValue that it was folded from; 0: none.
  FoldedValue(std::string_view key, SequenceNumber sequence,
              SequenceNumber from, std::string value)
      : key_(key), sequence_(sequence), from_(from), value_(std::move(value)) {}

  std::string_view key() const { return key_; }
  SequenceNumber sequence() const { return sequence_; }
  SequenceNumber from() const { return from_; }
  std::string_view value() const { return value_; }
  size_t charge() const override {
    return sizeof *this + key_.size() + value_.capacity();
  }

 private:
  const std::string key_;
  const SequenceNumber sequence_;
  const SequenceNumber from_;
  const std::string value_;
};

// Each column family has its own.
class FoldCache {
 public:
  explicit FoldCache(std::shared_ptr<BlockCache> cache)
      : cache_(std::move(cache)), file_(cache_->NewFileKey()) {}

  // Returns the newest value of `key` whose sequence is at most `sequence`, or
  // null.
  Ref<const FoldedValue> Find(std::string_view key, SequenceNumber sequence);

  // Keeps `value` if the block cache has room. `from` is the value that it was
  // folded from, or null. Requires: the caller is in no epoch, and `value` was
  // never added.
  void Add(const Ref<const FoldedValue>& value, const FoldedValue* from);

 private:
  static constexpr size_t kSlots = 4;
  using Slots = std::array<const FoldedValue*, kSlots>;

  BlockKey KeyOf(uint64_t hash, size_t slot) const {
    return {.file = file_, .offset = hash * kSlots + slot};
  }
  Slots SlotsOf(std::string_view key, uint64_t hash) const;
  static size_t SlotFor(const Slots& slots, const FoldedValue& value,
                        const FoldedValue* from);

  const std::shared_ptr<BlockCache> cache_;
  const uint64_t file_;
  // Of values that were replaced and not freed yet. Relaxed: an estimate.
  std::atomic<size_t> replaced_bytes_{0};
};

}  // namespace lissom

#endif  // LISSOM_DB_READ_FOLD_CACHE_H_
