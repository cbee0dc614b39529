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

// Creates the log of the memtable after the current one.
void DbImpl::RunLogJob() {
  const absl::Status status = logs_.CreateNext(writes_->visible());
  if (status.ok()) return;
  metrics_.Add(Counter::kBackgroundErrors);
  Latch(status);
}

void DbImpl::RunFlushJob() {
  const absl::Status status = Guarded([this] { return FlushOldest(); });
  if (!status.ok()) {
    metrics_.Add(Counter::kBackgroundErrors);
    Latch(status);
    return;
  }
  cleaner_.DeleteObsoleteFiles();
  // Only now the disk has room again for what the flush has borrowed.
  space_.RefillReserve(writes_->wal_bytes());
  compactions_.CompactAfterTask();
}

std::vector<DbImpl::Flushing> DbImpl::OldestSealed() {
  std::vector<Flushing> oldest;
  MutexLock lock(mu_);
  families_.ForEach([&oldest](const std::shared_ptr<Family>& family) {
    const auto& sealed = family->keyspace().sealed();
    if (sealed.empty()) return;
    // Memtables that were sealed together have the same last sequence.
    const SequenceNumber last = sealed.back().last_sequence;
    if (!oldest.empty()) {
      if (last > oldest.front().sealed.last_sequence) return;
      if (last < oldest.front().sealed.last_sequence) oldest.clear();
    }
    oldest.push_back({.family = family, .sealed = sealed.back(), .event = {}});
  });
  return oldest;
}

absl::Status DbImpl::FlushOldest() {
  const LatencyTimer timer(metrics_, Operation::kFlush);
  std::vector<Flushing> group = OldestSealed();
  if (group.empty()) return absl::OkStatus();  // Their family was dropped.
  const SequenceNumber last_sequence = group.front().sealed.last_sequence;
  VersionEdit edit;
  absl::Status status = FlushTogether(group, edit);
  const absl::Duration end = metrics_.Now();
  for (Flushing& flushed : group) flushed.event.time = end - flushed.start;
  if (status.ok()) {
    writes_->ReleaseLogsBelow(*edit.min_log_number);
    MutexLock lock(mu_);
    for (const Flushing& flushed : group) {
      Keyspace& keyspace = flushed.family->keyspace();
      metrics_.AddFlush(flushed.event.written_bytes, flushed.event.time);
      // From here on nothing may make the flush fail. If there is no memory for
      // a View without the memtable, reads use the memtable until the next
      // View. If the family was dropped meanwhile, it has no sealed memtable
      // any more.
      Quietly([&] {
        mu_.AssertHeld();
        if (keyspace.IsFlushedThrough(last_sequence)) return;
        keyspace.DropFlushed();
      });
      keyspace.compactions().NoteSpace();
    }
    writes_->SetLastMemtable(false);
    compactions_.NoteShape();
  }
  LISSOM_SYNC_POINT("DbImpl:BeforePinTables");
  checkpointer_.PinTables();
  auto table = edit.added.begin();
  for (Flushing& flushed : group) {
    FlushEvent& event = flushed.event;
    if (event.job == 0) break;  // The flush before it has failed.
    event.status = status;
    const uint64_t job = event.job;
    events_.Post(EventKind::kFlushCompleted, std::move(event));
    for (; status.ok() && table != edit.added.end() &&
           table->table.family == flushed.family->id;
         ++table) {
      output_.TellOfTable(*table, job, *flushed.family);
    }
  }
  // Frees the memory now: the memtable that a waiting writer begins will use
  // it.
  for (Flushing& flushed : group) {
    flushed.sealed.memtable.reset();
    Quietly([&] { flushed.family->reader().Reclaim(); });
  }
  {
    // There is room for writes now, before files are closed and removed. The
    // events were posted first, because the writers that continue may cause
    // events themselves.
    MutexLock lock(mu_);
    state_.SignalAll();
  }
  writes_->CloseReleasedLogs();
  LogMetrics(/*closing=*/false);
  return status;
}

absl::Status DbImpl::FlushTogether(std::vector<Flushing>& group,
                                   VersionEdit& edit) {
  const Keyspace::Sealed& newest = group.front().sealed;
  bool may_be_installed = false;
  absl::Status status = Guarded([&]() -> absl::Status {
    for (Flushing& flushing : group) {
      LISSOM_RETURN_IF_ERROR(FlushToTable(flushing, edit));
    }
    SetLogsNeeded(newest.last_sequence, newest.next_log_number, edit);
    if (newest.last_sequence > *edit.flushed_sequence) {
      for (const Flushing& flushing : group) {
        edit.flushed_families.push_back(
            {.id = flushing.family->id, .sequence = newest.last_sequence});
      }
    }
    // Memtables are flushed oldest first. So if no other family needs these
    // logs, all changes up to the last one of the new tables are in durable
    // tables. Otherwise a power cut could keep the new tables, and lose older
    // changes of the other families.
    if (*edit.min_log_number < newest.next_log_number) {
      LISSOM_RETURN_IF_ERROR(writes_->SyncEndedLogs(newest.next_log_number));
    }
    LISSOM_SYNC_POINT("DbImpl:BeforeFlushInstall");
    may_be_installed = true;
    return output_.Apply(edit);
  });
  if (!status.ok() && !may_be_installed) output_.RemoveTables(edit);
  return status;
}

void DbImpl::SetLogsNeeded(SequenceNumber flushed, uint64_t next_log,
                           VersionEdit& edit) {
  MutexLock lock(mu_);
  uint64_t oldest = next_log;
  families_.ForEach([&](const std::shared_ptr<Family>& family) {
    oldest = std::min(oldest, family->keyspace().OldestLogAfter(flushed));
  });
  while (log_begins_.size() > 1 && log_begins_[1].number <= oldest) {
    log_begins_.pop_front();
  }
  edit.min_log_number = log_begins_.front().number;
  edit.flushed_sequence = log_begins_.front().after;
}

absl::Status DbImpl::FlushToTable(Flushing& flushing, VersionEdit& edit) {
  flushing.start = metrics_.Now();
  const Keyspace& keyspace = flushing.family->keyspace();
  const Keyspace::Sealed& sealed = flushing.sealed;
  FlushEvent& event = flushing.event;
  event = {.job = events_.NewJob(),
           .memtables = 1,
           .memtable_bytes = sealed.memtable->memory_bytes(),
           .memtable_entries = sealed.memtable->entries(),
           .family = flushing.family->name};
  events_.Post(EventKind::kFlushBegin, event);
  const DiskReserve::Loan loan = reserve_.Lend(event.memtable_bytes);
  const auto hurry = [this] {
    return state_.stopping() || flushes_hurry_.load(std::memory_order_relaxed);
  };
  const auto flush = [&] {
    return RunFlush(output_.LimitedOutputs(keyspace.source(),
                                           IoContext::Priority::kFlush, hurry),
                    {.options = keyspace.options(),
                     .memtables = {sealed.memtable},
                     .snapshots = snapshots_->ForJob(),
                     .version = keyspace.version(),
                     .max_range_bytes = kMaxRangeBytes});
  };
  absl::StatusOr<FlushResult> result = flush();
  const ErrorDetail failure = DetailOf(result.status()).value_or(ErrorDetail{});
  // Others have used the space that was lent, so borrow again. But if the sync
  // of the directory has failed, a later sync that succeeds does not repair it.
  if (failure.kind == ErrorKind::kNoSpace && failure.file != parts_.path) {
    const DiskReserve::Loan more = reserve_.Lend(event.memtable_bytes);
    result = flush();
  }
  LISSOM_ASSIGN_OR_RETURN(const FlushResult flushed, std::move(result));
  if (flushed.table.has_value()) {
    edit.added.push_back({.level = 0, .table = *flushed.table});
    event.table = flushed.table->number;
    event.written_bytes = flushed.table->size;
    event.entries_written = flushed.table->entries;
  }
  for (const TableMetadata& table : flushed.more_tables) {
    edit.added.push_back({.level = 0, .table = table});
    event.written_bytes += table.size;
    event.entries_written += table.entries;
  }
  return absl::OkStatus();
}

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
    return helps()
               ? SealMemtables({families_.KeyspaceOf(family)}, /*more=*/true)
               : absl::OkStatus();
  });
}

}  // namespace lissom
