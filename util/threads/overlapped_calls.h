// CallOverlapped makes many calls that mostly wait for a disk, on several
// threads at once. Open uses it for its calls on each table: on a network
// volume these would take seconds if they were made one after the other.
//
// It starts threads of its own, because the pool has only about as many as
// there are CPUs, and other databases may be using them. They have ended when
// it returns.
#ifndef LISSOM_UTIL_THREADS_OVERLAPPED_CALLS_H_
#define LISSOM_UTIL_THREADS_OVERLAPPED_CALLS_H_

#include <cstddef>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"

namespace lissom {

inline constexpr size_t kMaxOverlappedCalls = 16;

// Calls call(0) to call(count - 1) on at most `max_threads` threads, including
// the calling one. It starts none for a few calls, and does without those that
// the system rejects. The calls begin in order, and none begins after one has
// failed. Returns the error, or throws the exception, of the failed call with
// the lowest index, as a loop would.
absl::Status CallOverlapped(size_t count, size_t max_threads,
                            absl::FunctionRef<absl::Status(size_t)> call);

}  // namespace lissom

#endif  // LISSOM_UTIL_THREADS_OVERLAPPED_CALLS_H_
