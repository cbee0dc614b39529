// A merge onto a value in an automatic blob file writes that whole value again,
// although the tables have only a short reference to it. So the disk budget of
// a compaction with merge operands must include such values.
#include <cstdint>
#include <memory>
#include <string_view>
#include <utility>

#include "db/compaction/compaction.h"
#include "db/compaction/fit_plan.h"
#include "gtest/gtest.h"
#include "tests/support/shape.h"

namespace lissom::merge_budget_test {
namespace {

constexpr uint64_t kTableBytes = uint64_t{2} << 20;  // Of both tables.
constexpr uint64_t kValueBytes = uint64_t{100} << 20;
constexpr uint64_t kBlobFile = 3;

// Returns a plan that merges the table `upper` into a table whose values are in
// a blob file of this kind.
CompactionPlan PlanOnto(BlobKind kind, std::string_view upper,
                        std::string_view ten_values = "1[a-z]:1M") {
  TableMetadata lower = testing::ParseTable(ten_values);
  lower.blob_files = {
      {.file = {.number = kBlobFile, .size = 2 * kValueBytes, .kind = kind},
       .bytes = kValueBytes}};
  lower.blob_bytes = kValueBytes;
  CompactionPlan plan;
  plan.output_level = Version::kLevels - 1;
  plan.inputs = {
      std::make_shared<const TableFile>(nullptr, testing::ParseTable(upper))};
  plan.overlapping = {
      std::make_shared<const TableFile>(nullptr, std::move(lower))};
  return plan;
}

// Returns the budget that the plan gets, or 0 if it does not fit.
uint64_t BudgetWith(const CompactionPlan& plan, uint64_t free_bytes) {
  const MaybePlan fitting =
      FitPlan(plan, {.target_budget = free_bytes, .max_budget = free_bytes});
  return fitting.has_value() ? fitting->budget : 0;
}

TEST(AutomaticBlobBudget, MergeOperandsNeedSpaceForTheValuesBelowThem) {
  constexpr uint64_t kNeeded = kTableBytes + kValueBytes;
  for (const BlobKind kind : {BlobKind::kAutomatic, BlobKind::kAdopted}) {
    CompactionPlan plan = PlanOnto(kind, "2[a-z]:1M+10");
    EXPECT_EQ(BudgetWith(plan, kNeeded - 1), 0u);
    EXPECT_EQ(BudgetWith(plan, kNeeded), kNeeded);
    // A value that garbage collection would move anyway counts only once.
    plan.emptied_blob_files = {kBlobFile};
    EXPECT_EQ(BytesNeeded(plan), kNeeded);
  }
}

TEST(AutomaticBlobBudget, OneOperandInAnyTableNeedsSpaceForOneValue) {
  constexpr uint64_t kNeeded = kTableBytes + kValueBytes / 10 + 1;
  EXPECT_EQ(BytesNeeded(PlanOnto(BlobKind::kAdopted, "2[a-z]:1M+1")), kNeeded);
  EXPECT_EQ(
      BytesNeeded(PlanOnto(BlobKind::kAdopted, "2[a-z]:1M", "1[a-z]:1M+1")),
      kNeeded);
}

TEST(AutomaticBlobBudget, WithoutMergeOperandsOnlyTheTablesNeedSpace) {
  for (const BlobKind kind : {BlobKind::kAutomatic, BlobKind::kAdopted}) {
    EXPECT_EQ(BudgetWith(PlanOnto(kind, "2[a-z]:1M"), kValueBytes),
              kTableBytes);
  }
}

}  // namespace
}  // namespace lissom::merge_budget_test
