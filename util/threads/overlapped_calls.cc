#include "util/threads/overlapped_calls.h"

#include <algorithm>
#include <atomic>
#include <exception>
#include <thread>
#include <utility>
#include <vector>

#include "util/guarded.h"
#include "util/threads/background_thread.h"
#include "util/threads/mutex.h"

namespace lissom {

absl::Status CallOverlapped(size_t count, size_t max_threads,
                            absl::FunctionRef<absl::Status(size_t)> call) {
  // To start a thread takes about as long as this many calls on a fast disk.
  constexpr size_t kMinCallsPerThread = 16;
  std::atomic<size_t> next{0};
  Mutex mu;  // Guards the three variables that describe the first failure.
  size_t failed_at = count;
  absl::Status error;
  std::exception_ptr exception;
  const auto work = [&] {
    for (size_t i = next++; i < count; i = next++) {
      absl::Status status;
      std::exception_ptr thrown;
      try {
        status = call(i);
        if (status.ok()) continue;
      } catch (...) {
        thrown = std::current_exception();
      }
      next = count;
      MutexLock lock(mu);
      if (i > failed_at) return;
      failed_at = i;
      error = std::move(status);
      exception = thrown;
    }
  };
  std::vector<std::thread> helpers;
  Quietly([&] {
    const size_t threads = std::min(max_threads, count / kMinCallsPerThread);
    if (threads > 1) helpers.reserve(threads - 1);
    while (helpers.size() + 1 < threads && next < count) {
      helpers.push_back(StartBackgroundThread("lissom-open", work));
    }
  });
  work();
  for (std::thread& helper : helpers) helper.join();
  if (exception != nullptr) std::rethrow_exception(exception);
  return error;
}

}  // namespace lissom
