// The files that are refused are in server/operator_input_test.cc.
#include "src/distributed/net/tls/tls_context.h"

#include <openssl/ssl.h>

#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/net/tls/openssl.h"
#include "tests/src/distributed/net/tls/test_certificates.h"

namespace lissom::net::tls_context_test {
namespace {

// The name in the certificate that a server with this context presents.
std::string PresentedName(SSL_CTX* context) {
  const Owned<SSL_CTX, SSL_CTX_free> plain(SSL_CTX_new(TLS_method()));
  const Owned<SSL, SSL_free> client(SSL_new(plain.get()));
  const Owned<SSL, SSL_free> server(SSL_new(context));
  BIO* one = nullptr;
  BIO* other = nullptr;
  BIO_new_bio_pair(&one, 0, &other, 0);
  SSL_set_bio(client.get(), one, one);
  SSL_set_bio(server.get(), other, other);
  for (int round = 0; round < 3; ++round) {
    SSL_connect(client.get());
    SSL_accept(server.get());
  }
  const X509* const shown = SSL_get0_peer_certificate(client.get());
  if (shown == nullptr) return TakeOpenSslError();
  char name[65] = {};
  X509_NAME_get_text_by_NID(X509_get_subject_name(shown), NID_commonName, name,
                            sizeof name);
  return name;
}

TEST(TlsContext, PresentsTheCertificateThatItHasReadLast) {
  TestCertificates files;
  const std::string own = files.Make();
  const auto tls = TlsContext::Load(own).value();
  EXPECT_EQ(PresentedName(tls->current().get()), "server1");
  const absl::Time first_end = tls->expires();

  const std::string next = files.Make("ours", absl::Now() + absl::Hours(2));
  CopyFile("tls.crt", next, own);
  EXPECT_THAT(tls->Reload().status().message(),
              testing::HasSubstr("is not the key"));
  EXPECT_EQ(PresentedName(tls->current().get()), "server1");

  CopyFile("tls.key", next, own);
  EXPECT_FALSE(tls->Reload().value());
  EXPECT_EQ(PresentedName(tls->current().get()), "server2");
  EXPECT_GT(tls->expires(), first_end + absl::Hours(1));
}

TEST(TlsContext, SaysWhenAnAuthorityIsRemoved) {
  TestCertificates files;
  const std::string own = files.Make();
  const std::string next = files.Make("next");
  const auto tls = TlsContext::Load(own).value();
  AddAuthority(next, own);
  EXPECT_FALSE(tls->Reload().value());
  CopyFile("tls.crt", next, own);
  CopyFile("tls.key", next, own);
  EXPECT_FALSE(tls->Reload().value());
  CopyFile("ca.crt", next, own);
  EXPECT_TRUE(tls->Reload().value());
}

}  // namespace
}  // namespace lissom::net::tls_context_test
