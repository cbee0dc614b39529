#include "src/distributed/net/sockets/refusal_log.h"

#include "util/strings.h"

namespace lissom::net {

void RefusalLog::Tell(uint32_t server, const std::string& line) {
  const absl::Duration now = clock_.Monotonic();
  if (now - hour_ >= absl::Hours(1)) {
    told_.clear();
    lines_ = 0;
    hour_ = now;
  }
  if (lines_ == kMaxLines || !told_.emplace(server, line).second) return;
  log_.Log(LogLevel::kWarning, PrintableText(line));
  if (++lines_ < kMaxLines) return;
  log_.Log(LogLevel::kWarning,
           "further connection problems are not logged for an hour");
}

void RefusalLog::Forget(uint32_t server) {
  std::erase_if(told_, [&](const auto& line) { return line.first == server; });
}

}  // namespace lissom::net
