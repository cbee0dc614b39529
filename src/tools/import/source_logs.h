// Reads the logs of RocksDB and LevelDB: manifests and WALs. Their libraries
// take some damage for the end of a log, and then silently open an older state.
// So an import checks the logs itself.
//
// A log consists of blocks of 32 KiB. A record is one or more fragments:
//
//   checksum (4) | length (2) | type (1) | [number of the log (4)] | bytes
//
// Only logs whose files RocksDB recycles have the number. Their last record may
// be followed by the former content of the file.
#ifndef LISSOM_SRC_TOOLS_IMPORT_SOURCE_LOGS_H_
#define LISSOM_SRC_TOOLS_IMPORT_SOURCE_LOGS_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "absl/status/statusor.h"
#include "src/tools/import/recorded_options.h"

namespace lissom::tools {

enum class LogEnd : uint8_t {
  kClean,
  kTorn,      // The last record is incomplete, as a crash may leave it.
  kRecycled,  // Other bytes follow the last record of a recycled file.
};

// What the WALs of a database contain, and the C interfaces do not tell.
struct SourceWals {
  // Earlier versions would take one of the records for the end of its WAL.
  RocksDbVersion needed_version;
  // The transactions that were prepared, but neither committed nor rolled back.
  std::set<std::string> prepared;
  // If true, `prepared` may be wrong, because records are compressed or
  // unknown.
  bool has_unread_batches = false;
};

// Checks all checksums of the WAL with this number, and adds its content to
// *wals. Requires: older WALs were added before. kDataLoss: it is damaged.
absl::StatusOr<LogEnd> CheckSourceWal(const std::string& path, uint64_t number,
                                      SourceWals* wals);

// What a manifest says, and the C interfaces do not tell.
struct SourceManifest {
  std::map<std::string, std::string> comparators;  // By column family.
  // The full_history_ts_low of each column family that has one. RocksDB 7.8 has
  // a function for it, but that fails an assertion for a family without one.
  std::map<std::string, std::string> cutoffs;
  uint64_t next_file_number = 0;  // It names no table from this number on.
  bool has_rocksdb_fields = false;
  bool has_timestamps = false;  // In any column family.
};

// kDataLoss: it is damaged, or its last record is incomplete.
// kFailedPrecondition: a family has timestamps, and an edit has an unknown
// field.
absl::StatusOr<SourceManifest> ReadSourceManifest(const std::string& path);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_IMPORT_SOURCE_LOGS_H_
