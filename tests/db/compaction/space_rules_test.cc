// The rules for a disk with little space, and the order of tables with garbage.
#include <array>
#include <memory>
#include <set>
#include <string>
#include <string_view>

#include "gtest/gtest.h"
#include "tests/db/compaction/rule_world.h"
#include "tests/support/expect_ok.h"
#include "tests/support/shape.h"

namespace lissom::space_rules_test {
namespace {

constexpr uint64_t kMiB = uint64_t{1} << 20;

class SpaceRules : public ::testing::Test {
 protected:
  SpaceRules() { world_.options.compression = {Compression::None()}; }

  std::string Ask(MaybePlan (*rule)(const PlanSearch&),
                  std::string_view shape) {
    const MaybePlan plan = world_.Ask(rule, testing::ParseShape(shape));
    if (!plan.has_value()) return "none";
    EXPECT_OK(CheckPlan(*plan));
    return DebugString(*plan);
  }
  std::string ForSpace(std::string_view shape, double shortage,
                       uint64_t mebibytes = 1000) {
    world_.conditions.space = {.target_budget = mebibytes * kMiB,
                               .max_budget = mebibytes * kMiB,
                               .shortage = shortage};
    const MaybePlan plan =
        world_.PickOf(kOtherRules, testing::ParseShape(shape));
    if (!plan.has_value()) return "none";
    EXPECT_OK(CheckPlan(*plan));
    return DebugString(*plan);
  }
  std::string Merge(std::string_view shape) {
    world_.options.level0_file_num_compaction_trigger = 1;
    return Ask(MergeStuckLevel0, shape);
  }

  RuleWorld world_;
};

// 90 of the 100 entries of table 8 are tombstones of large values.
const char* const kDeletes =
    "L5: 8[a-f]@100-199:1K!90 9[g-z]@200-299:1K\n"
    "L6: 1[a-f]@10-19:50M 2[g-z]@20-29:50M";

TEST_F(SpaceRules, TakesFirstWhatFreesMost) {
  EXPECT_EQ(ForSpace(kDeletes, 0.1), "compact 8 L5 + 1 L6 -> L6");
  world_.state.quarantined = {1};
  EXPECT_EQ(ForSpace(kDeletes, 1), "compact 9 L5 + 2 L6 -> L6");
}

TEST_F(SpaceRules, TakesLittleOnlyWhenSpaceIsVeryShort) {
  const char* kOverwrites = "L5: 9[a-z]@200-299:1M\nL6: 1[a-z]@1000-9999:90M";
  EXPECT_EQ(ForSpace(kOverwrites, 0.1), "none");
  EXPECT_EQ(ForSpace(kOverwrites, 1), "compact 9 L5 + 1 L6 -> L6");
}

TEST_F(SpaceRules, SeesWhatYoungerTablesOfLevel0Hide) {
  EXPECT_EQ(ForSpace("L0: 9[a-f]@200-299:1M!50 8[a-f]@100-199:9M", 0.5),
            "compact 9 8 L0 -> L6");
}

TEST_F(SpaceRules, EndsWhenNothingCanHideAnything) {
  EXPECT_EQ(ForSpace("L5: 9[a-f]\nL6: 1[g-p] 2[q-z]", 1), "none");
  EXPECT_EQ(ForSpace("L6: 1[g-p] 2[q-z]", 1), "none");
}

TEST_F(SpaceRules, PassesByWhatDoesNotFit) {
  EXPECT_EQ(ForSpace("L5: 8[a-f]@100-199:1K!90 9[g-z]@200-299:1K!50\n"
                     "L6: 1[a-f]@10-19:50M 2[g-z]@20-29:20M",
                     1, 30),
            "compact 9 L5 + 2 L6 -> L6");
}

TEST_F(SpaceRules, TrustsTombstonesOnlyWhereNothingElseIsLeft) {
  EXPECT_EQ(ForSpace(kDeletes, 0.9, 30), "none");
  EXPECT_EQ(ForSpace(kDeletes, 1, 30), "compact 8 L5 + 1 L6 -> L6");
  EXPECT_EQ(ForSpace("L5: 9[g-z]@200-299:1K\nL6: 2[g-z]@20-29:50M", 1, 30),
            "none");
}

TEST_F(SpaceRules, RanksTablesWithManyTombstonesByWhatTheyReclaim) {
  // Table 8 has more tombstones, but they hide a smaller share of what is
  // below.
  EXPECT_EQ(Ask(ReclaimGarbage,
                "L5: 8[a-f]@20000-20099:1K!90 9[g-z]@20100-20199:1K!50\n"
                "L6: 1[a-f]@1000-9999:50M 2[g-z]@100-199:50M"),
            "compact 9 L5 + 2 L6 -> L6");
}

// Returns the tree in which steps have ended inside the tables of these
// numbers.
std::shared_ptr<const Version> WithPartial(std::string_view shape,
                                           const std::set<uint64_t>& numbers) {
  const auto whole = testing::ParseShape(shape);
  std::array<Version::Level, Version::kLevels> levels;
  for (size_t n = 0; n < levels.size(); ++n) {
    for (const TablePtr& table : whole->level(static_cast<int>(n))) {
      TableMetadata meta = table->meta();
      if (numbers.contains(meta.number)) meta.compacted_bytes = meta.steps = 1;
      levels[n].push_back(std::make_shared<TableFile>(nullptr, meta));
    }
  }
  return std::make_shared<Version>(whole->order(), levels);
}

TEST_F(SpaceRules, FinishesAPartialTableWithoutRewritingTheNextLevel) {
  const auto pick = [this](std::string_view shape,
                           const std::set<uint64_t>& partial) {
    const MaybePlan plan =
        world_.PickOf(kAllRules, WithPartial(shape, partial));
    return plan.has_value() ? DebugString(*plan) : "none";
  };
  const std::string below = "L5: 8[k-z]:1M\nL6: 1[a-m]:300M 2[n-z]:300M";
  EXPECT_EQ(pick(below, {}), "none");
  EXPECT_EQ(pick(below, {8}), "rewrite 8 L5");
  EXPECT_EQ(pick("L0: 9[k-z]:1M\n" + below, {8, 9}),
            "compact 9 L0 + 8 L5 -> L5");
}

TEST_F(SpaceRules, MergesTheYoungestOfLevel0) {
  EXPECT_EQ(Merge("L0: 9[a-f]:1M 8[a-f]:1M 7[a-f]:2M 6[a-f]:5M 5[a-b]:1M"),
            "merge 9 8 7 L0");
  world_.state.quarantined = {7};
  EXPECT_EQ(Merge("L0: 9[a-f]:1M 8[a-f]:1M 7[a-f]:2M"), "merge 9 8 L0");
  world_.state.quarantined = {8};
  EXPECT_EQ(Merge("L0: 9[a-f]:1M 8[a-f]:1M 7[a-f]:2M"), "none");
}

TEST_F(SpaceRules, MergesNoMoreRangeDeletesThanATableCanHave) {
  EXPECT_EQ(Merge("L0: 9[a-f]:200K*1 8[a-f]:200K*1 7[a-f]:200K*1"),
            "merge 9 8 L0");
}

}  // namespace
}  // namespace lissom::space_rules_test
