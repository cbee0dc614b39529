#include "lissom/executor.h"

#include <algorithm>
#include <cstddef>

#include "util/threads/pool_executor.h"

namespace lissom {

bool Executor::ScheduleAfter(
    absl::Duration /*delay*/, Priority /*priority*/,
    // NOLINTNEXTLINE(performance-unnecessary-value-param): overrides keep it.
    std::function<void()> /*task*/) {
  return false;
}

std::shared_ptr<Executor> Executor::NewThreadPool(int low_threads) {
  const TaskQueues::Limits limits = {
      1, static_cast<size_t>(std::max(low_threads, 1)), 0};
  auto executor =
      std::make_shared<PoolExecutor>(ThreadPool::Create(limits), limits);
  executor->InheritFromThisThread();
  return executor;
}

}  // namespace lissom
