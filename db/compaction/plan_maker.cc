#include "db/compaction/plan_maker.h"

#include <algorithm>
#include <utility>

#include "db/compaction/level_targets.h"
#include "db/output/table_output.h"
#include "table/block/bloom_filter.h"
#include "table/format/format.h"
#include "util/check.h"

namespace lissom {
namespace {

static_assert(2 * kMaxMergedRangeBytes <= kMaxTableRangeBytes);

bool Meet(const KeyOrder& order, const KeySpan& range,
          const Claims::Output& output) {
  return order.CompareUser(range.begin, output.end) <
             (output.end_exclusive ? 0 : 1) &&
         order.CompareUser(output.begin, range.end) <
             (range.end_exclusive ? 0 : 1);
}

// Returns the keys that the plan may write: the range of all its tables.
KeySpan WrittenRange(const KeyOrder& order, const CompactionPlan& plan) {
  KeySpan range = *RangeOf(order, plan.inputs, plan.overlapping);
  for (const CompactionPlan::Shortcut& shortcut : plan.shortcuts) {
    for (const auto& table : shortcut.tables) {
      Extend(order, table->meta(), &range);
    }
  }
  return range;
}

// Returns the deepest level into which the plan writes.
int DeepestOutput(const CompactionPlan& plan) {
  return plan.output_level + (plan.shortcuts.empty() ? 0 : 1);
}

}  // namespace

std::optional<KeySpan> RangeOf(const KeyOrder& order, const Version::Level& a,
                               const Version::Level& b) {
  std::optional<KeySpan> range;
  for (const Version::Level* tables : {&a, &b}) {
    for (const auto& table : *tables) {
      if (!range.has_value()) range = SpanOf(table->meta());
      Extend(order, table->meta(), &*range);
    }
  }
  return range;
}

uint64_t TotalBytes(const Version::Level& tables) {
  uint64_t bytes = 0;
  for (const auto& table : tables) bytes += table->meta().size;
  return bytes;
}

uint64_t TotalEntries(const Version::Level& tables) {
  uint64_t entries = 0;
  for (const auto& table : tables) entries += table->meta().entries;
  return entries;
}

uint64_t TotalWeight(const Version::Level& tables) {
  uint64_t weight = 0;
  for (const auto& table : tables) weight += table->meta().weight();
  return weight;
}

void Claims::Add(const KeyOrder& order, const CompactionPlan& plan) {
  for (const auto& table : plan.inputs) {
    tables.insert(table->meta().number);
    if (!plan.stays_in_level() || plan.removes()) {
      leaving.insert(table->meta().number);
    }
  }
  for (const auto& table : plan.overlapping) {
    tables.insert(table->meta().number);
  }
  for (const CompactionPlan::Shortcut& shortcut : plan.shortcuts) {
    for (const auto& table : shortcut.tables) {
      tables.insert(table->meta().number);
    }
  }
  if (plan.removes()) return;
  if (plan.output_level == 0) {
    level0_merge = true;
    return;
  }
  if (plan.start_level == 0) level0_down = true;
  const KeySpan range = WrittenRange(order, plan);
  for (int n = plan.output_level; n <= DeepestOutput(plan); ++n) {
    outputs.push_back({.level = n,
                       .begin = std::string(range.begin),
                       .end = std::string(range.end),
                       .end_exclusive = range.end_exclusive});
  }
}

PlanMaker::PlanMaker(std::shared_ptr<const Version> version,
                     const ColumnFamilyOptions& options, int base_level,
                     const std::set<uint64_t>& quarantined,
                     const Claims& claims)
    : version_(std::move(version)),
      options_(options),
      base_level_(base_level),
      quarantined_(quarantined),
      claims_(claims) {}

uint64_t PlanMaker::MaxExpandedBytes() const {
  return options_.target_file_size_base > UINT64_MAX / kMaxExpandedTargets
             ? UINT64_MAX
             : kMaxExpandedTargets * options_.target_file_size_base;
}

CompactionPlan PlanMaker::Down(CompactionPlan::Reason reason, int level,
                               Version::Level inputs) const {
  CompactionPlan plan;
  plan.version = version_;
  plan.reason = reason;
  plan.start_level = level;
  plan.output_level = level == 0 ? base_level_ : level + 1;
  plan.inputs = std::move(inputs);
  if (level == 0 && plan.inputs.size() > kMaxLevel0Inputs) {
    plan.inputs.erase(
        plan.inputs.begin(),
        plan.inputs.end() - static_cast<ptrdiff_t>(kMaxLevel0Inputs));
  }
  plan.overlapping = Below(plan.output_level, plan.inputs, {});
  ExpandInputs(plan);
  FindGrandparents(plan);
  if (plan.inputs.size() == 1 && plan.overlapping.empty() &&
      MayMove(plan.inputs[0]->meta(), plan)) {
    plan.kind = CompactionPlan::Kind::kMove;
  }
  return plan;
}

void KeepFlushesWhole(const Version::Level& level0, Version::Level* inputs) {
  if (inputs->empty()) return;
  auto older = std::find(level0.begin(), level0.end(), inputs->back());
  if (older == level0.end() || ++older == level0.end()) return;
  // `older` has the largest sequence of the tables that are left out.
  const auto is_older = [&older](const auto& input) {
    return (*older)->meta().largest_sequence < input->meta().smallest_sequence;
  };
  while (!std::all_of(inputs->begin(), inputs->end(), is_older)) {
    --older;
    inputs->pop_back();
  }
}

CompactionPlan PlanMaker::Stay(CompactionPlan::Reason reason, int level,
                               Version::Level inputs) const {
  CompactionPlan plan;
  plan.version = version_;
  plan.reason = reason;
  plan.start_level = level;
  plan.output_level = level;
  plan.inputs = std::move(inputs);
  if (level > 0) FindGrandparents(plan);
  return plan;
}

// Returns the tables of `level` within the range that `a` and `b` cover
// together.
Version::Level PlanMaker::Below(int level, const Version::Level& a,
                                const Version::Level& b) const {
  const std::optional<KeySpan> range = RangeOf(version_->order(), a, b);
  LISSOM_DCHECK(range.has_value());
  return version_->Overlapping(level, *range);
}

void PlanMaker::FindGrandparents(CompactionPlan& plan) const {
  if (plan.output_level >= kLastLevel) return;
  plan.grandparents =
      Below(plan.output_level + 1, plan.inputs, plan.overlapping);
}

// Adds more tables of the start level if they need no more tables of the output
// level. Then only their own bytes are written in addition.
void PlanMaker::ExpandInputs(CompactionPlan& plan) const {
  if (plan.overlapping.empty()) return;
  CompactionPlan wider = plan;
  wider.inputs = Below(plan.start_level, plan.inputs, plan.overlapping);
  if (wider.inputs.size() <= plan.inputs.size()) return;
  if (plan.start_level == 0 && wider.inputs.size() > kMaxLevel0Inputs) return;
  if (wider.input_bytes() > MaxExpandedBytes()) return;
  if (Below(plan.output_level, wider.inputs, {}) != plan.overlapping) return;
  if (!IsFree(wider)) return;
  plan.inputs = std::move(wider.inputs);
}

Version::Tables PlanMaker::MergeableOfLevel0() const {
  Version::Tables tables = version_->level(0);
  // The parts of a division are left out together, as in KeepFlushesWhole.
  SequenceNumber end = claims_.mergeable_through + 1;
  while (!tables.empty() && tables.front()->meta().largest_sequence >= end) {
    end = std::min(end, tables.front()->meta().smallest_sequence);
    tables = tables.subspan(1);
  }
  return tables;
}

size_t PlanMaker::EndOfSmallRun(int level, size_t first,
                                uint64_t max_target) const {
  const uint64_t limit =
      std::min<uint64_t>(options_.target_file_size_base, max_target) /
      kSmallPartOfTarget;
  const uint64_t below_limit =
      MaxGrandparentBytes(options_.target_file_size_base);
  const Version::Level& tables = version_->level(level);
  uint64_t bytes = tables[first]->meta().weight();
  // The tails do not count: they may be large without many range deletes. If
  // the result is divided because of them, its tables have these bytes.
  uint64_t range_bytes = tables[first]->meta().range_delete_bytes;
  if (bytes > limit) return first;
  // A table must not overlap too much of the next level.
  const Version::Level no_tables;
  const Version::Level& below =
      level < kLastLevel ? version_->level(level + 1) : no_tables;
  size_t next_below =
      below.empty() ? 0
                    : version_->FindTable(
                          level + 1, tables[first]->meta().smallest.user_key);
  uint64_t below_bytes = 0;
  const auto spans_little = [&](const TableMetadata& last) {
    for (; next_below < below.size() &&
           version_->order().CompareUser(
               below[next_below]->meta().smallest.user_key,
               last.largest.user_key) <= 0;
         ++next_below) {
      below_bytes += below[next_below]->meta().size;
    }
    return below_bytes <= below_limit;
  };
  size_t end = first;
  while (spans_little(tables[end]->meta()) && ++end < tables.size()) {
    bytes += tables[end]->meta().weight();
    range_bytes += tables[end]->meta().range_delete_bytes;
    if (bytes > limit || range_bytes >= kMaxMergedRangeBytes) break;
  }
  return end;
}

bool PlanMaker::IsFree(const TableFile& table) const {
  const uint64_t number = table.meta().number;
  return !quarantined_.contains(number) && !claims_.tables.contains(number);
}

bool PlanMaker::IsFree(const CompactionPlan& plan) const {
  const auto is_free = [this](const auto& table) { return IsFree(*table); };
  if (!std::all_of(plan.inputs.begin(), plan.inputs.end(), is_free) ||
      !std::all_of(plan.overlapping.begin(), plan.overlapping.end(), is_free)) {
    return false;
  }
  if (plan.output_level == 0) return !claims_.level0_merge;
  if (plan.start_level == 0 && claims_.level0_down) return false;
  const KeyOrder& order = version_->order();
  const KeySpan range = WrittenRange(order, plan);
  return std::none_of(claims_.outputs.begin(), claims_.outputs.end(),
                      [&](const Claims::Output& output) {
                        return output.level >= plan.output_level &&
                               output.level <= DeepestOutput(plan) &&
                               Meet(order, range, output);
                      });
}

std::optional<uint64_t> PlanMaker::QuarantinedIn(
    const CompactionPlan& plan) const {
  for (const auto* tables : {&plan.inputs, &plan.overlapping}) {
    for (const auto& table : *tables) {
      if (quarantined_.contains(table->meta().number)) {
        return table->meta().number;
      }
    }
  }
  return std::nullopt;
}

// May the table be moved to `output_level` without rewriting it? Requires: it
// overlaps no table there.
bool PlanMaker::MayMove(const TableMetadata& table,
                        const CompactionPlan& plan) const {
  const int output_level = plan.output_level;
  // A table does not say how hard it was compressed, but its level does.
  const Compression from = CompressionOf(options_, plan.start_level);
  const Compression to = CompressionOf(options_, output_level);
  if (from.enabled() && to.enabled() && from != to) return false;
  // With the default, CompactRange frees what a flush has kept for snapshots.
  if (plan.reason == CompactionPlan::Reason::kManual && plan.start_level == 0 &&
      to.automatic()) {
    return false;
  }
  const bool is_compressed = table.codec != static_cast<uint8_t>(Codec::kNone);
  const bool has_filter =
      table.filter_id != static_cast<uint8_t>(FilterId::kNone);
  if (is_compressed != to.enabled() ||
      has_filter != (options_.filter_policy.bits_per_key() > 0)) {
    return false;
  }
  // These tombstones and range deletes hide nothing, and no older version
  // follows these merge operands. So a rewrite would remove the former, and
  // turn the operands into values. After a move they would stay forever,
  // because no compaction would include the table again.
  if (table.Hides() + table.merge_operands > 0 &&
      !version_->OverlapsBelow(output_level, SpanOf(table))) {
    return false;
  }
  // In the last level a table may stay for good, so the filter sees it first.
  if (output_level == kLastLevel) {
    return options_.compaction_filter_factory == nullptr;
  }
  const Version::Level grandparents =
      version_->Overlapping(output_level + 1, SpanOf(table));
  return TotalBytes(grandparents) <=
         MaxGrandparentBytes(options_.target_file_size_base);
}

void PlanMaker::WidenMove(CompactionPlan& plan, uint64_t most_bytes) const {
  LISSOM_DCHECK(plan.moves());
  const Version::Level& tables = version_->level(plan.start_level);
  const auto at = std::find(tables.begin(), tables.end(), plan.inputs[0]);
  LISSOM_DCHECK(at != tables.end());
  uint64_t bytes = TotalWeight(plan.inputs);
  // Below level 0, add the tables with the next keys. In level 0, add the next
  // newer tables, because the older ones were already considered.
  const ptrdiff_t step = plan.start_level == 0 ? -1 : 1;
  for (ptrdiff_t i = at - tables.begin() + step;
       i >= 0 && i < std::ssize(tables); i += step) {
    const auto& table = tables[static_cast<size_t>(i)];
    bytes += table->meta().weight();
    if (bytes > most_bytes || !WidenMoveBy(plan, table)) break;
  }
  FindGrandparents(plan);
}

bool PlanMaker::WidenMoveBy(
    CompactionPlan& plan, const std::shared_ptr<const TableFile>& table) const {
  if (!MayMove(table->meta(), plan)) return false;
  CompactionPlan wider = plan;
  wider.inputs.insert(
      plan.start_level == 0 ? wider.inputs.begin() : wider.inputs.end(), table);
  if (!IsFree(wider) || !CheckPlan(wider).ok()) return false;
  plan.inputs = std::move(wider.inputs);
  return true;
}

}  // namespace lissom
