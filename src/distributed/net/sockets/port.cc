#include "src/distributed/net/sockets/port.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "src/distributed/net/sockets/address.h"
#include "src/distributed/net/sockets/insist.h"
#include "util/guarded.h"
#include "util/status_macros.h"

namespace lissom::net {
namespace {

// The pause after a failed accept, as when there are no file descriptors left.
constexpr absl::Duration kAcceptPause = absl::Milliseconds(100);

absl::Status CannotListen(const std::string& address, const absl::Status& why) {
  const std::string text =
      absl::StrCat("cannot listen on ", address, ": ", why.message());
  return absl::IsFailedPrecondition(why) ? absl::FailedPreconditionError(text)
                                         : absl::InvalidArgumentError(text);
}

}  // namespace

struct Port::Impl final : Watch::Waiter, std::enable_shared_from_this<Impl> {
  Impl(Loop& loop, std::unique_ptr<Socket> bound)
      : socket(std::move(bound)), pause(loop, [this] { AcceptNext(); }) {}

  void AcceptNext() {
    Insist(
        [this] { socket->Await(Watch::Event::kReadable, shared_from_this()); });
  }

  // `accepted` comes last, because it may throw.
  void Ready(Watch::Event /*event*/) override {
    if (socket == nullptr) return;
    absl::StatusOr<std::unique_ptr<Socket>> next =
        Guarded([this] { return socket->Accept(); });
    if (next.ok()) {
      AcceptNext();
    } else {
      pause.Start(kAcceptPause);
    }
    if (!next.ok() || *next != nullptr) accepted(std::move(next));
  }

  std::unique_ptr<Socket> socket;  // Null: the Port is gone.
  Timer pause;
  Accepted accepted;
};

Port::Port(std::shared_ptr<Impl> impl) : impl_(std::move(impl)) {}

Port::~Port() {
  impl_->socket.reset();
  Quietly([this] { impl_->pause.Cancel(); });
}

absl::StatusOr<std::unique_ptr<Port>> Port::Bind(Loop& loop,
                                                 const std::string& address) {
  const Resolved found = Resolve(address);
  if (!found.ok()) return CannotListen(address, found.status());
  absl::Status error;
  for (const SocketAddress& each : *found) {
    absl::StatusOr<std::unique_ptr<Socket>> bound = Socket::Bind(loop, each);
    if (bound.ok()) {
      return std::unique_ptr<Port>(
          new Port(std::make_shared<Impl>(loop, *std::move(bound))));
    }
    error = bound.status();
    // A name may have addresses that this machine does not use. But if one is
    // in use, the next would let two servers listen under one name.
    if (!absl::IsInvalidArgument(error)) break;
  }
  return CannotListen(address, error);
}

absl::StatusOr<std::unique_ptr<Port>> Port::Open(Loop& loop,
                                                 const std::string& address) {
  LISSOM_ASSIGN_OR_RETURN(std::unique_ptr<Port> port, Bind(loop, address));
  LISSOM_RETURN_IF_ERROR(port->Listen());
  return port;
}

uint16_t Port::number() const { return impl_->socket->local().port(); }

absl::Status Port::Listen() {
  absl::Status status = impl_->socket->Listen();
  if (status.ok()) return status;
  return CannotListen(impl_->socket->local().ToString(), status);
}

void Port::Accept(Accepted accepted) {
  impl_->accepted = std::move(accepted);
  impl_->AcceptNext();
}

}  // namespace lissom::net
