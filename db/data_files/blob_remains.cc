#include "db/data_files/blob_remains.h"

#include <algorithm>
#include <cstddef>

#include "util/search.h"

namespace lissom {

void BlobRemains::Add(const KeyOrder& order, std::string_view first,
                      std::string_view last) {
  // These two limit the memory for each file.
  constexpr size_t kMaxRanges = 8;
  constexpr size_t kMaxKeyBytes = 256;
  is_anywhere |= std::max(first.size(), last.size()) > kMaxKeyBytes;
  if (is_anywhere) return ranges.clear();
  const auto is_before = [&order](std::string_view a, std::string_view b) {
    return order.CompareUser(a, b) < 0;
  };
  auto at = std::ranges::partition_point(ranges, [&](const auto& range) {
    return is_before(range.second, first);
  });
  if (at == ranges.end() || is_before(last, at->first)) {
    at = ranges.emplace(at, first, last);
  } else if (is_before(first, at->first)) {
    at->first = first;
  }
  const auto join_next = [this](auto range) {
    range->second = std::move(range[1].second);
    ranges.erase(range + 1);
  };
  while (at + 1 != ranges.end() && !is_before(last, at[1].first)) join_next(at);
  if (is_before(at->second, last)) at->second = last;
  if (ranges.size() <= kMaxRanges) return;
  // A comparator gives no distances, but the longer the common prefix of two
  // keys is, the fewer keys usually lie between them.
  const auto nearness = [](auto range) {
    return SharedPrefix(range->second, range[1].first);
  };
  auto nearest = ranges.begin();
  for (at = nearest + 1; at + 1 != ranges.end(); ++at) {
    if (nearness(at) >= nearness(nearest)) nearest = at;
  }
  join_next(nearest);
}

void BlobRemains::Add(const KeyOrder& order, const BlobRemains& more) {
  time = std::min(time, more.time);
  is_anywhere |= more.is_anywhere;
  if (is_anywhere) ranges.clear();
  for (const auto& [first, last] : more.ranges) Add(order, first, last);
}

bool BlobRemains::Overlaps(const KeyOrder& order,
                           std::optional<std::string_view> first,
                           std::optional<std::string_view> last) const {
  return is_anywhere || std::ranges::any_of(ranges, [&](const auto& range) {
           return (!first || order.CompareUser(*first, range.second) <= 0) &&
                  (!last || order.CompareUser(range.first, *last) <= 0);
         });
}

bool BlobRemains::Overlaps(const KeyOrder& order,
                           const BlobRemains& other) const {
  return other.is_anywhere ||
         std::ranges::any_of(other.ranges, [&](const auto& range) {
           return Overlaps(order, range.first, range.second);
         });
}

bool BlobRemains::Includes(const KeyOrder& order,
                           const BlobRemains& other) const {
  BlobRemains both = *this;
  both.Add(order, other);
  return both == *this;
}

void AddRemainsOf(const KeyOrder& order, const TableMetadata& table,
                  RemainsByFile& to) {
  for (const BlobUse& use : table.blob_files) {
    to[use.file.number].Add(order, table.smallest.user_key,
                            table.largest.user_key);
  }
}

}  // namespace lissom
