#include "src/distributed/net/sockets/loop.h"

#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <atomic>
#include <cerrno>
#include <chrono>
#include <cstddef>
#include <list>
#include <map>
#include <optional>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/distributed/net/sockets/insist.h"
#include "util/guarded.h"
#include "util/threads/background_thread.h"
#include "util/threads/mutex.h"

namespace lissom::net {
namespace {

absl::Duration SteadyTime() {
  return absl::FromChrono(std::chrono::duration_cast<std::chrono::nanoseconds>(
      std::chrono::steady_clock::now().time_since_epoch()));
}

uint32_t EpollBitOf(Watch::Event event) {
  if (event == Watch::Event::kError) return EPOLLERR;
  return event == Watch::Event::kReadable ? EPOLLIN : EPOLLOUT;
}

}  // namespace

// --- Loop --------------------------------------------------------------------

struct Loop::Impl {
  // A descriptor stays registered for an event after that was reported, because
  // its waiter usually waits again. So a wait costs no system call. An event
  // that finds no waiter ends the registration.
  struct Watched {
    int descriptor = -1;  // -1: it was closed.
    uint32_t events = 0;  // For which it is registered.
    std::array<std::shared_ptr<Watch::Waiter>, 3> waiters = {};  // By Event.
  };
  struct Alarm;
  using Alarms = std::multimap<absl::Duration, std::shared_ptr<Alarm>>;
  struct Alarm {
    std::function<void()> task = nullptr;
    std::optional<Alarms::iterator> place = std::nullopt;  // While it waits.
  };
  using Tasks = std::vector<std::function<void()>>;

  Impl(Logger& logger, const char* a_name) : log(logger), name(a_name) {
    // Each write is an edge, so the counter need not be read.
    epoll_event event = {.events = EPOLLIN | EPOLLET, .data = {.ptr = nullptr}};
    epoll = epoll_create1(EPOLL_CLOEXEC);
    if (epoll >= 0) waker = eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK);
    if (waker < 0 || epoll_ctl(epoll, EPOLL_CTL_ADD, waker, &event) != 0) {
      error = errno;
    }
  }
  ~Impl() {
    while (wakers.load() != 0) std::this_thread::yield();
    if (waker >= 0) close(waker);
    if (epoll >= 0) close(epoll);
  }

  void Run() {
    bool has_work = true;
    while (!stopped.load()) {
      Poll(has_work ? 0 : MillisToSleep());
      RunAlarms();
      RunTasks();
      has_work = false;
      if (end_turn != nullptr) RunOne([&] { has_work = end_turn(); });
      DropClosed();
    }
  }

  template <typename Body>
  void RunOne(const Body& body) {
    if (stopped.load()) return;
    const absl::Status status = Guarded([&] {
      body();
      return absl::OkStatus();
    });
    if (status.ok()) return;
    Quietly([&] {
      log.Log(LogLevel::kError,
              absl::StrCat("the thread ", name, ": ", status.ToString()));
    });
  }

  // -1: until something happens.
  int MillisToSleep() {
    int millis = -1;
    if (!alarms.empty()) {
      const absl::Duration wait =
          std::clamp(alarms.begin()->first - SteadyTime(), absl::ZeroDuration(),
                     absl::Hours(1));
      millis = static_cast<int>(
          absl::ToInt64Milliseconds(absl::Ceil(wait, absl::Milliseconds(1))));
    }
    MutexLock lock(mu);
    if (!posted.empty()) return 0;
    sleeps.store(true);
    return millis;
  }

  void Poll(int millis) {
    const int count = epoll_wait(epoll, events.data(),
                                 static_cast<int>(events.size()), millis);
    sleeps.store(false);
    for (int i = 0; i < count; ++i) {
      const epoll_event& event = events[static_cast<size_t>(i)];
      if (event.data.ptr == nullptr) continue;
      Watched& watched = *static_cast<Watched*>(event.data.ptr);
      Report(watched, Watch::Event::kError, event.events);
      Report(watched, Watch::Event::kReadable, event.events);
      Report(watched, Watch::Event::kWritable, event.events);
    }
  }

  void Report(Watched& watched, Watch::Event event, uint32_t happened) {
    const uint32_t bit = EpollBitOf(event);
    if ((watched.events & bit) == 0 ||
        (happened & (bit | EPOLLERR | EPOLLHUP)) == 0) {
      return;
    }
    const std::shared_ptr<Watch::Waiter> waiter =
        std::move(watched.waiters[static_cast<size_t>(event)]);
    if (waiter != nullptr) return RunOne([&] { waiter->Ready(event); });
    Register(watched, watched.events & ~bit);
  }

  // Returns false, with errno, if the system has no room for a new descriptor.
  bool Register(Watched& watched, uint32_t wanted) const {
    if (wanted == watched.events) return true;
    epoll_event event = {.events = wanted, .data = {.ptr = &watched}};
    const int operation = watched.events == 0 ? EPOLL_CTL_ADD
                          : wanted == 0       ? EPOLL_CTL_DEL
                                              : EPOLL_CTL_MOD;
    if (epoll_ctl(epoll, operation, watched.descriptor, &event) != 0 &&
        operation == EPOLL_CTL_ADD) {
      return false;
    }
    watched.events = wanted;
    return true;
  }

  void RunAlarms() {
    if (alarms.empty()) return;
    const absl::Duration now = SteadyTime();
    while (!alarms.empty() && alarms.begin()->first < now) {
      const std::shared_ptr<Alarm> alarm = std::move(alarms.begin()->second);
      alarms.erase(alarms.begin());
      alarm->place.reset();  // The task may start the timer again.
      RunOne(alarm->task);
    }
  }

  // Returns false if there were none.
  bool RunTasks() {
    {
      MutexLock lock(mu);
      if (posted.empty()) return false;
      running.swap(posted);
    }
    for (std::function<void()>& task : running) {
      RunOne(task);
      task = nullptr;
    }
    running.clear();
    return true;
  }

  // The end of a waiter may close further descriptors.
  void DropClosed() {
    while (!closed.empty()) std::list<Watched>().swap(closed);
  }

  // Waiters and tasks may own timers and watches, which use this object.
  void DropAll() {
    for (size_t left = open.size(); left > 0 && !open.empty(); --left) {
      open.splice(open.end(), open, open.begin());
      decltype(Watched::waiters)().swap(open.back().waiters);
    }
    do {
      DropClosed();
    } while (RunTasks());  // It has stopped, so they do not run.
  }

  Logger& log;
  const char* const name;
  int epoll = -1;
  int waker = -1;
  int error = 0;  // Of making these two.
  std::array<char, size_t{64} << 10> buffer = {};
  std::array<epoll_event, 256> events = {};
  std::list<Watched> open;
  std::list<Watched> closed;  // In this turn. `events` may point to them.
  Alarms alarms;
  Tasks running;
  std::function<bool()> end_turn;
  std::thread thread;

  std::atomic<bool> stopped{false};
  // It is set under `mu`, so Post either sees it or its task is seen.
  std::atomic<bool> sleeps{false};
  std::atomic<int> wakers{0};  // Threads that are about to write to `waker`.
  Mutex mu;
  Tasks posted ABSL_GUARDED_BY(mu);
};

Loop::Loop(Logger& log, const char* name)
    : impl_(std::make_unique<Impl>(log, name)) {}

Loop::~Loop() {
  Stop();
  impl_->DropAll();
}

absl::Status Loop::Start() {
  return Guarded([this] {
    if (impl_->error != 0) {
      return absl::ResourceExhaustedError(
          absl::StrCat("cannot wait for sockets: ",
                       std::generic_category().message(impl_->error)));
    }
    impl_->thread =
        StartBackgroundThread(impl_->name, [this] { impl_->Run(); });
    return absl::OkStatus();
  });
}

void Loop::Stop() {
  impl_->stopped.store(true);
  if (!impl_->thread.joinable()) return;
  eventfd_write(impl_->waker, 1);
  impl_->thread.join();
}

// The thread is woken without the lock, which it would have to wait for.
void Loop::Post(std::function<void()> task) {
  Impl& loop = *impl_;
  {
    MutexLock lock(loop.mu);
    loop.posted.push_back(std::move(task));
    if (!loop.sleeps.exchange(false)) return;
    ++loop.wakers;
  }
  eventfd_write(loop.waker, 1);
  --loop.wakers;
}

void Loop::AfterEachTurn(std::function<bool()> task) {
  impl_->end_turn = std::move(task);
}

std::span<char> Loop::buffer() { return impl_->buffer; }

// --- Timer -------------------------------------------------------------------

struct Timer::Impl {
  Loop::Impl& loop;
  // The loop shares it while the task runs, which may destroy the timer.
  std::shared_ptr<Loop::Impl::Alarm> alarm;
};

Timer::Timer(Loop& loop, std::function<void()> task)
    : impl_(std::make_unique<Impl>(
          Impl{*loop.impl_, std::make_shared<Loop::Impl::Alarm>()})) {
  impl_->alarm->task = std::move(task);
}

Timer::~Timer() { Cancel(); }

void Timer::Start(absl::Duration wait) {
  Cancel();
  const absl::Duration end =
      SteadyTime() + std::max(wait, absl::ZeroDuration());
  Insist([&] {
    impl_->alarm->place = impl_->loop.alarms.emplace(end, impl_->alarm);
  });
}

void Timer::Cancel() {
  if (!waits()) return;
  impl_->loop.alarms.erase(*impl_->alarm->place);
  impl_->alarm->place.reset();
}

bool Timer::waits() const { return impl_->alarm->place.has_value(); }

// --- Watch -------------------------------------------------------------------

struct Watch::Impl {
  explicit Impl(Loop::Impl& a_loop) : loop(a_loop) {}

  Loop::Impl& loop;
  int descriptor = -1;
  // From the first wait on.
  std::optional<std::list<Loop::Impl::Watched>::iterator> watched;
};

Watch::Watch(Loop& loop) : impl_(std::make_unique<Impl>(*loop.impl_)) {}

// The waiters are dropped later, because one of them may own the caller.
Watch::~Watch() {
  if (impl_->watched.has_value()) {
    Loop::Impl& loop = impl_->loop;
    loop.Register(**impl_->watched, 0);
    (*impl_->watched)->descriptor = -1;
    loop.closed.splice(loop.closed.end(), loop.open, *impl_->watched);
  }
  if (impl_->descriptor >= 0) close(impl_->descriptor);
}

absl::Status Watch::Take(int descriptor) {
  if (impl_->loop.error != 0) {
    return absl::AbortedError(
        std::generic_category().message(impl_->loop.error));
  }
  impl_->descriptor = descriptor;
  return absl::OkStatus();
}

void Watch::Await(Event event, std::shared_ptr<Waiter> waiter) {
  Loop::Impl& loop = impl_->loop;
  if (!impl_->watched.has_value()) {
    impl_->watched = loop.open.emplace(loop.open.end());
    (*impl_->watched)->descriptor = impl_->descriptor;
  }
  Loop::Impl::Watched& watched = **impl_->watched;
  if (!loop.Register(watched, watched.events | EpollBitOf(event))) {
    throw std::system_error(errno, std::generic_category(), "epoll_ctl");
  }
  watched.waiters[static_cast<size_t>(event)] = std::move(waiter);
}

}  // namespace lissom::net
