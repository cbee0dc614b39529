// DiskUse says what the files in a database's directory are for. Together with
// the writer's latest metrics, it explains why a directory is larger than its
// data.
#ifndef LISSOM_SRC_TOOLS_REPORT_DISK_USE_H_
#define LISSOM_SRC_TOOLS_REPORT_DISK_USE_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "db/version/manifest.h"
#include "lissom/file_system.h"
#include "src/tools/report/history.h"

namespace lissom::tools {

struct DiskUse {
  uint64_t data_bytes = 0;    // The tables and blob files in the manifest.
  uint64_t unused_bytes = 0;  // All other tables and blob files.
  uint64_t wal_bytes = 0;
  uint64_t other_bytes = 0;  // LOG, manifests, subdirectories and the rest.
  bool has_writer = false;   // A program may have the database's lock.

  uint64_t total() const {
    return data_bytes + unused_bytes + wal_bytes + other_bytes;
  }
};

// `manifest` must have all column families. A writer may be active.
absl::StatusOr<DiskUse> MeasureDiskUse(FileSystem& files,
                                       const std::string& directory,
                                       const ManifestState& manifest);

// Returns sentences that name the probable cause of the unused files, or an
// empty string if these are too small to matter.
std::string ExplainUnusedFiles(const DiskUse& use,
                               const std::optional<LoggedMetrics>& logged,
                               absl::Time now);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_REPORT_DISK_USE_H_
