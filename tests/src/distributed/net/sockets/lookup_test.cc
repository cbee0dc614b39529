// Links to servers that have names. The tests play the name server.
#include "src/distributed/net/sockets/lookup.h"

#include <atomic>
#include <chrono>
#include <future>
#include <memory>
#include <string>

#include "gtest/gtest.h"
#include "tests/src/distributed/net/links/test_server.h"

namespace lissom::net::lookup_test {
namespace {

using links::AddressOf;
using links::MapOf;
using links::TestServer;

TEST(Lookup, ANameIsResolvedAtEachAttempt) {
  const auto port = std::make_shared<std::atomic<uint16_t>>(0);
  TestServer one(1, 0, {}, [port](const std::string&) -> Resolved {
    if (*port == 0) return absl::NotFoundError("no such name");
    return Resolve(AddressOf(*port));
  });
  cluster::Map map = MapOf({one.port(), 0});
  map.servers[1].address = "two:1";
  one.Start(map);
  one.receiver.AwaitLostLinks(2, 3);
  EXPECT_EQ(AwaitLines(*one.log, "server 2 at two:1: no such name"), 1);
  uint64_t number = 0;
  for (int start = 0; start < 2; ++start) {
    TestServer two(2);
    two.Start(map);
    *port = two.port();
    number = one.SendUntilReceived(two, number + 1);
  }
}

TEST(Lookup, ASlowNameHoldsUpNeitherOtherLinksNorTheEnd) {
  std::promise<void> answer;
  const auto asked = std::make_shared<std::promise<void>>();
  const std::future<void> first_question = asked->get_future();
  const auto questions = std::make_shared<std::atomic<int>>(0);
  {
    TestServer three(3);
    TestServer one(1, 0, {},
                   [asked, questions, late = answer.get_future().share(),
                    other = AddressOf(three.port())](const std::string& name) {
                     if (name == "slow:1") {
                       if (++*questions == 1) asked->set_value();
                       late.wait();
                     }
                     return Resolve(other);
                   });
    cluster::Map map = MapOf({one.port(), 0, 0});
    map.servers[1].address = "slow:1";
    map.servers[2].address = "fast:1";
    three.Start(MapOf({one.port()}));
    one.Start(map);
    ASSERT_EQ(first_question.wait_for(std::chrono::minutes(1)),
              std::future_status::ready);
    one.SendUntilReceived(three, 1);
    for (int attempt = 1; attempt <= 2; ++attempt) {
      one.transport.Reconnect();
      one.receiver.AwaitLostLinks(2, attempt);
      one.transport.Hurry();
    }
    EXPECT_EQ(*questions, 1);
  }
  answer.set_value();
}

}  // namespace
}  // namespace lissom::net::lookup_test
