#include "src/distributed/net/sockets/socket.h"

#include <linux/sockios.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <cerrno>
#include <string>
#include <system_error>

#include "absl/strings/str_cat.h"
#include "util/guarded.h"
#include "util/status_macros.h"

namespace lissom::net {
namespace {

constexpr int kSocketFlags = SOCK_NONBLOCK | SOCK_CLOEXEC;

std::string ErrnoText(int error) {
  return std::generic_category().message(error);
}

absl::Status SocketError(absl::string_view what, int error) {
  return absl::AbortedError(absl::StrCat(what, ": ", ErrnoText(error)));
}

absl::Status BindError(int error) {
  return error == EADDRNOTAVAIL || error == EAFNOSUPPORT
             ? absl::InvalidArgumentError(ErrnoText(error))
             : absl::FailedPreconditionError(ErrnoText(error));
}

bool MustWait(int error) { return error == EAGAIN || error == EINTR; }

// accept(2) reports the errors of the new connection as its own.
bool ConcernsOneConnection(int error) {
  for (const int known :
       {ECONNABORTED, EPROTO, ENETDOWN, ENOPROTOOPT, EHOSTDOWN, ENONET,
        EHOSTUNREACH, EOPNOTSUPP, ENETUNREACH}) {
    if (error == known) return true;
  }
  return false;
}

int TakePendingError(int descriptor) {
  int error = 0;
  socklen_t size = sizeof error;
  return getsockopt(descriptor, SOL_SOCKET, SO_ERROR, &error, &size) == 0
             ? error
             : errno;
}

void SetOption(int descriptor, int level, int name, int value) {
  // Ignore errors: without its options a connection still works. It is only
  // slower, or its failure is noticed later.
  static_cast<void>(setsockopt(descriptor, level, name, &value, sizeof value));
}

}  // namespace

absl::StatusOr<std::unique_ptr<Socket>> Socket::Own(Loop& loop,
                                                    int descriptor) {
  std::unique_ptr<Socket> made;
  absl::Status status = Guarded([&] {
    made.reset(new Socket(loop));
    return made->watch_.Take(descriptor);
  });
  if (!status.ok()) {
    close(descriptor);
    return status;
  }
  made->descriptor_ = descriptor;
  return made;
}

absl::StatusOr<std::unique_ptr<Socket>> Socket::Connect(
    Loop& loop, const SocketAddress& to) {
  const int descriptor =
      socket(to.storage.ss_family, SOCK_STREAM | kSocketFlags, 0);
  if (descriptor < 0) return SocketError("cannot connect", errno);
  if (connect(descriptor, to.get(), to.size) == 0 || errno == EINPROGRESS) {
    return Own(loop, descriptor);
  }
  const int error = errno;
  close(descriptor);
  return SocketError("cannot connect", error);
}

absl::StatusOr<std::unique_ptr<Socket>> Socket::Bind(
    Loop& loop, const SocketAddress& address) {
  const int family = address.storage.ss_family;
  const int descriptor = socket(family, SOCK_STREAM | kSocketFlags, 0);
  if (descriptor < 0) return BindError(errno);
  LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<Socket> made, Own(loop, descriptor));
  // Connections of an earlier process on this port may not be over yet.
  SetOption(descriptor, SOL_SOCKET, SO_REUSEADDR, 1);
  if (family == AF_INET6) SetOption(descriptor, IPPROTO_IPV6, IPV6_V6ONLY, 0);
  if (bind(descriptor, address.get(), address.size) != 0) {
    return BindError(errno);
  }
  return made;
}

absl::StatusOr<bool> Socket::IsConnected() const {
  const int error = TakePendingError(descriptor_);
  if (error != 0) return SocketError("cannot connect", error);
  return peer().has_value();
}

absl::Status Socket::Listen() const {
  if (listen(descriptor_, SOMAXCONN) == 0) return absl::OkStatus();
  return absl::FailedPreconditionError(ErrnoText(errno));
}

absl::StatusOr<std::unique_ptr<Socket>> Socket::Accept() {
  const int descriptor = accept4(descriptor_, nullptr, nullptr, kSocketFlags);
  if (descriptor >= 0) return Own(loop_, descriptor);
  if (MustWait(errno) || ConcernsOneConnection(errno)) {
    return std::unique_ptr<Socket>();
  }
  return absl::AbortedError(ErrnoText(errno));
}

void Socket::Configure(const KeepAlive& keep_alive) const {
  SetOption(descriptor_, IPPROTO_TCP, TCP_NODELAY, 1);
  SetOption(descriptor_, SOL_SOCKET, SO_KEEPALIVE, 1);
  SetOption(descriptor_, IPPROTO_TCP, TCP_KEEPIDLE, keep_alive.idle_seconds);
  if (keep_alive.silence_seconds == 0) return;
  SetOption(descriptor_, IPPROTO_TCP, TCP_KEEPINTVL, 1);
  // This takes the place of the number of probes.
  SetOption(descriptor_, IPPROTO_TCP, TCP_USER_TIMEOUT,
            keep_alive.silence_seconds * 1000);
}

absl::StatusOr<std::optional<std::string_view>> Socket::Receive(
    std::span<char> buffer) {
  using Bytes = std::optional<std::string_view>;
  const ssize_t size = recv(descriptor_, buffer.data(), buffer.size(), 0);
  if (size == 0) return Bytes();
  if (size < 0 && !MustWait(errno)) return NoteError("cannot read", errno);
  return Bytes(std::string_view(buffer.data(),
                                size < 0 ? 0 : static_cast<size_t>(size)));
}

bool Socket::has_input() const {
  int bytes = 0;
  return ioctl(descriptor_, SIOCINQ, &bytes) == 0 && bytes > 0;
}

absl::StatusOr<size_t> Socket::Send(std::string_view bytes) {
  const ssize_t size =
      send(descriptor_, bytes.data(), bytes.size(), MSG_NOSIGNAL);
  if (size >= 0) return static_cast<size_t>(size);
  if (MustWait(errno)) return size_t{0};
  return NoteError("cannot write", errno);
}

void Socket::EndSending() const { shutdown(descriptor_, SHUT_WR); }

bool Socket::delivered() const {
  int bytes = 0;
  return ioctl(descriptor_, SIOCOUTQ, &bytes) == 0 && bytes == 0;
}

absl::Status Socket::CheckConnection() {
  if (first_error_ == 0) first_error_ = TakePendingError(descriptor_);
  if (first_error_ == 0) return absl::OkStatus();
  return SocketError("the connection is broken", first_error_);
}

// Linux reports a reset as EPIPE if it follows the peer's FIN, and otherwise as
// ECONNRESET.
bool Socket::broke_after_end() const { return first_error_ == EPIPE; }

absl::Status Socket::NoteError(const char* what, int error) {
  if (first_error_ == 0) first_error_ = error;
  return SocketError(what, error);
}

SocketAddress Socket::local() const {
  SocketAddress address;
  getsockname(descriptor_, address.get(), &address.size);
  return address;
}

std::optional<SocketAddress> Socket::peer() const {
  SocketAddress address;
  if (getpeername(descriptor_, address.get(), &address.size) != 0) {
    return std::nullopt;
  }
  return address;
}

}  // namespace lissom::net
