// The invariant of disk space, for random sizes.
#include "db/files/space_budget.h"

#include <algorithm>
#include <cstdint>

#include "gtest/gtest.h"
#include "tests/support/guaranteed_deletes.h"
#include "tests/support/test_env.h"
#include "util/excess.h"
#include "util/random.h"

namespace lissom::space_budget_test {
namespace {

class SpaceBudgetTest : public testing::Test {
 protected:
  // Small numbers are as likely as large ones.
  uint64_t Any(uint64_t max_bits) {
    return random_.Uniform(uint64_t{1} << random_.Uniform(max_bits));
  }
  // With a complete reserve.
  SpaceSizes AnySizes() {
    SpaceSizes sizes = {.free = Any(48),
                        .limit = random_.OneIn(2) ? 0 : Any(48),
                        .tables = Any(48),
                        .logs = Any(34),
                        .unlogged = Any(32),
                        .manifest = Any(26),
                        .families = Any(16),
                        .memtables = Any(34),
                        .write_buffer = (64 << 10) + Any(32),
                        .promised = Any(34),
                        .held_step = Any(34)};
    while (sizes.reserved < BudgetOf(sizes).reserve()) {
      sizes.max_reserved = sizes.reserved = BudgetOf(sizes).reserve();
    }
    return sizes;
  }
  static void Write(SpaceSizes& sizes, uint64_t log_bytes) {
    sizes.logs += log_bytes;
    sizes.reserved -= std::min(sizes.reserved, Excess(log_bytes, sizes.free));
    sizes.free = Excess(sizes.free, log_bytes);
  }
  // A neighbour takes the free space, and compactions lose all that they
  // borrow.
  static void TakeAll(SpaceSizes& sizes) {
    sizes.free = 0;
    sizes.reserved = std::min(sizes.reserved, BudgetOf(sizes).borrowers_leave);
  }
  static bool CanOpen(const SpaceSizes& sizes) {
    return sizes.reserved >=
           sizes.manifest + (32 << 10) + (sizes.logs + sizes.unlogged) / 2 * 3;
  }

  Random random_{TestSeed()};
};

TEST_F(SpaceBudgetTest, NoWorkTakesThePartsBeforeItsOwn) {
  for (uint64_t i = 0; i < Scaled(100'000); ++i) {
    SpaceSizes sizes = AnySizes();
    ASSERT_EQ(BudgetOf(sizes).others_leave, BudgetOf(sizes).reserve());
    sizes.reserved = Any(40);
    sizes.flushed = Any(34);
    const SpaceBudget budget = BudgetOf(sizes);
    ASSERT_GT(budget.flushes_leave, 0u);
    ASSERT_LT(budget.flushes_leave, budget.deletes_leave);
    ASSERT_LT(budget.deletes_leave, budget.borrowers_leave);
    ASSERT_LE(budget.borrowers_leave, budget.others_leave);
    ASSERT_LE(budget.target_budget, budget.max_budget);
    ASSERT_LE(budget.max_budget,
              Excess(sizes.free + sizes.reserved, budget.borrowers_leave));
    ASSERT_TRUE(budget.shortage >= 0 && budget.shortage <= 1);
  }
}

TEST_F(SpaceBudgetTest, AdmittedPutsLeaveTheNextStepAndTheRunningJobs) {
  uint64_t admitted = 0;
  for (uint64_t i = 0; i < Scaled(100'000); ++i) {
    SpaceSizes sizes = AnySizes();
    const SpaceDemand put = {.log_bytes = 2 * Any(30), .step = Any(34)};
    const SpaceFit fit = FitOf(sizes, put);
    if (fit.lacking != 0) {
      sizes.free += fit.lacking;
      ASSERT_EQ(FitOf(sizes, put).lacking, 0u) << "the refusal says so";
      continue;
    }
    ++admitted;
    Write(sizes, put.log_bytes + fit.allowance);
    ASSERT_GE(BudgetOf(sizes).max_budget, std::max(put.step, sizes.promised));
  }
  EXPECT_GT(admitted, Scaled(10'000));
}

TEST_F(SpaceBudgetTest, DeletesGetTheirAmountAndLeaveWhatOpenNeeds) {
  for (uint64_t i = 0; i < Scaled(5000); ++i) {
    SpaceSizes sizes = AnySizes();
    sizes.free = 0;
    const uint64_t logs_before = sizes.logs;
    const SpaceDemand deletes = {
        .log_bytes = 2 + 2 * Any(12), .has_put = false, .is_last_resort = true};
    for (SpaceFit fit; (fit = FitOf(sizes, deletes)).lacking == 0;) {
      if (random_.OneIn(3)) TakeAll(sizes);
      Write(sizes, deletes.log_bytes + fit.allowance);
      ASSERT_TRUE(CanOpen(sizes)) << i;
    }
    ASSERT_GE(sizes.logs - logs_before, GuaranteedDeletes(sizes.tables));
  }
}

TEST_F(SpaceBudgetTest, WithoutAReserveDeletesMayTry) {
  EXPECT_EQ(FitOf({.free = 0, .logs = 1000},
                  {.log_bytes = 10, .has_put = false, .is_last_resort = true})
                .lacking,
            0u);
}

}  // namespace
}  // namespace lissom::space_budget_test
