// FlushManager writes the sealed memtables of an open database to tables,
// in the order of its FlushQueue, and releases the logs that are not needed
// then.
//
// Memtables that were sealed at the same time are flushed together: the
// directory is synced once, and one edit adds their tables. So after a crash a
// batch that no log has is there in all its column families, or in none.
//
// With enough background jobs, the tables of several families are written side
// by side, also those of different seals. They are installed in their order.
//
// If a flush fails, writes are refused, and no other flush begins until
// ErrorHandler has resumed them.
//
// Invariant: a log is released only when the changes of all families in it are
//   in durable tables.
// Threads: thread-safe. One job runs at a time, without the database's mutex.
#ifndef LISSOM_DB_JOBS_FLUSH_MANAGER_H_
#define LISSOM_DB_JOBS_FLUSH_MANAGER_H_

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <set>
#include <vector>

#include "absl/status/status.h"
#include "db/core/db_deps.h"
#include "db/jobs/background_job.h"
#include "db/jobs/compaction_manager.h"
#include "db/jobs/db_state.h"
#include "db/jobs/file_cleaner.h"
#include "db/jobs/flush_queue.h"
#include "db/jobs/job_output.h"

namespace lissom {

// Frees the replaced Views of a family, and with them its flushed memtable. A
// read that was suspended may still use one, so a timer tries again.
void FreeOldViews(DbState& state, const std::weak_ptr<Family>& weak,
                  absl::Duration delay = absl::Milliseconds(2));

class FlushManager {
 public:
  // Requires: nothing was written yet.
  explicit FlushManager(const DbDeps& deps);

  FlushQueue& queue() { return queue_; }
  // As in FlushQueue. Ends Hurry.
  void NoteRestart(uint64_t number, SequenceNumber after) LISSOM_DB_LOCKED;
  // Writes are refused until the running flush has ended, so the rate limiter
  // must not delay it.
  void Hurry() LISSOM_DB_LOCKED {
    hurry_.store(true, std::memory_order_relaxed);
  }
  // Call this before waiting for a flush or a compaction. Otherwise one that is
  // due may never start, for example after a failure if the executor has no
  // timers.
  void PokeWithCompactions() LISSOM_DB_LOCKED;
  BackgroundJob& job() { return job_; }
  // How many flushes are running.
  int running() const LISSOM_DB_LOCKED {
    return std::max(job_.running(), writing_.load(std::memory_order_relaxed));
  }

  // Waits until the memtables are flushed that are sealed now: all, or those of
  // one family.
  absl::Status WaitForFlush(const Family* only) LISSOM_DB_UNLOCKED;
  // Writes all memtables to tables on this thread, one for each column family
  // that has changes, and adds these to `edit`. After an error no file is left.
  // Requires, like the next one: the caller is the leader, and no flush runs.
  absl::Status FlushAllMemory(VersionEdit& edit) LISSOM_DB_UNLOCKED;
  // The same, and installs the tables. Requires: no active memtable has
  // changes.
  absl::Status FlushAllSealed() LISSOM_DB_UNLOCKED;

 private:
  // A sealed memtable that is being flushed.
  struct Flushing {
    std::shared_ptr<Family> family;
    Keyspace::Sealed sealed;
    FlushEvent event;  // Its job is 0 until the flush begins.
    absl::Duration start = absl::ZeroDuration();
    VersionEdit tables = {};  // Until they may have been installed.
    uint64_t blob_bytes = 0;  // Those among event.written_bytes.
  };
  // The memtables of one seal, without those of dropped families. If there are
  // none, its edit only releases logs.
  struct Group {
    FlushQueue::LogBegin next_log;
    std::vector<Flushing> memtables = {};
    bool is_finished = false;
  };

  void RunJob();
  std::vector<Group> NextGroups() LISSOM_DB_UNLOCKED;
  absl::Status WriteTables(std::vector<Group>& groups);
  absl::Status FlushToTable(Flushing& flushing);
  // Installs the tables if `status` is OK, and tells everyone how that went.
  // Requires: the group is that of the oldest seal, unless there is an error.
  absl::Status Finish(Group& group, absl::Status status);
  absl::Status Install(Group& group, VersionEdit& edit);
  // Adds to `edit` which logs are still needed, and applies it. Its tables have
  // all that was sealed up to `next_log`, in these families.
  absl::Status Apply(VersionEdit& edit, const FlushQueue::LogBegin& needed,
                     const FlushQueue::LogBegin& next_log,
                     const std::set<uint32_t>& families);
  void DropFlushed(const Group& group, const VersionEdit& edit);
  // Makes the names of the tables of `edit` durable.
  absl::Status SyncNames(const VersionEdit& edit);

  const DbDeps deps_;
  std::atomic<bool> hurry_{false};  // Relaxed: it guards no data.
  FlushQueue queue_;
  const size_t max_threads_;
  std::atomic<int> writing_{0};  // Threads. Relaxed: only a number.
  BackgroundJob job_;
};

}  // namespace lissom

#endif  // LISSOM_DB_JOBS_FLUSH_MANAGER_H_
