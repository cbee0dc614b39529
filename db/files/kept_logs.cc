#include "db/files/kept_logs.h"

#include <algorithm>
#include <memory>
#include <optional>

#include "absl/status/statusor.h"
#include "db/filename.h"
#include "db/wal/log_tail.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

absl::StatusOr<LogFile> DescribeLog(FileSystem& files, const std::string& path,
                                    uint64_t number) {
  LISSOM_ASSIGN_OR_RETURN(const FileInfo info, files.GetFileInfo(path));
  // Opening a pipe could block.
  if (info.type != FileInfo::Type::kFile) return absl::DataLossError(path);
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<LogTail> tail,
                          LogTail::Open(files, path, LogKind::kWal, number));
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

std::vector<LogFile> FindKeptLogs(FileSystem& files,
                                  const std::string& directory,
                                  const std::vector<std::string>& names,
                                  uint64_t min_log_number,
                                  uint64_t keep_bytes) {
  std::vector<uint64_t> numbers;
  absl::StatusOr<LogFile> next = LogFile();  // At first the log of this Open.
  for (const std::string& name : names) {
    const std::optional<ParsedFileName> file = ParseFileName(name);
    if (!file.has_value() || file->type != FileType::kWal) continue;
    if (file->number < min_log_number) {
      numbers.push_back(file->number);
    } else {
      next = DescribeLog(files, WalFileName(directory, file->number),
                         file->number);
    }
  }
  std::sort(numbers.begin(), numbers.end());
  std::vector<LogFile> kept;
  uint64_t bytes = 0;
  for (; next.ok() && !numbers.empty() && bytes < keep_bytes;
       numbers.pop_back()) {
    const std::string path = WalFileName(directory, numbers.back());
    const absl::StatusOr<LogFile> log =
        DescribeLog(files, path, numbers.back());
    if (log.ok()) {
      if (HasUnexplainedGap(*log, *next)) break;
      next = log;
      kept.push_back(*log);
      bytes += log->bytes;
    } else if (absl::IsDataLoss(log.status()) && kept.empty()) {
      // A crash has interrupted the creation of the newest log.
      files.RemoveFile(path, LogIoContext(LogKind::kWal)).IgnoreError();
    } else {
      // Its header may say that older logs end with writes that have failed.
      break;
    }
  }
  // If this fails, the next open tries again.
  for (const uint64_t number : numbers) {
    files
        .RemoveFile(WalFileName(directory, number), LogIoContext(LogKind::kWal))
        .IgnoreError();
  }
  return kept;
}

uint64_t KeptLogs::bytes() const {
  if (!is_on()) return 0;
  MutexLock lock(mu_);
  return bytes_;
}

void KeptLogs::Adopt(const std::vector<LogFile>& logs) {
  MutexLock lock(mu_);
  for (const LogFile& log : logs) {
    if (logs_.emplace(log.number, log).second) bytes_ += log.bytes;
  }
}

uint64_t KeptLogs::TakeSurplus(uint64_t space) {
  MutexLock lock(mu_);
  if (logs_.empty()) return 0;
  const LogFile oldest = logs_.begin()->second;
  if (bytes_ <= space && bytes_ - oldest.bytes < keep_bytes_) return 0;
  logs_.erase(logs_.begin());
  bytes_ -= oldest.bytes;
  return oldest.number;
}

void KeptLogs::AppendFrom(uint64_t number, std::vector<LogFile>* logs) const {
  MutexLock lock(mu_);
  for (auto it = logs_.lower_bound(number); it != logs_.end(); ++it) {
    logs->push_back(it->second);
  }
}

}  // namespace lissom
