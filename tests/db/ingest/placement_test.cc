#include "db/ingest/placement.h"

#include <sstream>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "tests/support/expect_ok.h"
#include "tests/support/shape.h"

namespace lissom::placement_test {
namespace {

// "a-c] d-f)": tables that take one sequence each.
std::vector<TableMetadata> TablesOf(const std::string& spans) {
  std::vector<TableMetadata> tables;
  std::istringstream words(spans);
  for (std::string word; words >> word;) {
    tables.push_back(testing::ParseTable("1[" + word + "@2-2"));
  }
  return tables;
}

TEST(Placement, ATableSinksUntilSomethingOverlapsIt) {
  struct Case {
    const char* shape = "";
    int base_level = 6;
    int claimed = 0;  // The level in which a compaction writes from m to p.
    const char* spans = "";
    std::vector<int> levels = {};
  };
  const Case cases[] = {
      {"", 6, 0, "a-c] d-f]", {6, 6}},
      {"L6: 1[c-e]", 6, 0, "a-c] a-b] e-f] g-h]", {0, 0, 0, 6}},
      {"L6: 1[c-e)", 6, 0, "a-c) e-f]", {6, 6}},
      {"L5: 2[e-h]\nL6: 1[a-k]", 4, 0, "a-b] d-e] x-y]", {5, 4, 6}},
      {"L0: 3[a-c] 2[b-k] 1[x-y]", 6, 0, "h-i] l-m] y-z]", {0, 6, 0}},
      {"L5: 1[a-b]", 5, 6, "k-m] n-o] q-r]", {5, 5, 6}},
      {"L5: 1[a-b]", 5, 5, "k-m) n-o]", {6, 0}},
      {"L4: 1[x-y]", 4, 0, "a-e] c-d] d-h] g-h] i-k]", {6, 5, 4, 0, 6}},
  };
  for (const Case& each : cases) {
    Claims running;
    if (each.claimed != 0) running.outputs = {{each.claimed, "m", "p", false}};
    EXPECT_EQ(ChooseLevels(*testing::ParseShape(each.shape), running,
                           each.base_level, TablesOf(each.spans)),
              each.levels)
        << each.shape << " with " << each.spans;
  }
}

TEST(Placement, OnlyATableThatOverlapsAnEarlierOneGetsALaterSequence) {
  const KeyOrder order(BytewiseComparator());
  std::vector<TableMetadata> tables = TablesOf("a-z) d-f] a-d) e-k] h-i] x-y]");
  EXPECT_EQ(OrderTables(order, tables, /*has_replace=*/true).value(),
            (std::vector<uint32_t>{1, 2, 2, 3, 4, 2}));
  tables[3].smallest_sequence = 1;  // It has entries and range deletes.
  EXPECT_EQ(OrderTables(order, tables, /*has_replace=*/true).value(),
            (std::vector<uint32_t>{1, 3, 3, 5, 7, 3}));
  tables = std::vector<TableMetadata>(kMaxIngestedInLevel0 + 1, tables[1]);
  EXPECT_OK(OrderTables(order, tables, false));
  tables.push_back(tables[0]);
  EXPECT_TRUE(
      absl::IsInvalidArgument(OrderTables(order, tables, false).status()));
}

}  // namespace
}  // namespace lissom::placement_test
