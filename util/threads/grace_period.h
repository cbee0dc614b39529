// A GracePeriod tells when the EpochGuards (epoch.h) that were active at its
// beginning have ended. It is for memory that is reused instead of being
// dropped by a RetireList.
//
// Threads: thread-compatible. It never waits for a reader.
#ifndef LISSOM_UTIL_THREADS_GRACE_PERIOD_H_
#define LISSOM_UTIL_THREADS_GRACE_PERIOD_H_

#include <cstdint>

namespace lissom {

class GracePeriod {
 public:
  // Guards that begin after this call see what the caller has unlinked.
  void Begin();
  // Cost: it looks at each thread that has ever had a guard.
  bool HasEnded() const;

 private:
  uint64_t tag_ = 0;  // The last epoch whose guards count.
};

}  // namespace lissom

#endif  // LISSOM_UTIL_THREADS_GRACE_PERIOD_H_
