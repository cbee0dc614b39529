#include "db/files/kept_logs.h"

#include <utility>

namespace lissom {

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
  if (bytes_ <= space && bytes_ - oldest.bytes < keep_bytes_) {
    if (is_too_old_ == nullptr) return 0;
    const auto is_too_old = std::cref(is_too_old_);
    const MutexUnlock unlock(mu_);
    if (!is_too_old(oldest.number)) return 0;
  }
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
