#include "db/jobs/flush_manager.h"

#include <algorithm>
#include <utility>

#include "db/flush/flush_job.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/sync_point.h"

namespace lissom {

FlushManager::FlushManager(FlushManagerDeps deps)
    : deps_(std::move(deps)),
      mu_(deps_.state.mu()),
      log_begins_{{.number = deps_.writes.log_number(),
                   .after = deps_.writes.last_sequence()}},
      job_(
          *deps_.options.executor, Executor::Priority::kHigh, 1, mu_,
          deps_.state.cv(),
          [this] {
            return deps_.families.AnySealed() &&
                   !absl::IsFailedPrecondition(deps_.writes.latched());
          },
          [this] { RunJob(); }) {}

void FlushManager::NoteLog(uint64_t number, SequenceNumber after) {
  mu_.AssertHeld();
  log_begins_.push_back({.number = number, .after = after});
}

void FlushManager::NoteRestart(uint64_t number, SequenceNumber after) {
  mu_.AssertHeld();
  log_begins_.clear();
  NoteLog(number, after);
  hurry_.store(false, std::memory_order_relaxed);
}

void FlushManager::PokeWithCompactions() {
  job_.Poke();
  deps_.compactions.job().Poke();
}

void FlushManager::RunJob() {
  const absl::Status status = Guarded([this] { return FlushOldest(); });
  if (!status.ok()) {
    deps_.metrics.Add(Counter::kBackgroundErrors);
    deps_.writes.Latch(status);
    return;
  }
  deps_.cleaner.DeleteObsoleteFiles();
  // Only now the disk has room again for what the flush has borrowed.
  deps_.space.RefillReserve(deps_.writes.wal_bytes());
  deps_.compactions.CompactAfterTask();
}

std::vector<FlushManager::Flushing> FlushManager::OldestSealed() {
  std::vector<Flushing> oldest;
  MutexLock lock(mu_);
  deps_.families.ForEach([&oldest](const std::shared_ptr<Family>& family) {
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

absl::Status FlushManager::FlushOldest() {
  const LatencyTimer timer(deps_.metrics, Operation::kFlush);
  std::vector<Flushing> group = OldestSealed();
  if (group.empty()) return absl::OkStatus();  // Their family was dropped.
  const SequenceNumber last_sequence = group.front().sealed.last_sequence;
  VersionEdit edit;
  absl::Status status = FlushTogether(group, edit);
  const absl::Duration end = deps_.metrics.Now();
  for (Flushing& flushed : group) flushed.event.time = end - flushed.start;
  if (status.ok()) {
    deps_.writes.ReleaseLogsBelow(*edit.min_log_number);
    MutexLock lock(mu_);
    for (const Flushing& flushed : group) {
      Keyspace& keyspace = flushed.family->keyspace();
      deps_.metrics.AddFlush(flushed.event.written_bytes, flushed.event.time);
      // From here on nothing may make the flush fail. If there is no memory for
      // a View without the memtable, reads use the memtable until the next
      // View. If the family was dropped meanwhile, it has no sealed memtable
      // any more.
      Quietly([&] {
        if (keyspace.IsFlushedThrough(last_sequence)) return;
        keyspace.DropFlushed();
      });
      keyspace.compactions().NoteSpace();
    }
    deps_.writes.SetLastMemtable(false);
    deps_.compactions.NoteShape();
  }
  LISSOM_SYNC_POINT("FlushManager:BeforePinTables");
  deps_.pin_tables();
  auto table = edit.added.begin();
  for (Flushing& flushed : group) {
    FlushEvent& event = flushed.event;
    if (event.job == 0) break;  // The flush before it has failed.
    event.status = status;
    const uint64_t job = event.job;
    deps_.events.Post(EventKind::kFlushCompleted, std::move(event));
    for (; status.ok() && table != edit.added.end() &&
           table->table.family == flushed.family->id;
         ++table) {
      deps_.output.TellOfTable(*table, job, *flushed.family);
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
    deps_.state.SignalAll();
  }
  deps_.writes.CloseReleasedLogs();
  deps_.log_metrics();
  return status;
}

absl::Status FlushManager::FlushTogether(std::vector<Flushing>& group,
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
      LISSOM_RETURN_IF_ERROR(
          deps_.writes.SyncEndedLogs(newest.next_log_number));
    }
    LISSOM_SYNC_POINT("FlushManager:BeforeFlushInstall");
    may_be_installed = true;
    return deps_.output.Apply(edit);
  });
  if (!status.ok() && !may_be_installed) deps_.output.RemoveTables(edit);
  return status;
}

void FlushManager::SetLogsNeeded(SequenceNumber flushed, uint64_t next_log,
                                 VersionEdit& edit) {
  MutexLock lock(mu_);
  uint64_t oldest = next_log;
  deps_.families.ForEach([&](const std::shared_ptr<Family>& family) {
    oldest = std::min(oldest, family->keyspace().OldestLogAfter(flushed));
  });
  while (log_begins_.size() > 1 && log_begins_[1].number <= oldest) {
    log_begins_.pop_front();
  }
  edit.min_log_number = log_begins_.front().number;
  edit.flushed_sequence = log_begins_.front().after;
}

absl::Status FlushManager::FlushToTable(Flushing& flushing, VersionEdit& edit) {
  flushing.start = deps_.metrics.Now();
  const Keyspace& keyspace = flushing.family->keyspace();
  const Keyspace::Sealed& sealed = flushing.sealed;
  FlushEvent& event = flushing.event;
  event = {.job = deps_.events.NewJob(),
           .memtables = 1,
           .memtable_bytes = sealed.memtable->memory_bytes(),
           .memtable_entries = sealed.memtable->entries(),
           .family = flushing.family->name};
  deps_.events.Post(EventKind::kFlushBegin, event);
  const DiskReserve::Loan loan = deps_.reserve.Lend(event.memtable_bytes);
  const auto hurry = [this] {
    return deps_.state.stopping() || hurry_.load(std::memory_order_relaxed);
  };
  const auto flush = [&] {
    return RunFlush(deps_.output.LimitedOutputs(
                        keyspace.source(), IoContext::Priority::kFlush, hurry),
                    {.options = keyspace.options(),
                     .memtables = {sealed.memtable},
                     .snapshots = deps_.snapshots.ForJob(),
                     .version = keyspace.version(),
                     .max_range_bytes = kMaxRangeBytes});
  };
  absl::StatusOr<FlushResult> result = flush();
  const ErrorDetail failure = DetailOf(result.status()).value_or(ErrorDetail{});
  // Others have used the space that was lent, so borrow again. But if the sync
  // of the directory has failed, a later sync that succeeds does not repair it.
  if (failure.kind == ErrorKind::kNoSpace && failure.file != deps_.path) {
    const DiskReserve::Loan more = deps_.reserve.Lend(event.memtable_bytes);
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

absl::Status FlushManager::FlushAllMemory(VersionEdit& edit) {
  std::vector<std::pair<Keyspace*, std::vector<Ref<const Memtable>>>> all;
  {
    MutexLock lock(mu_);
    deps_.families.ForEach([&all](const std::shared_ptr<Family>& family) {
      all.emplace_back(&family->keyspace(), family->keyspace().Memtables());
    });
  }
  absl::Status status = Guarded([&]() -> absl::Status {
    for (auto& [keyspace, memtables] : all) {
      LISSOM_ASSIGN_OR_RETURN(FlushResult flushed,
                              RunFlush(deps_.output.Outputs(keyspace->source()),
                                       {.options = keyspace->options(),
                                        .memtables = std::move(memtables),
                                        .snapshots = deps_.snapshots.ForJob(),
                                        .version = keyspace->version(),
                                        .max_range_bytes = kMaxRangeBytes}));
      if (!flushed.table.has_value()) continue;
      edit.added.push_back({.level = 0, .table = *std::move(flushed.table)});
      for (TableMetadata& table : flushed.more_tables) {
        edit.added.push_back({.level = 0, .table = std::move(table)});
      }
    }
    return absl::OkStatus();
  });
  if (!status.ok()) {
    deps_.output.RemoveTables(edit);
    edit.added.clear();
  }
  return status;
}

absl::Status FlushManager::WaitForFlush(const Family* only) {
  const auto is_wanted = [&only](const Keyspace& keyspace) {
    return only == nullptr || &keyspace == &only->keyspace();
  };
  MutexLock lock(mu_);
  // Memtables are flushed oldest first, so we wait for the newest sealed one.
  SequenceNumber target = 0;
  deps_.families.ForEach([&](const std::shared_ptr<Family>& family) {
    const auto& sealed = family->keyspace().sealed();
    if (sealed.empty() || !is_wanted(family->keyspace())) return;
    target = std::max(target, sealed.front().last_sequence);
  });
  const auto is_flushed = [&] {
    return !deps_.families.AnyKeyspace([&](const Keyspace& keyspace) {
      return is_wanted(keyspace) && !keyspace.IsFlushedThrough(target);
    });
  };
  deps_.state.Await([&] {
    return is_flushed() || deps_.state.closing() ||
           !deps_.writes.latched().ok();
  });
  if (is_flushed()) return absl::OkStatus();
  return deps_.state.closing() ? ClosedError() : deps_.writes.latched();
}

absl::Status FlushManager::FlushAllSealed() {
  const DiskReserve::Loan loan = deps_.reserve.Lend(UINT64_MAX);
  VersionEdit edit;
  LISSOM_RETURN_IF_ERROR(FlushAllMemory(edit));
  {
    // If nothing was sealed, the current log may still have changes, of dropped
    // families. Replay leaves them out, but must know where the log begins.
    MutexLock lock(mu_);
    edit.min_log_number = log_begins_.back().number;
    edit.flushed_sequence = log_begins_.back().after;
  }
  LISSOM_RETURN_IF_ERROR(deps_.output.Apply(edit));
  deps_.writes.ReleaseLogsBelow(*edit.min_log_number);
  MutexLock lock(mu_);
  deps_.families.ForEach([](const std::shared_ptr<Family>& family) {
    family->keyspace().DropAllSealed();
  });
  return absl::OkStatus();
}

}  // namespace lissom
