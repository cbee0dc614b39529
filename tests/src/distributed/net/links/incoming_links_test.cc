// What a server does with whoever connects to it.
#include "src/distributed/net/links/incoming_links.h"

#include <memory>
#include <optional>
#include <variant>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/wire/frames.h"
#include "tests/src/distributed/net/links/test_server.h"
#include "tests/support/test_env.h"
#include "util/coding.h"

namespace lissom::links::incoming_links_test {
namespace {

using ::testing::HasSubstr;
using Events = RecordingReceiver::Events;

// Server 1 of a cluster of one: it connects to nobody.
struct SingleServer : TestServer {
  explicit SingleServer(const LinkLimits& limits = {})
      : TestServer(1, 0, limits) {
    Start(MapOf({port()}));
  }
};

std::string Messages(std::vector<cluster::Message> messages) {
  std::span<cluster::Message> rest(messages);
  return cluster::EncodeMessages(&rest);
}

std::string HeaderOf(uint32_t length) {
  std::string header;
  AppendFixed32(&header, length);
  AppendFixed32(&header, 0);
  return header;
}

// Handshakes as `server`, and has the answer.
std::unique_ptr<RawPeer> HandshakeDone(const TestServer& server,
                                       cluster::ServerNumber as) {
  auto peer = std::make_unique<RawPeer>(server.port());
  peer->Send(cluster::EncodeHello(HelloOf(as)));
  EXPECT_EQ(peer->Read(), cluster::Frame(HelloOf(server.self)));
  return peer;
}

TEST(IncomingLinks, AnswerAHandshakeAndTakeMessages) {
  SingleServer server;
  const auto peer = HandshakeDone(server, 2);
  // One byte at a time at first, then several frames at once.
  const std::string bytes = Messages({Numbered(1), Numbered(2)});
  for (const char byte : bytes) peer->Send({&byte, 1});
  peer->Send(Messages({Numbered(3)}) + Messages({Numbered(4, 1 << 20)}) +
             Messages({Numbered(5)}));
  server.receiver.AwaitMessage(5);
  const Events events = server.receiver.events();
  ASSERT_EQ(events.messages.size(), 5u);
  for (const auto& message : events.messages) {
    EXPECT_EQ(message.from, 2u);
    EXPECT_EQ(message.link, 1u);
  }
}

TEST(IncomingLinks, TellAServerWhyItIsRefused) {
  SingleServer server;
  RawPeer peer(server.port());
  peer.Send(cluster::EncodeHello(HelloOf(2, kOtherMap)));
  EXPECT_EQ(
      peer.Read(),
      cluster::Frame(cluster::Refusal{
          absl::FailedPreconditionError("it is of another cluster"), kMap}));
  EXPECT_EQ(peer.Read(), std::nullopt);
  server.Stop();
  EXPECT_EQ(CountLines(*server.log, "it is of another cluster"), 1);
}

// The receiver of this test welcomes it, which a real one does not.
TEST(IncomingLinks, RefuseAServerWithoutANumber) {
  SingleServer server;
  for (int i = 1; i <= 2; ++i) {
    RawPeer peer(server.port());
    peer.Send(cluster::EncodeHello(HelloOf(0)));
    const std::optional<cluster::Frame> answer = peer.Read();
    ASSERT_TRUE(answer.has_value());
    EXPECT_EQ(std::get<cluster::Refusal>(*answer).map, kMap);
    EXPECT_EQ(peer.Read(), std::nullopt);
    EXPECT_EQ(server.receiver.events().HandshakesOf(0), i);
  }
}

TEST(IncomingLinks, CloseOnWhatIsNoHandshake) {
  SingleServer server;
  Random random(TestSeed());
  std::string noise(1000, '\0');
  for (char& byte : noise) byte = static_cast<char>(random.Next());
  // So that the length in it is too large.
  noise[3] = '\x7f';
  std::string damaged = cluster::EncodeHello(HelloOf(2));
  damaged.back() = static_cast<char>(damaged.back() ^ 1);
  const std::vector<std::string> cases = {
      noise,
      damaged,
      Messages({Numbered(1)}),
      "GET / HTTP/1.1\r\n\r\n",
      cluster::EncodeRefusal(absl::InternalError("no")),
      HeaderOf(cluster::kMaxHandshakeBytes + 1)};
  for (const std::string& bytes : cases) {
    RawPeer peer(server.port());
    peer.Send(bytes);
    EXPECT_EQ(peer.Read(), std::nullopt);
  }
  HandshakeDone(server, 2);
  EXPECT_TRUE(server.receiver.events().messages.empty());
  EXPECT_EQ(server.receiver.events().refusals, 0);
}

TEST(IncomingLinks, CloseOnWhatIsNoMessage) {
  SingleServer server;
  std::string damaged = Messages({Numbered(2)});
  damaged.back() = static_cast<char>(damaged.back() ^ 1);
  const std::vector<std::string> cases = {
      damaged, cluster::EncodeHello(HelloOf(2)),
      cluster::EncodeRefusal(absl::InternalError("no")),
      HeaderOf(cluster::kMaxFrameBytes + 1)};
  for (const std::string& bytes : cases) {
    const auto peer = HandshakeDone(server, 2);
    peer->Send(Messages({Numbered(1)}) + bytes + Messages({Numbered(3)}));
    EXPECT_EQ(peer->Read(), std::nullopt);
  }
  const Events events = server.receiver.events();
  EXPECT_EQ(events.messages.size(), cases.size());
  EXPECT_EQ(events.LastNumber(), 1u);
}

TEST(IncomingLinks, DropAMessageThatWasCut) {
  SingleServer server;
  const std::string cut = Messages({Numbered(2, 1000)});
  for (const size_t size : {size_t{1}, size_t{8}, cut.size() - 1}) {
    const auto peer = HandshakeDone(server, 2);
    peer->Send(Messages({Numbered(1)}) + cut.substr(0, size));
  }
  const auto last = HandshakeDone(server, 2);
  last->Send(Messages({Numbered(3)}));
  server.receiver.AwaitMessage(3);
  for (const auto& message : server.receiver.events().messages) {
    EXPECT_NE(message.number, 2u);
  }
}

TEST(IncomingLinks, CloseTheEarlierLinkOfAServer) {
  SingleServer server;
  const auto first = HandshakeDone(server, 2);
  first->Send(Messages({Numbered(1)}));
  server.receiver.AwaitMessage(1);
  const auto other = HandshakeDone(server, 3);
  const auto second = HandshakeDone(server, 2);
  EXPECT_EQ(first->Read(), std::nullopt);
  first->Send(Messages({Numbered(2)}));
  second->Send(Messages({Numbered(3)}));
  server.receiver.AwaitMessage(3);
  other->Send(Messages({Numbered(4)}));
  server.receiver.AwaitMessage(4);
  std::vector<uint64_t> links;
  for (const auto& message : server.receiver.events().messages) {
    links.push_back(message.link);
  }
  EXPECT_THAT(links, ::testing::ElementsAre(1, 3, 2));
}

// Whoever only claims to be server 2 does not harm the link of server 2.
TEST(IncomingLinks, ARefusedServerDoesNotCloseTheEarlierLink) {
  SingleServer server;
  const auto good = HandshakeDone(server, 2);
  RawPeer bad(server.port());
  bad.Send(cluster::EncodeHello(HelloOf(2, kOtherMap)));
  EXPECT_TRUE(bad.Read().has_value());
  EXPECT_EQ(bad.Read(), std::nullopt);
  good->Send(Messages({Numbered(1)}));
  server.receiver.AwaitMessage(1);
}

TEST(IncomingLinks, DropWhatComesWhileTheLinkIsCut) {
  SingleServer server;
  const auto peer = HandshakeDone(server, 2);
  peer->Send(Messages({Numbered(1)}));
  server.receiver.AwaitMessage(1);
  server.transport.SetFault(2, {.drop = true});
  // A second handshake closes the link, so that its end is seen.
  peer->Send(Messages({Numbered(2)}) + cluster::EncodeHello(HelloOf(2)));
  EXPECT_EQ(peer->Read(), std::nullopt);
  RawPeer next(server.port());
  next.Send(cluster::EncodeHello(HelloOf(2)));
  EXPECT_EQ(next.Read(), std::nullopt);
  const Events events = server.receiver.events();
  EXPECT_EQ(events.LastNumber(), 1u);
  EXPECT_EQ(events.HandshakesOf(2), 1);
}

TEST(IncomingLinks, CloseOnSilence) {
  SingleServer server({.handshake = absl::Milliseconds(20)});
  RawPeer silent(server.port());
  RawPeer slow(server.port());
  slow.Send(cluster::EncodeHello(HelloOf(2)).substr(0, 10));
  EXPECT_EQ(silent.Read(), std::nullopt);
  EXPECT_EQ(slow.Read(), std::nullopt);
}

TEST(IncomingLinks, HaveALimitForStrangers) {
  SingleServer server({.handshake = kDeadline * 2, .strangers = 3});
  const auto known = HandshakeDone(server, 2);
  std::vector<std::unique_ptr<RawPeer>> strangers(5);
  for (std::unique_ptr<RawPeer>& stranger : strangers) {
    stranger = std::make_unique<RawPeer>(server.port());
  }
  EXPECT_EQ(strangers[0]->Read(), std::nullopt);
  EXPECT_EQ(strangers[1]->Read(), std::nullopt);
  strangers[2]->Send(cluster::EncodeHello(HelloOf(3)));
  EXPECT_TRUE(strangers[2]->Read().has_value());
  known->Send(Messages({Numbered(1)}));
  server.receiver.AwaitMessage(1);
}

}  // namespace
}  // namespace lissom::links::incoming_links_test
