#include "src/distributed/member/link_watch.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/controller/membership.h"
#include "tests/src/distributed/net/links/recording_receiver.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"

namespace lissom::link_watch_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

class LinkWatchTest : public testing::Test {
 protected:
  absl::Status Handshake(cluster::ServerNumber server) {
    return watch_.Handshake(links::HelloOf(server)).status();
  }

  links::RecordingReceiver node_{1};
  ManualClock clock_;
  std::vector<cluster::ServerNumber> Missing() {
    return watch_.Missing(&map_, /*self=*/1);
  }

  cluster::Map map_ = *cluster::FixedMap({.addresses = {"a", "b", "c"}});
  LinkWatch watch_{node_, clock_};
};

TEST_F(LinkWatchTest, KnowsWhichServersAreLinked) {
  EXPECT_THAT(Missing(), ElementsAre(2, 3));
  watch_.GainLink(3);
  EXPECT_THAT(Missing(), ElementsAre(2));
  // The link from a server says nothing about the one to it.
  EXPECT_OK(Handshake(2));
  EXPECT_THAT(Missing(), ElementsAre(2));
  watch_.GainLink(2);
  EXPECT_THAT(Missing(), IsEmpty());
  watch_.LoseLink(2);
  EXPECT_THAT(Missing(), ElementsAre(2));
}

// While the cluster is created, servers greet each other once a second.
TEST_F(LinkWatchTest, AServerThatWaitsForTheClusterIsNotMissing) {
  node_.Refuse(absl::UnavailableError("not yet"));
  EXPECT_TRUE(absl::IsUnavailable(Handshake(2)));
  watch_.LoseLink(2);
  watch_.LoseLink(3);
  EXPECT_THAT(Missing(), ElementsAre(3));
  clock_.Advance(cluster::Membership::kPresent + absl::Seconds(1));
  EXPECT_THAT(Missing(), ElementsAre(2, 3));

  // Once it was linked, a lost link shows at once.
  EXPECT_TRUE(absl::IsUnavailable(Handshake(2)));
  node_.Refuse(absl::OkStatus());
  EXPECT_OK(Handshake(2));
  watch_.GainLink(2);
  watch_.LoseLink(2);
  EXPECT_THAT(Missing(), ElementsAre(2, 3));
}

TEST_F(LinkWatchTest, ARefusedServerIsMissing) {
  node_.Refuse(absl::FailedPreconditionError("another directory"));
  EXPECT_TRUE(absl::IsFailedPrecondition(Handshake(2)));
  EXPECT_TRUE(absl::IsFailedPrecondition(Handshake(99)));
  EXPECT_THAT(Missing(), ElementsAre(2, 3));
}

TEST_F(LinkWatchTest, TheMapSaysWhoIsAServer) {
  EXPECT_THAT(watch_.Missing(nullptr, 0), IsEmpty());
  watch_.GainLink(3);
  map_.servers.push_back({.number = 4, .address = "d"});
  EXPECT_THAT(Missing(), ElementsAre(2, 4));
  map_.servers[1].state = cluster::Server::State::kGone;
  EXPECT_THAT(Missing(), ElementsAre(4));
}

TEST_F(LinkWatchTest, TellsTheNodeEverything) {
  EXPECT_EQ(watch_.OwnHello(), node_.OwnHello());
  const absl::StatusOr<uint64_t> link = watch_.Handshake(links::HelloOf(2));
  ASSERT_OK(link);
  watch_.TakeRefusal(3, absl::FailedPreconditionError("why"), "their map");
  watch_.Receive(2, *link, {links::Numbered(7)});
  watch_.LoseLink(2);
  watch_.GainLink(2);
  links::RecordingReceiver::Events events = node_.events();
  EXPECT_EQ(
      events.refused_by[3],
      (cluster::Refusal{absl::FailedPreconditionError("why"), "their map"}));
  EXPECT_EQ(events.HandshakesOf(2), 1);
  EXPECT_EQ(events.LastNumber(), 7u);
  EXPECT_EQ(events.messages.back().link, *link);
  EXPECT_EQ(events.LostLinksTo(2), 1);
  EXPECT_THAT(events.links, ElementsAre(2));
}

}  // namespace
}  // namespace lissom::link_watch_test
