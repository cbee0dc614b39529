// LinkFault is a fault injected between this server and another, so that a
// partitioned or slow network can be tested on one machine.
#ifndef LISSOM_SRC_DISTRIBUTED_NET_LINKS_LINK_FAULT_H_
#define LISSOM_SRC_DISTRIBUTED_NET_LINKS_LINK_FAULT_H_

#include <deque>
#include <functional>
#include <utility>

#include "absl/time/time.h"
#include "lissom/clock.h"
#include "src/distributed/net/sockets/loop.h"

namespace lissom::links {

struct LinkFault {
  // Messages are dropped in both directions, and no new link can be opened.
  // Open links stay open, as they do when a cable is pulled. When the fault
  // ends, new links replace them.
  bool drop = false;
  // Messages are delayed by this time, in both directions. There is no limit to
  // the memory that delayed messages use.
  absl::Duration delay = absl::ZeroDuration();
};

// DelayLine forwards items after a delay, in the order in which they came.
// Threads: used only in the loop's thread.
template <typename Thing>
class DelayLine {
 public:
  DelayLine(net::Loop& loop, Clock& clock, std::function<void(Thing)> forward)
      : clock_(clock),
        forward_(std::move(forward)),
        timer_(loop, [this] { ForwardNext(); }) {}

  // Forwards `thing` at once if there is no delay and no other item waits.
  void Add(Thing thing, absl::Duration delay) {
    if (delay <= absl::ZeroDuration() && things_.empty()) {
      return forward_(std::move(thing));
    }
    things_.emplace_back(clock_.Monotonic() + delay, std::move(thing));
    if (things_.size() == 1) Wait();
  }
  void Clear() {
    things_.clear();
    timer_.Cancel();
  }

 private:
  void Wait() { timer_.Start(things_.front().first - clock_.Monotonic()); }
  void ForwardNext() {
    Thing thing = std::move(things_.front().second);
    things_.pop_front();
    if (!things_.empty()) Wait();
    forward_(std::move(thing));
  }

  Clock& clock_;
  const std::function<void(Thing)> forward_;
  std::deque<std::pair<absl::Duration, Thing>> things_;
  net::Timer timer_;
};

}  // namespace lissom::links

#endif  // LISSOM_SRC_DISTRIBUTED_NET_LINKS_LINK_FAULT_H_
