#include "src/python/waiting.h"

#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <future>
#include <memory>
#include <thread>
#include <tuple>

#include "absl/time/time.h"
#include "util/os/system/process.h"
#include "util/threads/mutex.h"

namespace lissom::python {
namespace {

int forks_under_way = 0;       // Guarded by the GIL.
bool is_forked_child = false;  // Likewise.
// The calls that a fork waits for. It grows only under the GIL.
std::atomic<int> counted_calls = 0;

bool MustKeepGil(Fork fork) {
  return fork == Fork::kWaits && forks_under_way > 0;
}

void BeginCall(Fork fork) {
  if (fork == Fork::kWaits) ++counted_calls;
}

void EndCall(Fork fork) {
  if (fork == Fork::kWaits && --counted_calls == 0) counted_calls.notify_all();
}

// Tells the main thread that a call has ended. A std::future would wait on the
// wall clock with some standard libraries.
class CallEnd {
 public:
  void Announce() {
    const MutexLock lock(mu_);
    has_come_ = true;
    cv_.Signal();
  }
  // Returns false if the call is still running after a short time.
  bool AwaitBriefly() {
    const MutexLock lock(mu_);
    if (!has_come_) cv_.WaitFor(mu_, absl::Milliseconds(20));
    return has_come_;
  }

 private:
  Mutex mu_;
  CondVar cv_;
  bool has_come_ ABSL_GUARDED_BY(mu_) = false;
};

}  // namespace

Unlocked::Unlocked(Fork fork) : fork_(fork) {
  if (MustKeepGil(fork)) return;
  BeginCall(fork);
  thread_ = PyEval_SaveThread();
}

Unlocked::~Unlocked() {
  if (thread_ == nullptr) return;
  EndCall(fork_);
  PyEval_RestoreThread(thread_);
}

absl::Status Interruptibly(
    Fork fork, absl::FunctionRef<absl::Status(const std::stop_token&)> work) {
  const pid_t process = getpid();
  // Python handles signals only in its main thread.
  if (MustKeepGil(fork) || !sys::IsMainThread()) {
    return WithoutGil(fork, [&] { return work({}); });
  }
  std::stop_source stop;
  std::packaged_task<absl::Status()> task(
      [&] { return work(stop.get_token()); });
  std::future<absl::Status> result = task.get_future();
  CallEnd end;
  std::unique_ptr<std::thread> thread;
  BeginCall(fork);
  try {
    thread = std::make_unique<std::thread>([&] {
      task();
      end.Announce();
      EndCall(fork);
    });
  } catch (...) {
    EndCall(fork);
    throw;
  }
  const auto has_ended = [&] { return end.AwaitBriefly(); };
  while (!WithoutGil(Fork::kMayHappen, has_ended)) {
    if (stop.stop_requested()) continue;
    const bool has_raised = PyErr_CheckSignals() != 0;
    if (getpid() != process) {
      // A handler has forked, and the child has no such thread.
      std::ignore = thread.release();
      if (has_raised) throw Raised();
      return absl::CancelledError("the call continues in the parent process");
    }
    if (has_raised) stop.request_stop();
  }
  thread->join();
  if (stop.stop_requested()) throw Raised();
  return result.get();
}

void BeforeFork() {
  ++forks_under_way;
  if (counted_calls == 0) return;
  const Unlocked unlocked(Fork::kMayHappen);
  for (int calls = counted_calls; calls != 0; calls = counted_calls) {
    counted_calls.wait(calls);
  }
}

void AfterForkInParent() { forks_under_way = std::max(forks_under_way - 1, 0); }

void AfterForkInChild() {
  forks_under_way = 0;
  is_forked_child = true;
}

bool IsForkedChild() { return is_forked_child; }

}  // namespace lissom::python
