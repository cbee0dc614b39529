#include "db/control/memtable_sealer.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "db/write/write_throttle.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/os/descriptor_allowance.h"
#include "util/status_macros.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

// Sorts them by their ids, and keeps each only once.
void SortById(Keyspaces* keyspaces) {
  std::ranges::sort(*keyspaces, {}, &Keyspace::family);
  keyspaces->erase(std::unique(keyspaces->begin(), keyspaces->end()),
                   keyspaces->end());
}

// Requires: `keyspaces` are sorted by their ids.
bool HasFamily(const Keyspaces& keyspaces, uint32_t family) {
  return std::ranges::binary_search(keyspaces, family, {}, &Keyspace::family);
}

}  // namespace

MemtableSealer::MemtableSealer(const DbDeps& deps)
    : deps_(deps),
      memtables_(deps.writes.memtables()),
      log_job_(
          deps_.state, Executor::Priority::kHigh, 1,
          [this] {
            return deps_.logs.next_is_wanted() && deps_.writes.latched().ok();
          },
          [this] { RunLogJob(); }) {}

void MemtableSealer::AddChanged(
    Keyspaces* sealing,
    absl::FunctionRef<bool(const FamilyMemtable&)> matches) {
  for (const FamilyMemtable& active : memtables_.changed()) {
    if (matches(active))
      sealing->push_back(deps_.families.KeyspaceOf(active.family));
  }
  SortById(sealing);
}

Keyspaces MemtableSealer::ChangedKeyspaces(const Family* only) {
  Keyspaces changed;
  AddChanged(&changed, [only](const FamilyMemtable& active) {
    return only == nullptr || only->id == active.family;
  });
  return changed;
}

// Memtables with unlogged changes are sealed together, so none that stays needs
// the old start of the log. A feed must find every flushed sequence in the logs
// that are kept for it.
bool MemtableSealer::MayReuseLog() const {
  return deps_.writes.logs().is_empty() && deps_.options.keep_wal_bytes == 0 &&
         std::ranges::all_of(memtables_.changed(),
                             &FamilyMemtable::has_unlogged);
}

void MemtableSealer::NoteGrowth() {
  const auto is_half_full = [](const FamilyMemtable& active) {
    // The second half of a smaller one is full before the job has ended.
    constexpr size_t kMinBytes = size_t{256} << 10;
    return !active.is_full() &&
           active.memtable->memory_bytes() >=
               std::max(active.write_buffer_size / 2, kMinBytes);
  };
  const uint64_t log = deps_.writes.log_number();
  if (followed_log_ == log ||
      std::ranges::none_of(memtables_.changed(), is_half_full) || MayReuseLog())
    return;
  MutexLock lock(deps_.mu);
  if (IsCreatingLog()) return;  // It must not create a second.
  followed_log_ = log;
  if (deps_.logs.has_next() || deps_.logs.next_is_wanted()) return;
  deps_.logs.WantNext(deps_.flushes.queue().newest_log().after);
  PokeLogJob();
}

absl::Status MemtableSealer::PrepareLog(const Family* only) {
  // Writers may take the log. After so many attempts the seal creates its own.
  constexpr int kAttempts = 3;
  for (int i = 0; i < kAttempts; ++i) {
    bool is_missing = false;
    LISSOM_RETURN_IF_ERROR(deps_.writes.RunIfWritable(
        [&] { return RequestLogFor(only, &is_missing); }));
    if (!is_missing) break;
    {
      MutexLock lock(deps_.mu);
      deps_.state.AwaitEdits(absl::InfiniteDuration());
    }
    log_job_.RunHere();
    MutexLock lock(deps_.mu);
    if (IsCreatingLog())
      deps_.state.Await([&]() LISSOM_DB_LOCKED { return !IsCreatingLog(); });
    LISSOM_RETURN_IF_ERROR(std::exchange(job_failure_, absl::OkStatus()));
  }
  return absl::OkStatus();
}

absl::Status MemtableSealer::RequestLogFor(const Family* only,
                                           bool* is_missing) {
  *is_missing = !deps_.logs.has_next() && !MayReuseLog() &&
                !ChangedKeyspaces(only).empty();
  if (!*is_missing) return absl::OkStatus();
  // The current log must reach the base in the header of the next one.
  LISSOM_RETURN_IF_ERROR(deps_.writes.EndLog());
  MutexLock lock(deps_.mu);
  job_failure_ = absl::OkStatus();
  if (IsCreatingLog() || deps_.logs.has_next()) return absl::OkStatus();
  // Otherwise the seal may wait for a flush, which frees space, memory and
  // descriptors.
  const bool is_needed = deps_.flushes.queue().empty();
  deps_.logs.WantNext(deps_.writes.last_sequence(), is_needed);
  return absl::OkStatus();
}

// If the job cannot start, the next writer that needs the log sees to it.
void MemtableSealer::PokeLogJob() {
  Quietly([this] {
    deps_.mu.AssertHeld();
    log_job_.Poke();
  });
}

bool MemtableSealer::RequestNextLog() {
  MutexLock lock(deps_.mu);
  if (deps_.logs.has_next()) return true;
  if (IsCreatingLog()) return false;  // It must not create a second.
  deps_.logs.WantNext(deps_.flushes.queue().newest_log().after,
                      /*is_needed=*/true);
  PokeLogJob();
  return false;
}

bool MemtableSealer::HasUnlogged() {
  MutexLock lock(deps_.mu);
  return std::ranges::any_of(memtables_.changed(),
                             &FamilyMemtable::has_unlogged) ||
         deps_.families.AnyKeyspace(
             [](const Keyspace& keyspace) LISSOM_DB_LOCKED {
               return std::ranges::any_of(keyspace.sealed(),
                                          &Keyspace::Sealed::has_unlogged);
             });
}

absl::Status MemtableSealer::SealMemtables(const Keyspaces& sealing, bool more,
                                           const WaitLimit& wait_limit) {
  try {
    return TrySealMemtables(sealing, more, wait_limit);
  } catch (...) {
    // The WAL and the memtables may not match any more, so no write may follow.
    return deps_.LatchIfFailed(StatusOfException());
  }
}

absl::Status MemtableSealer::SealToFreeSpace(const WaitLimit& wait_limit) {
  {
    MutexLock lock(deps_.mu);
    if (deps_.state.closing() || !deps_.flushes.queue().empty())
      return absl::OkStatus();
  }
  const Keyspaces changed = ChangedKeyspaces();
  if (changed.empty() && deps_.writes.wal_bytes() < kMinLogBytesToFree) {
    return absl::OkStatus();
  }
  return SealMemtables(changed, /*more=*/false, wait_limit);
}

absl::Status MemtableSealer::TrySealMemtables(Keyspaces sealing, bool more,
                                              const WaitLimit& wait_limit) {
  // A seal without changes would take no other memtable with it.
  SortById(&sealing);
  const bool has_changes = std::ranges::any_of(
      memtables_.changed(), [&](const FamilyMemtable& active) {
        return HasFamily(sealing, active.family);
      });
  const bool reuses_log = has_changes && MayReuseLog();
  if (!reuses_log && wait_limit.no_slowdown &&
      deps_.options.strict_no_slowdown && !RequestNextLog()) {
    return StalledError(StallCause::kManifest);
  }
  // NextLog waits, too. But then a sequence may have been used up, and the log
  // job does not create the log any more.
  if (!reuses_log && !deps_.logs.has_next()) {
    LISSOM_RETURN_IF_ERROR(
        deps_.state.WaitForManifest(deps_.writes, wait_limit));
    LISSOM_RETURN_IF_ERROR(deps_.writes.latched());
  }
  FlushQueue& queue = deps_.flushes.queue();
  uint64_t oldest_allowed = 0;
  {
    MutexLock lock(deps_.mu);
    oldest_allowed = queue.OldestLogAllowed();
  }
  // Each seal begins a log, however short the last one is. So a limit for the
  // bytes of the logs does not limit their number.
  AddChanged(&sealing, [oldest_allowed](const FamilyMemtable& active) {
    return active.memtable->log_number() < oldest_allowed;
  });
  // Changes that no log has are lost in a crash, unless they are in a table. If
  // a batch made such changes in several families, either all or none of them
  // may be lost. So their memtables are sealed, flushed and installed together.
  const bool seals_unlogged = std::ranges::any_of(
      memtables_.changed(), [&](const FamilyMemtable& active) {
        return active.has_unlogged && HasFamily(sealing, active.family);
      });
  if (seals_unlogged)
    AddChanged(&sealing, std::mem_fn(&FamilyMemtable::has_unlogged));
  // The sequence of a seal says which memtables were sealed together, and which
  // logs they need. So no two seals may have the same one, even if nothing was
  // written between them.
  const bool only_switches = sealing.empty() && !memtables_.changed().empty();
  if (!only_switches) {
    if (deps_.writes.last_sequence() == last_seal_) deps_.writes.TakeSequence();
    last_seal_ = deps_.writes.last_sequence();
  }
  std::unique_ptr<LogWriter> log;
  if (!reuses_log) {
    LISSOM_RETURN_IF_ERROR(deps_.writes.EndLog());
    LISSOM_ASSIGN_OR_RETURN(log, NextLog(wait_limit));
  }
  Switch(sealing, more, only_switches, std::move(log));
  if (!DescriptorAllowance::IsShort() || wait_limit.no_slowdown ||
      wait_limit.deadline != absl::InfiniteDuration()) {
    return absl::OkStatus();
  }
  // Ended logs usually stay open until their flush, so that no write waits for
  // their sync. Now they could use up the descriptors that the flush needs.
  return deps_.LatchIfFailed(
      deps_.writes.SyncEndedLogs(deps_.writes.log_number()));
}

void MemtableSealer::Switch(const Keyspaces& sealing, bool more,
                            bool only_switches,
                            std::unique_ptr<LogWriter> log) {
  FlushQueue& queue = deps_.flushes.queue();
  const SequenceNumber last = deps_.writes.last_sequence();
  const uint64_t number =
      log == nullptr ? deps_.writes.log_number() : log->header().number;
  // Only the default family gets its next memtable before it needs one.
  Ref<Memtable> fresh = memtables_.memtable();
  if (HasFamily(sealing, 0)) fresh = fresh->Successor(number);
  const auto values = deps_.writes.TakeLoggedValues();
  LISSOM_SYNC_POINT("MemtableSealer:BeforeSeal");
  {
    MutexLock lock(deps_.mu);
    // Each change has a sequence number of its own. So a memtable that has an
    // entry for each one of the log shares that log with nothing else.
    const auto has_whole_log =
        [&, ended = queue.newest_log()](const Memtable& memtable) {
          return memtable.log_number() == ended.number &&
                 memtable.entries() == last - ended.after;
        };
    // First, so that the queue has every sealed memtable after an exception.
    if (!only_switches)
      queue.NoteSeal(sealing, {.number = number, .after = last});
    // An empty memtable needs no older WAL.
    if (fresh->empty()) fresh->set_log_number(number);
    for (const FamilyMemtable& active : memtables_.all()) {
      if (!HasFamily(sealing, active.family)) continue;
      deps_.families.KeyspaceOf(active.family)
          ->Seal(last, active.has_unlogged, number,
                 active.family == 0 ? fresh : nullptr,
                 has_whole_log(*active.memtable) ? values : nullptr);
    }
    if (log != nullptr) queue.NoteLog({.number = number, .after = last});
    deps_.owner.OnSealed();
    if (more && log != nullptr) deps_.logs.WantNext(last);
    // The log job comes first: it is short, and the flush is not.
    PokeLogJob();
    deps_.flushes.job().Poke();
  }
  // The last one first: then few of the others have to move.
  for (auto it = sealing.rbegin(); it != sealing.rend(); ++it) {
    memtables_.Forget((*it)->family());
  }
  if (log == nullptr) return memtables_.SwitchTo(std::move(fresh));
  deps_.writes.SwitchTo(std::move(fresh), std::move(log));
}

absl::Status MemtableSealer::WaitForLogJob(const WaitLimit& wait_limit) {
  const auto has_ended = [&]() LISSOM_DB_LOCKED { return !IsCreatingLog(); };
  {
    MutexLock lock(deps_.mu);
    if (has_ended() || deps_.logs.has_next()) return absl::OkStatus();
  }
  return deps_.writes.Stall(StallCause::kManifest, wait_limit, [&] {
    MutexLock lock(deps_.mu);
    return deps_.state.AwaitUntil(wait_limit.deadline, has_ended);
  });
}

absl::StatusOr<std::unique_ptr<LogWriter>> MemtableSealer::NextLog(
    const WaitLimit& wait_limit) {
  // If the job has not begun, it leaves the log to us.
  deps_.logs.CancelNext();
  LISSOM_RETURN_IF_ERROR(WaitForLogJob(wait_limit));
  absl::StatusOr<std::unique_ptr<LogWriter>> log = deps_.logs.TakeNext();
  if (*log != nullptr) return log;
  LISSOM_SYNC_POINT("MemtableSealer:BeforeOwnLog");
  LISSOM_RETURN_IF_ERROR(
      deps_.state.WithManifest(deps_.writes, wait_limit, [&] {
        log = deps_.logs.CreateRegistered(deps_.writes.last_sequence());
        return absl::OkStatus();
      }));
  if (!log.ok()) deps_.writes.Latch(log.status());
  return log;
}

// Creates the log of the memtable after the current one.
void MemtableSealer::RunLogJob() {
  absl::Status status;
  {
    const DbState::Editing editing(deps_.state, StallCause::kManifest);
    status = deps_.logs.CreateNext(deps_.writes.visible());
  }
  if (status.ok()) return;
  deps_.metrics.Add(Counter::kBackgroundErrors);
  deps_.writes.Latch(status);
  MutexLock lock(deps_.mu);
  job_failure_ = CopyForThread(status);
}

FamilyMemtable MemtableSealer::BeginMemtable(uint32_t family) {
  Keyspace* const keyspace = deps_.families.KeyspaceOf(family);
  if (keyspace == nullptr) return {};
  Ref<Memtable> memtable = Memtable::Create(
      keyspace->order(), deps_.writes.log_number(),
      deps_.writes.memtable()->memory(), keyspace->options().memtable_rep,
      keyspace->write_buffer_size(), Arena::Start::kSmall);
  memtable->set_id(deps_.writes.last_sequence());
  {
    MutexLock lock(deps_.mu);
    deps_.flushes.queue().NoteMemtable(family);
    keyspace->Begin(memtable);
  }
  return {.family = family,
          .memtable = std::move(memtable),
          .write_buffer_size = keyspace->write_buffer_size()};
}

}  // namespace lissom
