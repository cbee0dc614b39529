// ExpiredTimes says up to which time values were taken for expired. That is one
// time for all values, until the clock goes back: a value that is written then
// must not be judged by a time that only older values have seen.
//
//   time  oldest ------------+
//                            +---- jumps[0] ----+
//                                               +---- jumps[1] ----> sequence
//
// A jump disappears when a newer value expires at the time above it.
#ifndef LISSOM_DB_VERSION_EXPIRED_TIMES_H_
#define LISSOM_DB_VERSION_EXPIRED_TIMES_H_

#include <algorithm>
#include <set>
#include <vector>

#include "table/format/internal_key.h"

namespace lissom {

struct ExpiryJump {
  SequenceNumber after = 0;  // The jump is for the later sequences.
  ExpiryTime time = 0;
  friend bool operator==(const ExpiryJump&, const ExpiryJump&) = default;
};

struct ExpiredTimes {
  ExpiryTime oldest = 0;
  std::vector<ExpiryJump> jumps = {};  // Sequences rise, and times fall.

  // The time for values that are written now.
  ExpiryTime newest() const {
    return jumps.empty() ? oldest : jumps.back().time;
  }
  ExpiryTime For(SequenceNumber sequence) const {
    ExpiryTime time = oldest;
    for (const ExpiryJump& jump : jumps) {
      if (sequence > jump.after) time = jump.time;
    }
    return time;
  }

  // All values up to `time` have expired.
  void Raise(ExpiryTime time) {
    while (!jumps.empty() &&
           (jumps.size() == 1 ? oldest : jumps.end()[-2].time) <= time) {
      jumps.pop_back();
    }
    ExpiryTime& last = jumps.empty() ? oldest : jumps.back().time;
    last = std::max(last, time);
  }
  // Adds a jump, unless newest() is that low already.
  void Lower(const ExpiryJump& jump) {
    if (jump.time >= newest()) return;
    if (!jumps.empty() && jumps.back().after >= jump.after) {
      jumps.back().time = jump.time;
    } else {
      jumps.push_back(jump);
    }
  }

  friend bool operator==(const ExpiredTimes&, const ExpiredTimes&) = default;
};

// What has expired by `a` or by `b`.
inline ExpiredTimes ExpiredByEither(const ExpiredTimes& a,
                                    const ExpiredTimes& b) {
  std::set<SequenceNumber> borders;
  for (const ExpiryJump& jump : a.jumps) borders.insert(jump.after);
  for (const ExpiryJump& jump : b.jumps) borders.insert(jump.after);
  ExpiredTimes times = {.oldest = std::max(a.oldest, b.oldest)};
  for (const SequenceNumber after : borders) {
    times.Lower(
        {.after = after, .time = std::max(a.For(after + 1), b.For(after + 1))});
  }
  return times;
}

}  // namespace lissom

#endif  // LISSOM_DB_VERSION_EXPIRED_TIMES_H_
