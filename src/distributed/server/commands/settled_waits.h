// SettledWaits answers clients that wait until the cluster has no more data to
// move. One thread waits for all of them, so that the thread that serves
// clients does not block. KeyspaceInfo waits for its estimates in the same way.
//
// Threads: thread-safe, but only the owner may destroy it.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_SETTLED_WAITS_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_SETTLED_WAITS_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "lissom/clock.h"
#include "util/threads/mutex.h"

namespace lissom::server {

class SettledWaits {
 public:
  // The contract of Member::AwaitSettled. It blocks.
  using Await = std::function<absl::Status(absl::Duration timeout)>;
  using Done = std::function<void(absl::Status)>;

  SettledWaits(Await await, std::shared_ptr<Clock> clock)
      : await_(std::move(await)), clock_(std::move(clock)) {}
  // Pending waits get no answer. Waits for the running call of `await`.
  ~SettledWaits();
  SettledWaits(const SettledWaits&) = delete;
  SettledWaits& operator=(const SettledWaits&) = delete;

  // Calls `done` once, in another thread, with the result of AwaitSettled for
  // `timeout`. The call may be late by two calls of `await`, each of which is
  // given kLook. `done` must not block.
  void Add(absl::Duration timeout, Done done);

 private:
  // The thread checks again after this time, because a wait with an earlier
  // deadline may have been added.
  static constexpr absl::Duration kLook = absl::Milliseconds(100);

  struct Wait {
    absl::Duration end;
    Done done;
  };

  void Run();
  // Returns the number of pending waits, or 0 if the thread must end.
  size_t AwaitWork();
  // Removes and returns those of the first `count` waits that `status` answers.
  std::vector<Wait> TakeAnswered(size_t count, const absl::Status& status);

  const Await await_;
  const std::shared_ptr<Clock> clock_;
  Mutex mu_;
  CondVar changed_;
  std::vector<Wait> waits_ ABSL_GUARDED_BY(mu_);
  bool stopped_ ABSL_GUARDED_BY(mu_) = false;
  std::thread thread_ ABSL_GUARDED_BY(mu_);  // Begins with the first Add.
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_SETTLED_WAITS_H_
