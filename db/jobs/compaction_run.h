// CompactionManager::Run carries out one plan and installs its result, in
// several steps if its disk budget is too small for one.
//
// Level 0 cannot be starved. A compaction merges its entries in small portions.
// If a family is urgent (compaction_agenda.h) between two of them, the
// compaction pauses, and its thread carries out the next plan that is due in
// that family. The paused plan keeps its claims, so the two are as independent
// as plans on different threads. It keeps at least a quarter of the time, so
// CompactRange finishes however much is written.
//
// Threads: only the thread that has created a Run changes it.
#ifndef LISSOM_DB_JOBS_COMPACTION_RUN_H_
#define LISSOM_DB_JOBS_COMPACTION_RUN_H_

#include <functional>
#include <thread>

#include "db/jobs/compaction_manager.h"
#include "db/jobs/compaction_report.h"

namespace lissom {

class CompactionManager::Run {
 public:
  // `paused` is the compaction that waits on this thread, or null.
  Run(CompactionManager& manager, Family& family, CompactionPlan& plan,
      const Run* paused) LISSOM_DB_UNLOCKED;

  // Removes each step but the last one from the plan when it is installed.
  absl::Status Compact(CompactionReport& report);
  bool MayPauseFor(const Family& urgent) const LISSOM_DB_LOCKED;

 private:
  bool ending() const {
    return manager_.ending_.load(std::memory_order_relaxed);
  }
  // Returns true after the last step.
  absl::StatusOr<bool> CompactStep(CompactionReport& report);
  absl::Status CheckSpaceForStep();
  absl::StatusOr<CompactionResult> RunAndInstall(CompactionPlan& step);
  absl::Status Install(const VersionEdit& edit, bool snapshots_wait);
  // Carries out a plan of an urgent family, if this one should pause now.
  void LetLevel0GoFirst();

  CompactionManager& manager_;
  const CompactionManagerDeps& deps_ = manager_.deps_;
  Family& family_;
  Keyspace& keyspace_ = family_.keyspace();
  CompactionPlan& plan_;
  std::function<bool()> cancelled_;
  // These two stay as they were at first, because memory is reserved for them.
  ColumnFamilyOptions options_;
  int max_parts_ = 1;
  const std::thread::id thread_ = std::this_thread::get_id();
  bool is_long_ = false;
  uint64_t checked_shape_ = 0;  // The last `urgent_shape_` that had no plan.
  bool has_waited_for_task_ = false;
  absl::Duration next_pause_ = -absl::InfiniteDuration();  // Not before.
  absl::Duration paused_;                                  // In total.
};

}  // namespace lissom

#endif  // LISSOM_DB_JOBS_COMPACTION_RUN_H_
