// IdleWatch gives disk space back when writes have stopped. A timer looks every
// five seconds, while the database takes at least 16 MiB.
//
//   no write since the last look    the reserve shrinks to what is needed now
//   none for a minute, or the       memtables that may free much are flushed,
//   space is nearly used up         and compactions work as if space were short
//
// Without Options::compact_when_idle, a minute alone is not enough.
//
// It never queues for leadership: the leader may wait for a job that needs this
// thread. Without timers it does nothing.
//
// Threads: thread-safe.
#ifndef LISSOM_DB_CONTROL_IDLE_WATCH_H_
#define LISSOM_DB_CONTROL_IDLE_WATCH_H_

#include <cstdint>

#include "db/control/memtable_sealer.h"
#include "db/core/db_deps.h"
#include "db/jobs/compaction_manager.h"
#include "db/jobs/db_state.h"
#include "db/jobs/flush_manager.h"

namespace lissom {

class IdleWatch {
 public:
  explicit IdleWatch(const DbDeps& deps) : deps_(deps) {}

  // Sets the timer if it is needed.
  void Watch() LISSOM_DB_LOCKED;

 private:
  void Look();
  bool FlushMayFreeMuch() LISSOM_DB_LOCKED;

  const DbDeps deps_;
  bool has_timer_ ABSL_GUARDED_BY(db_mutex) = false;
  // The visible sequence at the last look, and how many looks have found it
  // unchanged.
  SequenceNumber sequence_ ABSL_GUARDED_BY(db_mutex) = 0;
  uint64_t idle_looks_ ABSL_GUARDED_BY(db_mutex) = 0;
};

}  // namespace lissom

#endif  // LISSOM_DB_CONTROL_IDLE_WATCH_H_
