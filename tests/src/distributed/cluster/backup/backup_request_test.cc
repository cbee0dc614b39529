#include "src/distributed/cluster/backup/backup_request.h"

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/map/check_step.h"
#include "src/distributed/cluster/map/map_bytes.h"
#include "src/distributed/cluster/map/voters.h"
#include "tests/src/distributed/cluster/map/created_map.h"

namespace lissom::cluster::backup_request_test {
namespace {

bool IsEnough(const std::string& partition,
              const std::vector<ServerNumber>& absent) {
  return CheckMayLeaveOut(WithPartitions(CreatedMap(5, 5), partition), absent,
                          /*majority=*/true, Rule::kNone)
      .ok();
}

bool IsCompleteWithout(const Map& map, ServerNumber server) {
  return CheckMayLeaveOut(map, {server}, /*majority=*/false, Rule::kNone).ok();
}

Map WithRouter() {
  const Map map = CreatedMap(3);
  MapChange join = Joining(map);
  join.joining.weight = 0;
  return *Apply(map, join);
}

TEST(BackupRequest, CountsReplicasAsWritesDo) {
  EXPECT_TRUE(IsEnough("1 2 3", {3, 4}));
  EXPECT_FALSE(IsEnough("1 2 3", {2, 3}));
  EXPECT_TRUE(IsEnough("1 2>4 3", {3}));
  EXPECT_FALSE(IsEnough("1 2>4 3", {2, 3}));
  EXPECT_FALSE(IsEnough("1 2>4 3", {4, 3}));
  EXPECT_FALSE(IsEnough("1 0>4 3", {3}));
  EXPECT_FALSE(IsEnough("1 2 +3", {1}));
}

TEST(BackupRequest, NeedsARouterOnlyIfItMayHaveHadData) {
  const Map map = *DecodeMap(EncodeMap(WithRouter()));
  EXPECT_TRUE(IsCompleteWithout(map, 4));
  EXPECT_FALSE(IsCompleteWithout(map, 3));
  const Map again = *Apply(*Apply(map, Weighing(4, 100)), Weighing(4, 0));
  EXPECT_FALSE(IsCompleteWithout(again, 4));
  Map wrong = again;
  ++wrong.version;
  wrong.servers[3].never_had_data = true;
  EXPECT_EQ(CheckStep(again, wrong).code(), absl::StatusCode::kInvalidArgument);
}

}  // namespace
}  // namespace lissom::cluster::backup_request_test
