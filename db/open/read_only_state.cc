#include "db/open/read_only_state.h"

#include <algorithm>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "db/batch/batch_format.h"
#include "db/filename.h"
#include "db/open/beside_writer_files.h"
#include "db/open/data_files.h"
#include "db/open/log_replay.h"
#include "db/open/own_files.h"
#include "db/open/recovery.h"
#include "db/open/table_keeper.h"
#include "db/version/feature.h"
#include "db/version/manifest.h"
#include "db/version/version_builder.h"
#include "lissom/comparator.h"
#include "util/error.h"
#include "util/status_macros.h"
#include "util/strings.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

// Max attempts to read a state if the writer changes the directory meanwhile.
constexpr int kAttempts = 20;

// One attempt to read a state.
class Attempt {
 public:
  explicit Attempt(const ReadOnlyDeps& deps)
      : deps_(deps),
        files_(std::make_shared<BesideWriterFiles>(deps.file_system)) {}

  absl::StatusOr<ReadOnlyState> Run() {
    // The end of a log that is being written looks torn. A writer that starts
    // after this check changes the directory, which causes another attempt.
    if (mode_ != WalRecoveryMode::kPointInTime &&
        files_->MayBeLocked(LockFileName(deps_.directory))) {
      mode_ = WalRecoveryMode::kPointInTime;
    }
    LISSOM_RETURN_IF_ERROR(ReadVersion());
    LISSOM_SYNC_POINT("ReadOnly:ManifestRead");
    state_.keeper =
        std::make_shared<TableKeeper>(deps_.open_tables, deps_.limits);
    LISSOM_RETURN_IF_ERROR(state_.keeper->Keep(Trees(), deps_.threads));
    LISSOM_SYNC_POINT("ReadOnly:TablesOpened");
    LISSOM_RETURN_IF_ERROR(FreezeLogs());
    LISSOM_SYNC_POINT("ReadOnly:LogsFrozen");
    LISSOM_ASSIGN_OR_RETURN(const ManifestState now,
                            ReadManifest(*files_, deps_.directory));
    LISSOM_RETURN_IF_ERROR(CheckFamilies(now));
    LISSOM_RETURN_IF_ERROR(Replay(now));
    files_->Forget();
    state_.files = files_;
    state_.manifest = std::move(manifest_);
    state_.manifest.features |= log_features_;
    state_.manifest.tables = std::vector<VersionEdit::NewTable>();
    return std::move(state_);
  }

  // Instead of Run.
  absl::StatusOr<std::vector<std::string>> Verify() {
    LISSOM_ASSIGN_OR_RETURN(manifest_, ReadManifest(*files_, deps_.directory));
    LISSOM_RETURN_IF_ERROR(FreezeLogs());
    const auto pass = [](std::string_view, SequenceNumber) {
      return absl::OkStatus();
    };
    LISSOM_ASSIGN_OR_RETURN(
        const LogReplayResult replay,
        WithRepairAdvice(ReplayLogs({.file_system = *files_,
                                     .directory = deps_.directory,
                                     .manifest = manifest_,
                                     .present = logs_},
                                    pass)));
    if (replay.records_left_out == 0) {
      return WarningsOfEnds(manifest_, replay, deps_.directory);
    }
    return absl::DataLossError(DescribeTornTail(replay) +
                               "; opening for writing drops what follows");
  }

 private:
  absl::Status ReadVersion() {
    LISSOM_ASSIGN_OR_RETURN(manifest_, ReadManifest(*files_, deps_.directory));
    LISSOM_RETURN_IF_ERROR(
        CheckComparator(manifest_, deps_.order, deps_.directory));
    state_.source = std::make_shared<const TableSource>(TableSource{
        .file_system = files_,
        .directory = deps_.directory,
        .order = deps_.order,
        .cache = deps_.cache,
        .open_tables = std::make_shared<OpenTables>(deps_.limits, deps_.cache),
        .family_caches = deps_.family_caches});
    const ManifestState readable = LeaveOutUnreadable(manifest_);
    LISSOM_ASSIGN_OR_RETURN(
        sources_, SourcesOfFamilies(readable, state_.source, deps_.order_of));
    for (const auto& [family, source] : sources_) {
      if (family != 0) state_.families.push_back({.source = source});
    }
    LISSOM_ASSIGN_OR_RETURN(FamilyVersions versions,
                            VersionsOf(readable, sources_));
    for (ReadOnlyTree* const tree : Trees()) {
      const uint32_t family = tree->source->family;
      tree->merge_operator = MergeOperatorOf(manifest_, family);
      tree->version = std::move(versions[family]);
    }
    return absl::OkStatus();
  }

  ManifestState LeaveOutUnreadable(ManifestState manifest) {
    std::set<uint32_t> ids;
    for (const VersionEdit::Family& family : manifest.families) {
      if (family.id == 0 || deps_.order_of == nullptr) continue;
      absl::Status status = deps_.order_of(family).status();
      if (status.ok()) continue;
      ids.insert(family.id);
      state_.unreadable.push_back({family, std::move(status)});
    }
    std::erase_if(manifest.families,
                  [&](const auto& family) { return ids.contains(family.id); });
    std::erase_if(manifest.tables, [&](const auto& added) {
      return ids.contains(added.table.family);
    });
    return manifest;
  }

  // All column families, the default one first.
  std::vector<ReadOnlyTree*> Trees() {
    std::vector<ReadOnlyTree*> trees = {&state_};
    for (ReadOnlyTree& tree : state_.families) trees.push_back(&tree);
    return trees;
  }

  // Against a strict umask, a file gets its file_mode only after it was
  // created. Until then a log is empty, and no manifest names it.
  bool AwaitsItsMode(uint64_t number) const {
    const auto is_it = [number](const auto& log) {
      return log.number == number;
    };
    if (std::ranges::any_of(manifest_.logs, is_it)) return false;
    const std::string path = WalFileName(deps_.directory, number);
    const absl::StatusOr<FileInfo> info = files_->GetFileInfo(path);
    return info.ok() && info->size == 0 &&
           absl::IsPermissionDenied(files_->OpenForRead(path, {}).status());
  }

  absl::Status FreezeLogs() {
    LISSOM_ASSIGN_OR_RETURN(
        logs_, ListNeededLogs(*files_, deps_.directory, manifest_));
    std::erase_if(logs_, [this](uint64_t log) { return AwaitsItsMode(log); });
    state_.logs.least = manifest_.min_log_number;
    std::reverse(logs_.begin(), logs_.end());
    for (const uint64_t number : logs_) {
      LISSOM_ASSIGN_OR_RETURN(
          const uint64_t written,
          files_->Freeze(WalFileName(deps_.directory, number),
                         {.kind = IoContext::Kind::kWal}));
      ++state_.logs.files;
      state_.logs.bytes += written;
      state_.log_bytes[number] = written;
      LISSOM_SYNC_POINT("ReadOnly:LogFrozen");
    }
    std::reverse(logs_.begin(), logs_.end());
    return absl::OkStatus();
  }

  // kUnavailable: the column families, or their merge operators, have changed
  // since the manifest was read. The frozen logs may have changes that came
  // after that. Together with the old families these would be a state that
  // never existed. Likewise their values may need a new ExpiryJump.
  absl::Status CheckFamilies(const ManifestState& now) const {
    if (now.last_family == manifest_.last_family &&
        now.families == manifest_.families &&
        !HasClockGoneBack(manifest_, now)) {
      return absl::OkStatus();
    }
    const std::string path =
        ManifestFileName(deps_.directory, now.manifest_number);
    return WithDetail(absl::UnavailableError(absl::StrCat(
                          path,
                          ": the writer has changed the column families, or "
                          "its clock has gone back; reopen the database")),
                      {.file = path});
  }

  absl::Status Replay(const ManifestState& now) {
    ReplayMemtables memtables(manifest_, sources_);
    state_.last_sequence = manifest_.flushed_sequence;
    LogPosition position;
    bool has_stopped = false;  // At an ingestion.
    LISSOM_ASSIGN_OR_RETURN(
        const LogReplayResult replay,
        WithRepairAdvice(ReplayLogs(
            {.file_system = *files_,
             .directory = deps_.directory,
             .mode = mode_,
             .manifest = manifest_,
             .present = logs_,
             .position = &position},
            [&](std::string_view batch, SequenceNumber first) -> absl::Status {
              if (!has_stopped && WaitsForTables(manifest_, batch, first)) {
                has_stopped = true;
                state_.position = position;
              }
              if (has_stopped) return absl::OkStatus();
              state_.last_sequence = first + CountInBatch(batch) - 1;
              LISSOM_RETURN_IF_ERROR(
                  memtables.Add(batch, first, &log_features_));
              if (memtables.content_bytes() >= deps_.memtable_bytes) {
                KeepMemtables(memtables);
              }
              return absl::OkStatus();
            })));
    KeepMemtables(memtables);
    if (!has_stopped) state_.position = position;
    state_.is_torn = replay.torn;
    return CheckHasIngestions(now, replay, deps_.directory);
  }

  // Takes over the memtables. Later changes go to new ones.
  void KeepMemtables(ReplayMemtables& memtables) {
    for (ReadOnlyTree* const tree : Trees()) {
      Ref<Memtable> memtable =
          memtables.Take(memtables.families()[tree->source->family]);
      if (!memtable) continue;
      tree->memtables.insert(tree->memtables.begin(), std::move(memtable));
    }
  }

  const ReadOnlyDeps& deps_;
  const std::shared_ptr<BesideWriterFiles> files_;
  WalRecoveryMode mode_ = deps_.recovery_mode;
  ManifestState manifest_;
  FamilySources sources_;
  std::vector<uint64_t> logs_;  // Logs from min_log_number on, sorted.
  Features log_features_ = 0;   // That the changes in them need.
  ReadOnlyState state_;
};

bool MayBeTheWriter(const absl::Status& status) {
  return absl::IsDataLoss(status) || absl::IsUnavailable(status);
}

// Returns what a working writer changes: the names of the files, and the sizes
// of the manifests.
absl::StatusOr<std::string> Traces(FileSystem& files,
                                   const std::string& directory) {
  LISSOM_ASSIGN_OR_RETURN(std::vector<std::string> names,
                          files.ListDirectory(directory));
  std::sort(names.begin(), names.end());
  std::string traces;
  for (const std::string& name : names) {
    absl::StrAppend(&traces, name, "\n");
    const std::optional<ParsedFileName> file = ParseFileName(name);
    if (!file.has_value() || file->type != FileType::kManifest) continue;
    LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files.GetFileInfo(absl::StrCat(
                                                     directory, "/", name)));
    absl::StrAppend(&traces, info.size, "\n");
  }
  return traces;
}

// Returns the result of attempt(), which reads the database in `directory`.
// Calls it again if a writer may have caused its failure.
template <typename Run>
auto ReadBesideWriter(FileSystem& files, const std::string& directory,
                      Run attempt) -> decltype(attempt()) {
  LISSOM_ASSIGN_OR_RETURN(const DirectoryState found,
                          InspectDirectory(files, directory));
  if (found != DirectoryState::kDatabase) {
    return PathError(ErrorKind::kNoDatabase, directory, "no database there");
  }
  LISSOM_RETURN_IF_ERROR(RefuseOtherEngines(files, directory));
  absl::Status failure;
  for (int i = 0; i < kAttempts; ++i) {
    LISSOM_ASSIGN_OR_RETURN(const std::string before, Traces(files, directory));
    auto result = attempt();
    if (result.ok() || !MayBeTheWriter(result.status())) return result;
    LISSOM_ASSIGN_OR_RETURN(const std::string after, Traces(files, directory));
    failure = std::move(result).status();
    // No writer has changed the directory, so the error is real. If a table is
    // gone, that is damage: no writer has just removed it. A checkpoint that is
    // being made changes all the time, but cannot be read before it is
    // finished.
    if (before == after || IsUnfinishedCheckpoint(files, directory)) {
      if (!absl::IsUnavailable(failure)) return failure;
      const std::string file = DetailOf(failure).value_or(ErrorDetail{}).file;
      return GoneFileError(file);
    }
  }
  if (!IsMissingFile(failure)) return failure;
  const std::string file = DetailOf(failure).value_or(ErrorDetail{}).file;
  return WithDetail(
      absl::UnavailableError(absl::StrCat(
          file, ": the writer removes files faster than they can be opened")),
      {.kind = ErrorKind::kMissingFile, .file = file});
}

}  // namespace

absl::StatusOr<ReadOnlyState> LoadReadOnlyState(const ReadOnlyDeps& deps) {
  return ReadBesideWriter(*deps.file_system, deps.directory,
                          [&] { return Attempt(deps).Run(); });
}

absl::StatusOr<std::vector<std::string>> VerifyLogs(
    const std::shared_ptr<FileSystem>& files, const std::string& directory) {
  const ReadOnlyDeps deps = {.file_system = files,
                             .directory = directory,
                             .order = KeyOrder(BytewiseComparator()),
                             .cache = nullptr};
  return ReadBesideWriter(*files, directory,
                          [&] { return Attempt(deps).Verify(); });
}

absl::StatusOr<ManifestState> LoadManifest(
    const std::shared_ptr<FileSystem>& files, const std::string& directory) {
  return ReadBesideWriter(*files, directory, [&] {
    BesideWriterFiles frozen(files);
    return ReadManifest(frozen, directory);
  });
}

}  // namespace lissom
