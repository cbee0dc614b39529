#include "db/version/version_set.h"

#include <algorithm>
#include <atomic>
#include <utility>

#include "absl/strings/str_cat.h"
#include "db/data_files/file_origin.h"
#include "db/filename.h"
#include "db/version/retired_files.h"
#include "db/version/synced_edit.h"
#include "db/version/version_builder.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom {
namespace {

// Raises `to` to `value` if that is larger.
void RaiseTo(std::atomic<uint64_t>& to, uint64_t value) {
  uint64_t seen = to.load(std::memory_order_relaxed);
  while (seen < value &&
         !to.compare_exchange_weak(seen, value, std::memory_order_relaxed)) {
  }
}

// The error for an edit that must not be written. The engine itself has made
// this mistake.
absl::Status BadEdit(const absl::Status& status) {
  return absl::InternalError(
      absl::StrCat("rejected an invalid version edit: ", status.message()));
}

// The error for a manifest whose state is impossible.
absl::Status BadState(const absl::Status& status, const std::string& path) {
  if (absl::IsUnimplemented(status)) return status;
  return CorruptionError(path, 0, ToStd(status.message()));
}

uint64_t EntriesOf(const Version& version) {
  uint64_t entries = 0;
  for (const auto& level : version.summaries()) entries += level->entries;
  return entries;
}

// An edit, and the state after it. Of the column families it has only those
// that the edit names.
struct Step {
  VersionEdit edit;
  ManifestNumbers numbers;
  FamilyVersions trees;
};

// Applies `edit` to the state (numbers, trees), of which it needs only the part
// that the edit changes. Both are empty for a new database.
absl::StatusOr<Step> Take(const FamilySources& sources, ManifestNumbers numbers,
                          FamilyVersions trees, VersionEdit edit) {
  Step step{.edit = std::move(edit),
            .numbers = std::move(numbers),
            .trees = std::move(trees)};
  FamilyChanges changes = ChangesByFamily(step.edit.removed, step.edit.added);
  for (const VersionEdit::Family& family : step.edit.families) {
    if (!step.trees.contains(family.id)) changes.try_emplace(family.id);
  }
  for (auto& [family, its] : changes) {
    its.blob_deletions = &step.edit.blob_deletions;
    its.blob_remains = &step.edit.blob_remains;
  }
  LISSOM_RETURN_IF_ERROR(step.numbers.Apply(step.edit));
  for (const uint32_t family : step.edit.dropped_families) {
    step.trees.erase(family);
  }
  LISSOM_RETURN_IF_ERROR(ApplyToEach(sources, changes, &step.trees));
  return step;
}

}  // namespace

struct VersionSet::Rep {
  explicit Rep(Deps d)
      : deps(std::move(d)),
        sources{{0, deps.source}},
        random(deps.random_seed) {
    for (const auto& source : deps.families) sources[source->family] = source;
  }

  absl::StatusOr<Step> Begin(const ManifestState& state,
                             const VersionEdit& edit)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(apply_mu);
  absl::Status Apply(const VersionEdit& edit)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(apply_mu);
  absl::Status Resume(const VersionEdit& edit, bool* switched)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(apply_mu);
  void NoteOrphans(const VersionEdit& edit)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(apply_mu);
  VersionEdit WithoutDropped(VersionEdit edit, VersionEdit* left_out)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(apply_mu);
  VersionEdit Complete(VersionEdit edit)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(apply_mu);
  void TakeAddedSources() ABSL_EXCLUSIVE_LOCKS_REQUIRED(apply_mu);
  absl::StatusOr<Step> Prepare(VersionEdit edit)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(apply_mu);
  VersionEdit SnapshotAfter(const Step& step)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(apply_mu);
  absl::Status Write(Step& step) ABSL_EXCLUSIVE_LOCKS_REQUIRED(apply_mu);
  absl::Status Roll(Step& step) ABSL_EXCLUSIVE_LOCKS_REQUIRED(apply_mu);
  absl::Status StartManifest(const Step& step, uint64_t number, bool* switched)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(apply_mu);
  void Show(Step step) ABSL_EXCLUSIVE_LOCKS_REQUIRED(apply_mu);
  void Latch(const absl::Status& cause) ABSL_EXCLUSIVE_LOCKS_REQUIRED(apply_mu);
  FamilyVersions CurrentTrees();
  FamilyVersions TreesNamedBy(const VersionEdit& edit);
  FileId NewFileId();
  uint64_t NewFileNumber() {
    while (true) {
      const uint64_t number =
          next_file_number.fetch_add(1, std::memory_order_relaxed);
      if (!foreign_numbers.contains(number)) return number;
    }
  }

  const Deps deps;
  // Relaxed: only uniqueness matters.
  std::atomic<uint64_t> next_file_number{1};
  std::set<uint64_t> foreign_numbers;  // Only Begin changes it.
  FileId database_id;                  // Only Begin changes it.
  // Set by RaiseLastSequence. Relaxed: it only increases, and a writer whose
  // sequence must be in an edit has raised it before, on the same thread.
  std::atomic<SequenceNumber> last_sequence{0};
  // Show changes it together with `trees`, and holds both locks then. So either
  // lock is enough to read it.
  ManifestNumbers numbers;

  Mutex apply_mu ABSL_ACQUIRED_BEFORE(mu);
  std::unique_ptr<ManifestWriter> manifest ABSL_GUARDED_BY(apply_mu);
  SyncedEditWriter synced_edit ABSL_GUARDED_BY(apply_mu);
  // Those of dropped families stay until another family is created, because
  // jobs may still finish tables of them.
  FamilySources sources ABSL_GUARDED_BY(apply_mu);
  std::set<uint32_t> dropped_sources ABSL_GUARDED_BY(apply_mu);
  // When the manifest is larger than this, a new one may be worth writing.
  std::atomic<uint64_t> manifest_bytes{0};  // Relaxed: only a number.
  uint64_t roll_bytes ABSL_GUARDED_BY(apply_mu) = 0;
  std::function<ExpiredTimes()> expired_times ABSL_GUARDED_BY(apply_mu);
  std::function<uint64_t()> first_empty_log ABSL_GUARDED_BY(apply_mu);
  uint64_t recorded_empty_log ABSL_GUARDED_BY(apply_mu) =
      0;  // By the last edit.
  bool last_edit_had_time ABSL_GUARDED_BY(apply_mu) = false;  // Of expiry.
  // An edit of this manifest may have dropped keys.
  bool has_removed_keys ABSL_GUARDED_BY(apply_mu) = false;
  bool must_roll ABSL_GUARDED_BY(apply_mu) = false;
  bool closed ABSL_GUARDED_BY(apply_mu) = false;
  absl::Status latched ABSL_GUARDED_BY(apply_mu);

  Mutex mu;
  FamilyVersions trees ABSL_GUARDED_BY(mu);
  uint64_t table_bytes ABSL_GUARDED_BY(mu) = 0;  // Of `trees`.
  uint64_t blob_file_bytes ABSL_GUARDED_BY(mu) = 0;
  size_t table_count ABSL_GUARDED_BY(mu) = 0;
  // The leader of the writes adds a family, and must not wait for an edit of a
  // job. So the next edit moves these to `sources`.
  FamilySources added_sources ABSL_GUARDED_BY(mu);
  std::set<uint32_t> changed_families ABSL_GUARDED_BY(mu);
  uint64_t manifest_number ABSL_GUARDED_BY(mu) = 0;
  RetiredFiles retired ABSL_GUARDED_BY(mu);
  // Versions that are not current any more, and may still be in use.
  std::vector<std::weak_ptr<const Version>> replaced ABSL_GUARDED_BY(mu);
  std::vector<uint64_t> obsolete_manifests ABSL_GUARDED_BY(mu);
  // An edit failed, but it may be durable. The next open may find the state
  // before or after that edit. So no file is obsolete until Resume succeeds.
  bool failed ABSL_GUARDED_BY(mu) = false;
  // The manifests that may or may not be valid. Like the files of failed edits,
  // they are obsolete when another manifest has become valid.
  std::vector<uint64_t> orphan_manifests ABSL_GUARDED_BY(mu);
  Random random ABSL_GUARDED_BY(mu);
};

VersionSet::VersionSet(Deps deps)
    : rep_(std::make_unique<Rep>(std::move(deps))) {}
VersionSet::~VersionSet() = default;

uint64_t VersionSet::NewFileNumber() { return rep_->NewFileNumber(); }

// --- Creating ---------------------------------------------------------------

absl::StatusOr<std::unique_ptr<VersionSet>> VersionSet::Create(
    Deps deps, const ManifestState& state, const VersionEdit& edit,
    bool* switched) {
  if (switched != nullptr) *switched = false;
  auto set = std::unique_ptr<VersionSet>(new VersionSet(std::move(deps)));
  Rep& rep = *set->rep_;
  MutexLock lock(rep.apply_mu);
  LISSOM_ASSIGN_OR_RETURN(Step step, rep.Begin(state, edit));
  LISSOM_RETURN_IF_ERROR(
      rep.StartManifest(step, state.next_file_number, switched));
  rep.Show(std::move(step));
  return set;
}

absl::StatusOr<Step> VersionSet::Rep::Begin(const ManifestState& state,
                                            const VersionEdit& edit) {
  VersionEdit old = SnapshotOf(state);
  // In a new database, `edit` sets the comparator and the id.
  if (state.manifest_number == 0) {
    if (old.comparator->empty()) old.comparator.reset();
    if (*old.database_id == FileId{}) old.database_id.reset();
  }
  absl::StatusOr<Step> base =
      Take(sources, ManifestNumbers(), FamilyVersions(), std::move(old));
  if (!base.ok()) {
    return BadState(base.status(), ManifestFileName(deps.source->directory,
                                                    state.manifest_number));
  }
  // The manifest takes one number, and the database needs many more to be
  // useful.
  if (state.next_file_number >= kMaxFileNumber / 2) {
    return CorruptionError(
        CurrentFileName(deps.source->directory), 0,
        "names a manifest that has used up all file numbers");
  }
  RaiseTo(next_file_number, state.next_file_number + 1);
  foreign_numbers = state.foreign_numbers;
  database_id = edit.database_id.value_or(state.database_id);
  RaiseTo(last_sequence, state.last_sequence);
  // A family without tables has a Version, too.
  if (!base->trees.contains(0)) {
    LISSOM_RETURN_IF_ERROR(ApplyToEach(sources, {{0, {}}}, &base->trees));
  }
  // No reader sees these Versions.
  Show(*std::move(base));
  absl::StatusOr<Step> step = Prepare(Complete(edit));
  if (!step.ok()) return BadEdit(step.status());
  if (!step->numbers.complete()) {
    return absl::InternalError(
        "a new database needs a comparator name and an id");
  }
  const std::string_view order = deps.source->order.comparator().Name();
  if (step->numbers.basics().comparator != order) {
    return absl::InvalidArgumentError(absl::StrCat(
        deps.source->directory, ": is ordered by ",
        Escape(step->numbers.basics().comparator), ", not by ", Escape(order)));
  }
  return step;
}

// --- Applying ---------------------------------------------------------------

absl::Status VersionSet::Apply(const VersionEdit& edit) {
  Rep& rep = *rep_;
  MutexLock lock(rep.apply_mu);
  if (rep.closed) return ClosedError();
  if (!rep.latched.ok()) {
    rep.NoteOrphans(edit);
    return LatchedError(rep.latched);
  }
  absl::Status status = Guarded([&] {
    rep.apply_mu.AssertHeld();
    return rep.Apply(edit);
  });
  // The edit may be in the manifest, completely or in part. So no other edit
  // may follow it.
  if (!status.ok()) {
    rep.Latch(status);
    rep.NoteOrphans(edit);
  }
  return status;
}

absl::Status VersionSet::ForgetRemovedKeys() {
  {
    MutexLock lock(rep_->apply_mu);
    if (!rep_->has_removed_keys) return absl::OkStatus();
    rep_->must_roll = true;
  }
  return Apply(VersionEdit());
}

absl::Status VersionSet::Resume(const VersionEdit& edit, bool* switched) {
  bool ignored;
  if (switched == nullptr) switched = &ignored;
  *switched = false;
  Rep& rep = *rep_;
  MutexLock lock(rep.apply_mu);
  if (rep.closed) return ClosedError();
  absl::Status status = Guarded([&] {
    rep.apply_mu.AssertHeld();
    return rep.Resume(edit, switched);
  });
  if (!status.ok()) {
    // CURRENT may name the new manifest or the old one.
    if (rep.latched.ok()) rep.Latch(status);
    if (*switched) rep.NoteOrphans(edit);
  }
  return status;
}

absl::Status VersionSet::Rep::Resume(const VersionEdit& edit, bool* switched) {
  absl::StatusOr<Step> step = Prepare(Complete(edit));
  if (!step.ok()) return BadEdit(step.status());
  const uint64_t number = NewFileNumber();
  LISSOM_RETURN_IF_ERROR(step->numbers.Apply(Complete(VersionEdit())));
  {
    MutexLock lock(mu);
    orphan_manifests.reserve(orphan_manifests.size() + 2);
    // Reserve memory now. Nothing may throw after Show, which cannot be undone.
    obsolete_manifests.reserve(obsolete_manifests.size() +
                               orphan_manifests.size() + 2);
    // If this call fails, either of these two manifests may be the valid one.
    if (manifest != nullptr) orphan_manifests.push_back(manifest->number());
    orphan_manifests.push_back(number);
  }
  // Nothing more is written to the old manifest, even if this call fails.
  manifest.reset();
  LISSOM_RETURN_IF_ERROR(StartManifest(*step, number, switched));
  Show(*std::move(step));
  latched = absl::OkStatus();
  MutexLock lock(mu);
  failed = false;
  for (const uint64_t orphan : orphan_manifests) {
    if (orphan != number) obsolete_manifests.push_back(orphan);
  }
  orphan_manifests.clear();
  return absl::OkStatus();
}

// Remembers the files that a failed edit would have added.
void VersionSet::Rep::NoteOrphans(const VersionEdit& edit) {
  Quietly([&] {
    apply_mu.AssertHeld();
    MutexLock lock(mu);
    retired.AddOrphans(edit, sources);
  });
}

// Removes from `edit` what it says of families that were dropped, and adds
// their tables to *left_out.
VersionEdit VersionSet::Rep::WithoutDropped(VersionEdit edit,
                                            VersionEdit* left_out) {
  const auto take_out = [this](auto& entries, auto family_of, auto& to) {
    std::erase_if(entries, [&](const auto& entry) {
      if (!numbers.WasDropped(family_of(entry))) return false;
      to.push_back(entry);
      return true;
    });
  };
  take_out(
      edit.removed, [](const auto& table) { return table.family; },
      left_out->removed);
  take_out(
      edit.added, [](const auto& table) { return table.table.family; },
      left_out->added);
  take_out(
      edit.flushed_families, [](const auto& family) { return family.id; },
      left_out->flushed_families);
  take_out(
      edit.families, [](const auto& family) { return family.id; },
      left_out->families);
  return edit;
}

absl::Status VersionSet::Rep::Apply(const VersionEdit& edit) {
  VersionEdit left_out;
  absl::StatusOr<Step> step =
      Prepare(Complete(WithoutDropped(edit, &left_out)));
  if (!step.ok()) return BadEdit(step.status());
  // If this fails, the edit may or may not be durable, because a failed sync
  // may have reached the disk. The engine does not rely on either: until Resume
  // no edit follows, the current Version stays, and no file is deleted. The
  // next open uses what it finds.
  LISSOM_RETURN_IF_ERROR(Write(*step));
  Show(*std::move(step));
  NoteOrphans(left_out);
  return absl::OkStatus();
}

// Adds the next file number and the last sequence to `edit`. Every edit has
// them, so that no number is used again after a crash. Also adds a new time of
// expiry, and the features that the fields need.
VersionEdit VersionSet::Rep::Complete(VersionEdit edit) {
  RaiseTo(next_file_number, edit.next_file_number.value_or(0));
  RaiseTo(last_sequence, edit.LargestSequence());
  ExpiredTimes expired =
      expired_times == nullptr ? ExpiredTimes() : expired_times();
  const ExpiryTime known =
      std::max(numbers.basics().expired_time, edit.expired_time);
  if (expired.oldest > known ||
      (expired.oldest == known &&
       expired.jumps != numbers.basics().expiry_jumps)) {
    edit.expired_time = expired.oldest;
    edit.expiry_jumps = std::move(expired.jumps);
  }
  // After a crash, new values must not get the sequences before a jump.
  for (const ExpiryJump& jump : edit.expiry_jumps) {
    RaiseTo(last_sequence, jump.after);
  }
  if (first_empty_log != nullptr) edit.first_empty_log = first_empty_log();
  edit.needs |= edit.FeaturesOfFields();
  edit.next_file_number = next_file_number.load(std::memory_order_relaxed);
  edit.last_sequence = last_sequence.load(std::memory_order_relaxed);
  return edit;
}

void VersionSet::Rep::TakeAddedSources() {
  FamilySources added;
  {
    MutexLock lock(mu);
    added.swap(added_sources);
  }
  if (added.empty()) return;
  for (const uint32_t dropped : dropped_sources) sources.erase(dropped);
  dropped_sources.clear();
  // An attempt that has failed may have used the same id.
  for (const auto& [family, source] : added) sources.erase(family);
  sources.merge(added);
}

// Checks `edit`, and returns what it would change, without changing the state.
absl::StatusOr<Step> VersionSet::Rep::Prepare(VersionEdit edit) {
  TakeAddedSources();
  numbers.UpdateReservation(edit);
  ManifestNumbers part = numbers.PartFor(edit);
  FamilyVersions named = TreesNamedBy(edit);
  return Take(sources, std::move(part), std::move(named), std::move(edit));
}

// Returns the whole state after `step`, as the first edit of a manifest.
VersionEdit VersionSet::Rep::SnapshotAfter(const Step& step) {
  ManifestNumbers all_numbers = numbers;
  all_numbers.Adopt(step.edit, step.numbers);
  FamilyVersions all_trees = CurrentTrees();
  for (const uint32_t family : step.edit.dropped_families) {
    all_trees.erase(family);
  }
  for (const auto& [family, tree] : step.trees) all_trees[family] = tree;
  return SnapshotOf(StateOf(all_numbers, all_trees));
}

absl::Status VersionSet::Rep::Write(Step& step) {
  const bool is_held = step.edit.first_empty_log != 0;
  bool needs_proof = std::exchange(step.edit.needs_proof, false);
  // If the edits from this one on were lost, the rest would pass for a copy,
  // and the WAL would not show that an ingestion is missing.
  if (std::exchange(recorded_empty_log, step.edit.first_empty_log) != 0) {
    needs_proof |=
        !is_held || std::ranges::any_of(step.edit.added, [](const auto& added) {
          return added.table.global_sequence != 0;
        });
  }
  last_edit_had_time = step.edit.expired_time != 0;
  if ((must_roll || manifest->size() > roll_bytes) && !is_held) {
    if (must_roll) return Roll(step);
    const uint64_t fresh_bytes = SnapshotAfter(step).Encode().size();
    if (manifest->size() > 2 * fresh_bytes) return Roll(step);
    // Measuring takes time for the whole state, so it must not happen again
    // after a few edits.
    roll_bytes = std::max(2 * fresh_bytes, manifest->size() + fresh_bytes / 8);
  }
  LISSOM_ASSIGN_OR_RETURN(const std::string record, EncodeChecked(step.edit));
  LISSOM_RETURN_IF_ERROR(manifest->Append(record));
  manifest_bytes.store(manifest->size(), std::memory_order_relaxed);
  if (!needs_proof) return absl::OkStatus();
  LISSOM_ASSIGN_OR_RETURN(
      const bool is_noted,
      synced_edit.Write(*deps.source->file_system, deps.source->directory,
                        manifest->number(), manifest->edits()));
  if (is_noted) return absl::OkStatus();
  // The edit may be the drop that frees space. A later one is a weaker proof.
  VersionEdit empty;
  empty.next_file_number = step.edit.next_file_number;
  empty.last_sequence = step.edit.last_sequence;
  empty.first_empty_log = step.edit.first_empty_log;
  return manifest->Append(empty.Encode());
}

absl::Status VersionSet::Rep::Roll(Step& step) {
  const uint64_t old_number = manifest->number();
  const uint64_t number = NewFileNumber();
  LISSOM_RETURN_IF_ERROR(step.numbers.Apply(Complete(VersionEdit())));
  LISSOM_RETURN_IF_ERROR(StartManifest(step, number, nullptr));
  MutexLock lock(mu);
  obsolete_manifests.push_back(old_number);
  return absl::OkStatus();
}

absl::Status VersionSet::Rep::StartManifest(const Step& step, uint64_t number,
                                            bool* switched) {
  LISSOM_ASSIGN_OR_RETURN(const std::string record,
                          EncodeChecked(SnapshotAfter(step)));
  LISSOM_ASSIGN_OR_RETURN(
      manifest,
      ManifestWriter::Install(*deps.source->file_system, deps.source->directory,
                              number, NewFileId(), record, switched));
  has_removed_keys = must_roll = false;
  recorded_empty_log = 0;
  roll_bytes = std::max<uint64_t>(deps.manifest_roll_bytes, 2 * record.size());
  manifest_bytes.store(manifest->size(), std::memory_order_relaxed);
  return absl::OkStatus();
}

// Makes the state after a durable edit visible to all readers.
void VersionSet::Rep::Show(Step step) {
  // First do everything that may throw. If this function failed in the middle,
  // the tables of `step` would be treated like those of a failed edit.
  //
  // The old Versions are destroyed after mu was released. They may be the last
  // owners of some tables, and closing files takes time.
  const FamilyVersions old = TreesNamedBy(step.edit);
  std::vector<RetiredFiles::File> gone =
      RetiredFiles::RemovedBy(step.edit, old, step.trees, sources);
  std::set<uint32_t> dropped(step.edit.dropped_families.begin(),
                             step.edit.dropped_families.end());
  std::set<uint32_t> changed = dropped;
  for (const auto& [family, tree] : step.trees) changed.insert(family);
  MutexLock lock(mu);
  std::erase_if(replaced, [](const auto& tree) { return tree.expired(); });
  replaced.reserve(replaced.size() + old.size());
  retired.Add(std::move(gone));

  // Nothing can fail from here on.
  for (const auto& [family, tree] : old) {
    table_bytes -= tree->TableBytes();
    blob_file_bytes -= tree->blobs().file_bytes();
    table_count -= tree->TableCount();
    const auto next = step.trees.find(family);
    if (next == step.trees.end() || next->second != tree) {
      replaced.push_back(tree);
    }
    // Range deletes and the remains of blob files have keys, like entries.
    const bool has_more_keys = tree->has_range_deletes() ||
                               tree->blobs().oldest_remains() != kNoDeletion;
    has_removed_keys |= next == step.trees.end() ||
                        EntriesOf(*next->second) < EntriesOf(*tree) ||
                        (has_more_keys && !step.edit.removed.empty());
    trees.erase(family);
  }
  for (const auto& [family, tree] : step.trees) {
    table_bytes += tree->TableBytes();
    blob_file_bytes += tree->blobs().file_bytes();
    table_count += tree->TableCount();
  }
  trees.merge(step.trees);
  changed_families.merge(changed);
  dropped_sources.merge(dropped);
  numbers.Adopt(step.edit, std::move(step.numbers));
  if (manifest != nullptr) manifest_number = manifest->number();
}

void VersionSet::Rep::Latch(const absl::Status& cause) {
  latched = cause;
  MutexLock lock(mu);
  failed = true;
}

absl::Status VersionSet::VerifyManifest() {
  Rep& rep = *rep_;
  MutexLock lock(rep.apply_mu);
  if (rep.closed) return ClosedError();
  LISSOM_ASSIGN_OR_RETURN(
      const ManifestState state,
      ReadManifest(*rep.deps.source->file_system, rep.deps.source->directory));
  // After a failed edit it is not known which state is valid.
  if (!rep.latched.ok()) return absl::OkStatus();
  if (state.manifest_number != rep.manifest->number() ||
      state.tables.size() != TableCount()) {
    return CorruptionError(
        CurrentFileName(rep.deps.source->directory), 0,
        "names a different state than the one that was made durable");
  }
  return absl::OkStatus();
}

absl::Status VersionSet::Close(bool last_edit_matters) {
  Rep& rep = *rep_;
  MutexLock lock(rep.apply_mu);
  if (rep.latched.ok() && !rep.closed) {
    const absl::Status status = Guarded([&]() -> absl::Status {
      rep.apply_mu.AssertHeld();
      if (last_edit_matters || rep.last_edit_had_time) {
        // Write one more edit. Its sync mark covers the last real edit. So from
        // now on, damage in that edit can be distinguished from a torn tail.
        LISSOM_ASSIGN_OR_RETURN(const std::string record,
                                EncodeChecked(rep.Complete(VersionEdit())));
        LISSOM_RETURN_IF_ERROR(rep.manifest->Append(record));
      }
      return rep.manifest->Close();
    });
    if (!status.ok()) rep.Latch(status);
  }
  rep.closed = true;
  rep.manifest.reset();
  return rep.latched;
}

// --- Queries ----------------------------------------------------------------

FamilyVersions VersionSet::Rep::CurrentTrees() {
  MutexLock lock(mu);
  return trees;
}

// Returns the current Versions of the families that `edit` describes or drops,
// or whose tables it changes.
FamilyVersions VersionSet::Rep::TreesNamedBy(const VersionEdit& edit) {
  FamilyVersions named;
  MutexLock lock(mu);
  const auto add = [&](uint32_t family) {
    mu.AssertHeld();
    const auto found = trees.find(family);
    if (found != trees.end()) named.insert(*found);
  };
  for (const auto& family : edit.families) add(family.id);
  for (const uint32_t family : edit.dropped_families) add(family);
  for (const auto& removed : edit.removed) add(removed.family);
  for (const auto& added : edit.added) add(added.table.family);
  return named;
}

FileId VersionSet::Rep::NewFileId() {
  MutexLock lock(mu);
  return NewIdFor(database_id, random.NextFileId());
}

std::shared_ptr<const Version> VersionSet::current(uint32_t family) const {
  MutexLock lock(rep_->mu);
  const auto found = rep_->trees.find(family);
  return found == rep_->trees.end() ? nullptr : found->second;
}

uint64_t VersionSet::TableBytes() const {
  MutexLock lock(rep_->mu);
  return rep_->table_bytes;
}

size_t VersionSet::FamilyCount() const {
  MutexLock lock(rep_->mu);
  return rep_->trees.size();
}

uint64_t VersionSet::ManifestBytes() const {
  return rep_->manifest_bytes.load(std::memory_order_relaxed);
}

uint64_t VersionSet::BlobFileBytes() const {
  MutexLock lock(rep_->mu);
  return rep_->blob_file_bytes;
}

size_t VersionSet::TableCount() const {
  MutexLock lock(rep_->mu);
  return rep_->table_count;
}

std::set<uint32_t> VersionSet::TakeChangedFamilies() {
  MutexLock lock(rep_->mu);
  return std::exchange(rep_->changed_families, {});
}

void VersionSet::AddFamily(std::shared_ptr<const TableSource> source) {
  MutexLock lock(rep_->mu);
  const uint32_t family = source->family;
  rep_->added_sources[family] = std::move(source);
}

uint32_t VersionSet::last_family() const {
  MutexLock lock(rep_->mu);
  return rep_->numbers.basics().last_family;
}

VersionSet::Flushed VersionSet::flushed(uint32_t family) const {
  MutexLock lock(rep_->mu);
  const auto tree = rep_->trees.find(family);
  if (tree == rep_->trees.end()) return {};
  SequenceNumber sequence = rep_->numbers.basics().flushed_sequence;
  const auto& all_ahead = rep_->numbers.flushed_families();
  if (const auto ahead = all_ahead.find(family); ahead != all_ahead.end())
    sequence = std::max(sequence, ahead->second);
  return {.version = tree->second, .sequence = sequence};
}

Version::Level VersionSet::RetiredTablesAbove(uint32_t family,
                                              int level) const {
  MutexLock lock(rep_->mu);
  return rep_->retired.TablesInUseAbove(family, level);
}

VersionSet::Pinned VersionSet::PinState() const {
  // Between two calls of Apply the numbers and the Versions belong together.
  MutexLock lock(rep_->apply_mu);
  const FamilyVersions trees = rep_->CurrentTrees();
  Pinned pinned{.versions = {}, .state = StateOf(rep_->numbers, trees)};
  for (const auto& [family, tree] : trees) pinned.versions.push_back(tree);
  pinned.state.manifest_number = manifest_number();
  pinned.state.manifest_bytes = ManifestBytes();
  if (VersionEdit news = rep_->Complete({}); news.expired_time != 0) {
    pinned.state.expired_time = news.expired_time;
    pinned.state.expiry_jumps = std::move(news.expiry_jumps);
  }
  return pinned;
}

ExpiredTimes VersionSet::expired_times() const {
  MutexLock lock(rep_->apply_mu);
  return ExpiredTimesOf(rep_->numbers.basics());
}

void VersionSet::RecordExpiredTimesOf(std::function<ExpiredTimes()> now) {
  MutexLock lock(rep_->apply_mu);
  rep_->expired_times = std::move(now);
}

void VersionSet::RecordEmptyLogsOf(std::function<uint64_t()> now) {
  MutexLock lock(rep_->apply_mu);
  rep_->first_empty_log = std::move(now);
}

absl::Status VersionSet::RecordEmptyLogs() {
  {
    MutexLock lock(rep_->apply_mu);
    if (rep_->first_empty_log() == rep_->recorded_empty_log)
      return absl::OkStatus();
  }
  return Apply(VersionEdit());
}

FileId VersionSet::NewFileId() { return rep_->NewFileId(); }

Features VersionSet::features() const {
  MutexLock lock(rep_->mu);
  return rep_->numbers.basics().features;
}

uint64_t VersionSet::min_log_number() const {
  MutexLock lock(rep_->mu);
  return rep_->numbers.basics().min_log_number;
}

uint64_t VersionSet::manifest_number() const {
  MutexLock lock(rep_->mu);
  return rep_->manifest_number;
}

size_t VersionSet::LiveVersions() const {
  MutexLock lock(rep_->mu);
  return rep_->trees.size() +
         static_cast<size_t>(std::count_if(
             rep_->replaced.begin(), rep_->replaced.end(),
             [](const auto& version) { return !version.expired(); }));
}

uint64_t VersionSet::ObsoleteBytes() const {
  MutexLock lock(rep_->mu);
  return rep_->retired.bytes();
}

std::set<uint32_t> VersionSet::FamiliesWithObsoleteTables() const {
  MutexLock lock(rep_->mu);
  return rep_->retired.families();
}

std::vector<uint64_t> VersionSet::TakeObsoleteTables(
    std::vector<std::shared_ptr<const TableSource>>* sources) {
  if (sources != nullptr) sources->clear();
  MutexLock lock(rep_->mu);
  if (rep_->failed) return {};
  return rep_->retired.TakeUnused(/*blobs=*/false, sources);
}

std::vector<uint64_t> VersionSet::TakeObsoleteBlobFiles(bool automatic) {
  MutexLock lock(rep_->mu);
  if (rep_->failed) return {};
  return rep_->retired.TakeUnused(/*blobs=*/true, nullptr, automatic);
}

std::vector<uint64_t> VersionSet::TakeObsoleteManifests() {
  MutexLock lock(rep_->mu);
  if (rep_->failed) return {};
  return std::exchange(rep_->obsolete_manifests, {});
}

void VersionSet::RaiseLastSequence(SequenceNumber sequence) {
  RaiseTo(rep_->last_sequence, sequence);
}

absl::StatusOr<SequenceNumber> VersionSet::ReserveSequences(
    SequenceNumber needed) {
  if (!rep_->deps.reserves_sequences) return kMaxSequence;
  // Seals and changes of column families take sequences without asking.
  constexpr SequenceNumber kMargin = kSequenceBlock / 2;
  {
    MutexLock lock(rep_->mu);
    const auto reserved = rep_->numbers.basics().reserved_sequence.value_or(0);
    if (reserved >= needed + kMargin) return reserved - kMargin;
  }
  VersionEdit edit;
  edit.reserved_sequence = BlockAfter(needed);
  LISSOM_RETURN_IF_ERROR(Apply(edit));
  return std::min(needed + kMargin, kMaxSequence);
}

}  // namespace lissom
