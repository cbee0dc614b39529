#include "db/output/covers.h"

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>

#include "table/format/table_ends.h"

namespace lissom {
namespace {

// RemoveDeadTables searches the levels for each cover, and holds the
// database's mutex.
constexpr size_t kMaxCovers = 1024;
constexpr size_t kMaxCoverBytes = size_t{64} << 10;  // The keys of all covers.

// Returns the tables of all levels that overlap the range deletes, those with
// the newest changes first. So a cover that is found for one table also fits
// the older ones after it.
Version::Level Candidates(const Version& version, const KeyRange& extent) {
  Version::Level tables;
  for (int n = 0; n < Version::kLevels; ++n) {
    const Version::Level found = version.Overlapping(
        n, {.begin = extent.begin, .end = extent.end, .end_exclusive = true});
    tables.insert(tables.end(), found.begin(), found.end());
  }
  std::ranges::stable_sort(tables, [](const auto& a, const auto& b) {
    return a->meta().largest_sequence > b->meta().largest_sequence;
  });
  return tables;
}

// nullopt: the range has a gap, or a key that is too long.
std::optional<Cover> CoverOver(const RangeDeletes& ranges,
                               const KeyRange& range) {
  const SequenceNumber oldest = ranges.LowestOver(range);
  if (oldest == 0 || range.begin.size() > kLongEndBytes ||
      range.end.size() > kLongEndBytes) {
    return std::nullopt;
  }
  return Cover{.begin = std::string(range.begin),
               .end = std::string(range.end),
               .oldest = oldest,
               .newest = ranges.newest()};
}

}  // namespace

void AddWholeCover(const RangeDeletes& ranges, std::vector<Cover>& covers) {
  std::optional<Cover> whole = CoverOver(ranges, ranges.extent());
  if (!whole.has_value()) return;
  std::erase(covers, *whole);
  covers.push_back(*std::move(whole));
}

bool IsUnder(const KeyOrder& order, const Cover& cover,
             const TableMetadata& table) {
  return table.largest_sequence < cover.oldest &&
         order.CompareUser(cover.begin, table.smallest.user_key) <= 0 &&
         table.EndsBefore(order, cover.end);
}

std::vector<Cover> FindCovers(const Version& version,
                              const RangeDeletes& ranges) {
  std::vector<Cover> covers;
  size_t key_bytes = 0;
  for (const auto& table : Candidates(version, ranges.extent())) {
    const TableMetadata& meta = table->meta();
    const auto is_over = [&](const Cover& cover) {
      return IsUnder(version.order(), cover, meta);
    };
    if (std::ranges::any_of(covers, is_over)) continue;
    const std::optional<KeyRange> range = ranges.CoveredAround(
        meta.smallest.user_key, {.above = meta.largest_sequence});
    if (!range.has_value()) continue;
    std::optional<Cover> cover = CoverOver(ranges, *range);
    // The table may reach out of the range.
    if (!cover.has_value() || !is_over(*cover)) continue;
    key_bytes += cover->begin.size() + cover->end.size();
    covers.push_back(*std::move(cover));
    if (covers.size() == kMaxCovers || key_bytes >= kMaxCoverBytes) break;
  }
  return covers;
}

}  // namespace lissom
