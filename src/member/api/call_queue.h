// CallQueue begins the calls that have a callback. Only a few are under way at
// a time, the *window*, so that they do not use up their timeouts in the
// workers. The others wait in the order of their arrival.
//
// Waiting behind calls that succeed does not count towards a timeout. The
// longer of these two times does: that since the last answer, and that which
// the window has spent on calls without an answer. So a burst may take as long
// as it needs, but ends in about its timeout if all or some partitions do not
// answer.
//
// Threads: thread-safe, but only one thread at a time may call Close. Its own
// thread starts when the first call has to wait.
#ifndef LISSOM_SRC_MEMBER_API_CALL_QUEUE_H_
#define LISSOM_SRC_MEMBER_API_CALL_QUEUE_H_

#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <thread>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "lissom/clock.h"
#include "src/member/api/callback_thread.h"
#include "util/threads/mutex.h"

namespace lissom {

class CallQueue {
 public:
  static constexpr size_t kWindowCalls = 256;
  static constexpr size_t kWindowBytes = size_t{16} << 20;
  static constexpr size_t kMaxWaitingBytes = size_t{256} << 20;

  using Done = CallbackThread::Callback;
  // Begins a call. Unless it throws, it has `done` called once, in any thread.
  using Start = std::function<void(absl::Duration timeout, Done done)>;

  // Both outlive it, and it outlives the calls that it has begun.
  CallQueue(Clock& clock, CallbackThread& callbacks)
      : clock_(clock), callbacks_(callbacks) {}
  ~CallQueue() { Close(absl::ZeroDuration()); }
  CallQueue(const CallQueue&) = delete;
  CallQueue& operator=(const CallQueue&) = delete;

  // Adds a call whose arguments have `bytes`. Unless this fails or throws,
  // `done` gets the result in the thread of the callbacks. That is kUnavailable
  // if the queue is full, or if the call's time ends there.
  absl::Status Add(size_t bytes, absl::Duration timeout, Start start,
                   Done done);

  // Gives the waiting calls `limit` of real time to begin. Then they end with
  // kCancelled, and so do later ones.
  void Close(absl::Duration limit);

 private:
  struct Entry {
    Start start;
    CallbackThread::Place place;
    size_t bytes = 0;
    size_t weight = 0;  // Its part of kWindowBytes.
    absl::Duration timeout;
    absl::Duration added = {};
    absl::Duration wasted_before = {};  // wasted_ at that time.
  };

  absl::Status BeginOrQueue(Entry call);
  // Requires: its weight is in under_way_.
  void Begin(const Entry& call) noexcept;
  void Release(size_t weight, absl::Duration begun, const absl::Status& result);
  void Run();
  // Waits for calls that may begin or are overdue, and returns them with the
  // rest of their timeouts. Empty: the queue is closed.
  std::list<Entry> AwaitCalls();
  // Returns the time that counts. No later call has a longer one.
  absl::Duration TimeUsed(const Entry& call, absl::Duration now) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  Clock& clock_;
  CallbackThread& callbacks_;
  const std::shared_ptr<Clock> real_clock_ = Clock::System();
  Mutex mu_;
  CondVar changed_;  // For the thread.
  CondVar emptied_;  // For Close.
  std::list<Entry> waiting_ ABSL_GUARDED_BY(mu_);
  size_t waiting_bytes_ ABSL_GUARDED_BY(mu_) = 0;
  // No waiting call has a shorter timeout.
  absl::Duration min_timeout_ ABSL_GUARDED_BY(mu_);
  absl::Duration next_check_ ABSL_GUARDED_BY(mu_) = -absl::InfiniteDuration();
  size_t under_way_ ABSL_GUARDED_BY(mu_) = 0;  // The sum of their weights.
  absl::Duration last_answer_ ABSL_GUARDED_BY(mu_) = -absl::InfiniteDuration();
  absl::Duration wasted_ ABSL_GUARDED_BY(mu_);  // On calls without an answer.
  bool closed_ ABSL_GUARDED_BY(mu_) = false;
  std::thread thread_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom

#endif  // LISSOM_SRC_MEMBER_API_CALL_QUEUE_H_
