// FollowedMemtables has the changes of one column family that a follower has
// read from the logs, and that the family's tables do not have yet.
//
// The writer's flushes end where a log ends. So a large memtable is ended
// there, too, and goes as a whole when its table comes. A small one continues,
// because a family that is seldom written would get a memtable for each log. If
// a flush covers a part of it, the rest is copied.
//
// Threads: thread-compatible. Others may read the memtables meanwhile. A copy
// shares them, and only one of the two may be added to.
#ifndef LISSOM_DB_READ_ONLY_FOLLOWED_MEMTABLES_H_
#define LISSOM_DB_READ_ONLY_FOLLOWED_MEMTABLES_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "db/batch/batch_format.h"
#include "db/data_files/table_file.h"
#include "db/memtable/memtable.h"

namespace lissom {

// Returns a new memtable with the changes of `memtable` that have sequences
// above `after`, up to `last`. `source` is that of its family.
Ref<Memtable> SliceOf(const Memtable& memtable, const TableSource& source,
                      SequenceNumber after, SequenceNumber last);

class FollowedMemtables {
 public:
  std::vector<Ref<const Memtable>> NewestFirst() const;
  // Will changes be added to the newest memtable?
  bool is_growing() const { return static_cast<bool>(active_); }
  // Makes later changes go to a new memtable.
  void Seal() { active_ = nullptr; }

  // Call this before Add. Begins a memtable if the next change, which is in the
  // log with this number, needs one. True: it has done so.
  bool MakeRoom(const TableSource& source, uint64_t log, size_t memtable_bytes);
  // Ignores a change that it has already. So after an exception the same batch
  // can be added again.
  void Add(const BatchEntry& change, SequenceNumber sequence);

  // May there be changes up to this sequence?
  bool HasChangesUpTo(SequenceNumber flushed) const {
    return !parts_.empty() && parts_.front().first <= flushed;
  }
  // Removes them. Memtables that others read do not change.
  void DropUpTo(const TableSource& source, SequenceNumber flushed);

 private:
  struct Part {
    Ref<const Memtable> memtable;
    SequenceNumber first = 0;  // No change has a lower sequence. 0: none yet.
  };

  std::vector<Part> parts_;  // Oldest first.
  Ref<Memtable> active_;     // The last of them, or null.
  uint64_t log_ = 0;         // Of the last change.
  SequenceNumber last_ = 0;
};

}  // namespace lissom

#endif  // LISSOM_DB_READ_ONLY_FOLLOWED_MEMTABLES_H_
