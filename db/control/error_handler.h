// ErrorHandler makes an open database accept writes again after a failure that
// has made it refuse them (P6). It writes the memtables to new tables, begins a
// new log and a new manifest, and continues from there. So nothing that the
// failure has left in the old files is read again, and no failed sync is
// repeated.
//
//   accepting --WritePath::Latch, OnLatched--> refusing --Resume--> accepting
//
// If the failure may pass, such as a full disk, it resumes by itself: after a
// second, and after each failed attempt twice as late, up to 256 seconds, or 4
// on a full disk. After damage to memory or files only a reopen helps.
//
// Threads: thread-safe. The database's mutex must not be held.
#ifndef LISSOM_DB_CONTROL_ERROR_HANDLER_H_
#define LISSOM_DB_CONTROL_ERROR_HANDLER_H_

#include <atomic>
#include <memory>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "db/control/memtable_sealer.h"
#include "db/core/db_deps.h"
#include "db/jobs/compaction_manager.h"
#include "db/jobs/db_state.h"
#include "db/jobs/file_cleaner.h"
#include "db/jobs/flush_manager.h"
#include "db/jobs/job_output.h"

namespace lissom {

class ErrorHandler {
 public:
  explicit ErrorHandler(const DbDeps& deps) : deps_(deps) {}

  // As WriteOwner::OnLatched: wakes the threads that wait, tells the
  // listeners, and plans to resume if the cause may pass.
  void OnLatched(const absl::Status& cause);
  // Latches if `status` says that the directory belongs to another opener
  // (db/files/guarded_files.h): what is written from now on would be lost.
  void LatchIfRefused(const absl::Status& status);
  // DB::Resume. `automatic`: a timer calls it, not the user.
  absl::Status Resume(bool automatic = false);

 private:
  absl::Status TryResume(bool automatic);
  // Is a log being created, or does a flush or a compaction run?
  bool AnyJobRuns() const LISSOM_DB_LOCKED;
  absl::Status WaitForJobs();
  absl::Status RestartInNewFiles();
  void RestartWith(Ref<Memtable> memtable, std::unique_ptr<LogWriter> log);
  void ResumeLater();
  void ResumeAfter(absl::Duration delay) LISSOM_DB_LOCKED;
  void ResumeByItself();

  const DbDeps deps_;
  absl::Duration refused_at_ ABSL_GUARDED_BY(db_mutex) = absl::ZeroDuration();
  int resume_failures_ ABSL_GUARDED_BY(db_mutex) = 0;  // In a row.
  // An automatic Resume runs, or a timer for one is set.
  bool resume_scheduled_ ABSL_GUARDED_BY(db_mutex) = false;
  // The leader resumes writes. Meanwhile ResumeByItself must not queue for
  // leadership: the leader waits for jobs, which may need that thread.
  std::atomic<bool> leader_waits_{false};
};

}  // namespace lissom

#endif  // LISSOM_DB_CONTROL_ERROR_HANDLER_H_
