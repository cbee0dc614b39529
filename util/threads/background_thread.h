// Starts the library's own threads. They block most signals, so that signal
// handlers of the host run on the host's threads.
#ifndef LISSOM_UTIL_THREADS_BACKGROUND_THREAD_H_
#define LISSOM_UTIL_THREADS_BACKGROUND_THREAD_H_

#include <functional>
#include <thread>

#include "util/threads/mutex.h"

namespace lissom {

// Starts a thread that calls `run`. Debuggers and top show its `name`, which
// has at most 15 characters. If the system cannot start a thread, throws the
// exception of std::thread.
std::thread StartBackgroundThread(const char* name, std::function<void()> run);

// A new thread inherits the CPU affinity and the priority of the thread that
// starts it, and without privileges it cannot raise that priority. A
// ThreadStarter starts threads from a thread of its own, so that they inherit
// from the caller of its constructor instead.
//
// Threads: thread-compatible.
class ThreadStarter {
 public:
  ThreadStarter();  // Throws like StartBackgroundThread.
  ~ThreadStarter();

  // Like StartBackgroundThread, but after a failure the result is not joinable.
  std::thread Start(const char* name, const std::function<void()>& run);

 private:
  void Serve();

  Mutex mu_;
  CondVar cv_;
  const char* name_ ABSL_GUARDED_BY(mu_) = nullptr;
  const std::function<void()>* requested_ ABSL_GUARDED_BY(mu_) = nullptr;
  std::thread started_ ABSL_GUARDED_BY(mu_);
  bool is_ending_ ABSL_GUARDED_BY(mu_) = false;
  std::thread thread_;
};

}  // namespace lissom

#endif  // LISSOM_UTIL_THREADS_BACKGROUND_THREAD_H_
