// The rules that remove data that nobody needs any more, and that keep tables
// small enough for that. The manual promises some of their thresholds.
#include <algorithm>
#include <cstdint>
#include <limits>
#include <tuple>
#include <utility>
#include <vector>

#include "db/compaction/dead_tables.h"
#include "db/compaction/hidden_bytes.h"
#include "db/compaction/rules.h"

namespace lissom {
namespace {

using Reason = CompactionPlan::Reason;

// Transactions release snapshots all the time, so a timer is cheaper than a
// search after each of them.
constexpr absl::Duration kSnapshotPoll = absl::Seconds(10);

uint64_t UncompressedBytes(const TableMetadata& table) {
  return table.raw_key_bytes + table.raw_value_bytes + table.blob_bytes;
}

// The bytes that the deletes of the table hide from all readers.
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
  const TableMetadata& meta = table->meta();
  double dead = 0;  // The share of the table itself.
  if (ExpiryDueAt(meta) <= search.conditions.expired_by) dead += 1.0 / 3;
  if (search.conditions.AllSee(meta)) {
    dead += RatioOf(meta.old_version_bytes, UncompressedBytes(meta));
    if (level == kLastLevel) dead += RatioOf(meta.Hides(), meta.entries);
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
    hidden += std::min(
        static_cast<double>(bytes),
        hiding * RatioOf(bytes, SumOf(older, &TableMetadata::entries)));
  }
  if (goes_down && !search.Waits(table)) {
    hidden =
        std::max(hidden, static_cast<double>(HiddenFromAll(search, *table)));
  }
  return std::min(dead, 1.0) * RatioOf(meta.size + meta.blob_bytes, written) +
         hidden * RatioOf(1, written);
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

// A reason to compact a table.
struct Garbage {
  enum Urgency {
    kDue,       // The disk counts as full if the plan does not fit.
    kOptional,  // The plan runs if it fits.
    kIfCheap,   // It must also free enough for each byte that it writes.
  };
  int level = 0;
  TablePtr table;
  Reason reason = Reason::kSpace;
  Urgency urgency = kDue;
  double rank = 0;

  // Otherwise the table is rewritten in its level.
  bool GoesDown() const {
    return reason == Reason::kTombstones || reason == Reason::kRangeDelete ||
           reason == Reason::kAge || reason == Reason::kErasure ||
           urgency == kIfCheap;
  }
};

// Finds the garbage that is worth a compaction now, and the time or snapshot
// that the other garbage waits for.
struct GarbageSearch {
  // With `takes_overwrites`, any table above the last level may be a candidate.
  void Run(bool takes_overwrites) {
    // CollectBlobGarbage empties these files, as soon as it has the space.
    if (HasCome(BlobErasureDueAt(options, version.blobs())))
      LookAgainAfter(kSnapshotPoll);
    for (int n = 0; n <= kLastLevel; ++n) {
      const LevelSummary& level = version.summary(n);
      const bool is_cheap = takes_overwrites && n < kLastLevel;
      for (const auto& table : level.with_removable) Judge(n, table);
      // Their files have dead bytes, even if their level is no longer due.
      for (const auto& table : level.partial) {
        if (conditions.interrupts) break;  // That would not help level 0.
        found.push_back({n, table, Reason::kLevelSize, Garbage::kOptional});
      }
      if (!HasCome(OldFrom(options, n, level.oldest)) && !is_cheap) continue;
      for (const auto& table : level.tables) {
        if (is_cheap)
          found.push_back({n, table, Reason::kSpace, Garbage::kIfCheap});
        if (IsOld(n, table->meta())) found.push_back({n, table, Reason::kAge});
      }
    }
  }

  void Judge(int level, const TablePtr& table) {
    using enum Garbage::Urgency;
    const TableMetadata& meta = table->meta();
    const auto add = [&](Reason reason, Garbage::Urgency urgency) {
      found.push_back({level, table, reason, urgency});
    };
    // A third of the table has expired for all readers. It gets a timer even
    // then, because the clock may go back before its job begins.
    if (const ExpiryTime due = ExpiryDueAt(meta); due != kNeverExpires) {
      if (HasCome(FromExpiryTime(due))) LookAgainAfter(kSnapshotPoll);
      if (due <= conditions.expired_by) add(Reason::kExpiry, kDue);
    }
    if (level < kLastLevel && table->hidden_bytes() > 0 && AllSee(meta))
      add(Reason::kRangeDelete, kDue);
    // Tombstones above the last level need not wait for snapshots, because they
    // only go down.
    const bool only_descends = level < kLastLevel && meta.range_deletes == 0;
    if (HidesMuch(level, meta) && (only_descends || AllSee(meta)))
      add(Reason::kTombstones, kDue);
    if (level == 0 && meta.tombstones > 0 && Level0DeletesMuch(version))
      add(Reason::kTombstones, kOptional);
    // No snapshot sees the values that a compaction kept from its filter.
    if (meta.unfiltered_sequence != 0) LookAgainAfter(kSnapshotPoll);
    if (meta.unfiltered_sequence > conditions.newest_snapshot)
      add(Reason::kFilter, kOptional);
    // A quarter of the table, and at least 1 MiB, was kept for snapshots.
    if (meta.old_version_bytes >=
            std::max(uint64_t{1} << 20, UncompressedBytes(meta) / 4) &&
        AllSee(meta)) {
      add(Reason::kSpace, kOptional);
    }
    if (!conditions.interrupts && MustErase(level, meta)) {
      found.push_back({level, table, Reason::kErasure, kOptional, -1. * level});
      LookAgainAfter(kSnapshotPoll);  // In case it does not fit on the disk.
    }
    // While writes wait for space, one expired value, one version that was kept
    // for a snapshot, or one tombstone is enough.
    if (!conditions.space.writes_wait) return;
    if (meta.first_expiry != 0 &&
        meta.first_expiry <=
            std::min(conditions.space.expired_by, conditions.expired_by)) {
      add(Reason::kExpiry, kOptional);
    } else if (meta.old_version_bytes > 0 &&
               (conditions.AllSee(meta) ||
                meta.older_snapshots !=
                    SnapshotsBefore(meta.largest_sequence,
                                    conditions.snapshots))) {
      add(Reason::kSpace, kOptional);
    } else if (meta.Hides() > 0 &&
               (level < kLastLevel || conditions.AllSee(meta))) {
      add(Reason::kTombstones, kOptional);
    }
  }

  // Old tombstones go down until only snapshots can keep them.
  bool MustErase(int level, const TableMetadata& table) {
    const Erasure& kept = table.erasure;
    if (kept.expiry != 0) LookAgainAfter(kSnapshotPoll);
    return (kept.expiry != 0 && kept.expiry <= conditions.expired_by) ||
           (kept.sequence != 0 && HasEnded(kept.snapshots, kept.sequence)) ||
           (HasCome(ErasureDueAt(options, table.DeletionTime())) &&
            (level == 0 || version.OverlapsBelow(level + 1, SpanOf(table)) ||
             HasEnded(table.older_snapshots, table.largest_sequence)));
  }

  // Has one of the `count` snapshots before `sequence` ended? Any of them may
  // have been the only one that kept a value.
  bool HasEnded(uint64_t count, SequenceNumber sequence) {
    const size_t left = SnapshotsBefore(sequence, conditions.snapshots);
    if (left == 0 || left < count) return true;
    again.snapshot = std::min(again.snapshot, sequence);
    if (left > 1) LookAgainAfter(kSnapshotPoll);
    return false;
  }

  // A table whose entries are older than `ttl` goes down until they are in the
  // last level. With a compaction filter it is rewritten there, too, and is
  // then new.
  bool IsOld(int level, const TableMetadata& table) {
    const absl::Time old_from = OldFrom(options, level, &table);
    if (!HasCome(old_from)) return false;
    if (level < kLastLevel || old_from <= conditions.rewrites_until)
      return true;
    // Nothing tells when rewrites_until is lifted, so look again soon.
    LookAgainAfter(absl::Seconds(1));
    return false;
  }

  // If these two return false, they note what the garbage waits for.
  bool AllSee(const TableMetadata& table) {
    if (conditions.AllSee(table)) return true;
    again.snapshot = std::min(again.snapshot, table.largest_sequence);
    return false;
  }
  bool HasCome(absl::Time time) {
    if (time > conditions.wall) again.time = std::min(again.time, time);
    return time <= conditions.wall;
  }
  void LookAgainAfter(absl::Duration wait) {
    again.time = std::min(again.time, conditions.wall + wait);
  }

  const Version& version;
  const ColumnFamilyOptions& options;
  const CompactionConditions& conditions;
  std::vector<Garbage> found = {};
  PickAgain again = {};
};

// Returns the plan if it is free. Measured deletes must hide at least 25% of
// the weight of its tables, and those that wait at the front of a journal start
// no compaction.
MaybePlan PlanFor(const PlanSearch& search, const Garbage& garbage) {
  const auto& [level, table, reason, urgency, rank] = garbage;
  if (reason == Reason::kTombstones && urgency == Garbage::kDue)
    return PlanForTombstones(search, level, table, 0);
  MaybePlan plan = search.ForTable(reason, level, table, garbage.GoesDown());
  if (!plan.has_value() || reason != Reason::kRangeDelete) return plan;
  uint64_t hidden = 0;
  for (const auto& each : plan->inputs) hidden += HiddenFromAll(search, *each);
  if (table->meta().range_deletes == 0) plan->reason = Reason::kTombstones;
  if (search.Waits(table) ||
      hidden < SumOf(plan->tables(), &TableMetadata::weight) / 4) {
    plan.reset();
  }
  return plan;
}

// Of the tables and the free bytes. Puts leave a fifth free, so two tables of
// this size can always be merged.
uint64_t TenthOfSpace(const Version& version, const CompactionSpace& space) {
  return space.max_budget / 10 + version.TableBytes() / 10;
}

}  // namespace

// The table that reclaims the most for each byte written comes first. Of equal
// ones the deepest comes first, because its expired values need no tombstones,
// and then the oldest file. Erasures follow, from the top, so that they rewrite
// deep tables once. Tables that are only due for `ttl` come last, oldest first.
//
// The shorter the disk space is, the less a plan has to free. After the last
// such plan, all entries that may hide others are in the last level.
MaybePlan ReclaimGarbage(const PlanSearch& search) {
  const double shortage = search.space.shortage;
  const double min_rank = std::max(0.5 * (1 - shortage), 0.001);
  GarbageSearch all = {search.version(), search.options(), search.conditions};
  all.Run(/*takes_overwrites=*/shortage > 0 || search.Level0IsStuck());
  for (Garbage& each : all.found) {
    if (each.reason == Reason::kErasure) continue;
    each.rank =
        each.reason == Reason::kAge
            ? -static_cast<double>(each.table->meta().creation_time)
            : ReclaimedPerByte(search, each.level, each.table, each.GoesDown());
  }
  std::ranges::stable_sort(all.found, {}, [](const Garbage& each) {
    return std::tuple(-each.rank, -each.level, each.table->meta().number);
  });
  MaybePlan hoped_for;
  MaybePlan too_large;
  for (const Garbage& each : all.found) {
    const bool is_cheap = each.urgency == Garbage::kIfCheap;
    if (is_cheap && each.rank < min_rank) continue;
    const MaybePlan plan = PlanFor(search, each);
    if (!plan.has_value()) continue;
    if (MaybePlan fitting = FitPlan(*plan, search.space)) return fitting;
    // Plans that are sure to fit come first. A due plan may still fit unless
    // the shortage is complete.
    if (is_cheap && shortage >= 1 && !hoped_for.has_value())
      hoped_for = TryPlan(*plan, search.space);
    if (each.urgency == Garbage::kDue && !too_large.has_value())
      too_large = plan;
  }
  return hoped_for.has_value() ? hoped_for : too_large;
}

// A table can be compacted only while as many bytes are free. So an ingested or
// flushed table is split if it has more than a tenth of the space, unless it is
// small beside the usual size. If that does not fit, an ingested table that is
// about as large as the free space is trimmed (table_trim.h).
MaybePlan SplitHugeTable(const PlanSearch& search) {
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
MaybePlan MeasureRangeDeletes(const PlanSearch& search) {
  // A compaction that becomes due meanwhile may have to wait for the plan.
  constexpr size_t kMaxTables = 16;
  if (search.claims().measures) return std::nullopt;
  for (int n = 0; n < kLastLevel; ++n) {
    Version::Level inputs;
    const LevelSummary& level = search.version().summary(n);
    for (const auto& table : MeasuresTombstones(search.version())
                                 ? level.with_removable
                                 : level.with_range_deletes) {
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
  GarbageSearch all = {version, options, conditions};
  all.again.snapshot = HiddenFrom(version, conditions.snapshots);
  all.Run(/*takes_overwrites=*/false);
  for (int n = 0; n <= kLastLevel; ++n) {
    if (!version.summary(n).slows_reads) continue;
    for (const auto& table : version.level(n)) {
      if (table->has_slow_tombstones()) all.AllSee(table->meta());
    }
  }
  return all.again;
}

absl::Time ErasureDueAt(const ColumnFamilyOptions& options, uint64_t time) {
  if (time == 0) return absl::UnixEpoch();
  if (time > INT64_MAX || options.max_tombstone_age == absl::ZeroDuration())
    return absl::InfiniteFuture();
  return absl::UnixEpoch() + absl::Seconds(time) + options.max_tombstone_age;
}

Erasure KeptIn(const TableMetadata& table, Erasure wanted,
               std::span<const SequenceNumber> snapshots, ExpiryTime expired) {
  const auto sequence = std::min(wanted.sequence, table.largest_sequence);
  const size_t older = SnapshotsBefore(sequence, snapshots);
  const ExpiryTime expiry = std::min(wanted.expiry, table.last_expiry);
  Erasure kept;
  if (older > 0 && table.old_version_bytes + table.Hides() > 0)
    kept = {.sequence = sequence, .snapshots = older};
  if (expiry >= table.first_expiry && expiry > expired) kept.expiry = expiry;
  return kept;
}

size_t SnapshotsBefore(SequenceNumber sequence,
                       std::span<const SequenceNumber> snapshots) {
  return static_cast<size_t>(std::ranges::lower_bound(snapshots, sequence) -
                             snapshots.begin());
}

}  // namespace lissom
