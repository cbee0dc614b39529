// VectorClock says which writes of a key a record or a client knows of.
//
// A write of the eventual database is an event. Each server counts its events
// of a key from 1 on, under a actor. When it may have forgotten some of them it
// begins a new actor (rule V1 in new_version.h). So no event ever stands for
// two writes.
//
// Who knows an event knows all earlier ones of the same actor, too. So a clock
// needs only the last one of each actor. (Papers call such a clock a version
// vector, and an event a dot.)
//
// Thread-compatible.
#ifndef LISSOM_SRC_CLUSTER_RECORD_VECTOR_CLOCK_H_
#define LISSOM_SRC_CLUSTER_RECORD_VECTOR_CLOCK_H_

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "util/coding.h"

namespace lissom::cluster {

struct Actor {
  uint32_t server = 0;
  uint64_t number = 0;  // The server never has it twice; later ones are higher.

  // NOLINTNEXTLINE(modernize-use-nullptr): clang-tidy 14 mistakes <=> for it.
  auto operator<=>(const Actor&) const = default;
};

struct EventId {
  Actor actor = {};
  uint64_t count = 0;  // From 1.

  // NOLINTNEXTLINE(modernize-use-nullptr): clang-tidy 14 mistakes <=> for it.
  auto operator<=>(const EventId&) const = default;
};

class VectorClock {
 public:
  VectorClock() = default;  // Covers nothing.
  // Covers `event`, and with it all earlier ones of its actor.
  explicit VectorClock(const EventId& event) : last_events_{event} {}

  // Whether it knows of `event`.
  bool Covers(const EventId& event) const;
  // From now on it covers what `other` covers, too.
  void Join(const VectorClock& other);

  // One for each actor, in their order.
  const std::vector<EventId>& last_events() const { return last_events_; }
  // The last event under the server's newest actor; nullopt: it has none.
  std::optional<EventId> LastEventOf(uint32_t server) const;

  bool operator==(const VectorClock&) const = default;

  // Its bytes, as FORMAT.md draws them. False: there is no clock at the front.
  void AppendTo(std::string* to) const;
  bool ReadFrom(Decoder* decoder);

 private:
  std::vector<EventId> last_events_;
};

void AppendEvent(std::string* to, const EventId& event);
bool ReadEvent(Decoder* decoder, EventId* event);  // False: there is none.

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_RECORD_VECTOR_CLOCK_H_
