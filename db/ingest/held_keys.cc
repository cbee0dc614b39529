#include "db/ingest/held_keys.h"

#include "absl/status/statusor.h"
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
  BatchEntry entry;
  const auto changes = [&] {
    const bool is_range = entry.kind == EntryKind::kRangeDelete;
    return entry.kind != EntryKind::kLogData &&
           Overlaps(entry.family, {.begin = entry.key,
                                   .end = is_range ? entry.value : entry.key,
                                   .end_exclusive = is_range});
  };
  if (!request.large_value.empty()) {
    entry = KeyBeforeValue(request.batch);
    return changes();
  }
  absl::StatusOr<BatchReader> reader = BatchReader::Open(request.batch);
  if (!reader.ok()) return true;
  while (true) {
    const absl::StatusOr<bool> more = reader->Next(&entry);
    if (!more.ok()) return true;
    if (!*more) return false;
    if (changes()) return true;
  }
}

}  // namespace lissom
