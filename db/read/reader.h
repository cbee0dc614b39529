// Reader is the read path of an open database. It answers Get, MultiGet,
// NewIterator and GetSnapshot from the View that its owner publishes.
//
// A read takes the View first, then the visible sequence (see view.h). A Get
// of cached data runs inside an epoch, without a lock, a reference count or an
// allocation. To read a file, it leaves the epoch and keeps only its View and
// that table. An iterator keeps its View and the owner of the Reader alive.
//
// Expiry: a read judges all values by one time. Its View must have all writes
// up to this time. Otherwise a value that was replaced before it expired could
// seem to be missing. So the View must still be the current one after the clock
// and then the sequence were read. A Get reads the clock only when it has
// found a put with expiry, and looks again if this order could matter.
//
// Threads: thread-safe, but only one thread at a time may call Publish.
//
// Lifetime: calls after Close return kCancelled. So do calls that were running
// at Close and then failed, because the next process or handle that opens the
// directory may have removed the table that they needed. Iterators and pinned
// values may outlive Close. An iterator keeps what it needs of the Reader alive
// through the `self` that NewIterator gets.
#ifndef LISSOM_DB_READ_READER_H_
#define LISSOM_DB_READ_READER_H_

#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "db/metrics/metrics_recorder.h"
#include "db/read/db_iterator.h"
#include "db/read/point_lookup.h"
#include "db/read/shown_state.h"
#include "db/read/snapshot_list.h"
#include "db/read/view.h"
#include "lissom/options.h"
#include "lissom/pinned_value.h"
#include "util/threads/per_thread.h"

namespace lissom {

struct ReaderDeps {  // Everything that reads may touch.
  std::shared_ptr<const TableSource> source;
  // The last sequence that reads may see. Outlives the Reader.
  const std::atomic<SequenceNumber>& visible;
  std::shared_ptr<SnapshotList> snapshots;  // Of the whole database.
  std::shared_ptr<Logger> log;
  std::shared_ptr<Clock> clock;  // For deadlines.
  // Has the files deleted that no reader needs any more, without waiting for
  // it. May be null. Not called after Close.
  std::function<void()> delete_obsolete_files;
  // Outlives the Reader and its iterators.
  MetricsRecorder& metrics;
  OpenMark::Users users = OpenMark::Users::kProcess;
  // See IteratorCore::reads_are_slow. May be null.
  std::function<void(uint64_t memtable_id)> reads_are_slow = nullptr;
  // Null: reads of keys that have merge operands fail.
  std::shared_ptr<const MergeOperator> merge_operator = nullptr;
  // The number of open iterators of several Readers. Outlives the iterators.
  // May be null.
  SpreadCount* iterator_count = nullptr;
  // A filter may change the value under merge operands, and its sequence stays
  // the same. So the results of merges are not cached then.
  bool has_compaction_filter = false;
  // What a read-only database shows. The View of Publish is then only for
  // states without this family. Outlives the Reader. Null: the database is
  // writable.
  const Published<ShownState>* shown = nullptr;
};

// kFailedPrecondition: the error of calls on a column family that was dropped.
absl::Status DroppedFamilyError();

class Reader {
 public:
  explicit Reader(ReaderDeps deps);

  // These functions are described in lissom/db.h.
  absl::Status Get(const ReadOptions& options, std::string_view key,
                   std::string* value) const;
  absl::Status Get(const ReadOptions& options, std::string_view key,
                   PinnedValue* value) const;
  absl::StatusOr<absl::Time> GetExpiry(const ReadOptions& options,
                                       std::string_view key) const;
  // Returns an error that concerns all keys, or sets the status of each key.
  absl::Status MultiGet(const ReadOptions& options,
                        std::span<const std::string_view> keys,
                        std::span<PinnedValue> values,
                        std::span<absl::Status> statuses) const;
  // `self` points to this Reader, and keeps everything alive that the Reader
  // refers to.
  std::unique_ptr<Iterator> NewIterator(const ReadOptions& options,
                                        std::shared_ptr<Reader> self);
  // A place for such pointers, so that threads need not share one count. Close
  // and Drop empty it.
  ThreadPointers<Reader>& selves() { return selves_; }
  std::unique_ptr<const Snapshot> GetSnapshot();
  absl::StatusOr<std::vector<uint64_t>> ApproximateSizes(
      std::span<const KeyRange> ranges) const;
  // Checks the tables for DB::VerifyChecksums. For `gone` see
  // lissom::VerifyTables.
  absl::Status VerifyTables(std::set<uint64_t>* gone = nullptr) const;
  // Opens each table of the readers, several at a time, and returns the first
  // corruption of one that reads need. Other errors, such as a lack of file
  // descriptors, are left to the reads.
  static absl::Status OpenAllTables(std::span<const Reader* const> readers);
  SequenceNumber LatestSequence() const {
    return deps_.visible.load(std::memory_order_acquire);
  }

  // The time by which a read that begins now tells which values of a batch have
  // expired. Like new values, they are not judged by a time before a jump back.
  // kInvalidArgument: the snapshot is of another database.
  absl::StatusOr<ExpiryTime> TimeOfRead(const ReadOptions& options) const;
  const ViewHolder& views() const { return views_; }
  const IteratorCore& iterator_core() const { return *core_; }

  // The functions below are for the owner.
  bool closed() const { return !core_->mark.open(); }
  void Close() {
    core_->mark.Close();
    selves_.End();
  }
  // Makes `view` the one that reads see. One thread at a time may call this.
  void Publish(Ref<const View> view);
  // The column family was dropped. Call this before an empty View is published,
  // so that reads of that View can find out why it is empty. Iterators
  // continue with the View that they have.
  void Drop() {
    (deps_.shown != nullptr ? left_ : dropped_)
        .store(true, std::memory_order_release);
    selves_.End();
  }
  // True: the result of a read is no answer. Never in a read-only database: its
  // snapshots keep the family, so each read finds out itself whether it fails.
  bool dropped() const { return dropped_.load(std::memory_order_acquire); }
  // See util/threads/published.h. Call it without holding a lock.
  bool Reclaim() { return views_.Reclaim(); }
  // Iterators may still need files of replaced Views, so these files cannot be
  // deleted now. If there are iterators, the next one that releases its View
  // calls delete_obsolete_files. If other iterators need files then, the owner
  // calls this function again.
  void DeleteAfterIterators();
  uint64_t open_iterators() const { return iterators_.Get(); }
  const ReaderDeps& deps() const { return deps_; }

 private:
  // With kExpiry a value in a blob file is not read.
  enum class Wanted : uint8_t { kValue, kExpiry };
  // The keys of a MultiGet that are looked up together, and their results.
  struct Batch {
    std::span<LookupRequest> requests;
    std::span<PinnedValue> values;
    std::span<absl::Status> statuses;
  };

  // Looks up `key`. If it has a value, calls use(result) inside the epoch of
  // the lookup.
  template <Wanted kWanted = Wanted::kValue, typename Use>
  absl::Status Lookup(const ReadOptions& options, std::string_view key,
                      Use use) const;
  // Does the same in a given view.
  template <Wanted kWanted = Wanted::kValue, typename Use>
  absl::Status LookupIn(ReadView& view, const LookupKey& key,
                        const TableReadOptions& options,
                        const ReadOptions& read,
                        MetricsRecorder::Local& metrics, Use use) const;
  // Calls ChargeLookup (lost_time.h). Leaves the epoch.
  void SampleLookup(ReadView& view, std::string_view key,
                    uint32_t passed) const;
  // Continues a lookup that has found an operand, a put with expiry or a
  // value in a blob file.
  absl::Status FinishLookup(ReadView& view, const LookupKey& key,
                            const TableReadOptions& options,
                            const ReadOptions& read, LookupResult* result,
                            Wanted wanted) const;
  // Ends the requests of a batch that have found an operand or a value that is
  // in a blob file: bit i of `left` stands for request i. Leaves the epoch.
  void FinishBatch(ReadView& view, const Batch& batch, uint32_t left,
                   const TableReadOptions& options, const ReadOptions& read,
                   MetricsRecorder::Local& metrics) const;
  // Does the work of MultiGet. False: it must begin again.
  absl::StatusOr<bool> LookupAll(const ReadOptions& options,
                                 std::span<const std::string_view> keys,
                                 std::span<PinnedValue> values,
                                 std::span<absl::Status> statuses,
                                 MetricsRecorder::Local& metrics) const;
  // Only compares addresses, so it needs no epoch.
  bool IsCurrent(const View& view) const { return views_.current() == &view; }
  bool only_in_snapshots() const {
    return left_.load(std::memory_order_acquire);
  }
  // Returns the sequence at which to read `view`, which it may replace.
  absl::StatusOr<SequenceNumber> ReadSequence(const ReadOptions& options,
                                              ReadView& view) const;
  // The same without the fast path. Also sets *time, unless that is null.
  // Requires: `snapshot` is null or of this database.
  SequenceNumber Retake(const Snapshot* snapshot, ReadView& view,
                        ReadTime* time) const;
  // The same for a reader that keeps its View. Fails if the family is gone.
  absl::StatusOr<ReadPoint> PointOf(const Snapshot* snapshot) const;
  // Replaces the error of a read by that of a closed database, because after
  // Close the error says nothing about the database. OK and kNotFound are
  // answers and stay. Requires: closed().
  void Settle(absl::Status& status) const;
  void OnViewReleased(bool iterator_ends);

  const ReaderDeps deps_;
  const std::shared_ptr<IteratorCore> core_;
  ViewHolder views_;
  // The current View, but null with deps_.shown. So one comparison tells a read
  // whether it needs Retake. Release in Publish, before any later sequence.
  std::atomic<const View*> plain_view_{nullptr};
  std::atomic<bool> dropped_{false};  // Release in Drop().
  std::atomic<bool> left_{false};     // The same, with deps_.shown.
  // A MultiGet has met a put with expiry, so from now on each one reads the
  // clock. Relaxed: one that misses the change sets it itself.
  mutable std::atomic<bool> meets_expiry_{false};

  // Files of replaced Views cannot be deleted while iterators need them. These
  // fields have the number of iterators, and whether the next iterator that
  // releases its View should delete obsolete files. Sequentially consistent:
  // the owner calls DeleteAfterIterators and then open_iterators; the last
  // iterator subtracts itself and then looks at purge_wanted_. So one of them
  // sees the other.
  SpreadCount iterators_;
  std::atomic<bool> purge_wanted_{false};
  ThreadPointers<Reader> selves_;
};

}  // namespace lissom

#endif  // LISSOM_DB_READ_READER_H_
