// CompactionReport tells the listeners, the metrics and the log what one
// compaction does. Threads: one, which must not hold the database's mutex.
#ifndef LISSOM_DB_JOBS_COMPACTION_REPORT_H_
#define LISSOM_DB_JOBS_COMPACTION_REPORT_H_

#include "db/compaction/compaction_job.h"
#include "db/jobs/compaction_manager.h"

namespace lissom {

class CompactionReport {
 public:
  // Reports the beginning. Throws no exception.
  CompactionReport(const CompactionManagerDeps& deps, const Family& family,
                   const CompactionPlan& plan);
  void AddStep(const CompactionPlan& step, const CompactionResult& result,
               absl::Duration time);
  void End(const absl::Status& status);

 private:
  const CompactionManagerDeps& deps_;
  const Family& family_;
  CompactionEvent event_;
};

// Reports that a compaction has failed, or had no space to begin.
void ReportCompactionError(const CompactionManagerDeps& deps,
                           const Family& family, const absl::Status& status);

}  // namespace lissom

#endif  // LISSOM_DB_JOBS_COMPACTION_REPORT_H_
