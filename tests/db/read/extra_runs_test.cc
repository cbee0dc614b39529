// Which tables are charged for the time that a seek loses.
#include <cstdint>
#include <vector>

#include "db/read/lost_time.h"
#include "gtest/gtest.h"
#include "tests/support/shape.h"

namespace lissom::extra_runs_test {
namespace {

// Returns the lost time of each run after one sample, newest first.
std::vector<uint64_t> LostAfterSeek(uint64_t misses) {
  const auto tree =
      testing::ParseShape("L0: 12[a-z] 11[a-z]\nL5: 2[a-z]:9M\nL6: 1[a-z]:90M");
  IteratorCore core(tree->order());
  ChargeSeek(core, *tree, {}, "m", misses);
  std::vector<uint64_t> lost;
  for (const int level : {0, 5, 6}) {
    for (const auto& table : tree->level(level))
      lost.push_back(table->lost_time());
  }
  return lost;
}

TEST(ChargeSeek, BlockReadsCountAgainstTheDeepestRunsFirst) {
  const uint64_t cached = LostAfterSeek(0).front();
  const uint64_t missed = LostAfterSeek(4).front();
  ASSERT_GT(cached, 0u);
  ASSERT_GT(missed, cached);
  using Times = std::vector<uint64_t>;
  EXPECT_EQ(LostAfterSeek(1), (Times{cached, cached, cached, 0}))
      << "a single run would need that read too";
  EXPECT_EQ(LostAfterSeek(2), (Times{cached, cached, missed, 0}));
  EXPECT_EQ(LostAfterSeek(100), (Times{missed, missed, missed, 0}));
}

}  // namespace
}  // namespace lissom::extra_runs_test
