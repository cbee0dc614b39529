#include "src/net/links/loop.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <cerrno>
#include <chrono>
#include <limits>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "asio/buffer.hpp"
#include "asio/connect.hpp"
#include "asio/executor_work_guard.hpp"
#include "asio/io_context.hpp"
#include "asio/ip/tcp.hpp"
#include "asio/post.hpp"
#include "asio/steady_timer.hpp"
#include "src/net/links/insist.h"
#include "util/background_thread.h"
#include "util/guarded.h"
#include "util/status_macros.h"

namespace lissom::links {
namespace {

using asio::ip::tcp;

constexpr size_t kInputBytes = size_t{64} << 10;
// The pause after a failed accept, as when there are no file descriptors left.
constexpr absl::Duration kAcceptPause = absl::Milliseconds(100);
// A connection whose other end does not answer at all is closed after this
// time. Linux also closes a connection whose other end reads nothing for this
// long, as when its process is stopped.
constexpr int kSilenceSeconds = 5;

absl::Status Aborted(absl::string_view what, const std::error_code& error) {
  if (error == asio::error::eof) {
    return absl::AbortedError("the other side has closed the connection");
  }
  return absl::AbortedError(absl::StrCat(what, ": ", error.message()));
}

void SetOption(int descriptor, int level, int name, int value) {
  // Ignore errors: without its options a connection still works. It is only
  // slower, or its failure is noticed later.
  static_cast<void>(setsockopt(descriptor, level, name, &value, sizeof value));
}

void CloseOnExec(int descriptor) {
  static_cast<void>(fcntl(descriptor, F_SETFD, FD_CLOEXEC));
}

void Prepare(tcp::socket& socket) {
  const int descriptor = socket.native_handle();
  CloseOnExec(descriptor);
  SetOption(descriptor, IPPROTO_TCP, TCP_NODELAY, 1);
  SetOption(descriptor, SOL_SOCKET, SO_KEEPALIVE, 1);
  SetOption(descriptor, IPPROTO_TCP, TCP_KEEPIDLE, kSilenceSeconds);
  SetOption(descriptor, IPPROTO_TCP, TCP_KEEPINTVL, 1);
  SetOption(descriptor, IPPROTO_TCP, TCP_KEEPCNT, kSilenceSeconds);
  SetOption(descriptor, IPPROTO_TCP, TCP_USER_TIMEOUT, kSilenceSeconds * 1000);
}

struct HostAndPort {
  std::string host;
  std::string port;
};

// "[::1]:7000" has brackets, since the host has colons.
absl::StatusOr<HostAndPort> Split(const std::string& address) {
  const size_t colon = address.rfind(':');
  int port = 0;
  if (colon == std::string::npos || colon == 0 ||
      !absl::SimpleAtoi(address.substr(colon + 1), &port) || port < 0 ||
      port > std::numeric_limits<uint16_t>::max()) {
    return absl::InvalidArgumentError(
        absl::StrCat("not an address like HOST:PORT: ", address));
  }
  std::string host = address.substr(0, colon);
  if (host.front() == '[' && host.back() == ']') {
    host = host.substr(1, host.size() - 2);
  }
  return HostAndPort{.host = std::move(host), .port = absl::StrCat(port)};
}

std::error_code Listen(tcp::acceptor& acceptor, const tcp::endpoint& endpoint) {
  std::error_code error;
  acceptor.close(error);
  acceptor.open(endpoint.protocol(), error);
  if (error) return error;
  CloseOnExec(acceptor.native_handle());
  // Connections of an earlier process on this port may not be over yet.
  acceptor.set_option(tcp::acceptor::reuse_address(true), error);
  if (!error) acceptor.bind(endpoint, error);
  if (!error) acceptor.listen(tcp::acceptor::max_listen_connections, error);
  if (!error) acceptor.non_blocking(true, error);
  return error;
}

}  // namespace

// --- Loop --------------------------------------------------------------------

struct Loop::Impl {
  explicit Impl(Logger& logger) : log(logger) {}

  void Run() {
    while (!io.stopped()) {
      const absl::Status status = Guarded([this] {
        io.run();
        return absl::OkStatus();
      });
      if (status.ok()) return;
      Quietly([&] {
        log.Log(LogLevel::kError, absl::StrCat("the links to other servers: ",
                                               status.ToString()));
      });
    }
  }

  Logger& log;
  asio::io_context io{1};
  asio::executor_work_guard<asio::io_context::executor_type> work =
      asio::make_work_guard(io);
  std::thread thread;
};

Loop::Loop(Logger& log) : impl_(std::make_unique<Impl>(log)) {}

Loop::~Loop() { Stop(); }

absl::Status Loop::Start() {
  return Guarded([this] {
    impl_->thread =
        StartBackgroundThread("lissom-links", [this] { impl_->Run(); });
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

// --- Port --------------------------------------------------------------------

struct Socket {
  explicit Socket(asio::io_context& io) : socket(io) {}

  tcp::socket socket;
  // Set while connecting. Destroying it cancels the lookup without allocating
  // memory, unlike cancel().
  std::optional<tcp::resolver> resolver;
};

struct Port::Impl : std::enable_shared_from_this<Port::Impl> {
  Impl(Loop& loop, asio::io_context& an_io)
      : io(an_io), acceptor(an_io), pause(loop, [this] { AcceptNext(); }) {}

  asio::io_context& io;
  tcp::acceptor acceptor;
  Timer pause;
  Accepted accepted;

  // Avoid async_accept: Asio allocates memory when it completes, and never
  // calls the handler if that fails.
  void AcceptNext() {
    Insist([this] {
      acceptor.async_wait(tcp::acceptor::wait_read,
                          [impl = shared_from_this()](const std::error_code&) {
                            if (impl->acceptor.is_open()) impl->Take();
                          });
    });
  }

  // `accepted` comes last, because it may throw.
  void Take() {
    absl::StatusOr<std::shared_ptr<Socket>> socket =
        Guarded([this] { return AcceptOne(); });
    if (socket.ok()) {
      AcceptNext();
    } else {
      pause.Start(kAcceptPause);
    }
    accepted(std::move(socket));
  }

  absl::StatusOr<std::shared_ptr<Socket>> AcceptOne() {
    auto socket = std::make_shared<Socket>(io);
    std::error_code error;
    acceptor.accept(socket->socket, error);
    if (error) return absl::AbortedError(error.message());
    Prepare(socket->socket);
    return socket;
  }
};

Port::Port(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}

Port::~Port() {
  Quietly([this] {
    std::error_code ignored;
    impl_->acceptor.close(ignored);
    impl_->pause.Cancel();
  });
}

absl::StatusOr<std::unique_ptr<Port>> Port::Open(Loop& loop,
                                                 const std::string& address) {
  LISSOM_ASSIGN_OR_RETURN(const HostAndPort parts, Split(address));
  asio::io_context& io = loop.impl_->io;
  std::error_code error;
  const auto found = tcp::resolver(io).resolve(
      parts.host, parts.port, tcp::resolver::numeric_service, error);
  if (error) {
    return absl::InvalidArgumentError(
        absl::StrCat("cannot listen on ", address, ": ", error.message()));
  }
  auto impl = std::make_shared<Impl>(loop, io);
  // A name may have addresses of a kind that this machine does not use.
  for (const auto& entry : found) {
    error = Listen(impl->acceptor, entry.endpoint());
    if (!error) return std::unique_ptr<Port>(new Port(std::move(impl)));
  }
  const std::string why =
      absl::StrCat("cannot listen on ", address, ": ", error.message());
  return error.value() == EADDRNOTAVAIL ? absl::InvalidArgumentError(why)
                                        : absl::FailedPreconditionError(why);
}

uint16_t Port::number() const {
  std::error_code ignored;
  return impl_->acceptor.local_endpoint(ignored).port();
}

void Port::Accept(Accepted accepted) {
  impl_->accepted = std::move(accepted);
  impl_->AcceptNext();
}

// --- Connection --------------------------------------------------------------

Connection::Connection(Loop& loop)
    : Connection(loop, std::make_shared<Socket>(loop.impl_->io)) {}

Connection::Connection(Loop& loop, std::shared_ptr<Socket> socket)
    : socket_(std::move(socket)),
      deadline_(loop, [this] { Close(deadline_error_); }),
      input_(kInputBytes, '\0') {}

Connection::~Connection() = default;

void Connection::Abandon() {
  closed_ = true;
  deadline_.Cancel();
  socket_->resolver.reset();
  std::error_code ignored;
  socket_->socket.close(ignored);
}

void Connection::Close(const absl::Status& why) {
  if (closed_) return;
  // Closed may drop all other references to this connection.
  const std::shared_ptr<Connection> self = shared_from_this();
  Abandon();
  Closed(why);
}

std::string Connection::peer() const {
  std::error_code error;
  const tcp::endpoint endpoint = socket_->socket.remote_endpoint(error);
  return error ? "an unknown address" : endpoint.address().to_string();
}

// Runs `body` unless the connection is closed. Closes it if `body` fails.
template <typename Body>
void Connection::Step(Body body) {
  if (closed_) return;
  const absl::Status status = Guarded(std::move(body));
  if (!status.ok()) Close(status);
}

void Connection::SetDeadline(absl::Duration time, const absl::Status& why) {
  deadline_error_ = why;
  deadline_.Start(time);
}

void Connection::Connect(const std::string& address) {
  const auto connected = [this, self = shared_from_this()](
                             const std::error_code& error, const auto&) {
    Step([&]() -> absl::Status {
      if (error) return Aborted("cannot connect", error);
      Prepare(socket_->socket);
      Read();
      return Connected();
    });
  };
  const auto resolved = [this, self = shared_from_this(), connected](
                            const std::error_code& error,
                            const tcp::resolver::results_type& found) {
    Step([&]() -> absl::Status {
      if (error) return Aborted("cannot find the address", error);
      asio::async_connect(socket_->socket, found, connected);
      return absl::OkStatus();
    });
  };
  Step([&]() -> absl::Status {
    LISSOM_ASSIGN_OR_RETURN(const HostAndPort parts, Split(address));
    // Asio resolves names in a thread of its own, for which Stop has to wait.
    tcp::resolver& resolver =
        socket_->resolver.emplace(socket_->socket.get_executor());
    std::error_code is_name;
    asio::ip::make_address(parts.host, is_name);
    if (is_name) {
      resolver.async_resolve(parts.host, parts.port,
                             tcp::resolver::numeric_service, resolved);
      return absl::OkStatus();
    }
    std::error_code error;
    const auto found = resolver.resolve(
        parts.host, parts.port,
        tcp::resolver::numeric_host | tcp::resolver::numeric_service, error);
    resolved(error, found);
    return absl::OkStatus();
  });
}

void Connection::Read() {
  const auto read = [this, self = shared_from_this()](
                        const std::error_code& error, size_t size) {
    Step([&]() -> absl::Status {
      if (error) return Aborted("cannot read", error);
      return TakeBytes(size);
    });
  };
  Step([&] {
    socket_->socket.async_read_some(asio::buffer(input_), read);
    return absl::OkStatus();
  });
}

absl::Status Connection::TakeBytes(size_t size) {
  reader_.Add(std::string_view(input_).substr(0, size));
  while (!closed_) {
    LISSOM_ASSIGN_OR_RETURN(std::optional<cluster::Frame> frame,
                            reader_.Next(max_frame_bytes_));
    if (!frame.has_value()) {
      Read();
      break;
    }
    LISSOM_RETURN_IF_ERROR(Take(*std::move(frame)));
  }
  return absl::OkStatus();
}

void Connection::Write(std::string frames) {
  Step([&] {
    if (waiting_.empty()) {
      waiting_ = std::move(frames);
    } else {
      waiting_ += frames;
    }
    if (writing_.empty()) StartWriting();
    return absl::OkStatus();
  });
}

void Connection::StartWriting() {
  writing_ = std::exchange(waiting_, std::string());
  written_ = 0;
  WriteRest();
}

// Avoid async_write: it never calls the handler if it runs out of memory.
void Connection::WriteRest() {
  const auto wrote = [this, self = shared_from_this()](
                         const std::error_code& error, size_t size) {
    Step([&]() -> absl::Status {
      if (error) return Aborted("cannot write", error);
      written_ += size;
      if (written_ == writing_.size()) return EndWriting();
      WriteRest();
      return absl::OkStatus();
    });
  };
  socket_->socket.async_write_some(
      asio::buffer(writing_.data() + written_, writing_.size() - written_),
      wrote);
}

absl::Status Connection::EndWriting() {
  std::string().swap(writing_);  // It may be large.
  if (waiting_.empty()) return Written();
  StartWriting();
  return absl::OkStatus();
}

}  // namespace lissom::links
