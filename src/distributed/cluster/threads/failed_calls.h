// FailedCalls notices when the calls of this server's clients keep failing,
// whatever the cause is. Other calls may succeed in between.
//
// Threads: thread-safe.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_FAILED_CALLS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_FAILED_CALLS_H_

#include <algorithm>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "lissom/clock.h"
#include "util/guarded.h"
#include "util/threads/mutex.h"

namespace lissom::cluster {

class FailedCalls {
 public:
  static constexpr absl::Duration kAlarmAfter = absl::Seconds(8);
  // Failures belong together unless no failed call was under way for so long.
  static constexpr absl::Duration kMaxGap = absl::Seconds(4);

  explicit FailedCalls(Clock& clock) : clock_(clock) {}

  // A call that began at `begin`, by the monotonic clock, has this result.
  void Note(const absl::Status& result, absl::Duration begin) {
    if (!absl::IsUnavailable(result) && !absl::IsUnknown(result)) return;
    const absl::Duration now = clock_.Monotonic();
    MutexLock lock(mu_);
    if (begin - last_ > kMaxGap) first_ = now;
    last_ = now;
    // The next call may take as long to fail, but a pause makes any call long.
    over_ = now + kMaxGap + std::min(now - begin, kAlarmAfter);
    Quietly([&] {
      mu_.AssertHeld();
      error_.assign(result.message().data(), result.message().size());
    });
  }

  // Returns the last error if calls have been failing for kAlarmAfter, and
  // otherwise nothing.
  std::string LastingError() const {
    const absl::Duration now = clock_.Monotonic();
    MutexLock lock(mu_);
    return now < over_ && last_ - first_ >= kAlarmAfter ? error_ : "";
  }

 private:
  Clock& clock_;
  mutable Mutex mu_;
  absl::Duration first_ ABSL_GUARDED_BY(mu_);
  absl::Duration last_ ABSL_GUARDED_BY(mu_) = -absl::InfiniteDuration();
  absl::Duration over_ ABSL_GUARDED_BY(mu_) = -absl::InfiniteDuration();
  std::string error_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_FAILED_CALLS_H_
