// SpaceAdmission makes a batch that contains a put or a merge wait while there
// is no space for it: while max_space_bytes is used up, while the disk has no
// room for the reserve, and while level 0 is full and its compaction has
// failed.
//
// The batch waits before it joins the queue of writes, so that deletes, which
// may free space, do not queue behind it. It waits only as long as background
// work may free space. Then it has the memtables flushed, and at last it fails.
//
// Threads: thread-safe.
#ifndef LISSOM_DB_CONTROL_SPACE_ADMISSION_H_
#define LISSOM_DB_CONTROL_SPACE_ADMISSION_H_

#include <atomic>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "db/control/memtable_sealer.h"
#include "db/family/family_registry.h"
#include "db/jobs/compaction_manager.h"
#include "db/jobs/db_state.h"
#include "db/jobs/file_cleaner.h"
#include "db/jobs/flush_manager.h"
#include "db/write/write_path.h"
#include "lissom/write_batch.h"

namespace lissom {

struct SpaceAdmissionDeps {  // Everything that it may touch.
  const Options& options;
  const std::string& path;
  DbState& state;
  WritePath& writes;
  FamilyRegistry& families;
  MetricsRecorder& metrics;
  DiskReserve& reserve;
  DiskSpace& space;
  FileCleaner& cleaner;
  CompactionManager& compactions;
  FlushManager& flushes;
  MemtableSealer& sealer;
};

class SpaceAdmission {
 public:
  explicit SpaceAdmission(const SpaceAdmissionDeps& deps)
      : deps_(deps), mu_(deps.state.mu()) {}

  // `bytes`: the size of the whole write. `level0_is_full`: that of some column
  // family may be. kResourceExhausted: waiting does not help. If the database
  // closes or refuses writes, this returns OK and leaves the error to the
  // queue. Requires: no lock is held.
  absl::Status AdmitPut(const WriteBatch& batch, uint64_t bytes,
                        const Patience& patience, bool level0_is_full);
  // The same for tables of `bytes` that these families are about to ingest.
  absl::Status AdmitTables(uint64_t bytes, const Keyspaces& keyspaces);
  // kResourceExhausted: `bytes` more would exceed max_space_bytes. Does not
  // wait. Requires: the database's mutex is not held.
  absl::Status CheckLimit(uint64_t bytes);
  // Does a put wait because max_space_bytes is used up?
  bool puts_wait() const {
    return puts_waiting_.load(std::memory_order_relaxed) > 0;
  }

 private:
  absl::Status WaitUnderLimit(uint64_t bytes, const Patience& patience);
  absl::Status WaitForSpace(uint64_t bytes, const Patience& patience);
  absl::Status WaitForDisk(uint64_t bytes, const Patience& patience);
  absl::Status WaitForLevel0(const WriteBatch& batch, const Patience& patience);
  absl::Status WaitForLevel0(Keyspace& keyspace, const Patience& patience);
  // May background work that runs, or is due, free space? Requires: the mutex
  // is held.
  bool MayFreeSpace();
  absl::Status FlushToMakeRoom(const Patience& patience);
  bool RetryRemovals();
  absl::Status SpaceLimitError(uint64_t bytes);
  // Would tables and logs use more than max_space_bytes if the logs had `bytes`
  // more?
  bool IsOverLimit(uint64_t bytes) const {
    return deps_.space.IsOverLimit(deps_.writes.wal_bytes() + bytes);
  }
  // What the reserve should hold if the logs had `bytes` more.
  uint64_t ReserveWith(uint64_t bytes) const {
    return deps_.space.WantedReserve(deps_.writes.wal_bytes() + bytes);
  }

  const SpaceAdmissionDeps deps_;
  Mutex& mu_;
  std::atomic<int> puts_waiting_{0};  // Relaxed: it is only a number.
};

}  // namespace lissom

#endif  // LISSOM_DB_CONTROL_SPACE_ADMISSION_H_
