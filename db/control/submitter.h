// Submitter takes a batch from the user through the three stages of a write:
//
//   admit   it is checked, and waits for Backpressure and for locks
//   commit  WritePath queues it, and adds it to the WAL and the memtables
//   sync    WriteLogs makes it durable, within the commit or for SyncWal
//
// backpressure.h lists everything for which a write waits because the database
// has no room for it, also as the leader of the queue.
//
// Writes ignore the LockTable until a transaction wants its first lock. From
// then on the queue rejects each write that has no Pass, and the write gets one
// and comes again. That first lock waits for the writes that were queued
// already. So no write that saw no lock can change a locked key.
//
// Threads: thread-safe.
#ifndef LISSOM_DB_CONTROL_SUBMITTER_H_
#define LISSOM_DB_CONTROL_SUBMITTER_H_

#include <atomic>
#include <cstdint>
#include <string_view>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "db/control/backpressure.h"
#include "db/control/flush_triggers.h"
#include "db/core/db_deps.h"
#include "db/family/batch_checker.h"
#include "db/write/lock_table.h"
#include "lissom/column_family.h"
#include "lissom/options.h"
#include "lissom/write_batch.h"
#include "util/error.h"

namespace lissom {

// How a write, such as the commit of a transaction, differs from a plain one.
struct CommitTerms {
  const WriteCheck* check = nullptr;  // See WriteRequest. Null: none.
  bool holds_locks = false;           // Of all keys that it changes.
  absl::Duration lock_timeout = absl::InfiniteDuration();  // Otherwise.
  bool releases_batch = false;         // If it can: see WriteRequest.
  bool* has_released_batch = nullptr;  // Gets whether it did. May be null.
  uint64_t* first_sequence = nullptr;  // Gets that of the write. May be null.
};

// The padding keeps what transactions change away from plain writes.
// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding)
class Submitter {
 public:
  // `database`: DbCore::number.
  Submitter(const DbDeps& deps, uint64_t database, Backpressure& backpressure,
            FlushTriggers& triggers);

  // As in DbCore.
  absl::Status Write(const WriteOptions& options, const WriteBatch& batch);
  absl::Status PutLarge(const WriteOptions& options, const ColumnFamily& family,
                        std::string_view key, std::string_view value);

  // The rest is for transactions.
  absl::Status Commit(const WriteOptions& options, const WriteBatch& batch,
                      const CommitTerms& terms) {
    if (deps_.families.closed()) return ClosedError();
    return SubmitAny(options, batch, &terms);
  }
  // As LockTable::Owner::Lock. It also makes writes honour the locks.
  absl::Status Lock(LockTable::Owner& owner, const LockedKeys& keys,
                    absl::Duration timeout);
  Backpressure& backpressure() const { return backpressure_; }
  LockTable& locks() const { return deps_.locks; }
  MetricsRecorder& metrics() const { return deps_.metrics; }
  absl::Status latched() const { return deps_.writes.latched(); }
  std::atomic<uint64_t>& open_transactions() { return open_transactions_; }

 private:
  // Writes `request`. `batch` has the same changes, but the value of a large
  // put may be missing. `terms` is null if this is no commit.
  absl::Status Submit(const WriteOptions& options, const WriteBatch& batch,
                      WriteRequest& request, const CommitTerms* terms);
  // The same for a batch that needs a feature, or was made with handles of
  // column families.
  absl::Status SubmitSpecial(const WriteOptions& options,
                             const WriteBatch& batch, WriteRequest& request,
                             const CommitTerms* terms);
  // For any batch. It may be invalid, and its puts may need an expiry.
  absl::Status SubmitAny(const WriteOptions& options, const WriteBatch& batch,
                         const CommitTerms* terms);
  absl::Status HandleClockJumpFor(const WriteOptions& options,
                                  const WriteBatch& batch,
                                  ExpiryClock::Reading time);
  absl::Status Enqueue(const WriteBatch& batch, WriteRequest& request,
                       const CommitTerms* terms);
  absl::Status AwaitPass(const WriteBatch& batch, const WaitLimit& wait_limit,
                         const CommitTerms* terms, LockTable::Pass& pass);
  absl::Duration ExpireAfterOf(uint32_t family) const;

  const DbDeps deps_;
  const uint64_t database_;
  Backpressure& backpressure_;
  FlushTriggers& triggers_;
  const WriteRequest blank_;  // Write begins with a copy of it.
  BatchChecker checker_;
  // No write without a Pass is queued any more. Release and acquire in Lock:
  // those writes are visible.
  std::atomic<bool> locks_hold_{false};
  // Relaxed: only a count. Plain writes do not read its cache line.
  alignas(64) std::atomic<uint64_t> open_transactions_{0};
};

}  // namespace lissom

#endif  // LISSOM_DB_CONTROL_SUBMITTER_H_
