// Alarms, how STATUS TEXT shows them, and the disk use that they are about.
#include "src/distributed/member/alarms.h"

#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/member/disk_use.h"
#include "src/distributed/member/status/status_text.h"
#include "tests/src/distributed/cluster/map/created_map.h"

namespace lissom::alarms_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::Not;

class AlarmsTest : public testing::Test {
 protected:
  AlarmsTest() { status_.reports.assign(3, {.is_known = true}); }
  std::vector<std::string> Names() const {
    std::vector<std::string> names;
    for (const Alarm& alarm : FindAlarms(status_)) {
      EXPECT_FALSE(alarm.text.empty() || alarm.advice.empty());
      names.push_back(absl::StrCat(alarm.name, " ", alarm.server));
    }
    return names;
  }

  const std::shared_ptr<cluster::Map> map_ =
      std::make_shared<cluster::Map>(cluster::CreatedMap(3));
  ClusterStatus status_ = {.map = map_, .self = 1};
};

TEST_F(AlarmsTest, EachFaultOfAServerHasOne) {
  EXPECT_THAT(Names(), ElementsAre());
  status_.not_connected = {2};
  status_.reports[0].disk_percent = 95;
  status_.reports[1].damaged_records = 1;
  status_.reports[1].unreadable_slots = 1;
  status_.reports[2].refuses_writes = true;
  status_.servers_wanted = 4;
  status_.sweep_blockers = {3};
  EXPECT_THAT(Names(),
              ElementsAre("no_link 2", "writes_refused 3", "unreadable_data 2",
                          "damaged_records 2", "disk_nearly_full 1",
                          "no_spare 0", "no_sweeps 3"));
  status_.reports[2].is_disk_full = true;
  EXPECT_THAT(DescribeUnhealthy(status_),
              HasSubstr("disk of server 3 is full"));
}

TEST_F(AlarmsTest, WithoutAMajorityTheAdviceIsToRestore) {
  *map_ = cluster::WithPartitions(*map_, "1 2 0");
  status_.down = {2, 3};
  EXPECT_THAT(Names(),
              ElementsAre("no_majority 0", "no_voter_majority 0",
                          "server_down 2", "server_down 3", "lost_replicas 0"));
  status_.down = {2};
  const std::string text = DescribeUnhealthy(status_);
  EXPECT_THAT(text, HasSubstr("64 partitions (0, 1, 2, 3, 4, 5, 6, 7, ...)"));
  EXPECT_THAT(text, HasSubstr("lissomd --restore"));
  EXPECT_THAT(text, Not(HasSubstr("REPLACE")));
}

TEST_F(AlarmsTest, AServerIsUnhealthyUntilItReportsThatItHasCaughtUp) {
  EXPECT_EQ(DescribeUnhealthy(status_), "");
  status_.reports[2].partitions_to_repair = 5;
  EXPECT_THAT(DescribeUnhealthy(status_), HasSubstr("writes in 5 partitions"));
  status_.reports[2] = {};
  EXPECT_THAT(DescribeUnhealthy(status_), HasSubstr("3 has not reported"));
}

TEST_F(AlarmsTest, TheTextHasATableAndTheAlarms) {
  map_->servers[0].rack = "a\r\nb";
  status_.down = {3};
  status_.reports[2] = {};
  status_.alarms = FindAlarms(status_);
  EXPECT_THAT(
      ToLines(status_),
      ElementsAre(
          HasSubstr("server 1 is ready"), HasSubstr("level 5, 64 partitions"),
          "server  address  place  weight  partitions  load  disk  state",
          "1       s1       /a??b  1       64          0%    0%    up, voter",
          "2       s2       -      1       64          0%    0%    up, voter",
          "3       s3       -      1       64          -     -     down, voter",
          "ALARM server_down: server 3 is down",
          "  to do: start it, or use LISSOM REPLACE 3"));
}

TEST(DiskUse, IsThatOfTheFileSystemOrOfAFullerLimit) {
  DiskBytes bytes = {.data = 10, .limit = 0, .used = 50, .free = 50};
  EXPECT_EQ(DiskUseOf(bytes).disk_percent, 50);
  EXPECT_EQ(DiskUseOf(bytes).data_percent, 10);
  bytes.limit = 12;
  EXPECT_EQ(DiskUseOf(bytes).disk_percent, 83);
  EXPECT_EQ(DiskUseOf({.data = 10}).disk_percent, 0);
}

TEST(DiskUse, IsThatOfTheLimitWhileTheFileSystemHasSpaceForIt) {
  DiskBytes bytes = {.data = 10, .limit = 50, .used = 960, .free = 40};
  EXPECT_EQ(DiskUseOf(bytes).disk_percent, 20);
  EXPECT_EQ(DiskUseOf(bytes).data_percent, 20);
  bytes.limit = 51;
  EXPECT_EQ(DiskUseOf(bytes).disk_percent, 96);
  EXPECT_EQ(DiskUseOf(bytes).data_percent, 1);
}

TEST_F(AlarmsTest, ASlowDiskThatOtherProgramsFillNeedsSpace) {
  status_.sick[2].slowness = cluster::Slowness::kDisk;
  status_.reports[1].data_percent = 10;
  status_.reports[1].disk_percent = 10;
  EXPECT_THAT(DescribeUnhealthy(status_), HasSubstr("replace"));
  status_.reports[1].disk_percent = 99;
  EXPECT_THAT(DescribeUnhealthy(status_), HasSubstr("free some"));
}

}  // namespace
}  // namespace lissom::alarms_test
