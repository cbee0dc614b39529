#include "db/compaction/blob_picker.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>

#include "db/output/blob_output.h"

namespace lissom {
namespace {

// The dead bytes for each live one from which they are collected if writes wait
// for space, and from which that is urgent.
constexpr double kMinDeadRatio = 1.0 / 64;
constexpr double kUrgentDeadRatio = 1.25;

double DeadRatio(uint64_t dead, uint64_t live) {
  return static_cast<double>(dead) / static_cast<double>(live);
}

double DeadRatioOf(const Version& version) {
  const BlobSet& blobs = version.blobs();
  if (blobs.dead_bytes() == 0) return 0;
  return DeadRatio(blobs.dead_bytes(),
                   blobs.live_bytes() + version.TableBytes());
}

size_t IndexIn(const BlobSet& blobs, const BlobUse& use) {
  return static_cast<size_t>(blobs.Find(use.file.number) -
                             blobs.files().data());
}

// Returns `quarantined` and the files that cannot be emptied now, because a
// table that refers to them is damaged or too large for the disk.
std::set<uint64_t> StuckFiles(const Version& version,
                              const CompactionSpace& space,
                              const std::set<uint64_t>& quarantined) {
  std::set<uint64_t> stuck = quarantined;
  for (int n = 0; n < Version::kLevels; ++n) {
    for (const auto& table : version.level(n)) {
      const TableMetadata& meta = table->meta();
      if (meta.size <= space.max_budget && !quarantined.contains(meta.number)) {
        continue;
      }
      for (const BlobUse& use : meta.blob_files) stuck.insert(use.file.number);
    }
  }
  return stuck;
}

// Returns the indexes of the files to empty next, the deadest first. Together
// they free a quarter of the dead bytes, and at least what rewriting all tables
// would cost. None is deleted before its last value has moved, so the disk must
// have space for all their live values.
std::vector<size_t> DeadestFiles(const Version& version, double least_ratio,
                                 const CompactionSpace& space,
                                 const std::set<uint64_t>& stuck) {
  const std::vector<BlobSet::Entry>& files = version.blobs().files();
  std::vector<std::pair<double, size_t>> found;
  for (size_t i = 0; i < files.size(); ++i) {
    const double ratio = DeadRatio(files[i].dead_bytes(), files[i].live_bytes);
    if (ratio > least_ratio && files[i].live_bytes <= space.max_budget &&
        !stuck.contains(files[i].number)) {
      found.emplace_back(-ratio, i);
    }
  }
  std::sort(found.begin(), found.end());
  const uint64_t enough =
      std::max(version.blobs().dead_bytes() / 4, version.TableBytes());
  std::vector<size_t> taken;
  uint64_t dead = 0;
  uint64_t live = 0;
  for (const auto& [ratio, i] : found) {
    live += files[i].live_bytes;
    if (!taken.empty() && (dead >= enough || live > space.target_budget)) break;
    dead += files[i].dead_bytes();
    taken.push_back(i);
  }
  return taken;
}

// A table of level 0 cannot be rewritten alone, so it goes down.
std::optional<CompactionPlan> PlanToEmpty(
    const PlanMaker& maker, int level,
    const std::shared_ptr<const TableFile>& table,
    const std::vector<uint64_t>& files, const CompactionSpace& space) {
  constexpr auto kReason = CompactionPlan::Reason::kBlobGarbage;
  if (!maker.IsFree(*table)) return std::nullopt;
  CompactionPlan plan =
      level > 0
          ? maker.Stay(kReason, level, {table})
          : maker.Down(kReason, 0,
                       maker.version().Overlapping(0, SpanOf(table->meta())));
  if (!maker.IsFree(plan)) return std::nullopt;
  plan.emptied_blob_files = files;
  return FitPlan(plan, space);
}

}  // namespace

bool IsBlobGarbageUrgent(const Version& version) {
  return DeadRatioOf(version) > kUrgentDeadRatio;
}

std::optional<CompactionPlan> PickBlobGarbage(
    const PlanMaker& maker, const CompactionSpace& space,
    const std::set<uint64_t>& quarantined) {
  const Version& version = maker.version();
  const double least_ratio = std::max(1 - space.shortage, kMinDeadRatio);
  if (DeadRatioOf(version) <= least_ratio) return std::nullopt;
  const BlobSet& blobs = version.blobs();
  std::vector<size_t> ranks(blobs.files().size(), SIZE_MAX);
  std::vector<uint64_t> files;
  for (const size_t i : DeadestFiles(version, least_ratio, space,
                                     StuckFiles(version, space, quarantined))) {
    ranks[i] = files.size();
    files.push_back(blobs.files()[i].number);
  }
  std::sort(files.begin(), files.end());
  // Take a table of the deadest file, so that this one is freed first.
  std::optional<CompactionPlan> best;
  size_t best_rank = files.size();
  for (int n = Version::kLevels - 1; n >= 0; --n) {
    for (const auto& table : version.level(n)) {
      if (best_rank == 0) return best;
      size_t rank = best_rank;
      for (const BlobUse& use : table->meta().blob_files) {
        rank = std::min(rank, ranks[IndexIn(blobs, use)]);
      }
      if (rank == best_rank) continue;
      std::optional<CompactionPlan> plan =
          PlanToEmpty(maker, n, table, files, space);
      if (!plan.has_value()) continue;
      best = std::move(plan);
      best_rank = rank;
    }
  }
  return best;
}

void LimitBlobFiles(CompactionPlan& plan, const CompactionSpace& space) {
  if (plan.is_only_an_edit() || plan.measures() || space.shortage > 0) return;
  std::set<uint64_t> files;
  uint64_t bytes = 0;
  for (const auto* tables : {&plan.inputs, &plan.overlapping}) {
    for (const auto& table : *tables) {
      bytes += table->meta().blob_bytes;
      for (const BlobUse& use : table->meta().blob_files) {
        if (files.size() < kMaxBlobFilesOfTable) files.insert(use.file.number);
      }
    }
  }
  if (files.size() < kMaxBlobFilesOfTable ||
      plan.input_bytes() + bytes > space.target_budget / 2)
    return;
  plan.limits_blob_files = true;
  plan.budget = BytesNeeded(plan);
}

std::vector<uint64_t> BlobFilesToEmpty(const Version& version,
                                       const Version::Level& tables, bool all) {
  const BlobSet& blobs = version.blobs();
  std::vector<uint64_t> used(blobs.files().size(), 0);
  for (const auto& table : tables) {
    for (const BlobUse& use : table->meta().blob_files) {
      used[IndexIn(blobs, use)] += use.bytes;
    }
  }
  std::vector<uint64_t> files;
  for (size_t i = 0; i < used.size(); ++i) {
    const BlobSet::Entry& file = blobs.files()[i];
    if (all ? used[i] > 0
            : used[i] == file.live_bytes && file.dead_bytes() > 0) {
      files.push_back(file.number);
    }
  }
  return files;
}

}  // namespace lissom
