#include "src/distributed/net/tls/tls_session.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/distributed/net/tls/openssl.h"
#include "util/guarded.h"
#include "util/status_macros.h"

namespace lissom::net {

// A record begins with its type, 3, a minor version, and two bytes of length.
// The first record of the connecting end has a ClientHello, which begins with 1
// and 0. The other end answers with a handshake record or with an alert.
std::optional<bool> BeginsWithTls(std::string_view bytes, bool accepted) {
  struct Range {
    uint8_t min;
    uint8_t max;
  };
  const uint8_t first = accepted ? SSL3_RT_HANDSHAKE : SSL3_RT_ALERT;
  const Range pattern[] = {{first, SSL3_RT_HANDSHAKE},
                           {3, 3},
                           {1, 3},
                           {0, 64},
                           {0, 255},
                           {1, 1},
                           {0, 0}};
  for (size_t i = 0; i < (accepted ? 7U : 3U); ++i) {
    if (i == bytes.size()) return std::nullopt;
    const auto byte = static_cast<uint8_t>(bytes[i]);
    if (byte < pattern[i].min || byte > pattern[i].max) return false;
  }
  return true;
}

// What OpenSSL uses in place of a socket. Its own memory BIOs would keep their
// buffers.
struct TlsSession::Bio {
  static TlsSession& SessionOf(BIO* bio) {
    return *static_cast<TlsSession*>(BIO_get_data(bio));
  }

  static int Read(BIO* bio, char* to, size_t max, size_t* size) {
    std::string_view& arrived = SessionOf(bio).arrived_;
    BIO_clear_retry_flags(bio);
    *size = arrived.copy(to, max);
    arrived.remove_prefix(*size);
    if (*size > 0) return 1;
    BIO_set_retry_read(bio);
    return 0;
  }

  static int Write(BIO* bio, const char* from, size_t size, size_t* written) {
    BIO_clear_retry_flags(bio);
    *written = 0;
    Quietly([&] {
      SessionOf(bio).wire_.append(from, size);
      *written = size;
    });
    return *written == size ? 1 : 0;
  }

  static long Control(BIO*, int command, long, void*) {
    return command == BIO_CTRL_FLUSH ? 1 : 0;
  }

  static BIO* New(TlsSession* session) {
    static const BIO_METHOD* const method = [] {
      BIO_METHOD* const made = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "lissom");
      if (made == nullptr) return made;
      BIO_meth_set_read_ex(made, Read);
      BIO_meth_set_write_ex(made, Write);
      BIO_meth_set_ctrl(made, Control);
      return made;
    }();
    BIO* const bio = method == nullptr ? nullptr : BIO_new(method);
    if (bio == nullptr) return nullptr;
    BIO_set_data(bio, session);
    BIO_set_init(bio, 1);
    return bio;
  }
};

TlsSession::TlsSession(std::shared_ptr<ssl_ctx_st> context, std::string* wire)
    : context_(std::move(context)), wire_(*wire) {}

TlsSession::~TlsSession() { SSL_free(ssl_); }

absl::StatusOr<std::unique_ptr<TlsSession>> TlsSession::Begin(
    const TlsContext& context, TlsRole role, std::string* wire) {
  std::unique_ptr<TlsSession> session(new TlsSession(context.current(), wire));
  SSL* const ssl = session->ssl_ = SSL_new(session->context_.get());
  BIO* const bio = ssl == nullptr ? nullptr : Bio::New(session.get());
  if (bio == nullptr) return absl::ResourceExhaustedError(TakeOpenSslError());
  SSL_set_bio(ssl, bio, bio);
  if (role != TlsRole::kAcceptsClient) {
    SSL_set_verify(ssl, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
                   nullptr);
    SSL_set_min_proto_version(ssl, TLS1_3_VERSION);
  }
  if (role != TlsRole::kConnectsToServer) {
    SSL_set_accept_state(ssl);
    return session;
  }
  SSL_set_connect_state(ssl);
  std::string none;
  LISSOM_RETURN_IF_ERROR(session->Receive({}, &none));
  return session;
}

absl::Status TlsSession::Receive(std::string_view arrived, std::string* plain) {
  ERR_clear_error();  // SSL_get_error would see earlier errors of this thread.
  arrived_ = arrived;
  char record[SSL3_RT_MAX_PLAIN_LENGTH];
  size_t size = 0;
  while (SSL_read_ex(ssl_, record, sizeof record, &size) == 1) {
    plain->append(record, size);
  }
  arrived_ = {};
  const int error = SSL_get_error(ssl_, 0);
  ended_ = error == SSL_ERROR_ZERO_RETURN;
  if (!ended_ && error != SSL_ERROR_WANT_READ) return Fail();
  open_ = open_ || SSL_is_init_finished(ssl_) == 1;
  return absl::OkStatus();
}

absl::Status TlsSession::Send(std::string_view plain) {
  ERR_clear_error();
  size_t size = 0;
  if (SSL_write_ex(ssl_, plain.data(), plain.size(), &size) != 1) return Fail();
  return absl::OkStatus();
}

void TlsSession::End() {
  if (!std::exchange(open_, false)) return;
  SSL_shutdown(ssl_);
  ERR_clear_error();
}

absl::Status TlsSession::Fail() {
  open_ = false;
  const std::optional<int> alert = PeekPeerAlert();
  const auto verdict = static_cast<int>(SSL_get_verify_result(ssl_));
  std::string why = TakeOpenSslError();
  if (verdict != X509_V_OK) {
    why = absl::StrCat("its certificate ", DescribeCertificateError(verdict));
  } else if (alert.has_value()) {
    why = absl::StrCat("it rejects this server (",
                       SSL_alert_desc_string_long(*alert), ")");
  }
  return absl::UnauthenticatedError(absl::StrCat("TLS: ", why));
}

}  // namespace lissom::net
