#include "src/distributed/cluster/map/backup_pause.h"

#include <string>

#include "absl/status/status.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/map/change.h"
#include "src/distributed/cluster/map/check_step.h"
#include "src/distributed/cluster/map/map_bytes.h"
#include "tests/src/distributed/cluster/map/created_map.h"
#include "tests/support/expect_ok.h"

namespace lissom::cluster::backup_pause_test {
namespace {

using ::testing::HasSubstr;
using Kind = MapChange::Kind;

MapChange Step(Kind kind, uint64_t id) {
  return {.kind = kind, .backup = "monday", .backup_id = id};
}

Map PausedMap() { return *Apply(CreatedMap(3), Step(Kind::kBeginBackup, 7)); }

TEST(BackupPause, ANameIsNeverAPath) {
  EXPECT_OK(CheckBackupName("2031-05-04_full.1"));
  for (const char* name : {"", ".", "..", "a/b", "/a", "-a", "a b", "a\n"}) {
    EXPECT_TRUE(absl::IsInvalidArgument(CheckBackupName(name))) << name;
  }
  EXPECT_EQ(CheckBackupName(std::string(65, 'a')).code(),
            absl::StatusCode::kInvalidArgument);
}

TEST(BackupPause, BelongsToOneBackup) {
  const Map map = PausedMap();
  EXPECT_TRUE(*DecodeMap(EncodeMap(map)) == map);
  EXPECT_TRUE(*Apply(map, Step(Kind::kBeginBackup, 7)) == map);
  EXPECT_THAT(Apply(map, Step(Kind::kBeginBackup, 8)).status().ToString(),
              HasSubstr("the backup monday is being made"));
  EXPECT_TRUE(*Apply(map, Step(Kind::kEndBackup, 8)) == map);
  EXPECT_EQ(Apply(map, Step(Kind::kEndBackup, 7))->backup, "");
}

TEST(BackupPause, HoldsBackJoinsAndSweeps) {
  const Map map = PausedMap();
  const MapChange join = {.joining = {.address = "s4", .directory = 4}};
  EXPECT_TRUE(absl::IsUnavailable(Apply(map, join).status()));
  Map joined = *Apply(EndBackup(map, 7), join);
  EXPECT_EQ(CheckStep(map, joined).code(), absl::StatusCode::kInvalidArgument);
  Map swept = map;
  swept.swept.assign(map.partitions.size(), 1);
  EXPECT_EQ(CheckBackupPause(map, swept).code(),
            absl::StatusCode::kInvalidArgument);
}

}  // namespace
}  // namespace lissom::cluster::backup_pause_test
