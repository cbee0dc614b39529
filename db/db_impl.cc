#include "db/db_impl.h"

#include <algorithm>
#include <array>
#include <optional>
#include <stop_token>
#include <utility>

#include "db/batch/batch_format.h"
#include "db/checkpoint/checkpoint.h"
#include "db/open/paths.h"
#include "db/write/queue_stay.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"
#include "util/sync_point.h"

namespace lissom {

absl::StatusOr<std::shared_ptr<DbImpl>> DbImpl::Open(const Options& options,
                                                     const std::string& path) {
  std::shared_ptr<DbImpl> db;
  LISSOM_RETURN_IF_ERROR(OpenDb(options, path, [&db](OpenedDb parts) {
    std::shared_ptr<DbImpl> opened = Share(new DbImpl(std::move(parts)));
    opened->Start();
    db = std::move(opened);
  }));
  return db;
}

DbImpl::DbImpl(OpenedDb parts)
    : parts_(std::move(parts)),
      versions_(*parts_.versions),
      memtable_memory_(*parts_.memtable->memory()),
      metrics_(parts_.options.statistics_level, *parts_.options.clock),
      events_(
          {.executor = *parts_.options.executor,
           .clock = *parts_.options.clock,
           .log = parts_.options.info_log,
           .listeners = parts_.options.listeners,
           // A listener may write, or close the database. So it must not be
           // called on a thread that is in a write queue. While the
           // database is being closed, Close delivers the events at its end.
           .postpone =
               [this](std::function<void()> deliver) {
                 return closed() ||
                        QueueStay::CallAfterwards(std::move(deliver));
               }}),
      reserve_(parts_.source->file_system, parts_.path),
      space_(*parts_.source, parts_.options, reserve_),
      logs_({.source = *parts_.source,
             .versions = versions_,
             .reserve = reserve_,
             .write_buffer_size = *parts_.options.write_buffer_size},
            *parts_.log),
      writes_(std::make_unique<WritePath>(
          WritePathDeps{
              .executor = *parts_.options.executor,
              .clock = *parts_.options.clock,
              .room_maker = *this,
              .write_buffer_size = *parts_.options.write_buffer_size,
              .lock = parts_.lock.get(),
              .max_wal_bytes = parts_.options.max_total_wal_size,
              .on_latched = [this](const absl::Status& why) { OnLatched(why); },
              .on_growth =
                  [this](size_t bytes) { return MemtableHasGrown(bytes); },
              .on_stall =
                  [this](StallCause cause, absl::Duration time) {
                    metrics_.AddStall(cause, time);
                  },
              .metrics = &metrics_,
              .features = versions_.features(),
              .name_features =
                  [this](Features features, std::span<const uint32_t> merged) {
                    return NameFeatures(features, merged);
                  },
              .begin_memtable =
                  [this](uint32_t family) {
                    return sealer_.BeginMemtable(family);
                  },
              .on_family_growth = [this] { NoteFamilyGrowth(); }},
          parts_.memtable, std::move(parts_.log), parts_.last_sequence)),
      snapshots_(std::make_shared<SnapshotList>(writes_->visible())),
      state_(*parts_.options.executor, *parts_.options.clock),
      families_(default_family(),
                {.options = parts_.options,
                 .versions = versions_,
                 .mu = mu_,
                 .reads = ReadsOf(parts_.source, parts_.options)},
                std::move(parts_.memtable)),
      checker_(families_),
      cleaner_(
          {.options = parts_.options,
           .source = *parts_.source,
           .state = state_,
           .versions = versions_,
           .writes = *writes_,
           .families = families_,
           .events = events_,
           .space = space_,
           .logs = logs_,
           .on_error =
               [this](const absl::Status& error) { LatchIfRefused(error); },
           .poke_compactions = [this] { compactions_.TryPoke(); },
           .after_task = [this] { compactions_.CompactAfterTask(); }}),
      output_({.options = parts_.options,
               .path = parts_.path,
               .state = state_,
               .versions = versions_,
               .metrics = metrics_,
               .events = events_,
               .reserve = reserve_,
               .remover = cleaner_.remover()}),
      compactions_(
          {.options = parts_.options,
           .source = *parts_.source,
           .state = state_,
           .writes = *writes_,
           .families = families_,
           .snapshots = *snapshots_,
           .metrics = metrics_,
           .events = events_,
           .reserve = reserve_,
           .space = space_,
           .cleaner = cleaner_,
           .output = output_,
           .puts_wait =
               [this] {
                 return puts_waiting_.load(std::memory_order_relaxed) > 0;
               },
           .on_shape =
               [this] {
                 mu_.AssertHeld();
                 UpdateStalls();
               },
           .log_metrics = [this] { LogMetrics(/*closing=*/false); },
           .on_result =
               [this](const absl::Status& status) { LatchIfRefused(status); }}),
      checkpointer_({.source = *parts_.source,
                     .lock = *parts_.lock,
                     .log = *parts_.options.info_log,
                     .state = state_,
                     .versions = versions_,
                     .writes = *writes_,
                     .families = families_,
                     .cleaner = cleaner_,
                     .seal_changed = [this] { return SealChanged(nullptr); }}),
      flushes_({.options = parts_.options,
                .path = parts_.path,
                .state = state_,
                .writes = *writes_,
                .families = families_,
                .snapshots = *snapshots_,
                .metrics = metrics_,
                .events = events_,
                .reserve = reserve_,
                .space = space_,
                .cleaner = cleaner_,
                .output = output_,
                .compactions = compactions_,
                .pin_tables = [this] { checkpointer_.PinTables(); },
                .log_metrics = [this] { LogMetrics(/*closing=*/false); }}),
      sealer_({.executor = *parts_.options.executor,
               .state = state_,
               .writes = *writes_,
               .families = families_,
               .metrics = metrics_,
               .logs = logs_,
               .flushes = flushes_,
               .on_sealed = [this] {
                 mu_.AssertHeld();
                 UpdateMemtablePressure();
               }}) {
  reader_ = &families_.default_keyspace().reader();

  default_family()->operator_is_named.store(parts_.has_operands);
  FamilySet::Families families;
  for (FamilyParts& family : parts_.families) {
    families.push_back(MakeFamily(std::move(family)));
  }
  {
    MutexLock lock(mu_);
    families_.Replace(MakeRef<const FamilySet>(std::move(families)));
  }
  SetLogLimit();
}

DbImpl::~DbImpl() {
  memtable_memory_.Leave(*this);
  // Close has done this, unless Open has failed after it created this object.
  events_.Close();
  // If the pool of threads is our own, its threads must end before the members
  // that they use are destroyed.
  parts_.options.executor.reset();
  // Handles of column families may outlive this object.
  Quietly([this] {
    for (const auto& family : families_.InUse()) family->Release();
  });
}

void DbImpl::Start() {
  state_.SetOwner(weak_from_this());
  memtable_memory_.Join(*this);
  for (const std::string& path : std::exchange(parts_.unremoved, {})) {
    cleaner_.remover().NoteUnremoved(path);
  }
  {
    MutexLock lock(mu_);
    compactions_.NoteShape();
  }
  reserve_.Fit(ReserveWith(0));
}

// --- Writes -----------------------------------------------------------------

[[gnu::always_inline]] inline absl::Status DbImpl::Submit(
    const WriteOptions& options, const WriteBatch& batch,
    WriteRequest& request) {
  if (options.sync && options.disable_wal) {
    return absl::InvalidArgumentError(
        "a write with sync needs the log: disable_wal must be off");
  }
  // If the batch changes several families, CheckFamilies checks their orders.
  if (!families_.default_keyspace().order().is_stock() &&
      (request.features & kColumnFamilies) == 0) [[unlikely]] {
    LISSOM_RETURN_IF_ERROR(checker_.CheckOrder(batch));
  }
  request.sync = options.sync;
  request.disable_wal = options.disable_wal;
  request.patience.no_slowdown = options.no_slowdown;
  if (options.timeout != absl::InfiniteDuration()) {
    request.patience.deadline =
        parts_.options.clock->Monotonic() + options.timeout;
  }
  if (parts_.options.max_space_bytes != 0 ||
      level0_is_full_.load(std::memory_order_relaxed) ||
      reserve_.held() < ReserveWith(request.bytes())) {
    LISSOM_RETURN_IF_ERROR(AdmitPut(batch, request.bytes(), request.patience));
  }
  MetricsRecorder::Local metrics = metrics_.local();
  const LatencyTimer timer(metrics_, Operation::kWrite);
  absl::Status status = (request.features & kColumnFamilies) == 0
                            ? writes_->Write(request)
                            : WriteToFamilies(batch, request);
  if (status.ok()) {
    metrics.Add(Counter::kBatchesWritten);
    metrics.Add(Counter::kKeysWritten, request.count);
    metrics.Add(Counter::kBytesWritten, request.bytes());
  }
  return status;
}

absl::Status DbImpl::Write(const WriteOptions& options,
                           const WriteBatch& batch) {
  if (closed()) return ClosedError();
  WriteRequest request{.batch = batch.data(),
                       .count = CountInBatch(batch.data()),
                       .features = BatchAccess::FeaturesOf(batch)};
  if (BatchAccess::IsPlain(batch)) [[likely]] {
    return Submit(options, batch, request);
  }
  LISSOM_RETURN_IF_ERROR(batch.Validate());
  return SubmitSpecial(options, batch, request);
}

[[gnu::noinline]] absl::Status DbImpl::SubmitSpecial(
    const WriteOptions& options, const WriteBatch& batch,
    WriteRequest& request) {
  const uint64_t database = BatchAccess::DatabaseOf(batch);
  if (database != 0 && database != number()) return ForeignFamilyError();
  std::vector<uint32_t> merged;
  // If the batch changes several families, CheckFamilies looks at its merges.
  if ((request.features & (kMergeOperators | kColumnFamilies)) ==
      kMergeOperators) {
    LISSOM_RETURN_IF_ERROR(
        BatchChecker::CheckMerge(*default_family(), &merged));
    NameOperatorsOf(merged, request);
  }
  const bool has_ranges = (request.features & kRangeDeletes) != 0;
  if (has_ranges) LISSOM_RETURN_IF_ERROR(checker_.CheckRanges(batch));
  LISSOM_RETURN_IF_ERROR(Submit(options, batch, request));
  if (has_ranges) Quietly([&] { FlushIfTablesAreHidden(batch); });
  return absl::OkStatus();
}

absl::Status DbImpl::PutLarge(const WriteOptions& options,
                              const ColumnFamily& family, std::string_view key,
                              std::string_view value) {
  if (closed()) return ClosedError();
  WriteBatch batch;  // For checks: without the value, unless that is too long.
  batch.Put(family, key,
            value.size() > WriteBatch::kMaxValueBytes ? value : "");
  LISSOM_RETURN_IF_ERROR(batch.Validate());
  const std::string before_value =
      BatchBeforeValue(family.id(), key, value.size());
  WriteRequest request{.batch = before_value,
                       .large_value = value,
                       .count = 1,
                       .features = BatchAccess::FeaturesOf(batch)};
  return SubmitSpecial(options, batch, request);
}

// Are there so few sealed memtables that these may be sealed, too?
bool DbImpl::MaySeal(const Keyspaces& sealing) {
  return !FlushesHoldHalf() && std::all_of(sealing.begin(), sealing.end(),
                                           [](const Keyspace* keyspace) {
                                             return keyspace->MaySeal();
                                           });
}

std::optional<DbImpl::Stall> DbImpl::Obstacle(const Keyspaces& sealing,
                                              size_t large_bytes) {
  if (sealing.empty() ? FlushesHoldTooMuch(large_bytes) : !MaySeal(sealing)) {
    return Stall{.cause = StallCause::kMemtables,
                 .keyspace = sealing.size() == 1 ? sealing.front() : nullptr};
  }
  std::optional<Stall> stall;
  std::optional<CompactionScheduler::Moment> moment;  // Seldom needed.
  families_.ForEach([&](const std::shared_ptr<Family>& family) {
    mu_.AssertHeld();
    if (stall.has_value()) return;
    Keyspace& keyspace = family->keyspace();
    const std::optional<StallCause> limit =
        keyspace.LimitReached(*keyspace.version());
    if (!limit.has_value()) return;
    if (!moment.has_value()) moment = compactions_.Moment();
    if (!compactions_.WritesWaitFor(keyspace, *moment)) return;
    stall = Stall{.cause = *limit, .keyspace = &keyspace};
  });
  return stall;
}

absl::Status DbImpl::MakeRoom(bool seal, const Patience& patience) {
  Keyspaces full =
      sealer_.FullKeyspaces(seal, std::exchange(seal_largest_, false));
  // A large batch would have to wait until these are flushed.
  if (full.empty() && patience.large_bytes == 0) full = RequestedKeyspaces();
  LISSOM_RETURN_IF_ERROR(WaitForRoom(full, patience));
  LISSOM_RETURN_IF_ERROR(writes_->latched());
  if (full.empty()) return absl::OkStatus();
  LISSOM_RETURN_IF_ERROR(sealer_.SealMemtables(full, /*more=*/true));
  // The memtable that was just sealed may be large, too.
  return patience.large_bytes == 0 ? absl::OkStatus()
                                   : WaitForRoom(/*sealing=*/{}, patience);
}

absl::Status DbImpl::WaitForRoom(const Keyspaces& sealing,
                                 const Patience& patience) {
  std::optional<Stall> stall;
  {
    MutexLock lock(mu_);
    stall = Obstacle(sealing, patience.large_bytes);
    if (state_.closing()) return ClosedError();
  }
  if (!stall.has_value()) return absl::OkStatus();
  const StallCause cause = stall->cause;
  if (patience.no_slowdown) return StalledError(cause);
  writes_->NoteStall(cause);
  const absl::Duration start = parts_.options.clock->Monotonic();
  MutexLock lock(mu_);
  flushes_.PokeWithCompactions();
  NoteStallCondition(StallCondition::kStopped, *stall);
  const auto over = [&] {
    mu_.AssertHeld();
    return !Obstacle(sealing, patience.large_bytes).has_value() ||
           state_.closing() || !writes_->latched().ok();
  };
  const bool in_time = state_.AwaitUntil(patience.deadline, over);
  NoteStallCondition(StallCondition::kNormal, *stall);
  metrics_.AddStall(cause, parts_.options.clock->Monotonic() - start);
  if (state_.closing()) return ClosedError();
  return in_time ? absl::OkStatus() : StallTimeoutError(cause);
}

// Tells the throttle how far the trees are between the limits at which writes
// are slowed down and the limits at which they stop. As in Obstacle, only those
// trees count whose compactions writes wait for.
void DbImpl::UpdateThrottle() {
  UpdateMemtablePressure();
  const CompactionScheduler::Moment moment = compactions_.Moment();
  struct Highest {
    double pressure = 0;
    const Keyspace* keyspace = nullptr;
  };
  std::array<Highest, kStallCauses> highest;  // By cause.
  families_.ForEach([&](const std::shared_ptr<Family>& family) {
    mu_.AssertHeld();
    Keyspace& keyspace = family->keyspace();
    const Keyspace::Pressure its = keyspace.PressureOf(*keyspace.version());
    if (its.level0 <= 0 && its.pending <= 0) return;
    if (!compactions_.WritesWaitFor(keyspace, moment)) return;
    for (const auto& [cause, pressure] :
         {std::pair(StallCause::kLevel0Files, its.level0),
          std::pair(StallCause::kPendingCompaction, its.pending)}) {
      Highest& so_far = highest[static_cast<size_t>(cause)];
      if (pressure > so_far.pressure) so_far = {pressure, &keyspace};
    }
  });
  WriteThrottle& throttle = writes_->throttle();
  for (const StallCause cause :
       {StallCause::kLevel0Files, StallCause::kPendingCompaction}) {
    throttle.Set(cause, highest[static_cast<size_t>(cause)].pressure);
  }
  if (stall_condition_ == StallCondition::kStopped) return;
  const StallCause cause = throttle.cause();
  NoteStallCondition(
      throttle.active() ? StallCondition::kDelayed : StallCondition::kNormal,
      {.cause = cause,
       .keyspace = highest[static_cast<size_t>(cause)].keyspace});
}

void DbImpl::UpdateStalls() {
  level0_is_full_.store(families_.AnyKeyspace([](const Keyspace& keyspace) {
    return keyspace.Level0IsFull(*keyspace.version());
  }),
                        std::memory_order_relaxed);
  UpdateThrottle();
  // A put during a flush may have found no room for a requested one. Without
  // timers only the next put can begin it.
  if (Obstacle(/*sealing=*/{}).has_value() || families_.AnyFlushRequested()) {
    writes_->NeedRoom();
  }
}

void DbImpl::NoteStallCondition(StallCondition now, const Stall& stall) {
  if (now == stall_condition_) return;
  const StallCondition before = std::exchange(stall_condition_, now);
  Quietly([&] {  // There may be no memory for the name.
    mu_.AssertHeld();
    if (now > before) {
      stall_cause_ = stall.cause;
      stalling_family_ = stall.keyspace == nullptr
                             ? ""
                             : FamilyNameOf(stall.keyspace->source());
    }
    events_.PostLocked(EventKind::kStallConditionChanged,
                       StallEvent{.before = before,
                                  .now = now,
                                  .cause = stall_cause_,
                                  .family = stalling_family_});
  });
}

absl::Status DbImpl::SyncWal() {
  if (closed()) return ClosedError();
  return writes_->RunExclusive([this]() -> absl::Status {
    LISSOM_RETURN_IF_ERROR(writes_->latched());
    return writes_->SyncLogs();
  });
}

// --- Reads ------------------------------------------------------------------

absl::Status DbImpl::VerifyChecksums() {
  if (closed()) return ClosedError();
  LISSOM_RETURN_IF_ERROR(versions_.VerifyManifest());
  LISSOM_RETURN_IF_ERROR(families_.default_keyspace().reader().VerifyTables());
  for (const std::shared_ptr<Family>& family : OtherFamilies()) {
    LISSOM_RETURN_IF_ERROR(family->reader().VerifyTables());
  }
  return absl::OkStatus();
}

// --- Flush ------------------------------------------------------------------

// Waits until one more memtable may be sealed, as a write does. It does not
// wait for level 0, because the caller wants a table there.
absl::Status DbImpl::WaitForMemtables(const Keyspaces& sealing) {
  const auto over = [&] {
    mu_.AssertHeld();
    return MaySeal(sealing) || state_.closing() || !writes_->latched().ok();
  };
  {
    MutexLock lock(mu_);
    if (over()) return state_.closing() ? ClosedError() : writes_->latched();
  }
  writes_->NoteStall(StallCause::kMemtables);
  MutexLock lock(mu_);
  flushes_.PokeWithCompactions();
  state_.Await(over);
  return state_.closing() ? ClosedError() : writes_->latched();
}

absl::Status DbImpl::SealChanged(const Family* only) {
  LISSOM_RETURN_IF_ERROR(writes_->latched());
  Keyspaces changed = sealer_.ChangedKeyspaces();
  std::erase_if(changed, [only](const Keyspace* keyspace) {
    return only != nullptr && keyspace != &only->keyspace();
  });
  if (changed.empty()) return absl::OkStatus();
  LISSOM_RETURN_IF_ERROR(WaitForMemtables(changed));
  return sealer_.SealMemtables(changed, /*more=*/false);
}

absl::Status DbImpl::Flush(const FlushOptions& options,
                           const ColumnFamily* handle) {
  if (closed()) return ClosedError();
  std::shared_ptr<Family> only;  // Null: all families.
  if (handle != nullptr) {
    LISSOM_ASSIGN_OR_RETURN(only, UseFamily(*handle));
  }
  LISSOM_RETURN_IF_ERROR(
      writes_->RunExclusive([&] { return SealChanged(only.get()); }));
  if (!options.wait) return absl::OkStatus();
  return flushes_.WaitForFlush(only.get());
}

absl::Status DbImpl::CompactRange(const CompactRangeOptions& options,
                                  const ColumnFamily& handle,
                                  std::optional<std::string_view> begin,
                                  std::optional<std::string_view> end) {
  if (closed()) return ClosedError();
  LISSOM_ASSIGN_OR_RETURN(const std::shared_ptr<Family> family,
                          UseFamily(handle));
  Keyspace& keyspace = family->keyspace();
  if (begin.has_value() && end.has_value() &&
      keyspace.order().CompareUser(*begin, *end) > 0) {
    return absl::InvalidArgumentError("the range ends before it begins");
  }
  LISSOM_RETURN_IF_ERROR(Flush({}, &handle));
  return compactions_.CompactRange(options, *family, begin, end);
}

absl::StatusOr<uint64_t> DbImpl::CreateCheckpoint(
    const CheckpointOptions& options, const std::string& given_path) {
  if (closed()) return ClosedError();
  const std::string path = WithoutTrailingSlashes(given_path);
  // Check this before the flush: a call with wrong arguments changes nothing.
  LISSOM_RETURN_IF_ERROR(
      CheckCheckpointPath(*parts_.source->file_system, path));
  std::vector<uint32_t> families;
  for (const ColumnFamily& family : options.families) {
    LISSOM_RETURN_IF_ERROR(UseFamily(family).status());
    families.push_back(family.id());
  }
  return checkpointer_.Create(path, families);
}

absl::Status DbImpl::WaitForIdle() {
  if (closed()) return ClosedError();
  // A requested flush is pending, too. Its task may not have run yet.
  const auto seal_requested = [this]() -> absl::Status {
    LISSOM_RETURN_IF_ERROR(writes_->latched());
    Keyspaces requested = sealer_.ChangedKeyspaces();
    {
      MutexLock lock(mu_);
      std::erase_if(requested, [](const Keyspace* keyspace) {
        return !keyspace->flush_requested();
      });
    }
    if (requested.empty()) return absl::OkStatus();
    LISSOM_RETURN_IF_ERROR(WaitForMemtables(requested));
    return sealer_.SealMemtables(requested, /*more=*/true);
  };
  bool is_any_requested = false;
  {
    MutexLock lock(mu_);
    is_any_requested = families_.AnyFlushRequested();
  }
  absl::Status sealed;
  if (is_any_requested) sealed = writes_->RunExclusive(seal_requested);
  MutexLock lock(mu_);
  compactions_.job().Poke();  // A compaction that failed may be due again.
  state_.Await([this] {
    mu_.AssertHeld();
    return (sealer_.log_job().idle() && flushes_.job().idle() &&
            compactions_.job().idle()) ||
           state_.closing();
  });
  if (state_.closing()) return ClosedError();
  LISSOM_RETURN_IF_ERROR(writes_->latched());
  LISSOM_RETURN_IF_ERROR(sealed);
  return compactions_.LastError();
}

}  // namespace lissom
