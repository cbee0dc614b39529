#include "db/read_only/read_only_db.h"

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "db/backup/backup_file.h"
#include "db/core/db_metrics.h"
#include "db/open/beside_writer.h"
#include "db/open/data_files.h"
#include "db/open/mapped_tables.h"
#include "db/open/open.h"
#include "db/open/options_io.h"
#include "db/open/paths.h"
#include "db/open/recovery.h"
#include "db/open/resources.h"
#include "db/options/family_options.h"
#include "db/read_only/read_only_checkpoint.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/merge_operator.h"
#include "util/os/descriptor_retries.h"
#include "util/quiet_log.h"
#include "util/status_macros.h"
#include "util/strings.h"
#include "util/threads/epoch.h"

namespace lissom {
namespace {

// A read-only database writes nothing, so it has no LOG. The user may pass in a
// logger.
class NoLog final : public Logger {
 public:
  void Log(LogLevel, std::string_view) override {}
};

// Returns the merge operator for a column family that has the options `its`. If
// they have none, the default family's is a candidate for a family that is not
// listed: it is only used for operands that the manifest says it can merge.
const std::shared_ptr<const MergeOperator>& CandidateOperator(
    const Options& options, const std::string& name,
    const ColumnFamilyOptions& its) {
  return its.merge_operator != nullptr || options.column_families.contains(name)
             ? its.merge_operator
             : options.merge_operator;
}

// Returns the merge operator of a column family. Null: the options have none
// that can merge its operands. All keys can be read that have no operands.
std::shared_ptr<const MergeOperator> OperatorFor(const Options& options,
                                                 const ColumnFamilyOptions& its,
                                                 const ReadOnlyTree& tree) {
  const std::string& name = tree.source->family_name;
  const std::shared_ptr<const MergeOperator>& given =
      CandidateOperator(options, name, its);
  if (tree.merge_operator.empty() ||
      (given != nullptr && CanMerge(*given, tree.merge_operator))) {
    return given;
  }
  Quietly([&] {
    options.info_log->Log(
        LogLevel::kWarning,
        absl::StrCat("opened without the merge operator ", tree.merge_operator,
                     ": keys with merge operands cannot be read",
                     name.empty() ? "" : " in column family ", Escape(name)));
  });
  return nullptr;
}

// Calls visit(family) for all but the default one, also for dropped ones.
template <typename Visit>
void ForEachHandle(const ShownFamilies& families, Visit visit) {
  for (const std::shared_ptr<Family>& family : families.by_id) visit(*family);
  for (const std::weak_ptr<Family>& dropped : families.dropped) {
    if (const std::shared_ptr<Family> family = dropped.lock()) visit(*family);
  }
}

// Has `next` the family that has this index in `before`?
bool StaysIn(const FollowerState& next, const FollowerState& before,
             size_t index) {
  return next.ViewOf(*(*before.trees)[index + 1]->source) != nullptr;
}

// Returns the options of a column family of `state`.
const ColumnFamilyOptions& OptionsIn(const FollowerState& state,
                                     const Options& options,
                                     const std::string& name) {
  const ShownFamilies& families = *state.families;
  const auto found = families.index_by_name.find(name);
  if (found == families.index_by_name.end()) return options;
  return families.by_id[found->second]->options;
}

// For calls that must not miss a family.
absl::Status CheckHasAll(const std::vector<UnreadableFamily>& unreadable) {
  return unreadable.empty() ? absl::OkStatus() : unreadable.front().reason;
}

}  // namespace

absl::StatusOr<std::unique_ptr<DB>> OpenReadOnlyDb(
    const Options& given, const std::string& given_path) {
  Options options = given;
  // A read-only open ignores both, so their combination must not be refused.
  options.create_if_missing = options.error_if_exists = false;
  LISSOM_RETURN_IF_ERROR(options.Validate());
  const std::string path = WithoutTrailingSlashes(given_path);
  LISSOM_RETURN_IF_ERROR(CheckPath(path));
  const auto resources =
      SharedResources::For(options, SharedResources::Access::kRead);
  options.resources = resources;
  FillIn(options);
  NormalizeExpiry(options);
  if (options.info_log == nullptr) options.info_log = std::make_shared<NoLog>();
  // Read all files from this directory, even if another one takes its place. If
  // it cannot be opened, StateFollower returns the reason.
  if (auto opened = options.file_system->OpenDirectory(path);
      opened.ok() && *opened != nullptr) {
    options.file_system = *std::move(opened);
  }
  ReadOnlyDeps deps{.file_system = FilesForTables(options, path),
                    .directory = path,
                    .order = KeyOrder(options.comparator),
                    .cache = resources->cache(),
                    .family_caches = resources->families(),
                    .memtable_bytes = *options.write_buffer_size,
                    .limits = TableLimits(options),
                    .order_of =
                        [options, path](const VersionEdit::Family& family) {
                          return OrderOfSavedFamily(options, path, family);
                        },
                    .threads = ThreadsForOpen(given)};
  deps.limits.spares_descriptors = true;
  deps.limits.others_remove_files = true;
  deps.limits.follows_cache = true;
  deps.limits.other_files = 1;  // The directory.
  deps.recovery_mode = options.wal_recovery_mode;
  LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<StateFollower> follower,
                          StateFollower::Open(deps));
  return DbAccess::NewDb(
      DbCore::Share(new ReadOnlyDb(given, options, std::move(follower))));
}

absl::StatusOr<std::vector<std::string>> ListFamilies(
    const Options& given, const std::string& given_path) {
  const std::string path = WithoutTrailingSlashes(given_path);
  LISSOM_RETURN_IF_ERROR(CheckPath(path));
  const std::shared_ptr<FileSystem> files = WithDescriptorRetries(
      given.file_system == nullptr ? FileSystem::Posix() : given.file_system);
  LISSOM_RETURN_IF_ERROR(CheckHasDatabase(*files, path));
  LISSOM_ASSIGN_OR_RETURN(const ManifestState state, LoadManifest(files, path));
  std::vector<std::string> names = {std::string(kDefaultFamilyName)};
  for (const VersionEdit::Family& family : state.families) {
    if (family.id != 0) names.push_back(family.name);
  }
  return names;
}

ReadOnlyDb::ReadOnlyDb(const Options& given, const Options& options,
                       std::unique_ptr<StateFollower> follower)
    : DbCore(OpenMark::Users::kChildrenToo),
      given_(given),
      options_(options),
      has_machine_files_(given.file_system == nullptr),
      source_(follower->default_source()),
      metrics_(options.statistics_level, *options.clock),
      snapshots_(std::make_shared<SnapshotList>(
          visible_, OpenMark::Users::kChildrenToo, options.clock)),
      follower_(std::move(follower)) {
  Ref<FollowerState> first = follower_->Show();
  const ShownTree& tree = *first->TreeOf(0);
  LogQuietly(*options.info_log, LogLevel::kInfo, "opened read-only ",
             source_->directory, ": ", tree.version->TableCount(),
             " tables, last sequence number ", first->last_sequence);
  default_family()->Own(NewReader(tree, options));
  reader_ = &default_family()->reader();
  first->families = FamiliesOf(*first, nullptr);
  snapshots_->eras().Follow(ExpiredTimesOf(*first->manifest));
  Show(first);
}

ReadOnlyDb::~ReadOnlyDb() {
  // Not State(): an epoch may need memory.
  const auto& state = static_cast<const FollowerState&>(*shown_.owner());
  ForEachHandle(*state.families, [](Family& family) { family.Release(); });
  default_family()->Release();
}

Ref<const FollowerState> ReadOnlyDb::State() const {
  const EpochGuard guard;
  return Ref<const FollowerState>(
      static_cast<const FollowerState*>(shown_.current()));
}

std::unique_ptr<Reader> ReadOnlyDb::NewReader(
    const ReadOnlyTree& tree, const ColumnFamilyOptions& options) {
  auto reader = std::make_unique<Reader>(
      ReaderDeps{.source = tree.source,
                 .visible = visible_,
                 .snapshots = snapshots_,
                 .log = options_.info_log,
                 .clock = options_.clock,
                 .delete_obsolete_files = {},
                 .metrics = metrics_,
                 .users = OpenMark::Users::kChildrenToo,
                 .merge_operator = OperatorFor(options_, options, tree),
                 // The Views have their own caches for the results of merges,
                 // because a CatchUp may change what is under an operand.
                 .has_compaction_filter = true,
                 .shown = &shown_});
  // For states that do not have this family.
  reader->Publish(Ref<const View>(
      new View({}, std::make_shared<const Version>(
                       tree.source->order,
                       std::array<Version::Level, Version::kLevels>()))));
  return reader;
}

// --- Catching up ------------------------------------------------------------

absl::Status ReadOnlyDb::CatchUp() {
  MutexLock lock(catch_up_mu_);
  const absl::Status status = follower_->Advance([this] { return closed(); });
  // After Close the owner may have removed the files.
  if (closed()) return ClosedError();
  LISSOM_RETURN_IF_ERROR(status);
  {
    const Ref<const FollowerState> before = State();
    Ref<FollowerState> next = follower_->Show();
    next->families = before->families;
    if (next->manifest != before->manifest) {
      LISSOM_RETURN_IF_ERROR(CheckMergeOperators(*before, next));
      next->families = FamiliesOf(*next, before.get());
    }
    // The writer's compactions may have dropped what expired by these times.
    snapshots_->eras().Follow(ExpiredTimesOf(*next->manifest),
                              before->last_sequence);
    // Nothing can fail from here on. A read that no longer finds its family
    // must see why.
    if (next->families != before->families) {
      for (size_t i = 0; i < before->families->by_id.size(); ++i) {
        if (StaysIn(*next, *before, i)) continue;
        before->families->by_id[i]->leaving.store(true);
        before->families->by_id[i]->reader().Drop();
      }
    }
    Show(next);
  }
  Quietly([this] {
    shown_.Reclaim();
    metrics_.Add(Counter::kCatchUps);
  });
  return absl::OkStatus();
}

// A Reader keeps the operator that it was made with. So it must not get the
// operands of another one. A family without a taken handle is left out
// instead, which replaces `next`.
absl::Status ReadOnlyDb::CheckMergeOperators(const FollowerState& before,
                                             Ref<FollowerState>& next) {
  bool has_left_out = false;
  for (const VersionEdit::Family& family : next->manifest->families) {
    const ShownTree* const old = before.TreeOf(family.id);
    if (old == nullptr || old->merge_operator == family.merge_operator)
      continue;
    const MergeOperator* const given =
        CandidateOperator(options_, family.name,
                          OptionsIn(before, options_, family.name))
            .get();
    if (given == nullptr || (!old->merge_operator.empty() &&
                             !CanMerge(*given, old->merge_operator))) {
      continue;
    }
    absl::Status status = CheckMergeOperator(family, given, source_->directory);
    if (status.ok()) continue;
    const auto is_unused = [&](const std::shared_ptr<Family>& shown) {
      return shown->id == family.id && !shown->is_handed_out.load();
    };
    if (std::ranges::none_of(before.families->by_id, is_unused)) return status;
    follower_->LeaveOut({family, std::move(status)});
    has_left_out = true;
  }
  if (has_left_out) next = follower_->Show();
  return absl::OkStatus();
}

std::shared_ptr<const ShownFamilies> ReadOnlyDb::FamiliesOf(
    const FollowerState& next, const FollowerState* before) {
  auto families = std::make_shared<ShownFamilies>();
  std::map<uint32_t, std::shared_ptr<Family>> staying;
  if (before != nullptr) {
    const ShownFamilies& old = *before->families;
    for (size_t i = 0; i < old.by_id.size(); ++i) {
      if (!StaysIn(next, *before, i)) families->dropped.push_back(old.by_id[i]);
    }
    if (families->dropped.empty() &&
        next.trees->size() == before->trees->size()) {
      return before->families;
    }
    for (size_t i = 0; i < old.by_id.size(); ++i) {
      if (StaysIn(next, *before, i)) staying[old.by_id[i]->id] = old.by_id[i];
    }
    for (const std::weak_ptr<Family>& dropped : old.dropped) {
      if (!dropped.expired()) families->dropped.push_back(dropped);
    }
  }
  std::optional<SavedOptions> saved;
  for (const std::shared_ptr<const ShownTree>& tree : *next.trees) {
    const TableSource& source = *tree->source;
    if (source.family == 0) continue;
    std::shared_ptr<Family> family = staying[source.family];
    if (family == nullptr) {
      family = NewFamily(source.family, source.family_name);
      family->options = OptionsOfNewFamily(*tree, *next.manifest, saved);
      family->Own(NewReader(*tree, family->options));
    }
    families->index_by_name[family->name] = families->by_id.size();
    families->by_id.push_back(std::move(family));
  }
  return families;
}

// Reads give the same results without the saved settings, so an error is no
// reason to fail.
ColumnFamilyOptions ReadOnlyDb::OptionsOfNewFamily(
    const ReadOnlyTree& tree, const ManifestState& manifest,
    std::optional<SavedOptions>& saved) const {
  const TableSource& source = *tree.source;
  if (options_.column_families.contains(source.family_name)) {
    return FamilyOptionsOf(options_, source.family_name);
  }
  if (!saved.has_value()) {
    saved = ReadSavedOptions(*options_.file_system, source.directory, manifest)
                .value_or(SavedOptions());
  }
  const VersionEdit::Family family = {
      .name = source.family_name,
      .comparator = std::string(source.order.comparator().Name()),
      .merge_operator = tree.merge_operator};
  absl::StatusOr<ColumnFamilyOptions> its = saved->OfUnlisted(options_, family);
  return *(its.ok() ? its : SavedOptions().OfUnlisted(options_, family));
}

// Throws no exception.
void ReadOnlyDb::Show(const Ref<FollowerState>& next) {
  shown_.Publish(next);
  visible_.store(next->last_sequence, std::memory_order_release);
  if (closing_.fetch_add(0) == 0) return;
  ForEachHandle(*next->families,
                [](Family& family) { family.reader().Close(); });
}

absl::Status ReadOnlyDb::Close() {
  reader_->Close();
  closing_.exchange(1);
  // Open readers may own this object, so they must be closed even without
  // memory.
  Ref<const ShownState> state;
  Quietly([&] { state = State(); });
  if (!state) {
    MutexLock lock(catch_up_mu_);
    state = shown_.owner();
  }
  const auto& last = static_cast<const FollowerState&>(*state);
  ForEachHandle(*last.families,
                [](Family& family) { family.reader().Close(); });
  if (!has_machine_files_.exchange(false)) return absl::OkStatus();
  for (const auto& tree : *last.trees) {
    if (tree->kept == nullptr) continue;
    for (const auto& [number, kept] : tree->kept->pins) {
      if (kept != nullptr) kept->pin = {};
    }
  }
  CloseMachineFiles(*options_.file_system, *source_->open_tables);
  return absl::OkStatus();
}

// --- Queries ----------------------------------------------------------------

std::vector<std::shared_ptr<Family>> ReadOnlyDb::OtherFamilies() {
  return State()->families->by_id;
}

std::shared_ptr<Family> ReadOnlyDb::FindFamily(std::string_view name) {
  const std::shared_ptr<const ShownFamilies> families = State()->families;
  const auto found = families->index_by_name.find(name);
  if (found == families->index_by_name.end()) return nullptr;
  families->by_id[found->second]->is_handed_out.store(true);
  return families->by_id[found->second];
}

std::map<std::string, absl::Status> ReadOnlyDb::UnreadableFamilies() {
  const Ref<const FollowerState> state = State();
  std::map<std::string, absl::Status> reasons;
  for (const auto& [family, reason] : state->unreadable) {
    reasons[family.name] = reason;
  }
  return reasons;
}

DbCore::Measured ReadOnlyDb::Measure(const Family* family, bool with_counters) {
  const Ref<const FollowerState> state = State();
  Metrics metrics;
  std::vector<MeasuredTree> trees;
  for (const std::shared_ptr<const ShownTree>& tree : *state->trees) {
    if (family != nullptr && family->id != tree->source->family) continue;
    metrics.memtables += tree->memtables.size();
    for (const Ref<const Memtable>& memtable : tree->memtables) {
      metrics.memtable_bytes += memtable->memory_bytes();
      metrics.memtable_entries += memtable->entries();
      metrics.memtable_deletes += memtable->deletes();
    }
    trees.push_back(
        {.version = tree->version,
         .options = OptionsIn(*state, options_, tree->source->family_name),
         .cache = tree->source->cache});
  }
  // The family may just have been dropped.
  if (!trees.empty()) AddTreeMetrics(trees, *source_, &metrics);
  AddReaderMetrics(*snapshots_, *reader_, &metrics);
  for (const std::shared_ptr<Family>& other : state->families->by_id) {
    metrics.open_iterators += other->reader().open_iterators();
  }
  metrics.live_versions = state->trees->size();
  metrics.min_log_number = state->manifest->min_log_number;
  metrics.wal_files = state->wal_files;
  metrics.wal_file_bytes = state->wal_bytes;
  metrics.indexed_batch_bytes = batch_bytes()->load(std::memory_order_relaxed);
  if (with_counters) metrics_.ReadInto(&metrics);
  const ShownTree* const own =
      state->TreeOf(family == nullptr ? 0 : family->id);
  return {metrics, own == nullptr ? nullptr : own->version};
}

std::string ReadOnlyDb::DatabaseId() {
  return DigitsOfId(State()->manifest->database_id);
}

absl::StatusOr<Options> ReadOnlyDb::GetOptions() {
  Options options = given_.WithSizesOf(options_);
  for (const std::shared_ptr<Family>& family : OtherFamilies()) {
    LISSOM_ASSIGN_OR_RETURN(
        options.column_families[family->name],
        SizedFamilyOptions(options_, family->options, family->name));
  }
  return options;
}

absl::StatusOr<ColumnFamilyOptions> ReadOnlyDb::GetOptions(
    const ColumnFamily& handle) {
  LISSOM_ASSIGN_OR_RETURN(const std::shared_ptr<Family> family,
                          UseFamily(handle));
  if (family->id == 0) return static_cast<const ColumnFamilyOptions&>(options_);
  return SizedFamilyOptions(options_, family->options, family->name);
}

absl::StatusOr<std::vector<LiveTable>> ReadOnlyDb::GetLiveTables(
    const Family* only) {
  if (closed()) return ClosedError();
  const Ref<const FollowerState> state = State();
  std::vector<LiveTable> tables;
  for (const std::shared_ptr<const ShownTree>& tree : *state->trees) {
    if (only != nullptr && only->id != tree->source->family) continue;
    AddLiveTables(*tree->version, FamilyNameOf(*tree->source), &tables);
  }
  return tables;
}

absl::Status ReadOnlyDb::VerifyChecksums() {
  absl::Status status = VerifyFiles();
  // After Close the owner may have removed the files, so an error means
  // nothing.
  return closed() ? ClosedError() : status;
}

absl::Status ReadOnlyDb::VerifyFiles() {
  // The manifest that was valid at the open may have been removed.
  const auto present_manifest = [this] {
    return LoadManifest(options_.file_system, source_->directory);
  };
  LISSOM_RETURN_IF_ERROR(present_manifest().status());
  std::set<uint64_t> gone;
  LISSOM_RETURN_IF_ERROR(reader_->VerifyTables(&gone));
  for (const std::shared_ptr<Family>& family : OtherFamilies()) {
    LISSOM_RETURN_IF_ERROR(family->reader().VerifyTables(&gone));
  }
  LISSOM_RETURN_IF_ERROR(CheckHasAll(State()->unreadable));
  if (gone.empty()) return absl::OkStatus();
  // The writer has read every table that it has replaced, so a replaced table
  // needs no check. But a missing table that the manifest still names was not
  // replaced.
  LISSOM_ASSIGN_OR_RETURN(const ManifestState state, present_manifest());
  for (const DataFile& named : DataFilesOf(state.tables)) {
    if (gone.contains(named.number)) {
      return GoneFileError(named.PathIn(source_->directory), named.is_blob);
    }
  }
  return absl::OkStatus();
}

absl::Status ReadOnlyDb::Freeze(const std::vector<uint32_t>& families,
                                FrozenDbUser use) {
  if (closed()) return ClosedError();
  const Ref<const FollowerState> state = State();
  if (families.empty()) LISSOM_RETURN_IF_ERROR(CheckHasAll(state->unreadable));
  Options options = options_;
  for (const std::shared_ptr<Family>& family : state->families->by_id) {
    options.column_families[family->name] = family->options;
  }
  const auto may_go_on = [this] {
    return closed() ? ClosedError() : absl::OkStatus();
  };
  return FreezeReadOnly({.options = options,
                         .state = *state,
                         .expired = snapshots_->eras().current().Expired(),
                         .may_go_on = may_go_on},
                        families, use);
}

}  // namespace lissom
