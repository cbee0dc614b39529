#include "db/compaction/plan_parts.h"

#include <algorithm>
#include <cmath>
#include <string_view>

#include "db/compaction/plan_maker.h"

namespace lissom {
namespace {

// Returns the keys at which tables of the plan begin, ascending and without
// repeats. The first one is left out.
std::vector<std::string_view> PossibleCuts(const CompactionPlan& plan) {
  const KeyOrder& order = plan.version->order();
  std::vector<std::string_view> keys;
  for (const auto& table : plan.tables()) {
    keys.push_back(table->meta().smallest.user_key);
  }
  std::sort(keys.begin(), keys.end(),
            [&](auto a, auto b) { return order.CompareUser(a, b) < 0; });
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  keys.erase(keys.begin());
  return keys;
}

// Returns the bytes between the possible cuts. The bytes of a table are divided
// equally among the pieces that it overlaps, because their real distribution is
// not known.
std::vector<double> BytesBetween(const CompactionPlan& plan,
                                 const std::vector<std::string_view>& cuts) {
  const KeyOrder& order = plan.version->order();
  const auto piece_of = [&](std::string_view key) {
    return static_cast<size_t>(
        std::upper_bound(
            cuts.begin(), cuts.end(), key,
            [&](auto a, auto b) { return order.CompareUser(a, b) < 0; }) -
        cuts.begin());
  };
  std::vector<double> bytes(cuts.size() + 1, 0);
  for (const auto& table : plan.tables()) {
    const TableMetadata& meta = table->meta();
    const size_t first = piece_of(meta.smallest.user_key);
    const size_t last = piece_of(meta.largest.user_key);
    for (size_t i = first; i <= last; ++i) {
      bytes[i] += static_cast<double>(meta.size) /
                  static_cast<double>(last - first + 1);
    }
  }
  return bytes;
}

}  // namespace

std::vector<std::string> CutPlan(const CompactionPlan& plan, size_t most_parts,
                                 uint64_t least_bytes, uint64_t most_bytes) {
  const uint64_t total = TotalBytes(plan.tables());
  const size_t parts = std::min<uint64_t>(
      most_parts, total / std::max<uint64_t>(least_bytes, 1));
  if (parts < 2 || plan.output_level == 0 || plan.end.has_value()) return {};
  const std::vector<std::string_view> cuts = PossibleCuts(plan);
  const std::vector<double> bytes = BytesBetween(plan, cuts);
  const double share =
      std::min(static_cast<double>(total) / static_cast<double>(parts),
               static_cast<double>(most_bytes));
  std::vector<std::string> taken;
  double before = 0;      // Bytes before the current cut.
  double wanted = share;  // Bytes before the next ideal cut.
  for (size_t i = 0; i < cuts.size() && taken.size() + 1 < parts; ++i) {
    before += bytes[i];
    // Skip this cut if the next one is closer to the ideal one.
    if (std::abs(before + bytes[i + 1] - wanted) < std::abs(before - wanted)) {
      continue;
    }
    taken.emplace_back(cuts[i]);
    // A large piece may contain several ideal cuts.
    while (wanted <= before || before + share / 2 > wanted) wanted += share;
  }
  return taken;
}

}  // namespace lissom
