#include "db/open/beside_writer.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "db/filename.h"
#include "db/open/data_files.h"
#include "db/open/directory_state.h"
#include "db/open/log_replay.h"
#include "db/open/own_files.h"
#include "util/error.h"
#include "util/status_macros.h"
#include "util/threads/sync_point.h"

namespace lissom {
namespace {

// With a strict umask, a file gets its file_mode only after it was created.
// Until then a WAL is empty, and no manifest lists it.
bool AwaitsItsMode(FileSystem& files, const std::string& directory,
                   const ManifestState& manifest, uint64_t number) {
  const auto is_it = [number](const auto& log) { return log.number == number; };
  if (std::ranges::any_of(manifest.logs, is_it)) return false;
  const std::string path = WalFileName(directory, number);
  const absl::StatusOr<FileInfo> info = files.GetFileInfo(path);
  return info.ok() && info->size == 0 &&
         absl::IsPermissionDenied(files.OpenForRead(path, {}).status());
}

}  // namespace

absl::Status CheckHasDatabase(FileSystem& files, const std::string& directory) {
  LISSOM_ASSIGN_OR_RETURN(const DirectoryState found,
                          InspectDirectory(files, directory));
  if (found != DirectoryState::kDatabase) {
    return PathError(ErrorKind::kNoDatabase, directory, "no database there");
  }
  return RefuseOtherEngines(files, directory);
}

absl::Status RetryBesideWriter(absl::FunctionRef<absl::Status()> attempt) {
  constexpr size_t kAttempts = 20;
  std::vector<absl::Status> failures;
  while (true) {
    absl::Status status = attempt();
    if (!absl::IsDataLoss(status) && !absl::IsUnavailable(status) &&
        !absl::IsFailedPrecondition(status)) {
      return status;
    }
    const std::string file = DetailOf(status).value_or(ErrorDetail{}).file;
    const bool is_missing = IsMissingFile(status);
    if (std::ranges::count(failures, status) > 0) {
      // BesideWriterFiles assumes that the writer has removed a missing table.
      return is_missing && absl::IsUnavailable(status) ? GoneFileError(file)
                                                       : status;
    }
    failures.push_back(status);
    if (failures.size() < kAttempts) continue;
    return WithDetail(
        absl::UnavailableError(absl::StrCat(
            file, ": the writer changes the files faster than they can be ",
            "read; try again")),
        {.kind = is_missing ? ErrorKind::kMissingFile : ErrorKind::kOther,
         .file = file});
  }
}

absl::StatusOr<std::vector<uint64_t>> FreezeNeededLogs(
    BesideWriterFiles& files, const std::string& directory,
    const ManifestState& manifest, std::map<uint64_t, uint64_t>& bytes) {
  LISSOM_ASSIGN_OR_RETURN(std::vector<uint64_t> logs,
                          ListNeededLogs(files, directory, manifest));
  std::erase_if(logs, [&](uint64_t number) {
    return AwaitsItsMode(files, directory, manifest, number);
  });
  for (size_t i = logs.size(); i-- > 0;) {
    LISSOM_ASSIGN_OR_RETURN(bytes[logs[i]],
                            files.Freeze(WalFileName(directory, logs[i]),
                                         {.kind = IoContext::Kind::kWal}));
    LISSOM_SYNC_POINT("ReadOnly:LogFrozen");
  }
  return logs;
}

absl::StatusOr<ManifestState> LoadManifest(
    const std::shared_ptr<FileSystem>& files, const std::string& directory) {
  ManifestState manifest;
  LISSOM_RETURN_IF_ERROR(RetryBesideWriter([&]() -> absl::Status {
    BesideWriterFiles frozen(files);
    LISSOM_ASSIGN_OR_RETURN(manifest, ReadManifest(frozen, directory));
    return absl::OkStatus();
  }));
  return manifest;
}

absl::StatusOr<std::vector<std::string>> VerifyLogs(
    const std::shared_ptr<FileSystem>& files, const std::string& directory) {
  LISSOM_RETURN_IF_ERROR(CheckHasDatabase(*files, directory));
  std::vector<std::string> warnings;
  LISSOM_RETURN_IF_ERROR(RetryBesideWriter([&]() -> absl::Status {
    BesideWriterFiles frozen(files);
    LISSOM_ASSIGN_OR_RETURN(const ManifestState manifest,
                            ReadManifest(frozen, directory));
    std::map<uint64_t, uint64_t> bytes;
    LISSOM_ASSIGN_OR_RETURN(
        const auto logs, FreezeNeededLogs(frozen, directory, manifest, bytes));
    const auto pass = [](std::string_view, SequenceNumber) {
      return absl::OkStatus();
    };
    LISSOM_ASSIGN_OR_RETURN(const LogReplayResult replay,
                            WithRepairAdvice(ReplayLogs({.file_system = frozen,
                                                         .directory = directory,
                                                         .manifest = manifest,
                                                         .present = logs},
                                                        pass)));
    warnings = WarningsOfEnds(manifest, replay, directory);
    if (replay.records_left_out == 0) return absl::OkStatus();
    return absl::DataLossError(DescribeTornTail(replay) +
                               "; opening for writing drops what follows");
  }));
  return warnings;
}

}  // namespace lissom
