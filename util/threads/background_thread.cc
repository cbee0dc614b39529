#include "util/threads/background_thread.h"

#include <pthread.h>
#include <signal.h>

#include <utility>

#include "absl/cleanup/cleanup.h"
#include "util/guarded.h"
#include "util/os/system/process.h"

namespace lissom {
namespace {

// Our threads block most signals, so that signal handlers of the host run on
// the host's own threads. They do not block the signals that a fault of the
// thread itself raises: if these were blocked, Linux would end the process
// without calling the handler. They also do not block SIGPROF, with which
// profilers interrupt working threads.
sigset_t BlockedSignals() {
  sigset_t blocked;
  sigfillset(&blocked);
  for (const int signal :
       {SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGTRAP, SIGSYS, SIGABRT, SIGPROF}) {
    sigdelset(&blocked, signal);
  }
  return blocked;
}

}  // namespace

std::thread StartBackgroundThread(const char* name, std::function<void()> run) {
  // The new thread inherits the blocked signals.
  const sigset_t blocked = BlockedSignals();
  sigset_t before;
  pthread_sigmask(SIG_SETMASK, &blocked, &before);
  const absl::Cleanup restore = [&] {
    pthread_sigmask(SIG_SETMASK, &before, nullptr);
  };
  return std::thread([name, run = std::move(run)] {
    sys::NameThisThread(name);
    run();
  });
}

ThreadStarter::ThreadStarter()
    : thread_(StartBackgroundThread("lissom-starter", [this] { Serve(); })) {}

ThreadStarter::~ThreadStarter() {
  {
    MutexLock lock(mu_);
    is_ending_ = true;
    cv_.SignalAll();
  }
  thread_.join();
}

std::thread ThreadStarter::Start(const char* name,
                                 const std::function<void()>& run) {
  MutexLock lock(mu_);
  name_ = name;
  requested_ = &run;
  cv_.SignalAll();
  while (requested_ != nullptr) cv_.Wait(mu_);
  return std::move(started_);
}

void ThreadStarter::Serve() {
  MutexLock lock(mu_);
  while (true) {
    while (requested_ == nullptr && !is_ending_) cv_.Wait(mu_);
    if (is_ending_) return;
    Quietly([this] {
      mu_.AssertHeld();
      started_ = StartBackgroundThread(name_, *requested_);
    });
    requested_ = nullptr;
    cv_.SignalAll();
  }
}

}  // namespace lissom
