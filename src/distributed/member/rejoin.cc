#include "src/distributed/member/rejoin.h"

#include <algorithm>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "lissom/db.h"
#include "lissom/file_system.h"
#include "lissom/status.h"
#include "src/distributed/cluster/controller/relocation.h"
#include "src/distributed/cluster/map/map_bytes.h"
#include "src/distributed/cluster/store/database_options.h"
#include "src/distributed/cluster/store/stored_map.h"
#include "util/paths.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

using cluster::Server;
using cluster::ServerNumber;

// --- Names -------------------------------------------------------------------

// Returns the path that symbolic links lead to. It may not exist: after a crash
// the old directory may be renamed, and the new one not created yet.
std::string FollowLinks(FileSystem& files, const std::string& path) {
  constexpr int kMaxLinks = 40;  // The system's limit.
  std::string end = path;
  for (int i = 0; i < kMaxLinks; ++i) {
    std::error_code is_no_link;
    const std::filesystem::path target =
        std::filesystem::read_symlink(end, is_no_link);
    if (is_no_link) break;
    end = WithoutTrailingSlashes(
        (std::filesystem::path(end).parent_path() / target).string());
  }
  // The links were read from the real file system, but `files` may be another
  // one with paths of its own.
  const absl::StatusOr<FileInfo> before = files.GetFileInfo(path);
  const absl::StatusOr<FileInfo> behind = files.GetFileInfo(end);
  const bool is_same =
      before.ok() && behind.ok() && before->type == behind->type;
  return is_same ? end : path;
}

std::string NameOfOld(const std::string& directory, int number) {
  return absl::StrCat(directory, ".old-", number);
}

// Returns the numbers of the directories that earlier starts have renamed, the
// highest first. Some may have been deleted. With a `suffix` it looks for the
// files beside them instead.
absl::StatusOr<std::vector<int>> FindOld(FileSystem& files,
                                         const std::string& directory,
                                         std::string_view suffix = "") {
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                          files.ListDirectory(ParentOf(directory)));
  const std::string begin =
      absl::StrCat(directory.substr(directory.rfind('/') + 1), ".old-");
  std::vector<int> numbers;
  for (const std::string& name : names) {
    int number = 0;
    if (name.starts_with(begin) && name.ends_with(suffix) &&
        absl::SimpleAtoi(name.substr(begin.size(), name.size() - begin.size() -
                                                       suffix.size()),
                         &number)) {
      numbers.push_back(number);
    }
  }
  std::sort(numbers.rbegin(), numbers.rend());
  return numbers;
}

// --- Directories -------------------------------------------------------------

ServerNumber WantedServer(const MemberOptions& options) {
  return static_cast<ServerNumber>(options.rejoin);
}

bool IsOfWantedServer(const cluster::StoredPlace& place,
                      const MemberOptions& options) {
  return place.map != nullptr &&
         cluster::FindDirectory(*place.map, place.directory) ==
             WantedServer(options);
}

// Returns the options with which a new server replaces the one that had the
// directory.
absl::StatusOr<cluster::JoinOptions> JoinInPlaceOf(
    const cluster::Map& map, const MemberOptions& options) {
  const ServerNumber number = WantedServer(options);
  cluster::JoinOptions join = {.server = map.servers[number - 1],
                               .map = cluster::EncodeMap(map)};
  if (options.weight != Server::kUsualWeight) {
    join.server.weight = options.weight;
  }
  join.server.rack = cluster::ChooseDomain(options.rack, join.server.rack);
  join.server.data_center =
      cluster::ChooseDomain(options.data_center, join.server.data_center);
  if (!options.join.empty()) {
    join.through = {options.join};
    return join;
  }
  for (const Server& server : map.servers) {
    if (server.number != number && server.state != Server::State::kGone &&
        server.address != options.advertised()) {
      join.through.push_back(server.address);
    }
  }
  if (!join.through.empty()) return join;
  return absl::FailedPreconditionError(
      "the directory lists no other server of its cluster through which this "
      "one could rejoin: name a server to join");
}

// Handles a new directory. An earlier start may have renamed the old directory
// and stopped before it joined the cluster.
absl::StatusOr<std::optional<Rejoin>> GoOn(FileSystem& files,
                                           const MemberOptions& options,
                                           const std::string& directory,
                                           const std::vector<int>& old) {
  for (const int number : old) {
    const std::string name = NameOfOld(directory, number);
    const auto db = OpenExisting(options, name, DB::OpenReadOnly);
    if (!db.ok() || *db == nullptr) continue;  // It may be half deleted.
    const absl::StatusOr<cluster::StoredPlace> place = cluster::ReadPlace(**db);
    if (!place.ok() || !IsOfWantedServer(*place, options)) continue;
    LISSOM_ASSIGN_OR_RETURN(cluster::JoinOptions join,
                            JoinInPlaceOf(*place->map, options));
    // Releases up to 0.4.0 have renamed it without the mark.
    LISSOM_RETURN_IF_ERROR(MarkPending(files, name));
    return Rejoin{
        .join = std::move(join), .directory = directory, .old_directory = name};
  }
  return absl::FailedPreconditionError(absl::StrCat(
      directory, " is not the directory of a cluster server, so server ",
      options.rejoin,
      " cannot rejoin with it. Is the right disk mounted? To start a new "
      "server there, leave out --rejoin"));
}

absl::Status Rename(FileSystem& files, const std::string& from,
                    const std::string& to, int server) {
  // The mark comes first, because the start after a crash may lack --rejoin.
  absl::Status renamed = MarkPending(files, to);
  if (renamed.ok()) {
    renamed = files.RenameFile(from, to, {.kind = IoContext::Kind::kDirectory});
  }
  if (renamed.ok()) return SyncParent(files, from);
  // A mark without a directory only causes a needless error in the log.
  files.RemoveFile(to + kPendingSuffix, {}).IgnoreError();
  return absl::FailedPreconditionError(absl::StrCat(
      renamed.message(), ". Is ", from,
      " a mount point, or does this program lack permission to write to ",
      ParentOf(from), "? Then move the files in ", from,
      " to another place yourself, use LISSOM REPLACE ", server,
      " at another server, and start this one with --join and without "
      "--rejoin. Eventual writes that only those files have are then not "
      "handed over"));
}

}  // namespace

absl::StatusOr<std::optional<Rejoin>> PutDirectoryAside(
    const MemberOptions& options,
    const std::function<absl::Status(const ReplaceQuestion&)>& ask) {
  const std::shared_ptr<FileSystem> files = options.db.file_system != nullptr
                                                ? options.db.file_system
                                                : FileSystem::Posix();
  const std::string directory =
      FollowLinks(*files, WithoutTrailingSlashes(options.directory));
  LISSOM_ASSIGN_OR_RETURN(const std::vector<int> old,
                          FindOld(*files, directory));
  // The database stays open, and so locked, while the others are asked.
  LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<DB> db,
                          OpenExisting(options, directory, DB::Open));
  cluster::StoredPlace place;
  if (db != nullptr) {
    LISSOM_ASSIGN_OR_RETURN(place, cluster::ReadPlace(*db));
  }
  if (place.map == nullptr || place.map->cluster == 0) {
    return GoOn(*files, options, directory, old);
  }
  if (!IsOfWantedServer(place, options)) return std::nullopt;

  LISSOM_ASSIGN_OR_RETURN(cluster::JoinOptions join,
                          JoinInPlaceOf(*place.map, options));
  const absl::Status answer = ask({.server = WantedServer(options),
                                   .known = *place.map,
                                   .through = join.through,
                                   .tls = options.tls});
  if (!answer.ok()) {
    return absl::Status(
        answer.code(),
        absl::StrCat("server ", options.rejoin,
                     " cannot rejoin as a new server now, so ", directory,
                     " is left unchanged: ", answer.message(),
                     ". To use that directory, leave out --rejoin"));
  }
  db.reset();
  const std::string name = NameOfOld(directory, old.empty() ? 1 : old[0] + 1);
  LISSOM_RETURN_IF_ERROR(Rename(*files, directory, name, options.rejoin));
  return Rejoin{
      .join = std::move(join), .directory = directory, .old_directory = name};
}

absl::Status MarkPending(FileSystem& files, const std::string& path) {
  const auto file = files.Create(path + kPendingSuffix, {});
  if (!absl::IsAlreadyExists(file.status())) {
    LISSOM_RETURN_IF_ERROR(file.ok() ? (*file)->Close() : file.status());
  }
  return SyncParent(files, path);
}

absl::StatusOr<std::vector<std::string>> FindOldWithFile(
    FileSystem& files, const std::string& directory, std::string_view suffix) {
  const std::string target =
      FollowLinks(files, WithoutTrailingSlashes(directory));
  LISSOM_ASSIGN_OR_RETURN(const std::vector<int> numbers,
                          FindOld(files, target, suffix));
  std::vector<std::string> paths;
  paths.reserve(numbers.size());
  for (const int number : numbers) paths.push_back(NameOfOld(target, number));
  return paths;
}

absl::Status SyncParent(FileSystem& files, const std::string& path) {
  return files.SyncDirectory(ParentOf(path));
}

absl::StatusOr<std::unique_ptr<DB>> OpenExisting(const MemberOptions& options,
                                                 const std::string& directory,
                                                 decltype(&DB::Open) open) {
  Options db = cluster::WithClusterDefaults(options.db);
  db.create_if_missing = false;
  db.info_log = nullptr;  // That log belongs to the new directory.
  absl::StatusOr<std::unique_ptr<DB>> opened = open(db, directory);
  const std::optional<ErrorDetail> detail = DetailOf(opened.status());
  if (detail.has_value() && detail->kind == ErrorKind::kNoDatabase) {
    return nullptr;
  }
  return opened;
}

}  // namespace lissom
