#include "db/compaction/dead_tables.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>

#include "absl/functional/function_ref.h"
#include "db/output/covers.h"
#include "util/excess.h"

namespace lissom {
namespace {

// Calls visit(table) for all tables of a level that lie under the cover. This
// allocates no memory, because there may be thousands of covers.
template <typename Visit>
void ForEachUnder(const Version& version, int level, const Cover& cover,
                  Visit visit) {
  const KeyOrder& order = version.order();
  const Version::Level& tables = version.level(level);
  size_t i = level == 0 ? 0 : version.FindTable(level, cover.begin);
  for (; i < tables.size(); ++i) {
    const TableMetadata& table = tables[i]->meta();
    // Below level 0 the tables after this one end even later.
    if (level > 0 && !table.EndsBefore(order, cover.end)) return;
    if (IsUnder(order, cover, table)) visit(tables[i]);
  }
}

// Does any snapshot see the table, and not all range deletes of the cover?
bool IsSeen(const TableMetadata& table, const Cover& cover,
            std::span<const SequenceNumber> snapshots) {
  const auto first = std::lower_bound(snapshots.begin(), snapshots.end(),
                                      table.smallest_sequence);
  return first != snapshots.end() && *first < cover.newest;
}

Version::Level HiddenIn(const PlanSearch& search, const VersionCovers& covers,
                        int level) {
  std::vector<SequenceNumber> snapshots = search.conditions.snapshots;
  for (const auto& request : search.requests) {
    const std::optional<SequenceNumber> old = request->old_through();
    if (old.has_value())
      snapshots.insert(std::ranges::lower_bound(snapshots, *old), *old);
  }
  auto taken = search.claims().tables;
  // One plan takes the tables of all covers. With a plan for each cover, the
  // search would be repeated as often.
  Version::Level hidden;
  covers.ForEach([&](const Cover& cover) {
    ForEachUnder(search.version(), level, cover, [&](const auto& table) {
      if (!IsSeen(table->meta(), cover, snapshots) &&
          taken.insert(table->meta().number).second) {
        hidden.push_back(table);
      }
    });
  });
  return hidden;
}

// Returns the tables of the level that are `wanted`, have only values that
// expire, and hide no table that stays. They are in the order of the level.
Version::Level RemovableIn(
    const Version& version, int level,
    absl::FunctionRef<bool(const TableMetadata&)> wanted) {
  const KeyOrder& order = version.order();
  const Version::Level& tables = version.level(level);
  Version::Level removable;
  std::vector<const TableMetadata*> staying;  // The older ones of level 0.
  for (auto at = tables.rbegin(); at != tables.rend(); ++at) {
    const TableMetadata& table = (*at)->meta();
    const auto meets = [&](const TableMetadata* older) {
      return SharesKeys(order, SpanOf(*older), SpanOf(table));
    };
    if (table.last_expiry != 0 && table.last_expiry != kNeverExpires &&
        wanted(table) && !version.OverlapsBelow(level + 1, SpanOf(table)) &&
        std::none_of(staying.begin(), staying.end(), meets)) {
      removable.push_back(*at);
    } else if (level == 0) {
      staying.push_back(&table);
    }
  }
  std::reverse(removable.begin(), removable.end());
  return removable;
}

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

MaybePlan RemoveDeadTables(const PlanSearch& search) {
  using Reason = CompactionPlan::Reason;
  constexpr auto kRemove = CompactionPlan::Kind::kRemove;
  const Version& version = search.version();
  if (version.has_range_deletes() && !search.conditions.snapshots.empty()) {
    const VersionCovers covers(version);
    for (int n = 0; n <= kLastLevel; ++n) {
      const Version::Level dead = HiddenIn(search, covers, n);
      if (!dead.empty())
        return search.Stay(Reason::kRangeDelete, n, dead, kRemove);
    }
  }
  const auto has_expired = [&search](const TableMetadata& table) {
    return table.last_expiry != 0 &&
           table.last_expiry <= search.conditions.expired_by &&
           search.conditions.AllSee(table) &&
           !search.claims().tables.contains(table.number);
  };
  for (int n = kLastLevel; n >= 0; --n) {
    // Without expired tables the search allocates nothing.
    if (std::ranges::none_of(version.summary(n).with_removable, has_expired,
                             &TableFile::meta))
      continue;
    const Version::Level dead = RemovableIn(version, n, has_expired);
    if (!dead.empty()) return search.Stay(Reason::kExpiry, n, dead, kRemove);
  }
  return std::nullopt;
}

bool MayRemove(const CompactionPlan& plan) {
  if (plan.reason == CompactionPlan::Reason::kExpiry) {
    std::set<uint64_t> numbers;
    for (const auto& table : plan.inputs) numbers.insert(table->meta().number);
    return RemovableIn(*plan.version, plan.start_level, [&](const auto& table) {
             return numbers.contains(table.number);
           }) == plan.inputs;
  }
  const VersionCovers covers(*plan.version);
  return std::ranges::all_of(plan.inputs, [&covers](const auto& table) {
    return covers.Over(table->meta()) != nullptr;
  });
}

ExpiryTime ExpiryDueAt(const TableMetadata& table) {
  if (table.first_expiry == 0) return kNeverExpires;
  const ExpiryTime due = table.expiry_due;
  if (due == 0 || due >= table.last_expiry) return table.last_expiry;
  // If the rest expires soon after, waiting saves the compaction. Soon means
  // within a quarter of the time that the table has lived by then.
  constexpr uint64_t kMicrosPerSecond = 1'000'000;
  const uint64_t seconds = due / kMicrosPerSecond;
  const uint64_t age =
      table.creation_time == 0 ? 0 : Excess(seconds, table.creation_time);
  return table.last_expiry - due <= age * kMicrosPerSecond / 4
             ? table.last_expiry
             : due;
}

SequenceNumber HiddenFrom(const Version& version,
                          std::span<const SequenceNumber> snapshots) {
  SequenceNumber from = kMaxSequence;
  VersionCovers(version).ForEach([&](const Cover& cover) {
    // Usually all snapshots see the range deletes.
    if (snapshots.empty() || snapshots.front() >= cover.newest) return;
    for (int n = 0; n < Version::kLevels && cover.newest < from; ++n) {
      ForEachUnder(version, n, cover, [&](const auto& table) {
        if (IsSeen(table->meta(), cover, snapshots)) from = cover.newest;
      });
    }
  });
  return from;
}

VersionCovers::VersionCovers(const Version& version)
    : version_(version), joined_(JoinedCovers(version)) {}

const Cover* VersionCovers::Over(const TableMetadata& table) const {
  const Cover* found = nullptr;
  ForEach([&](const Cover& cover) {
    if (found == nullptr && IsUnder(version_.order(), cover, table)) {
      found = &cover;
    }
  });
  return found;
}

}  // namespace lissom
