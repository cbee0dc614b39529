#include "db/control/family_manager.h"

#include <utility>

#include "db/batch/batch_format.h"
#include "db/jobs/job_output.h"
#include "db/open/resources.h"
#include "db/options/family_options.h"
#include "db/options/saved_options.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/threads/sync_point.h"

namespace lissom {

VersionEdit::Family DescriptionOf(const Family& family) {
  VersionEdit::Family description{.id = family.id};
  if (family.id == 0) return description;
  description.name = family.name;
  description.comparator = family.keyspace().order().comparator().Name();
  return description;
}

void FamilyManager::AddExisting(std::vector<FamilyParts> existing) {
  for (FamilyParts& parts : existing) {
    FamilyRegistry::Change change = Adding(std::move(parts));
    {
      MutexLock lock(deps_.mu);
      deps_.families.Apply(std::move(change));
    }
    deps_.families.Reclaim();
  }
  SetWriteLimits();
}

FamilyRegistry::Change FamilyManager::Adding(FamilyParts parts) {
  const std::shared_ptr<Family> family =
      deps_.owner.NewFamily(parts.source->family, std::move(parts.name));
  family->options = std::move(parts.options);
  family->operator_is_named.store(parts.has_operands);
  ReaderDeps reads =
      deps_.owner.ReadsOf(std::move(parts.source), family->options);
  reads.iterator_count = &deps_.families.other_iterators();
  return deps_.families.Adding(family, {.options = family->options,
                                        .versions = deps_.versions,
                                        .mu = deps_.mu,
                                        .reads = std::move(reads)});
}

// If there are several families, one of them may keep its changes in memory,
// and so in the logs, for a long time. So the logs always have a limit then.
void FamilyManager::SetWriteLimits() {
  MutexLock lock(deps_.mu);
  deps_.writes.memtables().set_write_buffer_size(
      deps_.families.default_keyspace().write_buffer_size());
  const uint64_t limit = max_total_wal_size_;
  const size_t share = CurrentMemtableShare(deps_.options);
  deps_.space.set_memtable_share(share);
  deps_.writes.set_max_wal_bytes(
      limit == 0 && deps_.families.all().size() > 1 ? 2 * share : limit);
}

absl::StatusOr<ColumnFamily> FamilyManager::Create(
    const ColumnFamilyOptions& options, std::string_view name) {
  LISSOM_RETURN_IF_ERROR(CheckFamilyName(name));
  LISSOM_ASSIGN_OR_RETURN(ColumnFamilyOptions sized,
                          SizedFamilyOptions(deps_.options, options, name));
  std::shared_ptr<Family> family;
  LISSOM_RETURN_IF_ERROR(deps_.owner.LeadWithoutPins([&]() -> absl::Status {
    LISSOM_RETURN_IF_ERROR(deps_.writes.latched());
    if (deps_.families.FindByName(name) != nullptr)
      return FamilyExistsError(name);
    const uint32_t last = deps_.versions.last_family();
    if (last == UINT32_MAX) {
      return absl::ResourceExhaustedError("no column family ids are left");
    }
    // Before `sized` is moved.
    std::shared_ptr<const TableSource> source = SourceForFamily(
        deps_.source, last + 1, std::string(name), KeyOrder(sized.comparator));
    FamilyRegistry::Change change = Adding({.name = std::string(name),
                                            .options = std::move(sized),
                                            .source = source});
    family = change.added.back();
    deps_.versions.AddFamily(std::move(source));
    VersionEdit edit;
    edit.needs = kColumnFamilies;
    edit.families.push_back(DescriptionOf(*family));
    edit.families.back().settings =
        SettingsForManifest(family->id, family->options, deps_.options);
    return InstallFamilies(edit, std::move(change));
  }));
  // The family exists, so nothing may fail any more.
  Quietly([&] {
    {
      // Its first View has a Version of its own, which now only takes memory.
      MutexLock lock(deps_.mu);
      family->keyspace().PublishView();
    }
    deps_.families.Reclaim();
  });
  return FamilyAccess::HandleOf(family);
}

absl::Status FamilyManager::Drop(Family& family) {
  if (family.id == 0) {
    return absl::InvalidArgumentError(
        "the default column family cannot be dropped");
  }
  // From now on batches for the family are refused. Those that were accepted
  // before are in the queue of writes when NoteDrop returns.
  if (family.leaving.exchange(true)) return DroppedFamilyError();
  deps_.writes.queue().NoteDrop();
  absl::Status status =
      deps_.owner.LeadWithoutPins([&] { return DropAsLeader(family); });
  if (!status.ok()) family.leaving.store(false);  // It still exists.
  return status;
}

absl::Status FamilyManager::DropAsLeader(Family& family) {
  LISSOM_RETURN_IF_ERROR(deps_.writes.latched());
  VersionEdit edit;
  edit.dropped_families.push_back(family.id);
  if (deps_.families.Find(family.id) == nullptr) return DroppedFamilyError();
  // An empty batch with a sync mark. Without it, damage of the writes before
  // the drop would pass for a torn tail, and the drop would outlive them.
  LISSOM_RETURN_IF_ERROR(deps_.writes.SyncLogs());
  LISSOM_RETURN_IF_ERROR(deps_.writes.LogIngestion(/*sequences=*/0));
  {
    MutexLock lock(deps_.mu);
    deps_.families.NoteDropped(deps_.families.FindShared(family.id));
  }
  LISSOM_RETURN_IF_ERROR(
      InstallFamilies(edit, deps_.families.Dropping(family)));
  deps_.writes.memtables().Forget(family.id);
  MutexLock lock(deps_.mu);
  // If there is no memory for this, the family keeps its memory until the
  // handles are gone.
  Quietly([&] {
    deps_.mu.AssertHeld();
    family.keyspace().Drop();
  });
  family.reader().DeleteAfterIterators();
  deps_.owner.OnFamilyDropped();
  return absl::OkStatus();
}

// Makes `edit` durable, and then applies `change`.
absl::Status FamilyManager::InstallFamilies(VersionEdit& edit,
                                            FamilyRegistry::Change change) {
  LISSOM_RETURN_IF_ERROR(deps_.writes.SyncLogs());
  edit.needs_proof = true;
  if (!deps_.options.begin_at_sequence_zero ||
      deps_.writes.last_sequence() != 0 || !edit.dropped_families.empty())
    deps_.writes.TakeSequence();
  deps_.versions.RaiseLastSequence(deps_.writes.last_sequence());
  LISSOM_SYNC_POINT("FamilyManager:BeforeFamilies");
  // After a failure, the edit may be in the manifest, completely or in part.
  LISSOM_RETURN_IF_ERROR(deps_.LatchIfFailed(
      deps_.owner.UseManifest({}, [&] { return deps_.output.Apply(edit); })));
  {
    MutexLock lock(deps_.mu);
    deps_.families.Apply(std::move(change));
  }
  SetWriteLimits();
  return absl::OkStatus();
}

absl::Status FamilyManager::NameFeatures(Features features,
                                         std::span<const uint32_t> merged) {
  VersionEdit edit;
  edit.needs = features & ~kNewMergeOperator;
  std::vector<Family*> named;
  for (const uint32_t id : merged) {
    Family* const family = deps_.families.Find(id);
    // Another write may have named it meanwhile.
    if (family == nullptr ||
        family->operator_is_named.load(std::memory_order_relaxed)) {
      continue;
    }
    VersionEdit::Family description = DescriptionOf(*family);
    description.merge_operator =
        family->keyspace().options().merge_operator->Name();
    edit.families.push_back(std::move(description));
    named.push_back(family);
  }
  if (edit.needs == 0 && named.empty()) return absl::OkStatus();
  LISSOM_RETURN_IF_ERROR(
      deps_.owner.UseManifest({}, [&] { return deps_.output.Apply(edit); }));
  for (Family* const family : named) {
    family->operator_is_named.store(true, std::memory_order_release);
  }
  return absl::OkStatus();
}

}  // namespace lissom
