// StallCounter counts how often the writes to a database began to be delayed or
// stopped. The engine's metrics count single waits instead, and do not tell a
// delay from a stop.
//
// It is a listener, so it counts a stall shortly after the stall has begun, and
// misses one that has already ended by then. As in EventRelay, a stall that all
// column families cause together belongs to the default family.
// Threads: thread-safe.
#ifndef LISSOM_SRC_ROCKSDB_METRICS_STALL_COUNTER_H_
#define LISSOM_SRC_ROCKSDB_METRICS_STALL_COUNTER_H_

#include <array>
#include <cstdint>
#include <map>
#include <string>

#include "lissom/event_listener.h"
#include "lissom/metrics.h"
#include "util/threads/mutex.h"

namespace lissom::rocksdb_c {

class StallCounter final : public EventListener {
 public:
  // The arrays are indexed by StallCause.
  struct Counts {
    std::array<uint64_t, kStallCauses> delays = {};
    std::array<uint64_t, kStallCauses> stops = {};
  };

  Counts CountsOf(const std::string& family) const {
    const MutexLock lock(mu_);
    const auto found = counts_.find(family);
    return found == counts_.end() ? Counts() : found->second;
  }

  void OnStallConditionChanged(const StallEvent& event) override {
    if (event.now <= event.before) return;
    const MutexLock lock(mu_);
    Counts& counts = counts_[event.family.empty() ? "default" : event.family];
    auto& of_condition =
        event.now == StallCondition::kStopped ? counts.stops : counts.delays;
    ++of_condition.at(static_cast<size_t>(event.cause));
  }

 private:
  mutable Mutex mu_;
  std::map<std::string, Counts> counts_ ABSL_GUARDED_BY(mu_);  // By family.
};

}  // namespace lissom::rocksdb_c

#endif  // LISSOM_SRC_ROCKSDB_METRICS_STALL_COUNTER_H_
