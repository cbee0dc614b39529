// RetryTimer says when work that has failed may run again. Its owner chooses
// the delays. Thread-compatible.
#ifndef LISSOM_DB_COMPACTION_RETRY_TIMER_H_
#define LISSOM_DB_COMPACTION_RETRY_TIMER_H_

#include "absl/time/time.h"

namespace lissom {

class RetryTimer {
 public:
  void Failed(absl::Duration retry_at) {
    ++failures_;
    retry_at_ = retry_at;
  }
  // Also call this if the cause of the failures has gone.
  void Succeeded() { *this = {}; }
  absl::Duration MayRunAt() const { return retry_at_; }
  int failures() const { return failures_; }  // Since the last success.

 private:
  int failures_ = 0;
  absl::Duration retry_at_ = -absl::InfiniteDuration();
};

}  // namespace lissom

#endif  // LISSOM_DB_COMPACTION_RETRY_TIMER_H_
