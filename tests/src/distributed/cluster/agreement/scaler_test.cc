#include "src/distributed/cluster/agreement/scaler.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/map/map_bytes.h"
#include "src/distributed/cluster/map/plan.h"
#include "tests/src/distributed/cluster/map/created_map.h"

namespace lissom::cluster::scaler_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::StartsWith;

// Three servers with data, and the spares 4 and 5. The servers with data share
// the work equally, and replicas move at once.
class ScalerTest : public testing::Test {
 protected:
  ScalerTest() {
    for (const ServerNumber spare : {4u, 5u}) {
      MapChange join = Joining(map_);
      join.joining.weight = 0;
      map_ = *Apply(map_, join);
      map_ =
          *Apply(map_, {.kind = MapChange::Kind::kMakeSpare, .server = spare});
    }
  }

  std::vector<ServerReport> MakeReports() const {
    const auto sharing =
        std::count_if(map_.servers.begin(), map_.servers.end(),
                      [](const Server& each) { return each.KeepsData(); });
    std::vector<ServerReport> reports(map_.servers.size(), {.is_known = true});
    if (sharing == 0) return reports;
    for (const Server& server : map_.servers) {
      if (!server.KeepsData()) continue;
      ServerReport& report = reports[server.number - 1];
      report.load_percent =
          static_cast<uint8_t>(std::min<int64_t>(work_ / sharing, 100));
      report.hottest_percent = hottest_;
      report.disk_percent = report.data_percent =
          static_cast<uint8_t>(data_ / sharing);
    }
    return reports;
  }

  void Move() {
    const auto is_down = [this](ServerNumber n) { return Contains(down_, n); };
    const Reports reports = {.is_down = is_down,
                             .is_silent = is_down,
                             .is_caught_up = [](auto, auto) { return true; },
                             .is_empty = [](auto) { return true; }};
    while (std::optional<Map> next = NextMap(map_, reports)) map_ = *next;
  }

  // Returns the decisions of so many minutes.
  std::vector<std::string> Run(int minutes) {
    std::vector<std::string> decisions;
    for (int i = 0; i < minutes; ++i) {
      now_ += absl::Minutes(1);
      const auto decision = scaler_.Decide({map_, MakeReports(), down_}, now_);
      if (!decision.has_value()) continue;
      decisions.push_back(decision->text);
      map_ = *Apply(map_, decision->change);
      scaler_.Decide({map_, MakeReports(), down_}, now_);
      if (moves_) Move();
    }
    return decisions;
  }

  Map map_ = CreatedMap(3);
  Scaler scaler_{{.replace_after = absl::Minutes(30)}};
  absl::Duration now_;
  int work_ = 0;  // The sum over all servers, in percent of one. So is data_.
  int data_ = 0;
  uint8_t hottest_ = 0;
  std::vector<ServerNumber> down_;
  bool moves_ = true;
};

TEST_F(ScalerTest, ASpareComesAndGoesWithTheLoad) {
  work_ = 240;
  EXPECT_THAT(Run(10), IsEmpty());
  EXPECT_EQ(scaler_.servers_wanted(), 3u);
  EXPECT_THAT(Run(200), ElementsAre("spare server 4 is activated: the load has "
                                    "been above 70 % for 10m, and is 80 %"));
  EXPECT_EQ(scaler_.servers_wanted(), 4u);
  EXPECT_EQ(DecodeMap(EncodeMap(map_)).value(), map_);
  work_ = 160;  // 40 % of four servers, but 53 % of three.
  EXPECT_THAT(Run(200), IsEmpty());
  work_ = 120;
  EXPECT_THAT(Run(60), IsEmpty());
  EXPECT_THAT(Run(200), ElementsAre(StartsWith("spare server 4 is released")));
  EXPECT_EQ(scaler_.servers_wanted(), 3u);
}

TEST_F(ScalerTest, IgnoresShortPeaksAndAHotPartition) {
  for (int i = 0; i < 10; ++i) {
    work_ = i % 2 == 0 ? 300 : 30;
    EXPECT_THAT(Run(9), IsEmpty());
  }
  work_ = 300;
  hottest_ = 50;
  EXPECT_THAT(Run(100), IsEmpty());
}

TEST_F(ScalerTest, MakesOneChangeAtATimeAndAsksForMoreMachines) {
  work_ = 1000;
  moves_ = false;
  EXPECT_THAT(Run(100), ElementsAre(StartsWith("spare server 4 is activated")));
  Move();
  moves_ = true;
  EXPECT_THAT(Run(100), ElementsAre(StartsWith("spare server 5 is activated")));
  EXPECT_EQ(scaler_.servers_wanted(), 6u);
}

TEST_F(ScalerTest, KeepsASpareThatTheDisksNeed) {
  data_ = 240;
  EXPECT_THAT(Run(1),
              ElementsAre(HasSubstr("the disk of server 1 is 80 % full")));
  data_ = 220;
  EXPECT_THAT(Run(200), IsEmpty());
  data_ = 180;
  EXPECT_THAT(Run(200), ElementsAre(StartsWith("spare server 4 is released")));
}

TEST_F(ScalerTest, ASpareNearbyReplacesAServerThatStaysDown) {
  map_.servers[1].data_center = map_.servers[4].data_center = "north";
  down_ = {2};
  EXPECT_THAT(Run(29), IsEmpty());
  down_ = {};
  EXPECT_THAT(Run(1), IsEmpty());
  down_ = {2};
  EXPECT_THAT(Run(30), IsEmpty());
  EXPECT_THAT(
      Run(200),
      ElementsAre(
          "spare server 5 replaces server 2: it has been down for 30m"));
  EXPECT_FALSE(map_.servers[4].IsSpare());
  EXPECT_EQ(CountOpenMoves(map_), 0u);
}

TEST_F(ScalerTest, ASpareWithDataReplacesAServerOnlyIfTheDisksHaveSpace) {
  map_ = *Apply(map_, Weighing(5, 0));
  data_ = 290;
  EXPECT_THAT(Run(1), ElementsAre(StartsWith("spare server 4 is activated")));
  down_ = {2};
  EXPECT_THAT(Run(100), IsEmpty());
  EXPECT_EQ(scaler_.servers_wanted(), 6u);  // With the router.
  data_ = 240;
  EXPECT_THAT(Run(1), ElementsAre(HasSubstr("4 replaces server 2")));
}

TEST_F(ScalerTest, ReplacesNoServerWithoutAMajority) {
  down_ = {2, 3};
  EXPECT_THAT(Run(100), IsEmpty());
  down_ = {2};  // After a cut, the servers are heard again one by one.
  EXPECT_THAT(Run(30), IsEmpty());
  EXPECT_THAT(Run(200), ElementsAre(HasSubstr("replaces server 2")));
}

TEST_F(ScalerTest, TimeInWhichItDidNotLookDoesNotCount) {
  down_ = {2};
  EXPECT_THAT(Run(1), IsEmpty());
  now_ += absl::Hours(1);
  EXPECT_THAT(Run(30), IsEmpty());
  EXPECT_THAT(Run(1), ElementsAre(HasSubstr("replaces server 2")));
}

TEST_F(ScalerTest, NeverUsesARouter) {
  for (const ServerNumber spare : {4u, 5u})
    map_ = *Apply(map_, Weighing(spare, 0));
  work_ = 300;
  down_ = {2, 5};
  EXPECT_THAT(Run(100), IsEmpty());
}

TEST_F(ScalerTest, ADecisionHoldsForOneMap) {
  data_ = 240;
  const MapChange change =
      scaler_.Decide({map_, MakeReports(), down_}, now_).value().change;
  const Map changed = *Apply(map_, change);
  EXPECT_EQ(*Apply(changed, change), changed);
  const Map other =
      *Apply(map_, {.kind = MapChange::Kind::kTakeIn, .server = 5});
  EXPECT_TRUE(absl::IsFailedPrecondition(Apply(other, change).status()));
}

}  // namespace
}  // namespace lissom::cluster::scaler_test
