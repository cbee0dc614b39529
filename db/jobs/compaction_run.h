// CompactionManager::Run carries out one plan, and installs the result of each
// of its steps (db/compaction/steps.h).
//
// Level 0 cannot be starved. If a family is urgent (compaction_agenda.h), the
// step ends early, and the thread carries out the next plan that is due in that
// family. The paused plan keeps its claims, so the two are as independent
// as plans on different threads. It keeps at least a quarter of the time, so
// CompactRange finishes however much is written.
//
// Threads: thread-compatible.
#ifndef LISSOM_DB_JOBS_COMPACTION_RUN_H_
#define LISSOM_DB_JOBS_COMPACTION_RUN_H_

#include <functional>

#include "db/jobs/compaction_manager.h"
#include "db/jobs/compaction_report.h"

namespace lissom {

class CompactionManager::Run {
 public:
  // `paused` is the compaction that waits on this thread, or null.
  Run(CompactionManager& manager, Family& family, CompactionPlan& plan,
      const Run* paused) LISSOM_DB_UNLOCKED;

  // After the first step, the tables of the plan no longer keep their files.
  absl::Status Compact(CompactionReport& report);
  bool MayPauseFor(const Family& urgent) const LISSOM_DB_LOCKED;

 private:
  bool ending() const {
    return manager_.ending_.load(std::memory_order_relaxed);
  }
  absl::Status RunSteps(CompactionReport& report);
  absl::Status CheckSpaceFor(const CompactionPlan& step);
  absl::StatusOr<CompactionResult> RunAndInstall(const CompactionPlan& step);
  absl::Status Install(const VersionEdit& edit, bool snapshots_wait);
  // Is there a plan of an urgent family for which this one should pause?
  bool ShouldPause();
  void Pause();

  CompactionManager& manager_;
  const CompactionManagerDeps& deps_ = manager_.deps_;
  Family& family_;
  Keyspace& keyspace_ = family_.keyspace();
  CompactionPlan& plan_;
  std::function<bool()> cancelled_;
  // These two stay as they were at first, because memory is reserved for them.
  ColumnFamilyOptions options_;
  int max_parts_ = 1;
  bool is_long_ = false;
  uint64_t checked_shape_ = 0;  // The last `urgent_shape_` that had no plan.
  bool should_pause_ = false;
  absl::Duration next_pause_ = -absl::InfiniteDuration();  // Not before.
};

}  // namespace lissom

#endif  // LISSOM_DB_JOBS_COMPACTION_RUN_H_
