#include "src/distributed/cluster/agreement/clock_agreement.h"

#include <algorithm>
#include <span>

namespace lissom::cluster {
namespace {

constexpr absl::Duration kTimeToHearAll = absl::Seconds(1);

}  // namespace

// A very late answer would agree with almost any clock.
void ClockAgreement::Take(ServerNumber server, const HealthCheck& answer,
                          absl::Duration now) {
  const absl::Duration error = (now - answer.clock_asked) / 2;
  if (error < absl::ZeroDuration() || error > kMaxClockError ||
      answer.clock_asked < jumped_)
    return;
  const absl::Duration answered = now - error;
  Reading& reading = readings_[server];
  reading = {.offset = absl::Milliseconds(answer.wall_ms) - answered,
             .error = error,
             .arrived = now};
  if (answer.agreed_ms.has_value() && error <= kMaxClockError / 2) {
    reading.agreed = absl::Milliseconds(*answer.agreed_ms) - answered;
  }
}

void ClockAgreement::Judge(const Conditions& conditions) {
  constexpr absl::Duration kReadingLife = absl::Seconds(3);
  const absl::Duration own = conditions.own_offset;
  if (own - last_own_offset_.value_or(own) > kMaxClockError) {
    jumped_ = conditions.now;
    readings_.clear();  // They are relative to the monotonic clock.
  }
  last_own_offset_ = own;
  std::erase_if(readings_, [&](const auto& each) {
    return conditions.now - each.second.arrived > kReadingLife;
  });
  std::vector<Reading> clocks = {{.offset = conditions.own_offset}};
  for (const auto& [server, reading] : readings_) clocks.push_back(reading);
  std::stable_sort(
      clocks.begin() + 1, clocks.end(),
      [](const Reading& a, const Reading& b) { return a.error < b.error; });
  if (FollowMajority(clocks, conditions.servers / 2 + 1)) return Confirm(own);
  doubt_.reset();
  if (offset_.has_value() && !is_guess_ &&
      own - checked_offset_ <= kMaxClockError) {
    checked_offset_ = std::min(checked_offset_, std::max(own, *offset_));
    return;
  }
  if (FollowOthers(clocks)) return Confirm(own);
  if (!offset_.has_value()) {
    if (!hears_others() && !conditions.works_alone) return;
    waits_since_ = std::min(waits_since_, conditions.now);
    if (conditions.now - waits_since_ < kTimeToHearAll) return;
    if (hears_others() && FollowMajority(clocks, clocks.size() / 2 + 1))
      return Confirm(own);
    if (!conditions.works_alone) return;
    offset_ = absl::InfiniteDuration();
    is_guess_ = true;
    guessed_ = conditions.now;
  }
  // A guess follows a clock that is set back, but not into the known past.
  const absl::Duration guess = std::max(own, min_offset_.value_or(own));
  if (is_guess_ && *offset_ - guess > kMaxClockError)
    offset_ = checked_offset_ = guess;
  if (hears_others()) dissent_ = clocks.back();
  doubt_ = FindDoubt(conditions, *offset_);
}

std::optional<ClockAgreement::Doubt> ClockAgreement::FindDoubt(
    const Conditions& conditions, absl::Duration offset) const {
  Doubt doubt = {
      .shown = offset,
      .earliest = offset,
      .latest = offset,
      .awaits_answers = conditions.now - jumped_ < kTimeToHearAll / 2,
      .works_alone = conditions.works_alone};
  if (conditions.own_offset - offset > kMaxClockError)
    doubt.latest = conditions.own_offset;
  if (dissent_.has_value() && !Agree(*dissent_, offset)) {
    doubt.earliest = std::min(doubt.earliest, dissent_->offset);
    doubt.latest = std::max(doubt.latest, dissent_->offset);
  }
  // The stored time is ahead of the clock, and either may be wrong. Only times
  // before the guess are unconfirmed, so that new values expire in time.
  if (is_guess_ && offset - conditions.own_offset > kMaxClockError &&
      conditions.now + conditions.own_offset < guessed_ + offset) {
    if (doubt.earliest == doubt.latest)
      doubt.unconfirmed_until = guessed_ + offset;
    doubt.earliest = std::min(doubt.earliest, conditions.own_offset);
  }
  if (doubt.earliest == doubt.latest) return std::nullopt;
  if (doubt.works_alone && !doubt.awaits_answers) doubt.shown = doubt.latest;
  return doubt;
}

// A guess that is far ahead must not keep the next start from the right time.
std::optional<absl::Duration> ClockAgreement::CertainOffset() const {
  if (!offset_.has_value()) return std::nullopt;
  const absl::Duration low = doubt_.has_value() ? doubt_->earliest : *offset_;
  return is_guess_ ? std::min(low, min_offset_.value_or(low)) : low;
}

bool ClockAgreement::FollowOthers(const std::vector<Reading>& clocks) {
  const auto others = std::span(clocks).subspan(1);
  if (offset_.has_value() &&
      std::ranges::any_of(others, [this](const Reading& clock) {
        return Agree(clock, *offset_);
      })) {
    return true;
  }
  const auto knows = std::ranges::find_if(
      others, [](const Reading& clock) { return clock.agreed.has_value(); });
  if (knows != others.end()) offset_ = knows->agreed;
  return knows != others.end();
}

void ClockAgreement::Confirm(absl::Duration own_offset) {
  checked_offset_ = std::max(own_offset, offset_.value_or(own_offset));
  is_guess_ = false;
  dissent_.reset();
  doubt_.reset();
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
