// The rules that remove data that nobody needs any more, and that keep tables
// small enough for that. The manual promises some of their thresholds.
#include <algorithm>
#include <cstdint>
#include <limits>
#include <tuple>
#include <utility>
#include <vector>

#include "db/compaction/dead_tables.h"
#include "db/compaction/rules.h"
#include "db/compaction/skipped_range.h"

namespace lissom {
namespace {

using Reason = CompactionPlan::Reason;

// Transactions release snapshots all the time, so a timer is cheaper than a
// search after each of them.
constexpr absl::Duration kSnapshotPoll = absl::Seconds(10);

uint64_t UncompressedBytes(const TableMetadata& table) {
  return table.raw_key_bytes + table.raw_value_bytes + table.blob_bytes;
}

// The bytes that the range deletes of the table hide from all readers.
uint64_t HiddenFromAll(const PlanSearch& search, const TableFile& table) {
  return search.conditions.AllSee(table.meta()) ? table.hidden_bytes() : 0;
}

// Estimates the bytes that a compaction of the table reclaims for each byte of
// the tables that it rewrites. The table itself may have expired values and
// versions that were kept for snapshots. If it goes down, each tombstone frees
// an entry of average size in every deeper level, and some of the values do so,
// too. Its range deletes free at least what was measured (hidden_bytes.h).
double ReclaimedPerByte(const PlanSearch& search, int level,
                        const TablePtr& table, bool goes_down) {
  // The assumed probability that a value hides an older value of its key.
  constexpr double kOverwrites = 0.25;
  const auto ratio = [](uint64_t a, uint64_t b) {
    return static_cast<double>(a) / std::max(static_cast<double>(b), 1.0);
  };
  const TableMetadata& meta = table->meta();
  double dead = 0;  // The share of the table itself.
  if (ExpiryDueAt(meta) <= search.conditions.expired_by) dead += 1.0 / 3;
  if (search.conditions.AllSee(meta)) {
    dead += ratio(meta.old_version_bytes, UncompressedBytes(meta));
    if (level == kLastLevel) dead += ratio(meta.Hides(), meta.entries);
  }
  const double hiding =
      static_cast<double>(meta.Hides()) +
      kOverwrites * static_cast<double>(meta.entries - meta.tombstones);
  double hidden = 0;
  uint64_t written = meta.size;
  // Of the deeper levels, only the first one with tables is merged.
  bool is_next = true;
  for (int n = level; (goes_down || level == 0) && n <= kLastLevel; ++n) {
    Version::Level older = search.version().Overlapping(n, SpanOf(meta));
    if (n == level) {  // In level 0, the tables after it are older.
      older.erase(older.begin(), std::ranges::find(older, table) + 1);
    }
    if (older.empty()) continue;
    uint64_t bytes = TotalBytes(older);
    if (n == level || std::exchange(is_next, false)) written += bytes;
    for (const auto& each : older) bytes += each->meta().blob_bytes;
    hidden += std::min(static_cast<double>(bytes),
                       hiding * ratio(bytes, TotalEntries(older)));
  }
  if (goes_down && !search.Waits(table)) {
    hidden =
        std::max(hidden, static_cast<double>(HiddenFromAll(search, *table)));
  }
  return std::min(dead, 1.0) * ratio(meta.size + meta.blob_bytes, written) +
         hidden * ratio(1, written);
}

// Returns the tables for which judge(level, table, add) calls add(reason,
// goes_down), those first that reclaim the most for each byte written. Of equal
// ones the deepest comes first, because its expired values need no tombstones,
// and then the oldest file. `tables` says which list of a level to judge.
template <typename Judge>
std::vector<RankedTable> ByGarbage(const PlanSearch& search,
                                   Version::Level LevelSummary::*tables,
                                   Judge judge) {
  std::vector<RankedTable> ranked;
  for (int n = 0; n <= kLastLevel; ++n) {
    for (const auto& table : search.version().summary(n).*tables) {
      judge(n, table, [&](Reason reason, bool goes_down) {
        if (!search.IsFree(*table)) return;
        ranked.push_back({ReclaimedPerByte(search, n, table, goes_down), n,
                          table, reason, goes_down});
      });
    }
  }
  std::ranges::stable_sort(ranked, {}, [](const RankedTable& each) {
    return std::tuple(-each.rank, -each.level, each.table->meta().number);
  });
  return ranked;
}

// Returns the first plan for one of the tables that is free and that `fit`
// accepts.
MaybePlan FirstThatFits(const PlanSearch& search,
                        const std::vector<RankedTable>& tables,
                        decltype(FitPlan) fit) {
  for (const auto& [rank, level, table, reason, goes_down] : tables) {
    MaybePlan plan = search.ForTable(reason, level, table, goes_down);
    if (plan.has_value()) plan = fit(*plan, search.space);
    if (plan.has_value()) return plan;
  }
  return std::nullopt;
}

// Is a quarter of this table below level 0 tombstones? In the last level a
// range delete hides only entries that a snapshot needed when the table was
// written, so one is enough. Above it, most range deletes are small. If each of
// them counted in full, a few would be enough to rewrite the whole next level,
// again and again. So they count in full only if they hide whole tables.
bool HidesMuch(int level, const TableMetadata& table) {
  const bool counts_in_full = level == kLastLevel || !table.covers.empty();
  const uint64_t hides =
      counts_in_full ? table.Hides() : table.tombstones + table.range_deletes;
  return (level > 0 && hides > 0 && hides >= table.entries / 4) ||
         (level == kLastLevel && table.range_deletes > 0);
}

// Must such a table wait until no snapshot is older than its newest change?
// Otherwise a compaction would not remove what it hides. Tombstones above the
// last level need not wait, because they only go down.
bool MustOutliveSnapshots(int level, const TableMetadata& table) {
  return level == kLastLevel || table.range_deletes > 0;
}

// Are the tombstones of level 0 a quarter of all values of a tree that has at
// least 16 MiB before compression?
bool Level0DeletesMuch(const Version& version) {
  constexpr uint64_t kMinBytes = uint64_t{16} << 20;
  uint64_t values = 0;
  uint64_t bytes = 0;
  for (const auto& level : version.summaries()) {
    values += level->entries - level->tombstones;
    bytes += std::max(level->bytes, level->raw_bytes) + level->blob_bytes;
  }
  return bytes >= kMinBytes && version.summary(0).tombstones >= values / 4;
}

// Was a quarter of the table, and at least 1 MiB, kept for snapshots?
bool HasManyOldVersions(const TableMetadata& table) {
  return table.old_version_bytes >=
         std::max(uint64_t{1} << 20, UncompressedBytes(table) / 4);
}

// Returns why ReclaimOtherGarbage should compact the table, if it should.
std::optional<Reason> OtherGarbageIn(const CompactionConditions& conditions,
                                     int level, const TableMetadata& table) {
  const bool all_see = conditions.AllSee(table);
  // No snapshot sees the values that a compaction kept from its filter.
  if (table.unfiltered_sequence > conditions.newest_snapshot)
    return Reason::kFilter;
  if (all_see && HasManyOldVersions(table)) return Reason::kSpace;
  // While writes wait for space, one expired value, one version that was kept
  // for a snapshot, or one tombstone is enough.
  if (!conditions.space.writes_wait) return std::nullopt;
  if (table.first_expiry != 0 &&
      table.first_expiry <=
          std::min(conditions.space.expired_by, conditions.expired_by)) {
    return Reason::kExpiry;
  }
  if (table.old_version_bytes > 0 &&
      (all_see ||
       table.older_snapshots !=
           SnapshotsBefore(table.largest_sequence, conditions.snapshots))) {
    return Reason::kSpace;
  }
  if (table.Hides() > 0 && (all_see || level < kLastLevel)) {
    return Reason::kTombstones;
  }
  return std::nullopt;
}

// Returns when a table of the level becomes older than `ttl`. A table without a
// creation time never does, and neither does a null pointer. In the last level
// tables age only if a filter must see their values again.
absl::Time OldFrom(const ColumnFamilyOptions& options, int level,
                   const TableMetadata* table) {
  constexpr uint64_t kLatest = std::numeric_limits<int64_t>::max();
  if (options.ttl <= absl::ZeroDuration() || table == nullptr ||
      table->creation_time == 0 || table->creation_time > kLatest ||
      (level == kLastLevel && options.compaction_filter_factory == nullptr)) {
    return absl::InfiniteFuture();
  }
  return absl::FromUnixSeconds(static_cast<int64_t>(table->creation_time)) +
         absl::Seconds(1) + options.ttl;
}

// Adds the tables that are due for their age to `due`, unless that is null.
// Returns when the next one will be due.
absl::Time FindOldTables(const Version& version,
                         const ColumnFamilyOptions& options,
                         const CompactionConditions& conditions,
                         std::vector<RankedTable>* due) {
  const absl::Time now = conditions.wall;
  absl::Time next = absl::InfiniteFuture();
  for (int n = 0; n <= kLastLevel; ++n) {
    const absl::Time first = OldFrom(options, n, version.summary(n).oldest);
    if (first > now) {
      next = std::min(next, first);
      continue;
    }
    for (const auto& table : version.level(n)) {
      const absl::Time old_from = OldFrom(options, n, &table->meta());
      if (old_from > now) {
        next = std::min(next, old_from);
      } else if (n == kLastLevel && old_from > conditions.rewrites_until) {
        // Nothing tells when rewrites_until is lifted, so look again soon.
        next = std::min(next, now + absl::Seconds(1));
      } else if (due != nullptr) {
        due->push_back({absl::ToDoubleSeconds(now - old_from), n, table});
      }
    }
  }
  return next;
}

// Of the tables and the free bytes. Puts leave a fifth free, so two tables of
// this size can always be merged.
uint64_t TenthOfSpace(const Version& version, const CompactionSpace& space) {
  return space.max_budget / 10 + version.TableBytes() / 10;
}

}  // namespace

// The shorter the disk space is, the less a plan has to free. After the last
// such plan, all entries that may hide others are in the last level.
MaybePlan FreeSpace(PlanSearch& search) {
  const double shortage = search.space.shortage;
  if (shortage <= 0 && !search.Level0IsStuck()) return std::nullopt;
  const double min_rank = std::max(0.5 * (1 - shortage), 0.001);
  std::vector<RankedTable> tables = ByGarbage(
      search, &LevelSummary::tables, [](int level, const TablePtr&, auto add) {
        if (level < kLastLevel) add(Reason::kSpace, true);
      });
  std::erase_if(tables, [&](const auto& each) { return each.rank < min_rank; });
  // Plans that are sure to fit come first. A due plan may still fit unless the
  // shortage is complete.
  MaybePlan plan = FirstThatFits(search, tables, FitPlan);
  if (plan.has_value() || shortage < 1) return plan;
  return FirstThatFits(search, tables, TryPlan);
}

// A table is rewritten if a third of it has expired for all readers. It goes
// down if it HidesMuch, or if the range deletes of the inputs hide at least a
// quarter as many bytes as the compaction reads. Range deletes that wait at the
// front of a journal start no compaction.
MaybePlan ReclaimMuchGarbage(PlanSearch& search) {
  const auto judge = [&](int level, const TablePtr& table, auto add) {
    const TableMetadata& meta = table->meta();
    if (ExpiryDueAt(meta) <= search.conditions.expired_by) {
      add(Reason::kExpiry, false);
    }
    if (level < kLastLevel && HiddenFromAll(search, *table) > 0 &&
        !search.Waits(table)) {
      add(Reason::kRangeDelete, true);
    }
    if (HidesMuch(level, meta) && (search.conditions.AllSee(meta) ||
                                   !MustOutliveSnapshots(level, meta))) {
      add(Reason::kTombstones, true);
    }
  };
  for (const auto& [rank, level, table, reason, goes_down] :
       ByGarbage(search, &LevelSummary::with_removable, judge)) {
    MaybePlan plan = reason == Reason::kTombstones
                         ? PlanForTombstones(search, level, table, 0)
                         : search.ForTable(reason, level, table, goes_down);
    if (!plan.has_value()) continue;
    if (reason != Reason::kRangeDelete) return plan;
    uint64_t hidden = 0;
    for (const auto& each : plan->inputs)
      hidden += HiddenFromAll(search, *each);
    if (hidden >= plan->input_bytes() / 4) return plan;
  }
  return std::nullopt;
}

MaybePlan ReclaimOtherGarbage(PlanSearch& search) {
  // Beside other plans it could take the tables that a due level needs next.
  if (search.running > 0) return std::nullopt;
  const bool level0_deletes_much = Level0DeletesMuch(search.version());
  const auto judge = [&](int level, const TablePtr& table, auto add) {
    const std::optional<Reason> reason =
        level == 0 && level0_deletes_much && table->meta().tombstones > 0
            ? Reason::kTombstones
            : OtherGarbageIn(search.conditions, level, table->meta());
    if (reason.has_value()) add(*reason, *reason == Reason::kTombstones);
  };
  return FirstThatFits(
      search, ByGarbage(search, &LevelSummary::with_removable, judge), FitPlan);
}

// A table whose entries are older than `ttl` goes down until they are in the
// last level. With a compaction filter it is rewritten there, too, and is then
// new. The oldest table comes first.
MaybePlan CompactOldTable(PlanSearch& search) {
  std::vector<RankedTable> due;
  FindOldTables(search.version(), search.options(), search.conditions, &due);
  SortByRank(due);
  for (const RankedTable& old : due) {
    MaybePlan plan = search.ForTable(Reason::kAge, old.level, old.table);
    if (plan.has_value()) return plan;
  }
  return std::nullopt;
}

// A table can be compacted only while as many bytes are free. So an ingested or
// flushed table is split if it has more than a tenth of the space, unless it is
// small beside the usual size. If that does not fit, an ingested table that is
// about as large as the free space is trimmed (table_trim.h).
MaybePlan SplitHugeTable(PlanSearch& search) {
  if (!search.may_split) return std::nullopt;
  const Version& version = search.version();
  const uint64_t free_bytes = search.conditions.space.max_budget;
  const uint64_t usual =
      std::max(search.options().target_file_size_base,
               search.options().write_buffer_size.value_or(0));
  const uint64_t tenth = TenthOfSpace(version, search.space);
  const uint64_t max_ingested = std::max(tenth, usual / 2 * 3);
  // On a small disk, compactions write tables of a sixteenth of the usual size.
  const uint64_t max_flushed = std::max(tenth, usual / 16);
  for (int n = 0; n <= kLastLevel; ++n) {
    if (version.summary(n).max_bytes <= (n == 0 ? max_flushed : max_ingested))
      continue;
    for (const auto& table : version.level(n)) {
      const TableMetadata& meta = table->meta();
      // What a compaction has not split, the next one would not split either.
      if (meta.global_sequence == 0 ? n > 0 || meta.size <= max_flushed
                                    : meta.size <= max_ingested)
        continue;
      MaybePlan plan = search.ForTable(Reason::kSpace, n, table, false);
      if (!plan.has_value()) continue;
      plan->kind = CompactionPlan::Kind::kMerge;
      plan = FitPlan(*plan, search.space);
      if (!plan.has_value() && search.may_trim && meta.global_sequence != 0 &&
          meta.size > free_bytes / 8 * 7) {
        plan = search.IfFree(search.Stay(Reason::kSpace, n, {table},
                                         CompactionPlan::Kind::kTrim));
        if (plan.has_value()) plan->budget = search.space.max_budget / 2;
      }
      if (!plan.has_value()) continue;
      // Beside a reduced budget, usual tables look huge, too.
      plan->splits = free_bytes != UINT64_MAX;
      return plan;
    }
  }
  return std::nullopt;
}

// The result may make the tables due. Tables of the last level need no
// estimate, because one range delete makes them due.
MaybePlan MeasureRangeDeletes(PlanSearch& search) {
  // A compaction that becomes due meanwhile may have to wait for the plan.
  constexpr size_t kMaxTables = 16;
  if (search.claims().measures || search.too_large) return std::nullopt;
  for (int n = 0; n < kLastLevel; ++n) {
    Version::Level inputs;
    for (const auto& table : search.version().range_delete_tables(n)) {
      if (!table->is_measured()) inputs.push_back(table);
      if (inputs.size() == kMaxTables) break;
    }
    if (inputs.empty()) continue;
    return search.Stay(Reason::kRangeDelete, n, std::move(inputs),
                       CompactionPlan::Kind::kMeasure);
  }
  return std::nullopt;
}

void LimitSmallTables(const PlanSearch& search, CompactionPlan& plan) {
  if (plan.reason != Reason::kSmallTables) return;
  const uint64_t max_bytes =
      TenthOfSpace(search.version(), search.conditions.space);
  while (plan.inputs.size() > 1 && TotalBytes(plan.inputs) > max_bytes)
    plan.inputs.pop_back();
}

PickAgain WhenToPickAgain(const Version& version,
                          const ColumnFamilyOptions& options,
                          const CompactionConditions& conditions) {
  if (options.disable_auto_compactions) return {};
  const absl::Time now = conditions.wall;
  PickAgain again = {
      .snapshot = HiddenFrom(version, conditions.snapshots),
      .time = FindOldTables(version, options, conditions, nullptr)};
  for (int n = 0; n <= kLastLevel; ++n) {
    for (const auto& table : MayHaveSkips(version, n)) {
      const TableMetadata& meta = table->meta();
      if (!conditions.AllSee(meta) &&
          ((MustOutliveSnapshots(n, meta) && HidesMuch(n, meta)) ||
           SkipScore(*table, meta.entries) >= 1 || table->hidden_bytes() > 0 ||
           HasManyOldVersions(meta))) {
        again.snapshot = std::min(again.snapshot, meta.largest_sequence);
      }
      if (meta.unfiltered_sequence != 0) {
        again.time = std::min(again.time, now + kSnapshotPoll);
      }
      // A table that is due gets a timer, too: the clock may go back before its
      // job begins.
      if (const ExpiryTime due = ExpiryDueAt(meta); due != kNeverExpires) {
        const absl::Time at = FromExpiryTime(due);
        again.time = std::min(again.time, at > now ? at : now + kSnapshotPoll);
      }
    }
  }
  return again;
}

size_t SnapshotsBefore(SequenceNumber sequence,
                       std::span<const SequenceNumber> snapshots) {
  return static_cast<size_t>(std::ranges::lower_bound(snapshots, sequence) -
                             snapshots.begin());
}

}  // namespace lissom
