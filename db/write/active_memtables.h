// ActiveMemtables has the memtables that take writes, and says when they have
// grown or are full.
//
// Invariants: the default column family always has one, and most writes change
//   only that one. Each other family has one from its first change on, until
//   the memtable is sealed.
// Threads: only the leader of the write queue uses it, except for family_bytes.
// Owns: the memtables, shared with readers.
#ifndef LISSOM_DB_WRITE_ACTIVE_MEMTABLES_H_
#define LISSOM_DB_WRITE_ACTIVE_MEMTABLES_H_

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "db/memtable/memtable.h"
#include "db/write/write_owner.h"
#include "db/write/write_request.h"
#include "table/format/internal_key.h"

namespace lissom {

// The active memtable of a column family.
struct FamilyMemtable {
  uint32_t family = 0;
  Ref<Memtable> memtable = nullptr;
  size_t write_buffer_size = SIZE_MAX;  // The memtable is full at this size.
  // ActiveMemtables sets the members from here on.
  bool has_unlogged = false;      // It has changes that no log has.
  SequenceNumber last_batch = 0;  // The first sequence of the last batch in it.
  size_t empty_bytes = 0;         // Of its memory when it was new.
  size_t bytes = 0;               // Of its memory after the last batch.
  size_t next_growth = 0;  // The size at which its memory is counted again.

  bool is_full() const { return memtable->memory_bytes() >= write_buffer_size; }
};

class ActiveMemtables {
 public:
  // Sets `need_room` whenever it fills a memtable of families().
  ActiveMemtables(WriteOwner& owner, std::atomic<bool>& need_room,
                  Ref<Memtable> memtable, size_t write_buffer_size);

  // Adds the changes of any request, with the sequences from `first` on. After
  // an error or an exception, some of them may have been added.
  absl::Status Insert(const WriteRequest& request, SequenceNumber first);
  // Forgets all memtables, and gives this one to the default column family.
  void Restart(Ref<Memtable> memtable);

  // Calls visit(const FamilyMemtable&) for each memtable that has changes, in
  // the order of the column families' ids.
  template <typename Visit>
  void ForEach(Visit visit) const {
    if (!memtable()->empty()) visit(default_);
    for (const FamilyMemtable& active : families_) visit(active);
  }
  // Returns whether `matches` is true for one of these memtables.
  template <typename Matches>
  bool Any(Matches matches) const {
    return (!memtable()->empty() && matches(default_)) ||
           std::ranges::any_of(families_, matches);
  }
  bool has_changes() const {
    return !memtable()->empty() || !families_.empty();
  }

  // The functions from here to IsLarge are about the default column family.
  const Ref<Memtable>& memtable() const { return default_.memtable; }
  // Replaces its memtable, unless `memtable` is the same one.
  void SwitchTo(Ref<Memtable> memtable);
  // Does the memtable hold changes that are in no WAL?
  bool has_unlogged() const { return default_.has_unlogged; }
  void NoteUnlogged() { default_.has_unlogged = true; }
  void set_write_buffer_size(size_t bytes);
  // If this is false, ReportGrowth does nothing, and the two functions after it
  // return false.
  bool MayNeedRoom(const WriteRequest& request) const {
    const size_t filled = default_.memtable->memory_bytes();
    return filled >= default_.next_growth ||
           request.memtable_bytes() > most_filled_ - filled;
  }
  // Calls OnGrowth if that is due.
  void ReportGrowth();
  // Must it be sealed before the request is inserted?
  bool IsFullFor(const WriteRequest& request) const {
    const size_t filled = default_.memtable->memory_bytes();
    return filled >= default_.write_buffer_size ||
           (request.memtable_bytes() > most_filled_ - filled &&
            request.changes_only_default_family() &&
            !default_.memtable->empty());
  }
  // Is the request larger than a memtable should be?
  bool IsLarge(const WriteRequest& request) const {
    return request.memtable_bytes() > most_filled_;
  }

  // The memtables of the other families, by id. All of them have changes.
  const std::vector<FamilyMemtable>& families() const { return families_; }
  // What these memtables use together, and what they used when they were new.
  // Other threads may call the first one, too.
  size_t family_bytes() const {
    return family_bytes_.load(std::memory_order_relaxed);
  }
  size_t empty_family_bytes() const { return empty_family_bytes_; }
  // The memtable of this family was sealed, or the family was dropped.
  void Forget(uint32_t family);

 private:
  std::vector<FamilyMemtable>::iterator PlaceOf(uint32_t family);
  FamilyMemtable* MemtableOfFamily(uint32_t family);
  void NoteFamilyGrowth();
  void set_family_bytes(size_t bytes) {
    family_bytes_.store(bytes, std::memory_order_relaxed);
  }

  WriteOwner& owner_;
  std::atomic<bool>& need_room_;

  FamilyMemtable default_;
  size_t most_filled_;  // Bytes up to which a batch may fill its memtable.

  std::vector<FamilyMemtable> families_;
  size_t empty_family_bytes_ = 0;
  size_t next_family_growth_ = 0;  // The family_bytes_ for OnGrowth.
  // The families, without the default one, that the last batch has changed. It
  // has room for all of families_.
  std::vector<uint32_t> changed_families_;
  std::atomic<size_t> family_bytes_{0};  // Relaxed: no exact value is needed.
};

}  // namespace lissom

#endif  // LISSOM_DB_WRITE_ACTIVE_MEMTABLES_H_
