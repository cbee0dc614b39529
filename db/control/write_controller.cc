#include "db/control/write_controller.h"

#include <optional>

#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"

namespace lissom {

absl::Status WriteController::MakeRoom(bool seal, const WaitLimit& wait_limit,
                                       const WriteRequest* request) {
  Keyspaces full = deps_.sealer.FullKeyspaces(seal);
  // A large batch keeps its place. Outside the queue, smaller writes would
  // always take the room that it waits for.
  if (wait_limit.large_bytes == 0 && StopFamilies(&full)) {
    deps_.writes.NeedRoom();  // So the next leader looks at its families, too.
    if (request != nullptr && backpressure_.IsStopped(*request))
      return SentBackError();
  }
  deps_.sealer.AddOverdue(budget_.TakeSealLargest(), &full);
  // A large batch would have to wait until these are flushed.
  if (full.empty() && wait_limit.large_bytes == 0) full = RequestedKeyspaces();
  LISSOM_RETURN_IF_ERROR(WaitAndSeal(full, wait_limit));
  // The memtable that was just sealed may be large, too.
  return wait_limit.large_bytes == 0 || full.empty()
             ? absl::OkStatus()
             : WaitAndSeal(/*sealing=*/{}, wait_limit);
}

void WriteController::MakeRoomAfterLargeWrite(const WaitLimit& wait_limit) {
  const auto exceeds_share = [this] {
    MutexLock lock(deps_.mu);
    return budget_.ExceedsEqualShare();
  };
  const auto flush = [&]() -> absl::Status {
    deps_.writes.memtable()->CountMemory();
    budget_.NoteGrowth();
    while (exceeds_share()) {
      const Keyspaces largest = deps_.sealer.LargestKeyspaces();
      if (largest.empty()) break;
      budget_.TakeSealLargest();  // The next leader need not repeat this seal.
      LISSOM_RETURN_IF_ERROR(WaitAndSeal(largest, wait_limit));
      LISSOM_RETURN_IF_ERROR(WaitAndSeal(/*sealing=*/{}, wait_limit));
    }
    return absl::OkStatus();
  };
  // The write has succeeded. An error that lasts fails the next one.
  Quietly([&] { deps_.writes.RunExclusive(flush, wait_limit).IgnoreError(); });
}

absl::Status WriteController::WaitAndSeal(const Keyspaces& sealing,
                                          const WaitLimit& wait_limit) {
  const auto must_wait = [&]() LISSOM_DB_LOCKED {
    if (sealing.empty())
      return budget_.FlushesHoldTooMuch(wait_limit.large_bytes);
    return budget_.FlushesHoldTooMuch(0) || !budget_.MaySeal(sealing);
  };
  LISSOM_RETURN_IF_ERROR(Wait(wait_limit, must_wait, sealing));
  LISSOM_RETURN_IF_ERROR(deps_.writes.latched());
  if (sealing.empty()) return absl::OkStatus();
  return deps_.sealer.SealMemtables(sealing, /*more=*/true, wait_limit);
}

bool WriteController::StopFamilies(Keyspaces* full) {
  if (full->empty()) return false;
  MutexLock lock(deps_.mu);
  const auto stops = [this](Keyspace* keyspace) LISSOM_DB_LOCKED {
    return keyspace->active_is_full() && !budget_.MaySeal({keyspace});
  };
  if (std::erase_if(*full, stops) == 0) return false;
  deps_.state.throttle().Set(StallCause::kMemtables, 1);
  return true;
}

absl::Status WriteController::Wait(const WaitLimit& wait_limit,
                                   absl::FunctionRef<bool()> must_wait,
                                   const Keyspaces& sealing) {
  MutexLock lock(deps_.mu);
  if (deps_.state.closing()) return ClosedError();
  if (!must_wait()) return absl::OkStatus();
  if (!wait_limit.no_slowdown)
    deps_.writes.queue().NoteStall(StallCause::kMemtables);
  const Backpressure::Stall stall{
      .keyspace = sealing.size() == 1 ? sealing.front() : nullptr};
  return backpressure_.Await(wait_limit, [&] {
    return must_wait() ? std::optional(stall) : std::nullopt;
  });
}

void WriteController::AwaitRoomToSeal(const Family* only) {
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

absl::Status WriteController::SealChanged(const Family* only) {
  LISSOM_RETURN_IF_ERROR(deps_.writes.latched());
  return Seal(deps_.sealer.ChangedKeyspaces(only));
}

absl::Status WriteController::Seal(const Keyspaces& changed, bool more) {
  if (changed.empty()) return absl::OkStatus();
  LISSOM_RETURN_IF_ERROR(Wait(
      {}, [&]() LISSOM_DB_LOCKED { return !budget_.MaySeal(changed); },
      changed));
  deps_.writes.queue().EndStall();
  LISSOM_RETURN_IF_ERROR(deps_.writes.latched());
  return deps_.sealer.SealMemtables(changed, more);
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
  const auto requested = [this] {
    MutexLock lock(deps_.mu);
    return deps_.flushes.queue().Requested();
  };
  if (requested().empty()) return absl::OkStatus();
  return deps_.writes.RunIfWritable(
      [&] { return Seal(requested(), /*more=*/true); });
}

}  // namespace lissom
