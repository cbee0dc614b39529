#include "db/control/write_controller.h"

#include <optional>
#include <vector>

#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"

namespace lissom {

absl::Status WriteController::MakeRoom(bool seal, const WaitLimit& wait_limit,
                                       const WriteRequest& request) {
  Keyspaces full = deps_.sealer.FullKeyspaces(seal);
  // A large batch keeps its place. Outside the queue, smaller writes would
  // always take the room that it waits for.
  if (wait_limit.large_bytes == 0 && StopFamilies(&full)) {
    deps_.writes.NeedRoom();  // So the next leader looks at its families, too.
    if (backpressure_.IsStopped(request)) return SentBackError();
  }
  deps_.sealer.AddOverdue(budget_.TakeSealLargest(), &full);
  // A large batch would have to wait until these are flushed.
  if (full.empty() && wait_limit.large_bytes == 0) full = RequestedKeyspaces();
  LISSOM_RETURN_IF_ERROR(WaitForMemory(full, wait_limit));
  LISSOM_RETURN_IF_ERROR(deps_.writes.latched());
  if (full.empty()) return absl::OkStatus();
  LISSOM_RETURN_IF_ERROR(
      deps_.sealer.SealMemtables(full, /*more=*/true, wait_limit));
  // The memtable that was just sealed may be large, too.
  return wait_limit.large_bytes == 0
             ? absl::OkStatus()
             : WaitForMemory(/*sealing=*/{}, wait_limit);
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
      LISSOM_RETURN_IF_ERROR(WaitForMemory(largest, wait_limit));
      LISSOM_RETURN_IF_ERROR(deps_.writes.latched());
      LISSOM_RETURN_IF_ERROR(
          deps_.sealer.SealMemtables(largest, /*more=*/true, wait_limit));
      LISSOM_RETURN_IF_ERROR(WaitForMemory(/*sealing=*/{}, wait_limit));
    }
    return absl::OkStatus();
  };
  // The write has succeeded. An error that lasts fails the next one.
  Quietly([&] { deps_.writes.RunExclusive(flush, wait_limit).IgnoreError(); });
}

bool WriteController::StopFamilies(Keyspaces* full) {
  if (full->empty()) return false;
  MutexLock lock(deps_.mu);
  const auto stops = [this](Keyspace* keyspace) LISSOM_DB_LOCKED {
    if (budget_.MaySeal({keyspace})) return false;
    keyspace->NoteFull();
    return true;
  };
  if (std::erase_if(*full, stops) == 0) return false;
  deps_.state.throttle().Set(StallCause::kMemtables, 1);
  return true;
}

absl::Status WriteController::WaitForMemory(const Keyspaces& sealing,
                                            const WaitLimit& wait_limit) {
  const auto obstacle =
      [&]() LISSOM_DB_LOCKED -> std::optional<Backpressure::Stall> {
    if (!budget_.FlushesHoldTooMuch(sealing.empty() ? wait_limit.large_bytes
                                                    : 0) &&
        (sealing.empty() || budget_.MaySeal(sealing))) {
      return std::nullopt;
    }
    return Backpressure::Stall{.keyspace = sealing.size() == 1 ? sealing.front()
                                                               : nullptr};
  };
  MutexLock lock(deps_.mu);
  if (deps_.state.closing()) return ClosedError();
  if (!obstacle().has_value()) return absl::OkStatus();
  if (!wait_limit.no_slowdown) deps_.writes.NoteStall(StallCause::kMemtables);
  return backpressure_.Await(wait_limit, obstacle);
}

void WriteController::AwaitRoomToSeal(const Family* only) {
  MutexLock lock(deps_.mu);
  const auto has_room =
      [&, flushes = deps_.flushes.queue().flushes(),
       seals = deps_.flushes.queue().seals().size()]() LISSOM_DB_LOCKED {
        bool may_seal = true;
        deps_.flushes.queue().ForEachWithMemtables(
            [&](Keyspace& keyspace) LISSOM_DB_LOCKED {
              if (only != nullptr && &keyspace != &only->keyspace()) return;
              may_seal = may_seal &&
                         (keyspace.active_is_empty() || keyspace.MaySeal());
            });
        // Writers may take the room each time, so later seals do not count.
        return may_seal || deps_.flushes.queue().flushes() >= flushes + seals ||
               deps_.state.closing() || !deps_.writes.latched().ok();
      };
  if (has_room()) return;
  deps_.flushes.PokeWithCompactions();
  deps_.state.Await(has_room);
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
