// Import makes a new database with the entries of one of RocksDB or LevelDB:
//
//   source's logs checked --> mirror opened by the user's library
//       --> each column family copied --> all read back and compared
//       --> source still unchanged --> the database moved into place
//
// It copies the newest state: merge operands become values, and deleted or
// expired keys are left out. Whatever else would be lost or guessed is an
// error, unless the request decides it. The source is not changed. After an
// error nothing is left.
#ifndef LISSOM_SRC_TOOLS_IMPORT_IMPORT_H_
#define LISSOM_SRC_TOOLS_IMPORT_IMPORT_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "lissom/merge_operator.h"
#include "lissom/options.h"
#include "src/tools/import/ttl_values.h"

namespace lissom::tools {

struct ImportRequest {
  std::string source;
  std::string target;  // It must not exist, or be an empty directory.
  std::optional<std::string> library;        // Unset: it is searched for.
  std::optional<std::string> wal_directory;  // Unset: as the source says.
  TtlChoice ttl = TtlChoice::kUnset;
  // With kStrip: the TTLs of the column families, by their names, and that of
  // all others. Each family needs one, which may be infinite.
  std::map<std::string, absl::Duration> ttls;
  std::optional<absl::Duration> other_ttl;
  bool drop_prepared = false;  // Prepared transactions are rolled back.
  bool drop_columns = false;   // Of wide columns only the default one is kept.
  // The operators of the source's column families, by their names, and that of
  // all others. Null: as the source's OPTIONS files say.
  std::map<std::string, std::shared_ptr<const MergeOperator>> operators;
  std::shared_ptr<const MergeOperator> other_operator;
  // Of the new database. Orders and merge operators follow from the source.
  Options options;

  // Gets what the user must know although the import goes on.
  std::function<void(const std::string&)> note = [](const std::string&) {};
  // Called for each entry that is copied or read back. An error ends the
  // import.
  std::function<absl::Status()> step = [] { return absl::OkStatus(); };
};

struct ImportedFamily {
  std::string name;
  uint64_t source_keys = 0;
  uint64_t target_keys = 0;   // Counted after the database was opened again.
  uint64_t expired_keys = 0;  // Those of the source that were left out.
  uint64_t merged_keys = 0;   // Those of the source that had operands.
  bool reversed = false;
  bool has_timestamps = false;  // The numbers then count versions, not keys.
  std::string merge_operator;   // The name of the new family's; or empty.
};

// kFailedPrecondition: the source cannot be imported, or not with this request.
// kAlreadyExists: the target has files. kDataLoss: the source is damaged.
absl::StatusOr<std::vector<ImportedFamily>> Import(
    const ImportRequest& request);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_TOOLS_IMPORT_IMPORT_H_
