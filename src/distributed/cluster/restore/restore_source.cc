#include "src/distributed/cluster/restore/restore_source.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"
#include "lissom/status.h"
#include "src/distributed/cluster/controller/cluster_view.h"
#include "src/distributed/cluster/restore/source_damage.h"
#include "src/distributed/cluster/store/outside_change.h"
#include "src/distributed/cluster/store/stored_map.h"
#include "util/error.h"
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
      source->db->Get(ReadOptions(), ClusterView::kHeartbeatsKey, &stored);
  if (absl::IsNotFound(status)) return absl::OkStatus();
  return status.ok() ? table.Load(stored) : status;
}

// Returns a label with the id 0 for a part whose file BACKUP is damaged.
absl::StatusOr<std::optional<PartLabel>> ReadSourceLabel(
    FileSystem& files, const std::string& path) {
  absl::StatusOr<std::optional<PartLabel>> label = ReadLabel(files, path);
  if (KindOf(label.status()) != ErrorKind::kCorruption) return label;
  return std::optional(PartLabel());
}

// The map of a part names its backup, but not the servers that have a part.
PartLabel LabelOf(const Map& map, ServerNumber server) {
  return {.name = map.backup,
          .id = map.backup_id,
          .cluster = map.cluster,
          .server = server};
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
  if (source->server == 0) {
    return absl::DataLossError("its map does not contain its own server");
  }
  if (!source->label.has_value()) return ReadSourceHeartbeats(source);
  PartLabel& label = *source->label;
  if (label.id == 0) label = LabelOf(*place.map, source->server);
  if (label.id == place.map->backup_id && label.cluster == place.map->cluster &&
      label.server == source->server) {
    return absl::OkStatus();
  }
  return absl::DataLossError("its BACKUP file belongs to another part");
}

absl::Status ReadSource(FileSystem& files, RestoreSource* source) {
  source->sequence = source->db->LatestSequence();
  LISSOM_ASSIGN_OR_RETURN(OutsideTraces traces,
                          FindOutsideTraces(*source->db, files, source->path));
  if (source->label.has_value()) traces.has_other_id = false;  // A checkpoint.
  // The repair of this restore changes the id, too, and the old one is unknown.
  const bool hides_id =
      source->is_repaired && std::exchange(traces.has_other_id, false);
  source->doubt = traces.Describe();
  if (hides_id && source->doubt.empty()) {
    source->doubt =
        "is too corrupt to rule out that it is a checkpoint or was repaired";
  }
  absl::Status status = ReadSourcePlace(source);
  source->has_lost_map =
      (source->is_repaired || traces.was_repaired) &&
      (absl::IsDataLoss(status) || absl::IsInvalidArgument(status));
  return source->has_lost_map ? absl::OkStatus() : status;
}

absl::Status OpenSource(const std::shared_ptr<FileSystem>& files,
                        RestoreSource* source) {
  if (!source->label.has_value()) {
    LISSOM_RETURN_IF_ERROR(CheckServerHasStopped(*files, source->path));
  }
  const auto open = [&]() -> absl::Status {
    LISSOM_ASSIGN_OR_RETURN(
        source->db, DB::OpenReadOnly(OptionsOfSource(files), source->path));
    return ReadSource(*files, source);
  };
  absl::Status status = open();
  // Without a detail the files are intact, but what they say does not fit.
  if (!absl::IsDataLoss(status) || !DetailOf(status).has_value() ||
      source->space == nullptr) {
    return status;
  }
  LISSOM_RETURN_IF_ERROR(RepairSource(source));
  return ReadSource(*files, source);
}

// A part gets the map of another part of its backup. Any other source can no
// longer show how old it is, or which partitions it had.
absl::Status ReplaceLostMaps(std::vector<RestoreSource>& sources) {
  const auto other = std::find_if(
      sources.begin(), sources.end(),
      [](const RestoreSource& each) { return !each.has_lost_map; });
  std::shared_ptr<const Map> map;
  if (other == sources.end()) {
    LISSOM_ASSIGN_OR_RETURN(Map alone, FixedMap({.addresses = {"unknown"}}));
    map = std::make_shared<const Map>(std::move(alone));
  } else {
    map = other->map;
  }
  for (size_t i = 0; i < sources.size(); ++i) {
    RestoreSource& source = sources[i];
    if (!source.has_lost_map) continue;
    source.map = map;
    source.heartbeats.reset();
    const PartLabel label = source.label.value_or(PartLabel());
    const Server* const server = map->Find(label.server);
    if (label.cluster == map->cluster && server != nullptr) {
      source.server = server->number;
      source.directory = server->directory;
      source.has_lost_map = false;
      source.has_borrowed_map = true;
    } else {
      source.server = 0;
      source.directory = label.server != 0 ? label.server : i + 1;
      source.doubt = "has lost its map of the cluster";
    }
  }
  return absl::OkStatus();
}

}  // namespace

// There may be many sources, and each is read only once.
Options OptionsOfSource(std::shared_ptr<FileSystem> files) {
  Options options;
  options.file_system = std::move(files);
  options.block_cache_size = size_t{8} << 20;
  options.max_open_files = 64;
  options.min_blob_size = 0;
  return options;
}

absl::StatusOr<std::vector<RestoreSource>> OpenSources(
    const std::shared_ptr<FileSystem>& files,
    const std::vector<std::string>& paths,
    const std::shared_ptr<RepairSpace>& space) {
  std::vector<RestoreSource> sources;
  for (const std::string& given : paths) {
    for (const std::string& path : PartsOrSelf(*files, given)) {
      RestoreSource& source = sources.emplace_back();
      source.path = path;
      source.space = space;
      LISSOM_ASSIGN_OR_RETURN(source.label, ReadSourceLabel(*files, path));
      const absl::Status status = OpenSource(files, &source);
      if (!status.ok()) return SourceError(path, status);
    }
  }
  LISSOM_RETURN_IF_ERROR(ReplaceLostMaps(sources));
  return sources;
}

absl::Status SourceError(const std::string& path, const absl::Status& error) {
  return absl::Status(error.code(), absl::StrCat(path,
                                                 absl::IsDataLoss(error)
                                                     ? " is corrupt: "
                                                     : " cannot be restored: ",
                                                 error.message()));
}

}  // namespace lissom::cluster
