// EventListener receives a database's background events: flushes, compactions,
// new and removed SSTables, write stalls and errors. Derive a class, override
// the functions that you need, and add an instance to DBOptions::listeners:
//
//   class Alarm final : public lissom::EventListener {
//    public:
//     void OnBackgroundError(
//         const lissom::BackgroundErrorEvent& event) override {
//       Page("lissom: " + std::string(event.status.message()));
//     }
//   };
//   options.listeners.push_back(std::make_shared<Alarm>());
//
// A task on the database's executor delivers the events shortly after they
// happen, one at a time and in order. Each event goes to all listeners, in the
// order in which the options list them. Only Close waits for listeners: when it
// returns, all events have been delivered (unless Close was called by a
// listener).
//
// A listener may call the database, because no lock is held, but it must not
// destroy it. If you inject an executor whose threads block while they wait, a
// listener that waits for a flush or a compaction needs another thread of that
// executor to run it. Flush and Close wait in this way, and writes may do so
// too.
//
// A listener should return quickly, because later events wait for it, possibly
// including the events of other databases. With a custom executor, compactions
// may also have to wait for it. If a listener is slow, events are queued.
// Several changes of the stall condition may then be merged into one event with
// the latest condition, or dropped if the condition is back to what it was.
//
// Exceptions thrown by a listener are ignored. If memory runs out, events may
// be lost.
#ifndef LISSOM_EVENT_LISTENER_H_
#define LISSOM_EVENT_LISTENER_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "lissom/export.h"
#include "lissom/metrics.h"

namespace lissom {

// Describes a flush, which writes memtables to an SSTable in level 0. The
// fields from `table` to `status` are set only in OnFlushCompleted.
struct FlushEvent {
  // The job number of this flush, which is the same in both of its events.
  // Numbering restarts each time the database is opened.
  uint64_t job = 0;
  uint64_t memtables = 0;         // How many are flushed together.
  uint64_t memtable_bytes = 0;    // Their memory use.
  uint64_t memtable_entries = 0;  // The number of their entries.

  // The file number of the new table, or of the first one if range deletes
  // required several tables. It is unset if no entries were left to write.
  std::optional<uint64_t> table = std::nullopt;
  // The size of the new tables and blob files. A WAL that becomes a blob file
  // is not written again, and does not count.
  uint64_t written_bytes = 0;
  uint64_t entries_written = 0;                // The entries of the tables.
  absl::Duration time = absl::ZeroDuration();  // How long the flush took.
  // The result. A failed flush changes nothing.
  absl::Status status = absl::OkStatus();

  std::string family = {};        // The name of the column family.
  uint32_t family_id = 0;         // Its id.
  uint64_t memtable_deletes = 0;  // The tombstones among memtable_entries.
  // The sequence number of the first flushed change.
  uint64_t smallest_sequence = 0;
  // The sequence number of the last flushed change.
  uint64_t largest_sequence = 0;
  // The database's latest sequence number at the time when the memtables
  // stopped accepting writes.
  uint64_t sealed_sequence = 0;
};

// Describes a compaction, which merges SSTables from `start_level` and
// `output_level` into new tables in `output_level`. A compaction of level 0 may
// also merge some key ranges with the level below `output_level`, and write
// them there; TableEvent reports each table's level. The fields from `outputs`
// to `status` are set only in OnCompactionCompleted.
struct CompactionEvent {
  uint64_t job = 0;  // The job number, as in FlushEvent.
  // Why it runs: "level0-count", "level-size", "manual", ...
  std::string reason = {};
  int start_level = 0;                // The level that it takes tables from.
  int output_level = 0;               // The level that it writes to.
  bool move = false;                  // The tables are moved, not rewritten.
  std::vector<uint64_t> inputs = {};  // The file numbers of the input tables.
  // The sum of their sizes. OnCompactionCompleted also counts the values that
  // were read from blob files.
  uint64_t read_bytes = 0;

  std::vector<uint64_t> outputs = {};  // The file numbers of the new tables.
  uint64_t written_bytes = 0;          // Their size, with new blob files.
  uint64_t entries_in = 0;             // The entries that were read.
  uint64_t entries_out = 0;            // The entries that were written.
  absl::Duration time = absl::ZeroDuration();  // How long it took.
  // The result. A compaction commits in steps, so `outputs` stay even after an
  // error. DB::GetLiveTables tells which inputs remain.
  absl::Status status = absl::OkStatus();

  std::string family = {};  // The name of the column family.
  uint32_t family_id = 0;   // Its id.
  // How many of `inputs` are in `output_level`.
  uint64_t inputs_at_output_level = 0;
};

// Describes an SSTable that was added or removed. The fields from `job` to
// `entries` are set only in OnTableCreated. There is no event for the tables
// that Open, Resume and Close write from the WAL and the memtables.
struct TableEvent {
  uint64_t number = 0;    // The number in the name of its file.
  std::string path = {};  // The path of that file.
  uint64_t job = 0;       // The number of the job that added it.
  int level = 0;          // Its level in the LSM tree.
  uint64_t bytes = 0;     // The size of its file.
  uint64_t entries = 0;   // The number of its entries.
  // An error if the file could not be removed. The database retries later,
  // without another event, and the next Open removes the file at the latest.
  absl::Status status = absl::OkStatus();
  // The name of the column family. In OnTableDeleted it may be empty if the
  // family was dropped before the table was finished.
  std::string family = {};
  // Only in OnTableCreated: the path of the file that was ingested, or empty.
  // A large file may become several tables.
  std::string ingested_from = {};
  // Only in OnTableCreated: the largest sequence number in the table.
  uint64_t largest_sequence = 0;
};

// The degree to which writes are stalled.
enum class StallCondition : uint8_t {
  kNormal,   // Writes run at full speed.
  kDelayed,  // Each write is delayed by some microseconds.
  kStopped,  // Writes wait until background work has caught up.
};

// Describes a change of the write stall condition.
struct StallEvent {
  StallCondition before = StallCondition::kNormal;  // The old condition.
  StallCondition now = StallCondition::kNormal;     // The new condition.
  // The cause of the more severe of the two conditions.
  StallCause cause = StallCause::kMemtables;
  // The column family that causes the stall. All writes wait for it. If empty,
  // the stall is caused by all families together.
  std::string family = {};
};

// Describes a failure of background work, or a failure that stops all writes.
struct BackgroundErrorEvent {
  // The operation that failed: "writes", "compaction" or "merge". With "merge",
  // the merge operator failed for a key. That does not stop anything, and only
  // the first such failure is reported (Metrics::merge_failures counts them).
  std::string operation = {};
  // The error, which has a detail (DetailOf). If its severity is kWrites,
  // writes are rejected from now on.
  absl::Status status = absl::OkStatus();
  // The name of the column family, or empty if the error affects the whole
  // database.
  std::string family = {};
};

// Reports that writes are accepted again after a background error.
struct ResumedEvent {
  absl::Status cause = absl::OkStatus();  // Why writes were rejected.
  // Whether the database resumed by itself, without a call to DB::Resume.
  bool automatic = false;
  // How long writes were rejected.
  absl::Duration refused = absl::ZeroDuration();
};

class LISSOM_EXPORT EventListener {
 public:
  virtual ~EventListener() = default;

  // Called when a flush has started.
  virtual void OnFlushBegin(const FlushEvent&) {}
  // Called when a flush has finished, successfully or not.
  virtual void OnFlushCompleted(const FlushEvent&) {}
  // Called when a compaction has started.
  virtual void OnCompactionBegin(const CompactionEvent&) {}
  // Called when a compaction has finished, successfully or not.
  virtual void OnCompactionCompleted(const CompactionEvent&) {}
  // Called when a flush, a compaction or an ingestion has durably added an
  // SSTable.
  virtual void OnTableCreated(const TableEvent&) {}
  // Called when an SSTable's file was removed, or could not be removed.
  virtual void OnTableDeleted(const TableEvent&) {}
  // Called when writes are slowed down, are stopped, or return to normal.
  virtual void OnStallConditionChanged(const StallEvent&) {}
  // Called when background work has failed, or when the database starts to
  // reject writes.
  virtual void OnBackgroundError(const BackgroundErrorEvent&) {}
  // Called when the database accepts writes again.
  virtual void OnResumed(const ResumedEvent&) {}
};

}  // namespace lissom

#endif  // LISSOM_EVENT_LISTENER_H_
