#include "db/ingest/held_keys.h"

#include <string_view>

#include "absl/status/statusor.h"
#include "db/batch/batch_format.h"
#include "util/coding.h"

namespace lissom {
namespace {

// BatchReader cannot read this put, because its value is missing.
bool ReadLargePut(std::string_view before_value, BatchEntry* put) {
  const auto tag = static_cast<uint8_t>(before_value[kBatchHeaderBytes]);
  Decoder in(before_value.substr(kBatchHeaderBytes + 1));
  uint64_t body_bytes = 0;
  uint64_t family = 0;
  const bool is_valid =
      in.ReadVarint64(&body_bytes) &&
      ((tag & kBatchHasFamily) == 0 || in.ReadVarint64(&family)) &&
      in.ReadLengthPrefixed(&put->key);
  put->family = static_cast<uint32_t>(family);
  return is_valid;
}

}  // namespace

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
    return !ReadLargePut(request.batch, &entry) || changes();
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
