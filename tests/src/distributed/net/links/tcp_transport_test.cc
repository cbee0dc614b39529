// Servers that are linked by TcpTransport alone. What it does with a peer that
// behaves badly is in incoming_links_test.cc and outgoing_link_test.cc.
#include "src/distributed/net/links/tcp_transport.h"

#include <atomic>
#include <optional>
#include <thread>
#include <utility>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/src/distributed/net/links/test_server.h"
#include "tests/support/allocation_counter.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom::links::tcp_transport_test {
namespace {

using ::testing::HasSubstr;
using Events = RecordingReceiver::Events;

// Two servers that know each other.
struct Pair {
  Pair() {
    one.Start(map);
    two.Start(map);
  }

  TestServer one{1};
  TestServer two{2};
  const cluster::Map map = MapOf({one.port(), two.port()});
};

void ExpectGrowing(const std::vector<RecordingReceiver::Received>& messages) {
  for (size_t i = 1; i < messages.size(); ++i) {
    ASSERT_LT(messages[i - 1].number, messages[i].number) << "message " << i;
    ASSERT_LE(messages[i - 1].link, messages[i].link) << "message " << i;
  }
}

TEST(TcpTransport, CarriesMessagesInBothDirections) {
  Pair pair;
  pair.one.SendUntilReceived(pair.two, 1);
  pair.two.SendUntilReceived(pair.one, 1);
  EXPECT_EQ(pair.one.receiver.events().messages.back().from, 2u);
  EXPECT_EQ(pair.two.receiver.events().messages.back().from, 1u);
}

TEST(TcpTransport, KeepsTheOrderOfManyMessages) {
  Pair pair;
  const uint64_t first = pair.one.SendUntilReceived(pair.two, 1) + 1;
  const uint64_t last = first + Scaled(20'000);
  for (uint64_t number = first; number <= last; ++number) {
    // Now and then one that fills several packets.
    const size_t bytes = number % 500 == 0 ? size_t{2} << 20 : number % 100;
    pair.one.transport.Send(2, {Numbered(number, bytes)});
    // The queue must not overflow.
    if (number % 5000 == 0) pair.two.receiver.AwaitMessage(number);
  }
  pair.two.receiver.AwaitMessage(last);
  const Events events = pair.two.receiver.events();
  ExpectGrowing(events.messages);
  EXPECT_GE(events.messages.size(), last - first + 1) << "some were lost";
}

TEST(TcpTransport, LinksAnewWhenTheOtherServerHasRestarted) {
  Pair pair;
  uint64_t number = pair.one.SendUntilReceived(pair.two, 1);
  const uint16_t port = pair.two.port();
  const int lost = pair.one.receiver.events().LostLinksTo(2);
  pair.two.Stop();
  pair.one.receiver.AwaitLostLinks(2, lost + 1);

  // Nobody hears this, now or later.
  pair.one.transport.Send(2, {Numbered(++number)});
  const uint64_t unheard = number;
  pair.one.receiver.AwaitLostLinks(2, lost + 3);

  TestServer restarted(2, port);
  restarted.Start(pair.map);
  pair.one.SendUntilReceived(restarted, number + 1);
  restarted.SendUntilReceived(pair.one, 1);
  EXPECT_GT(restarted.receiver.events().messages.front().number, unheard);
}

TEST(TcpTransport, HandshakesAnewOnDemand) {
  Pair pair;
  uint64_t number = pair.one.SendUntilReceived(pair.two, 1);
  number = pair.two.SendUntilReceived(pair.one, number + 1);
  const Events before = pair.one.receiver.events();
  pair.one.transport.Reconnect();
  pair.one.receiver.Await([&](const Events& events) {
    // Once for each direction.
    return events.HandshakesOf(2) >= before.HandshakesOf(2) + 2;
  });
  EXPECT_GT(pair.one.receiver.events().LostLinksTo(2), before.LostLinksTo(2));
  pair.two.SendUntilReceived(pair.one, number + 1);
  EXPECT_GT(pair.one.receiver.events().messages.back().link,
            before.messages.back().link);
}

// --- Other servers while it runs ---------------------------------------------

TEST(TcpTransport, LinksANewServerAndKeepsTheOtherLinks) {
  Pair pair;
  uint64_t number = pair.one.SendUntilReceived(pair.two, 1);
  pair.two.SendUntilReceived(pair.one, 1);
  const Events before = pair.one.receiver.events();
  TestServer three(3);
  const cluster::Map map =
      MapOf({pair.one.port(), pair.two.port(), three.port()});
  three.Start(map);
  pair.one.SetServers(map);
  pair.one.SendUntilReceived(three, 1);
  three.SendUntilReceived(pair.one, 1'000'000);

  pair.one.transport.Send(2, {Numbered(++number)});
  pair.two.receiver.AwaitMessage(number);
  const Events after = pair.one.receiver.events();
  EXPECT_EQ(after.HandshakesOf(2), before.HandshakesOf(2));
  EXPECT_EQ(after.LostLinksTo(2), before.LostLinksTo(2));
}

TEST(TcpTransport, EndsTheLinksOfAServerThatIsGone) {
  Pair pair;
  pair.one.SendUntilReceived(pair.two, 1);
  pair.two.SendUntilReceived(pair.one, 1);
  const int lost = pair.one.receiver.events().LostLinksTo(2);
  const int lost_by_two = pair.two.receiver.events().LostLinksTo(1);
  pair.two.receiver.Refuse(absl::UnavailableError("gone"));
  // Nobody listens there.
  const cluster::Server silent = {.number = 3,
                                  .address = AddressOf(TestServer(3).port())};
  pair.one.transport.SetServers({silent});
  pair.two.receiver.AwaitLostLinks(1, lost_by_two + 1);
  // By now a further attempt to reach server 2 would have been refused.
  pair.one.receiver.AwaitLostLinks(3, 4);
  EXPECT_FALSE(pair.one.transport.Send(2, {Numbered(1)}));
  const Events events = pair.one.receiver.events();
  EXPECT_EQ(events.LostLinksTo(2), lost + 1);
  EXPECT_FALSE(events.refused_by.contains(2));
}

TEST(TcpTransport, LinksAServerAnewThatHasAnotherAddress) {
  Pair pair;
  const uint64_t number = pair.one.SendUntilReceived(pair.two, 1);
  pair.two.Stop();
  TestServer moved(2);
  const cluster::Map map = MapOf({pair.one.port(), moved.port()});
  moved.Start(map);
  pair.one.SetServers(map);
  pair.one.SendUntilReceived(moved, number + 1);
  moved.SendUntilReceived(pair.one, 1);
}

// The link that tells of itself is the one that is to end.
TEST(TcpTransport, TakesOtherServersFromTheReceiver) {
  TestServer one(1);
  TestServer two(2);
  TestServer three(3);
  const cluster::Map map = MapOf({one.port(), two.port(), three.port()});
  one.receiver.on_link = [&one, map](cluster::ServerNumber server, bool open) {
    if (server == 2 && open) one.transport.SetServers({map.servers[2]});
  };
  two.Start(map);
  three.Start(map);
  one.Start(MapOf({one.port(), two.port()}));
  one.receiver.AwaitLostLinks(2, 1);
  one.SendUntilReceived(three, 1);
  EXPECT_FALSE(one.receiver.events().links.contains(2));
}

// Waits until the link to `server` is open, and returns how many links to it
// were lost before. A Reconnect after this is followed by at least one more
// loss. That is not so if the link is already lost: then Reconnect has nothing
// to break.
int LostBeforeOpenLink(RecordingReceiver& receiver,
                       cluster::ServerNumber server) {
  int lost = 0;
  receiver.Await([&](const Events& events) {
    lost = events.LostLinksTo(server);
    return events.links.contains(server);
  });
  return lost;
}

// In the thread of server 1 one allocation fails between two links to server 2:
// the first one after the earlier link has opened, then the second, and so on.
TEST(TcpTransport, LinksAgainWhateverAllocationFails) {
  // These outlive the thread of server 1, which may open one more link.
  std::atomic<long> next{0};
  std::atomic<bool> failed{true};
  TestServer one(1);
  TestServer two(2);
  one.receiver.on_link = [&](cluster::ServerNumber, bool open) {
    if (open) failed = std::exchange(t_allocations_left, next++) < 0;
  };
  const cluster::Map map = MapOf({one.port(), two.port()});
  one.Start(map);
  two.Start(map);
  while (failed) {
    // A failed allocation can also end a link right after it has opened.
    const int lost = LostBeforeOpenLink(one.receiver, 2);
    const int lost_by_two = LostBeforeOpenLink(two.receiver, 1);
    one.transport.Reconnect();
    ASSERT_TRUE(one.receiver.AwaitLostLinks(2, lost + 1)) << next;
    ASSERT_TRUE(two.receiver.AwaitLostLinks(1, lost_by_two + 1)) << next;
    ASSERT_TRUE(one.receiver.AwaitLink(2)) << next;
    ASSERT_TRUE(two.receiver.AwaitLink(1)) << next;
  }
  RecordProperty("allocations", static_cast<int>(next));
}

// --- Refusals and faults -----------------------------------------------------

// A server that does not know the cluster yet says so until it does.
TEST(TcpTransport, TriesAgainAfterARefusal) {
  TestServer one(1);
  TestServer two(2);
  const cluster::Map map = MapOf({one.port(), two.port()});
  two.receiver.Refuse(absl::UnavailableError("not yet"));
  one.Start(map);
  two.Start(map);
  two.receiver.Await([](const Events& events) { return events.refusals >= 3; });
  two.receiver.Refuse(absl::OkStatus());
  one.SendUntilReceived(two, 1);
  EXPECT_EQ(CountLines(*one.log, "not yet"), 0);
  EXPECT_EQ(CountLines(*two.log, "not yet"), 0);
}

TEST(TcpTransport, LogsARefusalOnce) {
  TestServer one(1);
  TestServer two(2);
  const cluster::Map map = MapOf({one.port(), two.port()});
  two.receiver.Refuse(absl::FailedPreconditionError("another\ndirectory"));
  one.Start(map);
  two.Start(map);
  one.receiver.AwaitLostLinks(2, 4);
  one.Stop();
  two.Stop();
  const cluster::Refusal refusal = {
      absl::FailedPreconditionError("another\ndirectory"), kMap};
  EXPECT_EQ(one.receiver.events().refused_by[2], refusal);
  EXPECT_EQ(CountLines(*one.log, "no link to server 2"), 1);
  // The text came from outside.
  EXPECT_EQ(CountLines(*one.log, "another\\x0adirectory"), 2);
  EXPECT_GE(CountLines(*two.log, "another\\x0adirectory"), 1);
}

TEST(TcpTransport, DropsWhatIsSentWhileTheLinkIsCut) {
  Pair pair;
  uint64_t number = pair.one.SendUntilReceived(pair.two, 1);
  pair.one.transport.SetFault(2, {.drop = true});
  const uint64_t first_cut = ++number;
  for (; number < first_cut + 100; ++number) {
    pair.one.transport.Send(2, {Numbered(number)});
  }
  const uint64_t last_cut = number - 1;
  EXPECT_EQ(pair.two.receiver.events().HandshakesOf(1), 2)
      << "the link was to stay open";
  pair.one.transport.SetFault(2, {});
  // Both servers learn that messages may be lost.
  EXPECT_TRUE(pair.one.receiver.AwaitLostLinks(2, 1));
  EXPECT_TRUE(pair.two.receiver.AwaitLostLinks(1, 1));
  pair.one.SendUntilReceived(pair.two, number);
  const Events events = pair.two.receiver.events();
  for (const auto& message : events.messages) {
    EXPECT_TRUE(message.number < first_cut || message.number > last_cut);
  }
}

TEST(TcpTransport, OpensNoLinkWhileItIsCut) {
  TestServer one(1);
  TestServer two(2);
  const cluster::Map map = MapOf({one.port(), two.port()});
  one.transport.SetFault(2, {.drop = true});
  one.Start(map);
  two.Start(map);
  one.receiver.AwaitLostLinks(2, 2);
  two.receiver.AwaitLostLinks(1, 2);
  EXPECT_TRUE(one.receiver.events().handshakes.empty());
  EXPECT_TRUE(two.receiver.events().handshakes.empty());
  one.transport.SetFault(2, {});
  one.SendUntilReceived(two, 1);
  two.SendUntilReceived(one, 1);
}

TEST(TcpTransport, DelaysMessages) {
  Pair pair;
  uint64_t number = pair.one.SendUntilReceived(pair.two, 1);
  number = pair.two.SendUntilReceived(pair.one, number + 1);
  constexpr absl::Duration kDelay = absl::Milliseconds(50);
  pair.one.transport.SetFault(2, {.delay = kDelay});
  // The first of these may have been faster than the fault.
  pair.one.SendUntilReceived(pair.two, ++number);
  pair.two.SendUntilReceived(pair.one, number);
  number += 10'000;
  for (const auto& [from, to] :
       {std::pair(&pair.one, &pair.two), std::pair(&pair.two, &pair.one)}) {
    const absl::Duration begin = Clock::System()->Monotonic();
    from->transport.Send(to->self, {Numbered(number)});
    from->transport.Send(to->self, {Numbered(number + 1)});
    to->receiver.AwaitMessage(number + 1);
    EXPECT_GE(Clock::System()->Monotonic() - begin, kDelay);
    ExpectGrowing(to->receiver.events().messages);
  }
}

// Links break all the time while several threads send. What arrives is in
// order, and nothing of an earlier link comes after the next one's.
TEST(TcpTransport, KeepsTheOrderWhileLinksBreak) {
  Pair pair;
  std::atomic<bool> done{false};
  std::thread breaker([&] {
    Random random(TestSeed());
    while (!done) {
      TestServer& server = random.OneIn(2) ? pair.one : pair.two;
      if (random.OneIn(2)) {
        server.transport.Reconnect();
      } else {
        server.transport.SetServers({});
        server.SetServers(pair.map);
      }
      // Until something has come through again.
      const uint64_t last = pair.two.receiver.events().LastNumber();
      pair.two.receiver.AwaitFor(absl::Seconds(1), [&](const Events& events) {
        return done || events.LastNumber() > last;
      });
    }
  });
  std::thread back([&] {
    for (uint64_t number = 1; !done; ++number) {
      pair.two.transport.Send(1, {Numbered(number, number % 1000)});
      if (number % 100 == 0) std::this_thread::yield();
    }
  });
  uint64_t number = 0;
  for (uint64_t round = 0; round < Scaled(20, 5); ++round) {
    for (int i = 0; i < 1000; ++i) {
      ++number;
      pair.one.transport.Send(2, {Numbered(number, number % 1000)});
    }
    const uint64_t sent = number;
    do {
      pair.one.transport.Send(2, {Numbered(++number)});
    } while (!pair.two.receiver.AwaitFor(
        absl::Milliseconds(1),
        [&](const Events& events) { return events.LastNumber() > sent; }));
  }
  done = true;
  breaker.join();
  back.join();
  ExpectGrowing(pair.one.receiver.events().messages);
  ExpectGrowing(pair.two.receiver.events().messages);
}

// RecordingReceiver fails if it is called later.
TEST(TcpTransport, CallsNobodyAfterStop) {
  TestServer two(2);
  std::atomic<bool> done{false};
  const uint16_t port = TestServer(1).port();
  const cluster::Map map = MapOf({port, two.port()});
  two.Start(map);
  std::thread sender([&] {
    for (uint64_t number = 1; !done; ++number) {
      two.transport.Send(1, {Numbered(number)});
      if (number % 100 == 0) std::this_thread::yield();
    }
  });
  for (uint64_t round = 0; round < Scaled(20, 5); ++round) {
    TestServer one(1, port);
    one.Start(map);
    std::thread own_sender([&] {
      for (int i = 0; i < 1000; ++i) one.transport.Send(2, {Numbered(1)});
    });
    one.receiver.AwaitMessage(1);
    one.Stop();
    own_sender.join();
    one.transport.Send(2, {Numbered(1)});
    one.transport.Reconnect();
  }
  done = true;
  sender.join();
}

TEST(TcpTransport, CanBeStoppedAtAnyTime) {
  const std::shared_ptr<Logger> log = std::make_shared<RecordingLogger>();
  RecordingReceiver receiver(1);
  {
    TcpTransport never_used({.log = log});
    EXPECT_EQ(never_used.port(), 0);
    never_used.Send(2, {Numbered(1)});
    never_used.SetServers({{.number = 2, .address = "nowhere"}});
    never_used.Reconnect();
    never_used.Stop();
    never_used.Stop();
    never_used.SetServers({});
  }
  TestServer at_once(1);
  at_once.Start(MapOf({at_once.port(), 1}));
}

TEST(TcpTransport, SaysWhyItCannotListen) {
  const std::shared_ptr<Logger> log = std::make_shared<RecordingLogger>();
  TestServer first(1);
  TcpTransport second({.log = log});
  const absl::Status taken = second.Listen(AddressOf(first.port()));
  EXPECT_TRUE(absl::IsFailedPrecondition(taken)) << taken;
  EXPECT_THAT(taken.message(), HasSubstr(AddressOf(first.port())));
  for (const char* const bad :
       {"", "7000", ":7000", "127.0.0.1:", "127.0.0.1:x", "127.0.0.1:70000"}) {
    const absl::Status status = second.Listen(bad);
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << bad << ": " << status;
  }
}

TEST(TcpTransport, LooksUpNames) {
  const std::shared_ptr<RecordingLogger> log =
      std::make_shared<RecordingLogger>();
  TestServer two(2);
  RecordingReceiver receiver(1);
  TcpTransport one({.log = log});
  ASSERT_OK(one.Listen("localhost:0"));
  cluster::Map map = MapOf({one.port(), two.port()});
  map.servers[0].address = absl::StrCat("localhost:", one.port());
  ASSERT_OK(one.Start(receiver));
  one.SetServers({map.servers[1]});
  two.Start(map);
  receiver.Await(
      [](const Events& events) { return events.HandshakesOf(2) >= 2; });
  one.Stop();
}

}  // namespace
}  // namespace lissom::links::tcp_transport_test
