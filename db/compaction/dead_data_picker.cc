#include "db/compaction/dead_data_picker.h"

#include <algorithm>
#include <cstdint>

#include "db/compaction/expired_tables.h"

namespace lissom {
namespace {

using Reason = CompactionPlan::Reason;

bool Level0DeletesMuch(const Version& version) {
  constexpr uint64_t kMinBytes = uint64_t{16} << 20;
  const uint64_t tombstones = version.summary(0).tombstones;
  if (tombstones == 0) return false;
  uint64_t values = 0;
  uint64_t bytes = 0;
  for (const auto& level : version.summaries()) {
    values += level->entries - level->tombstones;
    bytes += std::max(level->bytes, level->raw_bytes) + level->blob_bytes;
  }
  return bytes >= kMinBytes && tombstones >= values / 4;
}

bool HasManyOldVersions(const TableMetadata& table) {
  constexpr uint64_t kMinBytes = uint64_t{1} << 20;
  const uint64_t bytes =
      table.raw_key_bytes + table.raw_value_bytes + table.blob_bytes;
  return table.old_version_bytes >= std::max(kMinBytes, bytes / 4);
}

// Returns why the table is due, if it is.
std::optional<Reason> DeadDataIn(const TableMetadata& table, int level,
                                 const PickContext& context,
                                 const CompactionSpace& space) {
  const bool is_seen_by_all = table.largest_sequence <= context.oldest_snapshot;
  if (table.unfiltered_sequence > context.newest_snapshot)
    return Reason::kFilter;
  if (is_seen_by_all && HasManyOldVersions(table)) return Reason::kSpace;
  if (!space.writes_wait) return std::nullopt;
  if (table.first_expiry != 0 && table.first_expiry <= space.expired_by) {
    return Reason::kExpiry;
  }
  if (table.old_version_bytes > 0 &&
      table.older_snapshots !=
          SnapshotsBefore(table.largest_sequence, context.snapshots)) {
    return Reason::kSpace;
  }
  if (table.old_version_bytes > 0 && is_seen_by_all) return Reason::kSpace;
  if (table.Hides() > 0 && (is_seen_by_all || level < kLastLevel)) {
    return Reason::kTombstones;
  }
  return std::nullopt;
}

}  // namespace

std::optional<CompactionPlan> PickDeadData(const PlanMaker& maker,
                                           const PickContext& context,
                                           const CompactionSpace& space) {
  const Version& version = maker.version();
  const bool level0_deletes_much = Level0DeletesMuch(version);
  for (int n = 0; n <= kLastLevel; ++n) {
    for (const auto& table : version.summary(n).with_removable) {
      const TableMetadata& meta = table->meta();
      const std::optional<Reason> reason =
          n == 0 && level0_deletes_much && meta.tombstones > 0
              ? Reason::kTombstones
              : DeadDataIn(meta, n, context, space);
      if (!reason.has_value()) continue;
      const bool goes_down =
          n == 0 || (*reason == Reason::kTombstones && n < kLastLevel);
      const CompactionPlan plan =
          goes_down
              ? maker.Down(*reason, n, version.Overlapping(n, SpanOf(meta)))
              : maker.Stay(*reason, n, {table});
      if (!maker.IsFree(plan)) continue;
      std::optional<CompactionPlan> fitting = FitPlan(plan, space);
      if (fitting.has_value()) return fitting;
    }
  }
  return std::nullopt;
}

size_t SnapshotsBefore(SequenceNumber sequence,
                       std::span<const SequenceNumber> snapshots) {
  return static_cast<size_t>(
      std::lower_bound(snapshots.begin(), snapshots.end(), sequence) -
      snapshots.begin());
}

void AwaitDeadData(const Version& version, const PickContext& context,
                   PickAgain& again) {
  for (int n = 0; n <= kLastLevel; ++n) {
    for (const auto& table : version.summary(n).with_removable) {
      const TableMetadata& meta = table->meta();
      if (meta.largest_sequence > context.oldest_snapshot &&
          HasManyOldVersions(meta)) {
        again.snapshot = std::min(again.snapshot, meta.largest_sequence);
      }
      if (meta.unfiltered_sequence != 0) {
        again.time = std::min(again.time, context.now + kSnapshotPoll);
      }
    }
  }
}

}  // namespace lissom
