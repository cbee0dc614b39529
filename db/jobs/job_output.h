// JobOutput is how flushes and compactions bring their tables into the
// database: it gives them file numbers and the pace of the rate limiter,
// applies their edits, and tells the listeners.
//
// Threads: thread-safe. All functions require that the database's mutex is not
//   held.
#ifndef LISSOM_DB_JOBS_JOB_OUTPUT_H_
#define LISSOM_DB_JOBS_JOB_OUTPUT_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/core/db_deps.h"
#include "db/jobs/db_state.h"
#include "db/output/table_output.h"

namespace lissom {

class JobOutput {
 public:
  explicit JobOutput(const DbDeps& deps) : deps_(deps) {}

  // What a job needs to write tables of the family of `source`.
  OutputDeps Outputs(const TableSource& source);
  // The same, but the rate limiter, if there is one, limits what is written
  // until cancelled(). From then on a compaction fails with kCancelled, and a
  // flush has no limit. Without a limiter, idle threads may help the job: one
  // for a compaction, and more for the flush of a large memtable.
  OutputDeps LimitedOutputs(const TableSource& source,
                            IoContext::Priority priority,
                            std::function<bool()> cancelled,
                            size_t memtable_bytes = 0);

  // Returns the bytes per second that the rate limiter grants to a compaction
  // of `plan_bytes`. It takes up to 100 ms, and what is granted is not written.
  double MeasureLimiter(uint64_t plan_bytes,
                        const std::function<bool()>& cancelled);

  // VersionSet::Apply, also on a full disk.
  absl::Status Apply(const VersionEdit& edit) LISSOM_DB_UNLOCKED;
  // Posts the event of a table that is installed. Throws no exception.
  void TellOfTable(const VersionEdit::NewTable& added, uint64_t job,
                   const Family& family, std::string_view ingested_from = {});
  // Removes the new files of an edit that no manifest can have.
  void RemoveTables(const VersionEdit& edit);

 private:
  // A merge operator has failed in a flush or a compaction.
  void ReportMergeFailure(const absl::Status& failure,
                          const TableSource& source);
  absl::StatusOr<uint64_t> MayAppend(uint64_t bytes,
                                     IoContext::Priority priority,
                                     const std::function<bool()>& cancelled);

  const DbDeps deps_;
  // Each of these failures is reported only once.
  std::atomic<bool> limiter_threw_{false};
  std::atomic<bool> merge_failed_{false};
};

}  // namespace lissom

#endif  // LISSOM_DB_JOBS_JOB_OUTPUT_H_
