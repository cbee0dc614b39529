// ClusterClock is the clock by which a server sets and judges expiries.
//
// Rule E3: it shows the server's wall clock only while that is close to the
// time on which most servers agree (ClockAgreement), and otherwise the agreed
// time. Each reading checks that, so not even the first one after a jump is
// wrong.
//
// Threads: thread-safe. Only a time in doubt needs a lock.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_CLUSTER_CLOCK_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_CLUSTER_CLOCK_H_

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "absl/time/time.h"
#include "lissom/clock.h"
#include "src/distributed/cluster/agreement/clock_agreement.h"
#include "src/distributed/cluster/record/time_in_doubt.h"
#include "src/distributed/cluster/wire/health_check.h"
#include "util/threads/mutex.h"

namespace lissom::cluster {

class ClusterClock final : public Clock {
 public:
  explicit ClusterClock(std::shared_ptr<Clock> own) : own_(std::move(own)) {}

  // While the time is not known, this is a guess.
  absl::Time Now() override { return Read(offset_ms_.load()); }
  absl::Duration Monotonic() override { return own_->Monotonic(); }

  // The time since 1970. nullopt: the server has not found a majority of clocks
  // since its start, or the time is in doubt.
  std::optional<uint64_t> KnownMs() {
    const int64_t max_own_ms = max_own_offset_ms_.load();
    const int64_t offset_ms = offset_ms_.load();
    const absl::Time now = Read(offset_ms);
    if (offset_ms != kOwn &&
        (absl::ToUnixMillis(own_->Now() - Monotonic()) > max_own_ms ||
         max_own_offset_ms_.load() == kUnknown)) {
      return std::nullopt;
    }
    return std::max<int64_t>(0, absl::ToUnixMillis(now));
  }
  // Instead of that, if no better time is to be expected soon.
  std::optional<TimeInDoubt> Doubt() {
    if (!has_doubt_.load()) return std::nullopt;
    const absl::Duration now = Monotonic();
    const auto ms = [](absl::Duration time) {
      return static_cast<uint64_t>(
          std::max<int64_t>(1, absl::ToInt64Milliseconds(time)));
    };
    MutexLock lock(mu_);
    return TimeInDoubt{.now_ms = ms(now + doubt_.shown),
                       .latest_ms = ms(now + doubt_.latest),
                       .unconfirmed = {ms(now + doubt_.earliest),
                                       ms(doubt_.unconfirmed_until)},
                       .works_alone = doubt_.works_alone};
  }

  // The server compares no clocks, and believes its own.
  void TrustOwn() {
    offset_ms_.store(kOwn);
    has_doubt_.store(false);
  }
  // The order of the stores keeps KnownMs from returning a guess.
  void Follow(const ClockAgreement& agreement) {
    const std::optional<ClockAgreement::Doubt>& doubt = agreement.doubt();
    const bool has_doubt = doubt.has_value() && !doubt->awaits_answers;
    if (!has_doubt) has_doubt_.store(false);
    if (const std::optional<absl::Duration> offset = agreement.offset()) {
      offset_ms_.store(absl::ToInt64Milliseconds(*offset));
      max_own_offset_ms_.store(absl::ToInt64Milliseconds(
          agreement.checked_offset() + kMaxClockError));
      return;
    }
    max_own_offset_ms_.store(kUnknown);
    offset_ms_.store(doubt.has_value() ? absl::ToInt64Milliseconds(doubt->shown)
                                       : kUnknown);
    if (!has_doubt) return;
    MutexLock lock(mu_);
    doubt_ = *doubt;
    has_doubt_.store(true);
  }

 private:
  static constexpr int64_t kUnknown = INT64_MIN;
  static constexpr int64_t kOwn = INT64_MAX;

  absl::Time Read(int64_t offset_ms) {
    const absl::Time own = own_->Now();
    if (offset_ms == kUnknown || offset_ms == kOwn) return own;
    const absl::Time agreed = absl::FromUnixMillis(offset_ms) + Monotonic();
    const bool is_close = absl::AbsDuration(own - agreed) <= kMaxClockError;
    return is_close ? own : agreed;
  }

  const std::shared_ptr<Clock> own_;
  std::atomic<int64_t> offset_ms_{kUnknown};
  std::atomic<int64_t> max_own_offset_ms_{kUnknown};
  std::atomic<bool> has_doubt_{false};
  Mutex mu_;
  ClockAgreement::Doubt doubt_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_CLUSTER_CLOCK_H_
