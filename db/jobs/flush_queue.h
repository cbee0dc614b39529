// FlushQueue knows what is not flushed yet: which column families have
// memtables, which of these were sealed together, and which logs they need. The
// memtables themselves belong to the Keyspaces. There may be thousands of
// families without one, and no function here looks at them.
//
//   NoteMemtable --> NoteSeal, NoteLog --> OldestLogNeeded --> NoteFlushed
//
// Invariant: it was told of every memtable before a change went into it. It
//   may also have ids of families that have none any more, or were dropped.
// Threads: all functions require that the database's mutex is held.
#ifndef LISSOM_DB_JOBS_FLUSH_QUEUE_H_
#define LISSOM_DB_JOBS_FLUSH_QUEUE_H_

#include <cstddef>
#include <cstdint>
#include <set>
#include <vector>

#include "absl/functional/function_ref.h"
#include "db/db_mutex.h"
#include "db/family/family_registry.h"
#include "table/format/internal_key.h"

namespace lissom {

class FlushQueue {
 public:
  // Active memtables may need this many logs, and as many seals may wait for
  // their flush. The default family alone never reaches either limit.
  static constexpr size_t kMaxLogs = 64;

  struct LogBegin {
    uint64_t number = 0;
    SequenceNumber after = 0;  // The last sequence before the log.
  };
  // Memtables that were sealed together.
  struct Seal {
    // The one that began then, or was reused. `after` is the seal's sequence.
    LogBegin next_log;
    std::vector<uint32_t> families;
    size_t bytes = 0;
  };

  // `first`: the current log. Requires: only the default family has a memtable.
  FlushQueue(FamilyRegistry& families, const LogBegin& first)
      : families_(families), logs_{first} {}

  // The family is about to get an active memtable.
  void NoteMemtable(uint32_t family) LISSOM_DB_LOCKED;
  // Calls `visit` for each family that has memtables, and perhaps a few more.
  void ForEachWithMemtables(absl::FunctionRef<void(Keyspace&)> visit) const
      LISSOM_DB_LOCKED;

  // The active memtables of these families are about to be sealed.
  void NoteSeal(const Keyspaces& sealing,
                const LogBegin& next_log) LISSOM_DB_LOCKED;
  // They are sealed, and later changes go to this new log.
  void NoteLog(const LogBegin& log) LISSOM_DB_LOCKED;
  // The memtables that were sealed at `sequence` or before are flushed.
  void NoteFlushed(SequenceNumber sequence) LISSOM_DB_LOCKED;
  // All changes are in tables, and later ones go to this log.
  void NoteRestart(const LogBegin& log) LISSOM_DB_LOCKED;

  // Does no seal wait for its flush?
  bool empty() const LISSOM_DB_LOCKED { return seals_.empty(); }
  // Must the next seal wait, because each one keeps a log?
  bool is_full() const LISSOM_DB_LOCKED { return seals_.size() >= kMaxLogs; }
  const std::vector<Seal>& seals() const LISSOM_DB_LOCKED { return seals_; }
  // Are all memtables flushed that were sealed at `sequence` or before?
  bool IsFlushedThrough(SequenceNumber sequence) const LISSOM_DB_LOCKED {
    return empty() || seals_.front().next_log.after > sequence;
  }
  size_t sealed_bytes() const LISSOM_DB_LOCKED;
  // Increases with each NoteFlushed and NoteRestart.
  uint64_t flushes() const LISSOM_DB_LOCKED { return flushes_; }

  LogBegin newest_log() const LISSOM_DB_LOCKED { return logs_.back(); }
  // The next_log of the last seal that waits, or else newest_log().
  LogBegin newest_seal() const LISSOM_DB_LOCKED {
    return empty() ? newest_log() : seals_.back().next_log;
  }
  // Active memtables that need a log with a smaller number must be sealed
  // before another log begins.
  uint64_t OldestLogAllowed() const LISSOM_DB_LOCKED;
  // Returns the oldest log that is needed when the memtables are in tables that
  // were sealed before `next_log` began, and forgets older ones.
  LogBegin OldestLogNeeded(const LogBegin& next_log) LISSOM_DB_LOCKED;

 private:
  FamilyRegistry& families_;
  std::set<uint32_t> with_memtables_ ABSL_GUARDED_BY(db_mutex) = {0};
  std::vector<Seal> seals_ ABSL_GUARDED_BY(db_mutex);  // Oldest first.
  // The logs that may be needed, oldest first. Never empty.
  std::vector<LogBegin> logs_ ABSL_GUARDED_BY(db_mutex);
  uint64_t flushes_ ABSL_GUARDED_BY(db_mutex) = 0;
};

}  // namespace lissom

#endif  // LISSOM_DB_JOBS_FLUSH_QUEUE_H_
