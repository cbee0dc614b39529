#include "db/control/write_controller.h"

#include <algorithm>
#include <array>
#include <utility>

#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/threads/pool_executor.h"

namespace lissom {

absl::Status WriteController::MakeRoom(bool seal, const WaitLimit& wait_limit) {
  Keyspaces full = deps_.sealer.FullKeyspaces(seal, budget_.TakeSealLargest());
  // A large batch would have to wait until these are flushed.
  if (full.empty() && wait_limit.large_bytes == 0) full = RequestedKeyspaces();
  LISSOM_RETURN_IF_ERROR(WaitForRoom(full, wait_limit));
  LISSOM_RETURN_IF_ERROR(deps_.writes.latched());
  if (full.empty()) return absl::OkStatus();
  LISSOM_RETURN_IF_ERROR(
      deps_.sealer.SealMemtables(full, /*more=*/true, wait_limit));
  // The memtable that was just sealed may be large, too.
  return wait_limit.large_bytes == 0 ? absl::OkStatus()
                                     : WaitForRoom(/*sealing=*/{}, wait_limit);
}

void WriteController::MakeRoomAfterLargeWrite(const WaitLimit& wait_limit) {
  const auto exceeds_share = [this] {
    MutexLock lock(deps_.mu);
    return budget_.ExceedsEqualShare();
  };
  const auto flush = [&]() -> absl::Status {
    budget_.MemtableHasGrown(deps_.writes.memtable()->CountMemory());
    while (exceeds_share()) {
      const Keyspaces largest = deps_.sealer.LargestKeyspaces();
      if (largest.empty()) break;
      budget_.TakeSealLargest();  // The next leader need not repeat this seal.
      LISSOM_RETURN_IF_ERROR(WaitForRoom(largest, wait_limit));
      LISSOM_RETURN_IF_ERROR(deps_.writes.latched());
      LISSOM_RETURN_IF_ERROR(
          deps_.sealer.SealMemtables(largest, /*more=*/true, wait_limit));
      LISSOM_RETURN_IF_ERROR(WaitForRoom(/*sealing=*/{}, wait_limit));
    }
    return absl::OkStatus();
  };
  // The write has succeeded. An error that lasts fails the next one.
  Quietly([&] { deps_.writes.RunExclusive(flush, wait_limit).IgnoreError(); });
}

absl::Status WriteController::WaitForRoom(const Keyspaces& sealing,
                                          const WaitLimit& wait_limit) {
  std::optional<Stall> stall;
  {
    MutexLock lock(deps_.mu);
    stall = Obstacle(sealing, wait_limit.large_bytes);
    if (deps_.state.closing()) return ClosedError();
  }
  if (!stall.has_value()) return absl::OkStatus();
  if (wait_limit.no_slowdown) return StalledError(stall->cause);
  // One obstacle may follow another, as a full level 0 follows a flush.
  while (true) {
    const Stall current = *stall;
    deps_.writes.NoteStall(current.cause);
    const absl::Duration start = deps_.options.clock->Monotonic();
    MutexLock lock(deps_.mu);
    deps_.flushes.PokeWithCompactions();
    NoteStallCondition(StallCondition::kStopped, current);
    const auto over = [&]() LISSOM_DB_LOCKED {
      stall = deps_.state.closing() || !deps_.writes.latched().ok()
                  ? std::nullopt
                  : Obstacle(sealing, wait_limit.large_bytes);
      return !stall.has_value() || stall->cause != current.cause;
    };
    const bool in_time = deps_.state.AwaitUntil(wait_limit.deadline, over);
    NoteStallCondition(StallCondition::kNormal, current);
    deps_.metrics.AddStall(current.cause,
                           deps_.options.clock->Monotonic() - start);
    if (deps_.state.closing()) return ClosedError();
    if (!in_time) return StallTimeoutError(current.cause);
    if (!stall.has_value()) return absl::OkStatus();
  }
}

std::optional<WriteController::Stall> WriteController::Obstacle(
    const Keyspaces& sealing, size_t large_bytes) {
  if (budget_.FlushesHoldTooMuch(sealing.empty() ? large_bytes : 0) ||
      (!sealing.empty() && !budget_.MaySeal(sealing))) {
    return Stall{.cause = StallCause::kMemtables,
                 .keyspace = sealing.size() == 1 ? sealing.front() : nullptr};
  }
  std::optional<Stall> stall;
  std::optional<CompactionScheduler::Conditions> conditions;  // Seldom needed.
  const auto stops = [&](const auto& family) LISSOM_DB_LOCKED {
    Keyspace& keyspace = family->keyspace();
    const std::optional<StallCause> limit =
        keyspace.LimitReached(*keyspace.version());
    if (!limit.has_value()) return false;
    if (!conditions.has_value())
      conditions = deps_.compactions.CurrentConditions();
    if (!deps_.compactions.WritesWaitFor(keyspace, *conditions)) return false;
    stall = Stall{.cause = *limit, .keyspace = &keyspace};
    return true;
  };
  deps_.compactions.VisitStrained(Strain::kStopsWrites, stops);
  return stall;
}

void WriteController::UpdateStalls() {
  bool is_full = false;
  deps_.compactions.VisitStrained(
      Strain::kStopsWrites, [&](const auto& family) LISSOM_DB_LOCKED {
        const Keyspace& keyspace = family->keyspace();
        is_full = is_full || keyspace.Level0IsFull(*keyspace.version());
        return is_full;
      });
  level0_is_full_.store(is_full, std::memory_order_relaxed);
  UpdateThrottle();
  // A put during a flush may have found no room for a requested one. Without
  // timers only the next put can begin it.
  if (Obstacle(/*sealing=*/{}).has_value() ||
      !deps_.flushes.queue().Requested().empty()) {
    deps_.writes.NeedRoom();
  }
}

// Tells the throttle how far the trees are between the limits at which writes
// are slowed down and the limits at which they stop. As in Obstacle, only those
// trees count whose compactions writes wait for.
void WriteController::UpdateThrottle() {
  budget_.UpdatePressureAfterFlush();
  const CompactionScheduler::Conditions conditions =
      deps_.compactions.CurrentConditions();
  struct Highest {
    double pressure = 0;
    const Keyspace* keyspace = nullptr;
  };
  std::array<Highest, kStallCauses> highest;  // By cause.
  const auto slows = [&](const auto& family) LISSOM_DB_LOCKED {
    Keyspace& keyspace = family->keyspace();
    const Keyspace::Pressure its = keyspace.PressureOf(*keyspace.version());
    if (its.level0 <= 0 && its.pending <= 0) return false;
    if (!deps_.compactions.WritesWaitFor(keyspace, conditions)) return false;
    for (const auto& [cause, pressure] :
         {std::pair(StallCause::kLevel0Files, its.level0),
          std::pair(StallCause::kPendingCompaction, its.pending)}) {
      Highest& so_far = highest[static_cast<size_t>(cause)];
      if (pressure > so_far.pressure) so_far = {pressure, &keyspace};
    }
    return true;  // Only the highest pressure decides.
  };
  deps_.compactions.VisitStrained(Strain::kSlowsWrites, slows);
  WriteThrottle& throttle = deps_.writes.throttle();
  for (const StallCause cause :
       {StallCause::kLevel0Files, StallCause::kPendingCompaction}) {
    throttle.Set(cause, highest[static_cast<size_t>(cause)].pressure);
  }
  if (deps_.pool != nullptr) {
    deps_.pool->SetUrgent(level0_is_full_.load(std::memory_order_relaxed) ||
                          std::ranges::any_of(highest, [](const Highest& it) {
                            return it.pressure > 0;
                          }));
  }
  if (stall_condition_ == StallCondition::kStopped) return;
  const StallCause cause = throttle.cause();
  NoteStallCondition(
      throttle.active() ? StallCondition::kDelayed : StallCondition::kNormal,
      {.cause = cause,
       .keyspace = highest[static_cast<size_t>(cause)].keyspace});
}

void WriteController::NoteStallCondition(StallCondition now,
                                         const Stall& stall) {
  if (now == stall_condition_) return;
  const StallCondition before = std::exchange(stall_condition_, now);
  Quietly([&] {  // There may be no memory for the name.
    deps_.mu.AssertHeld();
    if (now > before) {
      stall_cause_ = stall.cause;
      stalling_family_ = stall.keyspace == nullptr
                             ? ""
                             : FamilyNameOf(stall.keyspace->source());
    }
    deps_.events.PostLocked(EventKind::kStallConditionChanged,
                            StallEvent{.before = before,
                                       .now = now,
                                       .cause = stall_cause_,
                                       .family = stalling_family_});
  });
}

// Waits until one more memtable may be sealed, as a write does. It does not
// wait for level 0, because the caller wants a table there.
absl::Status WriteController::WaitForMemtables(const Keyspaces& sealing) {
  const auto over = [&]() LISSOM_DB_LOCKED {
    return budget_.MaySeal(sealing) || deps_.state.closing() ||
           !deps_.writes.latched().ok();
  };
  {
    MutexLock lock(deps_.mu);
    if (over())
      return deps_.state.closing() ? ClosedError() : deps_.writes.latched();
  }
  LISSOM_RETURN_IF_ERROR(deps_.writes.Stall(StallCause::kMemtables, {}, [&] {
    MutexLock lock(deps_.mu);
    deps_.flushes.PokeWithCompactions();
    deps_.state.Await(over);
    return true;
  }));
  MutexLock lock(deps_.mu);
  return deps_.state.closing() ? ClosedError() : deps_.writes.latched();
}

absl::Status WriteController::SealChanged(const Family* only) {
  LISSOM_RETURN_IF_ERROR(deps_.writes.latched());
  Keyspaces changed = deps_.sealer.ChangedKeyspaces();
  std::erase_if(changed, [only](const Keyspace* keyspace) {
    return only != nullptr && keyspace != &only->keyspace();
  });
  return Seal(changed);
}

absl::Status WriteController::Seal(const Keyspaces& changed) {
  if (changed.empty()) return absl::OkStatus();
  LISSOM_RETURN_IF_ERROR(WaitForMemtables(changed));
  return deps_.sealer.SealMemtables(changed, /*more=*/false);
}

Keyspaces WriteController::RequestedKeyspaces() {
  MutexLock lock(deps_.mu);
  Keyspaces requested = deps_.flushes.queue().Requested();
  std::erase_if(requested, [this](Keyspace* keyspace) LISSOM_DB_LOCKED {
    return !budget_.MaySeal({keyspace});
  });
  return requested;
}

absl::Status WriteController::SealRequested() {
  {
    MutexLock lock(deps_.mu);
    if (deps_.flushes.queue().Requested().empty()) return absl::OkStatus();
  }
  return deps_.writes.RunExclusive([this]() -> absl::Status {
    LISSOM_RETURN_IF_ERROR(deps_.writes.latched());
    Keyspaces requested;
    {
      MutexLock lock(deps_.mu);
      requested = deps_.flushes.queue().Requested();
    }
    if (requested.empty()) return absl::OkStatus();
    LISSOM_RETURN_IF_ERROR(WaitForMemtables(requested));
    return deps_.sealer.SealMemtables(requested, /*more=*/true);
  });
}

}  // namespace lissom
