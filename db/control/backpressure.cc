#include "db/control/backpressure.h"

#include <algorithm>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/container/inlined_vector.h"
#include "absl/strings/str_cat.h"
#include "db/batch/batch_format.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/threads/pool_executor.h"

namespace lissom {
namespace {

using FamilyShares = absl::InlinedVector<FamilyShare, 4>;

// Returns the share of each column family that the valid request changes.
// Unless `notes_puts` is true, puts count as deletes.
FamilyShares SharesOf(const WriteRequest& request, bool notes_puts) {
  constexpr size_t kEntryBytes = 32;  // About what a memtable adds to each.
  if (!request.large_value.empty()) {
    return {
        {KeyBeforeValue(request.batch).family, request.bytes(), notes_puts}};
  }
  FamilyShares shares;
  AnyEntry(request.batch, [&](const BatchEntry& entry) {
    if (entry.kind == EntryKind::kLogData) return false;
    auto share = std::ranges::lower_bound(shares, entry.family, {},
                                          &FamilyShare::family);
    if (share == shares.end() || share->family != entry.family) {
      share = shares.insert(share, {.family = entry.family});
    }
    share->bytes += entry.key.size() + entry.value.size() + kEntryBytes;
    share->has_put |= notes_puts && (entry.kind == EntryKind::kPut ||
                                     entry.kind == EntryKind::kMerge ||
                                     entry.kind == EntryKind::kPutWithExpiry);
    return false;
  });
  if (shares.empty()) return {{.bytes = request.bytes()}};
  if (shares.size() == 1) shares[0].bytes += request.range_tree_bytes;
  return shares;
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

// Why a write cannot continue, and the work that would change that.
struct Backpressure::Obstacle {
  enum class Work {
    kJobs,     // Flushes, compactions or file removals that run or are due.
    kFlush,    // A flush that the write has to start.
    kAttempt,  // A flush, and the removal of expired values and kept WALs.
    kNone,     // Nothing would help, so the write fails with `error`.
  };

  StallCause cause = StallCause::kMemtables;
  // The column family that is the cause. Null: it is not a single one.
  const Keyspace* keyspace = nullptr;
  Work work = Work::kJobs;
  // The write must look again at this time, even if no job has ended.
  absl::Duration until = absl::InfiniteDuration();
  // If the job is the retry of a compaction: CompactionScheduler::failures.
  uint64_t failures = 0;
  absl::Status error = absl::OkStatus();
};

// What could free space at one moment.
struct Backpressure::SpaceWork {
  bool jobs_run = false;  // Or they are due.
  bool may_flush = false;
  bool has_kept_wals = false;  // For change feeds.
  bool compaction_lacked_space = false;
  uint64_t deletions = 0;  // As in FileCleaner. Each job increases it.
};

// What a write needs, and what has happened since it began to wait.
struct Backpressure::Write {
  WaitLimit wait_limit = {};
  FamilyShares shares = {};
  uint64_t bytes_under_limit = 0;  // Of max_space_bytes.
  // Null, unless the disk has yet to be found to have space for this.
  const DiskAllowance::Write* disk = nullptr;
  absl::Duration gives_up_at = absl::InfiniteDuration();  // Only for space.
  // Null, unless this is the leader. It needs room to seal these memtables, and
  // perhaps memory for a write.
  const Keyspaces* sealing = nullptr;
  bool needs_memory = false;

  Obstacle obstacle = {};       // The last one.
  DiskAllowance::Fit fit = {};  // The last measurement of the disk.
  SpaceWork before_fit = {};    // The state just before that measurement.
  int attempts = 0;             // To free space. Other writes may reset it.
  bool is_stopped = false;      // It has slept since the cause last changed.
  bool waits_for_space = false;
  bool is_overdue = false;  // `gives_up_at` has passed.
};

// --- Why a write must wait --------------------------------------------------

std::optional<Backpressure::Obstacle> Backpressure::FirstObstacle(
    const Write& write) {
  if (const Keyspaces* const sealing = write.sealing) {
    const size_t large = sealing->empty() ? write.wait_limit.large_bytes : 0;
    if ((write.needs_memory && budget_.FlushesHoldTooMuch(large)) ||
        (!sealing->empty() && !budget_.MaySeal(*sealing))) {
      return Obstacle{StallCause::kMemtables,
                      sealing->size() == 1 ? sealing->front() : nullptr};
    }
  }
  if (auto obstacle = LackOfSpace(write)) return obstacle;
  for (const FamilyShare& share : write.shares) {
    Keyspace* const keyspace = deps_.families.KeyspaceOf(share.family);
    if (keyspace == nullptr) continue;  // The queue will reject the write.
    if (share.has_put) {
      if (auto obstacle = FailedLevel0(write, *keyspace)) return obstacle;
    }
    if (share.bytes != 0 && budget_.IsStopped(*keyspace)) {
      return Obstacle{StallCause::kMemtables, keyspace};
    }
    if (auto obstacle = Backlog(*keyspace)) return obstacle;
  }
  return std::nullopt;
}

// The write waits while jobs may free space. Then it makes attempts to free
// space itself, and at last it fails. Under max_space_bytes it first flushes as
// long as there is something to flush, because that usually is enough.
std::optional<Backpressure::Obstacle> Backpressure::LackOfSpace(
    const Write& write) {
  // Other writes may take the space that an attempt has freed.
  constexpr int kMaxAttempts = 4;
  const bool on_disk = write.disk != nullptr;
  if (!on_disk && (write.bytes_under_limit == 0 ||
                   !deps_.space.IsOverLimit(write.bytes_under_limit))) {
    return std::nullopt;
  }
  const SpaceWork can = on_disk ? write.before_fit : CurrentSpaceWork();
  const bool may_repeat = can.may_flush || can.has_kept_wals ||
                          (can.compaction_lacked_space && write.fit.step_fits);
  // Puts give way to a large ingestion, so it must not wait without hope.
  const bool has_hope =
      !write.is_overdue && !(on_disk && write.disk->is_ingestion &&
                             write.fit.lacking > deps_.space.UsedBytes());
  Obstacle obstacle{.cause = StallCause::kSpaceLimit};
  if (has_hope && can.jobs_run) {
    obstacle.until = write.gives_up_at;
    if (on_disk) {  // Other programs may free space, too.
      obstacle.until = std::min(
          obstacle.until, deps_.options.clock->Monotonic() + absl::Seconds(1));
    }
  } else if (has_hope && !on_disk && can.may_flush) {
    obstacle.work = Obstacle::Work::kFlush;
  } else if (has_hope && (write.fit.fits_alone ||
                          write.attempts < (may_repeat ? kMaxAttempts : 1))) {
    obstacle.work = Obstacle::Work::kAttempt;
  } else {
    obstacle.work = Obstacle::Work::kNone;
    obstacle.error =
        on_disk ? allowance_.FullDiskError(*write.disk, write.fit.lacking)
                : allowance_.LimitError(write.bytes_under_limit);
  }
  return obstacle;
}

Backpressure::SpaceWork Backpressure::CurrentSpaceWork() {
  const auto has_changes = [](const Keyspace& keyspace) LISSOM_DB_LOCKED {
    return !keyspace.active_is_empty();
  };
  SpaceWork can{.deletions = deps_.cleaner.deletions()};
  can.jobs_run =
      !deps_.flushes.job().idle() || !deps_.compactions.job().idle() ||
      deps_.compactions.Compacting() || deps_.cleaner.will_try_again();
  if (can.jobs_run) return can;  // The rest matters only afterwards.
  can.may_flush =
      deps_.writes.wal_bytes() >= MemtableSealer::kMinLogBytesToFree ||
      deps_.families.AnyKeyspace(has_changes);
  can.has_kept_wals = deps_.logs.kept().bytes() > 0;
  can.compaction_lacked_space =
      absl::IsResourceExhausted(deps_.compactions.LastError());
  return can;
}

// Without this obstacle, level 0 would grow without a limit while no compaction
// is due. A put waits for one retry, if that comes soon and may succeed.
std::optional<Backpressure::Obstacle> Backpressure::FailedLevel0(
    const Write& write, Keyspace& keyspace) {
  constexpr absl::Duration kMaxWait = absl::Seconds(2);
  const CompactionScheduler& compactions = keyspace.compactions();
  const absl::Status& failure = compactions.error();
  if (failure.ok() || !keyspace.Level0IsFull(*keyspace.version()))
    return std::nullopt;
  Obstacle obstacle{.cause = StallCause::kLevel0Files,
                    .keyspace = &keyspace,
                    .failures = compactions.failures()};
  // Has the retry failed for which the write has waited?
  const Obstacle& last = write.obstacle;
  bool gives_up = last.keyspace == &keyspace && last.failures != 0 &&
                  last.failures != obstacle.failures;
  const auto conditions = deps_.compactions.CurrentConditions();
  if (!deps_.compactions.Compacting(keyspace, conditions)) {
    obstacle.until = compactions.RetryAt().value_or(conditions.now);
    // Corrupt tables prevent the compaction. Soon newer ones are merged
    // instead.
    if (obstacle.until <= conditions.now) return std::nullopt;
    gives_up = gives_up || absl::IsResourceExhausted(failure) ||
               obstacle.until > conditions.now + kMaxWait;
  }
  if (gives_up) {
    obstacle.work = Obstacle::Work::kNone;
    obstacle.error = Level0Error(failure);
  }
  return obstacle;
}

// Level 0 or the pending compaction bytes have reached their limit, and a
// compaction runs or is due.
std::optional<Backpressure::Obstacle> Backpressure::Backlog(
    Keyspace& keyspace) {
  const std::optional<StallCause> limit =
      keyspace.LimitReached(*keyspace.version());
  if (!limit.has_value()) return std::nullopt;
  keyspace.throttle().answered_at = 0;  // A cached answer could cause a hang.
  if (!slowdown_.WaitsForCompactions(keyspace)) return std::nullopt;
  return Obstacle{*limit, &keyspace};
}

// --- How it waits -----------------------------------------------------------

absl::Status Backpressure::Await(Write write) {
  const absl::Cleanup end = [&]() LISSOM_DB_LOCKED {
    EndStop(write);
    SetWaitsForSpace(write, false);
  };
  while (true) {
    if (write.disk != nullptr) MeasureDisk(write);
    std::optional<Obstacle> obstacle = FirstObstacle(write);
    if (!obstacle.has_value()) return absl::OkStatus();
    if (deps_.state.closing()) return ClosedError();
    LISSOM_RETURN_IF_ERROR(deps_.writes.latched());
    if (obstacle->work == Obstacle::Work::kNone) return obstacle->error;
    // This makes more compactions due, which may change the obstacle.
    if (SetWaitsForSpace(write, obstacle->cause == StallCause::kSpaceLimit))
      continue;
    if (obstacle->cause != write.obstacle.cause) EndStop(write);
    write.obstacle = *std::move(obstacle);
    absl::Status status = write.obstacle.work == Obstacle::Work::kJobs
                              ? AwaitJobs(write)
                              : FreeSpace(write);
    if (write.waits_for_space &&
        (absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status))) {
      gave_up_at_ = deps_.cleaner.deletions();
    }
    LISSOM_RETURN_IF_ERROR(status);
    write.is_overdue = deps_.options.clock->Monotonic() >= write.gives_up_at;
  }
}

// Sleeps until the obstacle may have changed. This is the write stall that the
// listeners and the metrics see.
absl::Status Backpressure::AwaitJobs(Write& write) {
  const Obstacle& obstacle = write.obstacle;
  const WaitLimit& wait_limit = write.wait_limit;
  // Even if this write does not wait, because its next try should succeed.
  deps_.flushes.PokeWithCompactions();
  if (wait_limit.no_slowdown) return StalledError(obstacle.cause);
  const absl::Duration start = deps_.options.clock->Monotonic();
  if (start >= wait_limit.deadline) return StallTimeoutError(obstacle.cause);
  const auto has_changed = [&]() LISSOM_DB_LOCKED {
    if (deps_.state.closing() || !deps_.writes.latched().ok()) return true;
    if (write.disk != nullptr) {  // It cannot be measured under the mutex.
      const SpaceWork can = CurrentSpaceWork();
      return !can.jobs_run || can.deletions != write.before_fit.deletions;
    }
    const std::optional<Obstacle> now = FirstObstacle(write);
    return !now.has_value() || now->cause != obstacle.cause ||
           now->work != obstacle.work || now->until != obstacle.until ||
           now->failures != obstacle.failures;
  };
  if (write.sealing != nullptr) deps_.writes.queue().NoteStall(obstacle.cause);
  if (!std::exchange(write.is_stopped, true) && stopped_writes_++ == 0)
    NoteCondition(StallCondition::kStopped, obstacle);
  deps_.state.AwaitUntil(std::min(wait_limit.deadline, obstacle.until),
                         has_changed);
  CountStall(obstacle.cause, start);
  return deps_.state.closing() ? ClosedError() : absl::OkStatus();
}

void Backpressure::EndStop(Write& write) {
  if (!std::exchange(write.is_stopped, false)) return;
  if (write.sealing != nullptr) deps_.writes.queue().EndStall();
  if (--stopped_writes_ == 0) NoteCondition(StallCondition::kNormal, {});
}

// A flush frees space because entries may need less of it in a table than in
// the WAL, and because deletes free space when they are compacted. While puts
// are rejected, no memtable becomes full, so nothing else would start it.
absl::Status Backpressure::FreeSpace(Write& write) {
  const bool is_attempt = write.obstacle.work == Obstacle::Work::kAttempt;
  if (is_attempt && !write.fit.fits_alone) ++write.attempts;
  const bool flushes =
      deps_.flushes.queue().empty() && (!is_attempt || write.disk != nullptr);
  absl::Status status;
  {
    MutexUnlock unlock(deps_.mu);
    FileRemover& remover = deps_.cleaner.remover();
    if (is_attempt &&
        (remover.RemoveKeptLogs() || remover.unremoved_bytes() > 0))
      deps_.cleaner.DeleteObsoleteFiles();
    if (flushes) {
      status = deps_.writes.RunIfWritable(
          [&] { return deps_.sealer.SealToFreeSpace(write.wait_limit); },
          write.wait_limit);
    }
  }
  // If the seal has failed, the write gets the error of the error state.
  if (!status.ok() && deps_.writes.latched().ok()) return status;
  // Another thread may have removed files, and not counted the space yet.
  deps_.cleaner.CountSpace();
  if (is_attempt && write.attempts == 1)
    deps_.compactions.IncludeExpiredValues();
  if (write.before_fit.compaction_lacked_space && write.fit.step_fits)
    deps_.compactions.NoteSpace();
  return absl::OkStatus();
}

// Clears `write.disk` if the write fits.
void Backpressure::MeasureDisk(Write& write) {
  // Puts whose sizes differ by less compete as equals.
  constexpr uint64_t kSameSizeBytes = uint64_t{64} << 10;
  const DiskAllowance::Write& disk = *write.disk;
  const auto is_larger = [&](const Write* other) {
    return other->disk != nullptr &&
           other->disk->size() > disk.size() + kSameSizeBytes;
  };
  // The jobs come first: if one ends afterwards, the space that it has freed is
  // measured, or the write does not sleep.
  if (!space_waiters_.empty()) {
    write.before_fit = CurrentSpaceWork();
    // An attempt would have to wait for the leader.
    write.before_fit.jobs_run |=
        write.wait_limit.no_slowdown && deps_.writes.queue().stopped();
  }
  // Small puts give way, or they would take all space from a large write.
  if (write.before_fit.jobs_run && disk.has_put && !disk.is_ingestion &&
      !write.is_overdue && deps_.space.disk_is_tight() &&
      std::ranges::any_of(space_waiters_, is_larger)) {
    write.fit = {.lacking = 1};
    return;
  }
  {
    MutexUnlock unlock(deps_.mu);
    write.fit = allowance_.Measure(disk);
  }
  if (write.fit.lacking != 0) return;
  // Attempts to free space still succeed, so writes that are no larger than
  // this put begin to count theirs again.
  for (Write* const other : space_waiters_) {
    if (disk.has_put && other->disk != nullptr && !is_larger(other))
      other->attempts = 0;
  }
  write.disk = nullptr;
  write.fit = {};
}

// While a write waits, compactions run even if they free only little space.
bool Backpressure::SetWaitsForSpace(Write& write, bool waits) {
  if (write.waits_for_space == waits) return false;
  if (waits) {
    space_waiters_.push_back(&write);
    deps_.compactions.AddWaiter();
  } else {
    std::erase(space_waiters_, &write);
    deps_.compactions.RemoveWaiter();
  }
  write.waits_for_space = waits;
  return true;
}

// --- Before the write queue -------------------------------------------------

absl::Status Backpressure::Admit(const WriteOptions& options,
                                 const WriteRequest& request,
                                 DiskAllowance::PendingPut* pending) {
  const WaitLimit& wait_limit = request.wait_limit;
  const uint64_t bytes = request.bytes();
  const bool low_pri = options.low_pri && !options.no_slowdown;
  const auto is_throttled = [&] {
    return low_pri || deps_.state.throttle().active();
  };
  // Deletes also need a reserve, because they make the WALs longer.
  const bool fits =
      allowance_.Take(bytes) && deps_.reserve.held() >= ReserveWith(bytes);
  if (fits && !is_throttled() && !level0_is_full() &&
      !deps_.space.IsOverLimit(bytes)) {
    return absl::OkStatus();
  }
  FamilyShares shares = SharesOf(request, !options.frees_space);
  const bool has_put = std::ranges::any_of(shares, &FamilyShare::has_put);
  const DiskAllowance::Write disk = {
      .bytes = bytes, .has_put = has_put, .pending = pending};
  if (!has_put) {
    if (!fits) LISSOM_RETURN_IF_ERROR(AdmitDeletes(disk, wait_limit));
    if (!is_throttled()) return absl::OkStatus();
  }
  MutexLock lock(deps_.mu);
  LISSOM_RETURN_IF_ERROR(Await({.wait_limit = wait_limit,
                                .shares = shares,
                                .bytes_under_limit = has_put ? bytes : 0,
                                .disk = has_put && !fits ? &disk : nullptr}));
  // In the error state, the queue rejects the write.
  if (!is_throttled() || !deps_.writes.latched().ok()) return absl::OkStatus();
  absl::Duration now = deps_.options.clock->Monotonic();
  // The other half of a timeout is for the queue.
  const absl::Duration end = now + (wait_limit.deadline - now) / 2;
  const auto is_ended = [&]() LISSOM_DB_LOCKED {
    return deps_.state.closing() || !deps_.writes.latched().ok();
  };
  do {
    LISSOM_ASSIGN_OR_RETURN(
        const Slowdown::Delay delay,
        slowdown_.Charge(shares, low_pri, wait_limit.no_slowdown, now));
    if (wait_limit.no_slowdown || now >= end) break;
    shares.assign(delay.unpaid.begin(), delay.unpaid.end());
    if (delay.time <= absl::ZeroDuration()) continue;
    deps_.state.PauseUntil(
        std::min(now + delay.time, end), [&]() LISSOM_DB_LOCKED {
          return is_ended() || slowdown_.IsOver(delay, low_pri, now);
        });
    CountStall(delay.cause, now);
    now = deps_.options.clock->Monotonic();
  } while (!shares.empty() && !is_ended());
  return absl::OkStatus();
}

// Deletes wait like puts before they fill the disk, but only briefly. They fail
// only if they would take what the next Open needs.
absl::Status Backpressure::AdmitDeletes(DiskAllowance::Write deletes,
                                        const WaitLimit& wait_limit) {
  // The compactions may take long, and this delete may be the cure.
  constexpr absl::Duration kMaxWait = absl::Seconds(1);
  if ((!deps_.space.disk_is_tight() &&
       deps_.reserve.Hold(ReserveWith(deletes.bytes))) ||
      allowance_.TakeForDeletes(deletes.bytes)) {
    return absl::OkStatus();
  }
  // The rest of its time is for the queue.
  const absl::Duration now = deps_.options.clock->Monotonic();
  WaitLimit short_wait = wait_limit;
  short_wait.deadline =
      now + std::min((wait_limit.deadline - now) / 2, kMaxWait);
  const auto await = [&](const WaitLimit& limit) {
    MutexLock lock(deps_.mu);
    return Await({.wait_limit = limit, .disk = &deletes});
  };
  const absl::Status status = Guarded([&] { return await(short_wait); });
  if (status.ok()) return absl::OkStatus();
  deletes.is_last_resort = true;
  LISSOM_RETURN_IF_ERROR(await(wait_limit));
  if (!absl::IsResourceExhausted(status)) allowance_.AllowFewDeletes();
  return absl::OkStatus();
}

absl::Status Backpressure::AwaitRoom(const WriteRequest& request) {
  Write write{request.wait_limit, SharesOf(request, /*notes_puts=*/false)};
  MutexLock lock(deps_.mu);
  return Await(std::move(write));
}

absl::Status Backpressure::AdmitTables(uint64_t bytes,
                                       const Keyspaces& keyspaces) {
  const uint64_t limit = deps_.space.limit();
  if (limit != 0 && bytes > limit) LISSOM_RETURN_IF_ERROR(CheckLimit(bytes));
  const DiskAllowance::Write any_put;  // AdmitCopies is for the files.
  Write write{
      .bytes_under_limit = bytes,
      .disk = bytes != 0 ? &any_put : nullptr,
      .gives_up_at = deps_.options.clock->Monotonic() + kMaxIngestionWait};
  for (const Keyspace* const keyspace : keyspaces) {
    write.shares.push_back(
        {.family = keyspace->family(), .has_put = bytes != 0});
  }
  MutexLock lock(deps_.mu);
  return Await(std::move(write));
}

absl::Status Backpressure::AdmitCopies(uint64_t bytes,
                                       absl::Duration gives_up_at) {
  const DiskAllowance::Write copies = {.table_bytes = bytes,
                                       .is_ingestion = true};
  MutexLock lock(deps_.mu);
  return Await({.disk = &copies, .gives_up_at = gives_up_at});
}

absl::Status Backpressure::CheckLimit(uint64_t bytes) {
  if (!deps_.space.IsOverLimit(bytes)) return absl::OkStatus();
  MutexLock lock(deps_.mu);
  return allowance_.LimitError(bytes);
}

// --- As the leader of the write queue ---------------------------------------

absl::Status Backpressure::MakeRoom(const WaitLimit& wait_limit,
                                    const WriteRequest* request) {
  const bool is_large = wait_limit.large_bytes != 0;
  // The writes to a family whose full memtable cannot be sealed now wait
  // outside the queue. A large batch keeps its place, because there smaller
  // writes would always take the room that it waits for.
  if (request != nullptr && !is_large) {
    const FamilyShares shares = SharesOf(*request, /*notes_puts=*/false);
    MutexLock lock(deps_.mu);
    for (const FamilyShare& share : shares) {
      Keyspace* const keyspace = deps_.families.KeyspaceOf(share.family);
      if (keyspace == nullptr || !budget_.IsStopped(*keyspace)) continue;
      budget_.NoteStopped();
      return request->SendBack();
    }
  }
  const Keyspaces due = budget_.TakeDue(request);
  LISSOM_RETURN_IF_ERROR(WaitAndSeal(due, wait_limit));
  // The memtable that was just sealed may be large, too.
  return is_large && !due.empty() ? WaitAndSeal(/*sealing=*/{}, wait_limit)
                                  : absl::OkStatus();
}

void Backpressure::MakeRoomAfterLargeWrite(const WriteRequest& request) {
  // It waits for the same flushes as another batch of this size would.
  WaitLimit wait_limit = request.wait_limit;
  wait_limit.large_bytes = request.memtable_bytes();
  const auto flush = [&]() -> absl::Status {
    while (true) {
      const Keyspaces largest = budget_.TakeExcess();
      if (largest.empty()) return absl::OkStatus();
      LISSOM_RETURN_IF_ERROR(WaitAndSeal(largest, wait_limit));
      LISSOM_RETURN_IF_ERROR(WaitAndSeal(/*sealing=*/{}, wait_limit));
    }
  };
  // The write has succeeded. An error that lasts fails the next one.
  Quietly([&] { deps_.writes.RunExclusive(flush, wait_limit).IgnoreError(); });
}

absl::Status Backpressure::WaitAndSeal(const Keyspaces& sealing,
                                       const WaitLimit& wait_limit,
                                       bool needs_memory, bool more) {
  {
    MutexLock lock(deps_.mu);
    if (deps_.state.closing()) return ClosedError();
    LISSOM_RETURN_IF_ERROR(Await({.wait_limit = wait_limit,
                                  .sealing = &sealing,
                                  .needs_memory = needs_memory}));
  }
  LISSOM_RETURN_IF_ERROR(deps_.writes.latched());
  if (sealing.empty()) return absl::OkStatus();
  return deps_.sealer.SealMemtables(sealing, more, wait_limit);
}

absl::Status Backpressure::Seal(const Keyspaces& changed, bool more) {
  if (changed.empty()) return absl::OkStatus();
  return WaitAndSeal(changed, {}, /*needs_memory=*/false, more);
}

absl::Status Backpressure::SealChanged(const Family* only) {
  LISSOM_RETURN_IF_ERROR(deps_.writes.latched());
  return Seal(deps_.sealer.ChangedKeyspaces(only));
}

absl::Status Backpressure::SealRequested() {
  const auto requested = [this] {
    MutexLock lock(deps_.mu);
    return budget_.Requested();
  };
  if (requested().empty()) return absl::OkStatus();
  return deps_.writes.RunIfWritable(
      [&] { return Seal(requested(), /*more=*/true); });
}

void Backpressure::AwaitRoomToSeal(const Family* only) {
  MutexLock lock(deps_.mu);
  const FlushQueue& queue = deps_.flushes.queue();
  const uint64_t enough = queue.flushes() + queue.seals().size();
  const auto has_room = [&]() LISSOM_DB_LOCKED {
    bool may_seal = true;
    queue.ForEachWithMemtables([&](const Keyspace& keyspace) LISSOM_DB_LOCKED {
      if (only != nullptr && &keyspace != &only->keyspace()) return;
      may_seal = may_seal && (keyspace.active_is_empty() || keyspace.MaySeal());
    });
    // Writers may take the room each time, so later seals do not count.
    return may_seal || queue.flushes() >= enough || deps_.state.closing() ||
           !deps_.writes.latched().ok();
  };
  if (has_room()) return;
  deps_.flushes.PokeWithCompactions();
  deps_.state.Await(has_room);
}

// --- What others see of stalls ----------------------------------------------

StallCondition Backpressure::TreeCondition(Keyspace& keyspace) {
  if (Backlog(keyspace).has_value()) return StallCondition::kStopped;
  const Keyspace::Pressure its = keyspace.PressureOf(*keyspace.version());
  return std::max(its.level0, its.pending) >= WriteThrottle::kMinPressure &&
                 slowdown_.WaitsForCompactions(keyspace)
             ? StallCondition::kDelayed
             : StallCondition::kNormal;
}

// The time counts once, however many threads wait.
void Backpressure::CountStall(StallCause cause, absl::Duration start) {
  const absl::Duration now = deps_.options.clock->Monotonic();
  deps_.metrics.AddStall(cause,
                         now - std::min(now, std::max(start, counted_until_)));
  counted_until_ = now;
}

void Backpressure::NoteShape() {
  bool is_full = false;
  deps_.compactions.VisitStrained(
      Strain::kStopsWrites, [&](const auto& family) LISSOM_DB_LOCKED {
        const Keyspace& keyspace = family->keyspace();
        is_full = is_full || keyspace.Level0IsFull(*keyspace.version());
        return is_full;
      });
  level0_is_full_.store(is_full, std::memory_order_relaxed);
  budget_.NoteShape();
  const Keyspace* const strained = slowdown_.NoteShape();
  const WriteThrottle& throttle = deps_.state.throttle();
  if (deps_.pool != nullptr)
    deps_.pool->SetUrgent(is_full || strained != nullptr);
  if (stopped_writes_ == 0) {
    const StallCause cause = throttle.cause();
    const bool is_of_tree = cause == StallCause::kLevel0Files ||
                            cause == StallCause::kPendingCompaction;
    NoteCondition(
        throttle.active() ? StallCondition::kDelayed : StallCondition::kNormal,
        {.cause = cause, .keyspace = is_of_tree ? strained : nullptr});
  }
}

void Backpressure::NoteCondition(StallCondition now, const Obstacle& why) {
  if (now == condition_) return;
  const StallCondition before = std::exchange(condition_, now);
  Quietly([&] {  // There may be no memory for the name.
    deps_.mu.AssertHeld();
    if (now > before) {
      stall_cause_ = why.cause;
      stalling_family_ =
          why.keyspace == nullptr ? "" : FamilyNameOf(why.keyspace->source());
    }
    deps_.events.PostLocked(EventKind::kStallConditionChanged,
                            StallEvent{.before = before,
                                       .now = now,
                                       .cause = stall_cause_,
                                       .family = stalling_family_});
  });
}

}  // namespace lissom
