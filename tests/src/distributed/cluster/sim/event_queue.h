// EventQueue keeps the events of a simulation in the order of their times, and
// those of one time in the order in which they were added. Unlike Timers it
// cannot cancel an event, so it can be a heap, which is several times faster.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_EVENT_QUEUE_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_EVENT_QUEUE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <vector>

#include "absl/time/time.h"
#include "src/distributed/cluster/calls/timers.h"

namespace lissom::cluster {

class EventQueue {
 public:
  void At(Time when, std::function<void()> task);
  // When the next event is due; infinite: there is none.
  Time Next() const {
    return heap_.empty() ? absl::InfiniteDuration() : heap_.front().id.when;
  }
  // Runs the next event. Requires: there is one.
  void RunNext();

 private:
  struct Entry {
    Timers::Id id;
    size_t task = 0;  // An index into tasks_.

    // The greatest entry is the first of a heap.
    bool operator<(const Entry& other) const { return other.id < id; }
  };

  std::vector<Entry> heap_;
  std::vector<std::function<void()>> tasks_;
  std::vector<size_t> unused_;  // Of tasks_.
  uint64_t last_ = 0;
};

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_EVENT_QUEUE_H_
