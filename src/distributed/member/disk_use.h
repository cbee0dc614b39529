// Measures how full the disk of a server is.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_DISK_USE_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_DISK_USE_H_

#include <cstdint>
#include <optional>
#include <string>

#include "lissom/db.h"
#include "lissom/options.h"
#include "src/distributed/cluster/wire/server_report.h"

namespace lissom {

struct DiskBytes {
  uint64_t data = 0;   // Of the database.
  uint64_t limit = 0;  // Options::max_space_bytes.
  uint64_t used = 0;   // Of the file system, with `data`.
  std::optional<uint64_t> free = std::nullopt;  // nullopt: not known.
};

// Returns the use of the limit if the file system has space for all of it.
// Otherwise returns the use of the file system, or of the limit if that is
// fuller.
cluster::DiskUse DiskUseOf(const DiskBytes& bytes);

// `db` was opened in `directory` with `options`.
cluster::DiskUse MeasureDisk(const DB& db, const Options& options,
                             const std::string& directory);

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_DISK_USE_H_
