#include "src/cluster/restore/restore_source.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"
#include "lissom/status.h"
#include "src/cluster/node/standing.h"
#include "src/cluster/store/stored_map.h"
#include "util/status_macros.h"

namespace lissom::cluster {
namespace {

// Errors are left to the database, which has better messages for them.
std::vector<std::string> PartsOrSelf(FileSystem& files,
                                     const std::string& path) {
  std::vector<std::string> parts;
  const absl::StatusOr<std::vector<std::string>> names =
      files.ListDirectory(path);
  if (!names.ok()) return {path};
  for (const std::string& name : *names) {
    if (name == "CURRENT") return {path};
    if (name.starts_with(kPartPrefix)) {
      parts.push_back(absl::StrCat(path, "/", name));
    }
  }
  if (parts.empty()) return {path};
  std::sort(parts.begin(), parts.end());
  return parts;
}

// The restores of other servers may hold the lock for a moment, too. A file
// that cannot be locked at all is on a read-only disk, where no server runs.
absl::Status CheckServerHasStopped(FileSystem& files, const std::string& path) {
  constexpr int kAttempts = 1000;
  const std::string lock = path + "/LOCK";
  const absl::StatusOr<FileInfo> info = files.GetFileInfo(lock);
  if (!info.ok() || info->type != FileInfo::Type::kFile)
    return absl::OkStatus();
  for (int i = 0; i < kAttempts; ++i) {
    const std::optional<ErrorDetail> detail =
        DetailOf(files.LockFile(lock).status());
    if (!detail.has_value() || detail->kind != ErrorKind::kLocked) {
      return absl::OkStatus();
    }
  }
  return absl::FailedPreconditionError(
      "a server is running in it. Stop that server first");
}

absl::Status ReadSourceHeartbeats(RestoreSource* source) {
  HeartbeatTable& table = source->heartbeats.emplace(
      source->server, *source->map, absl::ZeroDuration());
  std::string stored;
  const absl::Status status =
      source->db->Get(ReadOptions(), Standing::kHeartbeatsKey, &stored);
  if (absl::IsNotFound(status)) return absl::OkStatus();
  return status.ok() ? table.Load(stored) : status;
}

absl::Status ReadSourcePlace(RestoreSource* source) {
  LISSOM_ASSIGN_OR_RETURN(const StoredPlace place, ReadPlace(*source->db));
  if (place.map == nullptr || place.map->cluster == 0) {
    return absl::InvalidArgumentError(
        "it is neither a part of a backup nor the directory of a server of a "
        "cluster");
  }
  source->map = place.map;
  source->directory = place.directory;
  source->server = FindDirectory(*place.map, place.directory);
  source->has_failed = !place.failure.ok();
  source->sequence = source->db->LatestSequence();
  if (source->server == 0) {
    return absl::DataLossError("its map does not have its own server");
  }
  if (!source->label.has_value()) return ReadSourceHeartbeats(source);
  const PartLabel& label = *source->label;
  if (label.id == place.map->backup_id && label.cluster == place.map->cluster &&
      label.server == source->server) {
    return absl::OkStatus();
  }
  return absl::DataLossError("its file BACKUP belongs to another part");
}

absl::Status OpenSource(const std::shared_ptr<FileSystem>& files,
                        RestoreSource* source) {
  if (!source->label.has_value()) {
    LISSOM_RETURN_IF_ERROR(CheckServerHasStopped(*files, source->path));
  }
  Options options;  // There may be many sources, and each is read only once.
  options.file_system = files;
  options.block_cache_size = size_t{8} << 20;
  options.max_open_files = 64;
  LISSOM_ASSIGN_OR_RETURN(source->db, DB::OpenReadOnly(options, source->path));
  return ReadSourcePlace(source);
}

}  // namespace

absl::StatusOr<std::vector<RestoreSource>> OpenSources(
    const std::shared_ptr<FileSystem>& files,
    const std::vector<std::string>& paths) {
  std::vector<RestoreSource> sources;
  for (const std::string& given : paths) {
    for (const std::string& path : PartsOrSelf(*files, given)) {
      RestoreSource& source = sources.emplace_back();
      source.path = path;
      LISSOM_ASSIGN_OR_RETURN(source.label, ReadLabel(*files, path));
      const absl::Status status = OpenSource(files, &source);
      if (!status.ok()) return SourceError(path, status);
    }
  }
  return sources;
}

absl::Status SourceError(const std::string& path, const absl::Status& error) {
  return absl::Status(error.code(), absl::StrCat(path,
                                                 absl::IsDataLoss(error)
                                                     ? " is damaged: "
                                                     : " cannot be restored: ",
                                                 error.message()));
}

}  // namespace lissom::cluster
