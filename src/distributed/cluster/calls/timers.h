// Timers keeps tasks in the order of the times at which they are due.
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_TIMERS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_TIMERS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <utility>

#include "absl/time/time.h"

namespace lissom::cluster {

// Monotonic time since an arbitrary start. Each step of a worker is given it.
using Time = absl::Duration;

class Timers {
 public:
  // Identifies a task, and is never reused.
  struct Id {
    Time when = absl::ZeroDuration();
    uint64_t number = 0;

    bool operator<(const Id& other) const {
      return when != other.when ? when < other.when : number < other.number;
    }
  };

  Id At(Time when, std::function<void()> task) {
    const Id id = {.when = when, .number = ++last_};
    tasks_.emplace(id, std::move(task));
    return id;
  }
  // No effect if the task has run. A task that is not cancelled uses memory
  // until it is due.
  void Cancel(const Id& id) { tasks_.erase(id); }

  // When the next task is due; infinite: there is none.
  Time Next() const {
    return tasks_.empty() ? absl::InfiniteDuration()
                          : tasks_.begin()->first.when;
  }

  // Runs the next task. Requires: there is one.
  void RunNext() {
    const auto next = tasks_.extract(tasks_.begin());
    next.mapped()();
  }

 private:
  std::map<Id, std::function<void()>> tasks_;
  uint64_t last_ = 0;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_TIMERS_H_
