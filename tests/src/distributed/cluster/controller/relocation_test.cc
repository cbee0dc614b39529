#include "src/distributed/cluster/controller/relocation.h"

#include <optional>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/src/distributed/cluster/map/created_map.h"
#include "tests/support/expect_ok.h"

namespace lissom::cluster::relocation_test {
namespace {

using ::testing::HasSubstr;

Map MapWithRack() {
  Map map = CreatedMap(3);
  map.servers[0].rack = "r1";
  return map;
}

TEST(Relocation, ChangesOnlyWhatTheServerNames) {
  const Map map = MapWithRack();
  EXPECT_FALSE(FindRelocation(map, 1, {.address = "s1"}).has_value());
  const Location wanted = {.address = "new", .data_center = "north"};
  const absl::StatusOr<Map> next =
      Apply(map, FindRelocation(map, 1, wanted).value());
  ASSERT_OK(next);
  EXPECT_EQ(next->servers[0].address, "new");
  EXPECT_EQ(next->servers[0].rack, "r1");
  EXPECT_EQ(next->servers[0].data_center, "north");
  EXPECT_FALSE(FindRelocation(*next, 1, wanted).has_value());
}

TEST(Relocation, ADashClearsARackOrADataCentre) {
  Map map = MapWithRack();
  map.servers[0].data_center = "north";
  const Location wanted = {.rack = "-", .data_center = "-"};
  map = Apply(map, FindRelocation(map, 1, wanted).value()).value();
  EXPECT_EQ(map.servers[0].rack + map.servers[0].data_center, "");
  EXPECT_FALSE(FindRelocation(map, 1, wanted).has_value());
}

TEST(Relocation, TwoServersCanSwapTheirAddresses) {
  const Map map = MapWithRack();
  const absl::StatusOr<Map> next =
      Apply(map, FindRelocation(map, 1, {.address = "s2"}).value());
  ASSERT_OK(next);
  EXPECT_EQ(next->servers[0].address, "s2");
  EXPECT_EQ(next->servers[1].address, "s1");
}

}  // namespace
}  // namespace lissom::cluster::relocation_test
