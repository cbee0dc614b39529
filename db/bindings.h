// What the engine offers to its bindings beyond include/lissom. It is the only
// header of db/ that they include. Each binding contains its own engine, so
// this header is not installed, and may change with any release.
//
// Threads: thread-safe. The functions may throw std::bad_alloc.
#ifndef LISSOM_DB_BINDINGS_H_
#define LISSOM_DB_BINDINGS_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "db/data_files/lone_table.h"
#include "db/data_files/open_tables.h"
#include "db/family/compression_step.h"
#include "db/files/guarded_files.h"
#include "db/ingest/ingest_rules.h"
#include "db/metrics/metrics_recorder.h"
#include "db/open/options_io.h"
#include "db/open/resources.h"
#include "db/options/binding_options.h"
#include "lissom/db.h"
#include "lissom/event_listener.h"
#include "table/table_counters.h"

namespace lissom::bindings {

using lissom::IsLostDirectory;
using lissom::LoneTable;
using lissom::ReadManifest;
using lissom::ReadSavedOptions;

// As DB::Open.
absl::StatusOr<std::unique_ptr<DB>> Open(const Options& options,
                                         const std::string& path,
                                         const BindingOptions& binding);

// Opens all tables now, and not with their first read. They stay open as far as
// the limits allow. kDataLoss: one is damaged. Requires: `db` was just opened.
absl::Status OpenAllTables(DB& db);

// Replaces the steps of a family, and takes those that it has reached. Does
// nothing if `db` is read-only. Requires: they are valid, and their sizes
// ascend.
void SetCompressionSteps(DB& db, const ColumnFamily& family,
                         std::vector<CompressionStep> steps);

// As DB::IngestExternalFiles, with additional rules.
absl::Status Ingest(DB& db, const IngestOptions& options,
                    std::span<const std::pair<ColumnFamily, std::string>> files,
                    const IngestRules& rules);

// As ShowBatchesWithoutChanges in db/read_only/update_feed.h.
void ShowBatchesWithoutChanges(UpdateIterator& feed);

// No table, blob file, log or manifest is removed until each hold is released.
// Meanwhile each WAL is exactly as long as its records. Feeds can read these
// logs, and a copy of the directory does not need WALs that were empty at the
// last edit. False: `db` was opened without
// can_hold_files.
bool HoldFiles(DB& db);
// Ends one hold, or all. Without a hold it does nothing.
void ReleaseFiles(DB& db, bool ends_all);
bool HoldsFiles(const DB& db);

// The first bytes of the manifest, and the files that they name. All names
// begin with a slash.
struct NamedFiles {
  std::string manifest = {};
  uint64_t manifest_bytes = 0;
  std::vector<std::string> data_files = {};  // Tables and blob files.
  std::vector<std::string> logs = {};        // Oldest first.
  uint64_t min_log_number = 0;  // Logs with lower numbers are obsolete.
};
// While files are held, it switches to a new WAL if the current one has
// records, and lists only WALs whose bytes and length are final. It may then
// wait like a synced write. A copy may add the WALs of later calls.
absl::StatusOr<NamedFiles> NamedFilesOf(const DB& db);

// Returns the logger that `db` writes to, which by default is the file LOG.
std::shared_ptr<Logger> InfoLogOf(const DB& db);

// See BindingOptions::holds_events. Throws no exception.
void ReleaseEvents(DB& db);

// The sizes of the tables and blob files. Both are 0 if `db` is read-only.
struct DataBytes {
  uint64_t live = 0;
  uint64_t obsolete = 0;  // Of those that only reads or a hold keep.
};
DataBytes DataBytesOf(const DB& db);

// Tells `db` whether a limit on space that the binding enforces is near. While
// it is, no compaction is postponed. True: compactions are running or due.
// Families with `ttl` do not count, because they postpone nothing, and their
// compactions may never end.
bool NoteQuota(const DB& db, bool is_near);

// Returns how many tables the family has in level 0, without those that are
// there only because their compaction was postponed. nullopt: `db` is
// read-only, or the family was dropped.
std::optional<uint64_t> Level0TablesOf(const DB& db,
                                       const ColumnFamily& family);

// The parts of `db` that count, for reading single metrics. They live as long
// as `db`.
struct MetricSources {
  const MetricsRecorder& recorder;
  const TableCounters& tables;
  const OpenTables& open_tables;
};
MetricSources MetricSourcesOf(const DB& db);
uint64_t OpenIteratorsOf(const DB& db);  // As Metrics::open_iterators.

// As DB::WaitForIdle. kDeadlineExceeded: work goes on after `timeout`.
absl::Status WaitForIdle(DB& db, absl::Duration timeout);

// As DB::Write, and sets `first` to the sequence number of the first change.
// With `may_release`, the batch can only be cleared or destroyed afterwards.
absl::Status Write(DB& db, const WriteOptions& options, WriteBatch& batch,
                   bool may_release, uint64_t* first);

// As RemoveTablesOf in db/ingest/table_removal.h.
absl::Status RemoveTables(DB& db, const ColumnFamily& family,
                          const std::set<uint64_t>& numbers);

// Returns the column families whose writes are slowed down or stopped because
// their compactions are behind.
struct FamilyStall {
  std::string family;
  StallCondition condition = StallCondition::kNormal;
  uint64_t bytes_per_second = 0;  // As Metrics::delayed_write_rate.
};
std::vector<FamilyStall> StallsOf(const DB& db);

// Removes the WAL files of keep_wal_bytes for which `is_too_old`, now and
// whenever files become obsolete. See KeptLogs::SetAgeLimit.
void LimitAgeOfKeptLogs(DB& db, std::function<bool(uint64_t)> is_too_old);

}  // namespace lissom::bindings

#endif  // LISSOM_DB_BINDINGS_H_
