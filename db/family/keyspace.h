// Keyspace is what stands behind a column family: a set of keys that has its
// own options and its own order. It has the memtables of these keys, the Reader
// that shows them, and the scheduler of their compactions.
//
// It does not have what a database has only once: the log, the sequences, the
// manifest, the snapshots, the disk space and the jobs. The classes of db/jobs
// run flushes and compactions, and tell the Keyspace when a step is done. A
// Keyspace does no I/O and waits for nothing.
//
//   active --Seal--> sealed --flush, VersionSet::Apply--> DropFlushed
//
// Each change of the memtables publishes a new View.
//
// Only the default family always has an active memtable. The others get one
// with their first change after a Seal. So a family that is not written to
// needs almost no memory, and keeps no log.
//
// Invariant: a memtable leaves only when the current version has its table. So
//   every View has every change. It has each change once, because a merge
//   operand that it had twice would be applied twice.
// Threads: the database's mutex guards the memtables, the current options and
//   the scheduler. Functions that do not require it are thread-safe.
#ifndef LISSOM_DB_FAMILY_KEYSPACE_H_
#define LISSOM_DB_FAMILY_KEYSPACE_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <vector>

#include "db/compaction/blob_pressure.h"
#include "db/compaction/compaction_scheduler.h"
#include "db/data_files/logged_values.h"
#include "db/db_mutex.h"
#include "db/family/compression_step.h"
#include "db/memtable/memtable.h"
#include "db/read/reader.h"
#include "db/version/version_set.h"
#include "db/write/write_throttle.h"
#include "lissom/metrics.h"
#include "lissom/options.h"

namespace lissom {

// Everything that a Keyspace may touch. What is referred to outlives it.
struct KeyspaceDeps {
  const ColumnFamilyOptions& options;  // With all sizes set.
  const VersionSet& versions;
  DbMutex& mu;
  ReaderDeps reads;
  // Called with the mutex held before a View is replaced, which the owner must
  // reclaim later. May be null.
  std::function<void()> before_new_view = nullptr;
};

class Keyspace {
 public:
  // A memtable that takes no more writes.
  struct Sealed {
    Ref<const Memtable> memtable;
    uint64_t next_log_number = 0;  // The log of the memtable after it.
    SequenceNumber last_sequence = 0;
    bool has_unlogged = false;  // Some of its changes are in no log.
    // Set if its changes are exactly those of one WAL with large values.
    std::shared_ptr<const LoggedValues> logged_values = nullptr;
  };

  // How close the tree is to the limits at which writes stop. WriteThrottle
  // says what the numbers mean.
  struct Pressure {
    double level0 = 0;   // Tables of level 0.
    double pending = 0;  // Bytes that compactions still have to rewrite.
    double garbage = 0;  // Of blob files. `pending` is at least as high.
    // Level 0 is below its trigger again, and has a pressure only because
    // compactions are still catching up.
    bool is_catching_up = false;
  };

  // `memtable` is the active one, or null. The Reader shows it and the current
  // version.
  Keyspace(KeyspaceDeps deps, Ref<const Memtable> memtable);

  uint32_t family() const { return source_.family; }  // The id.
  const TableSource& source() const { return source_; }
  // As they were at the beginning. Use them for what SetOptions cannot change.
  const ColumnFamilyOptions& options() const { return options_; }
  // The current options, for a job: they may change while it runs.
  ColumnFamilyOptions CopyOfOptions() const LISSOM_DB_UNLOCKED;
  // That of the current options.
  size_t write_buffer_size() const {
    return write_buffer_size_.load(std::memory_order_relaxed);
  }
  const KeyOrder& order() const { return order_; }
  Reader& reader() { return reader_; }
  // An empty one if the family was dropped.
  std::shared_ptr<const Version> version() const;

  const ColumnFamilyOptions& current_options() const LISSOM_DB_LOCKED {
    return current_options_;
  }
  // Throws no exception. Requires: `options` are valid, and have all sizes set.
  void SetOptions(ColumnFamilyOptions options) LISSOM_DB_LOCKED;
  // Replaces the earlier steps. Requires: they are valid, and their sizes
  // ascend.
  void SetCompressionSteps(std::vector<CompressionStep> steps) LISSOM_DB_LOCKED;
  CompactionScheduler& compactions() LISSOM_DB_LOCKED { return compactions_; }
  const CompactionScheduler& compactions() const LISSOM_DB_LOCKED {
    return compactions_;
  }
  // While compactions are paused the tree has no limits, because writes would
  // wait for work that does not begin.
  //
  // Has level 0 of `version` reached level0_stop_writes_trigger?
  bool Level0IsFull(const Version& version) const LISSOM_DB_LOCKED;
  // Which of the limits at which writes stop has `version` reached? nullopt:
  // none.
  std::optional<StallCause> LimitReached(const Version& version) const
      LISSOM_DB_LOCKED;
  // Returns how many tables level 0 has only because its compaction was
  // postponed (level_targets.h). They do not count towards its slowdown
  // trigger.
  int PostponedTables(const Version& version) const LISSOM_DB_LOCKED;
  // For writes with `low_pri`, the pressure begins at half of the limits.
  Pressure PressureOf(const Version& version,
                      bool low_pri = false) const LISSOM_DB_LOCKED;
  // Allocated at its first use, because most of many families never need it.
  FamilyThrottle& throttle() LISSOM_DB_LOCKED;
  // Tells the throttle that the tables have changed, or that a compaction has
  // begun or ended.
  void NoteProgress(const Version& version) LISSOM_DB_LOCKED;
  // A step of a compaction has written so many bytes.
  void NoteWritten(uint64_t bytes) LISSOM_DB_LOCKED;
  const CollectionRate& collection_rate() const LISSOM_DB_LOCKED {
    return collection_rate_;
  }

  // Null: no change came since the last Seal.
  const Ref<const Memtable>& active() const LISSOM_DB_LOCKED { return active_; }
  size_t active_bytes() const LISSOM_DB_LOCKED;
  bool active_is_empty() const LISSOM_DB_LOCKED;
  bool active_is_full() const LISSOM_DB_LOCKED {
    return !active_is_empty() && active_bytes() >= write_buffer_size();
  }
  // Newest first. Memtables are flushed oldest first, so the last one is next.
  const std::vector<Sealed>& sealed() const LISSOM_DB_LOCKED { return sealed_; }
  // All changes in the active memtable are newer than this sequence.
  SequenceNumber sealed_sequence() const LISSOM_DB_LOCKED {
    return sealed_sequence_;
  }
  // The oldest log that has changes of these memtables, except for those that
  // were sealed at `flushed` or before.
  static constexpr uint64_t kNoLog = std::numeric_limits<uint64_t>::max();
  uint64_t OldestLogAfter(SequenceNumber flushed) const LISSOM_DB_LOCKED;
  // All memtables, oldest first, as RunFlush wants them.
  std::vector<Ref<const Memtable>> Memtables() const LISSOM_DB_LOCKED;
  // Are all memtables flushed that were sealed at `sequence` or before?
  bool IsFlushedThrough(SequenceNumber sequence) const LISSOM_DB_LOCKED;

  // Are there fewer than max_write_buffer_number memtables, so that the active
  // one may be sealed?
  bool MaySeal() const LISSOM_DB_LOCKED;

  // Seals the active memtable. `next` follows it, or null. The other arguments
  // are as in Sealed; `last_sequence` is the last one that was used. If this
  // throws an exception, the memtable may be sealed, but reads do not see
  // `next`.
  void Seal(SequenceNumber last_sequence, bool has_unlogged,
            uint64_t next_log_number, Ref<const Memtable> next,
            std::shared_ptr<const LoggedValues> logged_values = nullptr)
      LISSOM_DB_LOCKED;
  // Reads see `memtable` from now on. Requires: there is no active one.
  void Begin(Ref<const Memtable> memtable) LISSOM_DB_LOCKED;
  // Removes the oldest sealed memtable. Requires: the current version has its
  // table.
  void DropFlushed() LISSOM_DB_LOCKED;
  // Removes all sealed memtables. Requires: the current version has their
  // changes.
  void DropAllSealed() LISSOM_DB_LOCKED;
  // Replaces all memtables by `memtable`, which is empty or null. Throws no
  // exception. Reads see it after the next PublishView. Requires: the current
  // version has the changes of the old memtables.
  void RestartWith(Ref<const Memtable> memtable) LISSOM_DB_LOCKED;
  // The family was dropped: frees everything that only new reads would need.
  // Iterators continue.
  void Drop() LISSOM_DB_LOCKED;
  // Makes reads see the current version. Call it after a compaction was
  // installed. The functions above do it, too, except for RestartWith.
  // Requires: the current version has no table of the active memtable.
  void PublishView() LISSOM_DB_LOCKED;

 private:
  // Makes reads see the memtables and this version.
  void Show(VersionSet::Flushed current) LISSOM_DB_LOCKED;
  // Notes that all tables of level 0 wait on purpose (level_targets.h).
  void NotePostponed(const Version& version) LISSOM_DB_LOCKED;
  void TakeCompressionSteps(const Version& version) LISSOM_DB_LOCKED;

  const ColumnFamilyOptions& options_;
  const TableSource& source_;  // The Reader keeps it alive, and the order.
  const KeyOrder& order_;
  const VersionSet& versions_;
  DbMutex& mu_;
  const MetricsRecorder& metrics_;
  const std::function<void()> before_new_view_;
  Ref<const Memtable> active_ ABSL_GUARDED_BY(db_mutex);
  std::vector<Sealed> sealed_ ABSL_GUARDED_BY(db_mutex);  // Newest first.
  SequenceNumber sealed_sequence_ ABSL_GUARDED_BY(db_mutex) = 0;
  ColumnFamilyOptions current_options_ ABSL_GUARDED_BY(db_mutex);
  std::vector<CompressionStep> steps_ ABSL_GUARDED_BY(db_mutex);  // To come.
  std::atomic<size_t> write_buffer_size_;  // Relaxed: only a number.
  std::unique_ptr<FamilyThrottle> throttle_ ABSL_GUARDED_BY(db_mutex);
  CollectionRate collection_rate_ ABSL_GUARDED_BY(db_mutex);
  CompactionScheduler compactions_ ABSL_GUARDED_BY(db_mutex);
  Reader reader_;  // Only Publish needs mu_.
};

}  // namespace lissom

#endif  // LISSOM_DB_FAMILY_KEYSPACE_H_
