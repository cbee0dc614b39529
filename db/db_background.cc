// The background work of an open database, except for compactions: it creates
// the next log and flushes, and then wakes the threads that wait for it.
#include <algorithm>
#include <utility>

#include "db/db_impl.h"
#include "db/filename.h"
#include "db/flush/flush_job.h"
#include "db/output/table_output.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/sync_point.h"

namespace lissom {

// --- Writing tables ---------------------------------------------------------

// --- Logs and flushes -------------------------------------------------------

// Called on the thread of an iterator. Iterators have skipped so many
// tombstones that a flush of the memtable with this log may be due, or a
// compaction if `log_number` is 0.
void DbImpl::OnTombstonesSkipped(uint32_t family, uint64_t log_number) {
  Quietly([&] {
    if (log_number == 0) {
      compactions_.NoteShapeSoon();
      return;
    }
    state_.Schedule(Executor::Priority::kLow, [this, family, log_number] {
      Quietly([&] { FlushSkippedTombstones(family, log_number); });
    });
  });
}

void DbImpl::FlushSkippedTombstones(uint32_t family, uint64_t log_number) {
  const auto helps = [&] {
    MutexLock lock(mu_);
    const Keyspace* const keyspace = families_.KeyspaceOf(family);
    // A snapshot that is older than the memtable's first entry keeps all its
    // tombstones.
    return !state_.closing() && keyspace != nullptr &&
           keyspace->sealed().empty() && !keyspace->active_is_empty() &&
           keyspace->active()->log_number() == log_number &&
           snapshots_->ForJob().front() > keyspace->sealed_sequence();
  };
  if (writes_->busy() || !helps()) return;
  // This never queues for leadership: the leader may wait for a compaction that
  // needs this thread.
  writes_->TryRunExclusive([&]() -> absl::Status {
    LISSOM_RETURN_IF_ERROR(writes_->latched());
    return helps() ? sealer_.SealMemtables({families_.KeyspaceOf(family)},
                                           /*more=*/true)
                   : absl::OkStatus();
  });
}

}  // namespace lissom
