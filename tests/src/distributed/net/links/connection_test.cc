// Links with TLS, and the options of their sockets.
#include "src/distributed/net/links/connection.h"

#include <netinet/tcp.h>
#include <openssl/ssl.h>

#include <atomic>
#include <new>
#include <string>
#include <utility>

#include "gtest/gtest.h"
#include "tests/src/distributed/net/links/test_server.h"
#include "tests/src/distributed/net/tls/test_certificates.h"

namespace lissom::links::connection_test {
namespace {

class ConnectionTest : public testing::Test {
 protected:
  void Start(LinkTls of_one, LinkTls of_two) {
    one_.tls = std::move(of_one);
    two_.tls = std::move(of_two);
    const cluster::Map map = MapOf({one_.port(), two_.port()});
    one_.Start(map);
    two_.Start(map);
  }
  void ExpectLinks() {
    one_.SendUntilReceived(two_, 1);
    two_.SendUntilReceived(one_, 1);
  }
  // Each log has its line once, although the servers try again.
  void ExpectNoLinks(const std::string& of_one, const std::string& of_two) {
    one_.receiver.AwaitLostLinks(2, 3);
    two_.receiver.AwaitLostLinks(1, 3);
    EXPECT_EQ(AwaitLines(*one_.log, of_one), 1) << of_one;
    EXPECT_EQ(AwaitLines(*two_.log, of_two), 1) << of_two;
    EXPECT_TRUE(one_.receiver.events().handshakes.empty());
    EXPECT_TRUE(two_.receiver.events().handshakes.empty());
  }
  std::string ToTwo(const std::string& words) const {
    return absl::StrCat(AddressOf(two_.port()), ": ", words);
  }
  std::string ToOne(const std::string& words) const {
    return absl::StrCat(AddressOf(one_.port()), ": ", words);
  }

  net::TestCertificates files_;
  TestServer one_{1, 0, {.handshake = 10 * kDeadline}};
  TestServer two_{2, 0, {.handshake = 10 * kDeadline}};
};

TEST_F(ConnectionTest, CarriesLargeMessagesWithTls) {
  Start({files_.Load()}, {files_.Load()});
  uint64_t number = one_.SendUntilReceived(two_, 1);
  for (int i = 0; i < 4; ++i) {
    one_.transport.Send(2, {Numbered(++number, size_t{3} << 20)});
  }
  two_.receiver.AwaitMessage(number);
  two_.SendUntilReceived(one_, 1);
}

TEST_F(ConnectionTest, WorksInTheFirstRoundOfAChangeToTls) {
  Start({files_.Load(), true}, {});
  ExpectLinks();
}

TEST_F(ConnectionTest, WorksInTheSecondRoundOfAChangeToTls) {
  Start({files_.Load(), true}, {files_.Load()});
  ExpectLinks();
}

TEST_F(ConnectionTest, NamesAServerWithoutTls) {
  Start({files_.Load()}, {});
  ExpectNoLinks(ToTwo("it has no TLS"),
                ToOne("it rejects this server: plain text on a port that"));
  EXPECT_EQ(AwaitLines(*one_.log, "plain text on a port that requires TLS"), 1);
  EXPECT_EQ(AwaitLines(*two_.log, "TLS on a port that has no TLS"), 1);
}

// Server 2 trusts server 1, so only the check of an accepted peer keeps its
// link out. Plain text is no way around a wrong certificate.
TEST_F(ConnectionTest, RefusesAForeignCertificate) {
  const std::string ours = files_.Make();
  const std::string foreign = files_.Make("foreign");
  net::AddAuthority(ours, foreign);
  Start({net::TlsContext::Load(ours).value(), true},
        {net::TlsContext::Load(foreign).value(), true});
  ExpectNoLinks(ToTwo("TLS: its certificate is from an authority that is not"),
                ToOne("TLS: it rejects this server (unknown CA)"));
}

TEST_F(ConnectionTest, RefusesAnExpiredCertificate) {
  const std::shared_ptr<net::TlsContext> later = files_.Load();
  X509_VERIFY_PARAM_set_time(SSL_CTX_get0_param(later->current().get()),
                             absl::ToTimeT(absl::Now() + absl::Hours(31 * 24)));
  Start({later}, {files_.Load()});
  ExpectNoLinks(ToTwo("TLS: its certificate has expired"),
                ToOne("TLS: it rejects this server (certificate expired)"));
}

TEST_F(ConnectionTest, RefusesAPeerWithoutACertificate) {
  const std::shared_ptr<net::TlsContext> without = files_.Load();
  SSL_CTX_set_cert_cb(
      without->current().get(),
      [](SSL* ssl, void*) {
        SSL_certs_clear(ssl);
        return 1;
      },
      nullptr);
  Start({files_.Load()}, {without});
  EXPECT_EQ(AwaitLines(*one_.log, "did not return a certificate"), 1);
  EXPECT_TRUE(one_.receiver.events().handshakes.empty());
}

TEST_F(ConnectionTest, EndsAHandshakeThatNeverEnds) {
  TestServer server(1, 0, {.handshake = absl::Milliseconds(20)});
  server.tls = {files_.Load()};
  server.Start(MapOf({server.port()}));
  for (int i = 0; i < 2; ++i) {
    RawPeer peer(server.port());
    peer.Send(std::string("\x16\x03\x01\x01\x00\x01\x00", 7));
    EXPECT_EQ(peer.Read(), std::nullopt);
  }
  EXPECT_EQ(AwaitLines(*server.log, "did not complete its handshake"), 1);
}

TEST_F(ConnectionTest, TellsAReceiverAgainThatThrows) {
  std::atomic<bool> throws{false};
  one_.receiver.on_link = [&](cluster::ServerNumber, bool open) {
    if (!open && throws.exchange(false)) throw std::bad_alloc();
  };
  Start({}, {});
  ExpectLinks();
  const int lost = one_.receiver.events().LostLinksTo(2);
  throws = true;
  one_.transport.SetServers({});  // No later attempt reports the loss.
  one_.receiver.AwaitLostLinks(2, lost + 2);
  one_.Stop();
}

// The system gives up at the first probe after the timeout.
TEST_F(ConnectionTest, AnIdleLinkGetsSeveralProbes) {
  RawServer other;
  TestServer server(1, 0, {.handshake = 10 * kDeadline});
  server.Start(MapOf({server.port(), other.port()}));
  RawPeer peer = other.Accept();
  ASSERT_TRUE(peer.Read().has_value());
  int probes = 0;
  for (int descriptor = 0; descriptor < 256; ++descriptor) {
    const auto option = [descriptor](int name) {
      int value = 0;
      socklen_t size = sizeof value;
      getsockopt(descriptor, IPPROTO_TCP, name, &value, &size);
      return value;
    };
    if (option(TCP_USER_TIMEOUT) == 0) continue;
    probes = (option(TCP_USER_TIMEOUT) / 1000 - option(TCP_KEEPIDLE)) /
             option(TCP_KEEPINTVL);
  }
  EXPECT_EQ(probes, 4);
}

}  // namespace
}  // namespace lissom::links::connection_test
