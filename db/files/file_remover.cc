#include "db/files/file_remover.h"

#include <memory>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "db/data_files/blob_format.h"
#include "db/data_files/ingest_mark.h"
#include "db/filename.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/threads/sync_point.h"

namespace lissom {

bool FileRemover::RemoveTables() {
  bool any = RetryRemovals();
  std::vector<std::shared_ptr<const TableSource>> sources;
  const std::vector<uint64_t> tables =
      deps_.versions.TakeObsoleteTables(&sources);
  for (size_t i = 0; i < tables.size(); ++i) {
    LISSOM_SYNC_POINT("FileRemover:BeforeTable");
    // Only this list still has the files. So an exception, for example because
    // memory runs out, must not end the loop.
    Quietly([&] {
      TableEvent event{
          .number = tables[i],
          .path = TableFileName(deps_.source.directory, tables[i]),
          .family = sources[i] == nullptr ? "" : FamilyNameOf(*sources[i])};
      event.status = Remove(event.path, IoContext::Kind::kTable);
      deps_.events.Post(EventKind::kTableDeleted, std::move(event));
    });
  }
  UnmarkRemovedTables(*deps_.source.file_system, deps_.source.directory,
                      tables);
  for (const bool automatic : {false, true}) {
    for (const uint64_t number :
         deps_.versions.TakeObsoleteBlobFiles(automatic)) {
      RemoveUnneeded(BlobNameFunction(automatic), number);
      any = true;
    }
  }
  return any || !tables.empty();
}

void FileRemover::RemoveLogsAndManifests() {
  if (!IsHeld()) RemoveLogs();
  for (const uint64_t number : deps_.versions.TakeObsoleteManifests()) {
    RemoveUnneeded(ManifestFileName, number);
  }
}

void FileRemover::RemoveLogs() {
  const uint64_t needed = deps_.versions.min_log_number();
  if (deps_.logs.kept().is_on()) {
    deps_.logs.KeepBelow(needed);
    TrimKeptLogs(deps_.space_for_logs(deps_.logs.kept().bytes()));
  } else {
    for (const uint64_t number : deps_.logs.TakeBelow(needed)) {
      RemoveUnneeded(WalFileName, number);
    }
  }
}

bool FileRemover::TrimKeptLogs(uint64_t space) {
  bool any = false;
  while (const uint64_t number = deps_.logs.kept().TakeSurplus(space)) {
    RemoveUnneeded(WalFileName, number);
    any = true;
  }
  return any;
}

void FileRemover::RemoveUnneeded(NameOfFile& name, uint64_t number) {
  Quietly([&] {
    const std::string path = name(deps_.source.directory, number);
    const absl::Status status = Remove(path, IoContext::Kind::kOther);
    if (status.ok()) return;
    deps_.log.Log(LogLevel::kWarning, absl::StrCat("could not remove ", path,
                                                   ": ", PlainText(status)));
  });
  if (&name != &TableFileName) return;
  UnmarkRemovedTables(*deps_.source.file_system, deps_.source.directory,
                      {&number, 1});
}

absl::Status FileRemover::Remove(const std::string& path,
                                 IoContext::Kind kind) {
  absl::Status status = TryRemove(path, kind);
  if (status.ok()) return status;
  NoteUnremoved(path);
  deps_.on_error(status);
  return status;
}

// An exception of the file system becomes an error, so that the files after
// this one are removed.
absl::Status FileRemover::TryRemove(const std::string& path,
                                    IoContext::Kind kind) {
  FileSystem& files = *deps_.source.file_system;
  absl::Status status = Guarded([&] {
    return files.RemoveFile(
        path, {.kind = kind, .priority = IoContext::Priority::kCompaction});
  });
  if (status.ok()) return status;
  MutexLock lock(mu_);
  last_error_ = CopyForThread(status);
  return status;
}

// --- Files that could not be removed ----------------------------------------

void FileRemover::NoteUnremoved(const std::string& path) {
  const absl::StatusOr<FileInfo> info =
      Guarded([&] { return deps_.source.file_system->GetFileInfo(path); });
  // The file may be gone in spite of the error.
  if (info.ok() && info->type == FileInfo::Type::kAbsent) return;
  const uint64_t bytes = info.ok() ? info->size : 0;
  MutexLock lock(mu_);
  unremoved_.push_back({path, bytes});
  unremoved_bytes_ += bytes;
}

// Ends with the first file that still cannot be removed, because the others
// probably have the same problem. The next call begins with the others.
bool FileRemover::RetryRemovals() {
  MutexLock retrying(retry_mu_);
  bool any = false;
  MutexLock lock(mu_);
  while (!unremoved_.empty()) {
    Unremoved file = std::move(unremoved_.front());
    unremoved_.pop_front();
    absl::Status status;
    {
      const MutexUnlock unlock(mu_);
      status = TryRemove(file.path, IoContext::Kind::kOther);
    }
    if (!status.ok() && !IsMissingFile(status)) {
      unremoved_.push_back(std::move(file));
      break;
    }
    unremoved_bytes_ -= file.bytes;
    any = true;
  }
  return any;
}

uint64_t FileRemover::unremoved_bytes() const {
  MutexLock lock(mu_);
  return unremoved_bytes_;
}

absl::Status FileRemover::last_error() const {
  MutexLock lock(mu_);
  return CopyForThread(last_error_);
}

absl::Status FileRemover::CheckAllRemoved() {
  MutexLock retrying(retry_mu_);
  MutexLock lock(mu_);
  return unremoved_.empty() ? absl::OkStatus() : CopyForThread(last_error_);
}

}  // namespace lissom
