// The certificates that are refused are in links/connection_test.cc.
#include "src/distributed/net/tls/tls_session.h"

#include <string>
#include <utility>

#include "gtest/gtest.h"
#include "tests/src/distributed/net/tls/test_certificates.h"

namespace lissom::net::tls_session_test {
namespace {

struct End {
  End(const TlsContext& context, TlsRole role)
      : session(TlsSession::Begin(context, role, &wire).value()) {}

  // One byte at a time.
  absl::Status TakeFrom(End& other) {
    for (const char byte : std::exchange(other.wire, {})) {
      absl::Status status = session->Receive({&byte, 1}, &plain);
      if (!status.ok()) return status;
    }
    return absl::OkStatus();
  }

  std::string wire;
  std::string plain;
  std::unique_ptr<TlsSession> session;
};

class TlsSessionTest : public testing::Test {
 protected:
  void Handshake() {
    ASSERT_EQ(two_.TakeFrom(one_), absl::OkStatus());
    ASSERT_EQ(one_.TakeFrom(two_), absl::OkStatus());
    EXPECT_FALSE(two_.session->open());
    ASSERT_EQ(two_.TakeFrom(one_), absl::OkStatus());
    ASSERT_TRUE(one_.session->open());
    ASSERT_TRUE(two_.session->open());
  }

  TestCertificates files_;
  End one_{*files_.Load(), TlsRole::kConnectsToServer};
  End two_{*files_.Load(), TlsRole::kAcceptsServer};
};

TEST_F(TlsSessionTest, CarriesBytesThatCannotBeReadOnTheWay) {
  Handshake();
  ASSERT_EQ(one_.session->Send("otter"), absl::OkStatus());
  EXPECT_EQ(one_.wire.find("otter"), std::string::npos);
  one_.session->End();
  ASSERT_EQ(two_.TakeFrom(one_), absl::OkStatus());
  EXPECT_EQ(two_.plain, "otter");
  EXPECT_TRUE(two_.session->ended());

  ASSERT_EQ(two_.session->Send("urchin"), absl::OkStatus());
  ASSERT_EQ(one_.TakeFrom(two_), absl::OkStatus());
  EXPECT_EQ(one_.plain, "urchin");
}

TEST_F(TlsSessionTest, RefusesAByteThatWasChanged) {
  Handshake();
  ASSERT_EQ(one_.session->Send("otter"), absl::OkStatus());
  one_.wire[6] = static_cast<char>(one_.wire[6] ^ 1);
  EXPECT_TRUE(absl::IsUnauthenticated(two_.TakeFrom(one_)));
  EXPECT_EQ(two_.plain, "");
  EXPECT_FALSE(two_.session->open());
}

TEST_F(TlsSessionTest, IsKnownByItsFirstBytes) {
  EXPECT_EQ(BeginsWithTls(one_.wire.substr(0, 6), true), std::nullopt);
  EXPECT_EQ(BeginsWithTls(one_.wire.substr(0, 7), true), true);
  ASSERT_EQ(two_.TakeFrom(one_), absl::OkStatus());
  EXPECT_EQ(BeginsWithTls(two_.wire, false), true);
  EXPECT_EQ(BeginsWithTls("*", true), false);
  EXPECT_EQ(BeginsWithTls("\x16\r", true), false);
}

}  // namespace
}  // namespace lissom::net::tls_session_test
