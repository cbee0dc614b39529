#include "db/compaction/expired_tables.h"

#include <algorithm>
#include <cstdint>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"

namespace lissom {
namespace {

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
      return !older->EndsBefore(order, table.smallest.user_key) &&
             !table.EndsBefore(order, older->smallest.user_key);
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

}  // namespace

std::optional<CompactionPlan> PickExpiredWhole(
    std::shared_ptr<const Version> version, const PickContext& context) {
  const auto has_expired = [&context](const TableMetadata& table) {
    return table.last_expiry <= context.expired_by &&
           table.largest_sequence <= context.oldest_snapshot &&
           !context.claims.tables.contains(table.number);
  };
  for (int n = kLastLevel; n >= 0; --n) {
    // Without expired tables the search allocates nothing.
    const Version::Level& tables = version->summary(n).with_removable;
    if (std::none_of(tables.begin(), tables.end(), [&](const auto& table) {
          return table->meta().last_expiry != 0 && has_expired(table->meta());
        })) {
      continue;
    }
    CompactionPlan plan;
    plan.inputs = RemovableIn(*version, n, has_expired);
    if (plan.inputs.empty()) continue;
    plan.version = std::move(version);
    plan.reason = CompactionPlan::Reason::kExpiry;
    plan.start_level = plan.output_level = n;
    plan.kind = CompactionPlan::Kind::kRemove;
    plan.budget = 0;
    return plan;
  }
  return std::nullopt;
}

bool MayExpireWhole(const Version& version, int level,
                    const Version::Level& tables) {
  Claims claims;
  for (const auto& table : tables) claims.tables.insert(table->meta().number);
  return RemovableIn(version, level, [&claims](const TableMetadata& table) {
           return claims.tables.contains(table.number);
         }) == tables;
}

ExpiryTime ExpiryDueAt(const TableMetadata& table) {
  if (table.first_expiry == 0) return kNeverExpires;
  const ExpiryTime due = table.expiry_due;
  if (due == 0 || due >= table.last_expiry) return table.last_expiry;
  // If the rest expires soon after, waiting saves the compaction. Soon means
  // within a quarter of the time that the table has lived by then.
  constexpr uint64_t kMicrosPerSecond = 1'000'000;
  const uint64_t seconds = due / kMicrosPerSecond;
  const uint64_t age = table.creation_time == 0
                           ? 0
                           : seconds - std::min(seconds, table.creation_time);
  return table.last_expiry - due <= age * kMicrosPerSecond / 4
             ? table.last_expiry
             : due;
}

absl::Time WhenExpiryIsDue(const TableMetadata& table,
                           const PickContext& context) {
  const ExpiryTime due = ExpiryDueAt(table);
  // A table that is due gets a timer, too: the clock may go back before its job
  // begins.
  if (due == kNeverExpires) return absl::InfiniteFuture();
  const absl::Time time = FromExpiryTime(due);
  return time > context.now ? time : context.now + kSnapshotPoll;
}

}  // namespace lissom
