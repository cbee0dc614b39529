// What a server does with the one that it connects to.
#include "src/distributed/net/links/outgoing_link.h"

#include <algorithm>
#include <optional>
#include <variant>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/wire/frames.h"
#include "tests/src/distributed/net/links/test_server.h"

namespace lissom::links::outgoing_link_test {
namespace {

using Events = RecordingReceiver::Events;

// Server 1, and the test is server 2.
struct Connector : TestServer {
  explicit Connector(const LinkLimits& limits = {}) : TestServer(1, 0, limits) {
    Start(MapOf({port(), other.port()}));
  }

  // The next connection, with server 1's handshake read.
  RawPeer Accept() {
    RawPeer peer = other.Accept();
    EXPECT_EQ(peer.Read(), cluster::Frame(HelloOf(1)));
    return peer;
  }
  // Handshakes back, and waits for the first message, which has number 0.
  void Link(RawPeer& peer) {
    peer.Send(cluster::EncodeHello(HelloOf(2)));
    do {
      transport.Send(2, {Numbered(0)});
    } while (!peer.Readable(absl::Milliseconds(10)));
  }

  RawServer other;
};

std::vector<uint64_t> NumbersOf(const cluster::Frame& frame) {
  std::vector<uint64_t> numbers;
  for (const auto& message : std::get<std::vector<cluster::Message>>(frame)) {
    numbers.push_back(message.call.number);
  }
  return numbers;
}

TEST(OutgoingLink, SendsMessagesAfterBothHaveHandshakeed) {
  Connector server;
  RawPeer peer = server.Accept();
  EXPECT_FALSE(server.transport.Send(2, {Numbered(1)}));  // Too early.
  server.Link(peer);
  EXPECT_FALSE(server.transport.Send(3, {Numbered(2)}));  // There is none.
  server.transport.Send(2, {Numbered(3), Numbered(4)});
  std::vector<uint64_t> numbers;
  while (numbers.empty() || numbers.back() != 4) {
    const std::optional<cluster::Frame> frame = peer.Read();
    ASSERT_TRUE(frame.has_value());
    for (const uint64_t number : NumbersOf(*frame)) {
      if (number != 0) numbers.push_back(number);
    }
  }
  EXPECT_EQ(numbers, (std::vector<uint64_t>{3, 4}));
}

TEST(OutgoingLink, TellsWhetherItIsOpen) {
  Connector server;
  const auto is_open = [](const Events& events) {
    return events.links.contains(2);
  };
  for (int i = 0; i < 3; ++i) {
    RawPeer peer = server.Accept();
    EXPECT_FALSE(is_open(server.receiver.events()));
    peer.Send(cluster::EncodeHello(HelloOf(2)));
    server.receiver.Await(is_open);
    EXPECT_TRUE(server.transport.Send(2, {Numbered(1)}));
    peer.Close();
    server.receiver.AwaitLostLinks(2, i + 1);
  }
}

TEST(OutgoingLink, TriesAgainAfterAnything) {
  Connector server({.handshake = absl::Milliseconds(200)});
  const std::vector<std::string> answers = {
      "",  // Silence.
      "HTTP/1.1 400 Bad Request\r\n\r\n",
      cluster::EncodeRefusal(absl::InternalError("no")),
      cluster::EncodeHello(HelloOf(2, kOtherMap)),
      cluster::EncodeHello(HelloOf(3)),
      cluster::EncodeHello(HelloOf(2)) + cluster::EncodeHello(HelloOf(2)),
  };
  int lost = 0;
  for (const std::string& answer : answers) {
    RawPeer peer = server.Accept();
    peer.Send(answer);
    server.receiver.AwaitLostLinks(2, ++lost);
  }
  RawPeer closes_at_once = server.Accept();
  closes_at_once.Close();
  server.receiver.AwaitLostLinks(2, ++lost);
  server.Accept();
}

// No further connection fits, so the system ignores the packets of server 1, as
// if the network were cut.
TEST(OutgoingLink, ReplacesAnAttemptWithoutAnswerWhenTheOtherServerHandshakes) {
  RawServer other(/*backlog=*/0);
  const RawPeer waits(other.port());
  TestServer server(1, 0, {.handshake = 10 * kDeadline});
  server.Start(MapOf({server.port(), other.port()}));
  RawPeer peer(server.port());
  peer.Send(cluster::EncodeHello(HelloOf(2)));
  server.receiver.AwaitLostLinks(2, 1);
}

// Its waits have become long. The fifth one would be 400 ms at least.
struct PatientConnector : Connector {
  PatientConnector() {
    for (int i = 0; i < 4; ++i) Refuse(Accept());
  }
  static void Refuse(RawPeer peer) {
    peer.Send(cluster::EncodeRefusal(absl::UnavailableError("not yet")));
    EXPECT_EQ(peer.Read(), std::nullopt);
  }
  void ExpectNextSoon() {
    const absl::Duration begin = Clock::System()->Monotonic();
    Accept();
    EXPECT_LT(Clock::System()->Monotonic() - begin, absl::Milliseconds(300));
  }
};

// The handshakes cross each other: the other server has refused this one just
// before it began to work.
TEST(OutgoingLink, IsNotPatientWithAServerThatHasHandshakeed) {
  PatientConnector server;
  RawPeer attempt = server.Accept();
  RawPeer peer(server.port());
  peer.Send(cluster::EncodeHello(HelloOf(2)));
  EXPECT_EQ(peer.Read(), cluster::Frame(HelloOf(1)));
  PatientConnector::Refuse(std::move(attempt));
  server.ExpectNextSoon();
}

TEST(OutgoingLink, HurriesOnDemand) {
  PatientConnector server;
  PatientConnector::Refuse(server.Accept());
  server.transport.Hurry();
  server.ExpectNextSoon();
}

TEST(OutgoingLink, TellsTheOtherServerWhyItIsRefused) {
  Connector server;
  RawPeer stranger = server.Accept();
  stranger.Send(cluster::EncodeHello(HelloOf(2, kOtherMap)));
  EXPECT_EQ(
      stranger.Read(),
      cluster::Frame(cluster::Refusal{
          absl::FailedPreconditionError("it is of another cluster"), kMap}));
  EXPECT_EQ(stranger.Read(), std::nullopt);

  RawPeer wrong = server.Accept();
  wrong.Send(cluster::EncodeHello(HelloOf(3)));
  const std::optional<cluster::Frame> refusal = wrong.Read();
  ASSERT_TRUE(refusal.has_value());
  EXPECT_THAT(std::get<cluster::Refusal>(*refusal).status.message(),
              ::testing::HasSubstr("server 3 is at the address of server 2"));
}

// A server that joins has no number yet, and does not know that of the server
// that it asks, which is the test.
struct Joiner : TestServer {
  Joiner() : TestServer(0) {
    Start({});
    transport.SetServers({{.number = 0, .address = AddressOf(other.port())}});
  }

  RawServer other;
};

TEST(OutgoingLink, AsksAServerWithoutANumberAgainAndAgain) {
  Joiner server;
  for (int i = 0; i < 3; ++i) {
    RawPeer peer = server.other.Accept();
    EXPECT_EQ(peer.Read(), cluster::Frame(HelloOf(0)));
    const cluster::Refusal refusal = {absl::UnavailableError("not yet"),
                                      absl::StrCat("map ", i)};
    peer.Send(cluster::EncodeRefusal(refusal.status, refusal.map));
    server.receiver.Await([&](const Events& events) {
      const auto it = events.refused_by.find(0);
      return it != events.refused_by.end() && it->second == refusal;
    });
  }
  for (int i = 1; i <= 2; ++i) {
    RawPeer peer = server.other.Accept();
    EXPECT_TRUE(peer.Read().has_value());
    peer.Send(cluster::EncodeHello(HelloOf(7)));
    EXPECT_EQ(peer.Read(), std::nullopt);
    EXPECT_EQ(server.receiver.events().HandshakesOf(7), i);
  }
  EXPECT_FALSE(server.transport.Send(0, {Numbered(1)}));
  const Events events = server.receiver.events();
  EXPECT_TRUE(events.links.empty());
  EXPECT_TRUE(events.lost_links.empty());
}

TEST(OutgoingLink, SaysWhatIsWrongWithTheAddressToJoin) {
  Joiner server;
  // The last one joins, too, and so has no map.
  for (const std::string& answer :
       {std::string("HTTP/1.1 400 Bad Request\r\n\r\n"), std::string(),
        cluster::EncodeRefusal(absl::UnavailableError("not yet"))}) {
    RawPeer peer = server.other.Accept();
    EXPECT_TRUE(peer.Read().has_value());
    peer.Send(answer);
    if (answer.empty()) continue;
    EXPECT_EQ(peer.Read(), std::nullopt);
  }
  // It stays open: a link that breaks here would be another line.
  const RawPeer last = server.other.Accept();
  const std::string address = AddressOf(server.other.port());
  const std::string hint =
      ". Is this its port for other servers? With lissomd, that is the port "
      "for "
      "clients + 10000";
  EXPECT_EQ(
      CountLines(*server.log, "no link to the server at " + address +
                                  ": no lissom server listens there" + hint),
      1);
  EXPECT_EQ(CountLines(*server.log, hint), 2);
  EXPECT_EQ(CountLines(*server.log, address + ": it is joining a cluster, too"),
            1);
}

TEST(OutgoingLink, DoesNotWaitLongToJoin) {
  Joiner server;
  absl::Duration last;
  absl::Duration shortest = absl::InfiniteDuration();
  for (int i = 0; i < 8; ++i) {
    server.other.Accept();
    const absl::Duration now = Clock::System()->Monotonic();
    // The fifth wait for a member is 400 ms at least.
    if (i >= 5) shortest = std::min(shortest, now - last);
    last = now;
  }
  EXPECT_LT(shortest, absl::Milliseconds(300));
}

// The other server reads nothing until there is no room.
TEST(OutgoingLink, DropsWholeMessagesWhenTooMuchWaits) {
  Connector server({.waiting_bytes = size_t{4} << 20});
  RawPeer peer = server.Accept();
  server.Link(peer);
  constexpr uint64_t kMax = 100;
  uint64_t dropped = 1;
  std::vector<uint64_t> sent;
  while (server.transport.Send(2, {Numbered(dropped, size_t{1} << 20)})) {
    sent.push_back(dropped++);
    ASSERT_LT(dropped, kMax);
  }
  EXPECT_GE(sent.size(), 3u);
  std::vector<uint64_t> received;
  while (received.empty() || received.back() != kMax) {
    // Something that comes through when there is room again.
    server.transport.Send(2, {Numbered(kMax)});
    const std::optional<cluster::Frame> frame = peer.Read();
    ASSERT_TRUE(frame.has_value());
    for (const uint64_t number : NumbersOf(*frame)) {
      const bool repeated = !received.empty() && received.back() == number;
      if (number != 0 && !repeated) received.push_back(number);
    }
  }
  sent.push_back(kMax);
  EXPECT_EQ(received, sent);
}

}  // namespace
}  // namespace lissom::links::outgoing_link_test
