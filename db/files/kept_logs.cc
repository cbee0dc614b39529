#include "db/files/kept_logs.h"

#include <memory>
#include <utility>

#include "absl/status/statusor.h"
#include "db/filename.h"
#include "db/wal/log_reader.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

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

std::vector<LogFile> FindKeptLogs(FileSystem& files,
                                  const std::string& directory,
                                  std::vector<uint64_t> numbers, LogFile next,
                                  uint64_t keep_bytes) {
  std::vector<LogFile> kept;
  uint64_t bytes = 0;
  for (; !numbers.empty() && bytes < keep_bytes; numbers.pop_back()) {
    const std::string path = WalFileName(directory, numbers.back());
    const absl::StatusOr<LogFile> log =
        DescribeLog(files, path, numbers.back());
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
  LogFile oldest;
  const std::function<bool(uint64_t)>* is_too_old = nullptr;
  {
    MutexLock lock(mu_);
    if (logs_.empty()) return 0;
    oldest = logs_.begin()->second;
    if (bytes_ > space || bytes_ - oldest.bytes >= keep_bytes_) {
      logs_.erase(logs_.begin());
      bytes_ -= oldest.bytes;
      return oldest.number;
    }
    if (is_too_old_ == nullptr) return 0;
    is_too_old = &is_too_old_;
  }
  if (!(*is_too_old)(oldest.number)) return 0;
  MutexLock lock(mu_);
  if (logs_.erase(oldest.number) == 0) return 0;  // Another thread was faster.
  bytes_ -= oldest.bytes;
  return oldest.number;
}

void KeptLogs::SetAgeLimit(std::function<bool(uint64_t)> is_too_old) {
  MutexLock lock(mu_);
  is_too_old_ = std::move(is_too_old);
}

void KeptLogs::AppendFrom(uint64_t number, std::vector<LogFile>* logs) const {
  MutexLock lock(mu_);
  for (auto it = logs_.lower_bound(number); it != logs_.end(); ++it) {
    logs->push_back(it->second);
  }
}

}  // namespace lissom
