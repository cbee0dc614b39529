// How much of a database is still needed: the present value of each key that is
// not deleted.
//
// Manifest and metrics cannot say it, because nothing in them tells whether the
// keys of a newer table are new or replace older ones. So entries are read: all
// of them if the tables are small, else samples spread over the keys.
#ifndef LISSOM_SRC_TOOLS_REPORT_LIVE_DATA_H_
#define LISSOM_SRC_TOOLS_REPORT_LIVE_DATA_H_

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "db/version/version_edit.h"
#include "lissom/db.h"
#include "lissom/file_system.h"

namespace lissom::tools {

struct LiveData {
  uint64_t keys = 0;        // Includes keys that are only in logs.
  uint64_t bytes = 0;       // The live part of file_bytes.
  uint64_t file_bytes = 0;  // Of all tables and blob files.
  bool exact = true;        // False: estimated from samples.

  // 0 to 1: what compactions could remove.
  double DeadShare() const;
};

struct LiveDataLimits {
  uint64_t file_bytes = uint64_t{64} << 20;  // About how much to read.
  size_t samples = 64;
  absl::Duration time = absl::Seconds(2);
};

struct FamilyFiles {
  FileSystem& files;
  const std::string& directory;
  std::span<const VersionEdit::NewTable> tables;
};

// `order` and `stored`: those of the family. Returns errors of reading as they
// are; kDeadlineExceeded: not even one sample could be read in time.
absl::StatusOr<LiveData> MeasureLiveData(DB& db, const ColumnFamily& family,
                                         const Comparator& order,
                                         const FamilyFiles& stored,
                                         const LiveDataLimits& limits = {});

// "2,001 keys", "about 1,200,000 keys".
std::string KeysText(const LiveData& live);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_REPORT_LIVE_DATA_H_
