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

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "absl/status/status.h"
#include "db/memtable/memtable.h"
#include "db/write/write_request.h"
#include "table/format/internal_key.h"

namespace lissom {

// The active memtable of another column family than the default one.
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

  bool is_full() const { return bytes >= write_buffer_size; }
};

struct ActiveMemtablesDeps {  // The functions are those of WritePathDeps.
  const std::function<bool(size_t)>& on_growth;
  const std::function<FamilyMemtable(uint32_t)>& begin_memtable;
  const std::function<void()>& on_family_growth;
  std::atomic<bool>& need_room;  // Is set when a FamilyMemtable is full.
};

class ActiveMemtables {
 public:
  ActiveMemtables(const ActiveMemtablesDeps& deps, Ref<Memtable> memtable,
                  size_t write_buffer_size);

  // Adds the changes of any request, with the sequences from `first` on. After
  // an error or an exception, some of them may have been added.
  absl::Status Insert(const WriteRequest& request, SequenceNumber first);
  // Forgets all memtables, and gives this one to the default column family.
  void Restart(Ref<Memtable> memtable);

  // The functions from here to IsLarge are about the default column family.
  const Ref<Memtable>& memtable() const { return memtable_; }
  // Replaces its memtable, unless `memtable` is the same one.
  void SwitchTo(Ref<Memtable> memtable);
  // Does the memtable hold changes that no log has?
  bool has_unlogged() const { return has_unlogged_; }
  void NoteUnlogged() { has_unlogged_ = true; }
  size_t write_buffer_size() const { return write_buffer_size_; }
  void set_write_buffer_size(size_t bytes);
  // If this is false, so are the results of the next three functions.
  bool MayNeedRoom(const WriteRequest& request) const {
    const size_t filled = memtable_->memory_bytes();
    return filled >= next_growth_ ||
           request.memtable_bytes() > most_filled_ - filled;
  }
  // Calls on_growth if that is due, and returns its result.
  bool ReportGrowth() {
    return memtable_->memory_bytes() >= next_growth_ && NoteGrowth();
  }
  // Must it be sealed before the request is inserted?
  bool IsFullFor(const WriteRequest& request) const {
    const size_t filled = memtable_->memory_bytes();
    return filled >= write_buffer_size_ ||
           (request.memtable_bytes() > most_filled_ - filled &&
            request.changes_only_default_family() && !memtable_->empty());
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
  bool NoteGrowth();
  absl::Status InsertIntoFamilies(const WriteRequest& request,
                                  SequenceNumber first);
  std::vector<FamilyMemtable>::iterator PlaceOf(uint32_t family);
  FamilyMemtable* MemtableOfFamily(uint32_t family);
  void NoteFamilyGrowth();
  void set_family_bytes(size_t bytes) {
    family_bytes_.store(bytes, std::memory_order_relaxed);
  }

  const ActiveMemtablesDeps deps_;

  Ref<Memtable> memtable_;
  size_t write_buffer_size_;
  size_t most_filled_;      // Bytes up to which a batch may fill memtable_.
  size_t next_growth_ = 0;  // Its size at which on_growth is called.
  bool has_unlogged_ = false;

  std::vector<FamilyMemtable> families_;
  size_t empty_family_bytes_ = 0;
  size_t next_family_growth_ = 0;  // The family_bytes_ for on_family_growth.
  // The families, without the default one, that the last batch has changed. It
  // has room for all of families_.
  std::vector<uint32_t> changed_families_;
  std::atomic<size_t> family_bytes_{0};  // Relaxed: no exact value is needed.
};

}  // namespace lissom

#endif  // LISSOM_DB_WRITE_ACTIVE_MEMTABLES_H_
