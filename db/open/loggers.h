// The loggers that a writable open puts before LOG or the logger of the user.
#ifndef LISSOM_DB_OPEN_LOGGERS_H_
#define LISSOM_DB_OPEN_LOGGERS_H_

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "lissom/logger.h"
#include "util/guarded.h"

namespace lissom {

// Keeps the lines of recovery until LOG exists. LOG is created only after the
// recovery has succeeded: an open whose recovery fails leaves no LOG.
class DeferredLog final : public Logger {
 public:
  void Log(LogLevel level, std::string_view line) override {
    lines_.emplace_back(level, line);
  }
  void ReplayTo(Logger& log) {
    for (const auto& [level, line] : lines_) log.Log(level, line);
    lines_.clear();
  }

 private:
  std::vector<std::pair<LogLevel, std::string>> lines_;
};

// Passes lines to the user's logger, and ignores its exceptions.
class QuietLogger final : public Logger {
 public:
  explicit QuietLogger(std::shared_ptr<Logger> base) : base_(std::move(base)) {}
  void Log(LogLevel level, std::string_view line) override {
    Quietly([&] { base_->Log(level, line); });
  }

 private:
  const std::shared_ptr<Logger> base_;
};

}  // namespace lissom

#endif  // LISSOM_DB_OPEN_LOGGERS_H_
