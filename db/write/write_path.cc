#include "db/write/write_path.h"

#include <algorithm>
#include <new>
#include <string>
#include <utility>

#include "db/batch/batch_format.h"
#include "db/write/queued_writer.h"
#include "util/check.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/spin.h"
#include "util/status_macros.h"
#include "util/sync_point.h"

namespace lissom {
namespace {

// A group has at most kMaxGroupBytes, so that one write does not take long. If
// the leader's own batch has at most kSmallBatchBytes, the other batches have
// at most kSmallBatchBytes together, so that the leader does not wait for
// megabytes of others.
constexpr size_t kMaxGroupBytes = size_t{1} << 20;
constexpr size_t kSmallBatchBytes = size_t{128} << 10;

// A batch may fill a memtable to one and a half times `write_buffer_size`. A
// larger batch gets a memtable of its own.
size_t MostFilled(size_t write_buffer_size) {
  return write_buffer_size > SIZE_MAX / 2
             ? SIZE_MAX
             : write_buffer_size + write_buffer_size / 2;
}

// When the logs reach max_wal_bytes, the memtable is sealed early, but only if
// the current log has at least 1/8 of max_wal_bytes. Ending a smaller log would
// release almost nothing.
constexpr uint64_t kLeastLogShare = 8;

// The same as CopyForThread, which most statuses do not need.
absl::Status CopyError(const absl::Status& status) {
  return status.ok() ? absl::OkStatus() : CopyForThread(status);
}

}  // namespace

WritePath::WritePath(WritePathDeps deps, Ref<Memtable> memtable,
                     std::unique_ptr<LogWriter> log,
                     SequenceNumber last_sequence)
    : deps_(std::move(deps)),
      stand_in_(std::make_unique<Writer>(no_request_)),
      log_number_(log->header().number),
      write_buffer_size_(deps_.write_buffer_size),
      most_filled_(MostFilled(write_buffer_size_)),
      unnamed_features_(~deps_.features | kHasCheck),
      memtable_(std::move(memtable)),
      logs_({.executor = deps_.executor,
             .lock = deps_.lock,
             .metrics = deps_.metrics},
            std::move(log)),
      last_sequence_(last_sequence),
      max_wal_bytes_(deps_.max_wal_bytes),
      visible_(last_sequence) {}

WritePath::~WritePath() = default;

absl::Status WritePath::WriteInQueue(const WriteRequest& request) {
  Writer writer(request);
  MutexLock lock(mu_);
  if (is_restricted_) {
    if (!hold_.families.empty()) LISSOM_RETURN_IF_ERROR(AwaitHold(writer));
    if (requires_locks() && !request.honours_locks) {
      return absl::AbortedError("");
    }
  }
  if (IsOutOfDate(request)) return absl::AbortedError("");
  if (!Join(writer)) return writer.status;
  // A large write would wait for others that cannot join.
  const bool gathers = request.sync && request.bytes() <= kSmallBatchBytes &&
                       !request.patience.no_slowdown &&
                       request.patience.deadline == absl::InfiniteDuration();
  if (gathers) gathering_.Await(mu_);
  absl::Status status = CopyError(refusal_);
  if (status.ok() && MustWait(request)) {
    writer.stay.Begin(this);
    {
      MutexUnlock unlock(mu_);
      status = Guarded([&] { return Admit(request); });
    }
    stalled_.reset();
    if (status.ok()) status = CopyError(refusal_);
  }
  Writer* last = &writer;
  if (status.ok()) {
    last = &GatherGroup(writer);
    MutexUnlock unlock(mu_);
    status = CommitGroup(writer, *last);
  }
  if (gathers && status.ok()) gathering_.NoteGroup(writer.CountUpTo(*last));
  Leave(*last, status);
  return status;
}

absl::Status WritePath::RunExclusive(absl::FunctionRef<absl::Status()> action,
                                     const Patience& patience) {
  WriteRequest request;
  request.patience = patience;
  Writer writer(request, /*is_exclusive=*/true);
  MutexLock lock(mu_);
  // An exclusive writer never joins a group. So it becomes the leader, unless
  // its patience ends before that.
  if (!Join(writer)) return writer.status;
  return LeadExclusive(writer, action);
}

bool WritePath::TryRunExclusive(absl::FunctionRef<absl::Status()> action) {
  WriteRequest request;
  Writer writer(request, /*is_exclusive=*/true);
  MutexLock lock(mu_);
  CloseGate();
  if (front_ != nullptr) {
    seal_wanted_.store(true, std::memory_order_relaxed);
    // Release, pairs with the acquire in Admit, which does not hold mu_. A
    // leader that took only the second flag would not come back for the first.
    need_room_.store(true, std::memory_order_release);
    return false;
  }
  Join(writer);
  LeadExclusive(writer, action).IgnoreError();  // `action` knows its status.
  return true;
}

bool WritePath::HasThisThread() const { return QueueStay::IsIn(this); }

absl::Status WritePath::LeadExclusive(
    Writer& writer, absl::FunctionRef<absl::Status()> action) {
  absl::Status status;
  if (absl::IsCancelled(refusal_)) {
    status = CopyForThread(refusal_);
  } else {
    writer.stay.Begin(this);
    MutexUnlock unlock(mu_);
    status = Guarded(action);
  }
  stalled_.reset();
  Leave(writer, status);
  return status;
}

void WritePath::CloseGate() {
  if (gate_.load(std::memory_order_relaxed) == Gate::kClosed ||
      gate_.exchange(Gate::kClosed, std::memory_order_acquire) == Gate::kOpen) {
    return;
  }
  LISSOM_DCHECK(front_ == nullptr);
  stand_in_->next = nullptr;
  front_ = back_ = stand_in_.get();
}

void WritePath::RemoveStandIn() {
  MutexLock lock(mu_);
  LISSOM_DCHECK(front_ == stand_in_.get());
  Leave(*stand_in_, absl::OkStatus());
}

bool WritePath::Join(Writer& writer) {
  CloseGate();
  if (back_ == nullptr) {
    front_ = &writer;
  } else {
    back_->next = &writer;
  }
  back_ = &writer;
  gathering_.NoteJoin();
  LISSOM_SYNC_POINT("WritePath:Joined");
  if (front_ == &writer) return true;
  writer.stay.Begin(this);
  if (writer.request.patience.no_slowdown && throttle_.active()) {
    cv_.SignalAll();  // For PayThrottle.
  }
  // A sync takes long, and so does a leader that waits for room.
  if (!writer.request.sync && !stalled_.has_value()) Watch(writer);
  while (!writer.done && front_ != &writer) {
    AwaitCall(writer);
    if (writer.must_insert) {
      writer.must_insert = false;
      Watch(writer);
    } else if (!writer.done && front_ != &writer) {
      GiveUp(writer);
      return false;
    }
  }
  return !writer.done;
}

// The writer leaves the queue because its patience has ended.
void WritePath::GiveUp(Writer& writer) {
  const bool will_not_wait = WillNotWait(writer);
  Unlink(writer);  // First, because creating a status may throw.
  if (will_not_wait) {
    writer.status = StalledError(*stalled_);
  } else if (stalled_.has_value()) {
    writer.status = StallTimeoutError(*stalled_);
  } else {
    writer.status = absl::DeadlineExceededError(
        "the write's timeout passed while others were written");
  }
}

// Most commits take about a microsecond, which is less than a thread needs to
// wake up. So the writer does not sleep at once. While it watches for its turn,
// it can also insert its own batch.
void WritePath::Watch(Writer& writer) {
  MutexUnlock unlock(mu_);
  const auto is_called = [&] {
    return writer.called.load(std::memory_order_acquire);
  };
  while (SpinUntil([&] { return is_called() || writer.insert.is_offered(); }) &&
         !is_called()) {
    RunInsert(writer);
  }
}

// Sleeps until the writer leads, is done, must insert its batch, or may not
// wait any longer.
void WritePath::AwaitCall(Writer& writer) {
  const auto over = [&]() {
    mu_.AssertHeld();
    return writer.done || front_ == &writer || writer.must_insert ||
           WillNotWait(writer);
  };
  const absl::Duration deadline = writer.request.patience.deadline;
  if (deadline == absl::InfiniteDuration()) {
    return Await(deps_.executor, mu_, cv_, over);
  }
  AwaitUntil(deps_.executor, deps_.clock, deadline, mu_, cv_, over);
  // It must wait as long as it is in a group, however long that takes.
  if (writer.taken) {
    Await(deps_.executor, mu_, cv_, [&] { return over() || !writer.taken; });
  }
}

bool WritePath::WillNotWait(const Writer& writer) const {
  return stalled_.has_value() && writer.request.patience.no_slowdown &&
         !writer.taken;
}

bool WritePath::IsNoSlowdownQueued() const {
  for (const Writer* writer = front_; writer != nullptr;
       writer = writer->next) {
    if (writer->request.patience.no_slowdown) return true;
  }
  return false;
}

void WritePath::Unlink(Writer& writer) {
  Writer* before = front_;
  while (before->next != &writer) before = before->next;
  before->next = writer.next;
  if (back_ == &writer) back_ = before;
}

void WritePath::Leave(Writer& last, const absl::Status& status) {
  bool alone = true;
  while (true) {
    Writer* writer = front_;
    front_ = writer->next;
    if (!status.ok()) writer->status = CopyForThread(status);
    writer->done = true;
    writer->Call();
    LISSOM_SYNC_POINT("WritePath:Left");
    if (writer == &last) break;
    alone = false;
  }
  if (front_ == nullptr) {
    back_ = nullptr;
    if (refusal_.ok() && !is_restricted_) {
      gate_.store(Gate::kOpen, std::memory_order_release);
    }
  } else {
    front_->Call();
  }
  if (!alone || front_ != nullptr) cv_.SignalAll();
}

WritePath::Writer& WritePath::GatherGroup(Writer& leader) {
  size_t bytes = leader.request.memtable_bytes();
  const size_t limit =
      bytes <= kSmallBatchBytes ? bytes + kSmallBatchBytes : kMaxGroupBytes;
  Writer* last = &leader;
  leader.taken = true;
  while (last->next != nullptr && !last->next->exclusive) {
    // A write with a new feature must lead: only Admit names it. So does one
    // with a check, unless it can share a sync.
    if (UsesNewFeature(last->next->request)) {
      if (!leader.request.sync || bytes > limit) break;
      return ExtendGroup(leader, *last, limit - bytes);
    }
    bytes += last->next->request.memtable_bytes();
    if (bytes > limit) break;
    last = last->next;
    last->taken = true;
  }
  return *last;
}

// --- Room -------------------------------------------------------------------

bool WritePath::logs_are_full() const {
  return logs_over_limit() &&
         logs_.current().size() >= max_wal_bytes_ / kLeastLogShare &&
         (!memtable_->empty() || !family_memtables_.empty());
}

// Must the memtable of the default column family be sealed? If there are other
// ones, and the logs are full, the RoomMaker chooses a family.
bool WritePath::MustSeal(const WriteRequest& request) const {
  const size_t filled = memtable_->memory_bytes();
  return filled >= write_buffer_size_ ||
         (request.memtable_bytes() > most_filled_ - filled &&
          request.drops == 0 && !memtable_->empty()) ||
         (family_memtables_.empty() && logs_are_full());
}

void WritePath::set_write_buffer_size(size_t bytes) {
  if (bytes == write_buffer_size_) return;
  write_buffer_size_ = bytes;
  most_filled_ = MostFilled(bytes);
  next_growth_ = 0;
}

bool WritePath::NoteGrowth() {
  const size_t bytes = memtable_->CountMemory();
  next_growth_ = std::min(write_buffer_size_, GrowthAfter(bytes, kLeastStep));
  return deps_.on_growth != nullptr && deps_.on_growth(bytes);
}

void WritePath::SetLastMemtable(bool last) {
  last_memtable_.store(last, std::memory_order_relaxed);
  if (last) return;  // UpdateThrottle sets the pressure.
  throttle_.Set(StallCause::kMemtables,
                family_pressure_.load(std::memory_order_relaxed));
}

void WritePath::SetFamilyPressure(double pressure) {
  family_pressure_.store(pressure, std::memory_order_relaxed);
  if (last_memtable_.load(std::memory_order_relaxed)) return;  // As above.
  throttle_.Set(StallCause::kMemtables, pressure);
}

// While the first half of the last memtable is filled, writes are not slowed
// down.
void WritePath::UpdateThrottle() {
  const double fill = static_cast<double>(memtable_->memory_bytes()) /
                      static_cast<double>(write_buffer_size_);
  const double families = family_pressure_.load(std::memory_order_relaxed);
  LISSOM_SYNC_POINT("WritePath:PressureRead");
  throttle_.Set(StallCause::kMemtables, std::max(2 * fill - 1, families));
  // The database may have made room meanwhile, and may change the pressure at
  // any time. The latest pressure must be set last, because perhaps no later
  // call corrects an older one.
  while (!last_memtable_.load(std::memory_order_relaxed)) {
    const double now = family_pressure_.load(std::memory_order_relaxed);
    throttle_.Set(StallCause::kMemtables, now);
    if (now == family_pressure_.load(std::memory_order_relaxed)) break;
  }
}

absl::Status WritePath::Admit(const WriteRequest& request) {
  const bool grown = memtable_->memory_bytes() >= next_growth_ && NoteGrowth();
  // Acquire, pairs with the release in TryRunExclusive: seal_wanted_ is seen.
  const bool asked = need_room_.exchange(false, std::memory_order_acquire);
  const bool wanted = seal_wanted_.exchange(false, std::memory_order_relaxed);
  const bool seal =
      MustSeal(request) || ((grown || wanted) && !memtable_->empty());
  Patience patience = request.patience;
  if (request.memtable_bytes() > most_filled_) {
    patience.large_bytes = request.memtable_bytes();
  }
  if (asked || seal || patience.large_bytes != 0 || logs_are_full()) {
    absl::Status status = deps_.room_maker.MakeRoom(seal, patience);
    // The next leader may be allowed to wait longer, so it has to try again.
    if (absl::IsUnavailable(status) || absl::IsDeadlineExceeded(status)) {
      NeedRoom();
    }
    LISSOM_RETURN_IF_ERROR(status);
  }
  if (last_memtable_.load(std::memory_order_relaxed)) UpdateThrottle();
  if (throttle_.active()) LISSOM_RETURN_IF_ERROR(PayThrottle(request));
  if (request.check != nullptr) {
    LISSOM_RETURN_IF_ERROR((*request.check)(nullptr));
  }
  if ((request.features & unnamed_features_ & ~kHasCheck) == 0) {
    return absl::OkStatus();
  }
  const auto name = [&] { return NameFeatures(request); };
  return deps_.with_manifest == nullptr
             ? name()
             : deps_.with_manifest(request.patience, name);
}

absl::Status WritePath::NameFeatures(const WriteRequest& request) {
  absl::Status status = deps_.name_features(
      request.features & unnamed_features_ & ~kHasCheck, request.merged);
  if (status.ok()) {
    unnamed_features_ &= ~request.features | kNewMergeOperator | kHasCheck;
  } else {
    Latch(status);  // The edit may be in the manifest, completely or in part.
  }
  return status;
}

// The leader waits for the bytes of the groups before its own, and so do all
// writers behind it in the queue.
absl::Status WritePath::PayThrottle(const WriteRequest& request) {
  const StallCause cause = throttle_.cause();
  if (request.patience.no_slowdown) {
    // Near max_space_bytes, a write with `no_slowdown` is accepted without a
    // wait. Writes should only become slower there, and deletes, which free
    // space, must not be refused.
    if (cause == StallCause::kSpaceLimit) return absl::OkStatus();
    return StalledError(cause);
  }
  const absl::Duration wait = throttle_.Due();
  if (wait <= absl::ZeroDuration()) return absl::OkStatus();
  // For the same reason, no write in the queue is refused near max_space_bytes.
  // One with `no_slowdown` ends the wait instead, and later leaders wait
  // longer.
  const bool accepts_all = cause == StallCause::kSpaceLimit;
  if (!accepts_all) NoteStall(cause);
  const absl::Duration start = deps_.clock.Monotonic();
  const absl::Duration end = start + wait;
  bool in_time = true;
  {
    MutexLock lock(mu_);
    Pause(deps_.executor, deps_.clock, std::min(end, request.patience.deadline),
          mu_, cv_, [this, accepts_all] {
            mu_.AssertHeld();
            return !refusal_.ok() || throttling_ended_ ||
                   (accepts_all && IsNoSlowdownQueued());
          });
    in_time = accepts_all || end <= request.patience.deadline ||
              !refusal_.ok() || throttling_ended_;
  }
  const absl::Duration waited = deps_.clock.Monotonic() - start;
  throttle_.Paid(waited);
  if (deps_.on_stall != nullptr) deps_.on_stall(cause, waited);
  return in_time ? absl::OkStatus() : StallTimeoutError(cause);
}

void WritePath::EndThrottling() {
  MutexLock lock(mu_);
  throttling_ended_ = true;
  cv_.SignalAll();
}

void WritePath::NoteStall(StallCause cause) {
  MutexLock lock(mu_);
  stalled_ = cause;
  cv_.SignalAll();
}

absl::Status WritePath::Stall(StallCause cause, const Patience& patience,
                              absl::FunctionRef<bool()> wait) {
  if (patience.no_slowdown) return StalledError(cause);
  const absl::Duration start = deps_.clock.Monotonic();
  NoteStall(cause);
  const bool in_time = wait();
  {
    MutexLock lock(mu_);
    stalled_.reset();
  }
  if (deps_.on_stall != nullptr) {
    deps_.on_stall(cause, deps_.clock.Monotonic() - start);
  }
  return in_time ? absl::OkStatus() : StallTimeoutError(cause);
}

bool WritePath::stopped() const {
  MutexLock lock(mu_);
  return stalled_.has_value();
}

void WritePath::NoteDrop() {
  MutexLock lock(mu_);
  drops_.fetch_add(1, std::memory_order_release);
}

void WritePath::RequireLocks() {
  MutexLock lock(mu_);
  CloseGate();
  is_restricted_ = true;
  requires_locks_.store(true, std::memory_order_relaxed);
}

// --- Logs -------------------------------------------------------------------

void WritePath::TakeSequence() {
  ++last_sequence_;
  logs_.Skip(1);
  visible_.store(last_sequence_, std::memory_order_release);
}

// Runs `step`, which uses the logs, and latches its failure.
[[gnu::noinline]] absl::Status WritePath::Latching(
    absl::FunctionRef<absl::Status()> step) {
  absl::Status status = Guarded(step);
  if (!status.ok()) Latch(status);
  return status;
}

absl::Status WritePath::SyncLogs() {
  return Latching([this] { return logs_.Sync(); });
}

[[gnu::cold]] absl::Status WritePath::LogIngestion(uint32_t sequences) {
  if (sequences > kMaxSequence - last_sequence_) {
    return absl::InternalError("sequence numbers are used up");
  }
  const std::string marker = IngestMarkerBatch(sequences);
  const SequenceNumber first = last_sequence_ + 1;
  last_sequence_ += sequences;
  LISSOM_RETURN_IF_ERROR(
      Latching([&] { return logs_.WriteMarker(first, marker); }));
  return SyncLogs();
}

absl::Status WritePath::EndLog() {
  return Latching([this] { return logs_.End(last_sequence_ + 1); });
}

[[gnu::cold]] void WritePath::SwitchTo(Ref<Memtable> memtable,
                                       std::unique_ptr<LogWriter> log) {
  // First, so that SyncEndedLogs finds the old log when it sees the new number.
  logs_.SwitchTo(std::move(log));
  {
    MutexLock lock(mu_);
    log_number_ = log_number();
    cv_.SignalAll();
  }
  if (memtable.get() != memtable_.get()) {
    memtable_->CountMemory();
    memtable_ = std::move(memtable);
    memtable_has_unlogged_ = false;
    next_growth_ = 0;
  }
}

[[gnu::cold]] absl::Status WritePath::SyncEndedLogs(uint64_t number) {
  {
    // A memtable may be flushed before the leader that has sealed it has
    // switched to the next log.
    MutexLock lock(mu_);
    const auto has_ended = [this, number] {
      mu_.AssertHeld();
      return log_number_ >= number || !refusal_.ok();
    };
    if (!has_ended()) Await(deps_.executor, mu_, cv_, has_ended);
    if (log_number_ < number) return CopyForThread(refusal_);
  }
  return logs_.SyncEnded(number);
}

[[gnu::cold]] void WritePath::Restart(Ref<Memtable> memtable,
                                      std::unique_ptr<LogWriter> log) {
  memtable_ = std::move(memtable);
  memtable_has_unlogged_ = false;
  next_growth_ = 0;
  family_memtables_.clear();
  set_family_bytes(0);
  empty_family_bytes_ = next_family_growth_ = 0;
  // No entry has a sequence of the failed writes, so readers may see all
  // sequences up to the last one that was used.
  visible_.store(last_sequence_, std::memory_order_release);
  logs_.Restart(std::move(log));
  MutexLock lock(mu_);
  log_number_ = log_number();
  if (!absl::IsCancelled(refusal_)) refusal_ = absl::OkStatus();
}

[[gnu::cold]] absl::Status WritePath::CloseLogs(
    absl::FunctionRef<void(const LogWriter&)> visit) {
  {
    MutexLock lock(mu_);
    if (refusal_.ok()) refusal_ = ClosedError();
  }
  return logs_.Close(visit);
}

void WritePath::Latch(const absl::Status& cause) {
  {
    MutexLock lock(mu_);
    if (!refusal_.ok()) return;
    CloseGate();
    // First set a status without a message. It needs no memory, so writes are
    // refused even if LatchedError throws.
    refusal_ = absl::Status(absl::StatusCode::kFailedPrecondition, "");
    try {
      refusal_ = LatchedError(cause);
    } catch (const std::bad_alloc&) {
    }
    cv_.SignalAll();
  }
  if (deps_.on_latched != nullptr) Quietly([&] { deps_.on_latched(cause); });
}

absl::Status WritePath::latched() const {
  MutexLock lock(mu_);
  return CopyForThread(refusal_);
}

}  // namespace lissom
