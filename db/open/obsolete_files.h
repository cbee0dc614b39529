// ObsoleteFiles finds those of a database's own files (own_files.h) that can
// be removed. It only compares names and does no I/O.
#ifndef LISSOM_DB_OPEN_OBSOLETE_FILES_H_
#define LISSOM_DB_OPEN_OBSOLETE_FILES_H_

#include <cstdint>
#include <set>
#include <string>
#include <vector>

namespace lissom {

// The files that a database needs.
struct NeededFiles {
  std::set<uint64_t> tables;  // With the numbers of their blob files.
  uint64_t min_log_number = 0;
  uint64_t manifest_number = 0;
};

// Returns the names in `listing` that belong to lissom and are not needed:
// tables and blob files that are in no Version, logs below the min, other
// manifests, a disk reserve, and temporary files of a switch of CURRENT. Files
// that do not belong to lissom are never returned.
std::vector<std::string> ObsoleteFiles(const std::vector<std::string>& listing,
                                       const NeededFiles& needed);

}  // namespace lissom

#endif  // LISSOM_DB_OPEN_OBSOLETE_FILES_H_
