// TlsContext holds the certificate of this server, its key, and the authorities
// that it trusts. It reads them from a directory (TlsOptions), and can read
// them again while the server runs. A connection keeps what was current when it
// began.
//
// Threads: thread-safe.
#ifndef LISSOM_SRC_DISTRIBUTED_NET_TLS_TLS_CONTEXT_H_
#define LISSOM_SRC_DISTRIBUTED_NET_TLS_TLS_CONTEXT_H_

#include <memory>
#include <string>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "util/threads/mutex.h"

struct ssl_ctx_st;  // SSL_CTX of OpenSSL.

namespace lissom::net {

class TlsContext {
 public:
  // Reads ca.crt, tls.crt and tls.key. Returns null if `directory` is empty.
  // kInvalidArgument: a file is missing or damaged, the key does not fit the
  // certificate, or other servers with this ca.crt would refuse the
  // certificate. The message names the file.
  static absl::StatusOr<std::shared_ptr<TlsContext>> Load(
      const std::string& directory);
  TlsContext(const TlsContext&) = delete;
  TlsContext& operator=(const TlsContext&) = delete;

  // Reads the files again. Returns whether an authority is no longer trusted.
  // After an error, which is one of Load, nothing has changed.
  absl::StatusOr<bool> Reload();

  // When the current certificate expires, or one that vouches for it.
  absl::Time expires() const;

  struct Ends {
    absl::Time own;          // The earliest expiry in tls.crt.
    absl::Time authorities;  // The same for ca.crt.
    absl::Time needed;       // expires().
  };
  Ends ends() const;
  const std::string& directory() const { return directory_; }

  // For TlsSession.
  std::shared_ptr<ssl_ctx_st> current() const;

 private:
  struct Loaded;

  static absl::StatusOr<std::shared_ptr<const Loaded>> Read(
      const std::string& directory);
  TlsContext(std::string directory, std::shared_ptr<const Loaded> loaded)
      : directory_(std::move(directory)), loaded_(std::move(loaded)) {}
  std::shared_ptr<const Loaded> loaded() const;

  const std::string directory_;
  mutable Mutex mu_;
  std::shared_ptr<const Loaded> loaded_ ABSL_GUARDED_BY(mu_);
};

}  // namespace lissom::net

#endif  // LISSOM_SRC_DISTRIBUTED_NET_TLS_TLS_CONTEXT_H_
