// ClientPort is where Redis clients connect. It reads their commands, has them
// run, and sends the answers (Conversation says in which order).
//
//   client <--TCP--> ClientPort --KeyAccess--> cluster
//
// In each turn of its loop it reads from all clients, makes all their calls at
// once, and then writes once to each client. A client that violates Redis's
// protocol gets an error and is disconnected.
//
// A client may leave only 64 KiB of replies unread before it authenticates. At
// the limit that all clients share, the one with the most unread bytes is
// disconnected first.
//
// If max_clients are connected, a new client gets an error and is disconnected.
// If the system is out of file descriptors, new clients wait until one is free.
//
// Threads: one thread serves all clients, and another computes late replies.
// Only the owner may call its functions, one call at a time.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_CLIENT_PORT_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_CLIENT_PORT_H_

#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "lissom/logger.h"
#include "src/distributed/cluster/threads/key_access.h"
#include "src/distributed/net/tls/tls_context.h"
#include "src/distributed/server/context/server_facts.h"

namespace lissom::server {

struct ClientPortOptions {
  ServerFacts facts;                   // Its port is that of the ClientPort.
  cluster::KeyAccess* keys = nullptr;  // Not null. It lives until Stop.
  absl::Duration timeout = absl::Seconds(2);  // Of each call and late reply.
  std::shared_ptr<Logger> log;                // Not null.
  std::shared_ptr<const net::TlsContext> tls = nullptr;  // Null: no TLS.
  bool allow_plain = false;  // With `tls`: also serves clients without it.
  absl::Duration tls_timeout = absl::Seconds(10);  // For the handshake.
  // How long a client whose buffer is full may take none of its replies.
  absl::Duration stall_timeout = absl::Seconds(10);
};

class ClientPort {
 public:
  // Binds the address: an IP address without brackets, which may be 0.0.0.0 or
  // ::, or "localhost". Port 0 means any free port. Clients cannot connect yet,
  // because a database may take long to open and they should try another server
  // meanwhile.
  // kUnavailable: the address is in use, or does not belong to this machine.
  // kInvalidArgument: it is not an IP address.
  static absl::StatusOr<std::unique_ptr<ClientPort>> Bind(
      const std::string& address, uint16_t port);
  ~ClientPort();  // Stop.
  ClientPort(const ClientPort&) = delete;
  ClientPort& operator=(const ClientPort&) = delete;

  uint16_t port() const;

  // Starts to serve clients. Call it once. kUnavailable: another program took
  // the address at the same time. kResourceExhausted, kInternal: the thread
  // could not be created.
  absl::Status Serve(ClientPortOptions options);

  // Stops accepting clients and reading their commands. Returns when all
  // commands that were begun are answered, or after `limit`. Stop follows.
  void Drain(absl::Duration limit);

  // Disconnects all clients and ends the thread. Results of calls that are
  // under way may come later, even when this object is gone, and are dropped.
  // No effect if it has stopped.
  void Stop();

 private:
  class Impl;
  explicit ClientPort(std::unique_ptr<Impl> impl);

  const std::unique_ptr<Impl> impl_;
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_CLIENTS_CLIENT_PORT_H_
