// Handshakes, heartbeats and maps together. Membership and HeartbeatTable have
// tests of their own.
#include "src/distributed/cluster/controller/cluster_view.h"

#include <memory>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/src/distributed/cluster/map/created_map.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom::cluster::cluster_view_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

constexpr absl::Duration kNow = absl::Seconds(100);
constexpr absl::Duration kHandshakeTime = absl::Seconds(5);

// Three servers of a cluster that exists. They have just started, with
// directories that have no heartbeats.
class ClusterViewTest : public testing::Test {
 protected:
  ClusterViewTest() {
    Options options;
    options.create_if_missing = true;
    options.file_system = std::make_shared<MemoryFileSystem>();
    options.info_log = std::make_shared<NullLogger>();
    db_ = DB::Open(options, "/db").value();
    for (std::unique_ptr<ClusterView>& server : servers_) {
      server = Start(
          {.directory = static_cast<uint64_t>(&server - servers_) + 1,
           .map = std::make_shared<const Map>(CreatedMap(/*servers=*/3))});
    }
  }

  std::unique_ptr<ClusterView> Start(const Membership::Options& options) {
    auto server = std::make_unique<ClusterView>(options, [this] { ++news_; });
    EXPECT_OK(server->LoadHeartbeats(*db_, kNow));
    return server;
  }
  // What server 1 says to a handshake of another one.
  absl::Status Handshake(ServerNumber from) {
    return servers_[0]->Handshake(servers_[from - 1]->OwnHello(), kNow);
  }
  bool MayBegin(absl::Duration now) {
    return servers_[0]->MayBegin(now, kHandshakeTime);
  }

  std::unique_ptr<DB> db_;
  int news_ = 0;
  std::unique_ptr<ClusterView> servers_[3];
};

TEST_F(ClusterViewTest, BeginsWhenAllOthersHaveHandshakeed) {
  EXPECT_FALSE(MayBegin(kNow));
  const absl::Status too_early = Handshake(2);
  EXPECT_TRUE(absl::IsUnavailable(too_early)) << too_early;
  EXPECT_FALSE(MayBegin(kNow));
  EXPECT_TRUE(absl::IsUnavailable(Handshake(3)));
  EXPECT_EQ(news_, 2);
  EXPECT_TRUE(MayBegin(kNow));
  servers_[0]->Begin(kNow);
  EXPECT_TRUE(servers_[0]->ready());
  EXPECT_OK(Handshake(2));
}

TEST_F(ClusterViewTest, DoesNotWaitLongForSilentServers) {
  EXPECT_FALSE(MayBegin(kNow));
  EXPECT_FALSE(MayBegin(kNow + kHandshakeTime - absl::Milliseconds(1)));
  EXPECT_TRUE(MayBegin(kNow + kHandshakeTime));
}

TEST_F(ClusterViewTest, StopsWhenItsDirectoryIsAnOldCopy) {
  Random random(1);
  ClusterView& second = *servers_[1];
  second.Begin(kNow);
  servers_[0]->Begin(kNow);
  servers_[0]->SetLinked(2, true, kNow);
  const HeartbeatTable::Heartbeat heartbeat =
      servers_[0]->NextHeartbeat(random);
  second.TakeHeartbeats(1, heartbeat.heartbeats, kNow);

  // Its directory does not have that heartbeat.
  servers_[0] = Start({.directory = 1, .map = servers_[0]->map()});
  news_ = 0;
  const absl::Status status = Handshake(2);
  EXPECT_TRUE(absl::IsDataLoss(status)) << status;
  EXPECT_EQ(servers_[0]->failure(), status);
  EXPECT_GT(news_, 0);
  EXPECT_FALSE(MayBegin(kNow + absl::Hours(1)));
  EXPECT_TRUE(absl::IsDataLoss(servers_[0]->NotReadyError()));
}

TEST_F(ClusterViewTest, AServerThatJoinsWaitsForNoHandshake) {
  servers_[0] = Start({.directory = 4, .joining = {.address = "s4"}});
  EXPECT_THAT(std::string(servers_[0]->NotReadyError().message()),
              HasSubstr("this server is joining a cluster"));
  EXPECT_FALSE(MayBegin(kNow));
  servers_[0]->Adopt(std::make_shared<const Map>(CreatedMap(/*servers=*/4)),
                     kNow);
  EXPECT_EQ(servers_[0]->self(), 4u);
  EXPECT_TRUE(MayBegin(kNow));
}

TEST_F(ClusterViewTest, AServerIsReplacedOnlyIfItIsDown) {
  ClusterView& server = *servers_[0];
  EXPECT_TRUE(absl::IsUnavailable(server.CheckChange(Replacing(2), kNow)));
  server.Begin(kNow);
  EXPECT_TRUE(
      absl::IsFailedPrecondition(server.CheckChange(Replacing(2), kNow)));
  const absl::Duration later = kNow + 2 * HeartbeatTable::kSilence;
  EXPECT_THAT(server.Down(later), ElementsAre(2, 3));
  EXPECT_OK(server.CheckChange(Replacing(2), later));
  EXPECT_TRUE(absl::IsFailedPrecondition(
      server.CheckChange(Replacing(server.self()), later)));
}

}  // namespace
}  // namespace lissom::cluster::cluster_view_test
