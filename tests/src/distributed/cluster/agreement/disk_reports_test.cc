#include "src/distributed/cluster/agreement/disk_reports.h"

#include <cstdint>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/src/distributed/cluster/map/created_map.h"
#include "tests/support/expect_ok.h"

namespace lissom::cluster::disk_reports_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;

ServerReport Use(uint8_t disk, uint8_t data) {
  return {.is_known = true, .disk_percent = disk, .data_percent = data};
}

TEST(DiskReports, NameOnlyAServerThatRefusesAllWrites) {
  const Map map = CreatedMap(3);
  std::vector<ServerReport> reports = {{.is_disk_full = true}, {}};
  EXPECT_EQ(DescribeRefusedWrites(map, reports), "");
  reports[1].refuses_writes = true;
  EXPECT_THAT(DescribeRefusedWrites(map, reports),
              HasSubstr("server 2 rejects writes"));
  reports[1].is_disk_full = true;
  EXPECT_THAT(DescribeRefusedWrites(map, reports),
              HasSubstr("server 2 is full"));
}

TEST(DiskReports, ADiskIsNearlyFullIfCompactionsLackSpace) {
  const DiskShortage disks = FindDiskShortage(
      {Use(94, 94), Use(95, 95), Use(99, 1), {.is_disk_full = true}});
  EXPECT_THAT(disks.nearly_full, ElementsAre(2, 4));
  EXPECT_THAT(disks.full, ElementsAre(4));
}

TEST(DiskReports, LeavesAndWeightsNeedSpaceButReplacementsDoNot) {
  const Map map = CreatedMap(4);
  const std::vector<ServerReport> tight(4, Use(90, 90));
  EXPECT_THAT(CheckSpaceFor(Leaving(4), map, tight).ToString(),
              HasSubstr("would be 120 % full"));
  EXPECT_TRUE(
      absl::IsFailedPrecondition(CheckSpaceFor(Weighing(4, 0), map, tight)));
  EXPECT_OK(CheckSpaceFor(Replacing(4), map, tight));
  EXPECT_OK(CheckSpaceFor(Leaving(4), map, std::vector(4, Use(60, 60))));
  EXPECT_OK(CheckSpaceFor(Leaving(4), map, {}));
}

}  // namespace
}  // namespace lissom::cluster::disk_reports_test
