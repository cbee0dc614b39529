// EventListener receives the background events of a database: flushes,
// compactions, new and removed tables, stalls, errors. Derive a class, override
// the functions that you need, and add an object to DBOptions::listeners:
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
// happened, one at a time and in order. Each event goes to all listeners, in
// the order in which the options list them. Only Close waits for listeners:
// when it returns, all events were delivered (unless a listener calls Close
// itself).
//
// A listener may call the database, because no lock is held, but it must not
// destroy it. If you inject an executor whose threads block while they wait, a
// call that waits for a flush or a compaction needs another thread of that
// executor. Flush and Close wait for them, and writes may do so, too.
//
// A listener should return soon: later events wait for it, and so do
// compactions if there are few background threads. If a listener is slow,
// events are queued. Several changes of the stall condition may then be merged
// into one event with the latest condition, or into none if the condition is
// the same again as before.
//
// Exceptions of a listener are ignored. If memory runs out, events may be lost.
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

// Events have the name of the column family that they are about: "default", or
// that of another one. It is empty if they are about the whole database.

// A flush writes memtables to a table of level 0.
struct FlushEvent {
  // A number for this flush, the same in both events. The numbers begin anew
  // each time the database is opened.
  uint64_t job = 0;
  uint64_t memtables = 0;  // How many are flushed together.
  uint64_t memtable_bytes = 0;
  uint64_t memtable_entries = 0;

  // Set in OnFlushCompleted only.
  // Number of the new table, or of the first one if the range deletes have
  // needed several. None if no entry was left.
  std::optional<uint64_t> table = std::nullopt;
  uint64_t written_bytes = 0;
  uint64_t entries_written = 0;
  absl::Duration time = absl::ZeroDuration();
  absl::Status status = absl::OkStatus();  // Not OK: nothing was changed.

  std::string family = {};  // Set in both.
};

// A compaction merges tables of `start_level` and `output_level` into new
// tables of `output_level`. One of level 0 may also merge some ranges with the
// level below that, and write them there: TableEvent has each table's level.
struct CompactionEvent {
  uint64_t job = 0;         // As in FlushEvent.
  std::string reason = {};  // "level0-count", "level-size", "manual", ...
  int start_level = 0;
  int output_level = 0;
  bool move = false;                  // The tables only change their level.
  std::vector<uint64_t> inputs = {};  // Numbers of the tables that are merged.
  uint64_t read_bytes = 0;            // Sum of their sizes.

  // Set in OnCompactionCompleted only.
  std::vector<uint64_t> outputs = {};  // Numbers of the new tables.
  uint64_t written_bytes = 0;
  uint64_t entries_in = 0;
  uint64_t entries_out = 0;
  absl::Duration time = absl::ZeroDuration();
  // Not OK: the inputs of `start_level` are still there.
  absl::Status status = absl::OkStatus();

  std::string family = {};  // Set in both.
};

// A flush or compaction has written a table, which is durable and part of the
// tree; or a table's file was removed. There is no event for the tables into
// which Open, Resume and Close write logs and memtables.
struct TableEvent {
  uint64_t number = 0;
  std::string path = {};
  // Set in OnTableCreated only: the job that wrote the table, and its level,
  // size and number of entries.
  uint64_t job = 0;
  int level = 0;
  uint64_t bytes = 0;
  uint64_t entries = 0;
  // Not OK: the file could not be removed. The database tries again later,
  // without another event; at the latest the next Open removes it.
  absl::Status status = absl::OkStatus();
  // Set in both. In OnTableDeleted it may be empty if the family was dropped
  // before the table was finished.
  std::string family = {};
};

enum class StallCondition : uint8_t {
  kNormal,
  kDelayed,  // Each write waits some microseconds.
  kStopped,  // Writes wait until background work has caught up.
};

struct StallEvent {
  StallCondition before = StallCondition::kNormal;
  StallCondition now = StallCondition::kNormal;
  // The cause of the worse of these two.
  StallCause cause = StallCause::kMemtables;
  // The column family that is the cause. All writes wait for it. Empty: the
  // families together are the cause.
  std::string family = {};
};

struct BackgroundErrorEvent {
  // "writes", "compaction", or "merge": the merge operator has failed for a
  // key. That stops nothing, and only the first time is reported
  // (Metrics::merge_failures).
  std::string operation = {};
  // The status has a detail (DetailOf). If its severity is kWrites, writes are
  // refused from now on.
  absl::Status status = absl::OkStatus();
  std::string family = {};
};

// Writes are accepted again after a background error.
struct ResumedEvent {
  absl::Status cause = absl::OkStatus();  // Why writes had been refused.
  bool automatic = false;                 // False: DB::Resume was called.
  absl::Duration refused = absl::ZeroDuration();  // For how long.
};

class LISSOM_EXPORT EventListener {
 public:
  virtual ~EventListener() = default;

  virtual void OnFlushBegin(const FlushEvent&) {}
  virtual void OnFlushCompleted(const FlushEvent&) {}
  virtual void OnCompactionBegin(const CompactionEvent&) {}
  virtual void OnCompactionCompleted(const CompactionEvent&) {}
  virtual void OnTableCreated(const TableEvent&) {}
  virtual void OnTableDeleted(const TableEvent&) {}
  virtual void OnStallConditionChanged(const StallEvent&) {}
  virtual void OnBackgroundError(const BackgroundErrorEvent&) {}
  virtual void OnResumed(const ResumedEvent&) {}
};

}  // namespace lissom

#endif  // LISSOM_EVENT_LISTENER_H_
