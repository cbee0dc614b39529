#include "src/cluster/node/dead_bytes.h"

#include <algorithm>
#include <utility>

namespace lissom::cluster {

bool DeadBytes::IsDue(Time now, Measure measure) {
  constexpr int kRestPerWork = 10;
  constexpr uint64_t kSlowdown = 10;
  if (began_.has_value()) {
    rests_until_ = now + kRestPerWork * (now - *began_);
    began_.reset();
    in_interval_ = 0;  // It was longer than the others.
    interval_end_ = now + kInterval;
  }
  if (now < interval_end_) return false;
  interval_end_ = now + kInterval;
  const uint64_t last = std::exchange(in_interval_, 0);
  max_in_interval_ = std::max(max_in_interval_, last);
  return last <= max_in_interval_ / kSlowdown && now >= rests_until_ &&
         AreMany(measure);
}

bool DeadBytes::AreMany(Measure measure) const {
  constexpr uint64_t kMaxRewrittenPerDead = 10;
  return bytes_ >= kMinBytes && bytes_ >= measure() / kMaxRewrittenPerDead;
}

void DeadBytes::NoteCompaction(Time now) {
  bytes_ = 0;
  max_in_interval_ = 0;
  began_ = now;
}

}  // namespace lissom::cluster
