#include "src/distributed/cluster/agreement/slowness_check.h"

#include <algorithm>

namespace lissom::cluster {

absl::Duration SlownessCheck::Window::Above(size_t others) const {
  std::array<absl::Duration, kSamples> sorted = samples_;
  std::nth_element(sorted.begin(), sorted.begin() + others, sorted.end());
  return sorted[others];
}

// Each sample that a pause has prevented counts with the time that it waited.
// So does each that was taken while the first slow answer was overdue. A write
// is not to blame for the time of a pause.
void SlownessCheck::Sample(absl::Duration now, absl::Duration oldest_write) {
  constexpr absl::Duration kAnswerLife = absl::Seconds(3);
  constexpr absl::Duration kPause = absl::Seconds(1);
  const absl::Duration late = now - sampled_.value_or(now) - kInterval;
  if (!sampled_.has_value() || late > kPause) awake_since_ = now;
  sampled_ = now;
  std::erase_if(answers_, [oldest = now - kAnswerLife](const auto& each) {
    return each.second.arrived < oldest;
  });
  auto& [processor, disk, links] = causes_;
  for (absl::Duration wait = std::min(late, kSamples * kInterval);
       wait >= kInterval; wait -= kInterval) {
    processor.window.Add(late);
  }
  processor.window.Add(std::max(late, absl::ZeroDuration()));
  oldest_write = std::min(oldest_write, now - awake_since_);
  disk.window.Add(oldest_write);
  const absl::Duration trip = FastestRoundTrip();
  if (links.window.Above(kSamples - 1) < links.limit) {
    for (absl::Duration wait =
             std::min(trip - links.limit, kSamples * kInterval);
         wait >= kInterval; wait -= kInterval) {
      links.window.Add(trip);
    }
  }
  links.window.Add(trip);
  hangs_ = oldest_write >= kHang;
  for (Cause& cause : causes_) {
    cause.median = cause.window.Above(kSamples / 2 - 1);
    cause.since = cause.median < cause.limit ? absl::InfiniteDuration()
                                             : std::min(cause.since, now);
  }
  Judge(now);
}

void SlownessCheck::Take(ServerNumber server, const Answer& answer) {
  const auto [it, is_new] = answers_.try_emplace(server, answer);
  if (answer.asked < it->second.asked) return;  // A late duplicate.
  it->second = answer;
  const absl::Duration trip = answer.arrived - answer.asked;
  absl::Duration& best = best_trips_.try_emplace(server, trip).first->second;
  best = std::min(best, trip);
  Judge(answer.arrived);
}

bool SlownessCheck::HasNearServer() const {
  return std::ranges::any_of(
      answers_, [](const auto& each) { return each.second.is_near; });
}

absl::Duration SlownessCheck::FastestRoundTrip() const {
  absl::Duration fastest = absl::InfiniteDuration();
  for (const auto& [server, answer] : answers_) {
    const absl::Duration trip = answer.arrived - answer.asked;
    if (answer.is_near) {
      fastest = std::min(fastest, trip);
    } else if (!HasNearServer()) {
      fastest = std::min(fastest, trip - best_trips_.at(server));
    }
  }
  return fastest == absl::InfiniteDuration() ? absl::ZeroDuration() : fastest;
}

bool SlownessCheck::AreOthersFaster(const Cause& cause) const {
  constexpr int kFactor = 10;
  // After a pause or a short outage only one round trip is long.
  if (cause.name == Slowness::kLinks && FastestRoundTrip() < cause.limit) {
    return false;
  }
  size_t all = 0;
  size_t faster = 0;
  for (const auto& [server, answer] : answers_) {
    if (cause.name == Slowness::kLinks && !answer.is_near && HasNearServer())
      continue;
    ++all;
    absl::Duration delay = answer.delays.*cause.delay;
    // A server that is starved makes the round trips to it long.
    if (cause.name == Slowness::kLinks) delay += answer.delays.processor;
    if (answer.asked >= cause.since && delay <= cause.median / kFactor)
      ++faster;
  }
  const bool is_far_above =
      cause.name == Slowness::kDisk && cause.median >= 3 * cause.limit;
  return 2 * faster > (is_far_above ? 0 : all);
}

void SlownessCheck::Judge(absl::Duration now) {
  Slowness found = hangs_ ? Slowness::kDiskHangs : Slowness::kNone;
  for (const Cause& cause : causes_) {
    if (found == Slowness::kNone && AreOthersFaster(cause)) found = cause.name;
  }
  if (found != Slowness::kNone) {
    slowness_ = found;
    slow_until_ = now + kRecovery;
  } else if (now >= slow_until_) {
    slowness_ = Slowness::kNone;
  } else if (slowness_ == Slowness::kDiskHangs) {
    slowness_ = Slowness::kDisk;
  }
}

bool SlownessCheck::wants_answers() const {
  return slowness_ == Slowness::kNone &&
         std::any_of(causes_.begin(), causes_.end(), [](const Cause& cause) {
           return cause.median >= cause.limit;
         });
}

// A pause may have ended so recently that no sample shows it yet.
Delays SlownessCheck::HighDelays(absl::Duration now) const {
  Delays delays;
  for (const Cause& cause : causes_) {
    delays.*cause.delay = cause.window.Above(kSamples * 3 / 4);
  }
  delays.processor =
      std::max(delays.processor, now - sampled_.value_or(now) - kInterval);
  delays.links = std::max(delays.links, FastestRoundTrip());
  return delays;
}

}  // namespace lissom::cluster
