// CompactionMemory limits the memory for the buffers of running compactions,
// over all databases that share a budget. A compaction requests its memory when
// it has its plan, and waits until running ones have left enough.
//
// Requests are granted in the order in which they were made, so no database
// starves. These requests are granted even beyond the limit:
// - The first one, if no other database runs a compaction. So a compaction may
//   be larger than the limit, and a single database is limited only by its own
//   options.
// - The first one of each rate limiter, while fewer than kMinLimiters have
//   memory, not counting those that are four times slower. A compaction keeps
//   its buffers while it waits for its limiter, so slow ones would set the pace
//   of all. Without a bound the memory would grow with the number of databases.
// - One at a time of the databases that slow their writes down. Otherwise a
//   long compaction of one database would stop the writes of another.
// - One of a thread that has memory already, which would wait for itself. An
//   executor may run a task on the thread of a compaction that waits.
//
// Only compactions that run on a thread have memory, and they wait for no task.
// So a request does not depend on the executor of any database.
//
// Flushes are not counted: their buffers are smaller than their memtables.
// Threads: thread-safe. mu_ is taken before the mutex of a database.
#ifndef LISSOM_DB_COMPACTION_COMPACTION_MEMORY_H_
#define LISSOM_DB_COMPACTION_COMPACTION_MEMORY_H_

#include <atomic>
#include <cstddef>
#include <optional>
#include <thread>
#include <vector>

#include "absl/functional/function_ref.h"
#include "db/compaction/compaction.h"
#include "lissom/options.h"
#include "util/threads/mutex.h"

namespace lissom {

// Reduces the readahead of a plan with many inputs, so that it takes about an
// eighth of the block cache at most. Otherwise it would evict the hot blocks.
void FitReadahead(CompactionPlan& plan, size_t cache_bytes);
// Estimates the memory for the buffers of one part of the plan.
size_t BufferBytes(const CompactionPlan& plan,
                   const ColumnFamilyOptions& options, bool direct_io = false);

class CompactionMemory {
 public:
  static constexpr size_t kMinLimiters = 4;

  explicit CompactionMemory(size_t limit) : limit_(limit) {}
  size_t limit() const { return limit_; }

  // The memory of one compaction, until the object is destroyed. Only the
  // thread of the compaction uses it, and never while it holds `mu`.
  class Request {
   public:
    // `mu`, `cv` and `limiter` are those of the database. A request for 0 bytes
    // is granted at once.
    Request(CompactionMemory& memory, size_t bytes, Mutex& mu, CondVar& cv,
            const RateLimiter* limiter = nullptr);
    ~Request();
    Request(const Request&) = delete;
    Request& operator=(const Request&) = delete;

    // Waits until the request is granted. False: cancelled() was true before.
    // cancelled() and is_urgent(), which says whether writes are slowed down,
    // are called with `mu` held, and again when `cv` is signalled. measure()
    // returns the rate of the limiter, and is called at most once, without
    // `mu`.
    bool Wait(absl::FunctionRef<bool()> cancelled,
              absl::FunctionRef<bool()> is_urgent,
              absl::FunctionRef<double()> measure);

   private:
    friend class CompactionMemory;

    // Is it granted, and not only because it is urgent? Requires: memory_.mu_.
    bool HasItsTurn() const;
    void Wake();

    CompactionMemory& memory_;
    const size_t bytes_;
    Mutex& mu_;
    CondVar& cv_;
    const RateLimiter* const limiter_;  // May be null.
    const std::thread::id thread_ = std::this_thread::get_id();
    // The rest is written with memory_.mu_ held. Relaxed: mu_ is taken
    // between the store and the signal.
    std::atomic<bool> granted_{false};
    std::atomic<bool> needs_rate_{false};
    std::optional<double> rate_;  // Until it is measured, it counts as 0.
    bool is_urgent_ = false;
    bool is_extra_ = false;  // It was granted only because it is urgent.
  };

 private:
  // Grants the requests that may begin now, and wakes their threads.
  void Grant() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool OnlyItsDatabaseRuns(const Request& request) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  bool IsTurnOfItsLimiter(Request& request) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  const size_t limit_;
  Mutex mu_;
  std::vector<Request*> requests_ ABSL_GUARDED_BY(mu_);  // The oldest first.
};

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_COMPACTION_MEMORY_H_
