#include "db/compaction/space_picker.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "db/compaction/level_targets.h"

namespace lissom {
namespace {

using Reason = CompactionPlan::Reason;

// Assumed probability that a value hides an older value of its key.
constexpr double kOverwrites = 0.25;
// The bytes that a plan must free for each byte that it writes: kFirstRatio
// when disk space begins to be short, and kMinRatio always.
constexpr double kFirstRatio = 0.5;
constexpr double kMinRatio = 0.001;

struct Candidate {
  double ratio = 0;  // Bytes that it may free per byte written.
  int level = 0;
  std::shared_ptr<const TableFile> table;
};

Candidate Judge(const Version& version, int level,
                const std::shared_ptr<const TableFile>& table) {
  const TableMetadata& meta = table->meta();
  const double hiding =
      static_cast<double>(meta.Hides()) +
      kOverwrites * static_cast<double>(meta.entries - meta.tombstones);
  double freed = 0;
  auto written = static_cast<double>(meta.size);
  // Of the deeper levels, only the first one with tables is merged.
  bool is_next = true;
  for (int n = level; n < Version::kLevels; ++n) {
    Version::Level hidden = version.Overlapping(n, SpanOf(meta));
    if (n == level) {  // In level 0, the tables after it are older.
      hidden.erase(hidden.begin(), std::ranges::find(hidden, table) + 1);
    }
    double bytes = 0;
    double with_blobs = 0;
    double entries = 0;
    for (const auto& below : hidden) {
      bytes += static_cast<double>(below->meta().size);
      with_blobs +=
          static_cast<double>(below->meta().size + below->meta().blob_bytes);
      entries += static_cast<double>(below->meta().entries);
    }
    if (bytes == 0) continue;
    freed += std::min(with_blobs, hiding * with_blobs / std::max(entries, 1.0));
    if (n == level || std::exchange(is_next, false)) written += bytes;
  }
  return {
      .ratio = freed / std::max(written, 1.0), .level = level, .table = table};
}

}  // namespace

std::optional<CompactionPlan> PickForSpace(const PlanMaker& maker,
                                           const CompactionSpace& space) {
  const Version& version = maker.version();
  const double least = std::max(kFirstRatio * (1 - space.shortage), kMinRatio);
  std::vector<Candidate> candidates;
  for (int n = 0; n + 1 < Version::kLevels; ++n) {
    for (const auto& table : version.level(n)) {
      if (!maker.IsFree(*table)) continue;
      Candidate candidate = Judge(version, n, table);
      if (candidate.ratio >= least) candidates.push_back(std::move(candidate));
    }
  }
  std::ranges::sort(candidates, [](const Candidate& a, const Candidate& b) {
    if (a.ratio != b.ratio) return a.ratio > b.ratio;
    return a.table->meta().number < b.table->meta().number;
  });
  // Plans that are sure to fit come first.
  for (const auto& fit : {FitPlan, TryPlan}) {
    for (const Candidate& candidate : candidates) {
      const TableMetadata& meta = candidate.table->meta();
      const CompactionPlan plan =
          maker.Down(Reason::kSpace, candidate.level,
                     version.Overlapping(candidate.level, SpanOf(meta)));
      if (!maker.IsFree(plan)) continue;
      std::optional<CompactionPlan> fitting = fit(plan, space);
      if (fitting.has_value()) return fitting;
    }
    if (space.shortage < 1) break;  // A due plan may still fit.
  }
  return std::nullopt;
}

std::optional<CompactionPlan> PickLevel0Merge(const PlanMaker& maker,
                                              const CompactionSpace& space) {
  Version::Level inputs;
  uint64_t bytes = 0;
  uint64_t range_bytes = 0;
  for (const auto& table : maker.MergeableOfLevel0()) {
    range_bytes += MaxRangeBytesOf(table->meta());
    if (!maker.IsFree(*table) || range_bytes >= kMaxMergedRangeBytes ||
        inputs.size() == kMaxLevel0Inputs) {
      break;
    }
    // If a table is larger than all newer ones together, wait until there are
    // more of these. Otherwise it would be rewritten for each new table.
    const uint64_t size = table->meta().size;
    if (inputs.size() >= 2 && size > bytes) break;
    bytes += size;
    inputs.push_back(table);
  }
  KeepFlushesWhole(maker.version().level(0), &inputs);
  if (inputs.size() < 2) return std::nullopt;
  const CompactionPlan plan =
      maker.Stay(Reason::kLevel0Count, 0, std::move(inputs));
  return maker.IsFree(plan) ? FitPlan(plan, space) : std::nullopt;
}

uint64_t TenthOfSpace(const Version& version, const CompactionSpace& space) {
  uint64_t tenth = space.max_budget / 10;
  for (int n = 0; n <= kLastLevel; ++n) tenth += version.LevelBytes(n) / 10;
  return tenth;
}

std::optional<CompactionPlan> PickOversized(const PlanMaker& maker,
                                            const CompactionSpace& space,
                                            uint64_t usual_bytes,
                                            uint64_t trim_above) {
  constexpr auto kReason = CompactionPlan::Reason::kSpace;
  const Version& version = maker.version();
  const uint64_t tenth = TenthOfSpace(version, space);
  const uint64_t max_ingested = std::max(tenth, usual_bytes / 2 * 3);
  // On a small disk, compactions write tables of a sixteenth of the usual size.
  const uint64_t max_flushed = std::max(tenth, usual_bytes / 16);
  for (int n = 0; n <= kLastLevel; ++n) {
    if (version.summary(n).max_bytes <= (n == 0 ? max_flushed : max_ingested))
      continue;
    for (const auto& table : version.level(n)) {
      const TableMetadata& meta = table->meta();
      // What a compaction has not split, the next one would not split either.
      if (meta.global_sequence == 0 ? n > 0 || meta.size <= max_flushed
                                    : meta.size <= max_ingested)
        continue;
      CompactionPlan plan =
          n == 0 ? maker.Down(kReason, n, version.Overlapping(n, SpanOf(meta)))
                 : maker.Stay(kReason, n, {table});
      plan.kind = CompactionPlan::Kind::kMerge;
      if (!maker.IsFree(plan)) continue;
      std::optional<CompactionPlan> fitting = FitPlan(plan, space);
      if (fitting.has_value()) return fitting;
      if (meta.size <= trim_above || meta.global_sequence == 0) continue;
      plan = maker.Stay(kReason, n, {table});
      plan.budget = space.max_budget / 2;
      plan.kind = CompactionPlan::Kind::kTrim;
      if (maker.IsFree(plan)) return plan;
    }
  }
  return std::nullopt;
}

}  // namespace lissom
