#include "db/compaction/leveled_picker.h"

#include <algorithm>
#include <cstddef>
#include <limits>
#include <string>
#include <utility>
#include <vector>

#include "db/compaction/expired_tables.h"
#include "db/compaction/front_deletes.h"
#include "db/compaction/skipped_range.h"
#include "util/check.h"

namespace lissom {
namespace {

using Reason = CompactionPlan::Reason;

constexpr size_t kMinMerged = LevelSummary::kRunTables;

// If the tables of level 0 overlap more than this many times their own bytes in
// the output level, they are merged within level 0 instead.
constexpr double kMaxBelow = 10;

// Returns the time that reads have spent on skipping the tombstones of the
// table, divided by the time of a compaction that writes `entries` entries.
// From 1 on, that compaction is due.
double SkipScore(const TableFile& table, uint64_t entries) {
  return static_cast<double>(table.skipped_tombstones()) /
         static_cast<double>(SkipsWorthWriting(entries));
}

// Returns the tables of a run of neighbours that are worth merging; empty if
// there are none. The new table has at least twice as many entries as any of
// them. So an entry is rewritten only as many times as the number of entries in
// its table can double.
Version::Tables WorthMerging(Version::Tables run) {
  if (run.size() < kMinMerged) return {};
  uint64_t entries = 0;
  size_t largest = 0;
  for (size_t i = 0; i < run.size(); ++i) {
    entries += run[i]->meta().entries;
    if (run[i]->meta().entries > run[largest]->meta().entries) largest = i;
  }
  if (entries >= 2 * run[largest]->meta().entries) return run;
  const Version::Tables left = WorthMerging(run.first(largest));
  return left.empty() ? WorthMerging(run.subspan(largest + 1)) : left;
}

// Does the table hide so much that it should be compacted? In the last level a
// range delete hides only entries that a snapshot needed when the table was
// written. Above it, most range deletes are small. If each of them counted in
// full, a few would be enough to rewrite the whole next level, again and again.
bool HidesMuch(int level, const TableMetadata& table) {
  const bool counts_in_full = level == kLastLevel || !table.covers.empty();
  const uint64_t hides =
      counts_in_full ? table.Hides() : table.tombstones + table.range_deletes;
  return (hides > 0 && hides >= table.entries / 4) ||
         (level == kLastLevel && table.range_deletes > 0);
}

// Must such a table wait until no snapshot is older than its newest change?
// Otherwise a compaction would not remove what it hides. Tombstones above the
// last level need not wait, because they only go down.
bool MustOutliveSnapshots(int level, const TableMetadata& table) {
  return level == kLastLevel || table.range_deletes > 0;
}

// Returns when the table becomes older than `ttl`. A table without a creation
// time never does.
absl::Time OldFrom(const TableMetadata& table,
                   const ColumnFamilyOptions& options) {
  constexpr auto kLatest =
      static_cast<uint64_t>(std::numeric_limits<int64_t>::max());
  if (options.ttl <= absl::ZeroDuration() || table.creation_time == 0 ||
      table.creation_time > kLatest) {
    return absl::InfiniteFuture();
  }
  return absl::FromUnixSeconds(static_cast<int64_t>(table.creation_time)) +
         absl::Seconds(1) + options.ttl;
}

// A filter must see old values again, also where they cannot go deeper.
int LastLevelThatAges(const ColumnFamilyOptions& options) {
  return options.compaction_filter_factory != nullptr ? kLastLevel
                                                      : kLastLevel - 1;
}

// Returns the time by which a table of the level must be old to be due.
absl::Time AgeTime(int level, const PickContext& context) {
  return level == kLastLevel ? std::min(context.now, context.rewrites_until)
                             : context.now;
}

// Returns when the first table of the level becomes old.
absl::Time OldFrom(const LevelSummary& level,
                   const ColumnFamilyOptions& options) {
  return level.oldest == nullptr ? absl::InfiniteFuture()
                                 : OldFrom(*level.oldest, options);
}

// Returns the tables of a level in which reads may have to skip entries.
Version::Tables MayHaveSkips(const Version& version, int level) {
  return version.has_range_deletes() ? version.level(level)
                                     : version.summary(level).with_removable;
}

// Returns when the next table of the level will be due for its age.
absl::Time NextOldIn(const Version& version, int level,
                     const ColumnFamilyOptions& options,
                     const PickContext& context) {
  absl::Time next = OldFrom(version.summary(level), options);
  if (next > context.now) return next;
  next = absl::InfiniteFuture();
  for (const auto& table : version.level(level)) {
    const absl::Time old_from = OldFrom(table->meta(), options);
    if (old_from <= AgeTime(level, context)) continue;
    // Nothing tells when rewrites_until is lifted, so look again soon.
    next =
        std::min(next, old_from > context.now ? old_from
                                              : context.now + absl::Seconds(1));
  }
  return next;
}

class LeveledPicker {
 public:
  LeveledPicker(std::shared_ptr<const Version> version,
                const ColumnFamilyOptions& options, const PickContext& context,
                const LeveledPickerState& state)
      : version_(std::move(version)),
        options_(options),
        context_(context),
        state_(state),
        targets_(ComputeLevelTargets(*version_, options)),
        maker_(version_, options, targets_.base_level, state.quarantined,
               context.claims) {}

  std::optional<CompactionPlan> Pick() const {
    std::optional<CompactionPlan> plan = PickAny();
    LISSOM_DCHECK(!plan.has_value() || CheckPlan(*plan).ok());
    return plan;
  }

  // Picks the second plan of a division, and forgets those that need none.
  std::optional<CompactionPlan> PickDivided(LeveledPickerState& state) const {
    for (auto at = state.divided.begin(); at != state.divided.end();) {
      const auto& [level, samples] = *at;
      std::optional<CompactionPlan> plan =
          DownAfterDivision(maker_, level, samples);
      if (plan.has_value() && !maker_.IsFree(*plan)) {
        ++at;
        continue;
      }
      if (plan.has_value()) plan->cuts.samples = samples;
      at = state.divided.erase(at);
      if (plan.has_value()) return plan;
    }
    return std::nullopt;
  }

 private:
  std::optional<CompactionPlan> PickAny() const {
    const std::vector<std::pair<double, int>> due = DueLevels();
    std::optional<CompactionPlan> plan =
        PickSkipped(due.empty() ? 1 : due.front().first);
    if (plan.has_value()) return plan;
    for (const auto& [score, level] : due) {
      plan = level == 0 ? PickLevel0() : PickLevel(level);
      if (!plan.has_value()) continue;  // In use, or in quarantine.
      plan->score = score;
      return plan;
    }
    // A level is due but must wait for running plans. Start no plan that is not
    // due by size, because it could use the tables that the level needs next.
    const bool is_busy = !context_.claims.tables.empty();
    if (!due.empty() && is_busy) return std::nullopt;
    plan = PickExpired();
    if (!plan.has_value()) plan = PickHiddenBytes();
    if (!plan.has_value()) plan = PickTombstones();
    if (!plan.has_value()) plan = PickOld();
    return plan.has_value() ? std::move(plan) : PickSmall();
  }

  // Returns the levels that are due, with their scores. The highest score comes
  // first; of equal levels, the upper one.
  std::vector<std::pair<double, int>> DueLevels() const {
    std::vector<std::pair<double, int>> due;
    const double trigger = options_.level0_file_num_compaction_trigger;
    const auto count = static_cast<double>(RemainingIn(0).count);
    if (count > 0 && count >= trigger) {
      due.emplace_back(count / std::max(trigger, 1.0), 0);
    }
    for (int n = targets_.base_level; n < kLastLevel; ++n) {
      const auto target =
          static_cast<double>(targets_.bytes[static_cast<size_t>(n)]);
      const auto bytes = static_cast<double>(RemainingIn(n).bytes);
      if (bytes > target) due.emplace_back(bytes / target, n);
    }
    std::ranges::stable_sort(
        due, [](const auto& a, const auto& b) { return a.first > b.first; });
    if (count >= UrgentLevel0Tables(options_)) {
      std::ranges::stable_partition(
          due, [](const auto& each) { return each.second == 0; });
    }
    return due;
  }

  // The tables of a level, without those that running plans take to a deeper
  // level.
  struct Amount {
    size_t count = 0;
    uint64_t bytes = 0;
  };
  Amount RemainingIn(int level) const {
    const Version::Level& tables = version_->level(level);
    Amount amount = {.count = tables.size(),
                     .bytes = version_->LevelWeight(level)};
    const std::set<uint64_t>& leaving = context_.claims.leaving;
    if (std::ranges::none_of(leaving, [&](uint64_t number) {
          return std::ranges::binary_search(version_->summary(level).numbers,
                                            number);
        })) {
      return amount;
    }
    for (const auto& table : tables) {
      if (!leaving.contains(table->meta().number)) continue;
      --amount.count;
      amount.bytes -= table->meta().weight();
    }
    return amount;
  }

  std::optional<CompactionPlan> IfFree(CompactionPlan plan) const {
    if (!maker_.IsFree(plan)) return std::nullopt;
    return plan;
  }

  // Returns the plan that compacts the table, and those that must go with it,
  // into the next level; nullopt if that is not possible now.
  std::optional<CompactionPlan> Down(Reason reason, int level,
                                     const TableFile& table) const {
    if (!maker_.IsFree(table)) return std::nullopt;
    const TableMetadata& meta = table.meta();
    return IfFree(
        maker_.Down(reason, level, version_->Overlapping(level, SpanOf(meta))));
  }

  bool Waits(const std::shared_ptr<const TableFile>& table) const {
    return std::ranges::find(front_deletes_, table) != front_deletes_.end();
  }

  // Picks the oldest table of level 0 that does not wait, if it can go down
  // without meeting another table.
  std::optional<CompactionPlan> PassFrontDeletes() const {
    if (front_deletes_.empty()) return std::nullopt;
    const Version::Level& tables = version_->level(0);
    const auto oldest =
        std::find_if(tables.rbegin(), tables.rend(),
                     [this](const auto& table) { return !Waits(table); });
    if (oldest == tables.rend()) return std::nullopt;
    CompactionPlan plan = maker_.Down(Reason::kLevel0Count, 0, {*oldest});
    // The check fails if the table shares keys with an older one that waits.
    if (!plan.overlapping.empty() || !CheckPlan(plan).ok()) return std::nullopt;
    return plan;
  }

  // Returns the bytes that are rewritten if these tables leave level 0. Range
  // deletes wait only there, so they would go on to the deeper levels at once.
  uint64_t BytesBelow(const CompactionPlan& plan) const {
    uint64_t bytes = TotalBytes(plan.overlapping);
    if (!std::ranges::all_of(
            plan.inputs, [this](const auto& table) { return Waits(table); })) {
      return bytes;
    }
    const KeySpan span = SpanOf(plan.inputs.front()->meta());
    for (int n = plan.output_level + 1; n < Version::kLevels; ++n) {
      bytes += TotalBytes(version_->Overlapping(n, span));
    }
    return bytes;
  }

  // Picks the oldest table that can leave the level now, and all tables that
  // share keys with it.
  std::optional<CompactionPlan> PickLevel0() const {
    std::optional<CompactionPlan> passing = PassFrontDeletes();
    if (passing.has_value() && maker_.IsFree(*passing)) return passing;
    const Version::Level& tables = version_->level(0);
    for (auto table = tables.rbegin();
         !context_.claims.level0_down && table != tables.rend(); ++table) {
      std::optional<CompactionPlan> plan =
          Down(Reason::kLevel0Count, 0, **table);
      if (!plan.has_value()) continue;
      if (plan->moves()) maker_.WidenMove(*plan, UINT64_MAX);
      const double entry_bytes = EntryBytes(plan->output_level);
      double weight = 0;
      for (const auto& input : plan->inputs) {
        weight += Weight(input->meta(), Waits(input) ? 0 : entry_bytes);
      }
      if (static_cast<double>(BytesBelow(*plan)) > kMaxBelow * weight) {
        std::optional<CompactionPlan> merge = MergeYoungest(2);
        if (merge.has_value()) return merge;
      }
      return plan;
    }
    // Level 0 is blocked. If it is long, merge its tables with each other while
    // the running plans block it. If no plan is running, waiting does not help,
    // and CompactionScheduler handles this case.
    if (context_.claims.tables.empty() ||
        std::ssize(tables) <
            options_.level0_file_num_compaction_trigger + kLevel0ExtraTables) {
      return std::nullopt;
    }
    return MergeYoungest(kMinMerged);
  }

  // Merges the newest tables of level 0, at least `least` of them, into one.
  std::optional<CompactionPlan> MergeYoungest(size_t least) const {
    Version::Level inputs;
    uint64_t bytes = 0;
    uint64_t range_bytes = 0;
    for (const auto& table : maker_.MergeableOfLevel0()) {
      range_bytes += MaxRangeBytesOf(table->meta());
      if (!maker_.IsFree(*table) || range_bytes >= kMaxMergedRangeBytes ||
          inputs.size() == kMaxLevel0Inputs) {
        break;
      }
      // Merging n tables removes n - 1 of them. Stop if one more table would
      // raise the bytes written per table removed.
      const uint64_t more = bytes + table->meta().size;
      if (more > context_.max_merged_bytes) break;
      if (inputs.size() >= 2 &&
          more / inputs.size() > bytes / (inputs.size() - 1)) {
        break;
      }
      bytes = more;
      inputs.push_back(table);
    }
    KeepFlushesWhole(version_->level(0), &inputs);
    if (inputs.size() < least) return std::nullopt;
    return IfFree(maker_.Stay(Reason::kLevel0Count, 0, std::move(inputs)));
  }

  // Picks the first table in the order of ByOverlap that can leave the level
  // now.
  std::optional<CompactionPlan> PickLevel(int level) const {
    const Version::Level& tables = version_->level(level);
    for (const size_t index : ByOverlap(level)) {
      std::optional<CompactionPlan> plan =
          Down(Reason::kLevelSize, level, *tables[index]);
      if (!plan.has_value()) continue;
      if (plan->moves()) {
        // Move only as many bytes as the level has above its target.
        maker_.WidenMove(*plan, RemainingIn(level).bytes -
                                    targets_.bytes[static_cast<size_t>(level)]);
      }
      return plan;
    }
    return std::nullopt;
  }

  // Returns the indexes of the tables of a level in the order in which they
  // should be compacted: those first that overlap the fewest bytes in
  // proportion to their weight. Equal tables are in the order of their keys,
  // beginning after the last compacted key.
  std::vector<size_t> ByOverlap(int level) const {
    const Version::Level& tables = version_->level(level);
    const std::vector<uint64_t> overlaps = OverlappingBytes(level);
    const double entry_bytes = EntryBytes(level + 1);
    const auto last = state_.last_key.find(level);
    const size_t first =
        last != state_.last_key.end()
            ? static_cast<size_t>(
                  std::ranges::partition_point(
                      tables,
                      [&](const auto& table) {
                        return version_->order().CompareUser(
                                   table->meta().largest.user_key,
                                   last->second) <= 0;
                      }) -
                  tables.begin())
            : 0;
    std::vector<std::pair<double, size_t>> candidates;
    for (size_t i = 0; i < tables.size(); ++i) {
      const size_t index = (first + i) % tables.size();
      const TableMetadata& meta = tables[index]->meta();
      candidates.emplace_back(static_cast<double>(overlaps[index]) /
                                  std::max(Weight(meta, entry_bytes), 1.0),
                              index);
    }
    std::ranges::stable_sort(candidates, [](const auto& a, const auto& b) {
      return a.first < b.first;
    });
    std::vector<size_t> order;
    order.reserve(candidates.size());
    for (const auto& [ratio, index] : candidates) order.push_back(index);
    return order;
  }

  // Returns the bytes of a table plus those of the entries that its tombstones
  // will remove, if each of these has `entry_bytes`.
  static double Weight(const TableMetadata& table, double entry_bytes) {
    return static_cast<double>(table.size) +
           static_cast<double>(table.Hides()) * entry_bytes;
  }

  // Returns the average size of an entry of `level`.
  double EntryBytes(int level) const {
    const uint64_t entries = version_->summary(level).entries;
    return static_cast<double>(version_->LevelBytes(level)) /
           static_cast<double>(std::max<uint64_t>(entries, 1));
  }

  // Returns, for each table of `level`, the bytes of the tables that it
  // overlaps in the next level. Cost: one pass over both levels.
  std::vector<uint64_t> OverlappingBytes(int level) const {
    const KeyOrder& order = version_->order();
    const Version::Level& below = version_->level(level + 1);
    std::vector<uint64_t> overlaps;
    size_t first = 0;
    for (const auto& table : version_->level(level)) {
      const TableMetadata& meta = table->meta();
      while (first < below.size() &&
             order.CompareUser(below[first]->meta().largest.user_key,
                               meta.smallest.user_key) < 0) {
        ++first;
      }
      uint64_t bytes = 0;
      for (size_t i = first;
           i < below.size() &&
           order.CompareUser(below[i]->meta().smallest.user_key,
                             meta.largest.user_key) <= 0;
           ++i) {
        bytes += below[i]->meta().size;
      }
      overlaps.push_back(bytes);
    }
    return overlaps;
  }

  struct Found {
    int level = 0;
    std::shared_ptr<const TableFile> table;
  };

  // Picks the table whose tombstones reads have skipped too often, if its score
  // is at least `least_score`.
  std::optional<CompactionPlan> PickSkipped(double least_score) const {
    std::vector<std::pair<double, Found>> found;
    for (int n = 0; n <= kLastLevel; ++n) {
      for (const auto& table : MayHaveSkips(*version_, n)) {
        if (table->skipped_tombstones() == 0) continue;
        const double score = SkipScore(*table, table->meta().entries);
        if (score < least_score ||
            table->meta().largest_sequence > context_.oldest_snapshot) {
          continue;
        }
        found.emplace_back(score, Found{.level = n, .table = table});
      }
    }
    std::ranges::stable_sort(
        found, [](const auto& a, const auto& b) { return a.first > b.first; });
    for (const auto& [score, candidate] : found) {
      const auto& [level, table] = candidate;
      std::optional<CompactionPlan> plan = ForTombstones(level, table);
      if (!plan.has_value()) continue;
      std::optional<Division> division = Divide(*plan, table);
      if (division.has_value() &&
          division->share * SkipScore(*table, division->entries) >=
              least_score) {
        return std::move(division->plan);
      }
      const uint64_t written = plan->moves() ? 0 : plan->input_entries();
      if (SkipScore(*table, written) >= least_score) return plan;
    }
    return std::nullopt;
  }

  // Returns the plan for all tombstones of the table, if it is free.
  std::optional<CompactionPlan> ForTombstones(
      int level, const std::shared_ptr<const TableFile>& table) const {
    std::optional<CompactionPlan> plan =
        level < kLastLevel
            ? Down(Reason::kTombstones, level, *table)
            : IfFree(maker_.Stay(Reason::kTombstones, level, {table}));
    if (plan.has_value()) {
      plan->cuts.samples = table->skip_samples().Sorted(version_->order());
    }
    return plan;
  }

  // Returns a free division of `table` that is better than the plan `whole`.
  std::optional<Division> Divide(
      const CompactionPlan& whole,
      const std::shared_ptr<const TableFile>& table) const {
    if (whole.overlapping.empty()) return std::nullopt;
    Version::Level divided = {table};
    if (whole.start_level == 0) {
      // Older tables have the values that the tombstones hide.
      divided = version_->level(0);
      const uint64_t bytes = TotalBytes(divided);
      if (divided.size() >
              std::min(maker_.MergeableOfLevel0().size(), kMaxLevel0Inputs) ||
          bytes > context_.max_merged_bytes ||
          kMaxBelow * static_cast<double>(bytes) >=
              static_cast<double>(TotalBytes(whole.overlapping))) {
        return std::nullopt;
      }
    }
    std::optional<Division> division =
        DivideForSkips(maker_, whole, divided, whole.cuts.samples);
    if (division.has_value() && !maker_.IsFree(division->plan))
      division.reset();
    return division;
  }

  // The bytes that the range deletes of the table hide from all readers.
  uint64_t HiddenFromAll(const TableFile& table) const {
    return table.meta().largest_sequence > context_.oldest_snapshot
               ? 0
               : table.hidden_bytes();
  }

  std::optional<CompactionPlan> PickHiddenBytes() const {
    constexpr uint64_t kMaxReadPerHidden = 4;
    for (int n = 0; n < kLastLevel; ++n) {
      for (const auto& table : version_->range_delete_tables(n)) {
        if (HiddenFromAll(*table) == 0 || Waits(table)) continue;
        std::optional<CompactionPlan> plan =
            Down(Reason::kRangeDelete, n, *table);
        if (!plan.has_value()) continue;
        uint64_t hidden = 0;
        for (const auto& input : plan->inputs) hidden += HiddenFromAll(*input);
        if (hidden >= plan->input_bytes() / kMaxReadPerHidden) return plan;
      }
    }
    return std::nullopt;
  }

  std::optional<CompactionPlan> PickTombstones() const {
    std::vector<Found> found;
    for (int n = 1; n <= kLastLevel; ++n) {
      for (const auto& table : version_->summary(n).with_removable) {
        const TableMetadata& meta = table->meta();
        if (!HidesMuch(n, meta)) continue;
        if (MustOutliveSnapshots(n, meta) &&
            meta.largest_sequence > context_.oldest_snapshot) {
          continue;
        }
        found.push_back({.level = n, .table = table});
      }
    }
    std::ranges::stable_sort(found, [](const Found& a, const Found& b) {
      return a.table->meta().Hides() > b.table->meta().Hides();
    });
    for (const auto& [level, table] : found) {
      std::optional<CompactionPlan> plan = ForTombstones(level, table);
      if (!plan.has_value()) continue;
      std::optional<Division> division = Divide(*plan, table);
      if (division.has_value()) return std::move(division->plan);
      return plan;
    }
    return std::nullopt;
  }

  std::optional<CompactionPlan> PickExpired() const {
    for (int n = kLastLevel; n >= 0; --n) {
      const Version::Level& tables = version_->summary(n).with_removable;
      // In level 0 the oldest table is the last one.
      for (auto table = tables.rbegin(); table != tables.rend(); ++table) {
        if (ExpiryDueAt((*table)->meta()) > context_.expired_by) continue;
        if (n == 0 && context_.claims.level0_down) break;
        std::optional<CompactionPlan> plan =
            n == 0 ? Down(Reason::kExpiry, n, **table)
                   : IfFree(maker_.Stay(Reason::kExpiry, n, {*table}));
        if (plan.has_value()) return plan;
      }
    }
    return std::nullopt;
  }

  std::optional<CompactionPlan> PickOld() const {
    if (options_.ttl <= absl::ZeroDuration()) return std::nullopt;
    std::vector<Found> found;
    for (int n = 0; n <= LastLevelThatAges(options_); ++n) {
      if (OldFrom(version_->summary(n), options_) > AgeTime(n, context_))
        continue;
      for (const auto& table : version_->level(n)) {
        if (OldFrom(table->meta(), options_) > AgeTime(n, context_)) continue;
        found.push_back({.level = n, .table = table});
      }
    }
    std::ranges::stable_sort(found, [](const Found& a, const Found& b) {
      return a.table->meta().creation_time < b.table->meta().creation_time;
    });
    for (const auto& [level, table] : found) {
      std::optional<CompactionPlan> plan =
          level < kLastLevel
              ? Down(Reason::kAge, level, *table)
              : IfFree(maker_.Stay(Reason::kAge, level, {table}));
      if (plan.has_value()) return plan;
    }
    return std::nullopt;
  }

  // Merges neighbours that are much smaller than a table should be.
  std::optional<CompactionPlan> PickSmall() const {
    const uint64_t target = TargetWithin(options_, context_.max_table_bytes);
    for (int n = kLastLevel; n > 0; --n) {
      if (version_->summary(n).min_run_weight >
          target / PlanMaker::kSmallPartOfTarget)
        continue;
      const Version::Tables tables = version_->level(n);
      for (size_t first = 0; first < tables.size();) {
        const size_t end = maker_.EndOfSmallRun(n, first, target);
        const Version::Tables merged =
            WorthMerging(tables.subspan(first, end - first));
        first = std::max(end, first + 1);
        if (merged.empty()) continue;
        std::optional<CompactionPlan> plan = IfFree(maker_.Stay(
            Reason::kSmallTables, n, {merged.begin(), merged.end()}));
        if (plan.has_value()) return plan;
      }
    }
    return std::nullopt;
  }

  const std::shared_ptr<const Version> version_;
  const ColumnFamilyOptions& options_;
  const PickContext& context_;
  const LeveledPickerState& state_;
  const LevelTargets targets_;
  const PlanMaker maker_;
  const Version::Level front_deletes_ = FrontDeletes(*version_);
};

}  // namespace

uint64_t TargetWithin(const ColumnFamilyOptions& options,
                      uint64_t max_table_bytes) {
  const uint64_t target = options.target_file_size_base;
  return std::clamp(max_table_bytes, target / 16, target);
}

std::optional<CompactionPlan> PickLeveledCompaction(
    std::shared_ptr<const Version> version, const ColumnFamilyOptions& options,
    const PickContext& context, LeveledPickerState& state) {
  const LeveledPicker picker(std::move(version), options, context, state);
  std::optional<CompactionPlan> plan = picker.PickDivided(state);
  if (!plan.has_value()) plan = picker.Pick();
  if (plan.has_value() && plan->reason == Reason::kLevelSize) {
    state.last_key[plan->start_level] =
        plan->inputs.back()->meta().largest.user_key;
  }
  return plan;
}

PickAgain WhenToPickAgain(const Version& version,
                          const ColumnFamilyOptions& options,
                          const PickContext& context) {
  PickAgain again;
  for (int n = 0; n <= kLastLevel; ++n) {
    for (const auto& table : MayHaveSkips(version, n)) {
      const TableMetadata& meta = table->meta();
      if (meta.largest_sequence > context.oldest_snapshot &&
          ((n > 0 && MustOutliveSnapshots(n, meta) && HidesMuch(n, meta)) ||
           SkipScore(*table, meta.entries) >= 1 || table->hidden_bytes() > 0)) {
        again.snapshot = std::min(again.snapshot, meta.largest_sequence);
      }
      again.time = std::min(again.time, WhenExpiryIsDue(meta, context));
    }
    if (n > LastLevelThatAges(options)) continue;
    again.time = std::min(again.time, NextOldIn(version, n, options, context));
  }
  return again;
}

}  // namespace lissom
