// InfoLog is the Logger that writes the file LOG, for operators.
//
// Lines look like "2026-11-21T03:30:43.123456Z W message", in UTC. Bytes of a
// message that are not printable ASCII are written as \xNN, so that one event
// is one line. A message is cut off after 4096 bytes.
//
// When a new file begins, the earlier ones move on, as far as they are kept:
//
//   LOG --> LOG.old --> LOG.lissom-000002 --> LOG.lissom-000003 ...
//
// Logging never makes the database fail. A line is dropped if it cannot be
// written, or if it needs a new file that cannot be made. The next line tries
// again.
//
// Threads: thread-safe.
#ifndef LISSOM_UTIL_OS_INFO_LOG_H_
#define LISSOM_UTIL_OS_INFO_LOG_H_

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "lissom/clock.h"
#include "lissom/file_system.h"
#include "lissom/logger.h"
#include "util/threads/mutex.h"

namespace lissom {

// This message follows the opening lines in a file that continues another one.
inline constexpr std::string_view kLogContinues =
    "the lines above are repeated; this file continues an earlier one";

// The name of the log `path` after `age` newer files have begun.
std::string OlderLogName(const std::string& path, int age);

// Frees the name `path` for a new log, with which there are at most
// `max_files`. It can be repeated after an error or a crash, and loses no
// further file then.
absl::Status MoveLogsOn(FileSystem& files, const std::string& path,
                        int max_files);

// As info_log_level, max_log_file_size and keep_log_file_num in DBOptions.
struct InfoLogLimits {
  LogLevel level = LogLevel::kInfo;
  uint64_t file_bytes = 0;
  int files = 2;
};

class InfoLog final : public Logger {
 public:
  InfoLog(std::shared_ptr<FileSystem> files, std::string path,
          std::shared_ptr<Clock> clock, const InfoLogLimits& limits)
      : files_(std::move(files)),
        path_(std::move(path)),
        clock_(std::move(clock)),
        limits_(limits) {}

  // Begins the first file. Log requires that this has succeeded.
  absl::Status Open();
  void Log(LogLevel level, std::string_view line) override;
  // The lines so far are the opening lines. They were written whatever their
  // level, and each further file repeats their first 64 KiB.
  void EndOpening();
  // Closes the file. Later lines are dropped.
  void Close();

 private:
  absl::Status BeginFile() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool Append(std::string_view text) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const std::shared_ptr<FileSystem> files_;
  const std::string path_;
  const std::shared_ptr<Clock> clock_;
  const InfoLogLimits limits_;
  // Held during I/O, so that lines do not mix. Only the locks of the file
  // system are taken under it.
  Mutex mu_;
  // Null: a new file could not be made.
  std::unique_ptr<WritableFile> file_ ABSL_GUARDED_BY(mu_);
  std::string opening_ ABSL_GUARDED_BY(mu_);
  // The size of the file after its opening lines.
  uint64_t opening_bytes_ ABSL_GUARDED_BY(mu_) = 0;
  bool is_opening_ ABSL_GUARDED_BY(mu_) = true;
  bool is_closed_ ABSL_GUARDED_BY(mu_) = false;
  bool lacks_opening_ ABSL_GUARDED_BY(mu_) = false;
  bool is_torn_ ABSL_GUARDED_BY(mu_) = false;  // It may end in half a line.
};

}  // namespace lissom

#endif  // LISSOM_UTIL_OS_INFO_LOG_H_
