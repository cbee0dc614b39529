#include "db/files/new_log.h"

#include <algorithm>
#include <string>
#include <utility>

#include "db/filename.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

// A log is about as large as its memtable, and smaller if the entries are
// small.
uint64_t ExpectedLogBytes(size_t write_buffer_size) {
  return std::min<uint64_t>(write_buffer_size, uint64_t{64} << 20);
}

}  // namespace

absl::StatusOr<std::unique_ptr<LogWriter>> CreateLog(
    const TableSource& source, VersionSet& versions,
    SequenceNumber last_sequence, size_t write_buffer_size, uint64_t abandoned,
    const LogWriter::IsExact& is_exact) {
  LogHeader header{.kind = LogKind::kWal,
                   .number = versions.NewFileNumber(),
                   .id = versions.NewFileId(),
                   .base_sequence = last_sequence,
                   .abandoned = abandoned};
  FileSystem& files = *source.file_system;
  std::string path;
  std::unique_ptr<LogWriter> log;
  while (log == nullptr) {
    path = WalFileName(source.directory, header.number);
    auto made = LogWriter::Create(
        files, path, header, ExpectedLogBytes(write_buffer_size), is_exact);
    // A user may have begun a log of this name since the open.
    if (absl::IsAlreadyExists(made.status()) &&
        files.GetFileInfo(path).value_or(FileInfo()).type !=
            FileInfo::Type::kAbsent) {
      header.number = versions.NewFileNumber();
      continue;
    }
    LISSOM_ASSIGN_OR_RETURN(log, std::move(made));
  }
  absl::Status status = log->Sync();
  if (status.ok()) status = files.SyncDirectory(source.directory);
  if (status.ok()) return log;
  log.reset();
  // Remove the file, as LogWriter does: repeated attempts must not fill the
  // disk.
  files.RemoveFile(path, LogIoContext(LogKind::kWal)).IgnoreError();
  return status;
}

absl::StatusOr<std::unique_ptr<LogWriter>> CreateLogBeforeManifest(
    const TableSource& source, const LogHeader& header,
    size_t write_buffer_size) {
  LISSOM_ASSIGN_OR_RETURN(
      std::unique_ptr<LogWriter> log,
      LogWriter::Create(*source.file_system,
                        WalFileName(source.directory, header.number), header,
                        0));
  log->ExpectSize(ExpectedLogBytes(write_buffer_size));
  LISSOM_RETURN_IF_ERROR(log->Sync());
  return log;
}

absl::Status RegisterLog(VersionSet& versions, const LogWriter& log,
                         SequenceNumber last_sequence) {
  VersionEdit edit;
  edit.logs_created.push_back(
      {.number = log.header().number, .id = log.header().id});
  versions.RaiseLastSequence(last_sequence);
  return versions.Apply(edit);
}

}  // namespace lissom
