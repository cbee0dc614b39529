// Transaction reads and changes several keys as one atomic step. Its reads see
// the snapshot that it took when it began, together with its own changes.
// Commit applies the changes atomically; until then they are only in memory.
//
//   auto t = db->BeginTransaction();
//   std::string value;
//   absl::Status s = t->GetForUpdate({}, "stock", &value);
//   if (s.ok()) s = t->Put("stock", OneLess(value));
//   if (s.ok()) s = t->Commit({});  // kAborted: begin again.
//
// A transaction guards the keys that it changes or reads with GetForUpdate. A
// conflict occurs when any kind of write changes a guarded key after the
// snapshot was taken. With TransactionOptions::track_reads, all reads are
// checked for conflicts. docs/transactions.md describes the guarantees and the
// limits.
//
// With TransactionOptions::read_latest, the transaction does not read from a
// snapshot of its own. Another write to a key is then a conflict only if it
// comes after the key was first guarded. Such a transaction also keeps its
// changes and locks after kAborted and after a failed Commit.
//
// Every call can return the following errors, in addition to the errors of the
// corresponding DB function.
// kAborted: there was a conflict (ErrorKind::kConflict), or waiting for a lock
// would cause a deadlock (kDeadlock). The changes are discarded and the locks
// are released. Later calls return the same status until Commit or Rollback
// ends the transaction.
// kDeadlineExceeded: lock_timeout has expired. The call changed no key. The
// transaction can continue, unless the call was Commit.
// kFailedPrecondition: the transaction has ended, or the database is read-only.
// kCancelled: the database was closed.
//
// A transaction is thread-compatible, and may outlive the DB. Destroying it
// rolls it back.
//
// The cost of conflict checks and locks:
// - A conflict check reads only the memtables and SSTables that changed after
//   the snapshot. For a range, however, it visits all their entries in that
//   range. Overlapping ranges in a commit, or in consecutive lock requests, are
//   checked only once.
// - Other writes wait while an optimistic commit, or a commit with tracked
//   reads, is checked against the latest writes.
// - When many transactions wait for the same key, a commit aborts only a few of
//   them. The reason is that a waiter that aborts passes the lock to the newest
//   waiter, which is the least likely to conflict. It does not do so if the
//   oldest waiter has used up 25% of its timeout.
//
// How calls wait for locks:
// - Transactions cannot starve a waiting batch, range delete or ingestion. A
//   new transaction may therefore have to wait behind such a write, even for a
//   key that is not locked.
// - The call that would complete a deadlock cycle returns kAborted. It returns
//   immediately, unless it is queued behind a batch, range delete or ingestion.
// - A write stall can make a lock request time out, because a new lock waits
//   for writes in progress that may contain its key. The first lock after Open
//   waits for all queued writes, with a timeout of at least 10 seconds.
#ifndef LISSOM_TRANSACTION_H_
#define LISSOM_TRANSACTION_H_

#include <cstddef>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "lissom/column_family.h"
#include "lissom/export.h"
#include "lissom/iterator.h"
#include "lissom/options.h"
#include "lissom/pinned_value.h"
#include "lissom/snapshot.h"

namespace lissom {

class LISSOM_EXPORT Transaction {
 public:
  virtual ~Transaction() = default;
  Transaction(const Transaction&) = delete;
  Transaction& operator=(const Transaction&) = delete;

  // Adds a put to the transaction. Like the other changes, it locks its key
  // unless the transaction is optimistic, and has no effect if an argument is
  // invalid.
  virtual absl::Status Put(std::string_view key, std::string_view value) = 0;
  // Adds a put whose value expires; see DB::PutWithExpiry.
  virtual absl::Status PutWithExpiry(std::string_view key,
                                     std::string_view value,
                                     absl::Time expires_at) = 0;
  // Adds the deletion of a key, which need not exist.
  virtual absl::Status Delete(std::string_view key) = 0;
  // Adds the deletion of all keys in the range [begin, end). A write to any key
  // in the range is a conflict, even if that key did not exist before.
  virtual absl::Status DeleteRange(std::string_view begin,
                                   std::string_view end) = 0;
  // Adds a merge operand; see DB::Merge.
  virtual absl::Status Merge(std::string_view key,
                             std::string_view operand) = 0;
  // Adds a put in `family`.
  virtual absl::Status Put(const ColumnFamily& family, std::string_view key,
                           std::string_view value) = 0;
  // Adds a put with an expiring value in `family`.
  virtual absl::Status PutWithExpiry(const ColumnFamily& family,
                                     std::string_view key,
                                     std::string_view value,
                                     absl::Time expires_at) = 0;
  // Adds the deletion of a key in `family`.
  virtual absl::Status Delete(const ColumnFamily& family,
                              std::string_view key) = 0;
  // Adds the deletion of a range in `family`.
  virtual absl::Status DeleteRange(const ColumnFamily& family,
                                   std::string_view begin,
                                   std::string_view end) = 0;
  // Adds a merge operand in `family`.
  virtual absl::Status Merge(const ColumnFamily& family, std::string_view key,
                             std::string_view operand) = 0;
  // Adds bytes that are written only to the WAL; see WriteBatch::PutLogData.
  virtual absl::Status PutLogData(std::string_view blob) = 0;

  // Reads a key like DB::Get, but also sees the transaction's own changes. It
  // takes no lock.
  // kInvalidArgument: options.snapshot is set without read_latest.
  virtual absl::Status Get(const ReadOptions& options, std::string_view key,
                           std::string* value) = 0;
  virtual absl::Status Get(const ReadOptions& options, std::string_view key,
                           PinnedValue* value) = 0;
  virtual absl::Status Get(const ReadOptions& options,
                           const ColumnFamily& family, std::string_view key,
                           std::string* value) = 0;
  virtual absl::Status Get(const ReadOptions& options,
                           const ColumnFamily& family, std::string_view key,
                           PinnedValue* value) = 0;
  absl::Status Get(const ReadOptions& options, std::string_view key,
                   std::nullptr_t) {
    return Get(options, key, static_cast<std::string*>(nullptr));
  }
  absl::Status Get(const ReadOptions& options, const ColumnFamily& family,
                   std::string_view key, std::nullptr_t) {
    return Get(options, family, key, static_cast<std::string*>(nullptr));
  }
  // Reads several keys like Get, all from the same state of the database.
  // values[i] and statuses[i] are the result for keys[i], which is looked up in
  // families[i]. If `families` is empty, all keys are read from the default
  // column family. If the spans otherwise differ in length, nothing is read and
  // every status is kInvalidArgument.
  virtual void MultiGet(const ReadOptions& options,
                        std::span<const ColumnFamily> families,
                        std::span<const std::string_view> keys,
                        std::span<PinnedValue> values,
                        std::span<absl::Status> statuses) = 0;
  void MultiGet(const ReadOptions& options,
                std::span<const std::string_view> keys,
                std::span<PinnedValue> values,
                std::span<absl::Status> statuses) {
    MultiGet(options, {}, keys, values, statuses);
  }
  // Returns an iterator that sees what Get would read now. It does not see the
  // transaction's later changes, and may outlive the transaction. The result is
  // never null; errors are reported by its status().
  virtual std::unique_ptr<Iterator> NewIterator(const ReadOptions& options) = 0;
  virtual std::unique_ptr<Iterator> NewIterator(const ReadOptions& options,
                                                const ColumnFamily& family) = 0;
  std::unique_ptr<Iterator> NewIterator() { return NewIterator(ReadOptions()); }

  // Reads a key like Get, and guards it as if the transaction had changed it.
  // Commit then succeeds only if no other write has changed the key since the
  // snapshot, even if the key did not exist. If `value` is null, the call only
  // guards the key, and returns OK even if the key does not exist.
  virtual absl::Status GetForUpdate(const ReadOptions& options,
                                    std::string_view key,
                                    std::string* value) = 0;
  virtual absl::Status GetForUpdate(const ReadOptions& options,
                                    std::string_view key,
                                    PinnedValue* value) = 0;
  virtual absl::Status GetForUpdate(const ReadOptions& options,
                                    const ColumnFamily& family,
                                    std::string_view key,
                                    std::string* value) = 0;
  virtual absl::Status GetForUpdate(const ReadOptions& options,
                                    const ColumnFamily& family,
                                    std::string_view key,
                                    PinnedValue* value) = 0;
  absl::Status GetForUpdate(const ReadOptions& options, std::string_view key,
                            std::nullptr_t) {
    return GetForUpdate(options, key, static_cast<std::string*>(nullptr));
  }
  absl::Status GetForUpdate(const ReadOptions& options,
                            const ColumnFamily& family, std::string_view key,
                            std::nullptr_t) {
    return GetForUpdate(options, family, key,
                        static_cast<std::string*>(nullptr));
  }

  // Sets a save point for RollbackToSavePoint. Save points can be nested.
  virtual absl::Status SetSavePoint() = 0;
  // Removes the changes since the last save point, and the save point itself.
  // It releases no locks, and Commit still checks the reads that were made
  // since the save point.
  // kInvalidArgument: there is no save point.
  virtual absl::Status RollbackToSavePoint() = 0;
  // Removes the last save point, and keeps the changes since then.
  // kInvalidArgument: there is no save point.
  virtual absl::Status PopSavePoint() = 0;

  // Gives a transaction with read_latest a snapshot to check conflicts against.
  // A key that the transaction guards from now on has a conflict if it was
  // written after `snapshot`. With kLocks, the call that guards such a key
  // returns kAborted, and the transaction can continue. Reads use the snapshot
  // only if you pass it in ReadOptions::snapshot.
  // kInvalidArgument: read_latest is false, or the snapshot is null or belongs
  // to another database.
  virtual absl::Status SetSnapshot(
      const std::shared_ptr<const Snapshot>& snapshot) = 0;

  // Applies the changes like DB::Write, and ends the transaction. A failed
  // Commit also ends the transaction, except with read_latest, where the
  // transaction keeps its changes and locks until a Commit succeeds or it is
  // rolled back. If there are no changes, Commit writes nothing, and checks
  // only the keys that were read with GetForUpdate.
  virtual absl::Status Commit(const WriteOptions& options) = 0;
  absl::Status Commit() { return Commit(WriteOptions()); }
  // Commits a transaction with read_latest using less memory than Commit. If
  // the changes total 16 MiB or more, their memory is freed while they are
  // applied, as it always is without read_latest. If memory runs out at that
  // point, every later call except Rollback fails.
  virtual absl::Status CommitAndFree(const WriteOptions& options) = 0;
  // Discards the changes, releases the locks, and ends the transaction.
  virtual absl::Status Rollback() = 0;

 protected:
  Transaction() = default;
};

}  // namespace lissom

#endif  // LISSOM_TRANSACTION_H_
