// LogRelay passes a program's own lines to the file LOG of a database. It
// exists before the database, because merge operators already run during the
// open.
//
// Lines are dropped after the database was closed, and if it has no LOG.
// Threads: thread-safe.
#ifndef LISSOM_SRC_ROCKSDB_OPTIONS_LOG_RELAY_H_
#define LISSOM_SRC_ROCKSDB_OPTIONS_LOG_RELAY_H_

#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lissom/logger.h"
#include "util/threads/mutex.h"

namespace lissom::rocksdb_c {

class LogRelay {
 public:
  // Writes the first lines that came during the open. `target` may be null.
  void Connect(const std::shared_ptr<Logger>& target) {
    const MutexLock lock(mu_);
    target_ = target;
    for (const auto& [level, line] : std::exchange(early_lines_, {})) {
      if (target != nullptr) target->Log(level, line);
    }
  }

  void Log(LogLevel level, std::string_view line) {
    constexpr size_t kMaxEarlyLines = 100;
    const MutexLock lock(mu_);
    if (target_.has_value()) {
      if (const auto target = target_->lock()) target->Log(level, line);
    } else if (early_lines_.size() < kMaxEarlyLines) {
      early_lines_.emplace_back(level, line);
    }
  }

 private:
  Mutex mu_;  // Held during I/O, so that the lines keep their order.
  std::optional<std::weak_ptr<Logger>> target_ ABSL_GUARDED_BY(mu_);
  std::vector<std::pair<LogLevel, std::string>> early_lines_
      ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_OPTIONS_LOG_RELAY_H_
