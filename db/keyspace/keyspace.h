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
// Threads: the mutex of the owner guards the memtables, the current options and
//   the scheduler. The functions that use them assert that it is held, because
//   clang's analysis does not know that the owner's mutex is mu_. All others
//   are thread-safe.
#ifndef LISSOM_DB_KEYSPACE_KEYSPACE_H_
#define LISSOM_DB_KEYSPACE_KEYSPACE_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <vector>

#include "db/compaction/compaction_scheduler.h"
#include "db/memtable/memtable.h"
#include "db/read/reader.h"
#include "db/version/version_set.h"
#include "lissom/metrics.h"
#include "lissom/options.h"
#include "util/mutex.h"

namespace lissom {

// Everything that a Keyspace may touch. What is referred to outlives it.
struct KeyspaceDeps {
  const ColumnFamilyOptions& options;  // With all sizes set.
  const VersionSet& versions;
  Mutex& mu;  // The owner's.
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
  };

  // How close the tree is to the limits at which writes stop. WriteThrottle
  // says what the numbers mean.
  struct Pressure {
    double level0 = 0;   // Tables of level 0.
    double pending = 0;  // Bytes that compactions still have to rewrite.
  };

  // `memtable` is the active one, or null. The Reader shows it and the current
  // version.
  Keyspace(KeyspaceDeps deps, Ref<const Memtable> memtable);

  uint32_t family() const { return source_.family; }  // The id.
  const TableSource& source() const { return source_; }
  // As they were at the beginning. Use them for what SetOptions cannot change.
  const ColumnFamilyOptions& options() const { return options_; }
  // The current options, for a job: they may change while it runs. Requires:
  // the owner's mutex is not held.
  ColumnFamilyOptions CopyOfOptions() const;
  // That of the current options.
  size_t write_buffer_size() const {
    return write_buffer_size_.load(std::memory_order_relaxed);
  }
  const KeyOrder& order() const { return order_; }
  Reader& reader() { return reader_; }
  // An empty one if the family was dropped.
  std::shared_ptr<const Version> version() const;

  // Requires, like the functions below: the owner's mutex is held. With
  // std::cref, clang checks the lock here. For a plain reference it checks the
  // lock after the return, where it has forgotten AssertHeld.
  const ColumnFamilyOptions& current_options() const {
    mu_.AssertHeld();
    return std::cref(current_options_);
  }
  // Throws no exception. Requires: `options` are valid, and have all sizes set.
  void SetOptions(ColumnFamilyOptions options);
  CompactionScheduler& compactions() {
    mu_.AssertHeld();
    return std::ref(compactions_);
  }
  // While compactions are paused the tree has no limits, because writes would
  // wait for work that does not begin.
  //
  // Has level 0 of `version` reached level0_stop_writes_trigger?
  bool Level0IsFull(const Version& version) const;
  // Which of the limits at which writes stop has `version` reached? nullopt:
  // none.
  std::optional<StallCause> LimitReached(const Version& version) const;
  Pressure PressureOf(const Version& version) const;

  // Null: no change came since the last Seal.
  const Ref<const Memtable>& active() const {
    mu_.AssertHeld();
    return std::cref(active_);
  }
  size_t active_bytes() const;
  bool active_is_empty() const;
  // Asks the owner to flush the active memtable soon, though it is not full.
  // This has no effect if another one is active than that with this log.
  void RequestFlush(uint64_t log_number) {
    mu_.AssertHeld();
    requested_log_ = log_number;
  }
  // Was a flush of the active memtable requested?
  bool flush_requested() const;
  // Newest first. Memtables are flushed oldest first, so the last one is next.
  const std::vector<Sealed>& sealed() const {
    mu_.AssertHeld();
    return std::cref(sealed_);
  }
  // All changes in the active memtable are newer than this sequence.
  SequenceNumber sealed_sequence() const {
    mu_.AssertHeld();
    return sealed_sequence_;
  }
  size_t sealed_bytes() const;
  // The oldest log that has changes of these memtables, except for those that
  // were sealed at `flushed` or before.
  static constexpr uint64_t kNoLog = std::numeric_limits<uint64_t>::max();
  uint64_t OldestLogAfter(SequenceNumber flushed) const;
  // All memtables, oldest first, as RunFlush wants them.
  std::vector<Ref<const Memtable>> Memtables() const;
  // Are all memtables flushed that were sealed at `sequence` or before?
  bool IsFlushedThrough(SequenceNumber sequence) const;

  // Are there fewer than max_write_buffer_number memtables, so that the active
  // one may be sealed?
  bool MaySeal() const;
  // Does a batch of `bytes`, which is larger than a memtable should be, fit
  // beside the sealed memtables?
  bool HasRoomFor(size_t bytes) const;

  // Seals the active memtable. `next` follows it, or null. The other arguments
  // are as in Sealed; `last_sequence` is the last one that was used. If this
  // throws an exception, the memtable may be sealed, but reads do not see
  // `next`.
  void Seal(SequenceNumber last_sequence, bool has_unlogged,
            uint64_t next_log_number, Ref<const Memtable> next);
  // Reads see `memtable` from now on. Requires: there is no active one.
  void Begin(Ref<const Memtable> memtable);
  // Removes the oldest sealed memtable. Requires: the current version has its
  // table.
  void DropFlushed();
  // Removes all sealed memtables. Requires: the current version has their
  // changes.
  void DropAllSealed();
  // Replaces all memtables by `memtable`, which is empty or null. Throws no
  // exception. Reads see it after the next PublishView. Requires: the current
  // version has the changes of the old memtables.
  void RestartWith(Ref<const Memtable> memtable);
  // The family was dropped: frees everything that only new reads would need.
  // Iterators continue.
  void Drop();
  // Makes reads see the current version. Call it after a compaction was
  // installed. The functions above do it, too, except for RestartWith.
  // Requires: the current version has no table of the active memtable.
  void PublishView();

 private:
  // Makes reads see the memtables and this version.
  void Show(VersionSet::Flushed current);

  const ColumnFamilyOptions& options_;
  const TableSource& source_;  // The Reader keeps it alive, and the order.
  const KeyOrder& order_;
  const VersionSet& versions_;
  Mutex& mu_;
  const std::function<void()> before_new_view_;
  Ref<const Memtable> active_ ABSL_GUARDED_BY(mu_);
  std::vector<Sealed> sealed_ ABSL_GUARDED_BY(mu_);  // Newest first.
  SequenceNumber sealed_sequence_ ABSL_GUARDED_BY(mu_) = 0;
  // The log of the memtable that should be flushed soon.
  uint64_t requested_log_ ABSL_GUARDED_BY(mu_) = kNoLog;
  ColumnFamilyOptions current_options_ ABSL_GUARDED_BY(mu_);
  std::atomic<size_t> write_buffer_size_;  // Relaxed: only a number.
  CompactionScheduler compactions_ ABSL_GUARDED_BY(mu_);
  Reader reader_;  // Only Publish needs mu_.
};

}  // namespace lissom

#endif  // LISSOM_DB_KEYSPACE_KEYSPACE_H_
