// Which tables of level 0 may be merged with each other. The other plans of
// PlanMaker: rules_test.
#include "db/compaction/plan_maker.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/support/shape.h"

namespace lissom::plan_maker_test {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

// The tables that may be merged of the newest `count` ones.
std::vector<uint64_t> Kept(const Version& version, size_t count) {
  const Version::Level& tables = version.level(0);
  Version::Level inputs(tables.begin(),
                        tables.begin() + static_cast<ptrdiff_t>(count));
  KeepFlushesWhole(tables, &inputs);
  std::vector<uint64_t> numbers;
  numbers.reserve(inputs.size());
  for (const auto& table : inputs) numbers.push_back(table->meta().number);
  return numbers;
}

TEST(PlanMaker, ALevel0MergeTakesAllTablesOfAFlushOrNone) {
  // One flush has written 7, 6 and 5.
  const std::shared_ptr<const Version> version = testing::ParseShape(
      "L0: 9[a-z] 8[a-z] 7[s-z]@50-79 6[g-r]@52-78 5[a-f]@51-77 4[a-z]");
  EXPECT_THAT(Kept(*version, 0), IsEmpty());
  EXPECT_THAT(Kept(*version, 2), ElementsAre(9, 8));
  EXPECT_THAT(Kept(*version, 3), ElementsAre(9, 8));
  EXPECT_THAT(Kept(*version, 4), ElementsAre(9, 8));
  EXPECT_THAT(Kept(*version, 5), ElementsAre(9, 8, 7, 6, 5));
  EXPECT_THAT(Kept(*version, 6), ElementsAre(9, 8, 7, 6, 5, 4));
}

}  // namespace
}  // namespace lissom::plan_maker_test
