#include "db/db_impl.h"

#include <functional>
#include <iterator>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "db/backup/backup_file.h"
#include "db/core/db_metrics.h"
#include "db/jobs/range_compaction.h"
#include "db/write/queue_scope.h"
#include "db/write/write_throttle.h"
#include "util/error.h"
#include "util/status_macros.h"
#include "util/threads/pool_executor.h"

namespace lissom {

absl::StatusOr<std::unique_ptr<DB>> DbImpl::Open(
    const Options& options, const std::string& path,
    const BindingOptions& binding) {
  std::shared_ptr<DbImpl> db;
  const auto start = [&db](OpenedDb parts) {
    std::shared_ptr<DbImpl> opened = Share(new DbImpl(std::move(parts)));
    opened->Start();
    db = std::move(opened);
  };
  LISSOM_RETURN_IF_ERROR(OpenDb(options, path, start, binding));
  return DbAccess::NewDb(std::move(db));
}

DbImpl::DbImpl(OpenedDb parts)
    : parts_(std::move(parts)),
      memtable_memory_(*parts_.memtable->memory()),
      metrics_(parts_.options.statistics_level, *parts_.options.clock),
      events_(
          {.executor = parts_.pool != nullptr ? parts_.pool->for_listeners()
                                              : *parts_.options.executor,
           .clock = *parts_.options.clock,
           .log = parts_.options.info_log,
           .listeners = parts_.options.listeners,
           // A listener may write, or close the database. So it must not be
           // called on a thread that is in a write queue. While the
           // database is being closed, Close delivers the events at its end.
           .postpone =
               [this](std::function<void()> deliver) {
                 return closing() ||
                        QueueScope::CallAfterwards(std::move(deliver));
               },
           .is_held = parts_.holds_events}),
      logs_({.source = *parts_.source,
             .versions = *parts_.versions,
             .write_buffer_size = *parts_.options.write_buffer_size,
             .keep_bytes = parts_.options.keep_wal_bytes,
             .map = parts_.options.map_wal,
             .write_back_bytes = parts_.options.wal_bytes_per_sync,
             .is_exact = [this] { return HoldsFiles(); }},
            *parts_.log),
      writes_(std::make_unique<WritePath>(WriteDeps(), parts_.memtable,
                                          std::move(parts_.log),
                                          parts_.last_sequence)),
      snapshots_(std::make_shared<SnapshotList>(
          writes_->visible(), OpenMark::Users::kProcess, parts_.options.clock)),
      state_(*parts_.options.executor, *parts_.options.clock),
      families_(default_family(),
                {.options = parts_.options,
                 .versions = *parts_.versions,
                 .mu = state_.mu(),
                 .reads = ReadsOf(parts_.source, parts_.options)},
                std::move(parts_.memtable)),
      locks_(*parts_.options.executor, *parts_.options.clock) {
  snapshots_->eras().Follow(parts_.versions->expired_times());
  parts_.versions->RecordExpiredTimesOf([snapshots = snapshots_] {
    return snapshots->eras().current().Expired();
  });
  parts_.versions->RecordEmptyLogsOf(
      [this] { return HoldsFiles() ? writes_->logs().FirstEmpty() : 0; });
  logs_.kept().Adopt(std::exchange(parts_.kept_logs, {}));
  reader_ = &families_.default_keyspace().reader();
  default_family()->operator_is_named.store(parts_.has_operands);
  family_manager_.AddExisting(std::move(parts_.families));
}

WritePathDeps DbImpl::WriteDeps() {
  return {.executor = *parts_.options.executor,
          .clock = *parts_.options.clock,
          .owner = *this,
          .metrics = metrics_,
          .write_buffer_size = *parts_.options.write_buffer_size,
          .lock = parts_.lock.get(),
          .max_wal_bytes = parts_.options.max_total_wal_size,
          // The edit that creates a family names its feature, so the first
          // write to it needs no edit and no sync.
          .features = parts_.versions->features() | kColumnFamilies,
          .reserve = std::bind_front(&VersionSet::ReserveSequences,
                                     parts_.versions.get())};
}

DbDeps DbImpl::SharedDeps() {
  return {.owner = *this,
          .options = parts_.options,
          .path = parts_.path,
          .lock = parts_.lock,
          .source = *parts_.source,
          .pool = parts_.pool,
          .versions = *parts_.versions,
          .memory = memtable_memory_,
          .metrics = metrics_,
          .events = events_,
          .space = space_,
          .reserve = *parts_.reserve,
          .logs = logs_,
          .writes = *writes_,
          .snapshots = *snapshots_,
          .state = state_,
          .mu = state_.mu(),
          .families = families_,
          .locks = locks_,
          .hold = parts_.hold.get(),
          .close_saves_unlogged = parts_.close_saves_unlogged,
          .cleaner = cleaner_,
          .output = output_,
          .compactions = compactions_,
          .flushes = flushes_,
          .sealer = sealer_};
}

DbImpl::~DbImpl() {
  memtable_memory_.Leave(budget_);
  // Close has done this, unless Open has failed after it created this object.
  events_.Close();
  // The default executor waits here for our tasks, before the members that they
  // use are destroyed.
  parts_.options.executor.reset();
}

void DbImpl::Start() {
  state_.SetOwner(weak_from_this());
  memtable_memory_.Join(budget_);
  for (const std::string& path : std::exchange(parts_.unremoved, {})) {
    cleaner_.remover().NoteUnremoved(path);
  }
  // This counts the logs that are kept, and trims them to max_space_bytes.
  if (parts_.options.keep_wal_bytes != 0) cleaner_.DeleteObsoleteFiles();
  {
    MutexLock lock(state_.mu());
    compactions_.NoteShape();
  }
  // The reserve may hold a step for the first write with frees_space. A full
  // disk would not give that back.
  const SpaceSizes sizes = space_.MeasureFree();
  parts_.reserve->Fit(
      std::max(space_.WantedReserve(sizes.logs),
               sizes.free < sizes.reserved ? sizes.reserved : 0));
  space_.MeasureFree();
  tuner_.SaveNow();
}

absl::Status DbImpl::Close() {
  absl::Status status = closer_.Close();
  if (closed()) memtable_memory_.Leave(budget_);
  parts_.close_files();
  return status;
}

absl::Status DbImpl::SealForCheckpoint(Options* options) {
  LISSOM_RETURN_IF_ERROR(backpressure_.SealChanged(nullptr));
  *options = tuner_.OptionsToSave();
  return absl::OkStatus();
}

absl::Status DbImpl::UseManifest(const WaitLimit& wait_limit,
                                 absl::FunctionRef<absl::Status()> use) {
  if (wait_limit.no_slowdown && parts_.options.strict_no_slowdown) {
    return StalledError(StallCause::kManifest);
  }
  return state_.WithManifest(*writes_, wait_limit, use);
}

ReaderDeps DbImpl::ReadsOf(std::shared_ptr<const TableSource> source,
                           const ColumnFamilyOptions& options) {
  const uint32_t family = source->family;
  return {
      .source = std::move(source),
      .visible = writes_->visible(),
      .snapshots = snapshots_,
      .log = parts_.options.info_log,
      .clock = parts_.options.clock,
      .delete_obsolete_files =
          [this] {
            if (!closing()) cleaner_.RequestDeletion();
          },
      .metrics = metrics_,
      .reads_are_slow =
          [this, family](uint64_t memtable_id) {
            if (!closing()) triggers_.OnSlowReads(family, memtable_id);
          },
      .merge_operator = options.merge_operator,
      .has_compaction_filter = options.compaction_filter_factory != nullptr};
}

std::vector<std::shared_ptr<Family>> DbImpl::OtherFamilies() {
  MutexLock lock(state_.mu());
  return {std::next(families_.all().begin()), families_.all().end()};
}

std::shared_ptr<Family> DbImpl::FindFamily(std::string_view name) {
  MutexLock lock(state_.mu());
  return families_.FindByName(name);
}

absl::StatusOr<ColumnFamily> DbImpl::CreateColumnFamily(
    const ColumnFamilyOptions& options, std::string_view name) {
  absl::StatusOr<ColumnFamily> family = family_manager_.Create(options, name);
  if (family.ok()) tuner_.NoteFamilies();
  return family;
}

absl::Status DbImpl::DropColumnFamily(const ColumnFamily& handle) {
  LISSOM_ASSIGN_OR_RETURN(const std::shared_ptr<Family> family,
                          UseFamily(handle));
  LISSOM_RETURN_IF_ERROR(family_manager_.Drop(*family));
  tuner_.NoteFamilies();
  cleaner_.DeleteObsoleteFiles();
  return absl::OkStatus();
}

DbCore::Measured DbImpl::Measure(const Family* family, bool with_counters) {
  const Keyspace& keyspace =
      family == nullptr ? families_.default_keyspace() : family->keyspace();
  return {reporter_.GetMetrics(family, with_counters), keyspace.version()};
}

std::string DbImpl::DatabaseId() {
  return DigitsOfId(parts_.versions->PinState().state.database_id);
}

absl::Status DbImpl::Resume() {
  if (closing()) return ClosedError();
  LISSOM_RETURN_IF_ERROR(errors_.Resume());
  tuner_.SaveNow();
  return absl::OkStatus();
}

absl::Status DbImpl::SyncWal() {
  // A listener that closes the database must not run on this thread meanwhile.
  QueueScope scope;
  scope.Begin(this);
  if (!state_.BeginFileWork()) return ClosedError();
  const absl::Cleanup end = [this] { state_.EndFileWork(); };
  return writes_->SyncWal();
}

absl::Status DbImpl::VerifyChecksums() {
  {
    // It holds the manifest's lock while it reads, as an edit does.
    const DbState::Editing editing(state_, StallCause::kManifest);
    LISSOM_RETURN_IF_ERROR(parts_.versions->VerifyManifest());
  }
  LISSOM_RETURN_IF_ERROR(families_.default_keyspace().reader().VerifyTables());
  for (const std::shared_ptr<Family>& family : OtherFamilies()) {
    LISSOM_RETURN_IF_ERROR(family->reader().VerifyTables());
  }
  return absl::OkStatus();
}

absl::Status DbImpl::Flush(const FlushOptions& options,
                           const ColumnFamily* handle) {
  if (closing()) return ClosedError();
  std::shared_ptr<Family> only;  // Null: all families.
  if (handle != nullptr) {
    LISSOM_ASSIGN_OR_RETURN(only, UseFamily(*handle));
  }
  LISSOM_RETURN_IF_ERROR(sealer_.PrepareLog(only.get()));
  backpressure_.AwaitRoomToSeal(only.get());
  LISSOM_RETURN_IF_ERROR(writes_->RunExclusive(
      [&] { return backpressure_.SealChanged(only.get()); }));
  if (!options.wait) return absl::OkStatus();
  LISSOM_RETURN_IF_ERROR(flushes_.WaitForFlush(only.get()));
  if (!HoldsFiles()) return absl::OkStatus();
  // The program may be about to copy the files without the WALs.
  const auto has_no_memtables = [this] {
    MutexLock lock(state_.mu());
    return !families_.AnyKeyspace([](const Keyspace& its) LISSOM_DB_LOCKED {
      return !its.active_is_empty() || !its.sealed().empty();
    });
  };
  if (!LogsAreEmpty() && has_no_memtables())
    LISSOM_RETURN_IF_ERROR(FlushAndReleaseLogs());
  return LogsAreEmpty() ? RecordEmptyLogs() : absl::OkStatus();
}

absl::Status DbImpl::FlushAndReleaseLogs() {
  LISSOM_RETURN_IF_ERROR(sealer_.PrepareLog(nullptr));
  backpressure_.AwaitRoomToSeal(nullptr);
  LISSOM_RETURN_IF_ERROR(writes_->RunExclusive([this]() -> absl::Status {
    if (writes_->logs().is_empty() || !sealer_.ChangedKeyspaces().empty())
      return backpressure_.SealChanged(nullptr);
    // No memtable needs these WALs, for example because its family was dropped.
    LISSOM_RETURN_IF_ERROR(writes_->latched());
    return sealer_.SealMemtables({}, /*more=*/false);
  }));
  return flushes_.WaitForFlush(nullptr);
}

bool DbImpl::HoldsFiles() const {
  return parts_.hold != nullptr && parts_.hold->is_held();
}

bool DbImpl::LogsAreEmpty() const {
  return writes_->logs().FirstEmpty() <= parts_.versions->min_log_number();
}

absl::Status DbImpl::RecordEmptyLogs() {
  LISSOM_RETURN_IF_ERROR(writes_->latched());
  if (!state_.BeginFileWork()) return ClosedError();
  const absl::Cleanup end = [this] { state_.EndFileWork(); };
  const DbState::Editing editing(state_, StallCause::kManifest);
  return deps_.LatchIfFailed(parts_.versions->RecordEmptyLogs());
}

absl::Status DbImpl::CompactRange(const CompactRangeOptions& options,
                                  const ColumnFamily& handle,
                                  std::optional<std::string_view> begin,
                                  std::optional<std::string_view> end) {
  LISSOM_ASSIGN_OR_RETURN(const std::shared_ptr<Family> family,
                          UseFamily(handle));
  Keyspace& keyspace = family->keyspace();
  if (begin.has_value() && end.has_value() &&
      keyspace.order().CompareUser(*begin, *end) > 0) {
    return absl::InvalidArgumentError("the range ends before it begins");
  }
  const auto flush = [&](bool is_thorough) {
    return is_thorough ? FlushAndReleaseLogs() : Flush({}, &handle);
  };
  LISSOM_RETURN_IF_ERROR(
      CompactAndErase(deps_, *family, options, begin, end, flush));
  space_.TrimReserve();  // The caller wants space back.
  return absl::OkStatus();
}

absl::Status DbImpl::Freeze(const std::vector<uint32_t>& families,
                            FrozenDbUser use) {
  if (closing()) return ClosedError();
  LISSOM_RETURN_IF_ERROR(sealer_.PrepareLog(nullptr));
  backpressure_.AwaitRoomToSeal(nullptr);
  return checkpointer_.Freeze(families, use);
}

absl::Status DbImpl::SetOptions(
    const ColumnFamily& handle,
    const std::map<std::string, std::string>& changes) {
  LISSOM_ASSIGN_OR_RETURN(const std::shared_ptr<Family> family,
                          UseFamily(handle));
  return tuner_.SetOptions(*family, changes);
}

absl::StatusOr<ColumnFamilyOptions> DbImpl::GetOptions(
    const ColumnFamily& handle) {
  LISSOM_ASSIGN_OR_RETURN(const std::shared_ptr<Family> family,
                          UseFamily(handle));
  return family->keyspace().CopyOfOptions();
}

absl::StatusOr<std::vector<LiveTable>> DbImpl::GetLiveTables(
    const Family* only) {
  if (closed()) return ClosedError();
  std::vector<LiveTable> tables;
  const auto add = [&tables](const Family& family) {
    AddLiveTables(*family.keyspace().version(), family.name, &tables);
  };
  add(only == nullptr ? *default_family() : *only);
  if (only != nullptr) return tables;
  for (const std::shared_ptr<Family>& family : OtherFamilies()) add(*family);
  return tables;
}

absl::Status DbImpl::WaitForIdleUntil(absl::Duration deadline) {
  if (closing()) return ClosedError();
  triggers_.MeasureRangeDeletes();
  // A requested flush is pending, too. Its task may not have run yet.
  const absl::Status sealed = backpressure_.SealRequested();
  {
    // Postponed compactions begin after the flushes, to take their tables too.
    MutexLock lock(state_.mu());
    state_.AwaitUntil(deadline, [&]() LISSOM_DB_LOCKED {
      return flushes_.job().idle() || state_.closing();
    });
  }
  MutexLock lock(state_.mu());
  compactions_.AddWaiter();
  const absl::Cleanup end_wait = [this] {
    state_.mu().AssertHeld();
    compactions_.RemoveWaiter();
  };
  compactions_.PokeAll();  // A compaction that failed may be due again.
  // Iterators that end later do not count, or the wait might never end.
  const uint64_t removals = cleaner_.requests();
  const bool is_idle = state_.AwaitUntil(deadline, [&]() LISSOM_DB_LOCKED {
    return (JobsAreIdle(deps_) && cleaner_.served_requests() >= removals) ||
           state_.closing();
  });
  if (state_.closing()) return ClosedError();
  LISSOM_RETURN_IF_ERROR(writes_->latched());
  LISSOM_RETURN_IF_ERROR(sealed);
  if (!is_idle)
    return absl::DeadlineExceededError("background work is still running");
  return compactions_.LastError();
}

}  // namespace lissom
