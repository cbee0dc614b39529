// CompactionManager runs the compactions of an open database. Each column
// family has a CompactionScheduler, which says what to compact, and the
// CompactionAgenda says which family is next. This class has its plan carried
// out on the executor (compaction_run.cc), and sets the timers for compactions
// that become due later.
//
//   NoteShape --due--> job: pick a plan --> run its steps --> finish it
//       ^                                                         |
//       +---------------------------------------------------------+
//
// A failed compaction is tried again later. This class refuses writes only if
// the edit of a compaction cannot be applied.
//
// Threads: thread-safe. A plan is picked and finished under the database's
//   mutex, and carried out without it.
#ifndef LISSOM_DB_JOBS_COMPACTION_MANAGER_H_
#define LISSOM_DB_JOBS_COMPACTION_MANAGER_H_

#include <atomic>
#include <cstdint>
#include <stop_token>

#include "absl/status/status.h"
#include "db/compaction/compaction_scheduler.h"
#include "db/core/db_deps.h"
#include "db/jobs/background_job.h"
#include "db/jobs/compaction_agenda.h"
#include "db/jobs/db_state.h"
#include "db/jobs/file_cleaner.h"
#include "db/jobs/job_output.h"

namespace lissom {

class CompactionManager {
 public:
  explicit CompactionManager(const DbDeps& deps);

  // Between these calls a thread waits for the end of all compactions. Tables
  // of the last level that reach the age of `ttl` meanwhile are rewritten
  // afterwards. Otherwise the wait would never end if the rewrites take longer
  // than `ttl`.
  void AddWaiter() LISSOM_DB_LOCKED { ++waiters_; }
  void RemoveWaiter() LISSOM_DB_LOCKED {
    if (--waiters_ == 0) rewrites_until_ = absl::InfiniteFuture();
  }

  // The tables or the compactions have changed: starts the compactions that are
  // due now. Throws no exception.
  void NoteShape() LISSOM_DB_LOCKED;
  // Starts a compaction if one is due. False: the executor has refused the
  // task, or a callback has thrown an exception. This is not an error of the
  // work that has made the compaction due.
  bool TryPoke() LISSOM_DB_LOCKED;
  // Files were removed: TryPoke, after which compactions that had no space may
  // begin.
  void NoteSpace() LISSOM_DB_LOCKED;
  // job().Poke(), after a fresh look at every column family.
  void PokeAll() LISSOM_DB_LOCKED;
  // The family may have work although its tables are the same: the next
  // NoteShape asks it. Throws no exception.
  void LookAgainAt(uint32_t family) LISSOM_DB_LOCKED { agenda_.Add(family); }
  // max_subcompactions, for the compactions that begin from now on.
  int max_parts() const LISSOM_DB_LOCKED { return max_parts_; }
  void set_max_parts(int parts) LISSOM_DB_LOCKED { max_parts_ = parts; }
  // As in CompactionAgenda. `visit` must not start compactions or call
  // Compacting().
  void VisitStrained(Strain strain, CompactionAgenda::VisitUntil visit) const
      LISSOM_DB_LOCKED {
    agenda_.VisitStrained(strain, visit);
  }
  // What the schedulers of all column families need to know of the database.
  CompactionConditions CurrentConditions() LISSOM_DB_LOCKED;
  CompactionSpace SpaceForCompactions() LISSOM_DB_LOCKED;
  // DiskSpace::sizes, with those that only the mutex gives.
  SpaceSizes Sizes() LISSOM_DB_LOCKED;
  uint64_t MemtableBytes() LISSOM_DB_LOCKED;
  // No write has come for a while after `sequence`. Until the next one,
  // compactions work as if space were short. Throws no exception.
  void NoteIdle(SequenceNumber sequence) LISSOM_DB_LOCKED;
  // A limit on space that only a binding knows is near, or no longer near.
  // While it is, no compaction is postponed.
  void set_quota_is_near(bool is_near) LISSOM_DB_LOCKED {
    quota_is_near_ = is_near;
  }
  // May a flush of so many bytes put values into automatic blob files? These
  // keep more garbage than tables do, and need larger steps to free it.
  bool HasSpaceForGarbage(uint64_t flush_bytes) LISSOM_DB_LOCKED;
  // A put is about to be refused: all values that have expired by now are worth
  // a compaction.
  void IncludeExpiredValues() LISSOM_DB_LOCKED {
    included_expiry_ = deps_.snapshots.ExpiredForAll();
  }
  // An ingestion shares the disk with the compactions. From BeginCopy to
  // EndCopy its copy counts as a running plan, with the bytes that it has still
  // to write as its budget. Only the first function may throw an exception.
  bool LeavesSpaceForCopy(uint64_t bytes) LISSOM_DB_LOCKED;
  void BeginCopy(uint64_t bytes) LISSOM_DB_LOCKED;
  void NoteCopied(uint64_t bytes) LISSOM_DB_LOCKED { copy_bytes_ -= bytes; }
  void EndCopy(uint64_t unwritten_bytes) LISSOM_DB_LOCKED;
  // Is a compaction running, or about to run?
  bool Compacting() LISSOM_DB_LOCKED;
  // The same for one column family.
  bool Compacting(Keyspace& keyspace,
                  const CompactionConditions& conditions) LISSOM_DB_LOCKED;
  // The keyspace has reached a limit at which writes stop, or become slower. Do
  // they have to wait for its compactions?
  bool WritesWaitFor(Keyspace& keyspace,
                     const CompactionConditions& conditions) LISSOM_DB_LOCKED;
  // The last error of a compaction that no later success has removed.
  absl::Status LastError() LISSOM_DB_LOCKED;
  BackgroundJob& job() { return job_; }
  // Will a compaction begin that does not count as running yet? In the default
  // pool, a task whose work is gone may stay behind the compactions of other
  // databases for long. It does not count.
  bool IsPending() LISSOM_DB_LOCKED;

  // TryPoke at the end of another task. If the executor refuses a task, the
  // compaction runs here, because a writer may wait for it.
  void CompactAfterTask() LISSOM_DB_UNLOCKED;
  // Adds the request to the family's scheduler, with the present snapshots and
  // time of expiry, and waits until it is done.
  absl::Status Compact(Family& family, ManualCompaction::Request wanted,
                       const std::stop_token& stop = {}) LISSOM_DB_UNLOCKED;
  // Carries out a few small compactions that are due, on this thread. Requires:
  // the database closes, and the job is stopped and idle.
  void CompactLittle() LISSOM_DB_UNLOCKED;

 private:
  class Run;

  bool IsDue() LISSOM_DB_LOCKED;
  void NotePlanEnded() LISSOM_DB_LOCKED;
  void AwaitWhatMakesDue() LISSOM_DB_LOCKED;
  void NoteShapeUnlessClosing();
  void SetAgeTimer(absl::Time time, absl::Time now) LISSOM_DB_LOCKED;
  // Carries out the next plan. False: there is none, or it has not succeeded.
  bool RunJob();

  const DbDeps deps_;
  // Close runs compactions, and only small ones may continue. Relaxed.
  std::atomic<bool> ending_{false};
  // 0 if no family is urgent; otherwise each NoteShape gives it a new value.
  // Relaxed: it only says when to look at the agenda.
  std::atomic<uint64_t> urgent_shape_{0};
  uint64_t shapes_ ABSL_GUARDED_BY(db_mutex) = 0;
  int max_parts_ ABSL_GUARDED_BY(db_mutex);
  SequenceNumber idle_sequence_ ABSL_GUARDED_BY(db_mutex) = kMaxSequence;
  int copies_ ABSL_GUARDED_BY(db_mutex) = 0;
  uint64_t copy_bytes_ ABSL_GUARDED_BY(db_mutex) = 0;
  ExpiryTime included_expiry_ ABSL_GUARDED_BY(db_mutex) = 0;
  int waiters_ ABSL_GUARDED_BY(db_mutex) = 0;
  bool quota_is_near_ ABSL_GUARDED_BY(db_mutex) = false;
  // Since when there are waiters, or the infinite future.
  absl::Time rewrites_until_ ABSL_GUARDED_BY(db_mutex) = absl::InfiniteFuture();
  CompactionAgenda agenda_ ABSL_GUARDED_BY(db_mutex);
  // When a timer will look for tables that have become old enough for a
  // compaction.
  absl::Time age_timer_ ABSL_GUARDED_BY(db_mutex) = absl::InfiniteFuture();
  // How many such timers were set. Only the last one counts.
  uint64_t age_timers_ ABSL_GUARDED_BY(db_mutex) = 0;
  BackgroundJob job_;
};

}  // namespace lissom

#endif  // LISSOM_DB_JOBS_COMPACTION_MANAGER_H_
