// How a test waits for servers that run on real threads and a real clock:
//
//   while (!node.ready()) PollAgain();
//
// Their heartbeats and timeouts take up to seconds. A loop that only yields
// would spend all that time on a processor that the servers need. No result
// depends on the length of the pause.
#ifndef LISSOM_TESTS_SUPPORT_POLL_AGAIN_H_
#define LISSOM_TESTS_SUPPORT_POLL_AGAIN_H_

#include "absl/time/clock.h"
#include "absl/time/time.h"

namespace lissom {

inline void PollAgain() { absl::SleepFor(absl::Milliseconds(1)); }

}  // namespace lissom

#endif  // LISSOM_TESTS_SUPPORT_POLL_AGAIN_H_
