#include "src/distributed/net/tls/openssl.h"

#include <openssl/err.h>
#include <openssl/ssl.h>

#include <optional>

#include "gtest/gtest.h"

namespace lissom::net::openssl_test {
namespace {

std::optional<int> AlertAfter(int reason) {
  ERR_clear_error();
  ERR_raise(ERR_LIB_SSL, reason);
  const std::optional<int> alert = PeekPeerAlert();
  ERR_clear_error();
  return alert;
}

TEST(OpenSsl, ALocalFailureIsNoAlertOfThePeer) {
  EXPECT_EQ(AlertAfter(SSL_R_TLSV1_ALERT_UNKNOWN_CA), SSL_AD_UNKNOWN_CA);
  EXPECT_EQ(AlertAfter(SSL_R_WRONG_VERSION_NUMBER), std::nullopt);
  EXPECT_EQ(AlertAfter(ERR_R_MALLOC_FAILURE), std::nullopt);
  EXPECT_EQ(AlertAfter(ERR_R_INTERNAL_ERROR), std::nullopt);
}

}  // namespace
}  // namespace lissom::net::openssl_test
