// ActiveMemtables has the memtables that take writes, and says when they have
// grown or are full.
//
// A column family has one from its first change on, until the memtable is
// sealed. The default family always has one, so that a single put need not look
// for it. Such a put does not count its bytes either: the next write notices
// that the memtable has grown (MayNeedRoom).
//
// Threads: only the leader of the write queue uses it, except for other_bytes.
// Owns: the memtables, shared with readers.
#ifndef LISSOM_DB_WRITE_ACTIVE_MEMTABLES_H_
#define LISSOM_DB_WRITE_ACTIVE_MEMTABLES_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <span>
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
  bool has_unlogged = false;      // It has changes that no WAL has.
  SequenceNumber last_batch = 0;  // The first sequence of the last batch in it.
  size_t empty_bytes = 0;         // Of its memory when it was new.
  size_t bytes = 0;               // Of its memory after the last batch.
  size_t next_growth = 0;  // The size at which its memory is counted again.

  bool is_full() const { return memtable->memory_bytes() >= write_buffer_size; }
};

class ActiveMemtables {
 public:
  // Sets `need_room` whenever it fills the memtable of another family than the
  // default one.
  ActiveMemtables(WriteOwner& owner, std::atomic<bool>& need_room,
                  Ref<Memtable> memtable, size_t write_buffer_size);

  // By the ids of their families, so element 0 is that of the default family.
  const std::vector<FamilyMemtable>& all() const { return all_; }
  // Those that have changes. Only element 0 can be empty.
  std::span<const FamilyMemtable> changed() const {
    return std::span(all_).subspan(default_->empty() ? 1 : 0);
  }
  // What all but element 0 use together, and what they used when they were new.
  size_t other_bytes() const {
    return other_bytes_.load(std::memory_order_relaxed);
  }
  size_t empty_bytes() const { return empty_bytes_; }

  // Adds the changes of any request, with the sequences from `first` on. After
  // an error or an exception, some of them may have been added.
  absl::Status Insert(const WriteRequest& request, SequenceNumber first);
  // The memtable of this family was sealed, or the family was dropped. Element
  // 0 stays until SwitchTo replaces it.
  void Forget(uint32_t family);
  // Forgets all memtables, and gives this one to the default family.
  void Restart(Ref<Memtable> memtable);

  // The other functions are about element 0.
  const Ref<Memtable>& memtable() const { return default_; }
  // Replaces its memtable, unless `memtable` is the same one.
  void SwitchTo(Ref<Memtable> memtable);
  void NoteUnlogged() { all_.front().has_unlogged = true; }
  void set_write_buffer_size(size_t bytes);
  // If this is false, ReportGrowth does nothing, and the two functions after it
  // return false.
  bool MayNeedRoom(const WriteRequest& request) const {
    return default_->memory_bytes() >= next_growth_ ||
           request.memtable_bytes() > max_overfill_;
  }
  // Calls OnGrowth if that is due.
  void ReportGrowth();
  // Must it be sealed before the request is inserted?
  bool IsFullFor(const WriteRequest& request) const;
  // Is the request larger than a memtable should be?
  bool IsLarge(const WriteRequest& request) const;

 private:
  std::vector<FamilyMemtable>::iterator PlaceOf(uint32_t family);
  FamilyMemtable* MemtableOfFamily(uint32_t family);
  void CountChanged();
  void set_other_bytes(size_t bytes) {
    other_bytes_.store(bytes, std::memory_order_relaxed);
  }

  WriteOwner& owner_;
  std::atomic<bool>& need_room_;
  std::vector<FamilyMemtable> all_;

  // What a single put needs to know about element 0.
  Ref<Memtable> default_;
  size_t next_growth_ = 0;  // At most its write_buffer_size.
  // A batch may fill it beyond write_buffer_size by so many bytes, which are
  // half of that size. A larger batch gets a memtable of its own.
  size_t max_overfill_ = 0;

  // The other families that the last batch has changed. It has room for all.
  std::vector<uint32_t> changed_families_;
  size_t empty_bytes_ = 0;
  size_t next_report_ = 0;              // The other_bytes_ for OnGrowth.
  std::atomic<size_t> other_bytes_{0};  // Relaxed: no exact value is needed.
};

}  // namespace lissom

#endif  // LISSOM_DB_WRITE_ACTIVE_MEMTABLES_H_
