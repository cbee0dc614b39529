// Picks compactions that free the dead bytes of blob files
// (db/data_files/blob_set.h). The functions here do no I/O.
//
// A file is freed by *emptying* it: each table that refers to it is rewritten,
// and the live values move to the blob file of the new table. This is due when
// a column family has more dead bytes than a third of its tables and live
// values. A small family may have as many dead bytes as live ones, up to 1.5
// times max_bytes_for_level_base, because a few compactions of level 0 find
// that many. The deadest files are emptied, several at a time, because the same
// tables usually refer to all of them. The shorter the disk space is, the fewer
// dead bytes are needed.
//
// The user has not agreed to spend space on automatic files, so a family with
// these is due at 15% dead bytes. All of them are emptied into the tables
// once scans have paid for that (db/data_files/separation.h), or if the family
// gets a compaction filter or a `ttl`. That needs space for a second copy of
// the values.
//
// No state is kept between the plans: a file from which values have moved is
// deader than before, so it is chosen again. Repeated plans come to an end,
// because each one moves a value into a file without dead bytes, or takes a
// table out of level 0.
#include <algorithm>
#include <cstddef>
#include <set>
#include <span>
#include <utility>

#include "db/compaction/rules.h"
#include "db/output/blob_output.h"
#include "db/output/value_survey.h"

namespace lissom {
namespace {

uint64_t LiveBytes(const Version& version) {
  return version.blobs().live_bytes() + version.TableBytes();
}

// Returns the dead bytes that may stay for each live one if space is ample.
double AllowedDeadRatio(const PlanSearch& search) {
  if (search.version().blobs().automatic_files() > 0) return 0.15 / 0.85;
  const uint64_t base = search.options().max_bytes_for_level_base;
  return std::clamp(1.5 * RatioOf(base, LiveBytes(search.version())), 1.0 / 3,
                    1.0);
}

// Returns the files in quarantine and those that cannot be emptied now, because
// a table that refers to them is damaged or too large for the disk.
std::set<uint64_t> StuckFiles(const PlanSearch& search) {
  const std::set<uint64_t>& quarantined = search.quarantined();
  std::set<uint64_t> stuck = quarantined;
  for (int n = 0; n < Version::kLevels; ++n) {
    for (const auto& table : search.version().level(n)) {
      const TableMetadata& meta = table->meta();
      if (meta.size <= search.space.max_budget &&
          !quarantined.contains(meta.number)) {
        continue;
      }
      for (const BlobUse& use : meta.blob_files) stuck.insert(use.file.number);
    }
  }
  return stuck;
}

// Returns the numbers of the deadest files, in that order, until they have
// `enough` dead bytes. None is deleted before its last value has moved, so the
// disk must have space for all their live values.
std::vector<uint64_t> DeadestFiles(const Version& version, double least_ratio,
                                   uint64_t enough,
                                   const CompactionSpace& space,
                                   const std::set<uint64_t>& stuck) {
  const std::vector<BlobSet::Entry>& files = version.blobs().files();
  std::vector<std::pair<double, size_t>> found;
  for (size_t i = 0; i < files.size(); ++i) {
    const double ratio = RatioOf(files[i].dead_bytes(), files[i].live_bytes);
    if (ratio > least_ratio && files[i].live_bytes <= space.max_budget &&
        !stuck.contains(files[i].number)) {
      found.emplace_back(-ratio, i);
    }
  }
  std::sort(found.begin(), found.end());
  std::vector<uint64_t> taken;
  uint64_t dead = 0;
  uint64_t live = 0;
  for (const auto& [ratio, i] : found) {
    live += files[i].live_bytes;
    if (!taken.empty() && (dead >= enough || live > space.target_budget)) break;
    dead += files[i].dead_bytes();
    taken.push_back(files[i].number);
  }
  return taken;
}

// Does emptying the files free at least 5% as many bytes as it writes?
bool AreWorthEmptying(const Version& version, std::span<const uint64_t> files) {
  uint64_t dead = 0;
  uint64_t written = 0;
  for (const uint64_t number : files) {
    dead += version.blobs().Find(number)->dead_bytes();
    written += version.blobs().Find(number)->live_bytes;
  }
  for (int n = 0; n < Version::kLevels && written / 20 <= dead; ++n) {
    for (const auto& table : version.level(n)) {
      if (std::ranges::any_of(files, [&](uint64_t number) {
            return FindBlobUse(table->meta().blob_files, number) != nullptr;
          })) {
        written += table->meta().size;
      }
    }
  }
  return written / 20 <= dead;
}

// Returns the files that should be emptied for their dead bytes, the deadest
// first.
std::vector<uint64_t> FilesWithGarbage(const PlanSearch& search) {
  const Version& version = search.version();
  const bool is_automatic = version.blobs().automatic_files() > 0;
  // The keys and headers in an adopted WAL are dead from the start.
  const double allowed =
      std::clamp(1 - search.space.shortage, is_automatic ? 1.0 / 16 : 1.0 / 64,
                 AllowedDeadRatio(search));
  const bool is_due =
      RatioOf(version.blobs().dead_bytes(), LiveBytes(version)) > allowed;
  // Tables would free even a small share of the family now, if that is cheap.
  if (!is_due && !(is_automatic && search.space.shortage > 0)) return {};
  // Together the files must free a quarter of the dead bytes, and at least what
  // rewriting all tables would cost.
  const uint64_t enough =
      std::max(version.blobs().dead_bytes() / 4, version.TableBytes());
  std::vector<uint64_t> files =
      DeadestFiles(version, allowed, enough, search.space, StuckFiles(search));
  if (!is_due && !AreWorthEmptying(version, files)) files.clear();
  return files;
}

// Returns the files whose values should return to the tables, ascending. Hardly
// any of them is deleted before all have been emptied.
std::vector<uint64_t> ReturningFiles(const PlanSearch& search) {
  const BlobSet& blobs = search.version().blobs();
  std::vector<uint64_t> files;
  if (blobs.automatic_files() == 0 ||
      !(NeedsValuesInTables(search.options()) ||
        blobs.separation().returns_values()) ||
      search.space.max_budget <
          blobs.live_bytes() + search.conditions.left_by_reads ||
      search.space.spare_under_limit < blobs.live_bytes()) {
    return files;
  }
  const std::set<uint64_t> stuck = StuckFiles(search);
  for (const BlobSet::Entry& entry : blobs.files()) {
    if (entry.file->info().is_automatic() && !stuck.contains(entry.number))
      files.push_back(entry.number);
  }
  return files;
}

// Returns files whose deleted values must leave the disk, as many as fit. The
// same tables refer to many files, so a file that is due takes those along that
// have waited half their time. With a `ttl`, no automatic file waits.
std::vector<uint64_t> FilesToErase(const PlanSearch& search) {
  const BlobSet& blobs = search.version().blobs();
  const ColumnFamilyOptions& options = search.options();
  const absl::Time now = search.conditions.wall;
  const bool has_ttl =
      blobs.automatic_files() > 0 && options.ttl > absl::ZeroDuration();
  const bool is_due = ErasureDueAt(options, blobs.oldest_deletion()) <= now;
  if (!has_ttl && !is_due) return {};
  const absl::Time until = is_due ? now + options.max_tombstone_age / 2 : now;
  std::set<uint64_t> kept = StuckFiles(search);
  for (const BlobSet::Entry& entry : blobs.files()) {
    if (!(has_ttl && entry.file->info().is_automatic() &&
          entry.may_have_remains()) &&
        ErasureDueAt(options, entry.deletion_time) > until) {
      kept.insert(entry.number);
    }
  }
  return DeadestFiles(search.version(), /*least_ratio=*/-1,
                      /*enough=*/UINT64_MAX, search.space, kept);
}

}  // namespace

// Values that return make their files dead, but that work can always wait.
bool IsBlobGarbageUrgent(const PlanSearch& search) {
  const Version& version = search.version();
  return RatioOf(version.blobs().dead_bytes(), LiveBytes(version)) >
             1.25 * std::max(AllowedDeadRatio(search), 1.0 / 3) &&
         ReturningFiles(search).empty();
}

MaybePlan CollectBlobGarbage(const PlanSearch& search) {
  const Version& version = search.version();
  std::vector<uint64_t> files = ReturningFiles(search);
  const auto erased = files.empty() ? FilesToErase(search) : decltype(files)();
  if (files.empty()) files = erased;
  if (files.empty()) files = FilesWithGarbage(search);
  // Take a table of the first file, so that this one is freed first.
  std::set<uint64_t> tried;
  for (const uint64_t file : files) {
    for (int n = kLastLevel; n >= 0; --n) {
      for (const auto& table : version.level(n)) {
        if (FindBlobUse(table->meta().blob_files, file) == nullptr ||
            !tried.insert(table->meta().number).second) {
          continue;
        }
        using enum CompactionPlan::Reason;
        MaybePlan plan =
            search.ForTable(erased.empty() ? kBlobGarbage : kErasure, n, table,
                            /*goes_down=*/false);
        if (!plan.has_value()) continue;
        plan->emptied_blob_files = files;
        std::ranges::sort(plan->emptied_blob_files);
        if (MaybePlan fitting = FitPlan(*plan, search.space)) return fitting;
      }
    }
  }
  return std::nullopt;
}

void LimitBlobFiles(CompactionPlan& plan, const CompactionSpace& space) {
  if (plan.is_only_an_edit() || plan.measures() || space.shortage > 0) return;
  const size_t max_files = MaxBlobFilesOfTable(plan.version->blobs());
  std::set<uint64_t> files;
  const uint64_t bytes = SumOf(plan.tables(), &TableMetadata::blob_bytes);
  for (const auto& table : plan.tables()) {
    for (const BlobUse& use : table->meta().blob_files) {
      if (files.size() < max_files) files.insert(use.file.number);
    }
  }
  if (files.size() < max_files ||
      plan.input_bytes() + bytes > space.target_budget / 2)
    return;
  plan.limits_blob_files = true;
  plan.budget = BytesNeeded(plan);
}

}  // namespace lissom
