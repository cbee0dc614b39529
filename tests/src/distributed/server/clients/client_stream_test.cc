// Clients with TLS, and the end of a connection when the port is drained.
#include "src/distributed/server/clients/client_stream.h"

#include <future>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "src/distributed/net/tls/tls_session.h"
#include "src/distributed/server/clients/client_port.h"
#include "tests/src/distributed/net/links/recording_receiver.h"
#include "tests/src/distributed/net/tls/test_certificates.h"
#include "tests/src/distributed/server/fake_cluster.h"
#include "tests/src/distributed/server/test_client.h"
#include "tests/support/allocated_bytes.h"

namespace lissom::server::client_stream_test {
namespace {

class TlsClient {
 public:
  TlsClient(const net::TlsContext& context, uint16_t port)
      : socket_(OwnAddress(), port),
        session_(net::TlsSession::Begin(context,
                                        net::TlsRole::kConnectsToServer, &wire_)
                     .value()) {
    while (!session_->open() && Exchange()) {
    }
  }

  // `last`: the end of the session follows in the same packet.
  void Send(const std::string& bytes, bool last = false) {
    ASSERT_EQ(session_->Send(bytes), absl::OkStatus());
    if (last) session_->End();
    Flush();
  }
  // Returns less if the server ends the connection before.
  std::string Read(size_t size) {
    while (plain_.size() < size && Exchange()) {
    }
    std::string bytes;
    bytes.swap(plain_);
    return bytes;
  }
  bool ended() const { return session_->ended(); }

 private:
  void Flush() {
    socket_.Send(std::exchange(wire_, {})), wire_.shrink_to_fit();
  }
  // Sends what waits, and reads one record.
  bool Exchange() {
    Flush();
    std::string record = socket_.Read(5);
    if (record.size() < 5) return false;
    record += socket_.Read(size_t{static_cast<uint8_t>(record[3])} << 8 |
                           static_cast<uint8_t>(record[4]));
    return session_->Receive(record, &plain_).ok();
  }

  TestClient socket_;
  std::string wire_;
  std::string plain_;
  const std::unique_ptr<net::TlsSession> session_;
};

class ClientStreamTest : public testing::Test {
 protected:
  ClientStreamTest() {
    options_.log = log_;
    options_.tls = tls_;
    options_.tls_timeout = absl::Minutes(5);
    options_.keys = &cluster_;
  }

  uint16_t Open() {
    port_ = ClientPort::Bind(OwnAddress(), 0).value();
    EXPECT_EQ(port_->Serve(options_), absl::OkStatus());
    return port_->port();
  }

  net::TestCertificates files_;
  const std::shared_ptr<net::TlsContext> tls_ = files_.Load();
  const std::shared_ptr<links::RecordingLogger> log_ =
      std::make_shared<links::RecordingLogger>();
  FakeCluster cluster_;
  ClientPortOptions options_;
  std::unique_ptr<ClientPort> port_;
};

TEST_F(ClientStreamTest, CarriesLargeValuesWithTlsAndKeepsNone) {
  TlsClient client(*tls_, Open());
  constexpr size_t kValueBytes = size_t{8} << 20;
  const std::string bulk = absl::StrCat("$", kValueBytes, "\r\n",
                                        std::string(kValueBytes, 'v'), "\r\n");
  const size_t before = AllocatedBytes();
  client.Send("*2\r\n$4\r\nECHO\r\n" + bulk);
  EXPECT_TRUE(client.Read(bulk.size()) == bulk);
  client.Send("ping\r\n");
  EXPECT_EQ(client.Read(7), "+PONG\r\n");
  EXPECT_LT(AllocatedBytes(), before + kValueBytes / 2);
}

TEST_F(ClientStreamTest, AnswersAClientThatHasEndedItsSession) {
  TlsClient client(*tls_, Open());
  cluster_.Hold();
  client.Send("incr a\r\n", /*last=*/true);
  ASSERT_TRUE(cluster_.AwaitWaiting(1));
  cluster_.AnswerWaiting();
  EXPECT_EQ(client.Read(100), ":1\r\n");
  EXPECT_TRUE(client.ended());
}

TEST_F(ClientStreamTest, TellsAPlainClientThatTlsIsRequired) {
  const uint16_t port = Open();
  for (int i = 0; i < 3; ++i) {
    TestClient client(OwnAddress(), port);
    client.Send("set a 1\r\n");
    EXPECT_EQ(client.ReadToTheEnd(),
              "-ERR plain text on a port that requires TLS\r\n");
  }
  log_->Await("requires TLS");
  TlsClient client(*tls_, port);
  client.Send("get a\r\n");
  EXPECT_EQ(client.Read(5), "$-1\r\n");
  EXPECT_EQ(log_->lines().size(), 1U);
}

TEST_F(ClientStreamTest, ServesBothKindsIfThatIsAllowed) {
  options_.allow_plain = true;
  const uint16_t port = Open();
  EXPECT_EQ(TestClient(OwnAddress(), port).Ask("incr a"), ":1\r\n");
  TlsClient client(*tls_, port);
  client.Send("incr a\r\n");
  EXPECT_EQ(client.Read(4), ":2\r\n");
}

TEST_F(ClientStreamTest, EndsAHandshakeThatNeverEnds) {
  options_.tls_timeout = absl::Milliseconds(20);
  for (const bool allow_plain : {false, true}) {
    options_.allow_plain = allow_plain;
    TestClient client(OwnAddress(), Open());
    if (allow_plain)
      client.Send(std::string("\x16\x03\x01\x01\x00\x01\x00", 7));
    EXPECT_EQ(client.ReadToTheEnd(), "");
    port_->Stop();
    ASSERT_EQ(log_->lines().size(), allow_plain ? 2U : 1U);
    EXPECT_TRUE(log_->lines().back().ends_with("TLS handshake within 20ms"));
  }
}

TEST_F(ClientStreamTest, DrainAnswersWhatWasBegunAndNothingElse) {
  options_.tls = nullptr;
  const uint16_t port = Open();
  TestClient idle(OwnAddress(), port);
  EXPECT_EQ(idle.Ask("ping"), "+PONG\r\n");
  cluster_.Hold();
  TestClient busy(OwnAddress(), port);
  busy.Send("incr a\r\n");
  ASSERT_TRUE(cluster_.AwaitWaiting(1));
  auto drained = std::async(std::launch::async,
                            [this] { port_->Drain(absl::Minutes(10)); });
  EXPECT_EQ(idle.ReadToTheEnd(), "");
  EXPECT_EQ(ConnectTo(OwnAddress(), port), -1);
  busy.Send("ping\r\n");
  EXPECT_EQ(drained.wait_for(std::chrono::milliseconds(20)),
            std::future_status::timeout);
  cluster_.AnswerWaiting();
  drained.get();
  port_->Stop();
  EXPECT_EQ(busy.ReadToTheEnd(), ":1\r\n");
}

TEST_F(ClientStreamTest, DrainEndsAtItsLimit) {
  TlsClient client(*tls_, Open());
  cluster_.Hold();
  client.Send("incr a\r\n");
  ASSERT_TRUE(cluster_.AwaitWaiting(1));
  port_->Drain(absl::Milliseconds(10));
  port_->Stop();
  port_->Drain(absl::InfiniteDuration());
  EXPECT_EQ(client.Read(4), "");
  cluster_.AnswerWaiting();
}

}  // namespace
}  // namespace lissom::server::client_stream_test
