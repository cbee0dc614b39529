#include "db/output/cache_use.h"

#include <algorithm>
#include <array>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "table/block/cache_filler.h"
#include "table/hot_blocks.h"
#include "util/status_macros.h"
#include "util/threads/epoch.h"

namespace lissom {
namespace {

constexpr uint64_t kSamples = 256;
constexpr TableReadOptions kReadsOfJob = {
    .io = {.kind = IoContext::Kind::kTable,
           .priority = IoContext::Priority::kCompaction}};

bool SampleIsMuchCached(
    std::span<const std::shared_ptr<const LevelSummary>> lists) {
  uint64_t bytes = 0;
  for (const auto& list : lists) bytes += list->bytes;
  // The samples are evenly spaced in the bytes of all tables.
  const uint64_t distance = bytes / kSamples + 1;
  uint64_t next = distance / 2;  // From the beginning of the current list.
  uint64_t samples = 0;
  uint64_t cached = 0;
  const EpochGuard guard;
  for (const auto& list : lists) {
    const std::vector<uint64_t>& ends = list->ends;
    for (; next < list->bytes; next += distance) {
      const auto i = static_cast<size_t>(std::ranges::upper_bound(ends, next) -
                                         ends.begin());
      const TableReader* const reader = list->tables[i]->Peek();
      const uint64_t offset = next - (i == 0 ? 0 : ends[i - 1]);
      ++samples;
      if (reader != nullptr && reader->IsCachedAt(offset)) ++cached;
    }
    next -= list->bytes;
  }
  return cached > 0 && 8 * cached >= samples;
}

// Null: the level has no table with this number.
const TableFile* TableWithNumber(const Version& version, int level,
                                 uint64_t number) {
  for (const auto& table : version.level(level)) {
    if (table->meta().number == number) return table.get();
  }
  return nullptr;
}

// `tables` are in the order of their keys.
absl::Status CacheSuccessorsIn(std::span<const TableFile* const> tables,
                               const KeyOrder& order, const HotBlock& hot) {
  const auto begin = std::partition_point(
      tables.begin(), tables.end(), [&](const TableFile* table) {
        return table->meta().EndsBefore(order, hot.first_key);
      });
  const auto end =
      std::partition_point(begin, tables.end(), [&](const TableFile* table) {
        return order.CompareUser(table->meta().smallest.user_key,
                                 hot.last_key) <= 0;
      });
  if (end - begin > 2) return absl::OkStatus();  // Too many successors.
  for (auto table = begin; table != end; ++table) {
    LISSOM_ASSIGN_OR_RETURN(const TablePin pin, (*table)->Pin(kReadsOfJob));
    LISSOM_RETURN_IF_ERROR(CacheSuccessors(*pin.get(), hot));
  }
  return absl::OkStatus();
}

}  // namespace

bool IsMuchCached(std::initializer_list<Version::Tables> lists) {
  Version::Level all;
  for (const Version::Tables tables : lists)
    all.insert(all.end(), tables.begin(), tables.end());
  return SampleIsMuchCached(std::array{LevelSummary::Of(std::move(all))});
}

bool IsMuchCached(const Version& version) {
  return SampleIsMuchCached(version.summaries());
}

void MoveHotBlocks(const Version& before, const VersionEdit& edit,
                   const Version& after,
                   const std::function<bool()>& cancelled) {
  std::vector<const TableFile*> added;
  std::optional<std::string_view> end;  // Where a step has ended.
  for (const VersionEdit::NewTable& table : edit.added) {
    if (table.table.is_partial()) {
      end = table.table.smallest.user_key;
      continue;
    }
    // Another compaction may have taken it since.
    const TableFile* const file =
        TableWithNumber(after, table.level, table.table.number);
    if (file != nullptr) added.push_back(file);
  }
  const auto replace = [&](const HotBlock& hot) {
    // The blocks that a partial table has left stay in the cache.
    const bool is_left =
        end.has_value() && after.order().CompareUser(hot.first_key, *end) >= 0;
    return is_left || cancelled()
               ? absl::CancelledError()
               : CacheSuccessorsIn(added, after.order(), hot);
  };
  for (const VersionEdit::RemovedTable& table : edit.removed) {
    const TableFile* const file =
        TableWithNumber(before, table.level, table.number);
    if (file == nullptr) continue;
    // The compaction has just read it, so it is usually open.
    const absl::StatusOr<TablePin> pin = file->Pin({.cache_only = true});
    if (cancelled()) return;
    // An error only ends the work on this table.
    if (pin.ok()) TakeHotBlocks(*pin->get(), replace).IgnoreError();
  }
}

}  // namespace lissom
