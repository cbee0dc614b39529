#include "src/distributed/net/tls/tls_context.h"

#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>

#include <algorithm>
#include <ctime>
#include <vector>

#include "absl/strings/str_cat.h"
#include "src/distributed/net/tls/openssl.h"
#include "util/status_macros.h"

namespace lissom::net {
namespace {

absl::Time EndOf(const X509* certificate) {
  std::tm end = {};
  ASN1_TIME_to_tm(X509_get0_notAfter(certificate), &end);
  return absl::FromTM(end, absl::UTCTimeZone());
}

absl::Time EarliestEndOf(const std::vector<Certificate>& certificates) {
  absl::Time end = absl::InfiniteFuture();
  for (const Certificate& certificate : certificates) {
    end = std::min(end, EndOf(certificate.get()));
  }
  return end;
}

void Configure(SSL_CTX* context) {
  if (SSL_CTX_get_min_proto_version(context) < TLS1_2_VERSION) {
    SSL_CTX_set_min_proto_version(context, TLS1_2_VERSION);
  }
  // A resumed session would skip the check of the certificate.
  SSL_CTX_set_options(context, SSL_OP_NO_TICKET | SSL_OP_NO_RENEGOTIATION);
  SSL_CTX_set_num_tickets(context, 0);
  SSL_CTX_set_session_cache_mode(context, SSL_SESS_CACHE_OFF);
  SSL_CTX_set_mode(context, SSL_MODE_RELEASE_BUFFERS);
  // ca.crt may have an intermediate authority without its root.
  X509_STORE_set_flags(SSL_CTX_get_cert_store(context),
                       X509_V_FLAG_PARTIAL_CHAIN);
}

// Checks the context's own certificate as another server would. Returns when it
// expires.
absl::StatusOr<absl::Time> VerifyOwn(SSL_CTX* context, int purpose) {
  STACK_OF(X509)* chain = nullptr;
  SSL_CTX_get0_chain_certs(context, &chain);
  const Owned<X509_STORE_CTX, X509_STORE_CTX_free> check(X509_STORE_CTX_new());
  if (check == nullptr ||
      X509_STORE_CTX_init(check.get(), SSL_CTX_get_cert_store(context),
                          SSL_CTX_get0_certificate(context), chain) != 1 ||
      X509_STORE_CTX_set_purpose(check.get(), purpose) != 1) {
    return absl::InternalError(TakeOpenSslError());
  }
  if (X509_verify_cert(check.get()) != 1) {
    ERR_clear_error();
    return absl::InvalidArgumentError(
        DescribeCertificateError(X509_STORE_CTX_get_error(check.get())));
  }
  chain = X509_STORE_CTX_get0_chain(check.get());
  absl::Time end = absl::InfiniteFuture();
  for (int i = 0; i < sk_X509_num(chain); ++i) {
    end = std::min(end, EndOf(sk_X509_value(chain, i)));
  }
  return end;
}

// Gives `context` the certificate and the key in `directory`. Returns the
// earliest expiry in tls.crt.
absl::StatusOr<absl::Time> UseOwnFiles(const std::string& directory,
                                       SSL_CTX* context) {
  LISSOM_ASSIGN_OR_RETURN(const std::vector<Certificate> chain,
                          ReadCertificates(directory + "/tls.crt"));
  LISSOM_ASSIGN_OR_RETURN(const PrivateKey key,
                          ReadPrivateKey(directory + "/tls.key"));
  if (X509_check_private_key(chain[0].get(), key.get()) != 1) {
    ERR_clear_error();
    return absl::InvalidArgumentError(
        absl::StrCat(directory, "/tls.key is not the key of tls.crt"));
  }
  bool ok = SSL_CTX_use_cert_and_key(context, chain[0].get(), key.get(),
                                     nullptr, 1) == 1;
  for (size_t i = 1; ok && i < chain.size(); ++i) {
    ok = SSL_CTX_add1_chain_cert(context, chain[i].get()) == 1;
  }
  if (ok) return EarliestEndOf(chain);
  return absl::InvalidArgumentError(
      absl::StrCat(directory, "/tls.crt cannot be used: ", TakeOpenSslError()));
}

}  // namespace

struct TlsContext::Loaded {
  Owned<SSL_CTX, SSL_CTX_free> context;
  std::vector<Certificate> authorities;
  Ends ends;

  bool Trusts(const Certificate& authority) const {
    return std::any_of(authorities.begin(), authorities.end(),
                       [&](const Certificate& own) {
                         return X509_cmp(own.get(), authority.get()) == 0;
                       });
  }
};

absl::StatusOr<std::shared_ptr<const TlsContext::Loaded>> TlsContext::Read(
    const std::string& directory) {
  auto loaded = std::make_shared<Loaded>();
  LISSOM_ASSIGN_OR_RETURN(loaded->authorities,
                          ReadCertificates(directory + "/ca.crt"));
  loaded->context.reset(SSL_CTX_new(TLS_method()));
  SSL_CTX* const context = loaded->context.get();
  if (context == nullptr) return absl::InternalError(TakeOpenSslError());
  Configure(context);
  for (const Certificate& authority : loaded->authorities) {
    if (X509_STORE_add_cert(SSL_CTX_get_cert_store(context), authority.get()) !=
        1) {
      return absl::InternalError(TakeOpenSslError());
    }
  }
  loaded->ends.authorities = EarliestEndOf(loaded->authorities);
  LISSOM_ASSIGN_OR_RETURN(loaded->ends.own, UseOwnFiles(directory, context));
  for (const int purpose : {X509_PURPOSE_SSL_SERVER, X509_PURPOSE_SSL_CLIENT}) {
    const absl::StatusOr<absl::Time> end = VerifyOwn(context, purpose);
    if (!end.ok()) {
      return absl::InvalidArgumentError(
          absl::StrCat(directory, "/tls.crt ", end.status().message()));
    }
    loaded->ends.needed = *end;
  }
  return std::shared_ptr<const Loaded>(std::move(loaded));
}

absl::StatusOr<std::shared_ptr<TlsContext>> TlsContext::Load(
    const std::string& directory) {
  if (directory.empty()) return std::shared_ptr<TlsContext>();
  LISSOM_ASSIGN_OR_RETURN(std::shared_ptr<const Loaded> files, Read(directory));
  return std::shared_ptr<TlsContext>(
      new TlsContext(directory, std::move(files)));
}

absl::StatusOr<bool> TlsContext::Reload() {
  LISSOM_ASSIGN_OR_RETURN(const std::shared_ptr<const Loaded> now,
                          Read(directory_));
  MutexLock lock(mu_);
  const std::shared_ptr<const Loaded> before = std::exchange(loaded_, now);
  return !std::all_of(
      before->authorities.begin(), before->authorities.end(),
      [&](const Certificate& authority) { return now->Trusts(authority); });
}

absl::Time TlsContext::expires() const { return ends().needed; }

TlsContext::Ends TlsContext::ends() const { return loaded()->ends; }

std::shared_ptr<ssl_ctx_st> TlsContext::current() const {
  const std::shared_ptr<const Loaded> now = loaded();
  return {now, now->context.get()};
}

std::shared_ptr<const TlsContext::Loaded> TlsContext::loaded() const {
  MutexLock lock(mu_);
  return loaded_;
}

}  // namespace lissom::net
