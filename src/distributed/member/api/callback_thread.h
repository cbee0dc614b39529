// CallbackThread runs the callbacks of a program's calls, one at a time, so
// that they cannot hold up a worker. A call gets its place here before it
// begins, so its result is delivered even if memory has run out by then.
//
// Threads: thread-safe, but only one thread at a time may call Close. The
// constructor starts the thread, so that it does not inherit the CPU affinity
// and the priority of whichever thread makes the first call.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_API_CALLBACK_THREAD_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_API_CALLBACK_THREAD_H_

#include <functional>
#include <list>
#include <thread>

#include "absl/status/statusor.h"
#include "src/distributed/cluster/wire/message.h"
#include "util/threads/mutex.h"

namespace lissom {

class CallbackThread {
 public:
  using Callback = std::function<void(absl::StatusOr<cluster::Reply>)>;
  struct PendingCall {
    Callback callback;
    absl::StatusOr<cluster::Reply> result;
  };
  using Place = std::list<PendingCall>::iterator;

  CallbackThread();  // Throws what std::thread does.
  ~CallbackThread() { Close(); }
  CallbackThread(const CallbackThread&) = delete;
  CallbackThread& operator=(const CallbackThread&) = delete;

  // kCancelled: it is closed. It may also throw.
  absl::StatusOr<Place> Begin(Callback callback);
  // Has the callback called. Call it once for each place.
  void Finish(Place place, absl::StatusOr<cluster::Reply> result) noexcept;
  // Runs `task` in the thread. Requires: a call has begun and is not finished.
  void Post(std::function<void()> task);

  // Waits until all calls are finished and their callbacks have returned.
  // Requires: !IsThisThread().
  void Close();
  bool IsThisThread() const;

 private:
  void Run();

  mutable Mutex mu_;
  CondVar changed_;
  std::list<PendingCall> begun_ ABSL_GUARDED_BY(mu_);
  std::list<PendingCall> finished_ ABSL_GUARDED_BY(mu_);
  bool closed_ ABSL_GUARDED_BY(mu_) = false;
  std::thread::id id_ ABSL_GUARDED_BY(mu_);  // Of the thread, while it runs.
  std::thread thread_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_API_CALLBACK_THREAD_H_
