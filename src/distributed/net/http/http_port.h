// HttpPort is where HTTP clients connect. A connection has one request.
//
// Strangers can reach it, so all that they can use is limited: the size of a
// request, the time of a connection, and the number of connections. A new
// connection ends the oldest one if there are too many, so silent clients
// cannot keep a probe out.
//
// Threads: it has one thread, which also calls the handler. Only the owner may
// call its functions, one call at a time.
#ifndef LISSOM_SRC_DISTRIBUTED_NET_HTTP_HTTP_PORT_H_
#define LISSOM_SRC_DISTRIBUTED_NET_HTTP_HTTP_PORT_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "lissom/logger.h"
#include "src/distributed/net/http/http_exchange.h"
#include "src/distributed/net/sockets/loop.h"
#include "src/distributed/net/sockets/port.h"
#include "src/distributed/net/sockets/socket.h"
#include "src/distributed/net/tls/tls_context.h"

namespace lissom::server {

struct HttpPortOptions {
  HttpHandler handler = nullptr;
  std::shared_ptr<net::TlsContext> tls = nullptr;  // Not null: HTTPS.
  bool allow_plain = false;  // With `tls`: clients may do without it.
  absl::Duration connection_time = absl::Seconds(10);
};

class HttpPort {
 public:
  static constexpr size_t kMaxConnections = 32;
  static constexpr size_t kMaxRequestBytes = size_t{16} << 10;

  // Binds HOST:PORT. Clients cannot connect yet. kUnavailable: the address is
  // in use, or does not belong to this machine.
  static absl::StatusOr<std::unique_ptr<HttpPort>> Bind(
      const std::string& address, std::shared_ptr<Logger> log);
  ~HttpPort();  // Ends the thread and all connections.
  HttpPort(const HttpPort&) = delete;
  HttpPort& operator=(const HttpPort&) = delete;

  uint16_t port() const { return port_->number(); }

  // Call it once. kUnavailable: another program has taken the address. Others:
  // those of Loop::Start.
  absl::Status Serve(HttpPortOptions options);

 private:
  class Connection;

  explicit HttpPort(std::shared_ptr<Logger> log);
  void Welcome(std::unique_ptr<net::Socket> socket);

  const std::shared_ptr<Logger> log_;
  HttpPortOptions options_;
  net::Loop loop_;
  std::unique_ptr<net::Port> port_;
  std::vector<std::shared_ptr<Connection>> connections_;  // The oldest first.
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_NET_HTTP_HTTP_PORT_H_
