// Transaction reads and changes several keys as one step. It reads the snapshot
// that it took when it began, together with its own changes. Commit applies the
// changes atomically; until then they are only in memory.
//
//   auto t = db->BeginTransaction();
//   std::string value;
//   absl::Status s = t->GetForUpdate({}, "stock", &value);
//   if (s.ok()) s = t->Put("stock", OneLess(value));
//   if (s.ok()) s = t->Commit({});  // kAborted: begin again.
//
// A conflict is a write of any kind after the snapshot to a key that the
// transaction changes or reads with GetForUpdate. With track_reads
// (TransactionOptions) all its reads count. docs/transactions.md has the
// promises and the limits.
//
// With TransactionOptions::read_latest it reads no snapshot of its own. A key
// conflicts only from its first change or GetForUpdate on, and the transaction
// keeps its changes and locks after kAborted and after a Commit that fails.
//
// Errors of all calls, besides those of the same call of DB:
// kAborted: a conflict (ErrorKind::kConflict), or waiting for a lock would be a
//   deadlock (kDeadlock). The changes are dropped and the locks released. Later
//   calls return the same status, until Commit or Rollback has ended it.
// kDeadlineExceeded: lock_timeout has passed. The call has changed no key.
//   Unless it was Commit, the transaction can continue.
// kFailedPrecondition: it has ended, or the database is read-only.
// kCancelled: the database was closed.
//
// Thread-compatible. It may outlive the DB. Destroying it rolls it back.
//
// What conflicts and locks cost:
// - A conflict check reads only memtables and tables that changed after the
//   snapshot, but for a range it visits all their entries in that range.
//   Overlapping ranges of a commit, or of consecutive locks, are checked only
//   once.
// - Other writes wait while an optimistic commit, or one with tracked reads, is
//   checked against the latest writes.
// - When many transactions wait for one key, a commit aborts only a few of
//   them. This is because a waiter that aborts passes the lock to the newest
//   waiter, unless the oldest has used a quarter of its timeout.
//
// How calls wait for locks:
// - Transactions cannot starve a waiting batch, range delete or ingestion. So a
//   new transaction may have to wait behind such a write, even for a key that
//   is not locked.
// - The call that would complete a deadlock returns kAborted. It does so at
//   once, unless it waits behind such a write.
// - Stalled writes can make a lock time out, because a new lock waits for
//   running writes that may have its key. The first lock after Open waits for
//   all queued writes, with a timeout of at least 10 s.
#ifndef LISSOM_TRANSACTION_H_
#define LISSOM_TRANSACTION_H_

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

  // Adds a put to the changes. Like the other changes, it locks its key unless
  // the transaction is optimistic, and has no effect if an argument is wrong.
  virtual absl::Status Put(std::string_view key, std::string_view value) = 0;
  // Adds a put whose value expires; see DB::PutWithExpiry.
  virtual absl::Status PutWithExpiry(std::string_view key,
                                     std::string_view value,
                                     absl::Time expires_at) = 0;
  // Adds the deletion of a key, which need not exist.
  virtual absl::Status Delete(std::string_view key) = 0;
  // Adds the deletion of all keys from `begin` on and before `end`. A write to
  // any key of the range is a conflict, even if that key did not exist.
  virtual absl::Status DeleteRange(std::string_view begin,
                                   std::string_view end) = 0;
  // Adds a merge operand; see DB::Merge.
  virtual absl::Status Merge(std::string_view key,
                             std::string_view operand) = 0;
  // Adds a put in `family`.
  virtual absl::Status Put(const ColumnFamily& family, std::string_view key,
                           std::string_view value) = 0;
  // Adds a put in `family` whose value expires.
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
  // Adds bytes for the write-ahead log only; see WriteBatch::PutLogData.
  virtual absl::Status PutLogData(std::string_view blob) = 0;

  // Reads a key as DB::Get does, but with the transaction's own changes. It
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
  // Reads several keys as Get does, all from one state of the database.
  // values[i] and statuses[i] are the answer for keys[i], which is in
  // families[i]. If the spans differ in length nothing is read, and every
  // status is kInvalidArgument; but `families` may be empty, for the default
  // family.
  virtual void MultiGet(const ReadOptions& options,
                        std::span<const ColumnFamily> families,
                        std::span<const std::string_view> keys,
                        std::span<PinnedValue> values,
                        std::span<absl::Status> statuses);
  void MultiGet(const ReadOptions& options,
                std::span<const std::string_view> keys,
                std::span<PinnedValue> values,
                std::span<absl::Status> statuses) {
    MultiGet(options, {}, keys, values, statuses);
  }
  // Returns an iterator that shows what Get would read now. It does not show
  // later changes of the transaction, and may outlive it. The result is never
  // null: an error is in its status().
  virtual std::unique_ptr<Iterator> NewIterator(const ReadOptions& options) = 0;
  virtual std::unique_ptr<Iterator> NewIterator(const ReadOptions& options,
                                                const ColumnFamily& family) = 0;
  std::unique_ptr<Iterator> NewIterator() { return NewIterator(ReadOptions()); }

  // Reads a key as Get does, and guards it as a change would. So Commit
  // succeeds only if no other write has changed the key since the snapshot,
  // even if the key did not exist. If `value` is null, the call only guards the
  // key, and returns OK even if it does not exist.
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

  // Marks this point for RollbackToSavePoint. Save points can be nested.
  virtual absl::Status SetSavePoint() = 0;
  // Removes the changes since the last save point, and the save point itself.
  // Locks stay, and so do the reads that Commit checks.
  // kInvalidArgument: there is no save point.
  virtual absl::Status RollbackToSavePoint() = 0;
  // Removes the last save point, and keeps the changes since then.
  // kInvalidArgument: there is no save point.
  virtual absl::Status PopSavePoint();

  // Gives a transaction with read_latest a snapshot to check against: a key
  // that it guards from now on conflicts with every write after `snapshot`.
  // With kLocks the call that guards the key returns kAborted then, and the
  // transaction can continue. Reads see the snapshot only through
  // ReadOptions::snapshot.
  // kInvalidArgument: read_latest is off, or the snapshot is null or of another
  // database.
  virtual absl::Status SetSnapshot(
      const std::shared_ptr<const Snapshot>& snapshot);

  // Applies the changes as DB::Write does, and ends the transaction. It also
  // ends it if it fails, except with read_latest: then the transaction keeps
  // its changes and locks until a Commit succeeds or it is rolled back. Without
  // changes it writes nothing, and checks only the keys of GetForUpdate.
  virtual absl::Status Commit(const WriteOptions& options) = 0;
  absl::Status Commit() { return Commit(WriteOptions()); }
  // The same with less memory, for a transaction with read_latest: changes of
  // 16 MiB or more are freed while they are applied, as they always are without
  // read_latest. If memory runs out then, every later call but Rollback fails.
  virtual absl::Status CommitAndFree(const WriteOptions& options);
  // Drops the changes, releases the locks, and ends the transaction.
  virtual absl::Status Rollback() = 0;

 protected:
  Transaction() = default;
};

}  // namespace lissom

#endif  // LISSOM_TRANSACTION_H_
