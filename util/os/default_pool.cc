#include "util/os/default_pool.h"

#include <algorithm>
#include <atomic>
#include <cstddef>

#include "lissom/default_pool.h"
#include "util/guarded.h"
#include "util/os/processors.h"
#include "util/threads/mutex.h"
#include "util/threads/while_used.h"

namespace lissom {
namespace {

// What the program has set, or 0. A forked child keeps them. Relaxed: a store
// is followed by DefaultPool::Resize, which takes a lock.
constinit std::atomic<size_t> given_flush_threads{0};
constinit std::atomic<size_t> given_compaction_threads{0};

// `compactions` is the largest number that one database may run.
TaskQueues::Limits DefaultPoolLimits(size_t compactions) {
  const auto half = static_cast<size_t>(std::max(ProcessorsForJobs() / 2, 2));
  const size_t high = given_flush_threads.load(std::memory_order_relaxed);
  const size_t low = given_compaction_threads.load(std::memory_order_relaxed);
  return {
      high != 0 ? high : std::max(half, (compactions + 1) / 4),
      low != 0 ? std::max(low, compactions) : std::max(half, compactions + 1),
      half};
}

class DefaultPool {
 public:
  // Returns the pool, with room for a database that runs so many compactions.
  static std::shared_ptr<ThreadPool> Resize(size_t compactions) {
    static constinit StaticWhileUsed<DefaultPool> of_process;
    const std::shared_ptr<DefaultPool> self =
        of_process.it.Get([] { return std::make_shared<DefaultPool>(); });
    self->SetLimits(compactions);
    return {self, self->pool_.get()};
  }

 private:
  void SetLimits(size_t compactions) {
    MutexLock lock(mu_);
    max_compactions_ = std::max(max_compactions_, compactions);
    pool_->SetLimits(DefaultPoolLimits(max_compactions_));
  }

  const std::shared_ptr<ThreadPool> pool_ = ThreadPool::Create({});
  Mutex mu_;  // Taken before the pool's.
  size_t max_compactions_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace

std::shared_ptr<PoolExecutor> JoinDefaultPool(
    int jobs, const TaskQueues::Resources& resources) {
  const auto compactions = static_cast<size_t>(std::max(jobs, 2) - 1);
  return std::make_shared<PoolExecutor>(DefaultPool::Resize(compactions),
                                        TaskQueues::Limits{1, compactions, 1},
                                        resources);
}

bool HasGivenCompactionThreads() {
  return given_compaction_threads.load(std::memory_order_relaxed) != 0;
}

absl::Status SetDefaultPoolThreads(Executor::Priority priority, int threads) {
  return Guarded([&] {
    if (threads < 0) {
      return absl::InvalidArgumentError("threads must not be negative");
    }
    std::atomic<size_t>& given = priority == Executor::Priority::kHigh
                                     ? given_flush_threads
                                     : given_compaction_threads;
    given.store(static_cast<size_t>(threads), std::memory_order_relaxed);
    DefaultPool::Resize(0);
    return absl::OkStatus();
  });
}

}  // namespace lissom
