// CallQueue begins the calls that have a callback. Only a few are under way at
// a time, the *window*, so that they do not use up their timeouts in the
// workers. The others wait in the order of their arrival.
//
// Some partitions may not answer, and their calls must not hold up the others.
// So a call leaves the window after kShortWait if a later one was answered. If
// no call could begin for that long, the newest one begins as a probe. But
// calls must not pile up at a server that is only slow, so a call also stays
// twice as long as the slowest recent answer took.
//
// Only the wait since the last answer counts towards a timeout. A quick refusal
// is an answer, too. So a burst may take as long as it needs, but ends in about
// its timeout if nothing is answered. After a pause of the whole process, in
// which no answer could arrive, the count begins again.
//
// Threads: thread-safe, but only one thread at a time may call Close. The
// constructor starts its own thread, and throws what std::thread does.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_API_CALL_QUEUE_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_API_CALL_QUEUE_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <list>
#include <memory>
#include <thread>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "lissom/clock.h"
#include "src/distributed/member/api/callback_thread.h"
#include "util/threads/mutex.h"

namespace lissom {

class CallQueue {
 public:
  static constexpr size_t kWindowCalls = 256;
  static constexpr size_t kWindowBytes = size_t{16} << 20;
  static constexpr size_t kMaxWaitingBytes = size_t{256} << 20;
  static constexpr absl::Duration kShortWait = absl::Milliseconds(100);

  using Done = CallbackThread::Callback;
  // Begins a call. Unless it throws, it has `done` called once, in any thread.
  using Start = std::function<void(absl::Duration timeout, Done done)>;

  // `clock` and `callbacks` outlive it, and it outlives the calls that it has
  // begun. Only a pause makes `real_clock` jump.
  CallQueue(Clock& clock, CallbackThread& callbacks,
            std::shared_ptr<Clock> real_clock = Clock::System());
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
  struct RunningCall {
    uint64_t number = 0;  // In the order in which they begin.
    size_t weight = 0;    // 0: it has left the window.
    absl::Duration begun = {};
  };
  using RunningCalls = std::list<RunningCall>;

  struct Entry {
    Start start;
    CallbackThread::Place place;
    size_t bytes = 0;
    size_t weight = 0;  // Its part of kWindowBytes.
    absl::Duration timeout;
    absl::Duration added = {};
    // Admit moves this node to the window, so that it needs no memory.
    RunningCalls node = {};
    RunningCalls::iterator running = {};
  };

  absl::Status BeginOrQueue(Entry call);
  // Adds the call to the window, and takes `used` from its timeout.
  void Admit(Entry& call, absl::Duration used)
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  // Requires: it was admitted.
  void Begin(const Entry& call) noexcept;
  void Release(RunningCalls::iterator call, absl::Duration timeout,
               const absl::Status& result);
  void ReleaseOvertaken(absl::Duration now) ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void IgnorePause() ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);
  void Run();
  // Waits for calls that may begin or are overdue, and returns them with the
  // rest of their timeouts. Empty: the queue is closed.
  std::list<Entry> AwaitCalls();
  // Returns the time that counts. No later call has a longer one.
  absl::Duration TimeUsed(const Entry& call, absl::Duration now) const
      ABSL_EXCLUSIVE_LOCKS_REQUIRED(mu_);

  Clock& clock_;
  CallbackThread& callbacks_;
  const std::shared_ptr<Clock> real_clock_;
  Mutex mu_;
  CondVar changed_;  // For the thread.
  CondVar emptied_;  // For Close.
  std::list<Entry> waiting_ ABSL_GUARDED_BY(mu_);
  size_t waiting_bytes_ ABSL_GUARDED_BY(mu_) = 0;
  // No waiting call has a shorter timeout.
  absl::Duration min_timeout_ ABSL_GUARDED_BY(mu_);
  absl::Duration next_check_ ABSL_GUARDED_BY(mu_) = -absl::InfiniteDuration();
  RunningCalls overtaken_ ABSL_GUARDED_BY(mu_);
  RunningCalls window_ ABSL_GUARDED_BY(mu_);   // The oldest is first.
  size_t under_way_ ABSL_GUARDED_BY(mu_) = 0;  // The sum of their weights.
  uint64_t last_number_ ABSL_GUARDED_BY(mu_) = 0;
  uint64_t max_answered_number_ ABSL_GUARDED_BY(mu_) = 0;
  absl::Duration slowest_answer_ ABSL_GUARDED_BY(mu_);
  absl::Duration slowest_answer_expiry_ ABSL_GUARDED_BY(mu_);
  absl::Duration last_look_ ABSL_GUARDED_BY(mu_);  // By real_clock_.
  // The last answer, or the end of the last pause.
  absl::Duration counts_from_ ABSL_GUARDED_BY(mu_) = -absl::InfiniteDuration();
  bool closed_ ABSL_GUARDED_BY(mu_) = false;
  std::thread thread_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_API_CALL_QUEUE_H_
