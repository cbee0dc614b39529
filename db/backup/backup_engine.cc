// The class BackupEngine of lissom/backup.h. It turns exceptions into statuses.
#include <utility>

#include "db/backup/backup_directory.h"
#include "db/backup/backup_file.h"
#include "db/backup/backup_writer.h"
#include "db/backup/checked_copy.h"
#include "db/backup/checkpoint.h"
#include "db/backup/frozen_db.h"
#include "db/backup/stored_file_index.h"
#include "db/core/db_core.h"
#include "db/data_files/file_origin.h"
#include "db/open/paths.h"
#include "lissom/backup.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/os/descriptor_retries.h"
#include "util/os/posix_file_system.h"
#include "util/random.h"
#include "util/status_macros.h"
#include "util/threads/fork.h"

namespace lissom {
namespace {

// Verifies the files of a backup, and copies them into the directory `path` of
// `target`. Null: it only verifies.
absl::Status ReadStoredTables(const BackupDirectory& directory,
                              const BackupOptions& options,
                              const BackupContent& content, FileSystem* target,
                              const std::string& path) {
  for (const StoredFile& its : content.files) {
    const std::string stored = directory.TablePath(its.Name());
    LISSOM_ASSIGN_OR_RETURN(
        const std::unique_ptr<RandomAccessFile> file,
        directory.files()->OpenForRead(stored, kCheckpointIo));
    std::unique_ptr<WritableFile> copy;
    if (target != nullptr) {
      LISSOM_ASSIGN_OR_RETURN(
          copy, target->Create(its.data.PathIn(path), kCheckpointIo));
    }
    LISSOM_RETURN_IF_ERROR(CopyChecked(
        {.file = *file, .path = stored, .table = its.data}, copy.get(),
        [&options] { return CheckNotStopped(options); }));
  }
  return absl::OkStatus();
}

// Calls `use` with the content of a backup.
absl::Status WithBackup(const BackupOptions& options, const std::string& path,
                        uint64_t id,
                        absl::FunctionRef<absl::Status(const BackupDirectory&,
                                                       const BackupContent&)>
                            use) {
  return Guarded([&] {
    const BackupDirectory directory(options.file_system, path);
    const absl::StatusOr<BackupContent> content =
        ReadBackup(*options.file_system, directory.BackupPath(id), id);
    return directory.Explain(
        content.ok() ? use(directory, *content) : content.status(), id);
  });
}

}  // namespace

BackupEngine::BackupEngine(BackupOptions options, std::string path)
    : options_(std::move(options)),
      path_(std::move(path)),
      index_(std::make_shared<KeptFileIndex>()) {}

absl::StatusOr<std::unique_ptr<BackupEngine>> BackupEngine::Open(
    const BackupOptions& options, const std::string& path) {
  return Guarded([&]() -> absl::StatusOr<std::unique_ptr<BackupEngine>> {
    BackupOptions all = options;
    if (!IsFileMode(all.file_mode)) {
      return absl::InvalidArgumentError(std::string("file_mode must be ") +
                                        kFileModeRule);
    }
    all.file_system = WithDescriptorRetries(FileSystemFor(all));
    if (all.clock == nullptr) all.clock = Clock::System();
    const BackupDirectory directory(all.file_system,
                                    WithoutTrailingSlashes(path));
    LISSOM_RETURN_IF_ERROR(directory.Enter(all.create_if_missing));
    return std::unique_ptr<BackupEngine>(
        new BackupEngine(std::move(all), directory.path()));
  });
}

absl::StatusOr<BackupInfo> BackupEngine::CreateBackup(DB& db) {
  return Guarded([&]() -> absl::StatusOr<BackupInfo> {
    const std::shared_ptr<DbCore> core = DbAccess::CoreOf(db);
    if (core->inherited()) return InheritedError();
    LISSOM_ASSIGN_OR_RETURN(
        const BackupDirectory directory,
        BackupDirectory(options_.file_system, path_).Lock());
    BackupInfo info;
    LISSOM_RETURN_IF_ERROR(
        core->Freeze([&](const FrozenDb& frozen) -> absl::Status {
          LISSOM_ASSIGN_OR_RETURN(info,
                                  WriteBackup(directory, options_, frozen));
          return absl::OkStatus();
        }));
    return info;
  });
}

absl::StatusOr<std::vector<BackupInfo>> BackupEngine::ListBackups() const {
  return Guarded(
      [this] { return BackupDirectory(options_.file_system, path_).List(); });
}

absl::StatusOr<uint64_t> BackupEngine::NewestBackup() const {
  return Guarded(
      [this] { return BackupDirectory(options_.file_system, path_).Newest(); });
}

absl::Status BackupEngine::VerifyBackup(uint64_t id) const {
  return WithBackup(
      options_, path_, id,
      [this](const BackupDirectory& directory, const BackupContent& content) {
        return ReadStoredTables(directory, options_, content, nullptr, "");
      });
}

absl::Status BackupEngine::RestoreBackup(
    uint64_t id, const std::string& path,
    const std::shared_ptr<FileSystem>& file_system) const {
  const auto restore = [&](const BackupDirectory& directory,
                           const BackupContent& content) -> absl::Status {
    const std::shared_ptr<FileSystem> target =
        file_system == nullptr ? options_.file_system
                               : WithDescriptorRetries(file_system);
    const std::string to = WithoutTrailingSlashes(path);
    LISSOM_RETURN_IF_ERROR(CheckCheckpointPath(*target, to));
    ManifestState without_tables = content.state;
    without_tables.tables.clear();
    const FileId random = Random(SystemSeed()).NextFileId();
    return WriteCheckpoint({.files = target,
                            .source = path_,
                            .id = NewIdFor(content.state.database_id, random),
                            .cancelled = [] { return false; },
                            .add_tables =
                                [&](const std::shared_ptr<FileSystem>& files,
                                    ManifestState& state) {
                                  state.tables = content.state.tables;
                                  return ReadStoredTables(directory, options_,
                                                          content, files.get(),
                                                          to);
                                },
                            .options = content.options,
                            .rocksdb_options = content.rocksdb_options},
                           std::move(without_tables), to);
  };
  return WithBackup(options_, path_, id, restore);
}

absl::Status BackupEngine::DeleteBackup(uint64_t id) {
  return Guarded([&]() -> absl::Status {
    LISSOM_ASSIGN_OR_RETURN(
        const BackupDirectory directory,
        BackupDirectory(options_.file_system, path_).Lock());
    // An exception destroys the index.
    std::unique_ptr<StoredFileIndex> index = index_->Exchange(nullptr);
    if (index == nullptr) index = std::make_unique<StoredFileIndex>();
    absl::Status status = directory.Delete(id, *index);
    index_->Exchange(std::move(index));
    return status;
  });
}

absl::Status BackupEngine::PurgeOldBackups(size_t keep) {
  return Guarded([&]() -> absl::Status {
    LISSOM_ASSIGN_OR_RETURN(
        const BackupDirectory directory,
        BackupDirectory(options_.file_system, path_).Lock());
    return directory.Purge(keep,
                           [this](uint64_t id) { return VerifyBackup(id); });
  });
}

}  // namespace lissom
