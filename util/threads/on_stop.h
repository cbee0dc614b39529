// OnStop calls a function when a stop is requested through a std::stop_token.
// The thread that requests the stop runs the function. If the stop was
// requested before, the constructor runs it. The destructor waits for a call
// that is running; no call begins after it.
//
// It does what std::stop_callback does. But std::stop_callback sleeps by a raw
// system call, and only util/ may contain such calls.
#ifndef LISSOM_UTIL_THREADS_ON_STOP_H_
#define LISSOM_UTIL_THREADS_ON_STOP_H_

#include <functional>
#include <memory>
#include <stop_token>

namespace lissom {

class OnStop {
 public:
  // `action` must not throw.
  OnStop(const std::stop_token& token, std::function<void()> action);
  ~OnStop();
  OnStop(const OnStop&) = delete;
  OnStop& operator=(const OnStop&) = delete;

 private:
  struct Rep;
  std::unique_ptr<Rep> rep_;
};

// Calls source.request_stop(), which may also make a raw system call.
void RequestStop(std::stop_source& source);

}  // namespace lissom

#endif  // LISSOM_UTIL_THREADS_ON_STOP_H_
