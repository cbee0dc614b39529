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

// Lends `use` the backup with this id.
absl::Status WithBackup(const BackupOptions& options, const std::string& path,
                        uint64_t id, FrozenDbUser use) {
  return Guarded([&] {
    const BackupDirectory directory(options.file_system, path);
    absl::StatusOr<BackupContent> content =
        ReadBackup(*options.file_system, directory.BackupPath(id), id);
    if (!content.ok()) return directory.Explain(content.status(), id);
    FrozenDb db = {.source = FrozenDb::Source::kBackup,
                   .file_system = options.file_system,
                   .directory = directory.tables(),
                   .state = std::move(content->state),
                   .may_go_on = [&options] { return CheckNotStopped(options); },
                   .random_seed = SystemSeed(),
                   .backup = FingerprintOf(content->info),
                   .options = std::move(content->options),
                   .rocksdb_options = std::move(content->rocksdb_options)};
    for (const StoredFile& stored : content->files) {
      db.files.push_back({stored.data, directory.TablePath(stored.Name())});
    }
    return directory.Explain(use(db), id);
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
        core->Freeze({}, [&](const FrozenDb& frozen) -> absl::Status {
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
      options_, path_, id, [](const FrozenDb& db) -> absl::Status {
        for (const FrozenDb::File& stored : db.files) {
          LISSOM_ASSIGN_OR_RETURN(const auto file, db.Open(stored));
          LISSOM_RETURN_IF_ERROR(CopyChecked({*file, stored.path, stored.data},
                                             /*copy=*/nullptr, db.may_go_on));
        }
        return absl::OkStatus();
      });
}

absl::Status BackupEngine::RestoreBackup(
    uint64_t id, const std::string& path,
    const std::shared_ptr<FileSystem>& file_system) const {
  return WithBackup(
      options_, path_, id, [&](const FrozenDb& db) -> absl::Status {
        const std::shared_ptr<FileSystem> target =
            file_system == nullptr ? options_.file_system
                                   : WithDescriptorRetries(file_system);
        const std::string to = WithoutTrailingSlashes(path);
        LISSOM_RETURN_IF_ERROR(CheckCheckpointPath(*target, to));
        return WriteCheckpoint(db, target, to);
      });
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
