#include "src/distributed/cluster/backup/backup_coordinator.h"

#include <optional>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/src/distributed/cluster/map/created_map.h"

namespace lissom::cluster::backup_coordinator_test {
namespace {

using ::testing::HasSubstr;
using Kind = BackupMessage::Kind;
using Step = BackupMessage::Step;

class BackupCoordinatorTest : public testing::Test {
 protected:
  BackupCoordinatorTest() { map_.backup_id = 7; }

  void Answer(ServerNumber from, Step step, Kind kind, uint64_t id = 7) {
    coordinator_.Take(
        from, {.id = id, .step = step, .kind = kind, .error = "no space"},
        now_);
  }
  void AllDo(Step step) {
    for (ServerNumber n = 1; n <= 3; ++n) Answer(n, step, Kind::kDone);
  }
  BackupMessage Tick() {
    now_ += absl::Seconds(1);
    return coordinator_.Tick(map_, now_).value_or(BackupMessage());
  }
  std::string Result() const {
    return coordinator_.result().value_or(absl::UnknownError("")).ToString();
  }

  Map map_ = CreatedMap(3);
  absl::Duration now_;
  BackupCoordinator coordinator_{
      {.name = "monday", .id = 7, .deadline = absl::Seconds(60)}, map_, now_};
};

TEST_F(BackupCoordinatorTest, NoPartBeginsBeforeAllServersPause) {
  Answer(1, Step::kPause, Kind::kDone);
  Answer(2, Step::kPause, Kind::kDone);
  Answer(2, Step::kPause, Kind::kDone);
  Answer(3, Step::kPause, Kind::kDone, /*id=*/6);
  EXPECT_TRUE(Tick() == BackupMessage{.id = 7});
  Answer(3, Step::kPause, Kind::kDone);
  EXPECT_THAT(Tick().parts, testing::ElementsAre(1, 2, 3));
  AllDo(Step::kPause);
  Answer(1, Step::kPause, Kind::kFailed);
  EXPECT_TRUE(Tick().step == Step::kWrite);
  AllDo(Step::kWrite);
  Tick();
  EXPECT_EQ(Result(), "OK");
}

TEST_F(BackupCoordinatorTest, NamesTheMissingPart) {
  AllDo(Step::kPause);
  Tick();
  Answer(2, Step::kWrite, Kind::kFailed);
  EXPECT_TRUE(Tick().step == Step::kDiscard);
  AllDo(Step::kDiscard);
  Tick();
  EXPECT_THAT(Result(), HasSubstr("lacks the part of server 2: no space. Its "
                                  "other parts were removed"));
}

TEST_F(BackupCoordinatorTest, NamesTheServersThatHaveNotRemovedTheirParts) {
  AllDo(Step::kPause);
  Tick();
  Answer(2, Step::kWrite, Kind::kFailed);
  Answer(1, Step::kDiscard, Kind::kFailed);
  Answer(2, Step::kDiscard, Kind::kDone);
  while (Tick().id != 0) Answer(3, Step::kDiscard, Kind::kWorking);
  EXPECT_THAT(Result(), HasSubstr("which blocks the name: 1, 3"));
}

TEST_F(BackupCoordinatorTest, WaitsForAWorkingServerUntilTheDeadline) {
  Answer(1, Step::kPause, Kind::kDone);
  Answer(2, Step::kPause, Kind::kDone);
  while (Tick().id != 0) Answer(3, Step::kPause, Kind::kWorking);
  EXPECT_EQ(now_, absl::Seconds(60));
  EXPECT_THAT(Result(), HasSubstr("server 3: it has not finished in time"));
}

TEST_F(BackupCoordinatorTest, FailsWhenThePauseHasEnded) {
  map_.backup_id = 0;
  Tick();
  EXPECT_THAT(Result(), HasSubstr("the pause was ended"));
}

}  // namespace
}  // namespace lissom::cluster::backup_coordinator_test
