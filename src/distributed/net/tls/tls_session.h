// TlsSession is one end of a TLS connection. It knows no socket: it takes the
// bytes that have arrived, and appends those that are to be sent to a string.
// So it never blocks, and raises no SIGPIPE.
//
// Memory: while it is idle it keeps no buffer.
// Threads: thread-compatible.
#ifndef LISSOM_SRC_DISTRIBUTED_NET_TLS_TLS_SESSION_H_
#define LISSOM_SRC_DISTRIBUTED_NET_TLS_TLS_SESSION_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/distributed/net/tls/tls_context.h"

struct ssl_st;  // SSL of OpenSSL.

namespace lissom::net {

enum class TlsRole : uint8_t {
  kConnectsToServer,  // Both ends need a certificate, and TLS 1.3.
  kAcceptsServer,     // The same.
  kAcceptsClient,     // The client needs no certificate, and TLS 1.2 or 1.3.
};

// Whether the first bytes that the other end has sent are those of TLS.
// `accepted`: the other end has opened the connection. nullopt: more bytes are
// needed, at most 7 in all.
std::optional<bool> BeginsWithTls(std::string_view bytes, bool accepted);

class TlsSession {
 public:
  // `wire` outlives the session, which appends to it what is to be sent.
  static absl::StatusOr<std::unique_ptr<TlsSession>> Begin(
      const TlsContext& context, TlsRole role, std::string* wire);
  ~TlsSession();
  TlsSession(const TlsSession&) = delete;
  TlsSession& operator=(const TlsSession&) = delete;

  // Takes all of `arrived`, and appends what it can decrypt to `plain`.
  // kUnauthenticated: one end refuses the other, or the bytes are wrong. The
  // session is then over, but `wire` may have an alert for the other end.
  absl::Status Receive(std::string_view arrived, std::string* plain);
  // Requires: open(), and `plain` is not empty.
  absl::Status Send(std::string_view plain);
  // Tells the other end that nothing follows, if the session is open.
  void End();

  // Whether the handshake has succeeded, and nothing has failed since.
  bool open() const { return open_; }
  // Whether the other end has said that nothing follows.
  bool ended() const { return ended_; }

 private:
  struct Bio;

  TlsSession(std::shared_ptr<ssl_ctx_st> context, std::string* wire);
  absl::Status Fail();

  const std::shared_ptr<ssl_ctx_st> context_;
  ssl_st* ssl_ = nullptr;
  std::string& wire_;
  std::string_view arrived_;  // What OpenSSL has not taken, during Receive.
  bool open_ = false;
  bool ended_ = false;
};

}  // namespace lissom::net

#endif  // LISSOM_SRC_DISTRIBUTED_NET_TLS_TLS_SESSION_H_
