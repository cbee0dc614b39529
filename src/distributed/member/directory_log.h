// DirectoryLog is the LOG in the directory of a database, where the database
// and the cluster layer write together.
//
// The file is created when the first line is logged. That line comes from the
// database, which has locked the directory by then. So a server that cannot
// start does not rename the LOG of a running one.
//
// Threads: thread-safe.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_DIRECTORY_LOG_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_DIRECTORY_LOG_H_

#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "lissom/clock.h"
#include "lissom/file_system.h"
#include "lissom/logger.h"
#include "util/os/info_log.h"
#include "util/threads/mutex.h"

namespace lissom {

class DirectoryLog final : public Logger {
 public:
  DirectoryLog(std::string directory, std::shared_ptr<FileSystem> file_system,
               std::shared_ptr<Clock> clock, const InfoLogLimits& limits = {})
      : directory_(std::move(directory)),
        file_system_(std::move(file_system)),
        clock_(std::move(clock)),
        limits_(limits) {}

  // A line that cannot be written is dropped.
  void Log(LogLevel level, std::string_view line) override;

 private:
  const std::string directory_;
  const std::shared_ptr<FileSystem> file_system_;
  const std::shared_ptr<Clock> clock_;
  const InfoLogLimits limits_;
  Mutex mu_;  // A leaf; held while a line is written.
  std::unique_ptr<InfoLog> file_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_DIRECTORY_LOG_H_
