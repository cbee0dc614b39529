// Port is where other servers or clients connect to this server.
#ifndef LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_PORT_H_
#define LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_PORT_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/distributed/net/sockets/loop.h"
#include "src/distributed/net/sockets/socket.h"

namespace lissom::net {

class Port {
 public:
  using Accepted = std::function<void(absl::StatusOr<std::unique_ptr<Socket>>)>;

  // `address` is HOST:PORT. 0.0.0.0 and [::] mean all addresses, and port 0 any
  // free port. May wait for a name server. kInvalidArgument: it is not an
  // address of this machine. kFailedPrecondition: the system refuses it, as
  // when the port is in use.
  static absl::StatusOr<std::unique_ptr<Port>> Bind(Loop& loop,
                                                    const std::string& address);
  // Bind, and then Listen.
  static absl::StatusOr<std::unique_ptr<Port>> Open(Loop& loop,
                                                    const std::string& address);
  ~Port();
  Port(const Port&) = delete;
  Port& operator=(const Port&) = delete;

  uint16_t number() const;
  // Until this call, attempts to connect are refused. kFailedPrecondition:
  // another program has taken the address since Bind.
  absl::Status Listen();
  // Calls `accepted` in the loop for each connection. It gets an error if
  // descriptors or memory have run out; more connections may follow.
  void Accept(Accepted accepted);

 private:
  struct Impl;

  explicit Port(std::shared_ptr<Impl> impl);

  const std::shared_ptr<Impl> impl_;
};

}  // namespace lissom::net

#endif  // LISSOM_SRC_DISTRIBUTED_NET_SOCKETS_PORT_H_
