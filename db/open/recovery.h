// Recovery reads the files of a database, and returns the state from which the
// database continues. It reads CURRENT and the manifest, checks that every
// table and blob file exists, and replays the logs into tables.
//
// It writes only tables and their blob files, with new numbers. The old state
// stays complete until the caller switches CURRENT to a manifest that names
// them. So after a crash during a recovery, the next one starts again from the
// old state (P7).
#ifndef LISSOM_DB_OPEN_RECOVERY_H_
#define LISSOM_DB_OPEN_RECOVERY_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "db/memtable/memtable.h"
#include "db/open/directory_state.h"
#include "db/open/log_replay.h"
#include "db/open/own_files.h"
#include "db/open/replay_memtables.h"
#include "db/version/version_set.h"
#include "lissom/logger.h"
#include "lissom/options.h"

namespace lissom {

// kInvalidArgument (kComparator): the database was created with another
// comparator.
absl::Status CheckComparator(const ManifestState& manifest,
                             const KeyOrder& order,
                             const std::string& directory);

// kInvalidArgument (kMergeOperator): the column family has merge operands that
// `merge_operator` cannot merge. Null: there is no operator.
absl::Status CheckMergeOperator(const VersionEdit::Family& family,
                                const MergeOperator* merge_operator,
                                const std::string& directory);

struct RecoveryDeps {
  std::shared_ptr<const TableSource> source;
  const MergeOperator* merge_operator = nullptr;
  WalRecoveryMode mode = WalRecoveryMode::kPointInTime;
  size_t write_buffer_size = 0;
  Logger& log;
  // Writes a memtable to a table of level 0. `source` is that of its column
  // family. `version` has the family's tables of the manifest; it may be null
  // if the memtable has no range deletes. The numbers of new files come
  // from `manifest`.
  std::function<absl::StatusOr<std::optional<TableMetadata>>(
      const TableSource& source, const Ref<const Memtable>& memtable,
      const std::shared_ptr<const Version>& version, ManifestState& manifest)>
      flush;
  OrderOfFamily order_of = nullptr;  // See SourcesOfFamilies.
  // If there are several column families, their changes may use this much
  // memory together, and at least write_buffer_size.
  size_t families_bytes = 0;
  size_t threads = 1;  // How many threads may check the files at once.
};

struct RecoveredState {
  ManifestState manifest;  // It gives out no number of an existing file.
  FoundFiles files;        // As they were before the recovery.
  FamilySources sources;   // Of all column families.
  std::vector<TableMetadata> tables;  // Made from the logs, oldest first.
  LogReplayResult replay;
};

// Recovers the database in the directory. If that fails, it leaves only files
// that the next open removes. kInvalidArgument: the database has another
// comparator or merge operator. `read` is the manifest, if the caller has read
// it already.
absl::StatusOr<RecoveredState> Recover(
    const RecoveryDeps& deps, std::optional<ManifestState> read = std::nullopt);

}  // namespace lissom

#endif  // LISSOM_DB_OPEN_RECOVERY_H_
