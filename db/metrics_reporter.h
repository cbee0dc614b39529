// MetricsReporter puts the metrics of a writable database together: what its
// parts have counted, and their current state. It also writes them to the info
// log.
//
// Threads: thread-safe. No lock may be held.
#ifndef LISSOM_DB_METRICS_REPORTER_H_
#define LISSOM_DB_METRICS_REPORTER_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <limits>
#include <utility>

#include "db/control/write_controller.h"
#include "db/family/family_registry.h"
#include "db/files/log_set.h"
#include "db/jobs/compaction_manager.h"
#include "db/jobs/flush_manager.h"
#include "db/metrics/metrics_recorder.h"
#include "lissom/metrics.h"

namespace lissom {

struct MetricsReporterDeps {  // Everything that it may touch.
  const Options& options;
  const TableSource& source;
  DbMutex& mu;  // The database's.
  VersionSet& versions;
  WritePath& writes;
  FamilyRegistry& families;
  SnapshotList& snapshots;
  MetricsRecorder& metrics;
  LogSet& logs;
  CompactionManager& compactions;
  FlushManager& flushes;
  WriteController& controller;
  // Sets the gauges of other parts. Called without the mutex. May be null.
  std::function<void(Metrics*)> add_more = nullptr;
};

class MetricsReporter {
 public:
  explicit MetricsReporter(MetricsReporterDeps deps)
      : deps_(std::move(deps)), mu_(deps_.mu) {}

  // Null: of all families.
  Metrics GetMetrics(const Family* only);
  // Writes the metrics to the info log, unless that was done a short time ago
  // and the database is not `closing`.
  void LogMetrics(bool closing) noexcept;

 private:
  void AddGauges(Metrics* metrics) LISSOM_DB_LOCKED;

  const MetricsReporterDeps deps_;
  DbMutex& mu_;
  // When the metrics may be logged again, in microseconds of the monotonic
  // clock. Relaxed: the thread that changes it logs them.
  std::atomic<int64_t> next_metrics_{std::numeric_limits<int64_t>::min()};
};

}  // namespace lissom

#endif  // LISSOM_DB_METRICS_REPORTER_H_
