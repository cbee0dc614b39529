// The column families of an open database: how they are created and dropped,
// how a batch finds them, and which of their memtables are sealed together.
#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "db/db_impl.h"
#include "db/options/family_options.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/strings.h"
#include "util/sync_point.h"

namespace lissom {

ReaderDeps DbImpl::ReadsOf(std::shared_ptr<const TableSource> source,
                           const ColumnFamilyOptions& options) {
  const uint32_t family = source->family;
  return {.source = std::move(source),
          .visible = writes_->visible(),
          .snapshots = snapshots_,
          .log = parts_.options.info_log,
          .clock = parts_.options.clock,
          .delete_obsolete_files = [this] { cleaner_.DeleteObsoleteFiles(); },
          .metrics = metrics_,
          .tombstones_skipped =
              [this, family](uint64_t log) {
                triggers_.OnTombstonesSkipped(family, log);
              },
          .merge_operator = options.merge_operator};
}

std::shared_ptr<Family> DbImpl::MakeFamily(FamilyParts parts) {
  std::shared_ptr<Family> family =
      NewFamily(parts.source->family, std::move(parts.name));
  family->options = std::move(parts.options);
  family->operator_is_named.store(parts.has_operands);
  family->Own(std::make_unique<Keyspace>(
      KeyspaceDeps{.options = family->options,
                   .versions = versions_,
                   .mu = mu_,
                   .reads = ReadsOf(std::move(parts.source), family->options)},
      nullptr));
  return family;
}

std::vector<std::shared_ptr<Family>> DbImpl::OtherFamilies() {
  MutexLock lock(mu_);
  return families_.others();
}

// If there are several families, one of them may keep its changes in memory,
// and so in the logs, for a long time. So the logs always have a limit then.
void DbImpl::SetLogLimit() {
  const uint64_t limit = parts_.options.max_total_wal_size;
  writes_->set_max_wal_bytes(limit == 0 && !families_.others().empty()
                                 ? 2 * MemtableShare(parts_.options)
                                 : limit);
}

namespace {

// What the manifest says of a family before its first merge.
VersionEdit::Family Describe(const Family& family) {
  VersionEdit::Family description{.id = family.id};
  if (family.id == 0) return description;
  description.name = family.name;
  description.comparator = family.keyspace().order().comparator().Name();
  return description;
}

}  // namespace

// --- Creating and dropping ---------------------------------------------------
//
// Both take a sequence, and sync the logs before their edit. Otherwise a power
// cut could keep the new set of families, and lose earlier changes.

absl::StatusOr<ColumnFamily> DbImpl::CreateColumnFamily(
    const ColumnFamilyOptions& options, std::string_view name) {
  if (closed()) return ClosedError();
  LISSOM_RETURN_IF_ERROR(CheckFamilyName(name));
  LISSOM_ASSIGN_OR_RETURN(ColumnFamilyOptions sized,
                          SizedFamilyOptions(parts_.options, options, name));
  std::shared_ptr<Family> family;
  LISSOM_RETURN_IF_ERROR(writes_->RunExclusive([&]() -> absl::Status {
    LISSOM_RETURN_IF_ERROR(writes_->latched());
    const FamilySet::Families& all = families_.others();
    if (name == kDefaultFamilyName ||
        std::any_of(all.begin(), all.end(), [name](const auto& other) {
          return other->name == name;
        })) {
      return absl::AlreadyExistsError(
          absl::StrCat("the column family ", Escape(name), " exists"));
    }
    const uint32_t last = versions_.last_family();
    if (last == std::numeric_limits<uint32_t>::max()) {
      return absl::ResourceExhaustedError("column family ids are used up");
    }
    // Before `sized` is moved.
    std::shared_ptr<const TableSource> source =
        SourceForFamily(*parts_.source, last + 1, std::string(name),
                        KeyOrder(sized.comparator));
    family = MakeFamily({.name = std::string(name),
                         .options = std::move(sized),
                         .source = std::move(source)});
    return CreateAsLeader(family);
  }));
  families_.Reclaim();
  return FamilyAccess::HandleOf(family);
}

absl::Status DbImpl::CreateAsLeader(const std::shared_ptr<Family>& family) {
  versions_.AddFamily(
      std::make_shared<const TableSource>(family->keyspace().source()));
  VersionEdit edit;
  edit.needs = kColumnFamilies;
  edit.families.push_back(Describe(*family));
  FamilySet::Families families = families_.others();
  families.push_back(family);
  return InstallFamilies(edit, std::move(families));
}

absl::Status DbImpl::DropColumnFamily(const ColumnFamily& handle) {
  if (closed()) return ClosedError();
  LISSOM_ASSIGN_OR_RETURN(const std::shared_ptr<Family> family,
                          UseFamily(handle));
  if (family->id == 0) {
    return absl::InvalidArgumentError(
        "the default column family cannot be dropped");
  }
  // From now on batches for the family are refused. Those that were accepted
  // before are in the queue of writes when NoteDrop returns.
  if (family->leaving.exchange(true)) return DroppedFamilyError();
  writes_->NoteDrop();
  absl::Status status =
      writes_->RunExclusive([&] { return DropAsLeader(*family); });
  if (!status.ok()) {
    family->leaving.store(false);  // It still exists.
    return status;
  }
  cleaner_.DeleteObsoleteFiles();
  return status;
}

absl::Status DbImpl::DropAsLeader(Family& family) {
  LISSOM_RETURN_IF_ERROR(writes_->latched());
  VersionEdit edit;
  edit.dropped_families.push_back(family.id);
  FamilySet::Families families = families_.others();
  const auto leaving =
      std::find_if(families.begin(), families.end(),
                   [&](const auto& other) { return other.get() == &family; });
  if (leaving == families.end()) return DroppedFamilyError();
  std::weak_ptr<Family> dropped = *leaving;
  families.erase(leaving);
  {
    MutexLock lock(mu_);
    families_.NoteDropped(std::move(dropped));
  }
  LISSOM_RETURN_IF_ERROR(InstallFamilies(edit, std::move(families)));
  writes_->ForgetMemtable(family.id);
  MutexLock lock(mu_);
  // If there is no memory for this, the family keeps its memory until the
  // handles are gone.
  Quietly([&] {
    mu_.AssertHeld();
    family.keyspace().Drop();
  });
  family.reader().DeleteAfterIterators();
  compactions_.NoteShape();
  state_.SignalAll();  // For a Flush or a CompactRange of the family.
  return absl::OkStatus();
}

// Makes `edit` durable, and `families` the current ones.
absl::Status DbImpl::InstallFamilies(const VersionEdit& edit,
                                     FamilySet::Families families) {
  Ref<const FamilySet> next = MakeRef<const FamilySet>(std::move(families));
  LISSOM_RETURN_IF_ERROR(checkpointer_.WaitForPins());
  LISSOM_RETURN_IF_ERROR(writes_->SyncLogs());
  writes_->TakeSequence();
  versions_.RaiseLastSequence(writes_->last_sequence());
  LISSOM_SYNC_POINT("DbImpl:BeforeFamilies");
  absl::Status applied = output_.Apply(edit);
  if (!applied.ok()) {
    writes_->Latch(
        applied);  // The edit may be in the manifest, completely or in part.
    return applied;
  }
  {
    MutexLock lock(mu_);
    families_.Replace(std::move(next));
  }
  SetLogLimit();
  return absl::OkStatus();
}

// --- Writing -----------------------------------------------------------------

absl::Status DbImpl::WriteToFamilies(const WriteBatch& batch,
                                     WriteRequest& request) {
  std::vector<uint32_t> merged;
  while (true) {
    request.drops = writes_->drops();  // First: see WritePath::NoteDrop.
    merged.clear();
    LISSOM_RETURN_IF_ERROR(checker_.CheckFamilies(batch, &merged));
    NameOperatorsOf(merged, request);
    absl::Status status = writes_->Write(request);
    // A family was dropped meanwhile, perhaps one of the batch.
    if (!absl::IsAborted(status) || !status.message().empty()) return status;
  }
}

void DbImpl::NameOperatorsOf(std::span<const uint32_t> merged,
                             WriteRequest& request) {
  request.merged = merged;
  request.features &= ~kNewMergeOperator;
  if (!merged.empty()) request.features |= kNewMergeOperator;
}

absl::Status DbImpl::NameFeatures(Features features,
                                  std::span<const uint32_t> merged) {
  VersionEdit edit;
  edit.needs = features & ~kNewMergeOperator;
  std::vector<Family*> named;
  for (const uint32_t id : merged) {
    Family* const family = families_.Find(id);
    // Another write may have named it meanwhile.
    if (family == nullptr ||
        family->operator_is_named.load(std::memory_order_relaxed)) {
      continue;
    }
    VersionEdit::Family description = Describe(*family);
    description.merge_operator =
        family->keyspace().options().merge_operator->Name();
    edit.families.push_back(std::move(description));
    named.push_back(family);
  }
  if (edit.needs == 0 && named.empty()) return absl::OkStatus();
  LISSOM_RETURN_IF_ERROR(output_.Apply(edit));
  for (Family* const family : named) {
    family->operator_is_named.store(true, std::memory_order_release);
  }
  return absl::OkStatus();
}

// --- Which memtables are sealed ----------------------------------------------

}  // namespace lissom
