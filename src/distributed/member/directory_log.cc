#include "src/distributed/member/directory_log.h"

namespace lissom {

void DirectoryLog::Log(LogLevel level, std::string_view line) {
  MutexLock lock(mu_);
  if (file_ == nullptr) {
    // Later files belong into this directory, even if the path leads elsewhere.
    const auto opened = file_system_->OpenDirectory(directory_);
    if (!opened.ok()) return;
    auto file =
        std::make_unique<InfoLog>(*opened == nullptr ? file_system_ : *opened,
                                  directory_ + "/LOG", clock_, limits_);
    if (!file->Open().ok()) return;
    file_ = std::move(file);
  }
  file_->Log(level, line);
  // Only warnings come before the line which says that the database is open.
  if (level == LogLevel::kInfo) file_->EndOpening();
}

}  // namespace lissom
