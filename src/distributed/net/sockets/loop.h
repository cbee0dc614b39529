// Loop is a thread that serves sockets: one runs the links of a server, and one
// its clients. Timer and Watch tell it when to run a task. In each turn it
// polls once with epoll, and then runs the waiters, the timers that are due and
// the posted tasks.
//
// Threads: "in the loop" means in the loop's thread, one task at a time, and
// never after Stop has returned. Unless its comment says otherwise, a function
// of this folder may be called in the loop, before Start, and after Stop.
#ifndef LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_LOOP_H_
#define LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_LOOP_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <span>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "lissom/logger.h"

namespace lissom::net {

class Loop {
 public:
  // `log` outlives the loop. `name` is a literal that names its thread.
  Loop(Logger& log, const char* name);
  ~Loop();  // Calls Stop. Destroy timers, ports and streams first.
  Loop(const Loop&) = delete;
  Loop& operator=(const Loop&) = delete;

  // Starts the thread. Call it once. kResourceExhausted, kInternal: no thread
  // could be started.
  absl::Status Start();
  // Stops the thread. Do not call it in the loop.
  void Stop();
  // Runs `task` in the loop, unless it stops before. Thread-safe. It makes a
  // system call only if the loop sleeps.
  void Post(std::function<void()> task);
  // Runs `task` at the end of each turn. If it returns true, the next turn
  // follows at once. Call it before Start.
  void AfterEachTurn(std::function<bool()> task);

  // All sockets are read into this buffer. A task may use it until it returns.
  std::span<char> buffer();

 private:
  friend class Timer;
  friend class Watch;
  struct Impl;

  const std::unique_ptr<Impl> impl_;
};

class Timer {
 public:
  // `task` runs in the loop when the time is over.
  Timer(Loop& loop, std::function<void()> task);
  ~Timer();  // Calls Cancel.
  Timer(const Timer&) = delete;
  Timer& operator=(const Timer&) = delete;

  // Runs the task after `wait`, replacing any time that was set before. Does
  // not fail: without memory it blocks until there is some.
  void Start(absl::Duration wait);
  void Cancel();
  bool waits() const;  // Whether the task is to run.

 private:
  struct Impl;

  const std::unique_ptr<Impl> impl_;
};

// Watch tells when a file descriptor can be read or written, or has an error.
class Watch {
 public:
  enum class Event : uint8_t { kReadable, kWritable, kError };

  class Waiter {
   public:
    virtual ~Waiter() = default;
    // Also called if the descriptor has an error, and seldom without a cause.
    virtual void Ready(Event event) = 0;
  };

  explicit Watch(Loop& loop);
  ~Watch();  // Closes the descriptor, and drops the waiters.
  Watch(const Watch&) = delete;
  Watch& operator=(const Watch&) = delete;

  // Owns `descriptor` from now on, unless it fails or throws. Call it once.
  absl::Status Take(int descriptor);
  // Calls `waiter` once, in the loop. It throws if memory is short.
  void Await(Event event, std::shared_ptr<Waiter> waiter);

 private:
  struct Impl;

  const std::unique_ptr<Impl> impl_;
};

}  // namespace lissom::net

#endif  // LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_LOOP_H_
