// Socket is a TCP socket that never blocks, raises no SIGPIPE, and is not
// inherited by programs that the process starts.
//
// All errors are kAborted, unless a comment says otherwise.
#ifndef LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_SOCKET_H_
#define LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_SOCKET_H_

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/distributed/net/sockets/address.h"
#include "src/distributed/net/sockets/loop.h"

namespace lissom::net {

// When the system gives up on a peer that does not answer at all.
struct KeepAlive {
  int idle_seconds = 0;  // Before the first probe.
  // Not 0: probes follow each second, and the connection ends after so long a
  // silence. Linux also ends it if the peer reads nothing for so long, as when
  // its process is stopped.
  int silence_seconds = 0;
};

class Socket {
 public:
  // Begins to connect. When the socket is writable, call IsConnected.
  static absl::StatusOr<std::unique_ptr<Socket>> Connect(
      Loop& loop, const SocketAddress& to);
  // The address :: also stands for all IPv4 addresses. kInvalidArgument: it is
  // not an address of this machine. kFailedPrecondition: the system refuses it,
  // as when the port is in use.
  static absl::StatusOr<std::unique_ptr<Socket>> Bind(
      Loop& loop, const SocketAddress& address);

  // False: it is still connecting.
  absl::StatusOr<bool> IsConnected() const;
  // kFailedPrecondition: another socket has begun to listen there.
  absl::Status Listen() const;
  // Null: no connection waits, or it was reset before it could be accepted.
  absl::StatusOr<std::unique_ptr<Socket>> Accept();

  // Also turns off the delay for small packets.
  void Configure(const KeepAlive& keep_alive) const;

  // Returns a part of `buffer`, which is empty if nothing has arrived. nullopt:
  // the peer sends nothing more.
  absl::StatusOr<std::optional<std::string_view>> Receive(
      std::span<char> buffer);
  // Whether Receive would return bytes.
  bool has_input() const;
  // Returns how many bytes the system has taken, which may be none.
  absl::StatusOr<size_t> Send(std::string_view bytes);
  void EndSending() const;
  // Whether the peer's system has acknowledged all that was sent.
  bool delivered() const;
  // Returns the error that has broken the connection, or OK.
  absl::Status CheckConnection();
  // Whether the peer had ended sending before a call found the connection
  // broken. That is so if it has closed the socket, and was then sent more.
  bool broke_after_end() const;

  void Await(Watch::Event event, std::shared_ptr<Watch::Waiter> waiter) {
    watch_.Await(event, std::move(waiter));
  }

  SocketAddress local() const;
  std::optional<SocketAddress> peer() const;  // nullopt: it is not connected.

 private:
  explicit Socket(Loop& loop) : loop_(loop), watch_(loop) {}
  // Closes `descriptor` if it fails.
  static absl::StatusOr<std::unique_ptr<Socket>> Own(Loop& loop,
                                                     int descriptor);
  absl::Status NoteError(const char* what, int error);

  Loop& loop_;
  Watch watch_;
  int descriptor_ = -1;  // watch_ owns it.
  int first_error_ = 0;  // The system reports it only once.
};

}  // namespace lissom::net

#endif  // LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_SOCKET_H_
