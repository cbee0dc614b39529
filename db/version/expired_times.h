// ExpiredTimes says up to which time values were taken for expired. That is one
// time for all values, until the clock goes back: a value that is written then
// must not be judged by a time that only older values have seen.
//
//   time  oldest ------------+
//                            +---- steps[0] ----+
//                                               +---- steps[1] ----> sequence
//
// A step disappears when a newer value expires at the time above it.
#ifndef LISSOM_DB_VERSION_EXPIRED_TIMES_H_
#define LISSOM_DB_VERSION_EXPIRED_TIMES_H_

#include <algorithm>
#include <set>
#include <vector>

#include "table/format/internal_key.h"

namespace lissom {

struct ExpiryStep {
  SequenceNumber after = 0;  // The step is for the later sequences.
  ExpiryTime time = 0;
  friend bool operator==(const ExpiryStep&, const ExpiryStep&) = default;
};

struct ExpiredTimes {
  ExpiryTime oldest = 0;
  std::vector<ExpiryStep> steps = {};  // Sequences rise, and times fall.

  // The time for values that are written now.
  ExpiryTime newest() const {
    return steps.empty() ? oldest : steps.back().time;
  }
  ExpiryTime For(SequenceNumber sequence) const {
    ExpiryTime time = oldest;
    for (const ExpiryStep& step : steps) {
      if (sequence > step.after) time = step.time;
    }
    return time;
  }

  // All values up to `time` have expired.
  void Raise(ExpiryTime time) {
    while (!steps.empty() &&
           (steps.size() == 1 ? oldest : steps.end()[-2].time) <= time) {
      steps.pop_back();
    }
    ExpiryTime& last = steps.empty() ? oldest : steps.back().time;
    last = std::max(last, time);
  }
  // Adds a step, unless newest() is that low already.
  void Lower(const ExpiryStep& step) {
    if (step.time >= newest()) return;
    if (!steps.empty() && steps.back().after >= step.after) {
      steps.back().time = step.time;
    } else {
      steps.push_back(step);
    }
  }

  friend bool operator==(const ExpiredTimes&, const ExpiredTimes&) = default;
};

// What has expired by `a` or by `b`.
inline ExpiredTimes ExpiredByEither(const ExpiredTimes& a,
                                    const ExpiredTimes& b) {
  std::set<SequenceNumber> borders;
  for (const ExpiryStep& step : a.steps) borders.insert(step.after);
  for (const ExpiryStep& step : b.steps) borders.insert(step.after);
  ExpiredTimes times = {.oldest = std::max(a.oldest, b.oldest)};
  for (const SequenceNumber after : borders) {
    times.Lower(
        {.after = after, .time = std::max(a.For(after + 1), b.For(after + 1))});
  }
  return times;
}

}  // namespace lissom

#endif  // LISSOM_DB_VERSION_EXPIRED_TIMES_H_
