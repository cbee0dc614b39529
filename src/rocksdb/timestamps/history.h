// History is the state of an open column family with timestamps: the order of
// its stored keys, and its cutoff, which RocksDB calls full_history_ts_low.
// Reads at a timestamp below the cutoff fail, so compactions may drop the
// versions that only such reads would need (pruning.h).
//
// The cutoff is an entry of the family itself. Checkpoints, backups and
// followers therefore have it, and it is dropped with the family.
//
// A repair can lose that entry, or bring an older one back. It then leaves a
// marker file in the directory, which the next open for writing turns into an
// entry of each family. Reads fail until the program has set the cutoff again.
//
// Invariant: the tables that a read, a copy or a recovery finds were never
//   pruned with a higher cutoff than the one that it finds, unless it also
//   finds that the cutoff may be lost.
// Threads: thread-safe. All functions throw their errors.
#ifndef LISSOM_SRC_ROCKSDB_TIMESTAMPS_HISTORY_H_
#define LISSOM_SRC_ROCKSDB_TIMESTAMPS_HISTORY_H_

#include <rocksdb/c.h>

#include <atomic>
#include <memory>
#include <string>
#include <string_view>

#include "lissom/db.h"
#include "src/rocksdb/timestamps/layout.h"
#include "util/threads/mutex.h"

namespace lissom::rocksdb_c {

struct Family;

// Counts the checkpoints and backups of a database that are being made.
class CopyCount {
 public:
  // Counts one copy while it exists.
  class Scope {
   public:
    explicit Scope(CopyCount& count) : count_(count) { ++count_.running_; }
    ~Scope() { --count_.running_; }
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;

   private:
    CopyCount& count_;
  };

  bool is_zero() const { return running_ == 0; }

 private:
  std::atomic<int> running_ = 0;
};

class History {
 public:
  // Loads the cutoff, completes a trim that a crash has interrupted, and then
  // lets compactions prune. `database` must outlive all calls.
  static std::shared_ptr<History> Open(const rocksdb_t& database,
                                       const Family& family);
  History(const rocksdb_t& database, const Family& family);  // Use Open.

  const VersionOrder& order() const { return *order_; }

  // Returns an iterator over the stored entries.
  std::unique_ptr<Iterator> NewIterator(const ReadOptions& options) const;
  // Returns such an iterator for a read at `timestamp`, and rejects the read if
  // that is below the cutoff. The iterator stays complete if the cutoff rises.
  std::unique_ptr<Iterator> NewIteratorAt(const ReadOptions& options,
                                          std::string_view timestamp) const;

  // Returns an empty string if there is none. Throws if it may be lost.
  std::string Cutoff() const;
  // Returns when the new cutoff is durable. Rejects a lower one.
  void RaiseCutoff(std::string_view timestamp);
  // Returns the cutoff that a compaction may use if it begins now.
  std::string CutoffForPruning();

  // Rejects a timestamp of the wrong size, or one that is below the cutoff.
  void CheckNotBelowCutoff(std::string_view timestamp) const;

  // Durably removes all versions that are newer than `timestamp`. Requires:
  // CheckNotBelowCutoff accepts it, and the program cannot use the family yet.
  void Trim(std::string_view timestamp);

 private:
  // Both take one of the keys of the state. An empty timestamp means none.
  std::string Load(std::string_view key) const;
  void Store(std::string_view key, std::string_view timestamp);

  std::string StoredCutoff() const;  // After a repair, it may be too low.
  void CheckNotBelow(std::string_view timestamp, std::string_view cutoff) const;

  void FinishTrim(std::string_view timestamp);
  void DistrustState();

  DB& db_;
  const CopyCount& copies_;
  const bool is_read_only_;
  const ColumnFamily family_;
  const std::shared_ptr<const VersionOrder> order_;

  std::atomic<bool> cutoff_may_be_lost_;
  Mutex raise_mu_;  // Held while the cutoff is written. Taken before mu_.
  mutable Mutex mu_;
  std::string cutoff_ ABSL_GUARDED_BY(mu_);
  std::string cutoff_for_pruning_ ABSL_GUARDED_BY(mu_);
};

// Repairs a database that may have families with timestamps, and leaves the
// marker file if their state may be lost.
void RepairWithHistories(const Options& options, const std::string& path);
// Durably removes that file, if it exists.
void RemoveRepairMarker(FileSystem& files, const std::string& path);

// Returns the history of a family, and rejects a family without timestamps.
History& HistoryOf(const Family& family);

// Rejects a timestamp of another size than `expected`, which is 0 for a family
// without timestamps.
void CheckTimestampSize(std::string_view timestamp, size_t expected);

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_TIMESTAMPS_HISTORY_H_
