// MemtableSealer ends active memtables and begins new ones. Sealing also ends
// the current log, and starts the flush. So that no writer waits for the next
// log, a background job creates it while the current one fills. A log without
// records is reused instead (see "Reused WALs" in db/FORMAT.md).
//
// If there is no next log, the writer creates it. Under strict_no_slowdown, a
// writer with `no_slowdown` starts the job instead, and is refused.
//
// It says which memtables must be sealed together, but not when. MemtableBudget
// decides that, and the caller waits for room first.
//
// Invariants: families with changes that no log has are always sealed together.
//   No active memtable needs more than FlushQueue::kMaxLogs logs.
// Threads: all functions but log_job and PrepareLog are for the leader of the
//   writes, which must not hold the database's mutex.
#ifndef LISSOM_DB_CONTROL_MEMTABLE_SEALER_H_
#define LISSOM_DB_CONTROL_MEMTABLE_SEALER_H_

#include <cstdint>
#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/core/db_deps.h"
#include "db/jobs/background_job.h"
#include "db/jobs/db_state.h"
#include "db/jobs/flush_manager.h"

namespace lissom {

class MemtableSealer {
 public:
  explicit MemtableSealer(const DbDeps& deps);

  // Those with changes in their active memtables: all, or at most this one.
  Keyspaces ChangedKeyspaces(const Family* only = nullptr);
  // Adds those with changes whose active memtables match, and sorts all by id.
  // The caller may hold the mutex.
  void AddChanged(Keyspaces* sealing,
                  absl::FunctionRef<bool(const FamilyMemtable&)> matches);
  // Does a memtable, active or sealed, contain changes that are in no log?
  bool HasUnlogged();

  // Seals these, and others as the invariants demand. After an error writes are
  // refused. `more`: more memtables will probably be sealed soon, so the next
  // log is created in the background. If `wait_limit` ends while jobs keep the
  // seal from getting its log, nothing is sealed, and writes are not refused.
  // Without any keyspace, it switches to a new WAL. The old ones are then
  // removed, unless a memtable needs them.
  absl::Status SealMemtables(const Keyspaces& sealing, bool more,
                             const WaitLimit& wait_limit = {});
  // The same for all memtables that have changes, unless a flush runs or the
  // database closes. Without any, it still frees logs from this size on, which
  // dropped column families have left.
  static constexpr uint64_t kMinLogBytesToFree = uint64_t{64} << 10;
  absl::Status SealToFreeSpace(const WaitLimit& wait_limit);
  // A memtable has grown. Has the next log created if a seal will need it soon.
  void NoteGrowth();
  // Creates the log that a seal of this family, or of all, would need. Call it
  // before you lead for that seal, so that writes go on during its syncs.
  absl::Status PrepareLog(const Family* only);
  // As WriteOwner::BeginMemtable.
  FamilyMemtable BeginMemtable(uint32_t family);

  BackgroundJob& log_job() { return log_job_; }

 private:
  bool MayReuseLog() const;
  absl::Status RequestLogFor(const Family* only, bool* is_missing);
  // Is the next log there? If not, the job will create it.
  bool RequestNextLog();
  absl::Status TrySealMemtables(Keyspaces sealing, bool more,
                                const WaitLimit& wait_limit);
  // `log` is the next one. Null: the current one is reused. `only_switches`:
  // nothing is sealed, and no flush follows.
  void Switch(const Keyspaces& sealing, bool more, bool only_switches,
              std::unique_ptr<LogWriter> log);
  // A registered log for the next memtable. Latches a failure to create it.
  absl::StatusOr<std::unique_ptr<LogWriter>> NextLog(
      const WaitLimit& wait_limit);
  absl::Status WaitForLogJob(const WaitLimit& wait_limit);
  bool IsCreatingLog() LISSOM_DB_LOCKED { return log_job_.running() != 0; }
  void PokeLogJob() LISSOM_DB_LOCKED;
  void RunLogJob();

  const DbDeps deps_;
  ActiveMemtables& memtables_;
  // The last sequence when memtables were last sealed.
  SequenceNumber last_seal_ = 0;
  uint64_t followed_log_ = 0;  // The last one whose successor was asked for.
  absl::Status job_failure_ ABSL_GUARDED_BY(db_mutex);  // For PrepareLog.
  BackgroundJob log_job_;
};

}  // namespace lissom

#endif  // LISSOM_DB_CONTROL_MEMTABLE_SEALER_H_
