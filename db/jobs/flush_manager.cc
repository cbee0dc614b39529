#include "db/jobs/flush_manager.h"

#include <optional>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "db/compaction/part_runner.h"
#include "db/data_files/blob_depth.h"
#include "db/output/flush_job.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

// Only the flush of one `sealed` memtable may choose automatic blob files.
absl::StatusOr<FlushResult> FlushMemtables(
    const DbDeps& deps, const Keyspace& keyspace,
    std::vector<Ref<const Memtable>> memtables, const OutputDeps& outputs,
    const Keyspace::Sealed* sealed = nullptr) {
  const ColumnFamilyOptions options = keyspace.CopyOfOptions();
  FlushInput input = {
      .options = options,
      .memtables = std::move(memtables),
      .snapshots = deps.snapshots.ForJob(),
      .version = keyspace.version(),
      .max_range_bytes = kMaxRangeBytes,
      .syncs_directory = false,
      .flushed_sequence = deps.versions.flushed(keyspace.family()).sequence};
  if (sealed != nullptr) {
    MutexLock lock(deps.mu);
    input.may_separate =
        deps.compactions.HasSpaceForGarbage(sealed->memtable->memory_bytes());
    // A WAL that is also kept for change feeds would count twice.
    if (deps.options.keep_wal_bytes == 0 || blob_limits_are_small)
      input.wal = sealed->logged_values.get();
    input.close_wal = [&deps, sealed] {
      return deps.writes.SyncEndedLogs(sealed->next_log_number);
    };
  }
  return RunFlush(outputs, input);
}

}  // namespace

void FreeOldViews(DbState& state, const std::weak_ptr<Family>& weak,
                  absl::Duration delay) {
  Quietly([&] {
    const std::shared_ptr<Family> family = weak.lock();
    if (family == nullptr || family->reader().Reclaim() ||
        delay > absl::Seconds(10)) {
      return;
    }
    MutexLock lock(state.mu());
    state.CallLater(delay, Executor::Priority::kHigh, [&state, weak, delay] {
      FreeOldViews(state, weak, 2 * delay);
    });
  });
}

FlushManager::FlushManager(const DbDeps& deps)
    : deps_(deps),
      queue_(deps_.families, {.number = deps_.writes.log_number(),
                              .after = deps_.writes.last_sequence()}),
      max_threads_(static_cast<size_t>(
          std::max(1, deps_.options.max_background_jobs / 2))),
      job_(
          deps_.state, Executor::Priority::kHigh, 1,
          [this] {
            deps_.mu.AssertHeld();
            return !queue_.empty() &&
                   !absl::IsFailedPrecondition(deps_.writes.latched());
          },
          [this] { RunJob(); }) {}

void FlushManager::NoteRestart(uint64_t number, SequenceNumber after) {
  queue_.NoteRestart({.number = number, .after = after});
  hurry_.store(false, std::memory_order_relaxed);
  deps_.space.NoteFlushed(0);
}

void FlushManager::PokeWithCompactions() {
  job_.Poke();
  deps_.compactions.job().Poke();
}

void FlushManager::RunJob() {
  std::vector<Group> groups;
  std::optional<FileCleaner::Removal> removal;
  const absl::Status status = Guarded([&] {
    const LatencyTimer timer(deps_.metrics, Operation::kFlush);
    groups = NextGroups();
    absl::Status result = Guarded([&] { return WriteTables(groups); });
    // Finish frees Views, which may hold the inputs of a compaction.
    removal.emplace(deps_.cleaner);
    for (Group& group : groups) {
      if (!group.is_finished) result = Finish(group, std::move(result));
    }
    return result;
  });
  for (const Group& group : std::exchange(groups, {})) {
    for (const Flushing& left : group.memtables)
      deps_.output.RemoveTables(left.tables);
  }
  if (!status.ok()) {
    deps_.metrics.Add(Counter::kBackgroundErrors);
    deps_.writes.Latch(status);
    return;
  }
  deps_.cleaner.DeleteObsoleteFiles();
  removal.reset();
  // Only now the disk has space again for what the flush has borrowed.
  deps_.space.RefillReserve();
  deps_.compactions.CompactAfterTask();
}

// Takes the oldest seal, and the next ones while there are threads for them. It
// takes no family twice: a repair trusts that a table follows all older changes
// of its family.
std::vector<FlushManager::Group> FlushManager::NextGroups() {
  std::vector<Group> groups;
  std::set<uint32_t> taken;
  MutexLock lock(deps_.mu);
  for (const FlushQueue::Seal& seal : queue_.seals()) {
    const size_t count = taken.size() + seal.families.size();
    taken.insert(seal.families.begin(), seal.families.end());
    if (!groups.empty() && (taken.size() != count || count > max_threads_ ||
                            seal.families.empty()))
      break;
    Group& group = groups.emplace_back(Group{seal.next_log});
    for (const uint32_t id : seal.families) {
      std::shared_ptr<Family> family = deps_.families.FindShared(id);
      if (family == nullptr) continue;
      const auto& sealed = family->keyspace().sealed();
      // An exception may have ended the sealing early. Writes are refused then.
      if (sealed.empty()) continue;
      group.memtables.push_back(
          {.family = std::move(family), .sealed = sealed.back(), .event = {}});
    }
    if (max_threads_ == 1) break;
  }
  return groups;
}

// Other threads may be too busy to help. So the first part finishes the groups
// that are complete before it begins another table.
absl::Status FlushManager::WriteTables(std::vector<Group>& groups) {
  // Each memtable, with the index of its group.
  std::vector<std::pair<size_t, Flushing*>> all;
  for (size_t g = 0; g < groups.size(); ++g) {
    for (Flushing& flushing : groups[g].memtables)
      all.emplace_back(g, &flushing);
  }
  std::vector<std::atomic<size_t>> written(groups.size());
  std::atomic<size_t> next{0};
  const auto write = [&](size_t part,
                         const std::atomic<bool>& stop) -> absl::Status {
    ++writing_;
    const absl::Cleanup end = [this] { --writing_; };
    for (size_t i = next++, oldest = 0; i < all.size() && !stop; i = next++) {
      LISSOM_RETURN_IF_ERROR(FlushToTable(*all[i].second));
      ++written[all[i].first];
      while (part == 0 && oldest + 1 < groups.size() &&
             written[oldest] == groups[oldest].memtables.size()) {
        LISSOM_RETURN_IF_ERROR(Finish(groups[oldest++], absl::OkStatus()));
      }
    }
    return absl::OkStatus();
  };
  return RunParts(deps_.options.executor.get(),
                  std::min(max_threads_, all.size()), write);
}

void FlushManager::DropFlushed(const Group& group, const VersionEdit& edit) {
  const SequenceNumber last_sequence = group.next_log.after;
  deps_.writes.ReleaseLogsBelow(*edit.min_log_number);
  MutexLock lock(deps_.mu);
  queue_.NoteFlushed(last_sequence);
  for (const Flushing& flushed : group.memtables) {
    Keyspace& keyspace = flushed.family->keyspace();
    deps_.metrics.AddFlush(flushed.event.written_bytes - flushed.blob_bytes,
                           flushed.event.time, flushed.blob_bytes);
    // From here on nothing may make the flush fail. If there is no memory for
    // a View without the memtable, reads use the memtable until the next
    // View. If the family was dropped meanwhile, it has no sealed memtable
    // any more.
    QuietlyLocked([&]() LISSOM_DB_LOCKED {
      if (!keyspace.IsFlushedThrough(last_sequence)) keyspace.DropFlushed();
    });
    keyspace.compactions().NoteSpace();
  }
  deps_.space.NoteFlushed(deps_.compactions.MemtableBytes());
  deps_.compactions.NoteShape();
}

absl::Status FlushManager::Finish(Group& group, absl::Status status) {
  group.is_finished = true;
  VersionEdit edit;
  if (status.ok()) status = Guarded([&] { return Install(group, edit); });
  const absl::Duration end = deps_.metrics.Now();
  for (Flushing& flushed : group.memtables)
    flushed.event.time = end - flushed.start;
  if (status.ok()) DropFlushed(group, edit);
  LISSOM_SYNC_POINT("FlushManager:BeforePinTables");
  deps_.owner.PinTables();
  auto table = edit.added.begin();
  for (Flushing& flushed : group.memtables) {
    FlushEvent& event = flushed.event;
    if (event.job == 0) continue;  // Another flush has failed before it began.
    event.status = status;
    // A listener that has heard of the end of a flush knows its tables.
    for (; status.ok() && table != edit.added.end() &&
           table->table.family == flushed.family->id;
         ++table) {
      deps_.output.TellOfTable(*table, event.job, *flushed.family);
    }
    deps_.events.Post(EventKind::kFlushCompleted, std::move(event));
  }
  // Frees the memory now: the memtable that a waiting writer begins will use
  // it.
  for (Flushing& flushed : group.memtables) {
    flushed.sealed.memtable.reset();
    FreeOldViews(deps_.state, flushed.family);
  }
  {
    // There is room for writes now, before files are closed and removed. The
    // events were posted first, because the writers that continue may cause
    // events themselves.
    MutexLock lock(deps_.mu);
    deps_.state.SignalAll();
  }
  deps_.writes.CloseReleasedLogs();
  deps_.owner.LogMetrics(/*closing=*/false);
  return status;
}

absl::Status FlushManager::Install(Group& group, VersionEdit& edit) {
  const FlushQueue::LogBegin& next_log = group.next_log;
  std::set<uint32_t> families;
  for (const Flushing& flushing : group.memtables) {
    families.insert(flushing.family->id);
    edit.added.insert(edit.added.end(), flushing.tables.added.begin(),
                      flushing.tables.added.end());
    edit.blob_remains.insert(flushing.tables.blob_remains.begin(),
                             flushing.tables.blob_remains.end());
    if (flushing.sealed.has_unlogged) edit.needs_proof = true;
  }
  LISSOM_RETURN_IF_ERROR(SyncNames(edit));
  FlushQueue::LogBegin needed;
  {
    MutexLock lock(deps_.mu);
    needed = queue_.OldestLogNeeded(next_log);
  }
  // Memtables are flushed oldest first. So if no other family needs these
  // logs, all changes up to the last one of the new tables are in durable
  // tables. Otherwise a power cut could keep the new tables, and lose older
  // changes of the other families.
  if (needed.number < next_log.number) {
    LISSOM_RETURN_IF_ERROR(deps_.writes.SyncEndedLogs(next_log.number));
  }
  LISSOM_SYNC_POINT("FlushManager:BeforeFlushInstall");
  // An exception before VersionSet has the edit would leave its tables behind.
  edit.flushed_families.reserve(families.size());
  for (Flushing& flushing : group.memtables) flushing.tables.added.clear();
  return Apply(edit, needed, next_log, families);
}

absl::Status FlushManager::Apply(VersionEdit& edit,
                                 const FlushQueue::LogBegin& needed,
                                 const FlushQueue::LogBegin& next_log,
                                 const std::set<uint32_t>& families) {
  edit.min_log_number = needed.number;
  edit.flushed_sequence =
      needed.number == next_log.number ? next_log.after : needed.after;
  if (edit.flushed_sequence != next_log.after) {
    for (const uint32_t id : families) {
      edit.flushed_families.push_back({.id = id, .sequence = next_log.after});
    }
  } else if (needed.after < next_log.after) {
    // The seal has reused its WAL, so no missing WAL would show that this edit
    // was lost.
    edit.needs_proof = true;
  }
  return deps_.output.Apply(edit);
}

absl::Status FlushManager::SyncNames(const VersionEdit& edit) {
  if (edit.added.empty()) return absl::OkStatus();
  return deps_.source.file_system->SyncDirectory(deps_.source.directory);
}

absl::Status FlushManager::FlushToTable(Flushing& flushing) {
  flushing.start = deps_.metrics.Now();
  const Keyspace& keyspace = flushing.family->keyspace();
  const Keyspace::Sealed& sealed = flushing.sealed;
  FlushEvent& event = flushing.event;
  event = {.job = deps_.events.NewJob(),
           .memtables = 1,
           .memtable_bytes = sealed.memtable->memory_bytes(),
           .memtable_entries = sealed.memtable->entries(),
           .family = flushing.family->name,
           .family_id = flushing.family->id,
           .memtable_deletes = sealed.memtable->deletes(),
           .smallest_sequence = sealed.memtable->smallest_sequence(),
           .largest_sequence = sealed.memtable->largest_sequence(),
           .sealed_sequence = sealed.last_sequence};
  deps_.events.Post(EventKind::kFlushBegin, event);
  LISSOM_SYNC_POINT("FlushManager:Writes");
  const auto hurry = [this] {
    return deps_.state.stopping() || hurry_.load(std::memory_order_relaxed);
  };
  const auto flush = [&] {
    return FlushMemtables(deps_, keyspace, {sealed.memtable},
                          deps_.output.LimitedOutputs(
                              keyspace.source(), IoContext::Priority::kFlush,
                              hurry, sealed.memtable->memory_bytes()),
                          &sealed);
  };
  absl::StatusOr<FlushResult> result = flush();
  // A file that cannot repeat an append gets reserved space only when it is
  // known that the disk is full.
  if (KindOf(result.status()) == ErrorKind::kNoSpace) result = flush();
  LISSOM_ASSIGN_OR_RETURN(FlushResult flushed, std::move(result));
  flushing.tables = std::move(flushed.edit);
  for (const VersionEdit::NewTable& added : flushing.tables.added) {
    if (!event.table.has_value()) event.table = added.table.number;
    flushing.blob_bytes += added.table.own_blob_bytes();
    event.written_bytes += added.table.size + added.table.own_blob_bytes();
    event.entries_written += added.table.entries;
  }
  return absl::OkStatus();
}

absl::Status FlushManager::FlushAllMemory(VersionEdit& edit) {
  std::vector<std::pair<Keyspace*, std::vector<Ref<const Memtable>>>> all;
  {
    MutexLock lock(deps_.mu);
    deps_.families.ForEach([&all](const auto& family) LISSOM_DB_LOCKED {
      all.emplace_back(&family->keyspace(), family->keyspace().Memtables());
    });
  }
  absl::Status status = Guarded([&]() -> absl::Status {
    for (auto& [keyspace, memtables] : all) {
      LISSOM_ASSIGN_OR_RETURN(
          FlushResult flushed,
          FlushMemtables(deps_, *keyspace, std::move(memtables),
                         deps_.output.Outputs(keyspace->source())));
      absl::Cleanup remove = [&] { deps_.output.RemoveTables(flushed.edit); };
      edit.added.insert(edit.added.end(), flushed.edit.added.begin(),
                        flushed.edit.added.end());
      std::move(remove).Cancel();
    }
    return SyncNames(edit);
  });
  if (!status.ok()) {
    deps_.output.RemoveTables(edit);
    edit.added.clear();
  }
  return status;
}

absl::Status FlushManager::WaitForFlush(const Family* only) {
  MutexLock lock(deps_.mu);
  // Memtables are flushed oldest first, so we wait for the newest sealed one.
  const SequenceNumber target = queue_.newest_seal().after;
  const auto is_flushed = [&]() LISSOM_DB_LOCKED {
    return only == nullptr ? queue_.IsFlushedThrough(target)
                           : only->keyspace().IsFlushedThrough(target);
  };
  deps_.state.Await([&]() LISSOM_DB_LOCKED {
    return is_flushed() || deps_.state.closing() ||
           !deps_.writes.latched().ok();
  });
  if (is_flushed()) return absl::OkStatus();
  return deps_.state.closing() ? ClosedError() : deps_.writes.latched();
}

absl::Status FlushManager::FlushAllSealed() {
  VersionEdit edit;
  absl::Status status = FlushAllMemory(edit);
  if (IsFullDisk(status)) status = FlushAllMemory(edit);  // As in FlushToTable.
  LISSOM_RETURN_IF_ERROR(status);
  FlushQueue::LogBegin needed;
  FlushQueue::LogBegin next_log;
  std::set<uint32_t> families;
  {
    // If nothing was sealed, the current log may still have changes, of dropped
    // families. Replay leaves them out, but must know where the log begins.
    MutexLock lock(deps_.mu);
    next_log = queue_.newest_seal();
    needed = queue_.OldestLogNeeded(next_log);
    for (const FlushQueue::Seal& seal : queue_.seals()) {
      families.insert(seal.families.begin(), seal.families.end());
    }
  }
  LISSOM_RETURN_IF_ERROR(Apply(edit, needed, next_log, families));
  deps_.writes.ReleaseLogsBelow(*edit.min_log_number);
  MutexLock lock(deps_.mu);
  queue_.NoteFlushed(kMaxSequence);
  deps_.space.NoteFlushed(0);
  deps_.families.ForEach([](const auto& family) LISSOM_DB_LOCKED {
    family->keyspace().DropAllSealed();
  });
  return absl::OkStatus();
}

}  // namespace lissom
