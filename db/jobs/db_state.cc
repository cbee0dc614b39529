#include "db/jobs/db_state.h"

#include "absl/status/statusor.h"
#include "util/guarded.h"

namespace lissom {

void DbState::Await(absl::FunctionRef<bool()> done) {
  mu_.AssertHeld();
  lissom::Await(executor_, mu_, cv_, done);
}

bool DbState::AwaitUntil(absl::Duration deadline,
                         absl::FunctionRef<bool()> done) {
  mu_.AssertHeld();
  if (deadline == absl::InfiniteDuration()) {
    Await(done);
    return true;
  }
  return lissom::AwaitUntil(executor_, clock_, deadline, mu_, cv_, done);
}

bool DbState::PauseUntil(absl::Duration deadline,
                         absl::FunctionRef<bool()> called_off) {
  mu_.AssertHeld();
  return Pause(executor_, clock_, deadline, mu_, cv_, called_off);
}

std::function<void()> DbState::AsTask(std::function<void()> call) const {
  return [weak = owner_, call = std::move(call)] {
    if (const auto owner = weak.lock()) call();
  };
}

void DbState::Schedule(Executor::Priority priority,
                       std::function<void()> call) {
  executor_.Schedule(priority, AsTask(std::move(call)));
}

bool DbState::CallLater(absl::Duration delay, Executor::Priority priority,
                        std::function<void()> call) {
  {
    MutexLock lock(mu_);
    if (closing_) return false;
  }
  const absl::StatusOr<bool> scheduled = Guarded([&]() -> absl::StatusOr<bool> {
    return executor_.ScheduleAfter(delay, priority, AsTask(std::move(call)));
  });
  return scheduled.ok() && *scheduled;
}

}  // namespace lissom
