#include "src/distributed/cluster/backup/backup_part.h"

#include <cstddef>
#include <locale>
#include <memory>
#include <sstream>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/distributed/cluster/map/backup_pause.h"
#include "src/distributed/cluster/store/stored_map.h"
#include "util/error.h"
#include "util/hash.h"
#include "util/os/empty_directory.h"
#include "util/paths.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::cluster {
namespace {

constexpr char kLabelFile[] = "/BACKUP";
constexpr char kUnfinishedEnd[] = ".unfinished";

absl::StatusOr<bool> PathExists(FileSystem& files, const std::string& path) {
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files.GetFileInfo(path));
  return info.type != FileInfo::Type::kAbsent;
}

// Another server may create the directory at the same time.
absl::Status EnsureDurableDirectory(FileSystem& files,
                                    const std::string& path) {
  absl::Status created = files.CreateDirectory(path);
  if (!created.ok() && !absl::IsAlreadyExists(created)) return created;
  return files.SyncDirectory(ParentOf(WithoutTrailingSlashes(path)));
}

absl::Status WriteLabel(FileSystem& files, const std::string& part,
                        const PartLabel& label) {
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<WritableFile> file,
                          files.Create(part + kLabelFile, {}));
  const std::string text = EncodeLabel(label);
  const std::string_view pieces[] = {text};
  LISSOM_RETURN_IF_ERROR(file->Append(pieces, {}));
  LISSOM_RETURN_IF_ERROR(file->Sync({}));
  LISSOM_RETURN_IF_ERROR(file->Close());
  return files.SyncDirectory(part);
}

absl::Status ExistingBackupError(const std::string& path) {
  return absl::AlreadyExistsError(
      absl::StrCat(path, " exists, and a backup is never overwritten"));
}

std::string PartName(ServerNumber server) {
  return absl::StrCat(ToAbsl(kPartPrefix), server);
}

// A checkpoint has no subdirectories.
absl::Status RemoveUnfinishedPart(FileSystem& files, const std::string& path) {
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files.GetFileInfo(path));
  if (info.type != FileInfo::Type::kDirectory) return absl::OkStatus();
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> names,
                          files.ListDirectory(path));
  for (const std::string& name : names) {
    LISSOM_RETURN_IF_ERROR(files.RemoveFile(absl::StrCat(path, "/", name), {}));
  }
  return files.RemoveDirectory(path);
}

absl::Status WriteUnfinishedPart(DB& db, FileSystem& files,
                                 const std::string& path,
                                 const PartLabel& label) {
  LISSOM_RETURN_IF_ERROR(RemoveUnfinishedPart(files, path));
  LISSOM_RETURN_IF_ERROR(db.CreateCheckpoint({}, path).status());
  LISSOM_ASSIGN_OR_RETURN(const StoredPlace place, ReadPlace(db));
  if (place.map != nullptr && place.map->backup_id == label.id) {
    return WriteLabel(files, path, label);
  }
  // No coordinator is left that could have it discarded.
  LISSOM_RETURN_IF_ERROR(RemoveUnfinishedPart(files, path));
  return absl::AbortedError("the pause ended before the part was written");
}

}  // namespace

std::string EncodeLabel(const PartLabel& label) {
  const std::string text = absl::StrCat(
      "backup ", label.name, "\nid ", label.id, "\ncluster ", label.cluster,
      "\nserver ", label.server, "\nparts ", absl::StrJoin(label.parts, " "));
  return absl::StrCat(text, "\ncomplete ", Hash64(text), "\n");
}

std::optional<PartLabel> DecodeLabel(std::string_view text) {
  std::istringstream words{std::string(text)};
  words.imbue(std::locale::classic());
  PartLabel label;
  std::string word;
  words >> word >> label.name >> word >> label.id >> word >> label.cluster >>
      word >> label.server >> word;
  for (ServerNumber server = 0; words >> server;) label.parts.push_back(server);
  if (EncodeLabel(label) != text) return std::nullopt;
  return label;
}

absl::StatusOr<std::optional<PartLabel>> ReadLabel(FileSystem& files,
                                                   const std::string& path) {
  constexpr size_t kMaxBytes = size_t{64} << 10;
  const std::string whole = WithoutTrailingSlashes(path);
  const std::string name = whole.substr(whole.rfind('/') + 1);  // Or all.
  if (name.starts_with(kPartPrefix) && name.ends_with(kUnfinishedEnd)) {
    return absl::DataLossError(absl::StrCat(
        path,
        " is an incomplete part of a backup: its server did not finish "
        "it"));
  }
  const std::string label_path = path + kLabelFile;
  LISSOM_ASSIGN_OR_RETURN(const bool exists, PathExists(files, label_path));
  if (!exists) return std::optional<PartLabel>();
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RandomAccessFile> file,
                          files.OpenForRead(label_path, {}));
  std::string scratch(kMaxBytes, '\0');
  LISSOM_ASSIGN_OR_RETURN(const std::string_view text,
                          file->Read(0, scratch.size(), scratch.data(), {}));
  std::optional<PartLabel> label = DecodeLabel(text);
  if (label.has_value()) return label;
  return WithDetail(
      absl::DataLossError(
          path + " is a part of a backup, but its BACKUP file is corrupt"),
      {.kind = ErrorKind::kCorruption});
}

// Other errors are left to the database, which has better messages for them.
absl::Status CheckIsNoPart(FileSystem& files, const std::string& path) {
  const absl::StatusOr<std::optional<PartLabel>> label = ReadLabel(files, path);
  if (label.ok() ? !label->has_value() : !absl::IsDataLoss(label.status())) {
    return absl::OkStatus();
  }
  return absl::FailedPreconditionError(absl::StrCat(
      path,
      " is a part of a backup, and a server cannot start from it. Restore all "
      "parts into a new directory (lissomd --restore)"));
}

absl::Status PrepareBackup(FileSystem& files, const std::string& backups,
                           const PartLabel& label) {
  LISSOM_RETURN_IF_ERROR(CheckBackupName(label.name));
  const absl::Status made = EnsureDurableDirectory(files, backups);
  if (!made.ok()) {
    return absl::Status(
        made.code(),
        absl::StrCat(made.message(), ". Name another place with --backup-dir"));
  }
  const std::string path = absl::StrCat(backups, "/", label.name);
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files.GetFileInfo(path));
  if (info.type == FileInfo::Type::kAbsent) return absl::OkStatus();
  if (info.type != FileInfo::Type::kDirectory) return ExistingBackupError(path);
  LISSOM_ASSIGN_OR_RETURN(std::vector<std::string> names,
                          files.ListDirectory(path));
  for (const ServerNumber server : label.parts) {
    std::erase(names, PartName(server) + kUnfinishedEnd);
  }
  std::erase_if(names, IsFileOfSystem);
  return names.empty() ? absl::OkStatus() : ExistingBackupError(path);
}

absl::StatusOr<std::string> WritePart(DB& db, FileSystem& files,
                                      const std::string& backups,
                                      const PartLabel& label) {
  LISSOM_RETURN_IF_ERROR(CheckBackupName(label.name));
  const std::string backup = absl::StrCat(backups, "/", label.name);
  std::string part = absl::StrCat(backup, "/", PartName(label.server));
  LISSOM_RETURN_IF_ERROR(EnsureDurableDirectory(files, backup));
  LISSOM_ASSIGN_OR_RETURN(const bool exists, PathExists(files, part));
  if (exists) {  // The server may have restarted before it could answer.
    LISSOM_ASSIGN_OR_RETURN(const std::optional<PartLabel> found,
                            ReadLabel(files, part));
    if (found != label) return ExistingBackupError(part);
  } else {
    const std::string unfinished = part + kUnfinishedEnd;
    LISSOM_RETURN_IF_ERROR(WriteUnfinishedPart(db, files, unfinished, label));
    LISSOM_RETURN_IF_ERROR(files.RenameFile(
        unfinished, part, {.kind = IoContext::Kind::kDirectory}));
  }
  LISSOM_RETURN_IF_ERROR(files.SyncDirectory(backup));
  return part;
}

// The part loses its name first, so that a crash leaves no damaged one.
absl::Status DiscardPart(FileSystem& files, const std::string& backups,
                         const PartLabel& label) {
  LISSOM_RETURN_IF_ERROR(CheckBackupName(label.name));
  const std::string backup = absl::StrCat(backups, "/", label.name);
  const std::string part = absl::StrCat(backup, "/", PartName(label.server));
  const std::string unfinished = part + kUnfinishedEnd;
  LISSOM_RETURN_IF_ERROR(RemoveUnfinishedPart(files, unfinished));
  LISSOM_ASSIGN_OR_RETURN(const std::optional<PartLabel> found,
                          ReadLabel(files, part));
  if (found.has_value() && found->id == label.id) {
    LISSOM_RETURN_IF_ERROR(files.RenameFile(
        part, unfinished, {.kind = IoContext::Kind::kDirectory}));
    LISSOM_RETURN_IF_ERROR(files.SyncDirectory(backup));
    LISSOM_RETURN_IF_ERROR(RemoveUnfinishedPart(files, unfinished));
  }
  files.RemoveDirectory(backup).IgnoreError();  // Others may share it.
  return absl::OkStatus();
}

}  // namespace lissom::cluster
