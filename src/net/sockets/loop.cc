#include "src/net/sockets/loop.h"

#include <array>
#include <chrono>
#include <cstddef>
#include <system_error>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "asio/executor_work_guard.hpp"
#include "asio/io_context.hpp"
#include "asio/posix/basic_stream_descriptor.hpp"
#include "asio/post.hpp"
#include "asio/steady_timer.hpp"
#include "src/net/sockets/insist.h"
#include "util/background_thread.h"
#include "util/guarded.h"

namespace lissom::net {

// --- Loop --------------------------------------------------------------------

struct Loop::Impl {
  Impl(Logger& logger, const char* a_name) : log(logger), name(a_name) {}

  void Run() {
    while (!io.stopped()) {
      const absl::Status status = Guarded([this] {
        io.run();
        return absl::OkStatus();
      });
      if (status.ok()) return;
      Quietly([&] {
        log.Log(LogLevel::kError,
                absl::StrCat("the thread ", name, ": ", status.ToString()));
      });
    }
  }

  Logger& log;
  const char* const name;
  std::array<char, size_t{64} << 10> buffer = {};
  asio::io_context io{1};
  asio::executor_work_guard<asio::io_context::executor_type> work =
      asio::make_work_guard(io);
  std::thread thread;
};

Loop::Loop(Logger& log, const char* name)
    : impl_(std::make_unique<Impl>(log, name)) {}

Loop::~Loop() { Stop(); }

absl::Status Loop::Start() {
  return Guarded([this] {
    impl_->thread =
        StartBackgroundThread(impl_->name, [this] { impl_->Run(); });
    return absl::OkStatus();
  });
}

void Loop::Stop() {
  impl_->io.stop();
  if (impl_->thread.joinable()) impl_->thread.join();
}

void Loop::Post(std::function<void()> task) {
  asio::post(impl_->io, std::move(task));
}

std::span<char> Loop::buffer() { return impl_->buffer; }

// --- Timer -------------------------------------------------------------------

struct Timer::Impl {
  Impl(asio::io_context& io, std::function<void()> a_task)
      : timer(io), task(std::move(a_task)) {}

  asio::steady_timer timer;
  const std::function<void()> task;
  bool waits = false;
  uint64_t start = 0;  // Counts the starts: cancelling may be too late.
};

Timer::Timer(Loop& loop, std::function<void()> task)
    : impl_(std::make_shared<Impl>(loop.impl_->io, std::move(task))) {}

Timer::~Timer() {
  Quietly([this] { Cancel(); });
}

void Timer::Start(absl::Duration wait) {
  impl_->waits = true;
  const uint64_t start = ++impl_->start;
  Insist([&] {
    impl_->timer.expires_after(absl::ToChronoNanoseconds(wait));
    impl_->timer.async_wait([impl = impl_, start](const std::error_code&) {
      if (impl->start != start || !impl->waits) return;
      impl->waits = false;  // The task may start the timer again.
      impl->task();
    });
  });
}

void Timer::Cancel() {
  impl_->waits = false;
  impl_->timer.cancel();
}

bool Timer::waits() const { return impl_->waits; }

// --- Watch -------------------------------------------------------------------

// Asio only waits. Its own operations on sockets omit SOCK_CLOEXEC, may block
// in accept, and never call their handler if an allocation fails.
struct Watch::Impl {
  using Descriptor =
      asio::posix::basic_stream_descriptor<asio::io_context::executor_type>;

  explicit Impl(asio::io_context& io) : descriptor(io) {}

  Descriptor descriptor;
};

Watch::Watch(Loop& loop) : impl_(std::make_unique<Impl>(loop.impl_->io)) {}

Watch::~Watch() = default;

absl::Status Watch::Take(int descriptor) {
  std::error_code error;
  impl_->descriptor.assign(descriptor, error);
  return error ? absl::AbortedError(error.message()) : absl::OkStatus();
}

void Watch::Await(Event event, std::shared_ptr<Waiter> waiter) {
  impl_->descriptor.async_wait(
      event == Event::kReadable ? Impl::Descriptor::wait_read
                                : Impl::Descriptor::wait_write,
      [event, waiter = std::move(waiter)](const std::error_code& error) {
        if (error != asio::error::operation_aborted) waiter->Ready(event);
      });
}

}  // namespace lissom::net
