// ClusterClock is the clock by which a server sets and judges expiries.
//
// Rule E3: it shows the server's wall clock only while that is close to the
// time on which most servers agree (ClockAgreement), and otherwise the agreed
// time. Each reading checks that, so not even the first one after a jump is
// wrong.
//
// Threads: thread-safe. No function blocks.
#ifndef LISSOM_SRC_CLUSTER_THREADS_CLUSTER_CLOCK_H_
#define LISSOM_SRC_CLUSTER_THREADS_CLUSTER_CLOCK_H_

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <memory>
#include <optional>
#include <utility>

#include "absl/time/time.h"
#include "lissom/clock.h"
#include "src/cluster/wire/health_check.h"

namespace lissom::cluster {

class ClusterClock final : public Clock {
 public:
  explicit ClusterClock(std::shared_ptr<Clock> own) : own_(std::move(own)) {}

  // While the time is not known, this is the server's wall clock.
  absl::Time Now() override { return Read(offset_ms_.load()); }
  absl::Duration Monotonic() override { return own_->Monotonic(); }

  // The time since 1970. nullopt: the server has started, and has not found a
  // majority of clocks yet.
  std::optional<uint64_t> KnownMs() {
    const int64_t offset_ms = offset_ms_.load();
    if (offset_ms == kUnknown) return std::nullopt;
    return std::max<int64_t>(0, absl::ToUnixMillis(Read(offset_ms)));
  }

  // The server compares no clocks, and believes its own.
  void TrustOwn() { offset_ms_.store(kOwn); }
  // Takes ClockAgreement::offset.
  void Follow(std::optional<absl::Duration> offset) {
    offset_ms_.store(offset.has_value() ? absl::ToInt64Milliseconds(*offset)
                                        : kUnknown);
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
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_THREADS_CLUSTER_CLOCK_H_
