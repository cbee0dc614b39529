#include "db/control/backpressure.h"

#include <algorithm>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "absl/container/inlined_vector.h"
#include "db/batch/batch_format.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/threads/pool_executor.h"

namespace lissom {
namespace {

using ShareList = absl::InlinedVector<Backpressure::Share, 4>;

// Returns the share of each column family that the valid request changes.
ShareList SharesOf(const WriteRequest& request) {
  constexpr size_t kEntryBytes = 32;  // About what a memtable adds to each.
  if ((request.features & kColumnFamilies) == 0) {
    return {{.bytes = request.memtable_bytes() + request.count * kEntryBytes}};
  }
  if (!request.large_value.empty()) {
    return {{KeyBeforeValue(request.batch).family, request.bytes()}};
  }
  ShareList shares;
  absl::StatusOr<BatchReader> reader = BatchReader::Open(request.batch);
  for (BatchEntry entry; reader.ok() && reader->Next(&entry).value_or(false);) {
    if (entry.kind == EntryKind::kLogData) continue;
    auto place = std::ranges::lower_bound(shares, entry.family, {},
                                          &Backpressure::Share::family);
    if (place == shares.end() || place->family != entry.family) {
      place = shares.insert(place, {.family = entry.family});
    }
    place->bytes += entry.key.size() + entry.value.size() + kEntryBytes;
  }
  return shares;
}

}  // namespace

absl::Status Backpressure::Admit(const WriteOptions& options,
                                 const WriteBatch& batch,
                                 const WriteRequest& request,
                                 DiskAllowance::PendingPut* pending) {
  const WaitLimit& wait_limit = request.wait_limit;
  if (MustCheckSpace(request)) {
    LISSOM_RETURN_IF_ERROR(space_.AdmitWrite(
        options.frees_space ? nullptr : &batch, request.bytes(), wait_limit,
        level0_is_full(), pending));
  }
  const bool low_pri = options.low_pri && !options.no_slowdown;
  if (!deps_.state.throttle().active() && !low_pri) return absl::OkStatus();
  const ShareList shares = SharesOf(request);
  MutexLock lock(deps_.mu);
  LISSOM_RETURN_IF_ERROR(
      Await(wait_limit, [&]() LISSOM_DB_LOCKED { return StopOf(shares); }));
  return Delay(shares, low_pri, wait_limit);
}

absl::Status Backpressure::AwaitRoom(const WriteRequest& request) {
  const ShareList shares = SharesOf(request);
  MutexLock lock(deps_.mu);
  return Await(request.wait_limit,
               [&]() LISSOM_DB_LOCKED { return StopOf(shares); });
}

absl::Status Backpressure::AwaitRoom(Keyspace& keyspace) {
  MutexLock lock(deps_.mu);
  return Await({}, [&]() LISSOM_DB_LOCKED { return TreeStop(keyspace); });
}

bool Backpressure::IsStopped(const WriteRequest& request) {
  const ShareList shares = SharesOf(request);
  MutexLock lock(deps_.mu);
  return StopOf(shares).has_value();
}

bool Backpressure::WaitsForCompactions(Keyspace& keyspace) {
  if (keyspace.compactions().running() > 0) return true;
  FamilyThrottle& throttle = keyspace.throttle();
  if (throttle.answered_at != shapes_) {
    throttle.waits_for_compactions = deps_.compactions.WritesWaitFor(
        keyspace, deps_.compactions.CurrentConditions());
    throttle.answered_at = shapes_;
  }
  return throttle.waits_for_compactions;
}

std::optional<Backpressure::Stall> Backpressure::TreeStop(Keyspace& keyspace) {
  const std::optional<StallCause> limit =
      keyspace.LimitReached(*keyspace.version());
  if (!limit.has_value()) return std::nullopt;
  keyspace.throttle().answered_at = 0;  // An old answer could cause a hang.
  if (!WaitsForCompactions(keyspace)) return std::nullopt;
  return Stall{.cause = *limit, .keyspace = &keyspace};
}

StallCondition Backpressure::TreeCondition(Keyspace& keyspace) {
  if (TreeStop(keyspace).has_value()) return StallCondition::kStopped;
  const Keyspace::Pressure its = keyspace.PressureOf(*keyspace.version());
  return std::max(its.level0, its.pending) >= WriteThrottle::kMinPressure &&
                 WaitsForCompactions(keyspace)
             ? StallCondition::kDelayed
             : StallCondition::kNormal;
}

std::optional<Backpressure::Stall> Backpressure::StopOf(Shares shares) {
  for (const Share& share : shares) {
    Keyspace* const keyspace = deps_.families.KeyspaceOf(share.family);
    if (keyspace == nullptr) continue;  // The queue will reject the write.
    if (keyspace->active_is_full() && !budget_.MaySeal({keyspace})) {
      return Stall{.keyspace = keyspace};
    }
    if (auto stall = TreeStop(*keyspace)) return stall;
  }
  return std::nullopt;
}

absl::Status Backpressure::Await(
    const WaitLimit& wait_limit,
    absl::FunctionRef<std::optional<Stall>()> obstacle) {
  // One obstacle may follow another, as a full level 0 follows a flush.
  for (std::optional<Stall> stall = obstacle(); stall.has_value();) {
    LISSOM_RETURN_IF_ERROR(deps_.writes.latched());
    const StallCause cause = stall->cause;
    if (wait_limit.no_slowdown) return StalledError(cause);
    const absl::Duration start = deps_.options.clock->Monotonic();
    deps_.flushes.PokeWithCompactions();
    if (stopped_writes_++ == 0) NoteCondition(StallCondition::kStopped, *stall);
    const absl::Cleanup end = [&]() LISSOM_DB_LOCKED {
      if (--stopped_writes_ == 0) NoteCondition(StallCondition::kNormal, {});
    };
    const bool in_time =
        deps_.state.AwaitUntil(wait_limit.deadline, [&]() LISSOM_DB_LOCKED {
          stall = deps_.state.closing() || !deps_.writes.latched().ok()
                      ? std::nullopt
                      : obstacle();
          return !stall.has_value() || stall->cause != cause;
        });
    CountStall(cause, start);
    if (deps_.state.closing()) return ClosedError();
    if (!in_time) return StallTimeoutError(cause);
  }
  return absl::OkStatus();
}

std::optional<Backpressure::Rate> Backpressure::RateOf(Keyspace& keyspace,
                                                       bool low_pri,
                                                       absl::Duration now,
                                                       bool no_slowdown) {
  const auto real = [](auto number) { return static_cast<double>(number); };
  const MemtableBudget::Room memory = budget_.RoomOf(keyspace);
  const std::shared_ptr<const Version> version = keyspace.version();
  const Keyspace::Pressure pressure = keyspace.PressureOf(*version, low_pri);
  const bool is_behind = std::max(pressure.level0, pressure.pending) > 0;
  if (memory.pressure() <= 0 && !is_behind) return std::nullopt;
  FamilyThrottle& throttle = keyspace.throttle();
  const double table =
      real(throttle.table_bytes != 0 ? throttle.table_bytes
                                     : keyspace.write_buffer_size());
  std::optional<Rate> lowest;
  const auto limit = [&](StallCause cause, double its, double room,
                         const DebtTimer& timer) {
    if (!(its >= WriteThrottle::kMinPressure)) return;
    // Without a lower bound, a delay would be longer than a stop.
    room = std::max(room, table / 100) / (low_pri ? 4 : 1);
    const double rate = room / absl::ToDoubleSeconds(timer.Horizon(now));
    if (!lowest.has_value() || rate < lowest->bytes_per_second)
      lowest = {cause, rate};
  };
  limit(StallCause::kMemtables, memory.pressure(), real(memory.bytes),
        flushes_);
  if (!is_behind || !WaitsForCompactions(keyspace)) return lowest;
  const ColumnFamilyOptions& options = keyspace.current_options();
  const double level0 = real(version->level(0).size());
  // The memtables will become tables of level 0 whatever the rate is.
  double room = table * (options.level0_stop_writes_trigger - level0 -
                         real(keyspace.sealed().size())) -
                real(keyspace.active_bytes());
  // Deeper levels are being compacted. Level 0 fills at a third of the rate at
  // which it is emptied, which leaves them more than half of the time.
  if (!throttle.level0.is_due())
    room = std::min(room, std::max(level0, 1.0) * table / 2);
  if (!no_slowdown || !pressure.is_catching_up)
    limit(StallCause::kLevel0Files, pressure.level0, room, throttle.level0);
  limit(StallCause::kPendingCompaction, pressure.pending,
        (1 - pressure.pending) * 2 *
            options.level0_file_num_compaction_trigger * table,
        throttle.level0);
  return lowest;
}

// No job frees space at a rate that could be measured. At the pressures 0.1,
// 0.5 and 0.9, this allows 576, 64 and 7 MiB per second.
std::optional<Backpressure::Rate> Backpressure::RateNearSpaceLimit() const {
  const double pressure =
      std::min(deps_.state.throttle().pressure(StallCause::kSpaceLimit), 0.99);
  if (pressure == 0) return std::nullopt;
  return Rate{StallCause::kSpaceLimit, (64 << 20) * (1 - pressure) / pressure};
}

uint64_t Backpressure::DelayedRate(Keyspace& keyspace) {
  if (!deps_.state.throttle().active()) return 0;
  double lowest = 0;
  for (const std::optional<Rate>& rate :
       {RateOf(keyspace, /*low_pri=*/false, deps_.metrics.Now()),
        RateNearSpaceLimit()}) {
    if (rate.has_value() && (lowest == 0 || rate->bytes_per_second < lowest))
      lowest = rate->bytes_per_second;
  }
  return lowest > 0 ? static_cast<uint64_t>(std::clamp(lowest, 1.0, 1e18)) : 0;
}

absl::Status Backpressure::Delay(Shares shares, bool low_pri,
                                 const WaitLimit& wait_limit) {
  const absl::Duration now = deps_.options.clock->Monotonic();
  absl::Duration wait;
  StallCause cause = StallCause::kSpaceLimit;
  std::optional<uint32_t> slowest;  // The column family; nullopt: the space.
  const auto charge = [&](Pacer& pacer, size_t bytes, const Rate& rate) {
    const absl::Duration its = pacer.Admit(now, bytes, rate.bytes_per_second);
    if (its <= wait) return false;
    wait = its;
    cause = rate.cause;
    return true;
  };
  if (const std::optional<Rate> rate = RateNearSpaceLimit()) {
    for (const Share& share : shares) charge(space_pacer_, share.bytes, *rate);
  }
  for (const Share& share : shares) {
    Keyspace* const keyspace = deps_.families.KeyspaceOf(share.family);
    const std::optional<Rate> rate =
        keyspace == nullptr
            ? std::nullopt
            : RateOf(*keyspace, low_pri, now, wait_limit.no_slowdown);
    if (!rate.has_value()) continue;
    // Near max_space_bytes, deletes must not be rejected, as they free space.
    if (wait_limit.no_slowdown &&
        deps_.state.throttle().cause() != StallCause::kSpaceLimit) {
      LISSOM_RETURN_IF_ERROR(deps_.writes.latched());
      return StalledError(rate->cause);
    }
    FamilyThrottle& throttle = keyspace->throttle();
    if (charge(low_pri ? throttle.low_pri_pacer : throttle.pacer, share.bytes,
               *rate))
      slowest = share.family;
  }
  // The other half of a timeout is for the queue.
  wait = std::min(wait, (wait_limit.deadline - now) / 2);
  if (wait <= absl::ZeroDuration() || wait_limit.no_slowdown)
    return absl::OkStatus();
  deps_.state.PauseUntil(now + wait, [&]() LISSOM_DB_LOCKED {
    if (deps_.state.closing() || !deps_.writes.latched().ok()) return true;
    if (!slowest.has_value()) return !RateNearSpaceLimit().has_value();
    Keyspace* const keyspace = deps_.families.KeyspaceOf(*slowest);
    return keyspace == nullptr || !RateOf(*keyspace, low_pri, now).has_value();
  });
  CountStall(cause, now);
  return absl::OkStatus();
}

// The time counts once, however many threads wait.
void Backpressure::CountStall(StallCause cause, absl::Duration start) {
  const absl::Duration now = deps_.options.clock->Monotonic();
  deps_.metrics.AddStall(cause,
                         now - std::min(now, std::max(start, counted_until_)));
  counted_until_ = now;
}

void Backpressure::NoteFlushes() {
  const FlushQueue& queue = deps_.flushes.queue();
  if (queue.empty() && !flushes_.is_due()) return;
  flushes_.Note(deps_.metrics.Now(), queue.seals().size(), !queue.empty());
}

// Only those trees count whose compactions writes wait for.
void Backpressure::NoteShape() {
  ++shapes_;
  NoteFlushes();
  bool is_full = false;
  deps_.compactions.VisitStrained(
      Strain::kStopsWrites, [&](const auto& family) LISSOM_DB_LOCKED {
        const Keyspace& keyspace = family->keyspace();
        is_full = is_full || keyspace.Level0IsFull(*keyspace.version());
        return is_full;
      });
  level0_is_full_.store(is_full, std::memory_order_relaxed);
  budget_.NoteShape();
  Keyspace::Pressure highest;
  const Keyspace* strained = nullptr;
  const auto slows = [&](const auto& family) LISSOM_DB_LOCKED {
    Keyspace& keyspace = family->keyspace();
    const std::shared_ptr<const Version> version = keyspace.version();
    Keyspace::Pressure its = keyspace.PressureOf(*version);
    if (const auto limit = keyspace.LimitReached(*version)) {
      double& at_limit =
          limit == StallCause::kLevel0Files ? its.level0 : its.pending;
      at_limit = std::max(at_limit, 1.0);
    }
    if (std::max(its.level0, its.pending) <=
            std::max(highest.level0, highest.pending) ||
        !WaitsForCompactions(keyspace)) {
      return false;
    }
    highest = its;
    strained = &keyspace;
    return true;  // The most strained family comes first.
  };
  deps_.compactions.VisitStrained(Strain::kSlowsWrites, slows);
  WriteThrottle& throttle = deps_.state.throttle();
  throttle.Set(StallCause::kLevel0Files, highest.level0);
  throttle.Set(StallCause::kPendingCompaction, highest.pending);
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
  // A put during a flush may have found no room for a requested one. Without
  // timers only the next put can begin it.
  if (budget_.FlushesHoldTooMuch(0) ||
      !deps_.flushes.queue().Requested().empty()) {
    deps_.writes.NeedRoom();
  }
}

void Backpressure::NoteCondition(StallCondition now, const Stall& stall) {
  if (now == condition_) return;
  const StallCondition before = std::exchange(condition_, now);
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

}  // namespace lissom
