// Await is how tests with real threads and sockets wait for others.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_MEMBER_AWAIT_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_MEMBER_AWAIT_H_

#include <functional>

#include "absl/time/clock.h"
#include "absl/time/time.h"
#include "tests/support/poll_again.h"

namespace lissom {

// So long that only a hanging test reaches it.
inline constexpr absl::Duration kDeadline = absl::Seconds(60);

// Whether `condition` became true in time.
inline bool Await(const std::function<bool()>& condition) {
  const absl::Time end = absl::Now() + kDeadline;
  while (!condition()) {
    if (absl::Now() > end) return false;
    PollAgain();
  }
  return true;
}

}  // namespace lissom

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_MEMBER_AWAIT_H_
