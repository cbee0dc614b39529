// DbImpl is an open, writable database: the place where the parts are put
// together. It owns them, gives them what they share (DbDeps), and turns each
// call of the user into calls of the parts, in the right order.
//
// The life of a change: Submitter checks it, Backpressure admits it, and
// WritePath writes it to the WAL and to the memtable. When the memtable is
// full, Backpressure has MemtableSealer seal it. FlushManager writes it to a
// table, VersionSet::Apply makes that durable, and a new View shows the table
// instead of the memtable. CompactionManager then moves the change to deeper
// levels. As their DbOwner it passes the calls of lower parts on to higher
// ones.
//
// Threads: thread-safe. db/jobs/db_state.h has the order of the locks.
#ifndef LISSOM_DB_DB_IMPL_H_
#define LISSOM_DB_DB_IMPL_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "db/backup/checkpointer.h"
#include "db/backup/frozen_db.h"
#include "db/control/backpressure.h"
#include "db/control/closer.h"
#include "db/control/error_handler.h"
#include "db/control/family_manager.h"
#include "db/control/flush_triggers.h"
#include "db/control/idle_watch.h"
#include "db/control/memtable_sealer.h"
#include "db/control/metrics_reporter.h"
#include "db/control/submitter.h"
#include "db/control/tuner.h"
#include "db/core/db_core.h"
#include "db/core/db_deps.h"
#include "db/ingest/ingester.h"
#include "db/jobs/compaction_manager.h"
#include "db/jobs/db_state.h"
#include "db/jobs/file_cleaner.h"
#include "db/jobs/flush_manager.h"
#include "db/jobs/job_output.h"
#include "db/open/open.h"
#include "db/transaction/commit_claims.h"
#include "db/write/lock_table.h"
#include "lissom/db.h"

namespace lissom {

class DbImpl final : public DbCore, private DbOwner {
 public:
  // DB::Open without the facade.
  static absl::StatusOr<std::unique_ptr<DB>> Open(
      const Options& options, const std::string& path,
      const BindingOptions& binding);
  ~DbImpl() override;

  // As in lissom/db.h.
  absl::Status Close() override;
  absl::Status Write(const WriteOptions& options,
                     const WriteBatch& batch) override {
    return submitter_.Write(options, batch);
  }
  absl::Status PutLarge(const WriteOptions& options, const ColumnFamily& family,
                        std::string_view key, std::string_view value) override {
    return submitter_.PutLarge(options, family, key, value);
  }
  // Null: all families.
  absl::Status Flush(const FlushOptions& options, const ColumnFamily* family);
  absl::Status SyncWal();
  absl::Status Resume() override;
  absl::Status WaitForIdle() override {
    return WaitForIdleUntil(absl::InfiniteDuration());
  }
  // `deadline` is a time of Clock::Monotonic.
  absl::Status WaitForIdleUntil(absl::Duration deadline);
  // Has Close begun? Reads continue until closed().
  bool closing() const { return families_.closed(); }
  bool HoldsFiles() const;
  // Does no WAL that the manifest needs have a record?
  bool LogsAreEmpty() const;
  // Makes the last edit of the manifest say whether the files are held, and
  // which WALs are empty. Latches a failure.
  absl::Status RecordEmptyLogs();
  absl::Status CompactRange(const CompactRangeOptions& options,
                            const ColumnFamily& family,
                            std::optional<std::string_view> begin,
                            std::optional<std::string_view> end);
  absl::Status VerifyChecksums() override;
  std::vector<std::shared_ptr<Family>> OtherFamilies() override;
  std::shared_ptr<Family> FindFamily(std::string_view name) override;
  absl::StatusOr<ColumnFamily> CreateColumnFamily(
      const ColumnFamilyOptions& options, std::string_view name);
  absl::Status DropColumnFamily(const ColumnFamily& family);
  Measured Measure(const Family* family, bool with_counters) override;
  std::string DatabaseId() override;
  absl::Status Ingest(
      const IngestOptions& options,
      std::span<const std::pair<ColumnFamily, std::string>> files,
      const IngestRules& rules = {}) {
    return IngestFiles(deps_, *this, backpressure_, options, files, rules);
  }
  absl::Status SetOptions(const ColumnFamily& family,
                          const std::map<std::string, std::string>& changes);
  absl::StatusOr<Options> GetOptions() override { return tuner_.GetOptions(); }
  absl::StatusOr<ColumnFamilyOptions> GetOptions(
      const ColumnFamily& family) override;
  absl::StatusOr<std::vector<LiveTable>> GetLiveTables(
      const Family* only) override;
  absl::Status Freeze(const std::vector<uint32_t>& families,
                      FrozenDbUser use) override;

  Submitter* submitter() override { return &submitter_; }
  CommitClaims* commit_claims() override { return &commit_claims_; }
  const std::shared_ptr<FileSystem>& file_system() const override {
    return parts_.source->file_system;
  }
  const DbDeps& deps() const { return deps_; }  // For the facades.

 private:
  explicit DbImpl(OpenedDb parts);
  // Starts background work. Call it once, before all other functions.
  void Start();
  WritePathDeps WriteDeps();
  DbDeps SharedDeps();
  // Flushes all column families. No WAL with an earlier write is needed then.
  absl::Status FlushAndReleaseLogs();

  // As in WriteOwner.
  absl::Status MakeRoom(const WaitLimit& wait_limit,
                        const WriteRequest& request) override {
    family_manager_.SetWriteLimits();
    return backpressure_.MakeRoom(wait_limit, &request);
  }
  void OnGrowth() override {
    sealer_.NoteGrowth();
    budget_.NoteGrowth();
  }
  FamilyMemtable BeginMemtable(uint32_t family) override {
    return sealer_.BeginMemtable(family);
  }
  absl::Status NameFeatures(Features features,
                            std::span<const uint32_t> merged) override {
    return family_manager_.NameFeatures(features, merged);
  }
  absl::Status UseManifest(const WaitLimit& wait_limit,
                           absl::FunctionRef<absl::Status()> use) override;
  void OnLatched(const absl::Status& cause) override {
    errors_.OnLatched(cause);
  }

  // As in DbOwner.
  bool WritesWaitForSpace() override LISSOM_DB_LOCKED {
    return backpressure_.writes_wait_for_space();
  }
  void OnShape() override LISSOM_DB_LOCKED {
    backpressure_.NoteShape();
    idle_watch_.Watch();
  }
  void OnSealed() override LISSOM_DB_LOCKED {
    budget_.NoteSealed();
    backpressure_.slowdown().NoteFlushes();
  }
  void OnFamilyDropped() override LISSOM_DB_LOCKED {
    compactions_.NoteShape();
    budget_.ReportActiveBytes();
    state_.SignalAll();  // A Flush or a CompactRange of the family may wait.
  }
  void OnRestart(SequenceNumber last) override LISSOM_DB_LOCKED {
    checkpointer_.NoteRestart(last);
    tuner_.NoteRestart();
  }
  void OnJobResult(const absl::Status& status) override {
    errors_.LatchIfRefused(status);
  }
  void PinTables() override { checkpointer_.PinTables(); }
  void LogMetrics(bool closing) override { reporter_.LogMetrics(closing); }
  absl::Status SealForCheckpoint(Options* options) override;
  absl::Status LeadWithoutPins(
      absl::FunctionRef<absl::Status()> change) override {
    return checkpointer_.LeadWithoutPins(change);
  }
  std::shared_ptr<Family> NewFamily(uint32_t id, std::string name) override {
    return DbCore::NewFamily(id, std::move(name));
  }
  ReaderDeps ReadsOf(std::shared_ptr<const TableSource> source,
                     const ColumnFamilyOptions& options) override;

  OpenedDb parts_;
  MemtableMemory& memtable_memory_;
  MetricsRecorder metrics_;
  EventQueue events_;
  LogSet logs_;
  const std::unique_ptr<WritePath> writes_;
  DiskSpace space_{parts_.options, *parts_.reserve,
                   [this] { return writes_->wal_bytes(); }};
  const std::shared_ptr<SnapshotList> snapshots_;
  DbState state_;
  FamilyRegistry families_;
  LockTable locks_;
  CommitClaims commit_claims_{*parts_.options.executor, *parts_.options.clock};
  const DbDeps deps_ = SharedDeps();
  FileCleaner cleaner_{deps_};
  JobOutput output_{deps_};
  CompactionManager compactions_{deps_};
  FlushManager flushes_{deps_};
  MemtableSealer sealer_{deps_};
  Checkpointer checkpointer_{deps_};
  MemtableBudget budget_{deps_};
  Backpressure backpressure_{deps_, budget_};
  FlushTriggers triggers_{deps_, budget_};
  IdleWatch idle_watch_{deps_};
  ErrorHandler errors_{deps_};
  FamilyManager family_manager_{deps_};
  Submitter submitter_{deps_, number(), backpressure_, triggers_};
  Tuner tuner_{deps_, family_manager_, std::move(parts_.given)};
  MetricsReporter reporter_{deps_, backpressure_, submitter_, *batch_bytes()};
  Closer closer_{deps_, tuner_};
};

}  // namespace lissom

#endif  // LISSOM_DB_DB_IMPL_H_
