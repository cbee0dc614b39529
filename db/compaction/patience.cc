#include "db/compaction/patience.h"

#include <algorithm>
#include <cstdint>

#include "db/compaction/plan_maker.h"

namespace lissom {
namespace {

constexpr int kDefaultTrigger = 4;
constexpr double kDefaultMultiplier = 10;
constexpr float kMaxLevel0Tables = 16;

// A compaction filter, `ttl` and blob files all need compactions to remove
// data. A low limit for pending bytes would turn postponed work into stalls.
bool MayPostpone(const Version& version, const ColumnFamilyOptions& options) {
  constexpr uint64_t kMinBytes = uint64_t{16} << 20;
  return version.TableBytes() >= kMinBytes && OptionsAllowAdapting(options) &&
         options.compaction_filter_factory == nullptr &&
         options.ttl <= absl::ZeroDuration() && version.blobs().empty() &&
         options.soft_pending_compaction_bytes_limit / 16 >=
             options.max_bytes_for_level_base;
}

// Deletes free their space only below level 0, and a Get has to read the merge
// operands of all tables.
bool MayLevel0Wait(const LevelSummary& level) {
  return level.range_deletes == 0 && level.merge_operands == 0 &&
         level.tombstones <= level.entries / 4;
}

int Level0Limit(const ColumnFamilyOptions& options) {
  return std::min(options.level0_slowdown_writes_trigger,
                  options.level0_stop_writes_trigger);
}

// The run that a plan has merged into is as slow as before. If its new tables
// started at zero, each merge from above would put its own merge off.
void KeepLostTime(const CompactionPlan& plan, const Version& after) {
  uint64_t lost = 0;
  for (const auto& table : plan.overlapping) lost += table->lost_time();
  if (lost == 0) return;
  const Version::Level tables =
      after.Overlapping(plan.output_level, plan.span());
  const double per_byte =
      static_cast<double>(lost) / static_cast<double>(TotalBytes(tables) + 1);
  for (const auto& table : tables) {
    table->AddLostTime(static_cast<uint64_t>(
        per_byte * static_cast<double>(table->meta().size)));
  }
}

}  // namespace

bool OptionsAllowAdapting(const ColumnFamilyOptions& options) {
  return options.level0_file_num_compaction_trigger == kDefaultTrigger &&
         options.max_bytes_for_level_multiplier == kDefaultMultiplier;
}

int MaxPostponedTables(const ColumnFamilyOptions& options) {
  const int limit = Level0Limit(options);
  const int room = options.level0_stop_writes_trigger - limit;
  return std::clamp(std::min(room * 3 / 4, limit * 4 / 5 - kDefaultTrigger), 0,
                    static_cast<int>(kMaxLevel0Tables) - kDefaultTrigger);
}

LevelTargets Patience::Bounds(const Version& version,
                              const ColumnFamilyOptions& options) const {
  if (!MayPostpone(version, options))
    return ComputeLevelTargets(version, options);
  // A base level that is much larger than what level 0 brings costs more than
  // another level does.
  const auto base = static_cast<double>(options.max_bytes_for_level_base);
  const double base_bytes =
      std::clamp(2.5 * kMaxLevel0Tables * table_bytes_, base, 4 * base);
  // Each postponed byte is about ten pending bytes for a process that does not
  // postpone. It must not find more than half of its soft limit.
  const auto soft =
      static_cast<double>(options.soft_pending_compaction_bytes_limit);
  const double more_share =
      std::min(1 / kDefaultMultiplier,
               soft / 20 / static_cast<double>(version.TableBytes()));
  LevelTargets bounds = ComputeLevelTargets(
      version, options, base_bytes, 1 / (1 / kDefaultMultiplier + more_share));
  if (MayLevel0Wait(version.summary(0))) {
    const int max_tables = kDefaultTrigger + MaxPostponedTables(options);
    // When level 0 becomes due, its bytes are pending for all levels at once.
    const double tables =
        std::min({double{level0_tables_}, static_cast<double>(max_tables),
                  soft / 40 / std::max(table_bytes_, 1.0F)});
    bounds.level0_tables = std::max(kDefaultTrigger, static_cast<int>(tables));
    // While deeper levels are due, level 0 grows, which makes its turn cheaper.
    bounds.level0_tables_per_score = max_tables;
  }
  // The fixed targets may have left a level that these bounds do not need. It
  // is emptied before level 0 goes down, or all data would have to pass it.
  const auto first = static_cast<size_t>(bounds.base_level);
  if (std::ssize(version.level(0)) >= kDefaultTrigger && first < kLastLevel &&
      static_cast<double>(bounds.bytes[first + 1]) <= base_bytes) {
    bounds.bytes[first] = 1;
  }
  return bounds;
}

void Patience::NoteCompaction(const CompactionPlan& plan, const Version& after,
                              const ColumnFamilyOptions& options) {
  if (plan.reason == CompactionPlan::Reason::kReads) KeepLostTime(plan, after);
  if (plan.reason != CompactionPlan::Reason::kLevel0Count ||
      plan.stays_in_level() || plan.moves() || plan.inputs.empty()) {
    return;
  }
  const auto inputs = static_cast<float>(plan.inputs.size());
  table_bytes_ = static_cast<float>(TotalBytes(plan.inputs)) / inputs;
  // Level 0 has grown by this factor since it became due. The limit falls at
  // once, but rises slowly, because a single fast compaction proves little.
  const float growth = (inputs + static_cast<float>(after.level(0).size())) /
                       std::min(inputs, level0_tables_);
  const auto room = static_cast<float>(Level0Limit(options) - 1);
  level0_tables_ = std::clamp(std::min(room / growth, level0_tables_ + 2),
                              float{kDefaultTrigger}, kMaxLevel0Tables);
}

}  // namespace lissom
