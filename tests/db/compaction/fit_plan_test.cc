// Plans that are cut to the space there is: how few inputs they get, into which
// steps they fall, and that a reader finds everything after each step.
#include "db/compaction/fit_plan.h"

#include <algorithm>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "db/compaction/steps.h"
#include "gtest/gtest.h"
#include "tests/db/compaction/pretend_tree.h"
#include "tests/db/compaction/rule_world.h"
#include "tests/support/expect_ok.h"
#include "tests/support/shape.h"
#include "tests/support/test_env.h"

namespace lissom::fit_plan_test {
namespace {

using testing::ParseShape;

constexpr uint64_t kMiB = uint64_t{1} << 20;

// All tables of a level a level down.
CompactionPlan AllOf(std::string_view shape, int level, int output_level) {
  CompactionPlan plan;
  plan.version = ParseShape(shape);
  plan.start_level = level;
  plan.output_level = output_level;
  plan.inputs = plan.version->level(level);
  if (output_level != level)
    plan.overlapping = plan.version->level(output_level);
  EXPECT_OK(CheckPlan(plan));
  return plan;
}

std::string Fitted(const CompactionPlan& plan, CompactionSpace space) {
  const std::optional<CompactionPlan> fitting = FitPlan(plan, space);
  if (!fitting.has_value()) return "none";
  EXPECT_OK(CheckPlan(*fitting));
  return absl::StrCat(DebugString(*fitting), " in ", fitting->budget / kMiB,
                      "M");
}
std::string Fitted(const CompactionPlan& plan, uint64_t mebibytes) {
  return Fitted(plan, {.target_budget = mebibytes * kMiB,
                       .max_budget = mebibytes * kMiB});
}

const char* const kWide =
    "L0: 9[a-z]:2M 8[a-z]:2M 7[a-z]:3M\n"
    "L5: 1[a-d]:5M 2[e-h]:5M 3[i-l]:4M 4[m-z]:5M";

TEST(FitPlan, LeavesAPlanThatFits) {
  const CompactionPlan plan = AllOf(kWide, 0, 5);
  EXPECT_EQ(Fitted(plan, CompactionSpace()),
            "compact 9 8 7 L0 + 1 2 3 4 L5 -> L5 in 26M");
  EXPECT_EQ(Fitted(plan, 26), "compact 9 8 7 L0 + 1 2 3 4 L5 -> L5 in 26M");
}

TEST(FitPlan, GoesInStepsThenWithTheOldestOfLevel0) {
  const CompactionPlan plan = AllOf(kWide, 0, 5);
  EXPECT_EQ(Fitted(plan, 25), "compact 9 8 7 L0 + 1 2 3 4 L5 -> L5 in 25M");
  EXPECT_EQ(Fitted(plan, 12), "compact 9 8 7 L0 + 1 2 3 4 L5 -> L5 in 12M");
  EXPECT_EQ(Fitted(plan, 11), "compact 8 7 L0 + 1 2 3 4 L5 -> L5 in 11M");
  EXPECT_EQ(Fitted(plan, 8), "compact 7 L0 + 1 2 3 4 L5 -> L5 in 8M");
  EXPECT_EQ(Fitted(plan, 7), "none");
}

TEST(FitPlan, TakesTheFirstTablesOfALevelBelow) {
  const CompactionPlan plan =
      AllOf("L5: 5[a-f]:2M 6[g-l]:2M\nL6: 1[a-c]:4M 2[d-f]:4M 3[g-h]:4M", 5, 6);
  EXPECT_EQ(Fitted(plan, 8), "compact 5 6 L5 + 1 2 3 L6 -> L6 in 8M");
  EXPECT_EQ(Fitted(plan, 7), "compact 5 L5 + 1 2 L6 -> L6 in 7M");
  EXPECT_EQ(Fitted(plan, 5), "none");
}

TEST(FitPlan, CutsWhatStaysInItsLevel) {
  const CompactionPlan merge = AllOf(kWide, 0, 0);
  EXPECT_EQ(Fitted(merge, 6), "merge 9 8 L0 in 4M");
  EXPECT_EQ(Fitted(merge, 3), "none");
  const CompactionPlan rewrite = AllOf(kWide, 5, 5);
  EXPECT_EQ(Fitted(rewrite, 10), "rewrite 1 2 L5 in 10M");
  EXPECT_EQ(Fitted(rewrite, 4), "none");
}

TEST(FitPlan, NeverRewritesASmallTableAlone) {
  CompactionPlan plan = AllOf("L5: 1[a-d]:2M 2[e-h]:2M 3[i-l]:2M", 5, 5);
  plan.reason = CompactionPlan::Reason::kSmallTables;
  EXPECT_EQ(Fitted(plan, 5), "rewrite 1 2 L5 in 4M");
  EXPECT_EQ(Fitted(plan, 3), "none");
}

TEST(FitPlan, OnlyAPlanThatFreesSpaceCountsOnTheReserve) {
  CompactionPlan plan = AllOf(kWide, 0, 5);
  const CompactionSpace space = {.max_budget = 8 * kMiB, .lendable = kMiB};
  EXPECT_EQ(Fitted(plan, space), "none");
  plan.reason = CompactionPlan::Reason::kSpace;
  EXPECT_EQ(Fitted(plan, space), "compact 7 L0 + 1 2 3 4 L5 -> L5 in 8M");
}

TEST(FitPlan, WithoutSpaceTheOldestTableMakesWayForSteps) {
  CompactionPlan plan = AllOf("L0: 9[a-z]:1M!5 8[m-z]:9M\nL6: 1[a-d]:9M", 0, 6);
  plan.reason = CompactionPlan::Reason::kSpace;
  plan = TryPlan(plan, {.max_budget = 5 * kMiB}).value();
  EXPECT_EQ(DebugString(plan), "move 8 L0 -> L6");
  EXPECT_OK(CheckPlan(plan));
}

TEST(FitPlan, AMoveNeedsNoSpace) {
  CompactionPlan plan = AllOf("L5: 5[a-f]\nL6: 1[x-z]", 5, 5);
  plan.output_level = 6;
  plan.kind = CompactionPlan::Kind::kMove;
  EXPECT_EQ(Fitted(plan, 0), "move 5 L5 -> L6 in 0M");
}

// max_space_bytes is used up, and deletes must lead out of it.
TEST(FitPlan, TheSmallestMayTakeMoreThanIsWanted) {
  const CompactionPlan plan = AllOf(kWide, 0, 5);
  EXPECT_EQ(Fitted(plan, {.target_budget = 0, .max_budget = 100 * kMiB}),
            "compact 7 L0 + 1 2 3 4 L5 -> L5 in 8M");
  EXPECT_EQ(Fitted(plan, {.target_budget = 0, .max_budget = 7 * kMiB}), "none");
}

TEST(FitPlan, StepsMergeTheOverlappedTablesInTurn) {
  const std::optional<CompactionPlan> plan =
      FitPlan(AllOf(kWide, 0, 5),
              {.target_budget = 17 * kMiB, .max_budget = 17 * kMiB});
  ASSERT_TRUE(plan.has_value());
  const CompactionPlan first = FirstStep(*plan);
  EXPECT_EQ(DebugString(first), "compact 9 8 7 L0 + 1 2 L5 -> L5");
  EXPECT_EQ(first.begin, std::nullopt);
  EXPECT_EQ(first.end, "i");
  EXPECT_OK(CheckPlan(first));
  CompactionPlan rest = *plan;
  DropStep(rest, *first.end,
           ParseShape("L0: 9[i-z]:1M 8[i-z]:1M 7[i-z]:2M\n"
                      "L5: 10[a-h]:5M 3[i-l]:4M 4[m-z]:5M"));
  const CompactionPlan last = FirstStep(rest);
  EXPECT_EQ(DebugString(last), "compact 9 8 7 L0 + 3 4 L5 -> L5");
  EXPECT_EQ(last.begin, "i");
  EXPECT_EQ(last.end, std::nullopt);
}

TEST(FitPlan, MergeOperandsGoInStepsToo) {
  CompactionPlan plan = AllOf(
      "L0: 9[a-z]:2M 8[a-z]:2M+1 7[a-z]:3M\nL5: 1[a-d]:5M 2[e-z]:5M", 0, 5);
  EXPECT_EQ(Fitted(plan, 17), "compact 9 8 7 L0 + 1 2 L5 -> L5 in 17M");
  EXPECT_EQ(Fitted(plan, 12), "compact 9 8 7 L0 + 1 2 L5 -> L5 in 12M");
  plan.budget = 12 * kMiB;
  EXPECT_EQ(FirstStep(plan).end, "e");
}

// Whatever the space, after each step readers find what they must, and level 0
// may grow meanwhile.
TEST(FitPlan, EveryStepLeavesATreeThatReadsRight) {
  const uint64_t seed = TestSeed();
  SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed));
  Random random(seed);
  PretendTree tree(seed);
  ColumnFamilyOptions options;
  options.compression = {Compression::None()};
  options.filter_policy = FilterPolicy::None();
  options.target_file_size_base = 10 * PretendTree::kEntryBytes;
  options.max_bytes_for_level_base = 60 * PretendTree::kEntryBytes;
  RuleWorld world;
  world.options = options;
  uint64_t steps = 0;
  uint64_t cut = 0;
  for (uint64_t round = 0; round < Scaled(1500, 200); ++round) {
    tree.Flush(1 + random.Uniform(30));
    const std::optional<CompactionPlan> picked = world.PickDue(tree.version());
    if (!picked.has_value()) continue;
    const uint64_t bytes = random.Uniform(2 * BytesNeeded(*picked) + 1);
    std::optional<CompactionPlan> plan =
        FitPlan(*picked, {.target_budget = bytes, .max_budget = bytes});
    if (!plan.has_value()) continue;
    cut += plan->inputs.size() < picked->inputs.size() ? 1 : 0;
    for (bool done = false; !done;) {
      const CompactionPlan step = FirstStep(*plan);
      ASSERT_OK(CheckPlan(step));
      done = !step.end.has_value();
      tree.Install(step);
      ASSERT_NO_FATAL_FAILURE(tree.Check()) << DebugString(step);
      if (random.OneIn(3)) tree.Flush(1 + random.Uniform(10));
      if (done) break;
      ++steps;
      if (random.OneIn(10)) break;  // It failed, and all stays as it is.
      DropStep(*plan, *step.end, tree.version());
    }
  }
  EXPECT_GT(steps, 0u);
  EXPECT_GT(cut, 0u);
}

TEST(FitPlan, AMergeTakesAllPartsOfADivisionOrNone) {
  const CompactionPlan plan =
      AllOf("L0: 3[a-c]@10-30 2[x-z]@11-29 1[k-m]@12-28", 0, 0);
  EXPECT_EQ(Fitted(plan, 3), "merge 3 2 1 L0 in 3M");
  EXPECT_EQ(Fitted(plan, 2), "none");

  const ColumnFamilyOptions options;
  const RuleState state;
  Claims claims;
  claims.mergeable_through = 29;
  const PlanMaker maker(plan.version, options, state.quarantined, claims);
  EXPECT_TRUE(maker.MergeableOfLevel0().empty());
}

}  // namespace
}  // namespace lissom::fit_plan_test
