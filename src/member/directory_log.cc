#include "src/member/directory_log.h"

#include "absl/status/statusor.h"
#include "util/os/info_log.h"

namespace lissom {

void DirectoryLog::Log(LogLevel level, std::string_view line) {
  MutexLock lock(mu_);
  if (file_ == nullptr) {
    const std::string path = directory_ + "/LOG";
    absl::StatusOr<std::shared_ptr<Logger>> file =
        OpenInfoLog(file_system_, path, path + ".old", clock_);
    if (!file.ok()) return;
    file_ = *std::move(file);
  }
  file_->Log(level, line);
}

}  // namespace lissom
