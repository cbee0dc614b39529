#include "src/cluster/control/clock_agreement.h"

#include <algorithm>

namespace lissom::cluster {

// A very late answer would agree with almost any clock.
void ClockAgreement::Take(ServerNumber server, const HealthCheck& answer,
                          absl::Duration now) {
  const absl::Duration error = (now - answer.clock_asked) / 2;
  if (error < absl::ZeroDuration() || error > kMaxClockError) return;
  const absl::Duration answered = now - error;
  Reading& reading = readings_[server];
  reading = {.offset = absl::Milliseconds(answer.wall_ms) - answered,
             .error = error,
             .arrived = now};
  if (answer.agreed_ms.has_value() && error <= kMaxClockError / 2) {
    reading.agreed = absl::Milliseconds(*answer.agreed_ms) - answered;
  }
}

void ClockAgreement::Judge(const Moment& moment) {
  constexpr absl::Duration kReadingLife = absl::Seconds(3);
  constexpr absl::Duration kTimeToHearAll = absl::Seconds(1);
  std::erase_if(readings_, [&](const auto& each) {
    return moment.now - each.second.arrived > kReadingLife;
  });
  std::vector<Reading> clocks = {{.offset = moment.own_offset}};
  for (const auto& [server, reading] : readings_) clocks.push_back(reading);
  std::stable_sort(
      clocks.begin() + 1, clocks.end(),
      [](const Reading& a, const Reading& b) { return a.error < b.error; });
  if (FollowMajority(clocks, moment.servers / 2 + 1)) return;
  for (const Reading& clock : clocks) {
    if (!offset_.has_value()) offset_ = clock.agreed;
  }
  if (offset_.has_value() || (!hears_others() && !moment.works_alone)) return;
  waits_since_ = std::min(waits_since_, moment.now);
  if (moment.now - waits_since_ < kTimeToHearAll) return;
  if (!FollowMajority(clocks, clocks.size() / 2 + 1) && moment.works_alone) {
    offset_ = moment.own_offset;
  }
}

// Another server's clock is read with a new error each time. Following each
// reading would move the time back and forth.
bool ClockAgreement::FollowMajority(const std::vector<Reading>& clocks,
                                    size_t needed) {
  constexpr absl::Duration kNoise = absl::Milliseconds(100);
  for (const Reading& clock : clocks) {
    const auto agrees = [&clock](const Reading& other) {
      return absl::AbsDuration(clock.offset - other.offset) <=
             kMaxClockError + clock.error + other.error;
    };
    const auto count = std::count_if(clocks.begin(), clocks.end(), agrees);
    if (static_cast<size_t>(count) < needed) continue;
    if (&clock == clocks.data() || !offset_.has_value() ||
        absl::AbsDuration(clock.offset - *offset_) > clock.error + kNoise) {
      offset_ = clock.offset;
    }
    return true;
  }
  return false;
}

}  // namespace lissom::cluster
