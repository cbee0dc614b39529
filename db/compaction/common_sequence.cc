#include "db/compaction/common_sequence.h"

#include <algorithm>
#include <set>
#include <utility>

#include "db/history/raised_sequences.h"

namespace lissom {
namespace {

// Has the table no key of the step, whose tables have this range?
bool IsOutside(const CompactionPlan& step, const KeySpan& range,
               const TableMetadata& table) {
  const KeyOrder& order = step.version->order();
  return table.EndsBefore(order, range.begin) ||
         order.CompareUser(table.smallest.user_key, range.end) > 0 ||
         (step.end.has_value() &&
          order.CompareUser(table.smallest.user_key, *step.end) >= 0);
}

}  // namespace

SequenceNumber CommonSequenceOf(const CompactionPlan& plan,
                                const Version& current, SequenceNumber flushed,
                                Version::Level retired) {
  // CompactRange tells the old tables of level 0 by their smallest sequences.
  if (plan.is_only_an_edit() || plan.output_level == 0 ||
      !IsWorthRaising(plan.input_entries())) {
    return 0;
  }
  std::set<uint64_t> own;
  SequenceNumber newest = 0;
  for (const auto& table : plan.tables()) {
    own.insert(table->meta().number);
    newest = std::max(newest, table->meta().largest_sequence);
  }
  SequenceNumber end = std::min(newest, flushed) + 1;
  const KeySpan range = plan.span();
  Version::Level above = std::move(retired);
  for (int level = 0; level < plan.output_level; ++level) {
    const Version::Level tables = current.Overlapping(level, range);
    above.insert(above.end(), tables.begin(), tables.end());
  }
  for (const auto& table : above) {
    const TableMetadata& meta = table->meta();
    if (own.contains(meta.number) || IsOutside(plan, range, meta)) continue;
    end = std::min(end, meta.smallest_sequence);
  }
  return end == 0 ? 0 : end - 1;
}

}  // namespace lissom
