#include "src/cluster/strong/key_queue.h"

#include <utility>

namespace lissom::cluster {

void KeyQueue::Add(LeaderCall call) {
  if (is_reserved() && call.command.expected == token_) {
    EndReservation();
    calls_.push_front(std::move(call));
  } else {
    calls_.push_back(std::move(call));
  }
}

void KeyQueue::MoveNextGroup(LeaderCalls* group) {
  if (is_reserved()) return;
  bool has_reservation = false;
  for (auto it = calls_.begin();
       it != calls_.end() && group->size() < CallGroup::kMaxCalls;) {
    if (it->command.reserves && std::exchange(has_reservation, true)) {
      ++it;
    } else {
      group->splice(group->end(), calls_, it++);
    }
  }
}

}  // namespace lissom::cluster
