// ReplayLogs reads the logs that are left after a crash or a clean close, and
// applies their changes in order. It also decides how the logs end: with a torn
// tail or with damage (promises P3 and P5 in docs/internals/engine.md).
//
// The logs form a chain: each log begins at the sequence where the log before
// it ended, and its records follow each other without a gap. The replay ends at
// the end of the last log, or where the chain breaks first:
//   - at a record that is incomplete or invalid, or
//   - at a log that begins later than the one before it ended, because that one
//     has lost its end.
// Records after the break are not applied, but they are searched for sync
// marks. If a mark points beyond the break, the bytes there were durable once.
// Then the log is corrupt (kDataLoss). It is also corrupt if no crash can leave
// the bytes at the break. Otherwise the rest is a torn tail.
#ifndef LISSOM_DB_OPEN_LOG_REPLAY_H_
#define LISSOM_DB_OPEN_LOG_REPLAY_H_

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/version/version_set.h"
#include "lissom/options.h"

namespace lissom {

// The end of a record in a WAL.
struct LogPosition {
  uint64_t number = 0;
  FileId id = {};
  uint64_t offset = 0;
};

struct LogReplayInput {
  FileSystem& file_system;
  std::string directory;
  WalRecoveryMode mode = WalRecoveryMode::kPointInTime;
  const ManifestState& manifest;
  // The numbers of the existing logs from manifest.min_log_number on, sorted.
  std::vector<uint64_t> present;
  // If it is not null, it is moved behind each record that was applied.
  LogPosition* position = nullptr;
};

struct LogReplayResult {
  SequenceNumber last_applied = 0;
  // Sequences up to this one must not be used again, because lost records may
  // have had them.
  SequenceNumber last_seen = 0;
  // The sequence of the last ingestion whose marker has a record behind it. No
  // record is written there until the edit is durable. 0: there is none.
  SequenceNumber confirmed_ingestion = 0;
  uint64_t records = 0;
  bool torn = false;  // A torn tail was left out.
  std::string torn_where;
  uint64_t records_left_out = 0;  // Valid ones in the torn tail.
};

// Calls `apply` in order for each valid batch, with the sequence of its first
// change. Changes nothing on disk. kDataLoss, with file and offset: a log is
// missing or corrupt, does not match what a clean close wrote about it, or has
// a torn tail that `mode` does not accept.
absl::StatusOr<LogReplayResult> ReplayLogs(
    const LogReplayInput& input,
    absl::FunctionRef<absl::Status(std::string_view batch,
                                   SequenceNumber first)>
        apply);

// Adds to a kDataLoss of ReplayLogs what the user can do about it.
absl::StatusOr<LogReplayResult> WithRepairAdvice(
    absl::StatusOr<LogReplayResult> replay);

// Says where the torn tail begins, and what it has. Requires: replay.torn.
std::string DescribeTornTail(const LogReplayResult& replay);
// Returns a warning for each end of a file that does not count. A crash leaves
// such ends, but damage can look the same.
std::vector<std::string> WarningsOfEnds(const ManifestState& manifest,
                                        const LogReplayResult& replay,
                                        const std::string& directory);

// kDataLoss: `manifest` has lost the edit of an ingestion.
// Requires: it was read after the last record of `replay` was written.
absl::Status CheckHasIngestions(const ManifestState& manifest,
                                const LogReplayResult& replay,
                                const std::string& directory);

// Is this the record of an ingestion? Its tables come with the manifest.
bool IsIngestMarker(std::string_view batch);
// Is it one whose edit came after `manifest`, or never? Then a reader must not
// go on: the changes after it would be shown without these tables.
inline bool WaitsForTables(const ManifestState& manifest,
                           std::string_view batch, SequenceNumber first) {
  return first > manifest.last_sequence && IsIngestMarker(batch);
}

}  // namespace lissom

#endif  // LISSOM_DB_OPEN_LOG_REPLAY_H_
