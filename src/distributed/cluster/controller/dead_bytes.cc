#include "src/distributed/cluster/controller/dead_bytes.h"

#include <algorithm>
#include <utility>

namespace lissom::cluster {

bool DeadBytes::IsDue(Time now, Measure measure) {
  constexpr int kRestPerWork = 10;
  constexpr uint64_t kSlowdown = 10;
  if (began_.has_value()) {
    rests_until_ = std::max(rests_until_, now + kRestPerWork * (now - *began_));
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
  compacted_ = std::exchange(bytes_, 0);
  max_in_interval_ = 0;
  began_ = now;
}

void DeadBytes::NoteSweep(double share) {
  compacted_ = std::min(
      bytes_, static_cast<uint64_t>(static_cast<double>(bytes_) * share));
  bytes_ -= compacted_;
}

void DeadBytes::NoteFailure(Time now) {
  bytes_ += std::exchange(compacted_, 0);
  rests_until_ = std::max(rests_until_, now + kRestAfterFailure);
}

}  // namespace lissom::cluster
