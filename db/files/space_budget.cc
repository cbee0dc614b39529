#include "db/files/space_budget.h"

#include <algorithm>

#include "util/excess.h"

namespace lissom {
namespace {

constexpr uint64_t kKiB = 1024;
constexpr uint64_t kMiB = 1024 * kKiB;

// A share of a size: `base` and one byte in `one_in`, but at most `max`.
struct Share {
  uint64_t base = 0;
  uint64_t one_in = 1;
  uint64_t max = UINT64_MAX;
  constexpr uint64_t Of(uint64_t size) const {
    return std::min(base + size / one_in, max);
  }
};

// Of a write buffer, for the small files of Open. XFS wants some 300 KiB to be
// free while it creates one, but a tiny database must stay tiny.
constexpr Share kNewFiles = {32 * kKiB, 16, 512 * kKiB};
// Even the smallest table of a family takes a block.
constexpr uint64_t kForEachFamily = 8 * kKiB;
// Of the tables.
constexpr Share kDeletes = {64 * kKiB, 128, 128 * kMiB};
constexpr Share kDeletesAfterPuts = {0, 32, 128 * kMiB};
constexpr Share kSmallStep = {256 * kKiB, 16, 256 * kMiB};
constexpr Share kTightBelow = {.one_in = 4};
constexpr Share kShortBelow = {.one_in = 16};
constexpr Share kBesideKeptLogs = {.one_in = 8};
// Of the reserve.
constexpr Share kSurplus = {0, 4, 4 * kMiB};
// Of the space that the database uses and could use.
constexpr Share kMaxStep = {.one_in = 5};
constexpr Share kMaxTable = {.one_in = 64};
constexpr uint64_t kMinTableBytes = kMiB;
// Of spare space, the writes that are let in. They take a third of it. The rest
// is for what another program takes during a hand-over.
constexpr Share kAllowance = {.one_in = 8};
constexpr uint64_t kSpareForWrite = 3;
// Of a write buffer. A log takes space in advance, in steps of this size.
constexpr Share kLogStep = {.one_in = 4};
// A usual step merges the table of a flush, which counts twice, with another.
constexpr uint64_t kBuffersInStep = 3;
constexpr uint64_t kMaxHeldStep = 512 * kMiB;
// A memtable takes space in a log, in the reserve, and then in a table.
constexpr uint64_t kCopiesOfMemtable = 4;
// From these parts of the limit on, space is short, and writes are slowed down.
constexpr double kShortFrom = 0.75;
constexpr double kSlowFrom = 0.9;

// 0 at the part `from` of `limit`, 1 at `limit`, and in proportion elsewhere.
double Pressure(uint64_t used, double from, uint64_t limit) {
  return (static_cast<double>(used) / static_cast<double>(limit) - from) /
         (1 - from);
}

// Unknown free space counts as more than any disk has, but sums still fit.
uint64_t FreeOrReserved(const SpaceSizes& sizes) {
  return std::min(sizes.free, UINT64_MAX / 2) + sizes.reserved;
}

void DivideReserve(const SpaceSizes& sizes, SpaceBudget& budget) {
  budget.for_open = kNewFiles.Of(sizes.write_buffer) + sizes.manifest +
                    kForEachFamily * sizes.families;
  budget.for_flush = BytesToFlush(sizes.logs + sizes.unlogged);
  budget.for_deletes = kDeletes.Of(sizes.tables);
  // On a small disk even a usual step is more than max_step.
  budget.for_step = std::min(sizes.tables, kSmallStep.Of(sizes.tables)) +
                    std::min({sizes.held_step, sizes.tables, kMaxHeldStep,
                              std::max(budget.max_step,
                                       kBuffersInStep * sizes.write_buffer)});
  // A blob file frees nothing until all its live values have been copied, and
  // their new records and tables need a little more.
  budget.for_step = std::max(budget.for_step, sizes.blob_step / 8 * 9);

  // A reserve that has never been complete must still give deletes a part.
  const uint64_t for_open =
      std::min(budget.for_open, Excess(sizes.max_reserved, kDeletes.base));
  budget.flushes_leave = for_open / 2;
  budget.deletes_leave = for_open + Excess(budget.for_flush, sizes.flushed);
  budget.borrowers_leave = budget.deletes_leave + budget.for_deletes;
  budget.others_leave = budget.borrowers_leave + budget.for_step;
}

void DivideDisk(const SpaceSizes& sizes, SpaceBudget& budget) {
  budget.max_budget =
      Excess(FreeOrReserved(sizes),
             budget.for_open + std::max(budget.for_flush, sizes.memtables) +
                 budget.for_deletes);
  // A plan that ends between two steps has used up to its budget. The next one
  // must still fit.
  budget.target_budget = budget.max_budget / 2;
  budget.is_tight =
      Excess(sizes.free, sizes.promised) <
      kTightBelow.Of(sizes.tables) + kCopiesOfMemtable * sizes.all_buffers;
  const uint64_t enough = kShortBelow.Of(sizes.tables);
  const uint64_t spare =
      Excess(sizes.free, Excess(budget.reserve(), sizes.reserved));
  if (spare >= enough) return;
  budget.shortage =
      std::min(2 * Pressure(enough - spare, 0, enough), kHighShortage);
}

}  // namespace

SpaceBudget BudgetOf(const SpaceSizes& sizes) {
  SpaceBudget budget;
  const uint64_t used = sizes.tables + sizes.logs;
  uint64_t available = used + FreeOrReserved(sizes);
  budget.max_step = kMaxStep.Of(available);
  DivideReserve(sizes, budget);
  if (sizes.free != UINT64_MAX) DivideDisk(sizes, budget);
  if (sizes.writes_wait) budget.shortage = 1;
  if (sizes.limit != 0) {
    available = std::min(available, sizes.limit);
    budget.target_budget =
        std::min(budget.target_budget, Excess(sizes.limit, used));
    budget.spare_under_limit = Excess(
        static_cast<uint64_t>(kShortFrom * static_cast<double>(sizes.limit)),
        used);
    budget.shortage = std::clamp(Pressure(used, kShortFrom, sizes.limit),
                                 budget.shortage, 1.0);
  }
  budget.max_table_bytes = std::max(kMaxTable.Of(available), kMinTableBytes);
  return budget;
}

uint64_t SurplusOf(uint64_t reserve) { return kSurplus.Of(reserve); }

SpaceFit FitOf(const SpaceSizes& sizes, const SpaceDemand& demand) {
  const SpaceBudget budget = BudgetOf(sizes);
  const uint64_t log_step = kLogStep.Of(sizes.write_buffer);
  uint64_t needed = BytesToWrite(demand.log_bytes) + demand.table_bytes;
  // Another program may take the free bytes at any time, so only the reserve
  // can back deletes that pass without a look.
  uint64_t backed = UINT64_MAX;
  if (!demand.has_put && sizes.max_reserved != 0) {
    backed = std::min(Excess(sizes.reserved, budget.deletes_leave + needed),
                      kSpareForWrite * budget.for_deletes);
  }
  if (demand.is_last_resort) {
    // Without a reserve there is nothing to protect, so they may try.
    needed = sizes.max_reserved == 0 ? 0 : needed + budget.deletes_leave;
  } else {
    const uint64_t running =
        sizes.promised == 0 ? 0
                            : sizes.promised + std::min(sizes.logs, log_step);
    const uint64_t after_puts =
        demand.has_put ? kDeletesAfterPuts.Of(sizes.tables) : 0;
    // A copy frees nothing.
    const uint64_t barred = demand.table_bytes == 0 ? 0 : budget.for_step;
    needed += budget.for_open + std::max(budget.for_flush, sizes.memtables) +
              std::max(budget.for_deletes + running + barred,
                       demand.step + std::max(budget.for_deletes, after_puts));
    // A job that begins meanwhile does not know of these bytes, so they are
    // few.
    backed = std::min(backed, log_step);
  }
  const uint64_t there = FreeOrReserved(sizes);
  return {.lacking = Excess(needed, there),
          .allowance = kAllowance.Of(std::min(Excess(there, needed), backed))};
}

uint64_t SpaceForKeptLogs(const SpaceSizes& sizes, uint64_t kept) {
  const SpaceBudget budget = BudgetOf(sizes);
  if (sizes.free >= UINT64_MAX - kept) return budget.spare_under_limit;
  // Half of what the disk has beyond the needs of the database.
  const uint64_t needed = kBesideKeptLogs.Of(sizes.tables) + budget.reserve();
  return std::min(Excess(sizes.free + kept, needed) / 2,
                  budget.spare_under_limit);
}

double LimitPressure(const SpaceSizes& sizes) {
  return Pressure(sizes.tables, kSlowFrom, sizes.limit);
}

}  // namespace lissom
