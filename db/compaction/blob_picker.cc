// Says which blob files a compaction *empties*: it moves the values that its
// tables have in them into the blob files of its new tables. A file is deleted
// when all tables have done so. The functions here do no I/O.
//
//   reason    the files                            the plan
//   depth     small ones of a table that has many  any that rewrites the table
//   reads     the scattered ones of a table        one that reads have paid for
//   garbage   the deadest, at 15% dead bytes       one for each of their tables
//   erasure   those with remains that must go      one for each of their tables
//
// No state is kept between the plans. The values that have moved out of a file
// are dead there, so the rule for garbage finishes what the others have begun.
// Repeated plans come to an end, because each one moves a value into a file
// without dead bytes, or takes a table out of level 0.
#include <algorithm>
#include <cstddef>
#include <map>
#include <set>
#include <span>
#include <utility>

#include "db/compaction/rules.h"
#include "db/data_files/blob_depth.h"
#include "db/output/value_survey.h"

namespace lissom {
namespace {

// The dead bytes that may stay for each live one.
constexpr double kAllowedDeadRatio = 0.15 / 0.85;

double DeadRatio(const Version& version) {
  return RatioOf(version.blobs().dead_bytes(),
                 version.blobs().live_bytes() + version.TableBytes());
}

// Would no job with these options write a blob file?
bool KeepsValuesInTables(const ColumnFamilyOptions& options) {
  return options.min_blob_size == 0 ||
         (options.min_blob_size == Options::kAutoBlobSize &&
          !Separates(options));
}

void AddScattered(const TableMetadata& table, std::set<uint64_t>& files) {
  for (const BlobUse& use : table.blob_files) {
    if (IsScattered(table, use)) files.insert(use.file.number);
  }
}

// Returns how many files of any size a table may refer to. Its list of them
// must stay in memory, and a scan needs them all open.
size_t MaxFilesOfTable(const PlanSearch& search) {
  const double in_memory =
      search.conditions.blob_list_share / sizeof(BlobUse) *
      static_cast<double>(search.options().target_file_size_base);
  const size_t most = std::min(static_cast<size_t>(std::min(in_memory, 1024.0)),
                               search.conditions.max_open_files);
  return std::max(blob_limits_are_small ? 0 : most, 2 * MaxBlobDepth());
}

// Returns the table's uses of small files.
std::vector<BlobUse> SmallFiles(const PlanSearch& search,
                                const TableMetadata& table) {
  const uint64_t small_bytes =
      search.options().target_file_size_base / PlanMaker::kSmallPartOfTarget;
  std::vector<BlobUse> uses = table.blob_files;
  std::erase_if(
      uses, [&](const BlobUse& use) { return use.file.size > small_bytes; });
  return uses;
}

// Adds the files that the table should merge because it has too many. If it can
// be avoided, none of them has more than 1/8 of the merged bytes. Otherwise the
// result of the last merge would be written again for each few new files.
void AddForDepth(const PlanSearch& search, const TableMetadata& table,
                 std::set<uint64_t>& files) {
  const bool is_deep = table.blob_files.size() > MaxFilesOfTable(search);
  std::vector<BlobUse> uses =
      is_deep ? table.blob_files : SmallFiles(search, table);
  if (uses.size() <= MaxBlobDepth()) return;
  std::erase_if(uses,
                [&](const BlobUse& use) { return !IsSmallFor(table, use); });
  std::ranges::sort(uses, {}, &BlobUse::bytes);
  const size_t least = MaxBlobDepth() / 4;
  for (uint64_t sum = BlobBytesOf(uses);
       uses.size() > least && least * uses.back().bytes > sum;
       uses.pop_back()) {
    sum -= uses.back().bytes;
  }
  for (const BlobUse& use : uses) files.insert(use.file.number);
}

// The merges that scans pay for leave garbage, whose collection rewrites the
// other tables in batches of files, and would leave each with a file for each
// batch. So a table whose scans have paid half of its merge gets it at once,
// unless more than half of the bytes are dead already.
bool IsMergedWithGarbage(const PlanSearch& search, const CompactionPlan& plan,
                         const TableFile& table) {
  return plan.reason == CompactionPlan::Reason::kBlobGarbage &&
         plan.start_level == kLastLevel &&
         search.options().adaptive_compaction &&
         DeadRatio(search.version()) < 1 &&
         2 * table.lost_time() >= table.meta().blob_bytes / 8;
}

// Returns the plan that empties `more` files too, unless they are corrupt.
CompactionPlan WithEmptied(const PlanSearch& search, CompactionPlan plan,
                           std::set<uint64_t> more) {
  std::erase_if(more, [&search](uint64_t file) {
    return search.quarantined().contains(file);
  });
  more.insert(plan.emptied_blob_files.begin(), plan.emptied_blob_files.end());
  plan.emptied_blob_files.assign(more.begin(), more.end());
  return plan;
}

// `part` is the share of `max_tombstone_age` or `ttl` that must have passed.
absl::Time RemainsDueAt(const ColumnFamilyOptions& options,
                        uint64_t deletion_time, uint64_t remains_time,
                        double part = 1) {
  const absl::Time deleted = ErasureDueAt(options, deletion_time) -
                             (1 - part) * options.max_tombstone_age;
  if (options.ttl <= absl::ZeroDuration() || remains_time > INT64_MAX)
    return deleted;
  return std::min(deleted, absl::UnixEpoch() + absl::Seconds(remains_time) +
                               part * options.ttl);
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

// Returns the numbers of the deadest files, in that order. None is deleted
// before its last value has moved, so the disk must have space for all their
// live values.
//
// The same tables usually refer to all of them, so a small batch would rewrite
// the tables for little gain, and leave each with a tiny file. A batch has 1/6
// of the bytes of all files, frees at least the size of all tables, and has all
// files that are more dead than `ample_ratio`.
std::vector<uint64_t> DeadestFiles(const PlanSearch& search, double least_ratio,
                                   double ample_ratio,
                                   const std::set<uint64_t>& stuck) {
  const Version& version = search.version();
  const std::vector<BlobSet::Entry>& files = version.blobs().files();
  std::vector<std::pair<double, size_t>> found;
  for (size_t i = 0; i < files.size(); ++i) {
    const double ratio = RatioOf(files[i].dead_bytes(), files[i].live_bytes);
    if (ratio > least_ratio && files[i].live_bytes <= search.space.max_budget &&
        !stuck.contains(files[i].number)) {
      found.emplace_back(-ratio, i);
    }
  }
  std::sort(found.begin(), found.end());
  std::vector<uint64_t> taken;
  uint64_t dead = 0;
  uint64_t live = 0;
  for (const auto& [minus_ratio, i] : found) {
    const bool is_enough = dead + live >= version.blobs().file_bytes() / 6 &&
                           dead >= version.TableBytes() &&
                           -minus_ratio <= ample_ratio;
    live += files[i].live_bytes;
    if (!taken.empty() && (is_enough || live > search.space.target_budget))
      break;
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
  // Fewer may stay if space is short or the database is idle. Even on a full
  // disk some stay, because the keys in an adopted WAL are dead from the start.
  const double shortage = search.space.shortage;
  const double allowed = shortage <= 0  ? kAllowedDeadRatio
                         : shortage < 1 ? 1.0 / 8
                                        : 1.0 / 16;
  const bool is_due = DeadRatio(version) > allowed;
  // Tables would free even a small share of the family now, if that is cheap.
  if (!is_due && (shortage <= 0 || version.blobs().empty())) return {};
  std::vector<uint64_t> files =
      DeadestFiles(search, allowed, /*ample_ratio=*/1, StuckFiles(search));
  if (!is_due && !AreWorthEmptying(version, files)) files.clear();
  return files;
}

// Returns files whose remains must leave the disk, as many as fit. The same
// tables refer to many files, so a file that is due takes those along that have
// waited half their time.
std::vector<uint64_t> FilesToErase(const PlanSearch& search) {
  const BlobSet& blobs = search.version().blobs();
  const absl::Time now = search.conditions.wall;
  if (BlobErasureDueAt(search.options(), blobs) > now) return {};
  std::set<uint64_t> kept = StuckFiles(search);
  for (const BlobSet::Entry& file : blobs.files()) {
    if (RemainsDueAt(search.options(), file.deletion_time,
                     file.remains ? file.remains->time : kNoDeletion,
                     /*part=*/0.5) > now) {
      kept.insert(file.number);
    }
  }
  return DeadestFiles(search, /*least_ratio=*/-1, /*ample_ratio=*/-1, kept);
}

MaybePlan PlanToEmpty(const PlanSearch& search, CompactionPlan::Reason reason,
                      const std::vector<uint64_t>& files) {
  const Version& version = search.version();
  // Take a table of the first file, so that this one is freed first.
  std::set<uint64_t> tried;
  for (const uint64_t file : files) {
    for (int n = kLastLevel; n >= 0; --n) {
      for (const auto& table : version.level(n)) {
        if (FindBlobUse(table->meta().blob_files, file) == nullptr ||
            !tried.insert(table->meta().number).second) {
          continue;
        }
        MaybePlan plan = search.ForTable(reason, n, table, /*goes_down=*/false);
        if (!plan.has_value()) continue;
        plan->emptied_blob_files = files;
        std::ranges::sort(plan->emptied_blob_files);
        if (MaybePlan fitting = FitPlan(*plan, search.space)) return fitting;
      }
    }
  }
  return std::nullopt;
}

}  // namespace

absl::Time BlobErasureDueAt(const ColumnFamilyOptions& options,
                            const BlobSet& blobs) {
  return RemainsDueAt(options, blobs.oldest_deletion(), blobs.oldest_remains());
}

bool IsBlobGarbageUrgent(const PlanSearch& search) {
  return DeadRatio(search.version()) > 0.3 / 0.7;
}

MaybePlan CollectBlobGarbage(const PlanSearch& search) {
  using enum CompactionPlan::Reason;
  // Urgent garbage comes first, because an erasure may free next to nothing.
  // But overwrites can keep it urgent forever, so an erasure waits only a day.
  const bool is_urgent =
      IsBlobGarbageUrgent(search) &&
      BlobErasureDueAt(search.options(), search.version().blobs()) >
          search.conditions.wall - absl::Hours(24);
  for (const bool erases : {!is_urgent, is_urgent}) {
    MaybePlan plan =
        erases ? PlanToEmpty(search, kErasure, FilesToErase(search))
               : PlanToEmpty(search, kBlobGarbage, FilesWithGarbage(search));
    if (plan.has_value()) return plan;
  }
  return std::nullopt;
}

void MergeBlobFiles(const PlanSearch& search, CompactionPlan& plan) {
  using enum CompactionPlan::Reason;
  // A plan for reads must take no longer than they have paid for. Neither Close
  // nor a paused plan should wait for values, and a table of level 0 would get
  // a file of any size.
  if (plan.kind != CompactionPlan::Kind::kMerge || plan.output_level == 0 ||
      plan.reason == kReads || plan.reason == kTombstones ||
      !search.conditions.allows_shortcuts) {
    return;
  }
  // Such a table takes so much memory that it does not wait for ample space.
  const bool is_too_deep =
      search.space.shortage < 1 &&
      std::ranges::any_of(
          plan.tables(),
          [&search](const auto& table) {
            return table->meta().blob_files.size() >
                       2 * MaxFilesOfTable(search) ||
                   SmallFiles(search, table->meta()).size() >
                       4 * MaxBlobDepth();
          });
  if (plan.has_little_space && !is_too_deep) return;
  std::set<uint64_t> files;
  std::map<uint64_t, uint64_t> used_bytes;  // By file.
  for (const auto& table : plan.tables()) {
    const TableMetadata& meta = table->meta();
    AddForDepth(search, meta, files);
    if (IsMergedWithGarbage(search, plan, *table)) AddScattered(meta, files);
    for (const BlobUse& use : meta.blob_files) {
      if (is_too_deep) used_bytes[use.file.number] += use.bytes;
      if (KeepsValuesInTables(search.options())) files.insert(use.file.number);
    }
    if (plan.reason != kSmallTables) continue;
    for (const BlobUse& use : SmallFiles(search, meta))
      files.insert(use.file.number);
  }
  const uint64_t limit = search.space.target_budget / 2;
  if (is_too_deep) {  // It takes the smallest files that fit.
    std::vector<uint64_t> by_size(files.begin(), files.end());
    std::ranges::sort(by_size, {}, [&](uint64_t n) { return used_bytes[n]; });
    uint64_t bytes = BytesNeeded(plan);
    for (const uint64_t file : by_size) {
      bytes += used_bytes[file];
      if (bytes > limit) files.erase(file);
    }
  }
  if (files.empty()) return;
  CompactionPlan merging = WithEmptied(search, plan, std::move(files));
  merging.budget = BytesNeeded(merging);
  // What is left should suffice for the garbage collection that finishes it.
  if (merging.budget <= limit &&
      (is_too_deep || merging.budget + search.conditions.left_by_reads <=
                          search.space.max_budget)) {
    plan = std::move(merging);
  }
}

MaybePlan PlanForScatteredValues(const PlanSearch& search,
                                 const TablePtr& table) {
  std::set<uint64_t> files;
  AddScattered(table->meta(), files);
  if (files.empty()) return std::nullopt;
  const CompactionPlan plan = WithEmptied(
      search, search.Stay(CompactionPlan::Reason::kReads, kLastLevel, {table}),
      std::move(files));
  const uint64_t moved =
      BlobBytesIn(table->meta().blob_files, plan.emptied_blob_files);
  if (RatioOf(table->meta().size, moved) > kMaxBelowLevel0) return std::nullopt;
  return search.IfFree(plan);
}

std::vector<uint64_t> BlobFilesOfRange(const Version& version,
                                       const ColumnFamilyOptions& options,
                                       std::optional<std::string_view> begin,
                                       std::optional<std::string_view> end) {
  constexpr size_t kFewTables = 4;
  std::set<uint64_t> files;
  for (const BlobSet::Entry& file : version.blobs().files()) {
    if (file.remains && file.remains->Overlaps(version.order(), begin, end))
      files.insert(file.number);
  }
  // These are files of a kind that the options no longer ask for.
  for (int n = 0; n < Version::kLevels; ++n) {
    for (const auto& table : version.Overlapping(n, begin, end)) {
      for (const BlobUse& use : table->meta().blob_files) {
        if (KeepsValuesInTables(options) ||
            Separates(options) != use.file.is_automatic()) {
          files.insert(use.file.number);
        }
      }
    }
  }
  // If many tables must be rewritten anyway, their values are merged, so that
  // the next call stays local. A call without bounds merges those of all
  // tables.
  const bool is_whole = !begin.has_value() && !end.has_value();
  std::vector<const TableMetadata*> rewritten;
  for (const auto& level : version.summaries()) {
    for (const auto& table : level->tables) {
      if (is_whole ||
          std::ranges::any_of(table->meta().blob_files, [&](const auto& use) {
            return files.contains(use.file.number);
          })) {
        rewritten.push_back(&table->meta());
      }
    }
  }
  if (is_whole || rewritten.size() > kFewTables) {
    for (const TableMetadata* table : rewritten) AddScattered(*table, files);
  }
  return {files.begin(), files.end()};
}

}  // namespace lissom
