#include "src/cluster/calls/eventual_rules.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace lissom::cluster::eventual_rules_test {
namespace {

using ::testing::ElementsAre;

Command OfEventual(Command::Kind kind) {
  Command command;
  command.kind = kind;
  command.key = "k";
  command.database = Database::kEventual;
  return command;
}

TEST(EventualCommand, LevelsStandForNumbersOfCopies) {
  EXPECT_EQ(CopiesOf(Level::kQuorum, 1), 1u);
  EXPECT_EQ(CopiesOf(Level::kQuorum, 5), 3u);
  EXPECT_EQ(CopiesOf(Level::kAll, 5), 5u);
  EXPECT_EQ(CopiesOf(2, 5), 2u);
}

TEST(EventualCommand, ALevelMustBePossible) {
  Command command = OfEventual(Command::Kind::kSet);
  for (const int wanted : {Level::kEachQuorum, Level::kLocalQuorum, Level::kAll,
                           Level::kQuorum, 1, 3}) {
    command.level = {.read = wanted, .write = wanted};
    EXPECT_TRUE(CheckEventual(command, 3).ok()) << wanted;
  }
  for (const int wanted : {-4, 4}) {
    command.level = {.read = wanted};
    EXPECT_TRUE(absl::IsInvalidArgument(CheckEventual(command, 3)));
    command.level = {.write = wanted};
    EXPECT_TRUE(absl::IsInvalidArgument(CheckEventual(command, 3)));
  }
  command.database = Database::kStrong;
  EXPECT_TRUE(CheckEventual(command, 3).ok());
}

TEST(EventualCommand, AGetShowsTheNewestVersionAndPerhapsTheOthers) {
  VersionedRecord record;
  for (uint64_t count = 1; count <= 3; ++count) {
    Version& version = record.versions.emplace_back();
    version.event = {{1, 1}, count};
    version.time_ms = count;
    if (count != 2) version.value = std::to_string(count);
  }
  record.clock = VectorClock(record.versions.back().event);
  Command get = OfEventual(Command::Kind::kGet);
  EXPECT_EQ(ReplyToGet(get, record, 7), Reply{.value = "3"});
  get.all_versions = true;
  const Reply all = ReplyToGet(get, record, 7);
  EXPECT_THAT(all.values, ElementsAre("3", "1"));
  EXPECT_EQ(DecodeContext(all.context, ScopeOf(get, 7))->clock, record.clock);
  // The newest one is a delete.
  record.versions.pop_back();
  get.all_versions = false;
  EXPECT_EQ(ReplyToGet(get, record, 7), Reply());
}

TEST(EventualCommand, AnExpiredVersionUncoversNoOlderOne) {
  const VersionedRecord record = {
      .versions = {{.event = {{1, 1}, 1}, .time_ms = 1, .value = "old"},
                   {.event = {{2, 1}, 1},
                    .time_ms = 2,
                    .value = "new",
                    .expiry_ms = 10}}};
  Command get = OfEventual(Command::Kind::kGet);
  get.time_ms = 9;
  EXPECT_EQ(ReplyToGet(get, record, 7),
            (Reply{.value = "new", .expiry_ms = 10}));
  get.time_ms = 11;
  EXPECT_EQ(ReplyToGet(get, record, 7), Reply());
  // It is a sibling, which no write has replaced.
  get.all_versions = true;
  EXPECT_THAT(ReplyToGet(get, record, 7).values, ElementsAre("old"));
}

}  // namespace
}  // namespace lissom::cluster::eventual_rules_test
