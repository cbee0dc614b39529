#include "db/compaction/compaction.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "db/compaction/dead_tables.h"
#include "db/compaction/plan_maker.h"

namespace lissom {
namespace {

// Do two of the tables share a user key?
bool ShareKeys(const Version& version, Version::Level tables) {
  const KeyOrder& order = version.order();
  std::sort(tables.begin(), tables.end(), [&](const auto& a, const auto& b) {
    return order.CompareUser(a->meta().smallest.user_key,
                             b->meta().smallest.user_key) < 0;
  });
  return std::ranges::adjacent_find(tables, [&](const auto& a, const auto& b) {
           return SharesKeys(order, SpanOf(a->meta()), SpanOf(b->meta()));
         }) != tables.end();
}

constexpr char kLeavesTables[] =
    "leaves tables of its range in the start level";

// Does the plan leave a table in the start level that it must include?
bool LeavesTables(const CompactionPlan& plan) {
  if (plan.start_level > 0) {
    return Within(*plan.version, plan.start_level, plan.inputs) != plan.inputs;
  }
  // The tables are sorted newest first, so tables after an input are older.
  const KeyOrder& order = plan.version->order();
  size_t taken = 0;
  for (const auto& table : plan.version->level(0)) {
    if (taken < plan.inputs.size() && table == plan.inputs[taken]) {
      ++taken;
      continue;
    }
    for (size_t i = 0; i < taken; ++i) {
      if (SharesKeys(order, SpanOf(table->meta()),
                     SpanOf(plan.inputs[i]->meta())))
        return true;
    }
  }
  return taken < plan.inputs.size();
}

// Does the plan have exactly the tables of the lower levels that it must merge?
// Those of a later step may begin before the tables above them. None may extend
// beyond the end of the step.
bool TakesOverlapped(const CompactionPlan& plan) {
  const KeyOrder& order = plan.version->order();
  Version::Level above = plan.inputs;
  for (int n = plan.LevelOfOverlapping(0); n <= plan.output_level; ++n) {
    KeySpan span = RangeOf(order, above);
    if (plan.begin.has_value()) span.begin = *plan.begin;
    for (const auto& table : plan.version->Overlapping(n, span)) {
      const TableMetadata& meta = table->meta();
      if (plan.end.has_value() && !meta.EndsBefore(order, *plan.end)) {
        if (order.CompareUser(meta.smallest.user_key, *plan.end) >= 0) break;
        return false;
      }
      if (plan.LevelOfOverlapping(above.size() - plan.inputs.size()) != n)
        return false;
      above.push_back(table);
    }
  }
  return plan.passed <= plan.overlapping.size() &&
         plan.LevelOfOverlapping(0) > plan.start_level &&
         std::ranges::equal(Version::Tables(above).subspan(plan.inputs.size()),
                            plan.overlapping);
}

// These two return the invariant that the plan breaks, or an empty string.
std::string FlawOfStay(const CompactionPlan& plan) {
  if (plan.moves() || !plan.overlapping.empty())
    return "stays in its level, and would move or merge";
  if (plan.removes())
    return MayRemove(plan)
               ? ""
               : "removes live data, or tables that hide older ones";
  if (plan.kind == CompactionPlan::Kind::kTrim) {
    return plan.inputs.size() == 1 &&
                   plan.inputs[0]->meta().global_sequence != 0
               ? ""
               : "can trim only one ingested table";
  }
  if (plan.start_level > 0) return LeavesTables(plan) ? kLeavesTables : "";
  // The tables must be consecutive in age. Otherwise another table would have
  // sequences between those of the merged table.
  const Version::Level& all = plan.version->level(0);
  if (std::search(all.begin(), all.end(), plan.inputs.begin(),
                  plan.inputs.end()) == all.end() ||
      (plan.inputs.size() < 2 && !plan.cuts.divide())) {
    return "merges tables that do not follow each other in age";
  }
  return "";
}

std::string FlawOfDescent(const CompactionPlan& plan) {
  // Between two steps an ingestion may add tables to these levels. They share
  // no key with the inputs.
  for (int n = plan.start_level + 1; n < plan.LevelOfOverlapping(0); ++n) {
    if (!plan.begin.has_value() && !plan.version->level(n).empty())
      return absl::StrCat("skips tables of level ", n);
  }
  // In a level below 0, each user key is in one table only. So a plan may take
  // any tables there, as long as it leaves out no table between them.
  //
  // Later steps are not checked, because the first one was. Tables that came
  // into the start level since then are between the inputs, or were merged from
  // tables that share no key with the inputs.
  if (!plan.begin.has_value() && LeavesTables(plan)) return kLeavesTables;
  if (!TakesOverlapped(plan))
    return "does not take what it overlaps in the output level";
  if (plan.moves() && (plan.end.has_value() || !plan.overlapping.empty() ||
                       ShareKeys(*plan.version, plan.inputs)))
    return "moves tables that it would have to merge";
  return "";
}

}  // namespace

Version::Level CompactionPlan::tables() const {
  Version::Level all = inputs;
  all.insert(all.end(), overlapping.begin(), overlapping.end());
  for (const Shortcut& shortcut : shortcuts)
    all.insert(all.end(), shortcut.tables.begin(), shortcut.tables.end());
  return all;
}

KeySpan CompactionPlan::span() const {
  return RangeOf(version->order(), tables());
}

std::vector<std::pair<int, Version::Tables>> CompactionPlan::runs() const {
  std::vector<std::pair<int, Version::Tables>> all;
  const auto add = [&all](int level, Version::Tables tables) {
    const size_t count = level == 0 ? 1 : tables.size();
    for (; !tables.empty(); tables = tables.subspan(count))
      all.emplace_back(level, tables.first(count));
  };
  add(start_level, inputs);
  add(output_level - 1, Version::Tables(overlapping).first(passed));
  add(output_level, Version::Tables(overlapping).subspan(passed));
  return all;
}

uint64_t CompactionPlan::input_bytes() const {
  // The family may compress less than the writer of the file.
  if (kind == Kind::kTrim) return std::max<uint64_t>(budget / 4, 1);
  return TotalBytes(inputs) + TotalBytes(overlapping);
}

uint64_t CompactionPlan::input_entries() const {
  return SumOf(inputs, &TableMetadata::entries) +
         SumOf(overlapping, &TableMetadata::entries);
}

uint64_t CompactionPlan::moved_blob_bytes() const {
  if (is_only_an_edit()) return 0;
  const Version::Level all = tables();
  const uint64_t operands = SumOf(all, &TableMetadata::merge_operands);
  uint64_t bytes = 0;
  for (const auto& table : all) {
    const TableMetadata& meta = table->meta();
    uint64_t moved = BlobBytesIn(meta.blob_files, emptied_blob_files);
    // The result of a merge onto such a value goes into the table. Each operand
    // may meet one value of each table.
    if (meta.blob_bytes > 0 && meta.blob_files.back().file.is_automatic()) {
      moved += (meta.blob_bytes / std::max<uint64_t>(meta.entries, 1) + 1) *
               std::min(operands, meta.entries);
    }
    bytes += std::min(moved, meta.blob_bytes);
  }
  return bytes;
}

std::pair<ExpiryTime, ExpiryTime> CompactionPlan::expiries() const {
  if (moves() || (removes() && reason != Reason::kExpiry)) return {};
  const Version::Level all = tables();
  ExpiryTime first = 0;
  for (const auto& table : all) {
    const ExpiryTime time = table->meta().first_expiry;
    if (time != 0 && (first == 0 || time < first)) first = time;
  }
  return {first, first == 0 ? 0 : MaxOf(all, &TableMetadata::last_expiry)};
}

absl::Status CheckPlan(const CompactionPlan& plan) {
  if (plan.version == nullptr || plan.inputs.empty() || plan.start_level < 0 ||
      plan.output_level < plan.start_level ||
      plan.output_level >= Version::kLevels) {
    return absl::InternalError("a plan without inputs or levels");
  }
  if (plan.measures()) return absl::OkStatus();
  const std::string flaw = plan.removes() || plan.stays_in_level()
                               ? FlawOfStay(plan)
                               : FlawOfDescent(plan);
  if (flaw.empty()) return absl::OkStatus();
  return absl::InternalError(
      absl::StrCat("plan \"", DebugString(plan), "\": ", flaw));
}

std::string_view ReasonName(CompactionPlan::Reason reason) {
  constexpr std::string_view kNames[] = {
      "level0-count", "level-size", "tombstones",   "age",    "small-tables",
      "manual",       "space",      "range-delete", "expiry", "blob-garbage",
      "filter",       "reads",      "erasure"};
  return kNames[static_cast<size_t>(reason)];
}

std::string DebugString(const CompactionPlan& plan) {
  constexpr const char* kVerbs[] = {"compact", "move", "trim", "remove",
                                    "measure"};
  std::string out = kVerbs[static_cast<size_t>(plan.kind)];
  if (plan.kind == CompactionPlan::Kind::kMerge && plan.stays_in_level()) {
    out = plan.start_level == 0 ? "merge" : "rewrite";
    if (plan.cuts.divide()) out = "divide";
  }
  for (const auto& table : plan.inputs) {
    absl::StrAppend(&out, " ", table->meta().number);
  }
  absl::StrAppend(&out, " L", plan.start_level);
  for (size_t i = 0; i < plan.overlapping.size(); ++i) {
    absl::StrAppend(&out, i == 0 || i == plan.passed ? " + " : " ",
                    plan.overlapping[i]->meta().number);
    if (i + 1 == plan.passed || i + 1 == plan.overlapping.size()) {
      absl::StrAppend(&out, " L", plan.LevelOfOverlapping(i));
    }
  }
  if (!plan.stays_in_level()) absl::StrAppend(&out, " -> L", plan.output_level);
  return out;
}

}  // namespace lissom
