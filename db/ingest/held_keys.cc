#include "db/ingest/held_keys.h"

#include "db/batch/batch_format.h"

namespace lissom {

void HeldKeys::Add(uint32_t family, const KeyOrder& order,
                   std::span<const TableMetadata> tables) {
  SpanUnion& keys = by_family_.try_emplace(family, order).first->second;
  for (const TableMetadata& table : tables) keys.Add(SpanOf(table));
}

bool HeldKeys::Overlaps(uint32_t family, const KeySpan& span) const {
  const auto keys = by_family_.find(family);
  return keys != by_family_.end() && keys->second.Overlaps(span);
}

bool HeldKeys::IsChangedBy(const WriteRequest& request) const {
  const auto changes = [this](const BatchEntry& entry) {
    const bool is_range = entry.kind == EntryKind::kRangeDelete;
    return entry.kind != EntryKind::kLogData &&
           Overlaps(entry.family, {.begin = entry.key,
                                   .end = is_range ? entry.value : entry.key,
                                   .end_exclusive = is_range});
  };
  return request.large_value.empty() ? AnyEntry(request.batch, changes)
                                     : changes(KeyBeforeValue(request.batch));
}

}  // namespace lissom
