#include "db/jobs/compaction_manager.h"

#include <algorithm>
#include <climits>
#include <utility>
#include <vector>

#include "db/jobs/flush_manager.h"
#include "util/error.h"
#include "util/excess.h"
#include "util/threads/on_stop.h"
#include "util/threads/sync_point.h"

namespace lissom {

CompactionManager::CompactionManager(const DbDeps& deps)
    : deps_(deps),
      max_parts_(deps_.options.max_subcompactions),
      agenda_(deps_.versions, deps_.families),
      job_(
          deps_.state, Executor::Priority::kLow,
          std::max(1, deps_.options.max_background_jobs - 1),
          [this] {
            deps_.mu.AssertHeld();
            return !absl::IsFailedPrecondition(deps_.writes.latched()) &&
                   IsDue();
          },
          [this] { RunJob(); }) {}

CompactionConditions CompactionManager::CurrentConditions() {
  std::vector<SequenceNumber> snapshots = deps_.snapshots.ForJob();
  const SequenceNumber oldest = snapshots.front();
  CompactionConditions conditions = {
      .now = deps_.options.clock->Monotonic(),
      .wall = deps_.options.clock->Now(),
      .oldest_snapshot = oldest,
      .space = SpaceForCompactions(),
      .left_by_reads =
          deps_.space.table_bytes() / 2 + deps_.space.sizes().reserved,
      .snapshots = std::move(snapshots),
      .running = copies_,
      .running_budget = copy_bytes_,
      .expired_by = deps_.snapshots.ExpiredForAll(),
      // Close waits only for small compactions.
      .allows_shortcuts = !ending_.load(std::memory_order_relaxed),
      .newest_snapshot = deps_.snapshots.Newest()};
  if (idle_sequence_ == conditions.snapshots.back())
    conditions.idle_shortage = kHighShortage;
  conditions.allows_postponing =
      waiters_ == 0 && !quota_is_near_ && conditions.allows_shortcuts &&
      conditions.idle_shortage + conditions.space.shortage == 0 &&
      conditions.space.max_budget >= deps_.space.table_bytes() / 2;
  const BlockCache& cache = *deps_.families.default_keyspace().source().cache;
  conditions.blob_list_share = RatioOf(
      std::max(cache.capacity() / 8 / std::max<size_t>(cache.sharers(), 1),
               size_t{2} << 20),
      deps_.space.table_bytes() + 1);
  conditions.max_open_files =
      static_cast<size_t>(deps_.options.max_open_files.value_or(INT_MAX));
  if (waiters_ > 0)
    rewrites_until_ = std::min(rewrites_until_, conditions.wall);
  conditions.rewrites_until = rewrites_until_;
  agenda_.ForEachBusy([&conditions](const CompactionScheduler& compactions) {
    conditions.running += compactions.running();
    conditions.running_budget += compactions.running_budget();
  });
  return conditions;
}

uint64_t CompactionManager::MemtableBytes() {
  return deps_.families.default_keyspace().active_bytes() +
         deps_.writes.memtables().other_bytes() +
         deps_.flushes.queue().sealed_bytes();
}

SpaceSizes CompactionManager::Sizes() {
  SpaceSizes sizes = deps_.space.sizes();
  sizes.memtables = MemtableBytes();
  sizes.writes_wait = deps_.owner.WritesWaitForSpace();
  return sizes;
}

CompactionSpace CompactionManager::SpaceForCompactions() {
  const SpaceSizes sizes = Sizes();
  const SpaceBudget budget = BudgetOf(sizes);
  return {.target_budget = budget.target_budget,
          .max_budget = budget.max_budget,
          .shortage = budget.shortage,
          .writes_wait = sizes.writes_wait,
          .expired_by = included_expiry_,
          .lendable = sizes.free == UINT64_MAX
                          ? 0
                          : std::min(budget.for_step, sizes.reserved),
          .max_table_bytes = budget.max_table_bytes};
}

bool CompactionManager::HasSpaceForGarbage(uint64_t flush_bytes) {
  const SpaceBudget budget = BudgetOf(Sizes());
  return deps_.options.max_space_bytes == 0 && !quota_is_near_ &&
         budget.shortage == 0 &&
         budget.target_budget >=
             deps_.space.table_bytes() / 2 + 16 * flush_bytes;
}

void CompactionManager::NoteIdle(SequenceNumber sequence) {
  if (idle_sequence_ == sequence || deps_.space.obsolete_bytes() > 0) return;
  idle_sequence_ = sequence;
  agenda_.AddAll();
  TryPoke();
}

bool CompactionManager::LeavesSpaceForCopy(uint64_t bytes) {
  const CompactionConditions conditions = CurrentConditions();
  return conditions.running == 0 ||
         conditions.running_budget <=
             Excess(conditions.space.max_budget, bytes);
}

void CompactionManager::BeginCopy(uint64_t bytes) {
  ++copies_;
  copy_bytes_ += bytes;
}

void CompactionManager::EndCopy(uint64_t unwritten_bytes) {
  --copies_;
  copy_bytes_ -= unwritten_bytes;
  NotePlanEnded();
  TryPoke();
  deps_.state.SignalAll();
}

// Plans of any family may have waited for its disk space.
void CompactionManager::NotePlanEnded() {
  agenda_.ForEachBusy([](auto& compactions) { compactions.NotePlanEnded(); });
}

bool CompactionManager::IsDue() {
  const CompactionConditions conditions = CurrentConditions();
  return agenda_.Search(conditions, [&conditions](
                                        Family& family) LISSOM_DB_LOCKED {
    Keyspace& keyspace = family.keyspace();
    return keyspace.compactions().HasWork(keyspace.version(), conditions);
  }) != nullptr;
}

bool CompactionManager::IsPending() {
  bool is_pending = job_.scheduled();
  // A task that has begun may not have picked its plan yet.
  if (is_pending ? deps_.pool != nullptr : job_.running() > 0)
    QuietlyLocked([&]() LISSOM_DB_LOCKED { is_pending = IsDue(); });
  return is_pending;
}

absl::Status CompactionManager::LastError() {
  absl::Status error;
  agenda_.ForEachBusy([&error](const CompactionScheduler& compactions) {
    if (error.ok()) error = compactions.error();
  });
  return CopyForThread(error);
}

bool CompactionManager::Compacting() {
  bool has_begun = job_.scheduled();
  agenda_.ForEachBusy([&has_begun](const CompactionScheduler& compactions) {
    has_begun |= compactions.running() > 0 || compactions.waits_for_space();
  });
  return has_begun || (deps_.writes.latched().ok() && IsDue());
}

bool CompactionManager::Compacting(Keyspace& keyspace,
                                   const CompactionConditions& conditions) {
  const CompactionScheduler& compactions = keyspace.compactions();
  return compactions.running() > 0 || compactions.waits_for_space() ||
         (deps_.writes.latched().ok() &&
          compactions.HasWork(keyspace.version(), conditions));
}

// Only while a compaction runs or is due: otherwise the wait would never end.
// (Backpressure then keeps puts to this family out of the queue.) If the last
// one has failed, the next attempt may have to wait for the compactions of
// other families, and fail again. Deletes would wait for that.
bool CompactionManager::WritesWaitFor(Keyspace& keyspace,
                                      const CompactionConditions& conditions) {
  const CompactionScheduler& compactions = keyspace.compactions();
  return compactions.running() > 0 ||
         ((compactions.error().ok() || conditions.running == 0) &&
          Compacting(keyspace, conditions));
}

bool CompactionManager::TryPoke() {
  bool poked = false;
  QuietlyLocked([&]() LISSOM_DB_LOCKED {
    job_.Poke();
    poked = true;
  });
  return poked;
}

void CompactionManager::NoteSpace() {
  agenda_.ForEachBusy([](auto& compactions) { compactions.NoteSpace(); });
  TryPoke();
}

void CompactionManager::PokeAll() {
  agenda_.AddAll();
  job_.Poke();
}

void CompactionManager::CompactAfterTask() {
  {
    MutexLock lock(deps_.mu);
    if (TryPoke()) return;
  }
  job_.RunHere();
}

void CompactionManager::NoteShape() {
  // This comes first: TryPoke sees what becomes due meanwhile.
  QuietlyLocked([this]() LISSOM_DB_LOCKED { AwaitWhatMakesDue(); });
  urgent_shape_.store(agenda_.has_urgent() ? ++shapes_ : 0,
                      std::memory_order_relaxed);
  deps_.cleaner.CountSpace();
  TryPoke();
  // If this fails, the next call does it.
  QuietlyLocked([this]() LISSOM_DB_LOCKED { deps_.owner.OnShape(); });
}

void CompactionManager::NoteShapeUnlessClosing() {
  MutexLock lock(deps_.mu);
  if (!deps_.state.closing()) NoteShape();
}

// When a snapshot ends, or when tables reach the age of `ttl`, compactions
// become due though no table has changed. This makes both call NoteShape.
void CompactionManager::AwaitWhatMakesDue() {
  const CompactionConditions conditions = CurrentConditions();
  const PickAgain again = agenda_.WhenToPickAgain(conditions);
  deps_.snapshots.CallWhenOldest(
      again.snapshot,
      again.snapshot < kMaxSequence
          ? deps_.state.AsTask([this] { NoteShapeUnlessClosing(); })
          : nullptr);
  if (again.time < age_timer_) SetAgeTimer(again.time, conditions.wall);
}

// Timers follow the monotonic clock, which stands still while the machine
// sleeps and does not jump with the wall clock. So a long wait is divided.
void CompactionManager::SetAgeTimer(absl::Time time, absl::Time now) {
  constexpr absl::Duration kMaxWait = absl::Minutes(1);
  const auto on_timer = [this, time, number = age_timers_ + 1] {
    MutexLock lock(deps_.mu);
    if (deps_.state.closing() || number != age_timers_) return;
    age_timer_ = absl::InfiniteFuture();
    const absl::Time then = deps_.options.clock->Now();
    if (then < time) return SetAgeTimer(time, then);
    NoteShape();
  };
  // Without timers these compactions wait for the next flush.
  if (deps_.state.CallLater(std::min(time - now, kMaxWait),
                            Executor::Priority::kLow, on_timer)) {
    ++age_timers_;
    age_timer_ = time;
  }
}

absl::Status CompactionManager::Compact(Family& family,
                                        ManualCompaction::Request wanted,
                                        const std::stop_token& stop) {
  if (stop.stop_requested()) return StoppedError();
  Keyspace& keyspace = family.keyspace();
  std::shared_ptr<const ManualCompaction> request;
  {
    MutexLock lock(deps_.mu);
    agenda_.Add(family.id);
    wanted.expired_by =
        std::max(deps_.snapshots.ExpiredForAll(),
                 deps_.snapshots.eras().current().before().oldest);
    wanted.snapshots = deps_.snapshots.ForJob();
    request =
        keyspace.compactions().AddManual(std::move(wanted), keyspace.version());
    job_.Poke();
  }
  const OnStop on_stop(stop, [&] {
    MutexLock lock(deps_.mu);
    keyspace.compactions().Cancel(*request);
    agenda_.Add(family.id);  // The request may have held other plans back.
    TryPoke();
    deps_.state.SignalAll();
  });
  MutexLock lock(deps_.mu);
  // Keep what has ended the wait: a Resume may accept writes again right after
  // it.
  absl::Status refused;
  deps_.state.Await([&]() LISSOM_DB_LOCKED {
    refused = deps_.writes.latched();
    return request->done() || deps_.state.closing() || !refused.ok() ||
           family.reader().dropped();
  });
  LISSOM_SYNC_POINT("CompactionManager:RangeAwaited");
  // The caller wants the space back.
  if (request->done() && request->status().ok()) deps_.cleaner.AwaitRemovals();
  if (family.reader().dropped()) return DroppedFamilyError();
  // A compaction whose edit has failed ends as cancelled. The cause is latched.
  const bool is_latched = absl::IsCancelled(request->status()) &&
                          !stop.stop_requested() && !refused.ok();
  if (request->done() && !is_latched) return CopyForThread(request->status());
  return deps_.state.closing() ? ClosedError() : refused;
}

// Every open after a write creates a table. If a program opens the database
// again and again for a short time only, background work has no time to merge
// these tables.
void CompactionManager::CompactLittle() {
  constexpr int kMaxCompactions = 8;
  if (deps_.options.rate_limiter != nullptr) return;  // That could take long.
  ending_.store(true, std::memory_order_relaxed);
  deps_.state.set_stopping(false);
  for (int i = 0; i < kMaxCompactions; ++i) {
    {
      MutexLock lock(deps_.mu);
      if (!deps_.writes.latched().ok() || !IsDue()) return;
    }
    if (!RunJob()) return;  // It was too large, or it has failed.
  }
}

}  // namespace lissom
