// A helper for reading a database while another process writes to it.
#ifndef LISSOM_SRC_TOOLS_INSPECT_BESIDE_WRITER_H_
#define LISSOM_SRC_TOOLS_INSPECT_BESIDE_WRITER_H_

#include <functional>

#include "absl/status/status.h"

namespace lissom::tools {

// Runs `attempt`, which opens a database to read, up to five times. It retries
// after kUnavailable, which means that the writer has removed a table.
absl::Status RetryUnavailable(const std::function<absl::Status()>& attempt);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_INSPECT_BESIDE_WRITER_H_
