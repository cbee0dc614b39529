#include "db/control/space_admission.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "db/batch/batch_format.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

// Puts whose sizes differ by less compete as equals.
constexpr uint64_t kSameSizeBytes = uint64_t{64} << 10;

// Returns the column families in which the batch has a put or a merge. Other
// changes may free space.
std::set<uint32_t> FamiliesWithPuts(const WriteBatch& batch) {
  std::set<uint32_t> families;
  AnyEntry(batch.data(), [&](const BatchEntry& entry) {
    if (entry.kind == EntryKind::kPut || entry.kind == EntryKind::kMerge ||
        entry.kind == EntryKind::kPutWithExpiry)
      families.insert(entry.family);
    return false;
  });
  return families;
}

absl::Status Level0Error(const absl::Status& cause) {
  const ErrorKind kind = DetailOf(cause).value_or(ErrorDetail{}).kind;
  return WithDetail(
      absl::ResourceExhaustedError(
          absl::StrCat("level 0 has reached level0_stop_writes_trigger, and "
                       "its tables cannot be compacted. Deletes are accepted. "
                       "Puts fail until this error clears: ",
                       PlainText(cause))),
      {.kind = kind == ErrorKind::kNoSpace ? kind : ErrorKind::kStalled,
       .stall_cause = StallCause::kLevel0Files});
}

}  // namespace

absl::Status SpaceAdmission::AdmitWrite(const WriteBatch* batch, uint64_t bytes,
                                        const WaitLimit& wait_limit,
                                        bool level0_is_full,
                                        DiskAllowance::PendingPut* pending) {
  // Deletes also need a reserve, because they make the logs longer.
  const bool has_space =
      allowance_.Take(bytes) && deps_.reserve.held() >= ReserveWith(bytes);
  if (!level0_is_full && has_space && !deps_.space.IsOverLimit(bytes))
    return absl::OkStatus();
  const auto families =
      batch == nullptr ? std::set<uint32_t>() : FamiliesWithPuts(*batch);
  const DiskAllowance::Write write = {
      .bytes = bytes, .has_put = !families.empty(), .pending = pending};
  if (!write.has_put)
    return has_space ? absl::OkStatus() : AdmitDeletes(write, wait_limit);
  if (!has_space) LISSOM_RETURN_IF_ERROR(AdmitToDisk(write, wait_limit));
  LISSOM_RETURN_IF_ERROR(AdmitUnderLimit(bytes, wait_limit));
  for (const uint32_t family : families) {
    if (level0_is_full)
      LISSOM_RETURN_IF_ERROR(WaitForLevel0(family, wait_limit));
  }
  return absl::OkStatus();
}

absl::Status SpaceAdmission::AdmitDeletes(DiskAllowance::Write write,
                                          const WaitLimit& wait_limit) {
  // The compactions may take long, and this delete may be the cure.
  constexpr absl::Duration kMaxWait = absl::Seconds(1);
  if ((!deps_.space.disk_is_tight() &&
       deps_.reserve.Hold(ReserveWith(write.bytes))) ||
      allowance_.TakeForDeletes(write.bytes)) {
    return absl::OkStatus();
  }
  // The rest of its time is for the queue.
  const absl::Duration now = deps_.options.clock->Monotonic();
  WaitLimit short_wait = wait_limit;
  short_wait.deadline =
      now + std::min((wait_limit.deadline - now) / 2, kMaxWait);
  const absl::Status status = AdmitToDisk(write, short_wait);
  if (status.ok()) return absl::OkStatus();
  write.is_last_resort = true;
  LISSOM_RETURN_IF_ERROR(AdmitToDisk(write, wait_limit));
  if (!absl::IsResourceExhausted(status)) allowance_.AllowFewDeletes();
  return absl::OkStatus();
}

// Small writes may still fit, and keep background work going without an end.
WaitLimit SpaceAdmission::IngestWaitLimit() const {
  return {.deadline = deps_.options.clock->Monotonic() + absl::Seconds(30)};
}

absl::Status SpaceAdmission::AdmitTables(uint64_t bytes,
                                         const Keyspaces& keyspaces) {
  LISSOM_RETURN_IF_ERROR(AdmitToDisk({}, {}));
  if (deps_.space.IsOverLimit(bytes)) {
    if (bytes > deps_.space.limit()) return SpaceLimitError(bytes);
    const absl::Status status = AdmitUnderLimit(bytes, IngestWaitLimit());
    LISSOM_RETURN_IF_ERROR(absl::IsDeadlineExceeded(status) ? CheckLimit(bytes)
                                                            : status);
  }
  for (Keyspace* const keyspace : keyspaces) {
    LISSOM_RETURN_IF_ERROR(WaitForLevel0(keyspace->family(), {}));
  }
  return absl::OkStatus();
}

absl::Status SpaceAdmission::AdmitCopies(
    uint64_t bytes, bool frees_space,
    absl::FunctionRef<absl::Status(OnWritten)> copy) {
  LISSOM_RETURN_IF_ERROR(BeginCopies(bytes, frees_space));
  LISSOM_SYNC_POINT("SpaceAdmission:CopiesAdmitted");
  DiskSpace::Promise promise(deps_.space, bytes, /*borrows=*/false);
  deps_.space.MeasureFree();  // The disk may be tight now.
  absl::Status status = Guarded([&] {
    return copy([&](uint64_t written) {
      MutexLock lock(deps_.mu);
      deps_.compactions.NoteCopied(promise.NoteWritten(written));
    });
  });
  LISSOM_SYNC_POINT("SpaceAdmission:Copied");
  MutexLock lock(deps_.mu);
  deps_.compactions.EndCopy(promise.NoteWritten(bytes));
  return status;
}

// A plan that was picked a moment ago has no promise yet, so a look at
// the disk does not show it.
absl::Status SpaceAdmission::BeginCopies(uint64_t bytes, bool frees_space) {
  const WaitLimit wait_limit = IngestWaitLimit();
  const auto may_begin = [&]() LISSOM_DB_LOCKED {
    return deps_.state.closing() || deps_.compactions.LeavesSpaceForCopy(bytes);
  };
  while (true) {
    absl::Status status = AdmitTablesToDisk(bytes, wait_limit);
    MutexLock lock(deps_.mu);
    if (status.ok() && !may_begin()) {
      if (deps_.state.AwaitUntil(wait_limit.deadline, may_begin)) continue;
      status = WithDetail(absl::ResourceExhaustedError(absl::StrCat(
                              deps_.path,
                              ": compactions or other ingestions need the free "
                              "disk space; try again later")),
                          {.kind = ErrorKind::kNoSpace, .file = deps_.path});
    }
    if (!status.ok() && !frees_space) return status;
    deps_.compactions.BeginCopy(bytes);
    return absl::OkStatus();
  }
}

absl::Status SpaceAdmission::AdmitTablesToDisk(uint64_t bytes,
                                               const WaitLimit& wait_limit) {
  const DiskAllowance::Write write = {.table_bytes = bytes,
                                      .is_ingestion = true};
  // Puts give way to a larger write, so it must not wait without hope.
  uint64_t lacking = allowance_.Measure(write).lacking;
  if (lacking != 0 && lacking <= deps_.space.UsedBytes()) {
    absl::Status status = AdmitToDisk(write, wait_limit);
    if (!absl::IsDeadlineExceeded(status)) return status;
    lacking = allowance_.Measure(write).lacking;
  }
  return lacking == 0 ? absl::OkStatus() : FullDiskError(write, lacking);
}

absl::Status SpaceAdmission::AdmitUnderLimit(uint64_t bytes,
                                             const WaitLimit& wait_limit) {
  if (!deps_.space.IsOverLimit(bytes)) return absl::OkStatus();
  return CountAsWaiting([&] { return WaitUntilUnderLimit(bytes, wait_limit); });
}

absl::Status SpaceAdmission::AdmitToDisk(const DiskAllowance::Write& write,
                                         const WaitLimit& wait_limit) {
  if (writes_waiting_.load(std::memory_order_relaxed) == 0 &&
      allowance_.Measure(write).lacking == 0) {
    return absl::OkStatus();
  }
  Waiters::iterator place;
  {
    MutexLock lock(deps_.mu);
    place = waiters_.emplace(write.size(), false);
  }
  absl::Status status = CountAsWaiting(
      [&] { return WaitUntilDiskHasSpace(write, place, wait_limit); });
  MutexLock lock(deps_.mu);
  waiters_.erase(place);
  if (!status.ok() || !write.has_put) return status;
  for (auto& [bytes, was_overtaken] : waiters_) {
    was_overtaken |= bytes <= write.size() + kSameSizeBytes;
  }
  return status;
}

// While a write waits, compactions run even if they free only little space.
absl::Status SpaceAdmission::CountAsWaiting(
    absl::FunctionRef<absl::Status()> wait) {
  const CompactionManager::Waiter waiter(deps_.compactions);
  writes_waiting_.fetch_add(1, std::memory_order_relaxed);
  absl::Status status = Guarded(wait);
  if (absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status)) {
    MutexLock lock(deps_.mu);
    gave_up_at_ = deps_.cleaner.deletions();
  }
  writes_waiting_.fetch_sub(1, std::memory_order_relaxed);
  return status;
}

bool SpaceAdmission::MayFreeSpace() {
  return !deps_.state.closing() && deps_.writes.latched().ok() &&
         (!deps_.flushes.job().idle() || !deps_.compactions.job().idle() ||
          deps_.compactions.Compacting() || deps_.cleaner.will_try_again());
}

bool SpaceAdmission::FlushMayFreeSpace() {
  return deps_.writes.wal_bytes() >= MemtableSealer::kMinLogBytesToFree ||
         deps_.families.AnyKeyspace(
             [](const Keyspace& keyspace)
                 LISSOM_DB_LOCKED { return !keyspace.active_is_empty(); });
}

absl::Status SpaceAdmission::WaitUntilUnderLimit(uint64_t bytes,
                                                 const WaitLimit& wait_limit) {
  bool includes_expired = false;
  while (deps_.space.IsOverLimit(bytes)) {
    bool may_flush;
    {
      MutexLock lock(deps_.mu);
      const auto over = [&]() LISSOM_DB_LOCKED {
        return !deps_.space.IsOverLimit(bytes) || !MayFreeSpace();
      };
      while (!over()) {
        deps_.flushes.PokeWithCompactions();
        LISSOM_RETURN_IF_ERROR(Stall(StallCause::kSpaceLimit, wait_limit,
                                     absl::InfiniteDuration(), over));
      }
      // In both cases the write queue returns the error.
      if (deps_.state.closing() || !deps_.writes.latched().ok())
        return absl::OkStatus();
      if (!deps_.space.IsOverLimit(bytes)) return absl::OkStatus();
      may_flush = FlushMayFreeSpace();
    }
    if (may_flush) {
      LISSOM_RETURN_IF_ERROR(FlushToFreeSpace(wait_limit));
    } else if (!RetryRemovals()) {
      if (std::exchange(includes_expired, true)) break;
      MutexLock lock(deps_.mu);
      deps_.compactions.IncludeExpiredValues();
    }
  }
  return CheckLimit(bytes);
}

absl::Status SpaceAdmission::CheckLimit(uint64_t bytes) {
  return deps_.space.IsOverLimit(bytes) ? SpaceLimitError(bytes)
                                        : absl::OkStatus();
}

// The error of a put of `bytes` that waiting does not help.
absl::Status SpaceAdmission::SpaceLimitError(uint64_t bytes) {
  const uint64_t limit = deps_.space.limit();
  const uint64_t used = deps_.space.table_bytes() + deps_.writes.wal_bytes();
  // Would the put fit without the files that could not be removed?
  const bool is_stuck =
      used + bytes <= limit + deps_.cleaner.remover().unremoved_bytes();
  return WithDetail(
      absl::ResourceExhaustedError(absl::StrCat(
          "max_space_bytes (", limit, ") is used up: tables and WAL files use ",
          used, " bytes, and compactions can free none of them. ",
          is_stuck ? "Obsolete files cannot be removed: "
                   : "Delete data, close old iterators, resume paused "
                     "compactions, or raise the limit",
          is_stuck ? PlainText(deps_.cleaner.remover().last_error()) : "",
          WhatHoldsSpace())),
      {.kind = ErrorKind::kNoSpace});
}

absl::Status SpaceAdmission::FullDiskError(const DiskAllowance::Write& write,
                                           uint64_t lacking) {
  constexpr SpaceDemand kFewDeletes = {
      .log_bytes = 1024, .has_put = false, .is_last_resort = true};
  return WithDetail(
      absl::ResourceExhaustedError(absl::StrCat(
          deps_.path,
          write.is_ingestion
              ? ": the disk is too full for these files. They are accepted "
                "when "
          : FitOf(deps_.space.sizes(), kFewDeletes).lacking == 0 &&
                  write.has_put
              ? ": the disk is full. Deletes are accepted. Puts are accepted "
                "again when "
              : ": the disk is full, and deletes have used up their part of "
                "the reserve. This write is accepted when ",
          lacking, " more bytes are free", WhatHoldsSpace(),
          ". Checkpoints on this disk also keep replaced files")),
      {.kind = ErrorKind::kNoSpace, .file = deps_.path});
}

// Returns sentences for the end of an error.
std::string SpaceAdmission::WhatHoldsSpace() {
  uint64_t for_snapshots = 0;
  uint64_t largest = 0;
  bool is_paused = false;
  MutexLock lock(deps_.mu);
  deps_.families.ForEach([&](const auto& family) LISSOM_DB_LOCKED {
    is_paused |= family->keyspace().current_options().disable_auto_compactions;
    const std::shared_ptr<const Version> version = family->keyspace().version();
    for (int n = 0; n < Version::kLevels; ++n) {
      for (const auto& table : version->level(n)) {
        for_snapshots += table->meta().old_version_bytes;
        largest = std::max(largest, table->meta().size);
      }
    }
  });
  std::string text =
      absl::StrCat(". Tables and blob files use ", deps_.space.table_bytes(),
                   " bytes, and WAL files ", deps_.writes.wal_bytes());
  if (const uint64_t bytes = deps_.space.obsolete_bytes(); bytes > 0) {
    absl::StrAppend(&text, ". Iterators hold ", bytes,
                    " bytes of replaced files");
  }
  if (for_snapshots > 0) {
    absl::StrAppend(&text, ". Snapshots and transactions hold ", for_snapshots,
                    " bytes of replaced values, before compression");
  }
  if (largest > deps_.compactions.SpaceForCompactions().max_budget) {
    absl::StrAppend(&text, ". One table has ", largest,
                    " bytes, and compacting it needs that much free space");
  }
  if (is_paused) text += ". Compactions are paused";
  const absl::Status failure = deps_.compactions.LastError();
  if (!failure.ok())
    text += ". The last compaction failed: " + PlainText(failure);
  return text;
}

// Waits until flushes and compactions have freed enough, or until they can free
// nothing more.
absl::Status SpaceAdmission::WaitUntilDiskHasSpace(
    const DiskAllowance::Write& write, Waiters::iterator place,
    const WaitLimit& wait_limit) {
  // Other writes may take the space that an attempt has freed.
  constexpr int kMaxAttempts = 4;
  for (int attempts = 0;;) {
    // The write waits until this number changes, not until there is another
    // version: a pointer to the old version would keep the files of its tables.
    uint64_t deletions;
    bool is_busy;
    bool may_flush;
    bool found_disk_full;
    bool gives_way;  // Small puts would take all space from a large one.
    {
      MutexLock lock(deps_.mu);
      // In both cases the write queue returns the error.
      if (deps_.state.closing() || !deps_.writes.latched().ok())
        return absl::OkStatus();
      deletions = deps_.cleaner.deletions();
      is_busy = MayFreeSpace();
      gives_way = is_busy && write.has_put && deps_.space.disk_is_tight() &&
                  waiters_.rbegin()->first > write.size() + kSameSizeBytes;
      if (std::exchange(place->second, false)) attempts = 0;
      may_flush = FlushMayFreeSpace();
      found_disk_full =
          absl::IsResourceExhausted(deps_.compactions.LastError());
    }
    // This comes after the look at the jobs: if one has ended since then, the
    // space that it has freed counts here.
    const DiskAllowance::Fit fit = gives_way ? DiskAllowance::Fit{.lacking = 1}
                                             : allowance_.Measure(write);
    if (fit.lacking == 0) return absl::OkStatus();
    if (is_busy || (wait_limit.no_slowdown && deps_.writes.queue().stopped())) {
      // Look again after this time: other programs may have freed space.
      const absl::Duration until =
          deps_.options.clock->Monotonic() + absl::Seconds(1);
      const auto has_changed = [&]() LISSOM_DB_LOCKED {
        return deps_.cleaner.deletions() != deletions || !MayFreeSpace();
      };
      MutexLock lock(deps_.mu);
      deps_.flushes.PokeWithCompactions();
      LISSOM_RETURN_IF_ERROR(
          Stall(StallCause::kSpaceLimit, wait_limit, until, has_changed));
      continue;
    }
    const bool may_compact = found_disk_full && fit.step_fits;
    if (!fit.fits_alone &&
        attempts++ >= (may_flush || may_compact ? kMaxAttempts : 1))
      return FullDiskError(write, fit.lacking);
    RetryRemovals();
    LISSOM_RETURN_IF_ERROR(FlushToFreeSpace(wait_limit));
    MutexLock lock(deps_.mu);
    if (attempts == 1) deps_.compactions.IncludeExpiredValues();
    if (may_compact) deps_.compactions.NoteSpace();
  }
}

absl::Status SpaceAdmission::Stall(StallCause cause,
                                   const WaitLimit& wait_limit,
                                   absl::Duration until,
                                   absl::FunctionRef<bool()> done) {
  if (wait_limit.no_slowdown) return StalledError(cause);
  const absl::Duration start = deps_.options.clock->Monotonic();
  if (start >= wait_limit.deadline) return StallTimeoutError(cause);
  deps_.state.AwaitUntil(std::min(wait_limit.deadline, until), done);
  deps_.metrics.AddStall(cause, deps_.options.clock->Monotonic() - start);
  return absl::OkStatus();
}

// Waits for level 0 only after a compaction has failed. As long as compactions
// succeed, Backpressure waits for it.
absl::Status SpaceAdmission::WaitForLevel0(uint32_t id,
                                           const WaitLimit& wait_limit) {
  // A put waits only if the next attempt is due within this time.
  constexpr absl::Duration kMaxWait = absl::Seconds(2);
  std::shared_ptr<Family> family;  // It must outlive the lock.
  MutexLock lock(deps_.mu);
  family = deps_.families.FindShared(id);
  if (family == nullptr) return absl::OkStatus();  // It was dropped.
  Keyspace& keyspace = family->keyspace();
  const CompactionScheduler& compactions = keyspace.compactions();
  const uint64_t failures = compactions.failures();
  const auto has_failed = [&] { return compactions.failures() != failures; };
  const auto over = [&]() LISSOM_DB_LOCKED {
    return deps_.state.closing() || !deps_.writes.latched().ok() ||
           compactions.error().ok() ||
           !keyspace.Level0IsFull(*keyspace.version());
  };
  const auto is_compacting = [&]() LISSOM_DB_LOCKED {
    return deps_.compactions.Compacting(keyspace,
                                        deps_.compactions.CurrentConditions());
  };
  while (!over()) {
    const absl::Duration now = deps_.options.clock->Monotonic();
    const bool compacting = is_compacting();
    absl::Duration until = absl::InfiniteDuration();
    if (!compacting) {
      until = compactions.RetryAt().value_or(now);
      // Damaged tables prevent the compaction. Soon newer ones are merged
      // instead.
      if (until <= now) break;
    }
    const absl::Status& cause = compactions.error();
    if (has_failed() || (!compacting && (absl::IsResourceExhausted(cause) ||
                                         until > now + kMaxWait))) {
      return Level0Error(cause);
    }
    deps_.compactions.job().Poke();  // Without timers nothing else starts it.
    LISSOM_RETURN_IF_ERROR(Stall(
        StallCause::kLevel0Files, wait_limit, until, [&]() LISSOM_DB_LOCKED {
          return over() || has_failed() || (compacting && !is_compacting());
        }));
  }
  return absl::OkStatus();
}

// Flushes the memtables to free space: their entries may need less space in a
// table than in the log, and deletes free space when they are compacted. While
// puts are refused, no memtable becomes full, so no write would start the
// flush. Returns an error if the put cannot wait until it is the leader.
absl::Status SpaceAdmission::FlushToFreeSpace(const WaitLimit& wait_limit) {
  {
    MutexLock lock(deps_.mu);
    if (deps_.state.closing() || !deps_.flushes.queue().empty())
      return absl::OkStatus();
  }
  const absl::Status status = deps_.writes.RunIfWritable(
      [&] { return deps_.sealer.SealToFreeSpace(wait_limit); }, wait_limit);
  // If sealing has failed, the write queue returns the error.
  return absl::IsFailedPrecondition(deps_.writes.latched()) ? absl::OkStatus()
                                                            : status;
}

// A put would be refused. Perhaps the files that could not be removed can be
// removed now. True: some of them were.
bool SpaceAdmission::RetryRemovals() {
  // Logs that are kept only for readers of changes go first.
  if (deps_.cleaner.remover().RemoveKeptLogs()) {
    deps_.cleaner.DeleteObsoleteFiles();
    return true;
  }
  const uint64_t before = deps_.cleaner.remover().unremoved_bytes();
  if (before == 0) {
    // Another thread may have removed them, and not counted the space yet.
    MutexLock lock(deps_.mu);
    deps_.cleaner.CountSpace();
    return false;
  }
  deps_.cleaner.DeleteObsoleteFiles();
  return deps_.cleaner.remover().unremoved_bytes() < before;
}

}  // namespace lissom
