#include "db/jobs/db_state.h"

#include "absl/cleanup/cleanup.h"
#include "absl/status/statusor.h"
#include "db/write/write_path.h"
#include "util/status_macros.h"

namespace lissom {

DbState::Editing::Editing(DbState& state, StallCause cause) : state_(state) {
  MutexLock lock(state_.mu_);
  const auto may_begin = [&state, self = std::this_thread::get_id()] {
    state.mu_.AssertHeld();
    return state.claimer_ == std::thread::id() || state.claimer_ == self;
  };
  if (!may_begin()) state_.Await(may_begin);
  ++state_.edits_begun_;
  state_.edit_cause_ = cause;
}

DbState::Editing::~Editing() {
  MutexLock lock(state_.mu_);
  ++state_.edits_ended_;
  state_.cv_.SignalAll();
}

bool DbState::AwaitEdits(absl::Duration deadline) {
  const auto have_ended = [this, begun = edits_begun_] {
    mu_.AssertHeld();
    return edits_ended_ >= begun;
  };
  return have_ended() || AwaitUntil(deadline, have_ended);
}

void DbState::Await(absl::FunctionRef<bool()> done) {
  ++waiters_;
  const absl::Cleanup end = [this] { --waiters_; };
  lissom::Await(executor_, mu_, cv_, done);
}

bool DbState::AwaitUntil(absl::Duration deadline,
                         absl::FunctionRef<bool()> done) {
  if (deadline == absl::InfiniteDuration()) {
    Await(done);
    return true;
  }
  return lissom::AwaitUntil(executor_, clock_, deadline, mu_, cv_, done);
}

bool DbState::PauseUntil(absl::Duration deadline,
                         absl::FunctionRef<bool()> called_off) {
  return Pause(executor_, clock_, deadline, mu_, cv_, called_off);
}

bool DbState::BeginFileWork() {
  MutexLock lock(mu_);
  if (!closing_) ++file_work_;
  return !closing_;
}

void DbState::EndFileWork() {
  MutexLock lock(mu_);
  --file_work_;
  cv_.SignalAll();
}

std::function<void()> DbState::AsTask(std::function<void()> call) const {
  return [weak = owner_, call = std::move(call)] {
    if (const auto owner = weak.lock()) Quietly(std::cref(call));
  };
}

void DbState::Schedule(Executor::Priority priority,
                       std::function<void()> call) {
  executor_.Schedule(priority, AsTask(std::move(call)));
}

bool DbState::CallLater(absl::Duration delay, Executor::Priority priority,
                        std::function<void()> call) {
  if (closing_) return false;
  const absl::StatusOr<bool> scheduled = Guarded([&]() -> absl::StatusOr<bool> {
    return executor_.ScheduleAfter(delay, priority, AsTask(std::move(call)));
  });
  return scheduled.ok() && *scheduled;
}

absl::Status DbState::WaitForManifest(WritePath& writes,
                                      const WaitLimit& wait_limit) {
  StallCause cause{};
  {
    MutexLock lock(mu_);
    if (edits_ended_ == edits_begun_) return absl::OkStatus();
    cause = edit_cause_;
  }
  return writes.Stall(cause, wait_limit, [&] {
    MutexLock lock(mu_);
    return AwaitEdits(wait_limit.deadline);
  });
}

absl::Status DbState::WithManifest(WritePath& writes,
                                   const WaitLimit& wait_limit,
                                   absl::FunctionRef<absl::Status()> use) {
  StallCause cause{};
  while (true) {
    {
      MutexLock lock(mu_);
      cause = edit_cause_;
      if (edits_ended_ == edits_begun_) {
        // No other thread begins an Editing meanwhile. Calls may be nested.
        const auto before = std::exchange(claimer_, std::this_thread::get_id());
        const absl::Cleanup end = [&] {
          mu_.AssertHeld();
          claimer_ = before;
          SignalAll();
        };
        MutexUnlock unlock(mu_);
        return use();
      }
    }
    if (wait_limit.deadline == absl::InfiniteDuration()) break;
    LISSOM_RETURN_IF_ERROR(WaitForManifest(writes, wait_limit));
  }
  // The edits of many jobs may overlap for a long time. So a leader without a
  // deadline queues for the lock with them, and its stall lasts until the end.
  absl::Status status;
  LISSOM_RETURN_IF_ERROR(writes.Stall(cause, wait_limit, [&] {
    {
      MutexLock lock(mu_);
      AwaitEdits(wait_limit.deadline);
    }
    status = use();
    return true;
  }));
  return status;
}

}  // namespace lissom
