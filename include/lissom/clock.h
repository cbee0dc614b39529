// A database gets the time from a Clock. Inject your own to run a database in
// simulated time. Implementations must be thread-safe.
//
// A database remembers the latest expiry time that it has seen pass. If the
// clock jumps back, the following applies until the clock reaches that time
// again:
//
// - Open writes a warning to the LOG file.
// - Newly written values do not expire until the clock reaches their expiry
//   time. This also holds across a restart and in followers. The first put
//   whose expiry time is before the remembered time waits for a sync of the WAL
//   and of the manifest.
// - A snapshot or an iterator that was created before the jump keeps using the
//   time at which it was created. Once it encounters an expired value, every
//   value that had expired by that time also stays expired for later reads.
// - Values that had already expired may keep their disk space. CompactRange
//   frees it, as does any other compaction of their SSTables.
#ifndef LISSOM_CLOCK_H_
#define LISSOM_CLOCK_H_

#include <memory>

#include "absl/time/time.h"
#include "lissom/export.h"

namespace lissom {

class LISSOM_EXPORT Clock {
 public:
  virtual ~Clock() = default;

  // Returns the wall-clock time, which may jump in either direction. It is used
  // only in log messages, in properties, for expiry and for the `ttl` option.
  virtual absl::Time Now() = 0;

  // Returns the time since an arbitrary start. It never goes backwards. It is
  // used for every interval and deadline.
  virtual absl::Duration Monotonic() = 0;

  // Returns the CPU time that the calling thread has used. It is used only to
  // measure what compactions cost, which decides when reads start one. With
  // this default, a database uses fixed estimates instead, so runs in simulated
  // time are repeatable.
  virtual absl::Duration ThreadCpuTime() { return absl::ZeroDuration(); }

  // Returns the machine's clock: CLOCK_REALTIME, CLOCK_MONOTONIC and
  // CLOCK_THREAD_CPUTIME_ID.
  static std::shared_ptr<Clock> System();
};

}  // namespace lissom

#endif  // LISSOM_CLOCK_H_
