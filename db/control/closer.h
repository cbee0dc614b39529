// Closer closes a writable database: background work ends, changes that are in
// no log are flushed, and the logs and the manifest are closed so that the next
// open can detect damage. Then the memtables are flushed if the logs are large.
// All is durable before that, so a failure of this flush is only logged.
// Callbacks may read, so reads work until the listeners have got the events.
//
// Threads: thread-safe. One call of Close takes each step, and the others wait
// for it. The database's mutex must not be held.
#ifndef LISSOM_DB_CONTROL_CLOSER_H_
#define LISSOM_DB_CONTROL_CLOSER_H_

#include <cstdint>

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
  enum class Phase : uint8_t { kWorking, kDurable, kClosed };

  void AwaitPhase(Phase phase);
  void BeginPhase(Phase phase);
  bool BeginClose();
  void EndWork();
  void ReleaseDirectory();  // Only its first call does anything.
  absl::Status CloseDurably();
  absl::Status CloseLogs();
  absl::Status FlushUnlogged();
  bool ShouldFlush();
  absl::Status FlushClosedLogs();

  const DbDeps deps_;
  Tuner& tuner_;
  // EndWork sets these four. They are constant from kDurable on.
  absl::Status status_;
  bool flushes_ = false;      // ShouldFlush has said so.
  bool needs_logs_ = true;    // The next open will replay them.
  bool has_records_ = false;  // In a log that was closed.
  Phase phase_ ABSL_GUARDED_BY(db_mutex) = Phase::kWorking;
};

}  // namespace lissom

#endif  // LISSOM_DB_CONTROL_CLOSER_H_
