// DbImpl is an open database. It owns the components, gives each path those
// that the path needs, and decides when background work runs. How the work is
// done is in the paths.
//
// The life of a change: WritePath writes it to the WAL and to the memtable.
// When the memtable is full, MakeRoom seals it. The flush job writes it to a
// table, VersionSet::Apply makes that durable, and a new View shows the table
// instead of the memtable. Compactions then move the change to deeper levels.
//
// The memtables, the Reader and the scheduler of compactions are in a Keyspace.
// Each column family has one. DbImpl has what a database has only once, such as
// the log and the jobs.
//
// Memtables that are sealed at the same time are flushed together: one edit
// adds their tables. Families with changes that no log has are always sealed
// together. So after a crash a batch is there in all its families, or in none.
//
// Lock order: leadership of WritePath, then mu_, then the locks of the
// components, of LogSet and of FileRemover. No I/O under mu_. So mu_ is not
// held when DiskReserve or GuardedFiles take their locks, which they hold
// during I/O. db/README.md has the whole list.
#ifndef LISSOM_DB_DB_IMPL_H_
#define LISSOM_DB_DB_IMPL_H_

#include <atomic>
#include <deque>
#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/checkpoint/checkpointer.h"
#include "db/compaction/compaction_scheduler.h"
#include "db/control/memtable_sealer.h"
#include "db/db_core.h"
#include "db/family/batch_checker.h"
#include "db/family/family.h"
#include "db/family/family_registry.h"
#include "db/files/disk_reserve.h"
#include "db/files/disk_space.h"
#include "db/files/file_remover.h"
#include "db/files/log_set.h"
#include "db/jobs/background_job.h"
#include "db/jobs/compaction_manager.h"
#include "db/jobs/db_state.h"
#include "db/jobs/file_cleaner.h"
#include "db/jobs/flush_manager.h"
#include "db/jobs/job_output.h"
#include "db/keyspace/keyspace.h"
#include "db/memtable/memtable.h"
#include "db/memtable/memtable_memory.h"
#include "db/metrics/event_queue.h"
#include "db/metrics/metrics_recorder.h"
#include "db/open/open.h"
#include "db/output/table_output.h"
#include "db/read/snapshot_list.h"
#include "db/version/version_set.h"
#include "db/write/write_path.h"
#include "lissom/db.h"
#include "util/mutex.h"
#include "util/published.h"

namespace lissom {

class DbImpl final : public DbCore,
                     private RoomMaker,
                     private MemtableMemory::Member {
 public:
  // DB::Open without the facade.
  static absl::StatusOr<std::shared_ptr<DbImpl>> Open(const Options& options,
                                                      const std::string& path);
  ~DbImpl() override;

  // As in lissom/db.h.
  absl::Status Close() override;
  absl::Status Write(const WriteOptions& options,
                     const WriteBatch& batch) override;
  absl::Status PutLarge(const WriteOptions& options, const ColumnFamily& family,
                        std::string_view key, std::string_view value) override;
  absl::Status Flush(const FlushOptions& options,
                     const ColumnFamily* family) override;
  absl::Status SyncWal() override;
  absl::Status Resume() override;
  absl::Status WaitForIdle() override;
  absl::Status CompactRange(const CompactRangeOptions& options,
                            const ColumnFamily& family,
                            std::optional<std::string_view> begin,
                            std::optional<std::string_view> end) override;
  absl::Status VerifyChecksums() override;
  // db/db_checkpoint.cc.
  absl::StatusOr<uint64_t> CreateCheckpoint(const CheckpointOptions& options,
                                            const std::string& path) override;
  // db/db_families.cc.
  std::vector<std::shared_ptr<Family>> OtherFamilies() override;
  absl::StatusOr<ColumnFamily> CreateColumnFamily(
      const ColumnFamilyOptions& options, std::string_view name) override;
  absl::Status DropColumnFamily(const ColumnFamily& family) override;
  // db/db_metrics.cc.
  Metrics GetMetrics(const Family* family) override;
  absl::StatusOr<std::string> GetProperty(const Family* family,
                                          std::string_view name) override;
  absl::StatusOr<uint64_t> GetIntProperty(const Family* family,
                                          std::string_view name) override;

  Logger& log() override { return *parts_.options.info_log; }

 private:
  explicit DbImpl(OpenedDb parts);
  // Starts background work. Call it once, before all other functions.
  void Start();

  // Writes `request`. `batch` has the same changes, but the value of a large
  // put may be missing.
  absl::Status Submit(const WriteOptions& options, const WriteBatch& batch,
                      WriteRequest& request);
  // The same for a batch that needs a feature, or was made with handles of
  // column families.
  absl::Status SubmitSpecial(const WriteOptions& options,
                             const WriteBatch& batch, WriteRequest& request);
  // Tells the leader to name the merge operators of these families.
  static void NameOperatorsOf(std::span<const uint32_t> merged,
                              WriteRequest& request);

  // db/db_families.cc: several column families.
  ReaderDeps ReadsOf(std::shared_ptr<const TableSource> source,
                     const ColumnFamilyOptions& options);
  std::shared_ptr<Family> MakeFamily(FamilyParts parts);
  absl::Status WriteToFamilies(const WriteBatch& batch, WriteRequest& request);
  absl::Status CreateAsLeader(const std::shared_ptr<Family>& family);
  absl::Status DropAsLeader(Family& family);
  absl::Status InstallFamilies(const VersionEdit& edit,
                               FamilySet::Families families);
  void SetLogLimit();

  absl::Status MakeRoom(bool seal, const Patience& patience) override;
  absl::Status WaitForRoom(const Keyspaces& sealing, const Patience& patience);
  absl::Status WaitForMemtables(const Keyspaces& sealing);
  // Seals the memtables that have changes: all, or that of one family.
  absl::Status SealChanged(const Family* only);
  // Makes the manifest name features that the next write is the first to use,
  // and the merge operators of families.
  absl::Status NameFeatures(Features features,
                            std::span<const uint32_t> merged);

  bool MaySeal(const Keyspaces& sealing) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Why writes wait, or are slowed down.
  struct Stall {
    StallCause cause = StallCause::kMemtables;
    // The column family that is the cause. Null: it is not a single one.
    const Keyspace* keyspace = nullptr;
  };
  // What writes must wait for; nullopt: nothing. `large_bytes` as in Patience.
  std::optional<Stall> Obstacle(const Keyspaces& sealing,
                                size_t large_bytes = 0)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void UpdateStalls() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void UpdateThrottle() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Tells the listeners if the condition has changed.
  void NoteStallCondition(StallCondition now, const Stall& stall)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  // db/db_memory.cc: how much the memtables of this database and of others may
  // contain.
  bool MemtableHasGrown(size_t bytes);
  void NoteFamilyGrowth();
  size_t MemtableShare() const;
  // There are several column families, and the memtables that are being flushed
  // use more than half of the share. No other may be sealed until then.
  bool FlushesHoldHalf() const ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Tells the throttle how close the memtables are to the point where writes
  // wait for a flush. WritePath does that for the default family if it is
  // alone.
  void UpdateMemtablePressure() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool FlushesHoldTooMuch(size_t large_bytes)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void FlushSoon() override;
  void FlushIfIdle();

  // The batch was written. If its range deletes hide large tables, these can be
  // removed after a flush, so this requests one. It does not wait for it.
  void FlushIfTablesAreHidden(const WriteBatch& batch);
  // Those with a requested flush whose memtables may be sealed now.
  Keyspaces RequestedKeyspaces();
  // A task that has them flushed, however long it takes until it can.
  void FlushRequested();

  // db/db_space.cc: which puts wait for space, and what happens when the space
  // in use has changed.
  //
  // Makes a batch that contains a put wait while max_space_bytes is used up,
  // while the disk has no room for the reserve, and while level 0 is full and
  // its compaction has failed. Called before the write joins the queue, so that
  // deletes do not queue behind puts that wait. kResourceExhausted: waiting
  // does not help. `bytes`: the size of the whole write.
  absl::Status AdmitPut(const WriteBatch& batch, uint64_t bytes,
                        const Patience& patience);
  absl::Status WaitForSpace(uint64_t bytes, const Patience& patience);
  absl::Status WaitForDisk(uint64_t bytes, const Patience& patience);
  absl::Status WaitForLevel0(const WriteBatch& batch, const Patience& patience);
  absl::Status WaitForLevel0(Keyspace& keyspace, const Patience& patience);
  // May background work that runs, or is due, free space?
  bool MayFreeSpace() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status FlushToMakeRoom(const Patience& patience);
  bool RetryRemovals();
  absl::Status SpaceLimitError(uint64_t bytes);
  // Would tables and logs use more than max_space_bytes if the logs had `bytes`
  // more?
  bool IsOverLimit(uint64_t bytes) const {
    return space_.IsOverLimit(writes_->wal_bytes() + bytes);
  }
  // What the reserve should hold if the logs had `bytes` more.
  uint64_t ReserveWith(uint64_t bytes) const {
    return space_.WantedReserve(writes_->wal_bytes() + bytes);
  }
  void LatchIfRefused(const absl::Status& status);

  // db/db_metrics.cc.
  //
  // Writes the metrics to the info log, unless that was done a short time ago
  // and the database is not `closing`. Requires: no lock is held.
  void LogMetrics(bool closing) noexcept;
  void AddGauges(Metrics* metrics) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void AddMemtables(Keyspace& keyspace, Metrics* metrics)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  void OnTombstonesSkipped(uint32_t family, uint64_t log_number);
  void FlushSkippedTombstones(uint32_t family, uint64_t log_number);

  // db/db_resume.cc: what happens after a failure.
  //
  // No write is acknowledged from now on, because of `cause`.
  void Latch(const absl::Status& cause) { writes_->Latch(cause); }
  void OnLatched(const absl::Status& cause);
  absl::Status ResumeAsLeader(bool automatic);
  absl::Status TryResume(bool automatic);
  // Is a log being created, or does a flush or a compaction run?
  bool AnyJobRuns() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  absl::Status WaitForJobs();
  absl::Status RestartInNewFiles();
  void RestartWith(Ref<Memtable> memtable, std::unique_ptr<LogWriter> log);
  void SetLeaderWaits(bool waits);
  void ResumeLater(absl::Duration delay);
  void ResumeLater();
  void ResumeByItself();

  absl::Status FlushUnlogged();
  bool BeginClose(absl::Status* status);
  absl::Status FinishClose();
  absl::Status CloseDurably();

  OpenedDb parts_;
  VersionSet& versions_;
  MemtableMemory& memtable_memory_;
  MetricsRecorder metrics_;
  EventQueue events_;
  DiskReserve reserve_;
  DiskSpace space_;
  LogSet logs_;
  const std::unique_ptr<WritePath> writes_;
  const std::shared_ptr<SnapshotList> snapshots_;
  // How many puts wait because max_space_bytes is used up. Relaxed: it is only
  // a number.
  std::atomic<int> puts_waiting_{0};
  // Level 0 has reached level0_stop_writes_trigger. Relaxed: WaitForLevel0
  // checks it again.
  std::atomic<bool> level0_is_full_{false};
  // When the metrics may be logged again, in microseconds of the monotonic
  // clock. Relaxed: the thread that changes it logs them.
  std::atomic<int64_t> next_metrics_{std::numeric_limits<int64_t>::min()};

  DbState state_;
  Mutex& mu_ = state_.mu();
  FamilyRegistry families_;
  // Databases or families use too much memory together, so the largest memtable
  // must be sealed. Only the leader uses it.
  bool seal_largest_ = false;
  // The size of all active memtables together at which the largest one must be
  // sealed, if there are several column families.
  size_t largest_active_bytes_ ABSL_GUARDED_BY(mu_) =
      std::numeric_limits<size_t>::max();
  StallCondition stall_condition_ ABSL_GUARDED_BY(mu_) =
      StallCondition::kNormal;
  // Of the last event that the condition has become worse.
  StallCause stall_cause_ ABSL_GUARDED_BY(mu_) = StallCause::kMemtables;
  std::string stalling_family_ ABSL_GUARDED_BY(mu_);
  absl::Duration refused_at_ ABSL_GUARDED_BY(mu_) = absl::ZeroDuration();
  int resume_failures_ ABSL_GUARDED_BY(mu_) = 0;  // In a row.
  // An automatic Resume runs, or a timer for one is set.
  bool resume_scheduled_ ABSL_GUARDED_BY(mu_) = false;
  // The leader resumes writes. Meanwhile ResumeByItself must not queue for
  // leadership: the leader waits for jobs, which may need that thread.
  bool leader_waits_ ABSL_GUARDED_BY(mu_) = false;
  bool close_done_ ABSL_GUARDED_BY(mu_) = false;
  absl::Status close_status_ ABSL_GUARDED_BY(mu_);

  BatchChecker checker_;
  FileCleaner cleaner_;
  JobOutput output_;
  CompactionManager compactions_;
  Checkpointer checkpointer_;
  FlushManager flushes_;
  MemtableSealer sealer_;
};

}  // namespace lissom

#endif  // LISSOM_DB_DB_IMPL_H_
