// Closer closes a writable database: background work ends, changes that are in
// no log are flushed, and the logs and the manifest are closed so that the next
// open can detect damage.
//
// Threads: thread-safe. The first call of Close does the work, and the others
// wait for its result. The database's mutex must not be held.
#ifndef LISSOM_DB_CLOSE_CLOSER_H_
#define LISSOM_DB_CLOSE_CLOSER_H_

#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "db/control/memtable_sealer.h"
#include "db/family/family_registry.h"
#include "db/files/log_set.h"
#include "db/jobs/compaction_manager.h"
#include "db/jobs/db_state.h"
#include "db/jobs/file_cleaner.h"
#include "db/jobs/flush_manager.h"
#include "db/jobs/job_output.h"
#include "db/write/write_path.h"

namespace lissom {

struct CloserDeps {                 // Everything that it may touch.
  std::unique_ptr<FileLock>& lock;  // Close releases it.
  Logger& log;
  DbState& state;
  VersionSet& versions;
  WritePath& writes;
  FamilyRegistry& families;
  EventQueue& events;
  LogSet& logs;
  FileCleaner& cleaner;
  JobOutput& output;
  CompactionManager& compactions;
  FlushManager& flushes;
  MemtableSealer& sealer;
  // Ends the waits of calls that the mutex knows nothing of. Called without it,
  // when new calls are refused already.
  std::function<void()> cancel_calls;
  // Have all jobs ended, and all calls that write files? Called with the mutex
  // held.
  std::function<bool()> idle;
  // The last step under the lock of the directory. It throws nothing.
  std::function<void()> clean_up;
};

class Closer {
 public:
  explicit Closer(CloserDeps deps)
      : deps_(std::move(deps)), mu_(deps_.state.mu()) {}

  // DB::Close.
  absl::Status Close();

 private:
  bool BeginClose(absl::Status* status);
  absl::Status FinishClose();
  absl::Status CloseDurably();
  absl::Status FlushUnlogged();

  const CloserDeps deps_;
  DbMutex& mu_;
  // Set when Close has ended.
  std::optional<absl::Status> close_status_ ABSL_GUARDED_BY(db_mutex);
};

}  // namespace lissom

#endif  // LISSOM_DB_CLOSE_CLOSER_H_
