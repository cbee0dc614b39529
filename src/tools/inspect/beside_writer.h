// Helpers for reading the files of a database while another process writes it.
// A file that was listed may be gone when it is opened.
#ifndef LISSOM_SRC_TOOLS_INSPECT_BESIDE_WRITER_H_
#define LISSOM_SRC_TOOLS_INSPECT_BESIDE_WRITER_H_

#include <functional>
#include <string>

#include "absl/status/status.h"
#include "lissom/file_system.h"

namespace lissom::tools {

// Runs `attempt` up to five times. It retries after kDataLoss or kUnavailable
// if the files of `directory` changed meanwhile, because the writer may have
// caused the error. Returns the status of the last attempt. kUnavailable: even
// the last attempt missed a file, and the files keep changing.
absl::Status RetryBesideWriter(FileSystem& files, const std::string& directory,
                               const std::function<absl::Status()>& attempt);

// Runs `attempt`, which opens a database to read, up to five times. It retries
// after kUnavailable, which means that the writer has removed a table.
absl::Status RetryUnavailable(const std::function<absl::Status()>& attempt);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_INSPECT_BESIDE_WRITER_H_
