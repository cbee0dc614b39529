#include "src/distributed/cluster/calls/eventual_rules.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/support/expect_ok.h"

namespace lissom::cluster::eventual_rules_test {
namespace {

using ::testing::ElementsAre;

Call OfEventual(Call::Kind kind) {
  Call call;
  call.kind = kind;
  call.key = "k";
  call.database = Database::kEventual;
  return call;
}

TEST(EventualCall, LevelsStandForNumbersOfCopies) {
  EXPECT_EQ(CopiesOf(Consistency::kQuorum, 1), 1u);
  EXPECT_EQ(CopiesOf(Consistency::kQuorum, 5), 3u);
  EXPECT_EQ(CopiesOf(Consistency::kAll, 5), 5u);
  EXPECT_EQ(CopiesOf(2, 5), 2u);
}

TEST(EventualCall, ALevelMustBePossible) {
  Call call = OfEventual(Call::Kind::kSet);
  for (const int wanted : {Consistency::kEachQuorum, Consistency::kLocalQuorum,
                           Consistency::kAll, Consistency::kQuorum, 1, 3}) {
    call.level = {.read = wanted, .write = wanted};
    EXPECT_OK(CheckEventual(call, 3)) << wanted;
  }
  for (const int wanted : {-4, 4}) {
    call.level = {.read = wanted};
    EXPECT_TRUE(absl::IsInvalidArgument(CheckEventual(call, 3)));
    call.level = {.write = wanted};
    EXPECT_TRUE(absl::IsInvalidArgument(CheckEventual(call, 3)));
  }
  call.database = Database::kStrong;
  EXPECT_OK(CheckEventual(call, 3));
}

TEST(EventualCall, AGetShowsTheNewestVersionAndPerhapsTheOthers) {
  VersionedRecord record;
  for (uint64_t count = 1; count <= 3; ++count) {
    Version& version = record.versions.emplace_back();
    version.event = {{1, 1}, count};
    version.time_ms = count;
    if (count != 2) version.value = std::to_string(count);
  }
  record.clock = VectorClock(record.versions.back().event);
  Call get = OfEventual(Call::Kind::kGet);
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

TEST(EventualCall, AnExpiredVersionUncoversNoOlderOne) {
  const VersionedRecord record = {
      .versions = {{.event = {{1, 1}, 1}, .time_ms = 1, .value = "old"},
                   {.event = {{2, 1}, 1},
                    .time_ms = 2,
                    .value = "new",
                    .expiry_ms = 10}}};
  Call get = OfEventual(Call::Kind::kGet);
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
