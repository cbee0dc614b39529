// EntryRun steps through neighbouring entries of a data block, in place of the
// iterator that shows this block. So a step needs no virtual call, copies no
// value, and usually compares no keys, only their heads.
//
// A run shows an entry only if three things are true:
//   - It is a put that the reader sees.
//   - No other source has an entry of its key, or one that comes before.
//   - Going forwards it is the first entry of its key in the block, and going
//     backwards the only one.
// Before any other entry, and at the end of the block, the run stops. Then the
// iterator itself moves.
//
// Threads: thread-compatible.
#ifndef LISSOM_DB_READ_ENTRY_RUN_H_
#define LISSOM_DB_READ_ENTRY_RUN_H_

#include <cstdint>
#include <string>
#include <string_view>

#include "db/history/visibility.h"
#include "table/block/data_block_cursor.h"
#include "table/format/internal_key.h"
#include "table/internal_iterator.h"
#include "util/memory/prefetch.h"

namespace lissom {

class EntryRun {
 public:
  // `order` outlives the object.
  explicit EntryRun(const KeyOrder& order) : order_(order) {}

  // Call this before a cursor is lent for a run. If several runs in a row have
  // ended before their first step, for example because the sources take turns,
  // it returns false for a while. So little time is lost. In an order without
  // heads it always returns false.
  bool Promising();

  // Begins a run at the current entry of `lent`. The first Next moves to the
  // entry after it. But the first Prev shows the current entry itself.
  // Requires: the current entry is not beyond the limit. False: there is no
  // run.
  bool Begin(const LentCursor& lent, SequenceNumber sequence, bool forward);
  bool active() const { return cursor_ != nullptr; }
  // The cursor stays where it is: at the entry that was shown last, if any.
  void End() { cursor_ = nullptr; }

  // Moves to the next key and sets *entry. False: the run cannot go on, and
  // nothing has changed. Requires: active().
  bool Next(InternalEntry* entry) {
    const DataBlock& block = *cursor_->block();
    const uint32_t i = cursor_->index() + 1;
    if (i >= block.count()) return false;
    const Place next = PlaceOf(i);
    const uint64_t trailer = block.trailer(i);
    if (!IsBefore(near_, next) || (limited_ && !IsBefore(next, limit_)) ||
        !Shows(trailer)) {
      return false;
    }
    SetNear(next);
    Show(i, next, trailer, entry);
    return true;
  }
  bool Prev(InternalEntry* entry) {
    // The first entry of a block may have newer versions in the block before.
    if (near_index_ == 0) return false;
    const Place before = PlaceOf(near_index_ - 1);
    const uint64_t trailer = cursor_->block()->trailer(near_index_);
    if (!IsBefore(before, near_) || (limited_ && !IsBefore(limit_, near_)) ||
        !Shows(trailer)) {
      return false;
    }
    const Place shown = {near_.begin, near_.suffix_size, near_.value_size};
    SetNear(before);
    Show(near_index_--, shown, trailer, entry);
    return true;
  }

 private:
  // An entry, and the head of its suffix. It has no string_views, because GCC
  // would store their halves on the stack and load them as a whole, which
  // stalls the CPU for longer than the rest of a step takes.
  struct Place {
    std::string_view suffix() const { return {begin, suffix_size}; }
    std::string_view value() const { return {begin + suffix_size, value_size}; }

    const char* begin = nullptr;
    size_t suffix_size = 0;
    size_t value_size = 0;
    uint64_t head = 0;
  };

  bool SetLimit(std::string_view limit, bool forward);

  Place PlaceOf(uint32_t i) const {
    const DataBlock::Entry entry = cursor_->block()->entry(i);
    return {entry.suffix.data(), entry.suffix.size(), entry.value.size(),
            order_.Head(entry.suffix)};
  }
  // An assignment would copy the place through the stack.
  void SetNear(const Place& place) {
    near_ = {place.begin, place.suffix_size, place.value_size, place.head};
  }
  bool IsBefore(const Place& a, const Place& b) {
    if (a.head != b.head) return a.head < b.head;
    return CompareSuffixes(a.suffix(), b.suffix()) < 0;
  }
  int CompareSuffixes(std::string_view a, std::string_view b);

  bool Shows(uint64_t trailer) const {
    return ShowsValue(TrailerKind(trailer)) &&
           IsVisible({.user_key = {}, .trailer = trailer}, sequence_);
  }
  void Show(uint32_t i, const Place& place, uint64_t trailer,
            InternalEntry* entry) {
    entry->key.trailer = trailer;
    entry->value = place.value();
    PrefetchLine(place.begin, to_next_block_);
    PrefetchLine(place.begin, to_next_block_ + kCacheLine);
    idle_ = 0;
    entry->key.user_key = cursor_->SkipTo(i, place.suffix());
  }

  const KeyOrder& order_;
  DataBlockCursor* cursor_ = nullptr;  // Null: there is no run.
  SequenceNumber sequence_ = 0;        // What the reader sees.
  // Forwards the entry that is shown. Backwards the one that is next, and its
  // index: so each entry is decoded only once.
  Place near_;
  uint32_t near_index_ = 0;
  // Each step prefetches the same place in the next block, which is this far
  // away, modulo 2^64. The CPU would find that block too late by itself.
  size_t to_next_block_ = 0;
  // If limited_: the suffix and the head of the key that the run must not
  // reach.
  bool limited_ = false;
  Place limit_;
  uint32_t idle_ = 0;  // Calls of Promising since the last step.
  std::string a_;      // Keys that CompareSuffixes has joined.
  std::string b_;
};

}  // namespace lissom

#endif  // LISSOM_DB_READ_ENTRY_RUN_H_
