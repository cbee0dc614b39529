// A Logger that writes lines to a file, for operators.
#ifndef LISSOM_UTIL_OS_INFO_LOG_H_
#define LISSOM_UTIL_OS_INFO_LOG_H_

#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "lissom/clock.h"
#include "lissom/file_system.h"
#include "lissom/logger.h"

namespace lissom {

// Creates the file `path`. If it exists, it is first renamed to `old_path`.
// Lines look like "2026-11-21T03:30:43.123456Z W message", in UTC. Bytes of a
// message that are not printable ASCII are written as \xNN, so that one event
// is one line. A message is cut off after 4096 bytes. A line that cannot be
// written is dropped: logging never makes the database fail. The logger keeps
// references to the file system and the clock. Thread-safe.
absl::StatusOr<std::shared_ptr<Logger>> OpenInfoLog(
    std::shared_ptr<FileSystem> file_system, const std::string& path,
    const std::string& old_path, std::shared_ptr<Clock> clock);

}  // namespace lissom

#endif  // LISSOM_UTIL_OS_INFO_LOG_H_
