// Starts the library's own threads. They block most signals, so that signal
// handlers of the host run on the host's threads.
#ifndef LISSOM_UTIL_THREADS_BACKGROUND_THREAD_H_
#define LISSOM_UTIL_THREADS_BACKGROUND_THREAD_H_

#include <functional>
#include <thread>

namespace lissom {

// Starts a thread that calls `run`. Debuggers and top show its `name`, which
// has at most 15 characters. If the system cannot start a thread, throws the
// exception of std::thread.
std::thread StartBackgroundThread(const char* name, std::function<void()> run);

}  // namespace lissom

#endif  // LISSOM_UTIL_THREADS_BACKGROUND_THREAD_H_
