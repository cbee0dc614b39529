#include "db/version/version_builder.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "db/filename.h"
#include "util/error.h"
#include "util/status_macros.h"
#include "util/strings.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

using TablePtr = std::shared_ptr<const TableFile>;
// The tables that an edit removes, by number. A pointer is null until the table
// is found.
using RemovedTables = std::map<uint64_t, TablePtr>;

absl::Status CheckLevel(int level, uint64_t number) {
  if (level >= 0 && level < Version::kLevels) return absl::OkStatus();
  return absl::InternalError(
      absl::StrCat("table ", number, ": there is no level ", level));
}

// Removes the tables of `removed` from `tables`, and keeps them in `removed`.
void TakeOut(Version::Level* tables, RemovedTables* removed) {
  std::erase_if(*tables, [removed](const TablePtr& table) {
    const auto found = removed->find(table->meta().number);
    if (found == removed->end()) return false;
    found->second = table;
    return true;
  });
}

// Sorts the last `added` tables into the others.
void SortLevel(size_t level, const KeyOrder& order, ptrdiff_t added,
               Version::Level& tables) {
  const auto is_before = [&](const TablePtr& left, const TablePtr& right) {
    const TableMetadata& a = left->meta();
    const TableMetadata& b = right->meta();
    if (level > 0) {
      return order.Compare(a.smallest.view(), b.smallest.view()) < 0;
    }
    return std::pair(a.largest_sequence, a.number) >
           std::pair(b.largest_sequence, b.number);
  };
  std::sort(tables.end() - added, tables.end(), is_before);
  std::inplace_merge(tables.begin(), tables.end() - added, tables.end(),
                     is_before);
}

}  // namespace

FamilyChanges ChangesByFamily(
    std::span<const VersionEdit::RemovedTable> removed,
    std::span<const VersionEdit::NewTable> added) {
  FamilyChanges changes;
  for (const VersionEdit::RemovedTable& table : removed) {
    LISSOM_SYNC_POINT("VersionBuilder:LookAtTable");  // Tests count the looks.
    changes[table.family].removed.push_back(&table);
  }
  for (const VersionEdit::NewTable& table : added) {
    LISSOM_SYNC_POINT("VersionBuilder:LookAtTable");
    changes[table.table.family].added.push_back(&table);
  }
  return changes;
}

VersionBuilder::VersionBuilder(std::shared_ptr<const TableSource> source,
                               const Version* base)
    : source_(std::move(source)), base_(base) {
  if (base != nullptr) blobs_ = base->blobs();
}

Version::Level& VersionBuilder::MutableLevel(size_t n) {
  if (levels_[n].has_value()) return *levels_[n];
  return base_ == nullptr ? levels_[n].emplace()
                          : levels_[n].emplace(base_->summaries()[n]->tables);
}

absl::Status VersionBuilder::Apply(const TableChanges& changes) {
  std::array<RemovedTables, Version::kLevels> removed;
  for (const VersionEdit::RemovedTable* const table : changes.removed) {
    LISSOM_SYNC_POINT("VersionBuilder:LookAtTable");
    LISSOM_RETURN_IF_ERROR(CheckLevel(table->level, table->number));
    removed[static_cast<size_t>(table->level)][table->number] = nullptr;
  }
  RemovedTables all_removed;
  for (size_t n = 0; n < levels_.size(); ++n) {
    if (removed[n].empty()) continue;
    TakeOut(&MutableLevel(n), &removed[n]);
    for (auto& [number, table] : removed[n]) {
      if (table == nullptr) {
        return absl::InternalError(
            absl::StrCat("table ", number, " cannot be removed from level ", n,
                         ": it is not in that level"));
      }
      all_removed[number] = std::move(table);
    }
  }
  std::array<ptrdiff_t, Version::kLevels> growth{};
  for (const VersionEdit::NewTable* const added : changes.added) {
    LISSOM_SYNC_POINT("VersionBuilder:LookAtTable");
    const TableMetadata& table = added->table;
    LISSOM_RETURN_IF_ERROR(CheckLevel(added->level, table.number));
    const size_t n = static_cast<size_t>(added->level);
    const auto moved = all_removed.find(table.number);
    if (moved == all_removed.end()) {
      MutableLevel(n).push_back(std::make_shared<TableFile>(source_, table));
    } else if (moved->second->meta() == table) {
      MutableLevel(n).push_back(moved->second);
    } else if (moved->second->meta().id == table.id &&
               (moved->second->meta().steps < table.steps ||
                (changes.may_undo_steps && moved->second->meta().steps > 0))) {
      MutableLevel(n).push_back(
          std::make_shared<TableFile>(source_, table, moved->second));
    } else {
      return absl::InternalError(absl::StrCat(
          "table ", table.number, " was moved, but its metadata has changed"));
    }
    ++growth[n];
  }
  for (size_t n = 0; n < levels_.size(); ++n) {
    if (growth[n] > 0) SortLevel(n, source_->order, growth[n], MutableLevel(n));
  }
  return ApplyToBlobs(all_removed, changes);
}

absl::Status VersionBuilder::ApplyToBlobs(const RemovedTables& removed,
                                          const TableChanges& changes) {
  std::vector<const TableMetadata*> ended;
  std::vector<const TableMetadata*> begun;
  for (const auto& [number, table] : removed) {
    if (table->meta().blob_bytes > 0) ended.push_back(&table->meta());
  }
  for (const VersionEdit::NewTable* const added : changes.added) {
    if (added->table.blob_bytes > 0) begun.push_back(&added->table);
  }
  if (blobs_.empty() && begun.empty()) return absl::OkStatus();
  LISSOM_ASSIGN_OR_RETURN(
      blobs_, blobs_.With(source_, ended, begun, changes.blob_deletions,
                          changes.blob_remains));
  return absl::OkStatus();
}

absl::StatusOr<std::shared_ptr<const Version>> VersionBuilder::Finish() {
  Version::Summaries summaries;
  for (size_t n = 0; n < summaries.size(); ++n) {
    if (base_ != nullptr && !levels_[n].has_value()) {
      summaries[n] = base_->summaries()[n];
    } else {
      summaries[n] = LevelSummary::Of(std::move(MutableLevel(n)));
    }
  }
  auto version = std::make_shared<const Version>(
      base_, source_->order, std::move(summaries), std::move(blobs_));
  LISSOM_RETURN_IF_ERROR(version->CheckInvariants(base_));
  return version;
}

absl::Status ApplyToEach(const FamilySources& sources,
                         const FamilyChanges& changes,
                         FamilyVersions* versions) {
  for (const auto& [family, tables] : changes) {
    const auto source = sources.find(family);
    if (source == sources.end()) {
      return absl::InternalError(
          absl::StrCat("column family ", family, " was not announced"));
    }
    std::shared_ptr<const Version>& version = (*versions)[family];
    VersionBuilder builder(source->second, version.get());
    LISSOM_RETURN_IF_ERROR(builder.Apply(tables));
    LISSOM_ASSIGN_OR_RETURN(version, builder.Finish());
  }
  return absl::OkStatus();
}

ManifestState StateOf(const ManifestNumbers& numbers,
                      const FamilyVersions& trees) {
  ManifestState state = numbers.ToState();
  for (const auto& [family, tree] : trees) {
    for (const BlobSet::Entry& file : tree->blobs().files()) {
      if (file.deletion_time != kNoDeletion)
        state.blob_deletions[file.number] = file.deletion_time;
      if (file.remains != nullptr)
        state.blob_remains[file.number] = *file.remains;
    }
    for (int n = 0; n < Version::kLevels; ++n) {
      for (const auto& table : tree->level(n)) {
        state.tables.push_back({.level = n, .table = table->meta()});
      }
    }
  }
  return state;
}

absl::StatusOr<FamilyVersions> VersionsOf(const ManifestState& manifest,
                                          const FamilySources& sources) {
  FamilyChanges changes = ChangesByFamily({}, manifest.tables);
  // A family without tables has a Version, too.
  for (const auto& [family, source] : sources) changes.try_emplace(family);
  FamilyVersions versions;
  const absl::Status status = ApplyToEach(sources, changes, &versions);
  if (status.ok()) return versions;
  return CorruptionError(ManifestFileName(sources.begin()->second->directory,
                                          manifest.manifest_number),
                         0, ToStd(status.message()));
}

}  // namespace lissom
