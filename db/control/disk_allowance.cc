#include "db/control/disk_allowance.h"

#include <algorithm>
#include <utility>

#include "db/compaction/fit_plan.h"
#include "util/excess.h"

namespace lissom {

uint64_t DiskAllowance::NextStep(const SpaceSizes& sizes) {
  StepSize step;
  bool retries_split = false;
  deps_.families.ForEach([&](const auto& family) LISSOM_DB_LOCKED {
    step.Add(*family->keyspace().version());
    retries_split |= family->keyspace().compactions().retries_split();
  });
  // The logs and their reserve free the space for the table that replaces them,
  // which counts twice in a step.
  const uint64_t flush_bytes =
      Excess(std::min(sizes.memtables, sizes.write_buffer),
             BytesToFlush(sizes.logs) / 2);
  const SpaceBudget budget = BudgetOf(sizes);
  const uint64_t bytes = std::min(step.bytes(flush_bytes), budget.max_step);
  // A huge table that still fits is about to be split.
  const uint64_t largest = step.largest_table();
  const bool splits = largest > bytes && largest <= budget.max_budget &&
                      (retries_split || deps_.compactions.Compacting());
  return splits ? largest : bytes;
}

DiskAllowance::Fit DiskAllowance::Measure(const Write& write) {
  PendingPut pending;
  pending.sum_ = &pending_bytes_;
  pending.bytes_ = write.bytes;
  const uint64_t others =
      pending_bytes_.fetch_add(write.bytes, std::memory_order_relaxed);
  SpaceDemand demand = {.log_bytes = others + write.bytes,
                        .table_bytes = write.table_bytes,
                        .has_put = write.has_put,
                        .is_last_resort = write.is_last_resort};
  SpaceSizes sizes = deps_.space.MeasureFree();
  if (sizes.free < sizes.write_buffer + write.table_bytes)
    deps_.space.TrimReserve();
  if (deps_.space.disk_is_tight() || write.table_bytes > sizes.free / 2) {
    MutexLock lock(deps_.mu);
    sizes = deps_.compactions.Sizes();
    demand.step = NextStep(sizes);
  }
  SpaceFit fit = FitOf(sizes, demand);
  const uint64_t wanted =
      deps_.space.WantedReserve(sizes.logs + demand.log_bytes);
  if (fit.lacking == 0 && !deps_.reserve.Hold(wanted)) {
    if (write.has_put) {
      fit = {.lacking = Excess(wanted, deps_.reserve.held())};
    } else if (sizes.free > wanted) {  // It is unknown, or a quota bars it.
      sizes.free = 0;
      demand.is_last_resort = true;
      fit = FitOf(sizes, demand);
    }
  }
  (write.has_put ? for_any_ : for_deletes_)
      .store(static_cast<int64_t>(fit.allowance), std::memory_order_relaxed);
  if (fit.lacking == 0 && write.pending != nullptr) {
    std::swap(write.pending->sum_, pending.sum_);
    std::swap(write.pending->bytes_, pending.bytes_);
  }
  return {.lacking = fit.lacking,
          .step_fits = deps_.space.disk_is_tight() &&
                       BudgetOf(sizes).max_budget >= demand.step,
          .fits_alone = fit.lacking <= BytesToWrite(others)};
}

}  // namespace lissom
