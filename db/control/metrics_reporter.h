// MetricsReporter puts the metrics of a writable database together: what its
// parts have counted, and their current state. It also writes them to the info
// log.
//
// Threads: thread-safe. No lock may be held.
#ifndef LISSOM_DB_CONTROL_METRICS_REPORTER_H_
#define LISSOM_DB_CONTROL_METRICS_REPORTER_H_

#include <atomic>
#include <cstdint>

#include "db/control/backpressure.h"
#include "db/control/submitter.h"
#include "db/core/db_deps.h"
#include "db/jobs/compaction_manager.h"
#include "db/jobs/flush_manager.h"
#include "lissom/metrics.h"

namespace lissom {

class MetricsReporter {
 public:
  // `batch_bytes`: as in DbCore.
  MetricsReporter(const DbDeps& deps, Backpressure& backpressure,
                  Submitter& submitter,
                  const std::atomic<uint64_t>& batch_bytes)
      : deps_(deps),
        backpressure_(backpressure),
        submitter_(submitter),
        batch_bytes_(batch_bytes) {}

  // If `only` is null, returns the metrics of all families. The counters are
  // those of the MetricsRecorder, and reading them takes most of the time.
  Metrics GetMetrics(const Family* only, bool with_counters);
  // Writes the metrics to the info log, unless that was done a short time ago,
  // the obsolete files have not grown since, and the database is not `closing`.
  void LogMetrics(bool closing) noexcept;

 private:
  const DbDeps deps_;
  Backpressure& backpressure_;
  Submitter& submitter_;
  const std::atomic<uint64_t>& batch_bytes_;
  // When the metrics may be logged again, in microseconds of the monotonic
  // clock. Relaxed: the thread that changes it logs them.
  std::atomic<int64_t> next_metrics_{INT64_MIN};
  std::atomic<uint64_t> logged_obsolete_bytes_{0};  // Relaxed: only a hint.
};

}  // namespace lissom

#endif  // LISSOM_DB_CONTROL_METRICS_REPORTER_H_
