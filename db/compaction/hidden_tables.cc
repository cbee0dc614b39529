#include "db/compaction/hidden_tables.h"

#include <algorithm>
#include <utility>

#include "db/compaction/front_deletes.h"
#include "db/output/covers.h"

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

}  // namespace

std::optional<CompactionPlan> PickHidden(
    std::shared_ptr<const Version> version, const Claims& claims,
    std::span<const SequenceNumber> snapshots) {
  if (!version->has_range_deletes() || snapshots.empty()) return std::nullopt;
  CompactionPlan plan;
  const VersionCovers covers(*version);
  auto taken = claims.tables;
  for (int n = 0; n < Version::kLevels && plan.inputs.empty(); ++n) {
    plan.start_level = plan.output_level = n;
    // One plan takes the tables of all covers. With a plan for each cover, the
    // search would be repeated as often.
    covers.ForEach([&](const Cover& cover) {
      ForEachUnder(*version, n, cover, [&](const auto& table) {
        if (!IsSeen(table->meta(), cover, snapshots) &&
            taken.insert(table->meta().number).second) {
          plan.inputs.push_back(table);
        }
      });
    });
  }
  if (plan.inputs.empty()) return std::nullopt;
  plan.version = std::move(version);
  plan.reason = CompactionPlan::Reason::kRangeDelete;
  plan.kind = CompactionPlan::Kind::kRemove;
  plan.budget = 0;
  return plan;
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
