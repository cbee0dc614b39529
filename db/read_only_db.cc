#include "db/read_only_db.h"

#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "db/checkpoint/checkpoint.h"
#include "db/checkpoint/read_only_checkpoint.h"
#include "db/db_metrics.h"
#include "db/filename.h"
#include "db/metrics/properties.h"
#include "db/open/open.h"
#include "db/open/paths.h"
#include "db/open/resources.h"
#include "db/options/family_options.h"
#include "db/version/version_set.h"
#include "lissom/status.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/merge_operator.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom {
namespace {

// A read-only database writes nothing, so it has no LOG. The user may pass in a
// logger.
class NoLog final : public Logger {
 public:
  void Log(LogLevel, std::string_view) override {}
};

// Returns the merge operator of a column family. Null: the options have none
// that can merge its operands. All keys can be read that have no operands.
std::shared_ptr<const MergeOperator> OperatorFor(const Options& options,
                                                 const ReadOnlyTree& tree) {
  const std::string& name = tree.source->family_name;
  const std::shared_ptr<const MergeOperator>& given =
      FamilyOptionsOf(options, name).merge_operator;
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

}  // namespace

absl::StatusOr<std::shared_ptr<DbCore>> OpenReadOnlyDb(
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
  if (options.info_log == nullptr) options.info_log = std::make_shared<NoLog>();
  // Read all files from this directory, even if another one takes its place. If
  // it cannot be opened, LoadReadOnlyState returns the reason.
  if (auto opened = options.file_system->OpenDirectory(path);
      opened.ok() && *opened != nullptr) {
    options.file_system = *std::move(opened);
  }
  LISSOM_ASSIGN_OR_RETURN(
      ReadOnlyState state,
      LoadReadOnlyState({.file_system = options.file_system,
                         .directory = path,
                         .order = KeyOrder(options.comparator),
                         .cache = resources->cache(),
                         .memtable_bytes = *options.write_buffer_size,
                         .limits = TableLimits(options),
                         .order_of = [&](const VersionEdit::Family& family) {
                           return OrderOfSavedFamily(options, path, family);
                         }}));
  Quietly([&] {
    options.info_log->Log(
        LogLevel::kInfo,
        absl::StrCat("opened read-only ", path, ": ",
                     state.version->TableCount(), " tables, last sequence ",
                     state.last_sequence));
  });
  return DbCore::Share(new ReadOnlyDb(options, std::move(state)));
}

absl::StatusOr<std::vector<std::string>> ListFamilies(
    const Options& given, const std::string& given_path) {
  const std::string path = WithoutTrailingSlashes(given_path);
  LISSOM_RETURN_IF_ERROR(CheckPath(path));
  const std::shared_ptr<FileSystem> files =
      given.file_system == nullptr ? FileSystem::Posix() : given.file_system;
  LISSOM_ASSIGN_OR_RETURN(const ManifestState state, LoadManifest(files, path));
  std::vector<std::string> names = {std::string(kDefaultFamilyName)};
  for (const VersionEdit::Family& family : state.families) {
    if (family.id != 0) names.push_back(family.name);
  }
  return names;
}

ReadOnlyDb::ReadOnlyDb(const Options& options, ReadOnlyState state)
    : DbCore(OpenMark::Users::kChildrenToo),
      options_(options),
      metrics_(options.statistics_level, *options.clock),
      state_(std::move(state)),
      log_(options.info_log),
      visible_(state_.last_sequence),
      snapshots_(std::make_shared<SnapshotList>(visible_,
                                                OpenMark::Users::kChildrenToo)),
      own_reader_(ReadsOf(state_)) {
  reader_ = &own_reader_;
  reader_->Publish(Ref<const View>(new View(state_.memtables, state_.version)));
  default_family()->Borrow(reader_);
  for (const ReadOnlyTree& tree : state_.families) {
    auto reader = std::make_unique<Reader>(ReadsOf(tree));
    reader->Publish(Ref<const View>(new View(tree.memtables, tree.version)));
    families_.push_back(
        NewFamily(tree.source->family, tree.source->family_name));
    families_.back()->options =
        FamilyOptionsOf(options_, tree.source->family_name);
    families_.back()->Own(std::move(reader));
    index_by_name_[families_.back()->name] = families_.size() - 1;
  }
}

ReadOnlyDb::~ReadOnlyDb() {
  for (const std::shared_ptr<Family>& family : families_) family->Release();
}

ReaderDeps ReadOnlyDb::ReadsOf(const ReadOnlyTree& tree) {
  return {.source = tree.source,
          .visible = visible_,
          .snapshots = snapshots_,
          .log = log_,
          .clock = options_.clock,
          .delete_obsolete_files = {},
          .metrics = metrics_,
          .users = OpenMark::Users::kChildrenToo,
          .merge_operator = OperatorFor(options_, tree)};
}

std::vector<const ReadOnlyTree*> ReadOnlyDb::TreesOf(
    const Family* family) const {
  std::vector<const ReadOnlyTree*> trees;
  if (family == nullptr || family->id == 0) trees.push_back(&state_);
  for (const ReadOnlyTree& tree : state_.families) {
    if (family == nullptr || family->id == tree.source->family) {
      trees.push_back(&tree);
    }
  }
  return trees;
}

Metrics ReadOnlyDb::GetMetrics(const Family* family) {
  Metrics metrics;
  metrics_.ReadInto(&metrics);
  std::vector<MeasuredTree> trees;
  for (const ReadOnlyTree* const tree : TreesOf(family)) {
    metrics.memtables += tree->memtables.size();
    for (const Ref<const Memtable>& memtable : tree->memtables) {
      metrics.memtable_bytes += memtable->memory_bytes();
      metrics.memtable_entries += memtable->entries();
    }
    trees.push_back(
        {.version = tree->version,
         .options = FamilyOptionsOf(options_, tree->source->family_name)});
  }
  AddTreeMetrics(trees, *state_.source, &metrics);
  AddReaderMetrics(*snapshots_, *reader_, &metrics);
  for (const std::shared_ptr<Family>& other : families_) {
    metrics.open_iterators += other->reader().open_iterators();
  }
  metrics.live_versions = 1 + state_.families.size();
  metrics.min_log_number = state_.logs.least;
  metrics.wal_files = state_.logs.files;
  metrics.wal_file_bytes = state_.logs.bytes;
  return metrics;
}

absl::StatusOr<std::string> ReadOnlyDb::GetProperty(const Family* family,
                                                    std::string_view name) {
  const Metrics metrics = GetMetrics(family);
  return PropertyText(
      name, {.metrics = metrics, .version = *TreesOf(family).front()->version});
}

absl::StatusOr<uint64_t> ReadOnlyDb::GetIntProperty(const Family* family,
                                                    std::string_view name) {
  const Metrics metrics = GetMetrics(family);
  return PropertyInt(
      name, {.metrics = metrics, .version = *TreesOf(family).front()->version});
}

absl::Status ReadOnlyDb::Close() {
  reader_->Close();
  for (const std::shared_ptr<Family>& family : families_) {
    family->reader().Close();
  }
  return absl::OkStatus();
}

absl::Status ReadOnlyDb::Refusal() const {
  if (closed()) return ClosedError();
  return absl::FailedPreconditionError("the database was opened read-only");
}

absl::Status ReadOnlyDb::VerifyChecksums() {
  absl::Status status = VerifyFiles();
  // After Close the owner may have removed the files, so an error means
  // nothing.
  return closed() ? ClosedError() : status;
}

absl::Status ReadOnlyDb::VerifyFiles() {
  if (closed()) return ClosedError();
  LISSOM_RETURN_IF_ERROR(ReadPresentManifest().status());
  std::set<uint64_t> gone;
  LISSOM_RETURN_IF_ERROR(reader_->VerifyTables(&gone));
  for (const std::shared_ptr<Family>& family : families_) {
    LISSOM_RETURN_IF_ERROR(family->reader().VerifyTables(&gone));
  }
  if (gone.empty()) return absl::OkStatus();
  // The writer has read every table that it has replaced, so a replaced table
  // needs no check. But a missing table that the manifest still names was not
  // replaced.
  LISSOM_ASSIGN_OR_RETURN(const ManifestState state, ReadPresentManifest());
  for (const VersionEdit::NewTable& named : state.tables) {
    if (gone.contains(named.table.number)) {
      return MissingFileError(
          TableFileName(state_.source->directory, named.table.number),
          "the manifest names this table, and it is gone");
    }
  }
  return absl::OkStatus();
}

// Reads the manifest that is valid now. The one that was valid at the open may
// have been removed.
absl::StatusOr<ManifestState> ReadOnlyDb::ReadPresentManifest() const {
  // The writer may remove the manifest while it is being opened here.
  constexpr int kAttempts = 10;
  absl::StatusOr<ManifestState> state;
  for (int i = 0; i < kAttempts; ++i) {
    state = ReadManifest(*state_.source->file_system, state_.source->directory);
    if (!IsMissingFile(state.status())) break;
  }
  return state;
}

absl::Status ReadOnlyDb::Resume() {
  return closed() ? ClosedError() : absl::OkStatus();
}
absl::Status ReadOnlyDb::WaitForIdle() {
  return closed() ? ClosedError() : absl::OkStatus();
}

absl::Status ReadOnlyDb::Write(const WriteOptions&, const WriteBatch&) {
  return Refusal();
}
absl::Status ReadOnlyDb::Flush(const FlushOptions&, const ColumnFamily*) {
  return Refusal();
}
absl::Status ReadOnlyDb::SyncWal() { return Refusal(); }
absl::StatusOr<ColumnFamily> ReadOnlyDb::CreateColumnFamily(
    const ColumnFamilyOptions&, std::string_view) {
  return Refusal();
}
absl::Status ReadOnlyDb::DropColumnFamily(const ColumnFamily&) {
  return Refusal();
}
absl::Status ReadOnlyDb::CompactRange(const CompactRangeOptions&,
                                      const ColumnFamily&,
                                      std::optional<std::string_view>,
                                      std::optional<std::string_view>) {
  return Refusal();
}

absl::StatusOr<uint64_t> ReadOnlyDb::CreateCheckpoint(
    const CheckpointOptions& options, const std::string& given_path) {
  if (closed()) return ClosedError();
  const std::string path = WithoutTrailingSlashes(given_path);
  LISSOM_RETURN_IF_ERROR(CheckCheckpointPath(*options_.file_system, path));
  std::vector<uint32_t> families;
  for (const ColumnFamily& family : options.families) {
    LISSOM_RETURN_IF_ERROR(UseFamily(family).status());
    families.push_back(family.id());
  }
  LISSOM_RETURN_IF_ERROR(
      WriteReadOnlyCheckpoint({.options = options_,
                               .state = state_,
                               .cancelled = [this] { return closed(); }},
                              std::move(families), path));
  return state_.last_sequence;
}

}  // namespace lissom
