// SpaceAdmission makes a batch that contains a put or a merge wait while there
// is no space for it: while max_space_bytes is used up, while the disk has no
// space for it (disk_allowance.h), and while level 0 is full and its compaction
// has failed.
//
// The batch waits before it joins the queue of writes, so that deletes, which
// may free space, do not queue behind it. It waits only as long as background
// work may free space. Then it has the memtables flushed, and at last it fails.
// Deletes wait in the same way before they fill the disk, but fail only if they
// would take what the next Open needs.
// docs/internals/engine.md ("Disk space") says why each wait ends.
//
// Threads: thread-safe.
#ifndef LISSOM_DB_CONTROL_SPACE_ADMISSION_H_
#define LISSOM_DB_CONTROL_SPACE_ADMISSION_H_

#include <atomic>
#include <cstdint>
#include <map>
#include <string>

#include "absl/status/status.h"
#include "db/control/disk_allowance.h"
#include "db/control/memtable_sealer.h"
#include "db/core/db_deps.h"
#include "db/jobs/compaction_manager.h"
#include "db/jobs/db_state.h"
#include "db/jobs/file_cleaner.h"
#include "db/jobs/flush_manager.h"
#include "lissom/write_batch.h"

namespace lissom {

using SpaceAdmissionDeps =
    DepsOn<part::Options, part::Directory, part::Metrics, part::Space,
           part::Writes, part::State, part::Families, part::Cleaner,
           part::Compactions, part::Flushes, part::Sealer>;

class SpaceAdmission {
 public:
  explicit SpaceAdmission(const SpaceAdmissionDeps& deps)
      : deps_(deps), allowance_(deps) {}

  // `batch` is null if the write counts as one of deletes.
  // `bytes`: the size of the whole write. `level0_is_full`: that of some column
  // family may be. kResourceExhausted: waiting does not help. If the database
  // closes or refuses writes, this returns OK and leaves the error to the
  // queue. Requires: no lock is held.
  absl::Status AdmitWrite(const WriteBatch* batch, uint64_t bytes,
                          const WaitLimit& wait_limit, bool level0_is_full,
                          DiskAllowance::PendingPut* pending);
  // The same for tables of `bytes` that these families are about to ingest.
  absl::Status AdmitTables(uint64_t bytes, const Keyspaces& keyspaces);
  using OnWritten = absl::FunctionRef<void(uint64_t bytes)>;
  // Waits until the disk has space for copies of `bytes` and for the next step
  // of a compaction, and calls `copy`. Meanwhile puts, compactions and other
  // copies leave it space for the bytes that it has not reported as written.
  // kResourceExhausted: there is no space, and `frees_space` is false.
  absl::Status AdmitCopies(uint64_t bytes, bool frees_space,
                           absl::FunctionRef<absl::Status(OnWritten)> copy);
  // Waits until the disk has space for the next step beside the copied or
  // linked files of an ingestion. kResourceExhausted: it has not.
  absl::Status AdmitStaged() { return AdmitTablesToDisk(0, IngestWaitLimit()); }
  // kResourceExhausted: `bytes` more would exceed max_space_bytes. Does not
  // wait.
  absl::Status CheckLimit(uint64_t bytes) LISSOM_DB_UNLOCKED;
  // Does a write wait for space? One that could not wait counts until the next
  // job has ended, so that a later one finds space.
  bool writes_wait() const LISSOM_DB_LOCKED {
    return writes_waiting_.load(std::memory_order_relaxed) > 0 ||
           gave_up_at_ == deps_.cleaner.deletions();
  }

 private:
  // The size of each write, and whether another put, about as large or larger,
  // has got the space that was freed. Attempts to free space then still
  // succeed, so their count begins again.
  using Waiters = std::multimap<uint64_t, bool>;

  absl::Status AdmitDeletes(DiskAllowance::Write write,
                            const WaitLimit& wait_limit);
  WaitLimit IngestWaitLimit() const;
  absl::Status AdmitTablesToDisk(uint64_t bytes, const WaitLimit& wait_limit);
  absl::Status BeginCopies(uint64_t bytes, bool frees_space);
  // These two are for max_space_bytes, and the next two for the disk.
  absl::Status AdmitUnderLimit(uint64_t bytes, const WaitLimit& wait_limit);
  absl::Status WaitUntilUnderLimit(uint64_t bytes, const WaitLimit& wait_limit);
  absl::Status AdmitToDisk(const DiskAllowance::Write& write,
                           const WaitLimit& wait_limit);
  absl::Status WaitUntilDiskHasSpace(const DiskAllowance::Write& write,
                                     Waiters::iterator place,
                                     const WaitLimit& wait_limit);
  // Waits for `done`, but not beyond `until`, and counts the time as a stall.
  // Fails at once if the write may not wait any longer.
  absl::Status Stall(StallCause cause, const WaitLimit& wait_limit,
                     absl::Duration until,
                     absl::FunctionRef<bool()> done) LISSOM_DB_LOCKED;
  absl::Status CountAsWaiting(absl::FunctionRef<absl::Status()> wait);
  absl::Status WaitForLevel0(uint32_t id, const WaitLimit& wait_limit);
  // May background work that runs, or is due, free space?
  bool MayFreeSpace() LISSOM_DB_LOCKED;
  // The same for a flush.
  bool FlushMayFreeSpace() LISSOM_DB_LOCKED;
  absl::Status FlushToFreeSpace(const WaitLimit& wait_limit);
  bool RetryRemovals();
  absl::Status SpaceLimitError(uint64_t bytes);
  absl::Status FullDiskError(const DiskAllowance::Write& write,
                             uint64_t lacking);
  std::string WhatHoldsSpace();
  // What the reserve should hold if the logs had `bytes` more.
  uint64_t ReserveWith(uint64_t bytes) const {
    return deps_.space.WantedReserve(deps_.writes.wal_bytes() + bytes);
  }

  const SpaceAdmissionDeps deps_;
  DiskAllowance allowance_;
  std::atomic<int> writes_waiting_{0};  // Relaxed: it is only a number.
  // The writes that wait for the disk, by size.
  Waiters waiters_ ABSL_GUARDED_BY(db_mutex);
  // FileCleaner::deletions when a write last gave up waiting.
  uint64_t gave_up_at_ ABSL_GUARDED_BY(db_mutex) = UINT64_MAX;
};

}  // namespace lissom

#endif  // LISSOM_DB_CONTROL_SPACE_ADMISSION_H_
