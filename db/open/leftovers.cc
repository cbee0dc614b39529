#include "db/open/leftovers.h"

#include <algorithm>
#include <memory>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "db/data_files/ingest_mark.h"
#include "db/filename.h"
#include "db/open/directory_state.h"
#include "db/open/own_files.h"
#include "db/version/manifest.h"
#include "db/wal/log_reader.h"
#include "util/error.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// Open writes a new manifest, which replaces the old one and its WALs.
bool IsLeftover(const FoundFile& file) {
  return !file.is_needed || file.type == FileType::kWal ||
         file.type == FileType::kManifest || file.type == FileType::kSyncedEdit;
}

// `marked` is sorted. After an error the next open tries again. Until then, the
// worst outcome is that a crash leaves an obsolete table behind.
void AddMissingMarks(FileSystem& files, const std::string& directory,
                     const ManifestState& manifest,
                     const std::vector<uint64_t>& marked) {
  bool has_added = false;
  for (const auto& [level, table] : manifest.tables) {
    if (table.global_sequence == 0 ||
        std::ranges::binary_search(marked, table.number)) {
      continue;
    }
    has_added |= MarkAsIngested(files, directory, table.number).ok();
  }
  if (has_added) files.SyncDirectory(directory).IgnoreError();
}

absl::StatusOr<LogFile> DescribeLog(FileSystem& files, const std::string& path,
                                    uint64_t number) {
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files.GetFileInfo(path));
  // Opening a pipe could block.
  if (info.type != FileInfo::Type::kFile) return absl::DataLossError(path);
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<LogReader> tail,
                          LogReader::Open(files, path, LogKind::kWal, number));
  LogFile log = LogFile::Of(tail->header());
  log.bytes = info.size;
  return log;
}

// A recovery that leaves out records skips many sequences, and the header of
// its log calls them abandoned. If that Open has ended before it made the log,
// only the gap remains, and nothing says which older records count.
bool HasUnexplainedGap(const LogFile& log, const LogFile& next) {
  return next.base - next.abandoned > log.base + kLostRecordsGap / 2;
}

}  // namespace

absl::Status ClearUnfinishedCreation(FileSystem& files,
                                     const std::string& directory,
                                     RecoveredState& state) {
  state.files.ReserveNumbers(state.manifest);
  state.manifest.next_file_number = kFirstManifestNumber;
  for (const FoundFile& file : std::exchange(state.files.own, {})) {
    if (!IsLeftover(file)) continue;
    LISSOM_RETURN_IF_ERROR(file.unread);
    LISSOM_RETURN_IF_ERROR(
        files.RemoveFile(absl::StrCat(directory, "/", file.name), IoContext{}));
  }
  return absl::OkStatus();
}

absl::Status RemoveLogsOfUnfinishedResumes(FileSystem& files,
                                           const std::string& directory,
                                           uint64_t keep_wal_bytes,
                                           RecoveredState& state) {
  if (keep_wal_bytes == 0) return absl::OkStatus();
  const ManifestState& manifest = state.manifest;
  std::vector<FoundFile>& own = state.files.own;
  for (auto file = own.end(); file != own.begin();) {
    --file;
    if (file->type != FileType::kWal || !file->is_needed) continue;
    const std::string path = WalFileName(directory, file->number);
    const absl::StatusOr<std::unique_ptr<LogReader>> log =
        LogReader::Open(files, path, LogKind::kWal, file->number);
    if (absl::IsDataLoss(log.status())) continue;  // It has no header.
    LISSOM_RETURN_IF_ERROR(log.status());
    // The edit that names such a log says that its base is flushed.
    const LogHeader& header = (*log)->header();
    if (header.abandoned == 0 ||
        header.base_sequence <= manifest.flushed_sequence) {
      continue;
    }
    LogRecord record;
    LISSOM_ASSIGN_OR_RETURN(const bool has_record, (*log)->Peek(&record));
    if (has_record || (*log)->has_rest()) continue;
    LISSOM_RETURN_IF_ERROR(files.RemoveFile(path, LogIoContext(LogKind::kWal)));
    LISSOM_RETURN_IF_ERROR(files.SyncDirectory(directory));
    file = own.erase(file);
  }
  return absl::OkStatus();
}

std::vector<LogFile> KeptLogsAmong(FileSystem& files,
                                   const std::string& directory,
                                   uint64_t keep_wal_bytes,
                                   const FoundFiles& found,
                                   const LogWriter& own_log) {
  std::vector<uint64_t> logs;
  for (const FoundFile& file : found.own) {
    if (file.type == FileType::kWal) logs.push_back(file.number);
  }
  // These may be kept logs with a damaged header, which end the chain.
  for (const FoundFile& file : found.foreign) {
    if (file.type == FileType::kWal && file.number < found.next_number)
      logs.push_back(file.number);
  }
  std::sort(logs.begin(), logs.end());
  LogFile next = LogFile::Of(own_log.header());
  std::vector<LogFile> kept;
  uint64_t bytes = 0;
  for (; !logs.empty() && bytes < keep_wal_bytes; logs.pop_back()) {
    const std::string path = WalFileName(directory, logs.back());
    const absl::StatusOr<LogFile> log = DescribeLog(files, path, logs.back());
    if (log.ok()) {
      if (HasUnexplainedGap(*log, next)) break;
      next = *log;
      kept.push_back(*log);
      bytes += log->bytes;
    } else if (!absl::IsDataLoss(log.status()) || !kept.empty()) {
      // Its header may say that older logs end with writes that have failed.
      // Only the newest log may lack one, if a crash interrupted its creation.
      break;
    }
  }
  return kept;
}

std::vector<std::string> RemoveObsolete(FileSystem& files,
                                        const std::string& directory,
                                        const RecoveredState& state,
                                        const std::vector<LogFile>& kept_logs,
                                        Logger& log) {
  if (!state.files.foreign.empty()) {
    log.Log(LogLevel::kWarning, state.files.DescribeForeign());
  }
  std::set<uint64_t> kept;
  for (const LogFile& file : kept_logs) kept.insert(file.number);
  std::vector<uint64_t> marked;
  std::vector<uint64_t> obsolete_marks;
  std::vector<std::string> unremoved;
  for (const FoundFile& file : state.files.own) {
    if (file.type == FileType::kIngestMark) {
      (file.is_needed ? marked : obsolete_marks).push_back(file.number);
      continue;
    }
    if (!IsLeftover(file)) continue;
    if (file.type == FileType::kWal && kept.contains(file.number)) continue;
    if (!file.unread.ok()) {
      log.Log(LogLevel::kWarning,
              absl::StrCat("keeping a file that cannot be read: ",
                           PlainText(file.unread)));
      continue;
    }
    if (file.evidence != FileEvidence::kProof) {
      log.Log(LogLevel::kInfo, "removing the leftover file " + file.name);
    }
    std::string path = absl::StrCat(directory, "/", file.name);
    const absl::Status removed = files.RemoveFile(path, IoContext{});
    if (removed.ok() || IsMissingFile(removed)) continue;
    log.Log(LogLevel::kWarning, absl::StrCat("could not remove ", file.name));
    unremoved.push_back(std::move(path));
  }
  AddMissingMarks(files, directory, state.manifest, marked);
  UnmarkRemovedTables(files, directory, obsolete_marks);
  return unremoved;
}

}  // namespace lissom
