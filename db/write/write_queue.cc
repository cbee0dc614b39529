#include "db/write/write_queue.h"

#include <new>
#include <utility>

#include "absl/cleanup/cleanup.h"
#include "db/write/queued_writer.h"
#include "db/write/write_throttle.h"
#include "util/check.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/threads/spin.h"

namespace lissom {
namespace {

// A group has at most kMaxGroupBytes, so that one write does not take long. If
// the leader's own batch has at most kSmallBatchBytes, the other batches have
// at most kSmallBatchBytes together, so that the leader does not wait for
// megabytes of others.
constexpr size_t kMaxGroupBytes = size_t{1} << 20;
constexpr size_t kSmallBatchBytes = size_t{128} << 10;

// The same as CopyForThread, which most statuses do not need.
absl::Status CopyError(const absl::Status& status) {
  return status.ok() ? absl::OkStatus() : CopyForThread(status);
}

}  // namespace

WriteQueue::WriteQueue(const WriteQueueDeps& deps, uint64_t log_number)
    : deps_(deps),
      stand_in_(std::make_unique<Writer>(no_request_)),
      log_number_(log_number) {}

WriteQueue::~WriteQueue() = default;

// Two writers form no groups, and in the queue they would take turns for each
// write. That costs more than a small write itself, because the memtable and
// the log move between the caches of their processors. So one of them looks at
// the gate only now and then, while the other makes several writes.
bool WriteQueue::AwaitGate(const WriteRequest& request) {
  constexpr size_t kMaxBytes = 1024;
  constexpr int kLooks = 4;
  if (request.sync || request.bytes() > kMaxBytes || SpinTries() == 0 ||
      !opens_soon_.load(std::memory_order_relaxed) ||
      is_gate_watched_.exchange(true, std::memory_order_relaxed)) {
    return false;
  }
  LISSOM_SYNC_POINT("WriteQueue:WatchesGate");
  bool has_gate = false;
  for (int look = 0; look < kLooks && !has_gate; ++look) {
    // Let a few microseconds pass without giving up the processor.
    for (int left = SpinTries(); left > 0; --left) PauseProcessor();
    has_gate = TryTakeGate(request);
  }
  is_gate_watched_.store(false, std::memory_order_relaxed);
  return has_gate;
}

absl::Status WriteQueue::Write(const WriteRequest& request) {
  Writer writer(request);
  MutexLock lock(mu_);
  if (is_restricted_) {
    if (hold_.is_held != nullptr) {
      absl::Status status = AwaitHold(writer);
      if (!status.ok()) return status;
    }
    if (requires_locks() && !request.honours_locks) return request.SendBack();
  }
  if (IsOutOfDate(request)) return request.SendBack();
  if (!Join(writer)) return writer.status;
  // A large write would wait for others that cannot join.
  const bool gathers = request.sync && request.bytes() <= kSmallBatchBytes &&
                       !request.wait_limit.no_slowdown &&
                       request.wait_limit.deadline == absl::InfiniteDuration();
  if (gathers) gathering_.Await(mu_);
  absl::Status status = CopyError(refusal_);
  if (status.ok() && deps_.committer.MustWait(request)) {
    writer.queue_scope.Begin(this);
    {
      MutexUnlock unlock(mu_);
      status = Guarded([&] { return deps_.committer.Admit(request); });
    }
    stalled_.reset();
    if (status.ok()) status = CopyError(refusal_);
  }
  Writer* last = &writer;
  if (status.ok()) {
    last = &GatherGroup(writer);
    MutexUnlock unlock(mu_);
    status = deps_.committer.CommitGroup(writer, *last);
  }
  if (gathers && status.ok()) gathering_.NoteGroup(writer.CountUpTo(*last));
  Leave(*last, status);
  return status;
}

absl::Status WriteQueue::RunExclusive(absl::FunctionRef<absl::Status()> action,
                                      const WaitLimit& wait_limit) {
  const WriteRequest request = {.batch = {}, .wait_limit = wait_limit};
  Writer writer(request, /*is_exclusive=*/true);
  MutexLock lock(mu_);
  // An exclusive writer never joins a group. So it becomes the leader, unless
  // its wait limit ends before that.
  if (!Join(writer)) return writer.status;
  return LeadExclusive(writer, action);
}

bool WriteQueue::TryRunExclusive(absl::FunctionRef<absl::Status()> action) {
  Writer writer(no_request_, /*is_exclusive=*/true);
  MutexLock lock(mu_);
  CloseGate();
  if (front_ != nullptr) return false;
  Join(writer);
  LeadExclusive(writer, action).IgnoreError();  // `action` knows its status.
  return true;
}

absl::Status WriteQueue::LeadExclusive(
    Writer& writer, absl::FunctionRef<absl::Status()> action) {
  absl::Status status;
  if (absl::IsCancelled(refusal_)) {
    status = CopyForThread(refusal_);
  } else {
    writer.queue_scope.Begin(this);
    MutexUnlock unlock(mu_);
    status = Guarded(action);
  }
  stalled_.reset();
  Leave(writer, status);
  return status;
}

void WriteQueue::CloseGate() {
  if (gate_.load(std::memory_order_relaxed) == Gate::kClosed ||
      gate_.exchange(Gate::kClosed, std::memory_order_acquire) == Gate::kOpen) {
    return;
  }
  LISSOM_DCHECK(front_ == nullptr);
  stand_in_->next = nullptr;
  front_ = back_ = stand_in_.get();
}

void WriteQueue::RemoveStandIn() {
  MutexLock lock(mu_);
  LISSOM_DCHECK(front_ == stand_in_.get());
  Leave(*stand_in_, absl::OkStatus());
}

bool WriteQueue::Join(Writer& writer) {
  CloseGate();
  opens_soon_.store(front_ == back_ && !writer.request.sync &&
                        !is_restricted_ && refusal_.ok(),
                    std::memory_order_relaxed);
  if (back_ == nullptr) {
    front_ = &writer;
  } else {
    back_->next = &writer;
  }
  back_ = &writer;
  gathering_.NoteJoin();
  LISSOM_SYNC_POINT("WritePath:Joined");
  if (front_ == &writer) return true;
  writer.queue_scope.Begin(this);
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

// The writer leaves the queue because its wait limit has ended.
void WriteQueue::GiveUp(Writer& writer) {
  // Unlink it first, because creating a status may throw.
  Writer* before = front_;
  while (before->next != &writer) before = before->next;
  before->next = writer.next;
  if (back_ == &writer) back_ = before;
  if (WillNotWait(writer)) {
    writer.status = StalledError(*stalled_);
  } else if (stalled_.has_value()) {
    writer.status = StallTimeoutError(*stalled_);
  } else {
    writer.status = absl::DeadlineExceededError(
        "the write timed out while it waited for other writes");
  }
}

// Most commits take about a microsecond, which is less than a thread needs to
// wake up. So the writer does not sleep at once. While it watches for its turn,
// it can also insert its own batch.
void WriteQueue::Watch(Writer& writer) {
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
void WriteQueue::AwaitCall(Writer& writer) {
  const auto over = [&]() {
    mu_.AssertHeld();
    LISSOM_SYNC_POINT("WriteQueue:WriterLooks");
    return writer.done || front_ == &writer || writer.must_insert ||
           WillNotWait(writer);
  };
  CondVar cv;
  writer.sleeps_on = &cv;
  const absl::Cleanup awake = [&writer] { writer.sleeps_on = nullptr; };
  const absl::Duration deadline = writer.request.wait_limit.deadline;
  if (deadline == absl::InfiniteDuration()) {
    return Await(deps_.executor, mu_, cv, over);
  }
  AwaitUntil(deps_.executor, deps_.clock, deadline, mu_, cv, over);
  // It must wait as long as it is in a group, however long that takes.
  if (writer.taken) {
    Await(deps_.executor, mu_, cv, [&] { return over() || !writer.taken; });
  }
}

bool WriteQueue::WillNotWait(const Writer& writer) const {
  return stalled_.has_value() && writer.request.wait_limit.no_slowdown &&
         !writer.taken;
}

void WriteQueue::Leave(Writer& last, const absl::Status& status) {
  while (true) {
    Writer* writer = front_;
    front_ = writer->next;
    if (!status.ok()) writer->status = CopyForThread(status);
    writer->done = true;
    writer->Call();
    LISSOM_SYNC_POINT("WritePath:Left");
    if (writer == &last) break;
  }
  if (front_ == nullptr) {
    BecomeIdle();
  } else {
    front_->Call();
  }
}

void WriteQueue::BecomeIdle() {
  back_ = nullptr;
  if (!refusal_.ok()) return;
  if (wants_mark_) [[unlikely]] {
    wants_mark_ = false;
    stand_in_->next = nullptr;
    front_ = back_ = stand_in_.get();
    {
      MutexUnlock unlock(mu_);
      deps_.committer.MarkSync();
    }
    return Leave(*stand_in_, absl::OkStatus());
  }
  if (!is_restricted_) gate_.store(Gate::kOpen, std::memory_order_release);
}

void WriteQueue::MarkSyncWhenIdle() {
  MutexLock lock(mu_);
  wants_mark_ = true;
  CloseGate();
  if (front_ == nullptr) BecomeIdle();
}

QueuedWriter& WriteQueue::GatherGroup(Writer& leader) {
  size_t bytes = leader.request.memtable_bytes();
  const size_t limit =
      bytes <= kSmallBatchBytes ? bytes + kSmallBatchBytes : kMaxGroupBytes;
  // A plain write waits for the checks of others only if it waits for a sync.
  const bool runs_checks =
      leader.request.sync || leader.request.check != nullptr;
  const WriteCheck* check = nullptr;
  Writer* last = &leader;
  leader.taken = true;
  while (last->next != nullptr && !last->next->exclusive) {
    const WriteRequest& request = last->next->request;
    // A leader without a record was not admitted to the log.
    if (leader.request.disable_wal && !request.disable_wal &&
        deps_.committer.MustWait(request)) {
      break;
    }
    // A write with a new feature must lead: only Admit names it.
    if ((request.features & deps_.unnamed_features) != 0) break;
    bytes += request.memtable_bytes();
    if (bytes > limit || (request.check != nullptr && !runs_checks)) break;
    if (request.check != nullptr) check = request.check;
    last = last->next;
    last->taken = true;
  }
  if (check == nullptr) return *last;
  leader.queue_scope.Begin(this);  // A check may wait for a table.
  {
    // The writers are taken, so their links do not change meanwhile.
    MutexUnlock unlock(mu_);
    check->RunForGroup(leader, *last);
  }
  return MoveFailedBehind(leader, *last);
}

// Such a writer gets no error yet, because the write in its way may still fail.
// It also could not see that write if it began again at once.
QueuedWriter& WriteQueue::MoveFailedBehind(Writer& leader, Writer& end) {
  Writer* const rest = end.next;
  Writer* last_passed = &leader;
  Writer* first_failed = nullptr;
  Writer* last_failed = nullptr;
  for (Writer* writer = leader.next; writer != rest; writer = writer->next) {
    if (std::exchange(writer->failed_check, false)) {
      writer->taken = false;
      writer->Wake();  // Its wait limit may have ended.
      (last_failed == nullptr ? first_failed : last_failed->next) = writer;
      last_failed = writer;
    } else {
      last_passed->next = writer;
      last_passed = writer;
    }
  }
  if (last_failed == nullptr) return end;
  last_passed->next = first_failed;
  last_failed->next = rest;
  if (rest == nullptr) back_ = last_failed;
  return *last_passed;
}

void WriteQueue::RunInserts(Writer& first, Writer& last, bool wakes) {
  if (wakes) {
    MutexLock lock(mu_);
    for (Writer* writer = &first; writer != &last;) {
      writer = writer->next;
      writer->must_insert = true;
      writer->Wake();
    }
  }
  for (Writer* writer = &first;; writer = writer->next) {
    RunInsert(*writer);
    if (writer == &last) break;
  }
  for (Writer* writer = &first;; writer = writer->next) {
    AwaitInsert(first, *writer);
    if (writer == &last) break;
  }
}

// Inserts the batch of `writer`, unless another thread has begun to.
void WriteQueue::RunInsert(Writer& writer) {
  if (!writer.insert.Run()) return;
  MutexLock lock(mu_);
  cv_.SignalAll();
}

// The leader waits until the batch of `writer` is inserted.
void WriteQueue::AwaitInsert(Writer& leader, Writer& writer) {
  const auto is_finished = [&] { return writer.insert.is_finished(); };
  if (is_finished() || SpinUntil(is_finished)) return;
  leader.queue_scope.Begin(this);
  MutexLock lock(mu_);
  if (writer.insert.BeginWait()) {
    Await(deps_.executor, mu_, cv_, is_finished);
  }
}

void WriteQueue::NoteStall(StallCause cause) {
  MutexLock lock(mu_);
  stalled_ = cause;
  for (Writer* writer = front_; writer != nullptr; writer = writer->next) {
    writer->Wake();
  }
}

void WriteQueue::EndStall() {
  MutexLock lock(mu_);
  stalled_.reset();
}

bool WriteQueue::stopped() const {
  MutexLock lock(mu_);
  return stalled_.has_value();
}

void WriteQueue::NoteDrop() {
  MutexLock lock(mu_);
  drops_.fetch_add(1, std::memory_order_release);
}

void WriteQueue::RequireLocks() {
  MutexLock lock(mu_);
  CloseGate();
  is_restricted_ = true;
  requires_locks_.store(true, std::memory_order_relaxed);
}

[[gnu::cold]] absl::Status WriteQueue::HoldWrites(
    IsHeld is_held, absl::FunctionRef<absl::Status()> action) {
  MutexLock lock(mu_);
  // The writers of the last hold go first, or a series of holds starved them.
  const auto may_begin = [this, turn = hold_.asked++] {
    mu_.AssertHeld();
    return hold_.ended == turn && hold_.writers == 0;
  };
  if (!may_begin()) Await(deps_.executor, mu_, hold_.changed, may_begin);
  CloseGate();
  hold_.is_held = &is_held;
  is_restricted_ = true;
  absl::Status status;
  {
    MutexUnlock unlock(mu_);
    status = Guarded(action);
  }
  hold_.is_held = nullptr;
  is_restricted_ = requires_locks();
  ++hold_.ended;
  hold_.changed.SignalAll();
  return status;
}

[[gnu::cold]] absl::Status WriteQueue::AwaitHold(Writer& writer) {
  constexpr StallCause kCause = StallCause::kIngestion;
  if (!(*hold_.is_held)(writer.request)) return absl::OkStatus();
  const WaitLimit& wait_limit = writer.request.wait_limit;
  if (wait_limit.no_slowdown) return StalledError(kCause);
  const absl::Duration start = deps_.clock.Monotonic();
  const auto has_ended = [this] {
    mu_.AssertHeld();
    return hold_.is_held == nullptr;
  };
  writer.queue_scope.Begin(this);
  ++hold_.writers;
  Quietly([&] {  // The clock may throw.
    mu_.AssertHeld();
    AwaitUntil(deps_.executor, deps_.clock, wait_limit.deadline, mu_,
               hold_.changed, has_ended);
  });
  if (--hold_.writers == 0) hold_.changed.SignalAll();
  deps_.metrics.AddStall(kCause, deps_.clock.Monotonic() - start);
  return has_ended() ? absl::OkStatus() : StallTimeoutError(kCause);
}

[[gnu::cold]] bool WriteQueue::Refuse(const absl::Status& cause) {
  MutexLock lock(mu_);
  if (!refusal_.ok()) return false;
  CloseGate();
  // First set a status without a message. It needs no memory, so writes are
  // refused even if LatchedError throws.
  refusal_ = absl::Status(absl::StatusCode::kFailedPrecondition, "");
  try {
    refusal_ = LatchedError(cause);
  } catch (const std::bad_alloc&) {
  }
  cv_.SignalAll();
  return true;
}

[[gnu::cold]] void WriteQueue::Close() {
  MutexLock lock(mu_);
  if (refusal_.ok()) refusal_ = ClosedError();
}

[[gnu::cold]] void WriteQueue::Restart(uint64_t log_number) {
  MutexLock lock(mu_);
  log_number_ = log_number;
  if (!absl::IsCancelled(refusal_)) refusal_ = absl::OkStatus();
}

absl::Status WriteQueue::refusal() const {
  MutexLock lock(mu_);
  return CopyForThread(refusal_);
}

[[gnu::cold]] void WriteQueue::NoteLog(uint64_t number) {
  MutexLock lock(mu_);
  log_number_ = number;
  cv_.SignalAll();
}

[[gnu::cold]] absl::Status WriteQueue::AwaitLog(uint64_t number) {
  MutexLock lock(mu_);
  const auto has_ended = [this, number] {
    mu_.AssertHeld();
    return log_number_ >= number || !refusal_.ok();
  };
  if (!has_ended()) Await(deps_.executor, mu_, cv_, has_ended);
  return log_number_ < number ? CopyForThread(refusal_) : absl::OkStatus();
}

}  // namespace lissom
