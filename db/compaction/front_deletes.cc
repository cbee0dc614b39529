#include "db/compaction/front_deletes.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>

namespace lissom {
namespace {

bool IsRangeTable(const TableMetadata& table) {
  return table.entries == 1 && table.tombstones == 1 && !table.covers.empty() &&
         table.covers.back().begin == table.smallest.user_key &&
         table.covers.back().end == table.largest.user_key;
}

// Returns them oldest first.
Version::Level RangeTables(const Version& version) {
  constexpr size_t kMaxTables = 16;
  Version::Level found;
  const auto& tables = version.range_delete_tables(0);
  for (auto table = tables.rbegin();
       table != tables.rend() && found.size() < kMaxTables; ++table) {
    if (IsRangeTable((*table)->meta())) found.push_back(*table);
  }
  return found;
}

bool DeletesOnlyFronts(const Version& version, const Version::Level& ranges,
                       const TableMetadata& range) {
  const KeyOrder& order = version.order();
  const auto is_deleted = [&](std::string_view key) {
    return std::ranges::any_of(ranges, [&](const auto& table) {
      return order.CompareUser(table->meta().smallest.user_key, key) <= 0 &&
             !table->meta().EndsBefore(order, key);
    });
  };
  bool overlaps = false;
  for (int n = 0; n < Version::kLevels; ++n) {
    for (const auto& table : version.Overlapping(n, SpanOf(range))) {
      if (IsRangeTable(table->meta())) continue;
      if (!is_deleted(table->meta().smallest.user_key)) return false;
      overlaps = true;
    }
  }
  return overlaps;
}

}  // namespace

std::vector<Cover> JoinedCovers(const Version& version) {
  const KeyOrder& order = version.order();
  const Version::Level ranges = RangeTables(version);
  // The longest cover is not enough. One that begins later hides newer tables,
  // and one that ends earlier waits for fewer snapshots.
  std::vector<Cover> covers;
  for (size_t first = 0; first + 1 < ranges.size(); ++first) {
    Cover joined = ranges[first]->meta().covers.back();
    for (size_t i = first + 1; i < ranges.size(); ++i) {
      const Cover& next = ranges[i]->meta().covers.back();
      if (order.CompareUser(next.begin, joined.end) > 0 ||
          order.CompareUser(next.end, joined.end) <= 0) {
        continue;
      }
      joined.end = next.end;
      joined.oldest = std::min(joined.oldest, next.oldest);
      joined.newest = std::max(joined.newest, next.newest);
      covers.push_back(joined);
    }
  }
  return covers;
}

Version::Level FrontDeletes(const Version& version) {
  const Version::Level ranges = RangeTables(version);
  Version::Level waiting;
  uint64_t hidden = 0;
  for (const auto& range : ranges) {
    if (!DeletesOnlyFronts(version, ranges, range->meta())) continue;
    waiting.push_back(range);
    hidden += range->hidden_bytes();
  }
  uint64_t bytes = 0;
  for (const auto& level : version.summaries()) {
    bytes += level->bytes + level->blob_bytes;
  }
  if (hidden >= bytes / 4) waiting.clear();
  return waiting;
}

}  // namespace lissom
