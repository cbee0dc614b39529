#include "db/compaction/plan_maker.h"

#include <algorithm>
#include <utility>

#include "db/output/table_output.h"
#include "table/block/bloom_filter.h"
#include "table/format/format.h"
#include "util/check.h"

namespace lissom {
namespace {

static_assert(2 * kMaxMergedRangeBytes <= kMaxTableRangeBytes);

bool IsPartial(const TablePtr& table) { return table->meta().is_partial(); }

// Returns the deepest level into which the plan writes.
int DeepestOutput(const CompactionPlan& plan) {
  return plan.output_level + (plan.shortcuts.empty() ? 0 : 1);
}

}  // namespace

KeySpan RangeOf(const KeyOrder& order, const Version::Level& tables) {
  KeySpan range = SpanOf(tables.front()->meta());
  for (const auto& table : tables) Extend(order, table->meta(), &range);
  return range;
}

Version::Level Within(const Version& version, int level,
                      const Version::Level& tables) {
  return version.Overlapping(level, RangeOf(version.order(), tables));
}

uint64_t BytesWithin(const Version& version, int level, std::string_view begin,
                     std::string_view end) {
  const std::vector<uint64_t>& sums = version.summary(level).ends;
  const size_t first = version.FindTable(level, begin);
  const Version::Target last = version.TargetOf(end);
  const size_t after = version.FindTable(level, last) +
                       (version.TableFor(level, last) != nullptr ? 1 : 0);
  return after <= first ? 0
                        : sums[after - 1] - (first == 0 ? 0 : sums[first - 1]);
}

bool SharesKeys(const KeyOrder& order, const KeySpan& a, const KeySpan& b) {
  return order.CompareUser(a.begin, b.end) < (b.end_exclusive ? 0 : 1) &&
         order.CompareUser(b.begin, a.end) < (a.end_exclusive ? 0 : 1);
}

uint64_t MaxOf(Version::Tables tables, uint64_t TableMetadata::*member) {
  uint64_t max = 0;
  for (const auto& table : tables) max = std::max(max, table->meta().*member);
  return max;
}

uint64_t TotalBytes(Version::Tables tables) {
  return SumOf(tables, &TableMetadata::size);
}

void Claims::Add(const CompactionPlan& plan) {
  measures |= plan.measures();
  if (plan.measures()) return;
  for (const auto& table : plan.tables()) tables.insert(table->meta().number);
  if (!plan.stays_in_level() || plan.removes()) {
    for (const auto& table : plan.inputs) leaving.insert(table->meta().number);
  }
  if (plan.removes()) return;
  if (plan.output_level == 0) {
    level0_merge = true;
    return;
  }
  if (plan.start_level == 0) level0_down = true;
  const KeySpan range = plan.span();
  for (int n = plan.output_level; n <= DeepestOutput(plan); ++n) {
    outputs.push_back({.level = n,
                       .begin = std::string(range.begin),
                       .end = std::string(range.end),
                       .end_exclusive = range.end_exclusive});
  }
}

PlanMaker::PlanMaker(std::shared_ptr<const Version> version,
                     const ColumnFamilyOptions& options,
                     const std::set<uint64_t>& quarantined, Claims claims,
                     const Patience* patience)
    : version_(std::move(version)),
      options_(options),
      targets_(patience != nullptr ? patience->Bounds(*version_, options)
                                   : ComputeLevelTargets(*version_, options)),
      quarantined_(quarantined),
      claims_(std::move(claims)) {}

uint64_t PlanMaker::MaxExpandedBytes() const {
  return kMaxExpandedTargets *
         std::min<uint64_t>(options_.target_file_size_base,
                            UINT64_MAX / kMaxExpandedTargets);
}

CompactionPlan PlanMaker::Down(CompactionPlan::Reason reason, int level,
                               Version::Level inputs) const {
  CompactionPlan plan;
  plan.version = version_;
  plan.reason = reason;
  plan.start_level = level;
  plan.output_level = level == 0 ? targets_.base_level : level + 1;
  plan.inputs = std::move(inputs);
  // An interrupted plan is finished first. Newer tables would make it rewrite
  // what it has written.
  const auto partial = std::ranges::find_if(plan.inputs, IsPartial);
  const bool continues = level == 0 && partial != plan.inputs.end();
  if (continues) plan.inputs.erase(plan.inputs.begin(), partial);
  if (level == 0 && plan.inputs.size() > kMaxLevel0Inputs) {
    plan.inputs.erase(
        plan.inputs.begin(),
        plan.inputs.end() - static_cast<ptrdiff_t>(kMaxLevel0Inputs));
  }
  plan.overlapping = Within(*version_, plan.output_level, plan.inputs);
  if (!continues) ExpandInputs(plan);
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
                               Version::Level inputs,
                               CompactionPlan::Kind kind) const {
  CompactionPlan plan;
  plan.version = version_;
  plan.kind = kind;
  plan.reason = reason;
  plan.start_level = plan.output_level = level;
  plan.inputs = std::move(inputs);
  if (plan.removes() || plan.measures()) {
    plan.budget = 0;
  } else if (level > 0) {
    FindGrandparents(plan);
  }
  return plan;
}

MaybePlan PlanMaker::ForTable(CompactionPlan::Reason reason, int level,
                              const TablePtr& table, bool goes_down) const {
  if (!IsFree(*table) || (level == 0 && claims_.level0_down))
    return std::nullopt;
  if (level == kLastLevel || (level > 0 && !goes_down)) {
    return IfFree(Stay(reason, level, {table}));
  }
  return IfFree(
      Down(reason, level, version_->Overlapping(level, SpanOf(table->meta()))));
}

void PlanMaker::FindGrandparents(CompactionPlan& plan) const {
  if (plan.output_level >= kLastLevel) return;
  plan.grandparents = version_->Overlapping(plan.output_level + 1, plan.span());
}

// Adds more tables of the start level if they need no more tables of the output
// level. Then only their own bytes are written in addition.
void PlanMaker::ExpandInputs(CompactionPlan& plan) const {
  if (plan.overlapping.empty()) return;
  CompactionPlan wider = plan;
  wider.inputs = version_->Overlapping(plan.start_level, plan.span());
  if (wider.inputs.size() <= plan.inputs.size()) return;
  if (plan.start_level == 0 && wider.inputs.size() > kMaxLevel0Inputs) return;
  if (plan.start_level == 0 && std::ranges::any_of(wider.inputs, IsPartial))
    return;
  if (wider.input_bytes() > MaxExpandedBytes()) return;
  if (Within(*version_, plan.output_level, wider.inputs) != plan.overlapping)
    return;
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
  // Partial tables are on their way down.
  return {tables.begin(), std::ranges::find_if(tables, IsPartial)};
}

Version::Tables PlanMaker::SmallRun(int level, Version::Tables tables,
                                    uint64_t max_target) const {
  const uint64_t target = options_.target_file_size_base;
  uint64_t bytes = 0;
  // The tails do not count: they may be large without many range deletes. If
  // the result is divided because of them, its tables have these bytes.
  uint64_t range_bytes = 0;
  for (size_t i = 0; i < tables.size(); ++i) {
    const TableMetadata& last = tables[i]->meta();
    bytes += last.weight();
    range_bytes += last.range_delete_bytes;
    // The result must not overlap too much of the next level either.
    if (bytes > std::min(target, max_target) / kSmallPartOfTarget ||
        range_bytes >= kMaxMergedRangeBytes ||
        (level < kLastLevel &&
         BytesWithin(*version_, level + 1, tables[0]->meta().smallest.user_key,
                     last.largest.user_key) > MaxGrandparentBytes(target))) {
      return tables.first(i);
    }
  }
  return tables;
}

bool PlanMaker::IsFree(const TableFile& table) const {
  const uint64_t number = table.meta().number;
  return !quarantined_.contains(number) && !claims_.tables.contains(number);
}

bool PlanMaker::IsFree(const CompactionPlan& plan) const {
  const auto is_free = [this](const auto& table) { return IsFree(*table); };
  if (!std::ranges::all_of(plan.tables(), is_free)) return false;
  if (plan.output_level == 0) return !claims_.level0_merge;
  if (plan.start_level == 0 && claims_.level0_down) return false;
  const KeySpan range = plan.span();
  return std::ranges::none_of(
      claims_.outputs, [&](const Claims::Output& other) {
        return other.level >= plan.output_level &&
               other.level <= DeepestOutput(plan) &&
               SharesKeys(version_->order(), range,
                          {other.begin, other.end, other.end_exclusive});
      });
}

MaybePlan PlanMaker::IfFree(CompactionPlan plan) const {
  if (!IsFree(plan)) return std::nullopt;
  return plan;
}

void PlanMaker::Reserve(const CompactionPlan& plan) {
  claims_.Add(plan);
  if (plan.start_level == 0) claims_.level0_merge = true;
}

std::optional<uint64_t> PlanMaker::QuarantinedIn(
    const CompactionPlan& plan) const {
  for (const auto& table : plan.tables()) {
    if (quarantined_.contains(table->meta().number)) {
      return table->meta().number;
    }
  }
  return std::nullopt;
}

// May the table be moved to `output_level` without rewriting it? Requires: it
// overlaps no table there.
bool PlanMaker::MayMove(const TableMetadata& table,
                        const CompactionPlan& plan) const {
  if (table.is_partial()) return false;  // Its file has dead bytes.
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
      has_filter != (plan.version->order().uses_filters() &&
                     options_.filter_policy.bits_per_key() > 0)) {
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
  return TotalBytes(version_->Overlapping(output_level + 1, SpanOf(table))) <=
         MaxGrandparentBytes(options_.target_file_size_base);
}

void PlanMaker::WidenMove(CompactionPlan& plan, uint64_t most_bytes) const {
  LISSOM_DCHECK(plan.moves());
  const Version::Level& tables = version_->level(plan.start_level);
  const auto at = std::find(tables.begin(), tables.end(), plan.inputs[0]);
  LISSOM_DCHECK(at != tables.end());
  uint64_t bytes = SumOf(plan.inputs, &TableMetadata::weight);
  // Below level 0, add the tables with the next keys. In level 0, add the next
  // newer tables, because the older ones were already considered.
  const ptrdiff_t step = plan.start_level == 0 ? -1 : 1;
  for (ptrdiff_t i = at - tables.begin() + step;
       i >= 0 && i < std::ssize(tables); i += step) {
    const auto& table = tables[static_cast<size_t>(i)];
    bytes += table->meta().weight();
    if (bytes > most_bytes || !MayMove(table->meta(), plan)) break;
    CompactionPlan wider = plan;
    wider.inputs.insert(step < 0 ? wider.inputs.begin() : wider.inputs.end(),
                        table);
    if (!IsFree(wider) || !CheckPlan(wider).ok()) break;
    plan.inputs = std::move(wider.inputs);
  }
  FindGrandparents(plan);
}

}  // namespace lissom
