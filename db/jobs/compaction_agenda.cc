#include "db/jobs/compaction_agenda.h"

#include <algorithm>
#include <cmath>
#include <limits>
#include <utility>

#include "absl/time/time.h"
#include "util/guarded.h"

namespace lissom {
namespace {

constexpr int64_t kRankAtLimit = std::numeric_limits<int64_t>::min();

// 0: writes to no family are slowed down because of this one.
int64_t RankInQueue(const Keyspace& keyspace,
                    const Version& version) LISSOM_DB_LOCKED {
  if (keyspace.LimitReached(version).has_value()) return kRankAtLimit;
  // Below the limits a pressure is at most 1.
  constexpr double kSteps = 1e9;
  const Keyspace::Pressure pressure = keyspace.PressureOf(version);
  return -static_cast<int64_t>(
      std::ceil(kSteps * std::clamp(std::max(pressure.level0, pressure.pending),
                                    0.0, 1.0)));
}

bool Level0NearsSlowdown(const Keyspace& keyspace,
                         const Version& version) LISSOM_DB_LOCKED {
  const ColumnFamilyOptions& options = keyspace.current_options();
  return !options.disable_auto_compactions &&
         std::ssize(version.level(0)) >=
             std::max(keyspace.compactions().Targets(version).level0_tables,
                      options.level0_slowdown_writes_trigger / 2);
}

bool IsBusy(const Family& family) LISSOM_DB_LOCKED {
  const CompactionScheduler& compactions = family.keyspace().compactions();
  return compactions.running() > 0 || compactions.waits_for_space() ||
         compactions.waits_to_trim() || !compactions.error().ok();
}

// No range delete of the version has a larger sequence.
SequenceNumber NewestRangeDeleteOf(const Version& version) {
  SequenceNumber newest = 0;
  for (int n = 0; n < Version::kLevels; ++n) {
    newest = std::max(newest, MaxOf(version.range_delete_tables(n),
                                    &TableMetadata::largest_sequence));
  }
  return newest;
}

}  // namespace

void CompactionAgenda::Add(uint32_t family) {
  const bool before = std::exchange(all_have_changed_, true);
  Quietly([&] {
    added_.insert(family);
    all_have_changed_ = before;
  });
}

void CompactionAgenda::Update(const Conditions& conditions) {
  // Families with only postponed work are not in the queue.
  if (std::exchange(postpones_, conditions.allows_postponing) &&
      !conditions.allows_postponing) {
    all_have_changed_ = true;
  }
  // The flag stays set if a step below throws an exception.
  const bool all = std::exchange(all_have_changed_, true);
  std::set<uint32_t> changed = versions_.TakeChangedFamilies();
  changed.merge(added_);
  added_.clear();
  // A table under a range delete waits only for the snapshots that see it. The
  // oldest one need not be among them.
  const bool any_has_ended =
      SnapshotsBefore(newest_range_delete_, conditions.snapshots) <
      older_snapshots_;
  by_snapshot_.CopyUpTo(
      any_has_ended ? kMaxSequence : conditions.oldest_snapshot, changed);
  by_time_.CopyUpTo(conditions.wall, changed);
  if (all) {
    families_.ForEach([&](const auto& family) { changed.insert(family->id); });
  }
  for (const uint32_t id : changed) Rank(id, conditions);
  older_snapshots_ =
      SnapshotsBefore(newest_range_delete_, conditions.snapshots);
  all_have_changed_ = false;
}

void CompactionAgenda::Rank(uint32_t id, const Conditions& conditions) {
  by_snapshot_.Erase(id);
  by_time_.Erase(id);
  urgent_.erase(id);
  Keyspace* const keyspace = families_.KeyspaceOf(id);
  if (keyspace == nullptr) return queue_.Erase(id);  // Dropped, or being made.
  const std::shared_ptr<const Version> version = keyspace->version();
  const int64_t rank = RankInQueue(*keyspace, *version);
  queue_.Set(id, rank);
  if (rank < 0 || Level0NearsSlowdown(*keyspace, *version)) urgent_.insert(id);
  const PickAgain again = lissom::WhenToPickAgain(
      *version, keyspace->current_options(), conditions);
  if (again.snapshot < kMaxSequence) {
    by_snapshot_.Set(id, again.snapshot);
    newest_range_delete_ =
        std::max(newest_range_delete_, NewestRangeDeleteOf(*version));
  }
  if (again.time < absl::InfiniteFuture()) by_time_.Set(id, again.time);
}

std::shared_ptr<Family> CompactionAgenda::Search(
    const Conditions& conditions, absl::FunctionRef<bool(Family&)> has_work) {
  Update(conditions);
  for (auto next = queue_.order().begin(); next != queue_.order().end();) {
    const auto [rank, id] = *next++;
    if (conditions.interrupts && !urgent_.contains(id)) continue;
    const std::shared_ptr<Family>& family = families_.FindShared(id);
    if (family != nullptr && has_work(*family)) return family;
    if (conditions.interrupts) continue;  // It may have other work.
    if (family == nullptr || (rank == 0 && !IsBusy(*family))) queue_.Erase(id);
  }
  std::shared_ptr<Family> found;
  if (conditions.interrupts || conditions.space.shortage <= 0) return found;
  families_.ForEach([&](const auto& family) LISSOM_DB_LOCKED {
    if (found != nullptr || queue_.Contains(family->id)) return;
    if (has_work(*family)) found = family;
    if (found != nullptr || IsBusy(*family)) Add(family->id);
  });
  return found;
}

std::optional<CompactionPlan> CompactionAgenda::Next(
    Family& family, const Conditions& conditions) {
  busy_.insert(family.id);  // Nothing may throw once there is a plan.
  Keyspace& keyspace = family.keyspace();
  std::optional<CompactionPlan> plan =
      keyspace.compactions().Next(keyspace.version(), conditions);
  if (plan.has_value()) {
    queue_.MoveBack(family.id);
  } else if (keyspace.compactions().HasWork(keyspace.version(), conditions)) {
    Add(family.id);  // A request has found no space, but there is other work.
  }
  return plan;
}

PickAgain CompactionAgenda::WhenToPickAgain(const Conditions& conditions) {
  Update(conditions);
  return {.snapshot = by_snapshot_.LowestOr(kMaxSequence),
          .time = by_time_.LowestOr(absl::InfiniteFuture())};
}

void CompactionAgenda::VisitStrained(Strain strain, VisitUntil visit) const {
  if (all_have_changed_) {
    families_.ForEach(visit);
    return;
  }
  const int64_t max_rank = strain == Strain::kStopsWrites ? kRankAtLimit : -1;
  for (const auto& [rank, id] : queue_.order()) {
    if (rank > max_rank) return;
    const std::shared_ptr<Family>& family = families_.FindShared(id);
    if (family != nullptr && visit(family)) return;
  }
}

void CompactionAgenda::ForEachBusy(
    absl::FunctionRef<void(CompactionScheduler&)> visit) {
  for (auto id = busy_.begin(); id != busy_.end();) {
    const std::shared_ptr<Family>& family = families_.FindShared(*id);
    if (family != nullptr && IsBusy(*family)) {
      visit(family->keyspace().compactions());
      ++id;
    } else {
      id = busy_.erase(id);
    }
  }
}

}  // namespace lissom
