// Closer closes a writable database: background work ends, changes that are in
// no log are flushed, and the logs and the manifest are closed so that the next
// open can detect damage. Then the memtables are flushed if the logs are large.
// All is durable before that, so a failure of this flush is only logged.
//
// Threads: thread-safe. The first call of Close does the work, and the others
// wait for its result. The database's mutex must not be held.
#ifndef LISSOM_DB_CONTROL_CLOSER_H_
#define LISSOM_DB_CONTROL_CLOSER_H_

#include <cstdint>
#include <optional>

#include "absl/status/status.h"
#include "db/control/memtable_sealer.h"
#include "db/control/tuner.h"
#include "db/core/db_deps.h"
#include "db/jobs/compaction_manager.h"
#include "db/jobs/db_state.h"
#include "db/jobs/file_cleaner.h"
#include "db/jobs/flush_manager.h"
#include "db/jobs/job_output.h"

namespace lissom {

// Are the jobs idle that create logs, flush and compact? A task without work
// may still be queued.
bool JobsAreIdle(const DbDeps& deps) LISSOM_DB_LOCKED;

class Closer {
 public:
  // Smaller logs are replayed in a few hundredths of a second.
  static constexpr uint64_t kMinLogBytesToFlush = uint64_t{4} << 20;

  Closer(const DbDeps& deps, Tuner& tuner) : deps_(deps), tuner_(tuner) {}

  // DB::Close.
  absl::Status Close();

 private:
  bool BeginClose();
  void FinishClose();
  absl::Status CloseDurably();
  absl::Status CloseLogs();
  absl::Status FlushUnlogged();
  bool ShouldFlush();
  absl::Status FlushClosedLogs();

  const DbDeps deps_;
  Tuner& tuner_;
  // Only the call that finishes the close uses these.
  bool flushes_ = false;      // ShouldFlush has said so.
  bool needs_logs_ = true;    // The next open will replay them.
  bool has_records_ = false;  // In a log that was closed.
  // Set when Close has ended.
  std::optional<absl::Status> close_status_ ABSL_GUARDED_BY(db_mutex);
};

}  // namespace lissom

#endif  // LISSOM_DB_CONTROL_CLOSER_H_
