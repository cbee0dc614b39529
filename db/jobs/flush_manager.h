// FlushManager writes the sealed memtables of an open database to tables,
// oldest first, and knows which logs are still needed then.
//
// Memtables that were sealed at the same time are flushed together: one edit
// adds their tables. So after a crash a batch that no log has is there in all
// its column families, or in none.
//
// If a flush fails, writes are refused, and no other flush begins until
// ErrorHandler has resumed them.
//
// Invariant: a log is released only when the changes of all families in it are
//   in durable tables.
// Threads: thread-safe. One flush runs at a time, without the database's mutex.
#ifndef LISSOM_DB_JOBS_FLUSH_MANAGER_H_
#define LISSOM_DB_JOBS_FLUSH_MANAGER_H_

#include <atomic>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "db/family/family_registry.h"
#include "db/jobs/background_job.h"
#include "db/jobs/compaction_manager.h"
#include "db/jobs/db_state.h"
#include "db/jobs/file_cleaner.h"
#include "db/jobs/job_output.h"
#include "db/read/snapshot_list.h"
#include "db/write/write_path.h"

namespace lissom {

struct FlushManagerDeps {  // Everything that it may touch.
  const Options& options;
  const std::string& path;
  DbState& state;
  WritePath& writes;
  FamilyRegistry& families;
  SnapshotList& snapshots;
  MetricsRecorder& metrics;
  EventQueue& events;
  DiskReserve& reserve;
  DiskSpace& space;
  FileCleaner& cleaner;
  JobOutput& output;
  CompactionManager& compactions;
  // Both are called without the mutex after each flush, before the next one
  // begins, and throw no exception. Writers that wait for room are woken
  // between them.
  std::function<void()> pin_tables;
  std::function<void()> log_metrics;
};

class FlushManager {
 public:
  // Requires: nothing was written yet.
  explicit FlushManager(FlushManagerDeps deps);

  // A new log takes the changes after the sequence `after`. Requires, like the
  // functions up to job(): the mutex is held.
  void NoteLog(uint64_t number, SequenceNumber after);
  // The same, and all earlier changes are in tables. Ends Hurry.
  void NoteRestart(uint64_t number, SequenceNumber after);
  // Writes are refused until the running flush has ended, so the rate limiter
  // must not delay it.
  void Hurry() {
    mu_.AssertHeld();
    hurry_.store(true, std::memory_order_relaxed);
  }
  // Call this before waiting for a flush or a compaction. Otherwise one that is
  // due may never start, for example after a failure if the executor has no
  // timers.
  void PokeWithCompactions();
  BackgroundJob& job() { return job_; }

  // Waits until the memtables are flushed that are sealed now: all, or those of
  // one family. Requires, like the functions below: the mutex is not held.
  absl::Status WaitForFlush(const Family* only);
  // Writes all memtables to tables on this thread, one for each column family
  // that has changes, and adds these to `edit`. After an error no file is left.
  // Requires, like the next one: the caller is the leader, and no flush runs.
  absl::Status FlushAllMemory(VersionEdit& edit);
  // The same, and installs the tables. Requires: no active memtable has
  // changes.
  absl::Status FlushAllSealed();

 private:
  // A sealed memtable that is being flushed.
  struct Flushing {
    std::shared_ptr<Family> family;
    Keyspace::Sealed sealed;
    FlushEvent event;  // Its job is 0 until the flush begins.
    absl::Duration start = absl::ZeroDuration();
  };
  struct LogBegin {
    uint64_t number = 0;
    SequenceNumber after = 0;  // The last sequence before the log.
  };

  void RunJob();
  // The oldest sealed memtables, which were sealed at the same time.
  std::vector<Flushing> OldestSealed();
  absl::Status FlushOldest();
  // Flushes the memtables to tables and installs these.
  absl::Status FlushTogether(std::vector<Flushing>& group, VersionEdit& edit);
  // Adds the table to `edit`.
  absl::Status FlushToTable(Flushing& flushing, VersionEdit& edit);
  // Sets which logs are needed when the changes up to `flushed` of the families
  // that have been sealed then are in tables. `next_log`: the log after them.
  void SetLogsNeeded(SequenceNumber flushed, uint64_t next_log,
                     VersionEdit& edit);

  const FlushManagerDeps deps_;
  Mutex& mu_;
  std::atomic<bool> hurry_{false};  // Relaxed: it guards no data.
  // The logs that may be needed, oldest first.
  std::deque<LogBegin> log_begins_ ABSL_GUARDED_BY(mu_);
  BackgroundJob job_;
};

}  // namespace lissom

#endif  // LISSOM_DB_JOBS_FLUSH_MANAGER_H_
