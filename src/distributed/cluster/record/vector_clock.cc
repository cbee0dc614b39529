#include "src/distributed/cluster/record/vector_clock.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "src/distributed/cluster/record/record_bytes.h"

namespace lissom::cluster {

bool VectorClock::Covers(const EventId& event) const {
  // Find the first event that is not before `event`. If it has the same actor,
  // it is `event` or a later one.
  const auto it =
      std::lower_bound(last_events_.begin(), last_events_.end(), event);
  return it != last_events_.end() && it->actor == event.actor;
}

void VectorClock::Join(const VectorClock& other) {
  std::vector<EventId> joined;
  joined.reserve(last_events_.size() + other.last_events_.size());
  std::merge(last_events_.begin(), last_events_.end(),
             other.last_events_.begin(), other.last_events_.end(),
             std::back_inserter(joined));
  // Of two events of one actor the later one stays. Seen from the back it is
  // the first, which is the one that std::unique keeps.
  const auto kept = std::unique(
      joined.rbegin(), joined.rend(),
      [](const EventId& a, const EventId& b) { return a.actor == b.actor; });
  joined.erase(joined.begin(), kept.base());
  last_events_ = std::move(joined);
}

std::optional<EventId> VectorClock::LastEventOf(uint32_t server) const {
  const auto it = std::find_if(
      last_events_.rbegin(), last_events_.rend(),
      [server](const EventId& event) { return event.actor.server == server; });
  if (it == last_events_.rend()) return std::nullopt;
  return *it;
}

void VectorClock::AppendTo(std::string* to) const {
  AppendVarint64(to, last_events_.size());
  for (const EventId& event : last_events_) AppendEvent(to, event);
}

bool VectorClock::ReadFrom(Decoder* decoder) {
  uint64_t count = 0;  // It may be corrupt, so no memory is reserved for it.
  if (!ReadNumber(decoder, &count)) return false;
  last_events_.clear();
  for (; count > 0; --count) {
    EventId event;
    if (!ReadEvent(decoder, &event)) return false;
    if (!last_events_.empty() && event.actor <= last_events_.back().actor) {
      return false;
    }
    last_events_.push_back(event);
  }
  return true;
}

void AppendEvent(std::string* to, const EventId& event) {
  AppendVarint64(to, event.actor.server);
  AppendVarint64(to, event.actor.number);
  AppendVarint64(to, event.count);
}

bool ReadEvent(Decoder* decoder, EventId* event) {
  return ReadServer(decoder, &event->actor.server) &&
         ReadNumber(decoder, &event->actor.number) &&
         ReadNumber(decoder, &event->count) && event->count > 0;
}

}  // namespace lissom::cluster
