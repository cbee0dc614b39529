#include "db/control/slowdown.h"

#include <algorithm>
#include <utility>

namespace lissom {
namespace {

// No job frees space at a rate that could be measured. At the pressures 0.1,
// 0.5 and 0.9, this allows 576, 64 and 7 MiB per second.
double RateWhileSpaceIsFreed(double pressure) {
  return (64 << 20) * (1 - pressure) / pressure;
}

}  // namespace

bool Slowdown::WaitsForCompactions(Keyspace& keyspace) {
  if (keyspace.compactions().running() > 0) return true;
  FamilyThrottle& throttle = keyspace.throttle();
  if (throttle.answered_at != shapes_) {
    throttle.waits_for_compactions = deps_.compactions.WritesWaitFor(
        keyspace, deps_.compactions.CurrentConditions());
    throttle.answered_at = shapes_;
  }
  return throttle.waits_for_compactions;
}

std::optional<Slowdown::Rate> Slowdown::RateOf(Keyspace& keyspace, bool low_pri,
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
  if (pressure.pending > pressure.garbage) {
    limit(StallCause::kPendingCompaction, pressure.pending,
          (1 - pressure.pending) * 2 *
              options.level0_file_num_compaction_trigger * table,
          throttle.level0);
  }
  if (pressure.garbage >= WriteThrottle::kMinPressure) {
    const double rate = keyspace.collection_rate().ForWrites(
        now, pressure.garbage, keyspace.write_buffer_size());
    if (!lowest.has_value() || rate < lowest->bytes_per_second)
      lowest = {StallCause::kPendingCompaction, rate, lowest.has_value()};
    // The parts of 50 writers fit into the Pacer's longest wait. The min size
    // keeps writes going even if the collection hangs.
    lowest->max_bytes = std::max(rate / 50, 65536.0);
  }
  return lowest;
}

std::optional<Slowdown::Rate> Slowdown::RateNearSpaceLimit() const {
  const double pressure =
      std::min(deps_.state.throttle().pressure(StallCause::kSpaceLimit), 0.99);
  if (pressure == 0) return std::nullopt;
  return Rate{StallCause::kSpaceLimit, RateWhileSpaceIsFreed(pressure)};
}

uint64_t Slowdown::DelayedRate(Keyspace& keyspace) {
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

absl::StatusOr<Slowdown::Delay> Slowdown::Charge(
    std::span<const FamilyShare> shares, bool low_pri, bool no_slowdown,
    absl::Duration now) {
  Delay longest;
  const auto charge = [&](Pacer& pacer, size_t bytes, const Rate& rate,
                          std::optional<uint32_t> family) {
    const absl::Duration time = pacer.Admit(now, bytes, rate.bytes_per_second);
    if (time > longest.time) longest = {rate.cause, time, family};
  };
  const std::optional<Rate> for_space = RateNearSpaceLimit();
  std::vector<FamilyShare> unpaid;
  for (const FamilyShare& share : shares) {
    Keyspace* const keyspace = deps_.families.KeyspaceOf(share.family);
    std::optional<Rate> rate;
    if (keyspace != nullptr)
      rate = RateOf(*keyspace, low_pri, now, no_slowdown);
    size_t bytes = share.bytes;
    if (rate.has_value() && static_cast<double>(bytes) > rate->max_bytes) {
      bytes = static_cast<size_t>(rate->max_bytes);
      unpaid.push_back({.family = share.family, .bytes = share.bytes - bytes});
    }
    if (for_space) charge(space_pacer_, bytes, *for_space, std::nullopt);
    if (!rate.has_value()) continue;
    FamilyThrottle& throttle = keyspace->throttle();
    Pacer& pacer = low_pri ? throttle.low_pri_pacer : throttle.pacer;
    // Near max_space_bytes, deletes must not be rejected, as they free space.
    if (no_slowdown &&
        deps_.state.throttle().cause() != StallCause::kSpaceLimit &&
        (rate->is_near_stop || bytes < share.bytes ||
         Pacer(pacer).Admit(now, 0, 1) > absl::ZeroDuration())) {
      return StalledError(rate->cause);
    }
    charge(pacer, bytes, *rate, share.family);
  }
  longest.unpaid = std::move(unpaid);
  return longest;
}

bool Slowdown::IsOver(const Delay& delay, bool low_pri, absl::Duration now) {
  if (!delay.family.has_value()) return !RateNearSpaceLimit().has_value();
  Keyspace* const keyspace = deps_.families.KeyspaceOf(*delay.family);
  return keyspace == nullptr || !RateOf(*keyspace, low_pri, now).has_value();
}

void Slowdown::NoteFlushes() {
  const FlushQueue& queue = deps_.flushes.queue();
  if (queue.empty() && !flushes_.is_due()) return;
  flushes_.Note(deps_.metrics.Now(), queue.seals().size(), !queue.empty());
}

// Only those trees count whose compactions writes wait for.
const Keyspace* Slowdown::NoteShape() {
  ++shapes_;
  NoteFlushes();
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
  return strained;
}

}  // namespace lissom
