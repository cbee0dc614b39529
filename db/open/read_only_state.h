// LoadReadOnlyState reads the state of a database at one moment, while another
// process may write to it. It reads the manifest, opens tables, and replays the
// logs into memtables. It takes no lock and writes nothing.
//
// The state contains all writes that were acknowledged before the call, except
// writes with `disable_wal` that are not in tables yet. The database really had
// this state at some moment.
#ifndef LISSOM_DB_OPEN_READ_ONLY_STATE_H_
#define LISSOM_DB_OPEN_READ_ONLY_STATE_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "db/memtable/memtable.h"
#include "db/open/beside_writer_files.h"
#include "db/open/log_replay.h"
#include "db/open/replay_memtables.h"
#include "db/version/version_set.h"
#include "lissom/file_system.h"

namespace lissom {

struct ReadOnlyDeps {
  std::shared_ptr<FileSystem> file_system;
  std::string directory;
  KeyOrder order;
  std::shared_ptr<BlockCache> cache;
  std::shared_ptr<const FamilyCaches> family_caches = nullptr;
  size_t memtable_bytes = size_t{64} << 20;
  OpenTableLimits limits = {};
  // This many tables, but at most three quarters of what `limits` allow, are
  // opened at once and stay open, those of the upper levels first, and blob
  // files last. An open file stays readable when the writer removes it.
  size_t open_tables = 4096;
  // See SourcesOfFamilies. An error only makes that family unreadable.
  OrderOfFamily order_of = nullptr;
  size_t threads = 1;  // How many threads may open the tables at once.
  // It applies only while no writer has the database open.
  WalRecoveryMode recovery_mode = WalRecoveryMode::kPointInTime;
};

class TableKeeper;  // Both are in table_keeper.h.
struct KeptVersion;

// The state of one column family.
struct ReadOnlyTree {
  std::shared_ptr<const TableSource> source;
  std::shared_ptr<const Version> version = nullptr;
  std::vector<Ref<const Memtable>> memtables = {};  // Newest first.
  std::string merge_operator = {};  // Its name; see MergeOperatorOf.
  std::shared_ptr<const KeptVersion> kept = nullptr;  // Its open tables.
};

// A column family that the options do not fit. It has no tree.
struct UnreadableFamily {
  VersionEdit::Family family;
  absl::Status reason;
};

// That of the default family, and of the others.
struct ReadOnlyState : ReadOnlyTree {
  std::vector<ReadOnlyTree> families;  // By id, without the default one.
  std::vector<UnreadableFamily> unreadable;
  SequenceNumber last_sequence = 0;
  struct Logs {
    uint64_t least = 0;  // Number of the oldest needed log.
    uint64_t files = 0;
    uint64_t bytes = 0;  // Without preallocated bytes.
  } logs;
  std::shared_ptr<BesideWriterFiles> files;  // The file system of the sources.
  // Without its tables, and with the features that the logs need.
  ManifestState manifest;

  // What a follower needs to continue.
  std::shared_ptr<TableKeeper> keeper;
  LogPosition position;  // Of the last record in the state, if there is one.
  std::map<uint64_t, uint64_t> log_bytes;  // Of each log, by number.
  bool is_torn = false;                    // A torn tail was left out.
};

// Starts again if files are added or removed while it runs. kDataLoss: a file
// is missing or damaged although the directory has not changed meanwhile.
// kUnavailable, with the name of a file: in every attempt, the writer removed
// files before they could be opened, or changed the column families.
// kInvalidArgument: there is no database, or its default family has another
// comparator. Other errors are those of ReadManifest and ReplayLogs.
absl::StatusOr<ReadOnlyState> LoadReadOnlyState(const ReadOnlyDeps& deps);

// Would `before` take values for expired that were written after an edit of
// `now`, although they are not?
inline bool HasClockGoneBack(const ManifestState& before,
                             const ManifestState& now) {
  return ExpiredTimesOf(now).newest() < ExpiredTimesOf(before).newest();
}

// Reads only the manifest. The errors are the same.
absl::StatusOr<ManifestState> LoadManifest(
    const std::shared_ptr<FileSystem>& files, const std::string& directory);

// Reads only the manifest and the logs, and returns WarningsOfEnds. The errors
// are the same. kDataLoss also if Open would leave out valid records.
absl::StatusOr<std::vector<std::string>> VerifyLogs(
    const std::shared_ptr<FileSystem>& files, const std::string& directory);

}  // namespace lissom

#endif  // LISSOM_DB_OPEN_READ_ONLY_STATE_H_
