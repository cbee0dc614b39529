// A database gets the time from a Clock. Inject your own to run a database in
// simulated time. Implementations must be thread-safe.
#ifndef LISSOM_CLOCK_H_
#define LISSOM_CLOCK_H_

#include <memory>

#include "absl/time/time.h"
#include "lissom/export.h"

namespace lissom {

class LISSOM_EXPORT Clock {
 public:
  virtual ~Clock() = default;

  // Returns the time of the wall clock, which may jump in both directions. It
  // is used only in logs, in properties, for expiry and for the `ttl` option.
  virtual absl::Time Now() = 0;

  // Returns the time since an arbitrary start. It never goes backwards. It is
  // used for every interval and deadline.
  virtual absl::Duration Monotonic() = 0;

  // Returns the machine's clock: CLOCK_REALTIME and CLOCK_MONOTONIC.
  static std::shared_ptr<Clock> System();
};

}  // namespace lissom

#endif  // LISSOM_CLOCK_H_
