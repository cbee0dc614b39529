// Reads often skip tombstones in only a small range of a wide table, as when a
// queue shares its column family with other data. Compacting the whole table
// would rewrite all that it overlaps, again and again. So two plans compact
// only that range:
//
//   level n     [ a  f  q1 q2 q3  x ]  ->  [ a  f ][ q1 q2 q3 ][ x ]
//   next level  [ a..p ][ q1 ][ r..z ]                  |
//                                          [ a..p ][    q3    ][ r..z ]
//
// The first *divides* the table in its level, where the tables of the next
// level around the range end and begin. The middle part inherits the time that
// reads have lost, so the second plan takes it down. Nothing here does I/O.
#include <algorithm>
#include <cstddef>
#include <span>
#include <string>
#include <utility>

#include "db/compaction/rules.h"
#include "db/output/table_output.h"
#include "util/excess.h"

namespace lissom {
namespace {

using Samples = std::span<const std::string>;

bool HasPaid(const TableFile& table, double times, uint64_t time) {
  return static_cast<double>(table.skipped_tombstones()) >=
         times * static_cast<double>(time);
}

// The first sample does not count, because the range was chosen to begin there.
double ShareOfSamples(Samples some, Samples all) {
  return RatioOf(some.size() - 1, all.size() - 1);
}

// Returns the samples of the best range. Empty: none is good enough.
Samples CheapestSamples(const CompactionPlan& whole, uint64_t divided_bytes,
                        Samples all) {
  Samples best;
  double min_cost = static_cast<double>(whole.input_bytes()) / 2;
  for (size_t first = 0; first < all.size(); ++first) {
    for (size_t count = 2; first + count <= all.size(); ++count) {
      const Samples some = all.subspan(first, count);
      const auto bytes = static_cast<double>(
          divided_bytes + BytesWithin(*whole.version, whole.output_level,
                                      some.front(), some.back()));
      if (bytes >= min_cost) break;
      const double cost = bytes / ShareOfSamples(some, all);
      if (cost >= min_cost) continue;
      min_cost = cost;
      best = some;
    }
  }
  return best;
}

// Returns the division of `table` that writes the fewest bytes for each skip
// that it saves; nullopt if that is not less than half of what `whole` writes
// for each, or if its score is too low. `whole` takes the table down.
MaybePlan DivideForSkips(const PlanSearch& search, const CompactionPlan& whole,
                         const TablePtr& table, double min_score) {
  if (whole.overlapping.empty()) return std::nullopt;
  Version::Level divided = {table};
  if (whole.start_level == 0) {
    // Older tables have the values that the tombstones hide. So all of level 0
    // is merged, as long as CompactDueLevel would merge within the level, too.
    divided = search.version().level(0);
    const uint64_t bytes = TotalBytes(divided);
    if (divided.size() >
            std::min(search.MergeableOfLevel0().size(), kMaxLevel0Inputs) ||
        bytes > search.MaxMergedBytes() ||
        kMaxBelowLevel0 * static_cast<double>(bytes) >=
            static_cast<double>(TotalBytes(whole.overlapping))) {
      return std::nullopt;
    }
  }
  const Samples all = whole.cuts.samples;
  const Samples best = CheapestSamples(whole, TotalBytes(divided), all);
  if (best.empty()) return std::nullopt;
  CompactionPlan plan = search.Stay(whole.reason, whole.start_level, divided);
  TableCuts& cuts = plan.cuts;
  cuts.samples.assign(best.begin(), best.end());
  const KeyOrder& order = search.version().order();
  for (const auto& each : whole.overlapping) {
    const TableMetadata& below = each->meta();
    if (below.EndsBefore(order, best.front())) {
      cuts.after = below.largest.user_key;
    } else if (order.CompareUser(below.smallest.user_key, best.back()) > 0) {
      cuts.before = below.smallest.user_key;
      break;
    } else {
      divided.push_back(each);  // The second plan merges it.
    }
  }
  if (!cuts.divide() || !HasPaid(*table, min_score / ShareOfSamples(best, all),
                                 TimeOfPlan(search, whole, divided)))
    return std::nullopt;
  return search.IfFree(std::move(plan));
}

// Returns the oldest table of the level that covers the key, or null.
const TableFile* OldestAt(const Version& version, int level,
                          std::string_view key) {
  const Version::Target target = version.TargetOf(key);
  if (level > 0) return version.TableFor(level, target);
  for (size_t i = version.level(0).size(); i-- > 0;) {
    if (version.Covers(0, i, target)) return version.level(0)[i].get();
  }
  return nullptr;
}

}  // namespace

uint64_t TimeOfPlan(const PlanSearch& search, const CompactionPlan& plan,
                    const Version::Level& tables) {
  if (plan.moves()) return TimeOfMerging(0, 0);
  uint64_t bytes = TotalBytes(tables);
  double slowdown = tables.front()->merge_speed().Slowdown(
      CompressionOf(search.options(), plan.output_level));
  // A queue lies in one or two tables. Their bytes do not count, because its
  // reads also pay for the hidden values, and for a slow machine.
  if (plan.reason == CompactionPlan::Reason::kTombstones) {
    bytes = Excess(bytes, 2 * MaxOf(tables, &TableMetadata::size));
    slowdown = std::max(1.0, slowdown / 4);
  }
  // Each value of a blob file is read by itself, and then written.
  return TimeOfMerging(SumOf(tables, &TableMetadata::entries), bytes,
                       slowdown) +
         plan.moved_blob_bytes() / 8;
}

MaybePlan PlanForTombstones(const PlanSearch& search, int level,
                            const TablePtr& table, double min_score) {
  MaybePlan plan =
      search.ForTable(CompactionPlan::Reason::kTombstones, level, table);
  if (!plan.has_value()) return std::nullopt;
  if (level == 0) {
    // The middle part of a division leaves wide tables behind that are newer.
    CompactionPlan alone = search.Down(plan->reason, 0, {table});
    if (TotalBytes(alone.overlapping) < TotalBytes(plan->overlapping) / 2 &&
        CheckPlan(alone).ok())
      plan = std::move(alone);
  }
  plan->cuts.samples = table->skip_samples().Sorted(search.version().order());
  MaybePlan division = DivideForSkips(search, *plan, table, min_score);
  if (division.has_value()) return division;
  if (!HasPaid(*table, min_score, TimeOfPlan(search, *plan, plan->tables())))
    plan.reset();
  return plan;
}

void HandLostTimeOn(const CompactionPlan& plan, const Version& after) {
  const int level = plan.output_level;
  // The run that a plan has merged into is as slow as before. If its new tables
  // started at zero, each merge from above would put its own merge off.
  if (plan.reason == CompactionPlan::Reason::kReads && level > 0) {
    uint64_t lost = 0;
    for (const auto& table : plan.overlapping) lost += table->lost_time();
    const Version::Level tables = after.Overlapping(level, plan.span());
    const double per_byte = RatioOf(lost, TotalBytes(tables) + 1);
    for (const auto& table : tables) {
      table->AddLostTime(static_cast<uint64_t>(
          per_byte * static_cast<double>(table->meta().size)));
    }
  }
  const bool divides = plan.cuts.divide();
  if (!divides && (plan.stays_in_level() || level == kLastLevel)) return;
  // New tables may be due for their tombstones before any read comes to them.
  for (const auto& input : plan.inputs) {
    uint64_t skips = divides ? input->skipped_tombstones() : 0;
    for (const std::string& key :
         divides ? plan.cuts.samples
                 : input->skip_samples().Sorted(after.order())) {
      const TableFile* const table = OldestAt(after, level, key);
      // If FitPlan has left the oldest tables out, this may be one of them.
      if (table == nullptr ||
          table->meta().largest_sequence <
              plan.inputs.back()->meta().smallest_sequence) {
        continue;
      }
      if (divides || table->meta().tombstones > 0)
        table->skip_samples().Offer(key);
      if (table->AddSkippedTombstones(std::exchange(skips, 0)))
        after.summary(level).slows_reads = true;
    }
  }
}

}  // namespace lissom
