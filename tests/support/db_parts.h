// DbParts is an open database without a DbImpl, for the tests of the classes in
// db/family, db/jobs, db/backup and db/control. It has the components and
// the jobs, on a file system in memory that can fail, with a manual clock and
// an executor that runs tasks only when the test waits or says so.
//
// All that DbImpl would pass on to a class further up does nothing, unless the
// test sets its hook. So nothing seals a memtable, stalls a write or resumes
// after a failure by itself.
//
// Threads: one.
#ifndef LISSOM_TESTS_SUPPORT_DB_PARTS_H_
#define LISSOM_TESTS_SUPPORT_DB_PARTS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "db/control/family_manager.h"
#include "db/control/memtable_sealer.h"
#include "db/open/open.h"
#include "db/write/lock_table.h"
#include "lissom/event_listener.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "tests/support/manual_clock.h"
#include "tests/support/simulated_executor.h"

namespace lissom {

// Keeps the events that the tests look at.
class EventRecorder final : public EventListener {
 public:
  void OnFlushCompleted(const FlushEvent& event) override {
    flushes.push_back(event);
  }
  void OnCompactionCompleted(const CompactionEvent& event) override {
    compactions.push_back(event);
  }
  void OnStallConditionChanged(const StallEvent& event) override {
    stalls.push_back(event);
  }
  void OnBackgroundError(const BackgroundErrorEvent& event) override {
    errors.push_back(event);
  }
  void OnResumed(const ResumedEvent& event) override {
    resumes.push_back(event);
  }

  std::vector<FlushEvent> flushes;
  std::vector<CompactionEvent> compactions;
  std::vector<StallEvent> stalls;
  std::vector<BackgroundErrorEvent> errors;
  std::vector<ResumedEvent> resumes;
};

struct DbParts final : DbOwner {
  // Memtables have 64 KiB, and there are at most three. Level 0 is compacted
  // from two tables on, slows writes down from three, and stops them at four.
  static Options SmallOptions();
  explicit DbParts(const Options& given = SmallOptions());
  ~DbParts();

  // Writes through the queue. Null: into the default family.
  absl::Status Put(std::string_view key, std::string_view value,
                   const Family* family = nullptr);
  // The value, or "none".
  std::string Get(std::string_view key, const Family* family = nullptr);
  Family& CreateFamily(std::string_view name);
  // Seals the memtable of a family, or all that have changes. Their flush is
  // only scheduled.
  absl::Status Seal(const Family* only = nullptr);
  // Runs tasks until none is left. The clock stands still.
  void RunTasks();
  // Advances the clock, and runs the tasks and timers that are due then.
  void Advance(absl::Duration time);
  // Flushes a table with this key. Compactions are only scheduled.
  void FlushTable(std::string_view key, const Family* family = nullptr);
  Keyspace& KeyspaceOf(const Family* family = nullptr);
  size_t TablesInLevel0(const Family* family = nullptr);
  size_t SealedMemtables(const Family* family = nullptr);
  // How many files of the database have this suffix.
  size_t CountFiles(std::string_view suffix);

  struct Hooks {
    // Put calls it before the write, and again if the write is sent back.
    std::function<absl::Status(const WriteBatch&, const WriteRequest&)> admit =
        [](const WriteBatch&, const WriteRequest&) { return absl::OkStatus(); };
    std::function<absl::Status(const WaitLimit&, const WriteRequest&)>
        make_room = [](const WaitLimit&, const WriteRequest&) {
          return absl::OkStatus();
        };
    std::function<void(const absl::Status&)> on_latched =
        [](const absl::Status&) {};
    std::function<void(const absl::Status&)> on_compaction =
        [](const absl::Status&) {};
    std::function<void()> on_shape = [] {};
    std::function<void()> on_sealed = [] {};
    std::function<void(SequenceNumber)> on_restart = [](SequenceNumber) {};
    std::function<void()> pin_tables = [] {};
    std::function<absl::Status()> before_family_change = [] {
      return absl::OkStatus();
    };
  } hooks;
  WriteOptions write_options;  // Of Put.

  const std::shared_ptr<ManualClock> clock = std::make_shared<ManualClock>();
  const std::shared_ptr<SimulatedExecutor> executor =
      std::make_shared<SimulatedExecutor>(/*seed=*/1, clock);
  const std::shared_ptr<FaultInjectionFileSystem> files;
  const std::shared_ptr<EventRecorder> recorded =
      std::make_shared<EventRecorder>();

  OpenedDb opened;
  const Options& options = opened.options;
  VersionSet& versions = *opened.versions;
  MetricsRecorder metrics;
  EventQueue events;
  DiskReserve& reserve;
  DiskSpace space;
  LogSet logs;
  const std::unique_ptr<WritePath> writes;
  const std::shared_ptr<SnapshotList> snapshots;
  DbState state;
  FamilyRegistry families;
  LockTable locks{*executor, *clock};
  const DbDeps deps = SharedDeps();
  FileCleaner cleaner{deps};
  JobOutput output{deps};
  CompactionManager compactions{deps};
  FlushManager flushes{deps};
  MemtableSealer sealer{deps};
  FamilyManager family_manager{deps};

 private:
  OpenedDb Open(Options given);
  DbDeps SharedDeps();

  absl::Status MakeRoom(const WaitLimit& wait_limit,
                        const WriteRequest& request) override {
    return hooks.make_room(wait_limit, request);
  }
  void OnGrowth() override {}
  FamilyMemtable BeginMemtable(uint32_t family) override {
    return sealer.BeginMemtable(family);
  }
  absl::Status NameFeatures(Features features,
                            std::span<const uint32_t> merged) override {
    return family_manager.NameFeatures(features, merged);
  }
  absl::Status UseManifest(const WaitLimit& /*wait_limit*/,
                           absl::FunctionRef<absl::Status()> use) override {
    return use();
  }
  void OnLatched(const absl::Status& cause) override {
    {
      MutexLock lock(state.mu());
      state.SignalAll();
    }
    hooks.on_latched(cause);
  }
  bool WritesWaitForSpace() override { return false; }
  void OnShape() override { hooks.on_shape(); }
  void OnSealed() override { hooks.on_sealed(); }
  void OnFamilyDropped() override {}
  void OnRestart(SequenceNumber last) override { hooks.on_restart(last); }
  void OnJobResult(const absl::Status& end) override {
    hooks.on_compaction(end);
  }
  void PinTables() override { hooks.pin_tables(); }
  void LogMetrics(bool /*closing*/) override {}
  absl::Status SealForCheckpoint(Options* /*options*/) override {
    return sealer.SealMemtables(sealer.ChangedKeyspaces(), /*more=*/false);
  }
  absl::Status LeadWithoutPins(
      absl::FunctionRef<absl::Status()> change) override {
    const absl::Status status = hooks.before_family_change();
    return status.ok() ? writes->RunExclusive(change) : status;
  }
  std::shared_ptr<Family> NewFamily(uint32_t id, std::string name) override;
  ReaderDeps ReadsOf(std::shared_ptr<const TableSource> source,
                     const ColumnFamilyOptions& its) override;

  const std::shared_ptr<int> owner_ = std::make_shared<int>();  // Of tasks.
};

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_DB_PARTS_H_
