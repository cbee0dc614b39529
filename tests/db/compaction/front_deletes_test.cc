// Which tables of range deletes wait, and which covers they form together.
#include <string>
#include <vector>

#include "db/compaction/dead_tables.h"
#include "gtest/gtest.h"
#include "tests/support/shape.h"

namespace lissom::front_deletes_test {
namespace {

using ::lissom::testing::ParseShape;

size_t Waiting(const std::string& shape) {
  return FrontDeletes(*ParseShape(shape)).size();
}

TEST(FrontDeletes, WaitOnlyOverTheFrontOfATable) {
  const std::string range = "L0: 8[c-f)@80-80!1\n";
  EXPECT_EQ(Waiting(range + "L6: 1[c-k]"), 1u);
  EXPECT_EQ(Waiting(range + "L6: 1[b-k]"), 0u);
  EXPECT_EQ(Waiting(range + "L6: 1[g-k]"), 0u);
  EXPECT_EQ(Waiting("L0: 8[c-f)\nL6: 1[c-k]"), 0u) << "it has entries, too";
}

TEST(FrontDeletes, WaitBehindAnotherThatHasDeletedTheFront) {
  EXPECT_EQ(Waiting("L0: 9[f-h)@90-90!1 8[c-f)@80-80!1\nL6: 1[e-k]"), 2u);
}

TEST(FrontDeletes, DoNotWaitIfTheyHideAQuarterOfTheTree) {
  const auto version = ParseShape("L0: 8[c-f)@80-80:1M!1\nL6: 1[c-k]:7M");
  version->level(0)[0]->set_hidden_bytes((2 << 20) - 1);
  EXPECT_EQ(FrontDeletes(*version).size(), 1u);
  version->level(0)[0]->set_hidden_bytes(2 << 20);
  EXPECT_TRUE(FrontDeletes(*version).empty());
}

TEST(JoinedCovers, SpanTheKeysAndSequencesOfNeighbours) {
  const std::vector<Cover> joined = {
      {.begin = "c", .end = "h", .oldest = 80, .newest = 90}};
  EXPECT_EQ(JoinedCovers(*ParseShape("L0: 9[f-h)@90-90!1 8[c-f)@80-80!1")),
            joined);
}

TEST(JoinedCovers, SpanNoGap) {
  EXPECT_TRUE(
      JoinedCovers(*ParseShape("L0: 9[g-h)@90-90!1 8[c-f)@80-80!1")).empty());
}

}  // namespace
}  // namespace lissom::front_deletes_test
