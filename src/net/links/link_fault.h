// LinkFault is what somebody has asked to go wrong between this server and
// another, so that a cut or slow network can be tried on one machine.
#ifndef LISSOM_SRC_NET_LINKS_LINK_FAULT_H_
#define LISSOM_SRC_NET_LINKS_LINK_FAULT_H_

#include <deque>
#include <functional>
#include <utility>

#include "absl/time/time.h"
#include "lissom/clock.h"
#include "src/net/links/loop.h"

namespace lissom::links {

struct LinkFault {
  // Messages are dropped in both directions, and no new link can be opened.
  // Links that are open stay so, as they do when a cable is pulled. When this
  // ends, new ones take their place.
  bool drop = false;
  // Messages are late by this, in both directions. They take memory meanwhile,
  // without a limit.
  absl::Duration delay = absl::ZeroDuration();
};

// DelayLine hands things on after a time, in the order in which they came.
// In the loop.
template <typename Thing>
class DelayLine {
 public:
  DelayLine(Loop& loop, Clock& clock, std::function<void(Thing)> forward)
      : clock_(clock),
        forward_(std::move(forward)),
        timer_(loop, [this] { ForwardNext(); }) {}

  // Without a delay, and if none waits, at once.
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
  Timer timer_;
};

}  // namespace lissom::links

#endif  // LISSOM_SRC_NET_LINKS_LINK_FAULT_H_
