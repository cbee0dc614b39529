// A database gets the time from a Clock. Inject your own to run a database in
// simulated time. Implementations must be thread-safe.
//
// If the clock goes back, a database remembers the latest expiry time that it
// has seen pass. Until the clock reaches that time again:
//
// - Open warns in LOG.
// - New values live until their time by the clock, also over a restart and in
//   followers. The first put that expires before the remembered time waits for
//   a sync of the log and of the manifest.
// - A snapshot or an iterator from before the jump keeps its later time. Once
//   it finds a value expired, all that has expired for it stays expired for
//   later reads.
// - Values that had expired may keep their space. CompactRange frees it, and so
//   do other compactions of their tables.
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
