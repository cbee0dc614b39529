// InternalIterator iterates over a sorted source of entries: a memtable, a
// table, a level, or a merge of these. The entries are in internal-key order,
// so the newest version of a user key comes first.
//
// States: a new iterator is not Valid(). After a move it is either Valid() and
// at an entry, or not Valid(). If it is not Valid(), status() has the error
// that ended the move, or is OK if there was no further entry. Every Seek
// clears the state and the error.
// The views that key() and value() return are valid until the next move or
// destruction. An iterator shows all versions and all kinds of entries; the
// caller decides which of them are visible. The function that creates an
// iterator says what must outlive it.
// Threads: thread-compatible.
#ifndef LISSOM_TABLE_INTERNAL_ITERATOR_H_
#define LISSOM_TABLE_INTERNAL_ITERATOR_H_

#include <memory>
#include <optional>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "table/format/compressed_value.h"
#include "table/format/internal_key.h"

namespace lissom {

struct InternalEntry {
  InternalKeyView key;
  std::string_view value;
};

class DataBlockCursor;

// See InternalIterator::Lend.
struct LentCursor {
  DataBlockCursor* cursor = nullptr;  // At the current entry. Null: none.
  // The key from which on another iterator has entries. nullopt: there is none.
  std::optional<std::string_view> limit = std::nullopt;
  // The cached block that a scan reads next, or null. It is only for
  // prefetches, because it may be destroyed at any time.
  const void* next_block = nullptr;

  // Makes `key` the limit if it is nearer.
  void LimitTo(const KeyOrder& order, std::string_view key, bool forward) {
    if (limit.has_value()) {
      const int c = order.CompareUser(*limit, key);
      if (forward ? c <= 0 : c >= 0) return;
    }
    limit = key;
  }
};

class InternalIterator {
 public:
  virtual ~InternalIterator() = default;
  InternalIterator(const InternalIterator&) = delete;
  InternalIterator& operator=(const InternalIterator&) = delete;

  virtual void SeekToFirst() = 0;
  virtual void SeekToLast() = 0;
  // The first entry that is not before `target`.
  virtual void Seek(const InternalKeyView& target) = 0;
  // The last entry that is not after `target`.
  virtual void SeekForPrev(const InternalKeyView& target) = 0;
  virtual void Next() = 0;  // Requires: Valid().
  virtual void Prev() = 0;  // Requires: Valid().

  virtual bool Valid() const = 0;
  virtual InternalKeyView key() const = 0;     // Requires: Valid().
  virtual std::string_view value() const = 0;  // Requires: Valid().
  virtual absl::Status status() const = 0;

  // With TableReadOptions::large_values_later, value() is empty for a large
  // value. Then this function reads the value from the file, and *value is
  // valid until the next move. Otherwise *value does not change. Requires:
  // Valid().
  virtual absl::Status LoadValue(std::string_view* /*value*/) {
    return absl::OkStatus();
  }
  // With TableReadOptions::keeps_compressed, the same holds for a value that
  // this function returns. It is that of a put, and valid until the next move.
  // Null: there is none. Requires: Valid().
  virtual const CompressedValue* compressed_value() const { return nullptr; }

  // Current returns key() and value() with one call. NextEntry and PrevEntry
  // move first. If there is an entry, they set *entry and return true;
  // otherwise they return false and do not change *entry. They are for inner
  // loops: an iterator that other iterators use overrides them, to save virtual
  // calls.
  virtual bool Current(InternalEntry* entry) const {
    if (!Valid()) return false;
    *entry = {key(), value()};
    return true;
  }
  virtual bool NextEntry(InternalEntry* entry) {
    Next();
    return Current(entry);
  }
  virtual bool PrevEntry(InternalEntry* entry) {
    Prev();
    return Current(entry);
  }

  // A Seek in steps, so that several iterators can wait for memory at the same
  // time: each step prefetches what the next one reads. Call PrepareSeek with
  // the steps 0 to kSeekSteps - 1, and then EndSeek, all with the same target.
  // Another seek may come instead of any of these calls, but no other call.
  // False: the seek has failed, and status() has the error. The remaining calls
  // may be left out then.
  static constexpr int kSeekSteps = 5;
  virtual bool PrepareSeek(const InternalKeyView& /*target*/, int /*step*/) {
    return true;
  }
  virtual void EndSeek(const InternalKeyView& target) { Seek(target); }

  // Lends the cursor of the data block that contains the current entry. The
  // caller may move it within the block: in the direction of the last move, and
  // not up to the limit. key() and value() do not change with it. The next move
  // must be a seek, or have the same direction: it then goes on from the
  // cursor. Requires: Valid(), and `forward` is the direction of the last move.
  virtual LentCursor Lend(bool /*forward*/) { return {}; }

 protected:
  InternalIterator() = default;

  // The Seek of an iterator that overrides PrepareSeek and EndSeek.
  void SeekInSteps(const InternalKeyView& target) {
    for (int step = 0; step < kSeekSteps; ++step) PrepareSeek(target, step);
    EndSeek(target);
  }
};

// EntryCursor owns an iterator and keeps its current entry. So a move costs one
// virtual call, and reading the entry costs none.
class EntryCursor {
 public:
  EntryCursor() = default;
  explicit EntryCursor(std::unique_ptr<InternalIterator> iterator)
      : iterator_(std::move(iterator)) {}

  bool has_iterator() const { return iterator_ != nullptr; }
  // If it is moved directly, the next move of the cursor must be a seek.
  InternalIterator& iterator() { return *iterator_; }

  void SeekToFirst() {
    iterator_->SeekToFirst();
    Look();
  }
  void SeekToLast() {
    iterator_->SeekToLast();
    Look();
  }
  void Seek(const InternalKeyView& target) {
    iterator_->Seek(target);
    Look();
  }
  bool PrepareSeek(const InternalKeyView& target, int step) {
    return iterator_->PrepareSeek(target, step);
  }
  void EndSeek(const InternalKeyView& target) {
    iterator_->EndSeek(target);
    Look();
  }
  void SeekForPrev(const InternalKeyView& target) {
    iterator_->SeekForPrev(target);
    Look();
  }
  void Next() { valid_ = iterator_->NextEntry(&entry_); }
  void Prev() { valid_ = iterator_->PrevEntry(&entry_); }

  bool Valid() const { return valid_; }
  const InternalKeyView& key() const { return entry_.key; }
  std::string_view value() const { return entry_.value; }
  const InternalEntry& entry() const { return entry_; }
  LentCursor Lend(bool forward) { return iterator_->Lend(forward); }
  // If a lent cursor is moved, the current entry is set here.
  InternalEntry* mutable_entry() { return &entry_; }
  absl::Status status() const { return iterator_->status(); }
  absl::Status LoadValue(std::string_view* value) {
    return iterator_->LoadValue(value);
  }
  const CompressedValue* compressed_value() const {
    return iterator_->compressed_value();
  }

 private:
  void Look() { valid_ = iterator_->Current(&entry_); }

  std::unique_ptr<InternalIterator> iterator_;
  InternalEntry entry_;
  bool valid_ = false;
};

}  // namespace lissom

#endif  // LISSOM_TABLE_INTERNAL_ITERATOR_H_
