// The alarms about slow servers and wrong clocks.
#include <memory>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/member/alarms.h"

namespace lissom::sick_alarms_test {
namespace {

using cluster::Slowness;
using ::testing::ElementsAre;
using ::testing::HasSubstr;

class SickAlarmsTest : public testing::Test {
 protected:
  std::vector<std::string> Lines() const {
    std::vector<std::string> lines;
    for (const Alarm& alarm : FindAlarms(status_)) {
      lines.push_back(alarm.name + ": " + alarm.text);
    }
    return lines;
  }

  ClusterStatus status_ = {
      .map = std::make_shared<const cluster::Map>(*cluster::FixedMap(
          {.addresses = {"s1", "s2", "s3"}, .partitions = 64})),
      .self = 1};
};

TEST_F(SickAlarmsTest, NameTheServerAndTheCause) {
  status_.sick = {{1, {.clock_error_ms = -90'500}},
                  {2, {.slowness = Slowness::kLinks, .lacks_time = true}}};
  EXPECT_THAT(Lines(),
              ElementsAre("slow_server: the links of server 2 are too slow",
                          "wrong_clock: the clock of server 1 is 1m30s behind",
                          HasSubstr("server 2 finds no majority of clocks")));
  EXPECT_THAT(DescribeUnhealthy(status_), HasSubstr("--dc "));
}

TEST_F(SickAlarmsTest, OnlyADiskThatHangsCostsTheMajority) {
  status_.down = {3};
  status_.sick[2].slowness = Slowness::kDisk;
  EXPECT_THAT(Lines(),
              ElementsAre(HasSubstr("server_down"), HasSubstr("slow_server")));
  status_.sick[2].slowness = Slowness::kDiskHangs;
  EXPECT_THAT(Lines().front(), HasSubstr("no_majority"));
}

}  // namespace
}  // namespace lissom::sick_alarms_test
