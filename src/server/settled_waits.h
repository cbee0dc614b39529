// SettledWaits answers clients that wait until no data are to move in the
// cluster. One thread waits for all of them, so the one that serves clients
// does not have to.
//
// Threads: thread-safe, but its destructor is for the owner.
#ifndef LISSOM_SRC_SERVER_SETTLED_WAITS_H_
#define LISSOM_SRC_SERVER_SETTLED_WAITS_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "lissom/clock.h"
#include "util/mutex.h"

namespace lissom::server {

class SettledWaits {
 public:
  // The contract of cluster::Node::AwaitSettled. It blocks.
  using Await = std::function<absl::Status(absl::Duration timeout)>;
  using Done = std::function<void(absl::Status)>;

  SettledWaits(Await await, std::shared_ptr<Clock> clock)
      : await_(std::move(await)), clock_(std::move(clock)) {}
  // Who still waits gets no answer. May take as long as kLook.
  ~SettledWaits();
  SettledWaits(const SettledWaits&) = delete;
  SettledWaits& operator=(const SettledWaits&) = delete;

  // Calls `done` once, in another thread, with what AwaitSettled returns after
  // `timeout`, or up to kLook later. It must not block.
  void Add(absl::Duration timeout, Done done);

 private:
  // The thread asks again after this time, because somebody may have come who
  // wants an answer sooner.
  static constexpr absl::Duration kLook = absl::Milliseconds(100);

  struct Wait {
    absl::Duration end;
    Done done;
  };

  void Run();
  // Returns how many wait. 0: the thread must end.
  size_t AwaitWork();
  // Takes those of the first `count` that get `status` as their answer.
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

#endif  // LISSOM_SRC_SERVER_SETTLED_WAITS_H_
