// OperatorRequests holds the changes of the map, the sweeps and the backups
// that wait for their results. The control thread ends them at their timeouts,
// but it may itself wait for a disk that hangs. Then the Watchdog ends them.
//
// Threads: thread-safe. It outlives the functions that Track returns.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_OPERATOR_REQUESTS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_OPERATOR_REQUESTS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "lissom/clock.h"
#include "src/distributed/cluster/threads/copy_of.h"
#include "util/guarded.h"
#include "util/threads/mutex.h"

namespace lissom::cluster {

class OperatorRequests {
 public:
  explicit OperatorRequests(Clock& clock) : clock_(clock) {}

  // Returns a function that calls `done`, unless EndOverdue has done so.
  // Without memory it returns `done` itself.
  template <typename Result>
  std::function<void(Result)> Track(absl::Duration timeout,
                                    std::function<void(Result)> done) {
    Quietly([&] {
      MutexLock lock(mu_);
      const Key key = {clock_.Monotonic() + timeout, ++count_};
      std::function<void(Result)> once = [this, key, done](Result result) {
        if (Forget(key)) done(std::move(result));
      };
      open_.emplace(key, done);
      done = std::move(once);
    });
    return done;
  }

  // Ends the requests whose timeouts have passed with `why`.
  void EndOverdue(const absl::Status& why) {
    while (const End end = TakeOverdue()) end(CopyOf(why));
  }

 private:
  using Key = std::pair<absl::Duration, uint64_t>;  // The deadline comes first.
  using End = std::function<void(absl::Status)>;

  bool Forget(const Key& key) {
    MutexLock lock(mu_);
    return open_.erase(key) != 0;
  }
  End TakeOverdue() {
    MutexLock lock(mu_);
    if (open_.empty() || open_.begin()->first.first > clock_.Monotonic()) {
      return nullptr;
    }
    return std::move(open_.extract(open_.begin()).mapped());
  }

  Clock& clock_;
  Mutex mu_;
  std::map<Key, End> open_ ABSL_GUARDED_BY(mu_);
  uint64_t count_ ABSL_GUARDED_BY(mu_) = 0;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_OPERATOR_REQUESTS_H_
