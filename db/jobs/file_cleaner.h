// FileCleaner removes the files that an open database does not need any more,
// counts the space that is used then, and wakes the puts that wait for space.
// It is called after each flush and compaction. If a read still uses a table
// then, a job tries again: when an iterator ends, or else after a second. So a
// thread that only reads never waits for the removal of a file.
//
// Threads: thread-safe. Files are removed without the database's mutex.
#ifndef LISSOM_DB_JOBS_FILE_CLEANER_H_
#define LISSOM_DB_JOBS_FILE_CLEANER_H_

#include <cstdint>

#include "db/core/db_deps.h"
#include "db/files/file_remover.h"
#include "db/jobs/background_job.h"
#include "db/jobs/db_state.h"

namespace lissom {

class FileCleaner {
 public:
  // While one exists, its thread may hold obsolete files that it will remove.
  // It allocates nothing. Requires: no lock is held at its begin and end.
  class Removal {
   public:
    explicit Removal(FileCleaner& cleaner);
    Removal(const Removal&) = delete;
    Removal& operator=(const Removal&) = delete;
    ~Removal();

   private:
    friend class FileCleaner;

    FileCleaner& cleaner_;
    uint64_t number_ = 0;
    Removal* newer_ = nullptr;
  };

  explicit FileCleaner(const DbDeps& deps);

  // Throws no exception. Requires: no lock is held.
  void DeleteObsoleteFiles() LISSOM_DB_UNLOCKED;
  // Has the job call DeleteObsoleteFiles. Only if the executor rejects the
  // task, the calling thread does it. Requires: no lock is held.
  void RequestDeletion() LISSOM_DB_UNLOCKED;
  // The number of calls of RequestDeletion so far, and how many of them the job
  // has served.
  uint64_t requests() const LISSOM_DB_LOCKED { return requests_; }
  uint64_t served_requests() const LISSOM_DB_LOCKED { return served_requests_; }
  // Waits for the Removals that have begun and those that begin meanwhile, or
  // until the database closes. Later ones, reads and jobs may still hold files.
  void AwaitRemovals() LISSOM_DB_LOCKED;
  FileRemover& remover() { return remover_; }

  // Counts the tables again, and slows writes down near max_space_bytes.
  void CountSpace() LISSOM_DB_LOCKED;
  // How many calls of DeleteObsoleteFiles have ended.
  uint64_t deletions() const LISSOM_DB_LOCKED { return deletions_; }
  // Will another attempt be made without a call?
  bool will_try_again() const LISSOM_DB_LOCKED {
    return has_timer_ || is_retry_due_ || !job_.idle();
  }
  BackgroundJob& job() { return job_; }

 private:
  void RunJob();
  void PublishViews();
  // The pointer to `removal` in the list. Null: the end of the list.
  Removal*& LinkTo(const Removal* removal) LISSOM_DB_LOCKED;
  void CountStep() LISSOM_DB_LOCKED;
  bool WatchIterators();
  void TryAgainLater();

  const DbDeps deps_;
  FileRemover remover_;
  Removal* oldest_removal_ ABSL_GUARDED_BY(db_mutex) = nullptr;
  uint64_t removals_begun_ ABSL_GUARDED_BY(db_mutex) = 0;
  uint64_t deletions_ ABSL_GUARDED_BY(db_mutex) = 0;
  uint64_t requests_ ABSL_GUARDED_BY(db_mutex) = 0;
  uint64_t served_requests_ ABSL_GUARDED_BY(db_mutex) = 0;
  uint64_t calls_until_count_ ABSL_GUARDED_BY(db_mutex) = 0;  // Of CountStep.
  bool has_timer_ ABSL_GUARDED_BY(db_mutex) = false;     // Of TryAgainLater.
  bool is_retry_due_ ABSL_GUARDED_BY(db_mutex) = false;  // It has fired.
  BackgroundJob job_;  // For files that a read was still using.
};

}  // namespace lissom

#endif  // LISSOM_DB_JOBS_FILE_CLEANER_H_
