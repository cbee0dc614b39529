// The public Iterator. It turns the internal entries of a View into the user
// keys and values that are visible at one sequence.
//
// It reads from inner_, which merges all memtables and tables. The position of
// inner_ depends on the direction:
//   forward   inner_ is at the entry that is shown.
//   run       The last move was a step of run_, in either direction. inner_ is
//             at the entry that is shown.
//   reverse   inner_ is before all entries of the key that is shown. The key
//             and its value are copied, because the newest visible version is
//             the last one that a backward scan meets.
//   merged    A forward move has found merge operands. inner_ is at an older
//             version of the key that is shown, or after this key. The key and
//             its value are copied.
//   apart     As forward or reverse, but the value is in a blob file. The key
//             and the reference are copied, and the value may be read later.
// If a key has many versions, the iterator steps over a few of them and then
// seeks past the rest, in both directions.
//
// The keys of a damaged table may be out of order. A seek could then lead back
// to earlier keys. So if a move finds a key on the wrong side of its start, it
// fails with kDataLoss.
#ifndef LISSOM_DB_READ_DB_ITERATOR_H_
#define LISSOM_DB_READ_DB_ITERATOR_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>

#include "db/metrics/metrics_recorder.h"
#include "db/read/error_iterator.h"  // Callers need both.
#include "db/read/expiry_era.h"
#include "db/read/fold_cache.h"
#include "db/read/view.h"
#include "lissom/clock.h"
#include "lissom/iterator.h"
#include "lissom/logger.h"
#include "lissom/merge_operator.h"
#include "lissom/options.h"
#include "table/format/internal_key.h"
#include "table/table_counters.h"
#include "util/error.h"
#include "util/threads/fork.h"

namespace lissom {

// Everything that an iterator may touch. All iterators of a database share it,
// and it lives as long as the last of them.
struct IteratorCore {
  KeyOrder order;
  OpenMark mark;  // Open until the database is closed.
  std::shared_ptr<Logger> log;
  std::shared_ptr<Clock> clock;        // May be null if no read has a deadline.
  MetricsRecorder* metrics = nullptr;  // Null: nothing is counted.
  const TableCounters* table_counters = nullptr;  // May be null.
  // A seek is a sample if its random number is below this. Relaxed.
  std::atomic<uint64_t> max_seek_draw{UINT64_MAX};
  // Called when an iterator has released its View, because it ends or was
  // refreshed. Files that only this View needed can be deleted then. Not called
  // after the database was closed.
  std::function<void(bool ends)> released;

  // Called when reads have lost so much time on tombstones or on extra runs
  // (lost_time.h) that a flush or a compaction may be worth its cost.
  // `memtable_id` is that of the newest memtable if it should be flushed, and 0
  // for a compaction. It is called on the thread of a reader, so it must be
  // quick. Not called after the database was closed.
  std::function<void(uint64_t memtable_id)> reads_are_slow;
  // Null: moves to keys that have merge operands fail.
  std::shared_ptr<const MergeOperator> merge_operator;
  std::unique_ptr<FoldCache> folds;  // May be null. Get uses it, too.
  // The id of the newest memtable, and how many of its tombstones were
  // skipped. Relaxed: a lost count only delays a flush.
  std::atomic<uint64_t> newest_memtable_id{0};
  std::atomic<uint64_t> skipped_in_newest{0};

  explicit IteratorCore(KeyOrder o,
                        OpenMark::Users users = OpenMark::Users::kProcess)
      : order(std::move(o)), mark(users) {}

  void NoteSlowReads(uint64_t memtable_id = 0) const {
    if (reads_are_slow != nullptr && mark.open()) reads_are_slow(memtable_id);
  }
  // Returns why nothing can be read any more. Requires: !mark.open().
  absl::Status EndError() const {
    return mark.inherited() ? InheritedError() : ClosedError();
  }
};

// A View, and the sequence and the time at which to read it.
struct ReadPoint {
  Ref<const View> view;
  SequenceNumber sequence = 0;
  ReadTime time = {};  // May be unknown if no value expires.
};

// `refresh` returns the read point. The iterator calls it when it is created
// and at every Refresh.
std::unique_ptr<Iterator> NewDbIterator(
    std::shared_ptr<IteratorCore> core,
    std::function<absl::StatusOr<ReadPoint>()> refresh,
    const ReadOptions& options);

}  // namespace lissom

#endif  // LISSOM_DB_READ_DB_ITERATOR_H_
