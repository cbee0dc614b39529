#include "src/distributed/cluster/strong/key_queue.h"

#include <utility>

namespace lissom::cluster {

void KeyQueue::Add(LeaderCall queued) {
  if (is_reserved() && queued.call.expected == token_) {
    EndReservation();
    calls_.push_front(std::move(queued));
  } else {
    calls_.push_back(std::move(queued));
  }
}

void KeyQueue::MoveNextGroup(LeaderCalls* group) {
  if (is_reserved()) return;
  bool has_reservation = false;
  for (auto it = calls_.begin();
       it != calls_.end() && group->size() < CallGroup::kMaxCalls;) {
    if (it->call.reserves && std::exchange(has_reservation, true)) {
      ++it;
    } else {
      group->splice(group->end(), calls_, it++);
    }
  }
}

}  // namespace lissom::cluster
