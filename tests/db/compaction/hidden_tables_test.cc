// Tables under range deletes: which of them go, and for whom they stay.
#include <optional>
#include <string>
#include <vector>

#include "db/compaction/dead_tables.h"
#include "gtest/gtest.h"
#include "tests/db/compaction/rule_world.h"
#include "tests/support/expect_ok.h"
#include "tests/support/shape.h"

namespace lissom::hidden_tables_test {
namespace {

using ::lissom::testing::ParseShape;

// Of table 9 the keys from b on and before k are deleted, at sequence 99.
const char* const kShape =
    "L0: 9[b-k)\nL1: 3[a-d] 4[e-j] 5[k-z]\nL6: 1[b-c] 2[d-k]";

std::string Pick(const std::vector<SequenceNumber>& snapshots,
                 const Claims& claims = {}, const char* shape = kShape) {
  RuleWorld world;
  world.claims = claims;
  world.conditions.snapshots = snapshots;
  const MaybePlan plan = world.Ask(RemoveDeadTables, ParseShape(shape));
  if (!plan.has_value()) return "nothing";
  EXPECT_OK(CheckPlan(*plan));
  EXPECT_TRUE(plan->is_only_an_edit());
  return DebugString(*plan);
}

Claims Claiming(uint64_t table) {
  Claims claims;
  claims.tables.insert(table);
  return claims;
}

TEST(HiddenTables, AreThoseWhollyUnderARangeDelete) {
  EXPECT_EQ(Pick({100}), "remove 4 L1");
  EXPECT_EQ(Pick({100}, {}, "L0: 9[b-k)\nL1: 3[a-d] 5[k-z]\nL6: 1[b-c] 2[d-k]"),
            "remove 1 L6");
  EXPECT_EQ(Pick({100}, {}, "L0: 9[b-k)\nL1: 3[a-d] 5[k-z]\nL6: 2[d-k]"),
            "nothing");
}

TEST(HiddenTables, AreOlderThanTheRangeDelete) {
  EXPECT_EQ(Pick({200}, {}, "L0: 12[e-f] 9[b-k) 7[c-d]"), "remove 7 L0");
  EXPECT_EQ(Pick({200}, {}, "L0: 12[e-f] 9[b-k)"), "nothing");
}

TEST(HiddenTables, StayForSnapshotsThatSeeThem) {
  // At 45 a reader sees tables 4 and 1, and not the range delete.
  EXPECT_EQ(Pick({45, 100}), "nothing");
  EXPECT_EQ(
      HiddenFrom(*ParseShape(kShape), std::vector<SequenceNumber>{45, 100}),
      99u);
  // One that is older than both tables, and one that sees the range delete.
  EXPECT_EQ(Pick({5, 99, 100}), "remove 4 L1");
  EXPECT_EQ(
      HiddenFrom(*ParseShape(kShape), std::vector<SequenceNumber>{5, 99, 100}),
      kMaxSequence);
}

TEST(HiddenTables, StayIfTheSnapshotsAreUnknown) {
  EXPECT_EQ(Pick({}), "nothing");
}

TEST(HiddenTables, StayWhileAPlanUsesThem) {
  EXPECT_EQ(Pick({100}, Claiming(4)), "remove 1 L6");
}

TEST(HiddenTables, OfALevelGoTogether) {
  EXPECT_EQ(Pick({100}, {}, "L0: 9[b-e) 8[g-k)\nL6: 1[b-c] 2[d-h] 3[i-j]"),
            "remove 1 3 L6");
  EXPECT_EQ(Pick({100}, Claiming(8), "L0: 9[b-k) 8[b-k)\nL6: 1[b-c]"),
            "remove 1 L6")
      << "it is under two covers";
}

TEST(HiddenTables, HaveACover) {
  const auto version = ParseShape(kShape);
  const VersionCovers covers(*version);
  const Cover* const cover = covers.Over(version->level(1)[1]->meta());
  ASSERT_NE(cover, nullptr);
  EXPECT_EQ(cover->newest, 99u);
  EXPECT_EQ(covers.Over(version->level(1)[0]->meta()), nullptr);
}

TEST(HiddenTables, ShareACoverThatIsJoinedOnce) {
  const auto version =
      ParseShape("L0: 9[d-k)@90-90!1 8[a-d)@80-80!1\nL1: 2[c-e]\nL6: 1[b-f]");
  const VersionCovers covers(*version);
  const Cover* const joined = covers.Over(version->level(1)[0]->meta());
  ASSERT_NE(joined, nullptr);
  EXPECT_EQ(covers.Over(version->level(6)[0]->meta()), joined);
}

}  // namespace
}  // namespace lissom::hidden_tables_test
