// VectorClock says which writes of a key a record or a client knows of.
//
// A write of the eventual database is an event. Each server counts its events
// of a key from 1 on, under an actor. When it may have forgotten some of them,
// it creates a new actor (rule V1 in new_version.h). So no event ever stands
// for two writes.
//
// A record or client that knows an event knows all earlier ones of the same
// actor, too. So a clock needs only the last one of each actor. (Papers call
// such a clock a version vector, and an event a dot.)
//
// Thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_RECORD_VECTOR_CLOCK_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_RECORD_VECTOR_CLOCK_H_

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "util/coding.h"

namespace lissom::cluster {

struct Actor {
  uint32_t server = 0;
  uint64_t number = 0;  // Unique for the server; later ones are higher.

  auto operator<=>(const Actor&) const = default;
};

struct EventId {
  Actor actor = {};
  uint64_t count = 0;  // From 1.

  auto operator<=>(const EventId&) const = default;
};

class VectorClock {
 public:
  VectorClock() = default;  // Covers nothing.
  // Covers `event`, and with it all earlier ones of its actor.
  explicit VectorClock(const EventId& event) : last_events_{event} {}

  // Whether the clock knows of `event`.
  bool Covers(const EventId& event) const;
  // Extends the clock so that it also covers what `other` covers.
  void Join(const VectorClock& other);

  // Returns the last event of each actor, sorted by actor.
  const std::vector<EventId>& last_events() const { return last_events_; }
  // Returns the last event of the server's newest actor, or nullopt if the
  // clock has no event of that server.
  std::optional<EventId> LastEventOf(uint32_t server) const;

  bool operator==(const VectorClock&) const = default;

  // These write and read the clock's bytes, as FORMAT.md shows them. ReadFrom
  // returns false if the input does not begin with a clock.
  void AppendTo(std::string* to) const;
  bool ReadFrom(Decoder* decoder);

 private:
  std::vector<EventId> last_events_;
};

void AppendEvent(std::string* to, const EventId& event);
bool ReadEvent(Decoder* decoder, EventId* event);  // False: there is none.

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_RECORD_VECTOR_CLOCK_H_
