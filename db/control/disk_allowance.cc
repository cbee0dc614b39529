#include "db/control/disk_allowance.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "db/compaction/fit_plan.h"

namespace lissom {
namespace {

uint64_t Excess(uint64_t a, uint64_t b) { return a - std::min(a, b); }

// A write takes its size in the log, with a header, and one and a half times
// that in the reserve. So this uses about half of the spare space.
int64_t AllowanceOf(uint64_t spare) { return static_cast<int64_t>(spare / 8); }

}  // namespace

DiskAllowance::Needs DiskAllowance::NeedsOfCompactions(uint64_t free_bytes) {
  const uint64_t logs = deps_.writes.wal_bytes();
  const uint64_t buffer = deps_.families.default_keyspace().write_buffer_size();
  StepSize step;
  bool retries_split = false;
  MutexLock lock(deps_.mu);
  deps_.families.ForEach([&](const auto& family) LISSOM_DB_LOCKED {
    step.Add(*family->keyspace().version());
    retries_split |= family->keyspace().compactions().retries_split();
  });
  // The logs and their reserve free the space for the table that replaces them.
  const uint64_t unlogged =
      Excess(std::min(deps_.compactions.MemtableBytes(), buffer), logs / 4 * 3);
  Needs needs = {
      .max_budget = deps_.compactions.SpaceForCompactions().max_budget,
      .step = std::min(step.bytes(unlogged),
                       free_bytes / 5 + deps_.space.UsedBytes(logs) / 5)};
  // A huge table that still fits is about to be split.
  const uint64_t largest = step.largest_table();
  if (largest > needs.step && largest <= needs.max_budget &&
      (retries_split || deps_.compactions.Compacting())) {
    needs.step = largest;
  }
  return needs;
}

DiskAllowance::Fit DiskAllowance::Measure(const Write& write) {
  PendingPut pending;
  pending.sum_ = &pending_bytes_;
  pending.bytes_ = write.bytes;
  const uint64_t others =
      pending_bytes_.fetch_add(write.bytes, std::memory_order_relaxed);
  Fit fit = FitBeside(write, others);
  fit.fits_alone = fit.lacking <= others / 2 * 5;
  if (fit.lacking == 0 && write.pending != nullptr) {
    std::swap(write.pending->sum_, pending.sum_);
    std::swap(write.pending->bytes_, pending.bytes_);
  }
  return fit;
}

DiskAllowance::Fit DiskAllowance::FitBeside(const Write& write,
                                            uint64_t pending_bytes) {
  constexpr uint64_t kMaxForDeletes = uint64_t{128} << 20;
  const uint64_t bytes = pending_bytes + write.bytes;
  const bool has_put = write.has_put;
  const uint64_t logs = deps_.writes.wal_bytes();
  const uint64_t buffer = deps_.families.default_keyspace().write_buffer_size();
  DiskReserve::Space disk = deps_.space.MeasureFree();
  if (disk.free < buffer + write.table_bytes && disk.promised == 0) {
    deps_.space.TrimReserve(logs + bytes);
    disk = deps_.space.MeasureFree();
  }
  const uint64_t wanted = deps_.space.WantedReserve(logs + bytes);
  const uint64_t surplus = Excess(wanted, deps_.space.step_bytes()) / 4;
  Fit fit;
  uint64_t spare = UINT64_MAX;
  const auto need = [&](uint64_t needed, uint64_t there) {
    fit.lacking = std::max(fit.lacking, Excess(needed, there));
    spare = std::min(spare, Excess(there, needed));
  };
  if (deps_.space.disk_is_tight() || write.table_bytes > disk.free / 2) {
    const Needs needs = NeedsOfCompactions(disk.free);
    const uint64_t for_deletes =
        has_put ? std::min(deps_.space.table_bytes() / 32, kMaxForDeletes) : 0;
    fit.step_fits = needs.max_budget >= needs.step;
    need(needs.step + for_deletes + bytes / 2 * 5 + write.table_bytes,
         needs.max_budget);
    // Unlike a compaction, a copy cannot borrow from the reserve.
    if (write.table_bytes > 0) {
      need(write.table_bytes + Excess(wanted + surplus, disk.reserved),
           disk.free);
    }
    // The log and the reserve grow in steps.
    if (disk.promised > 0) {
      need(disk.promised + bytes + write.table_bytes +
               std::min(logs, buffer / 4) + surplus,
           disk.free);
    }
  }
  if (fit.lacking == 0 && !deps_.space.HoldReserve(logs + bytes) && has_put) {
    need(wanted, deps_.reserve.held());
  }
  // A job that begins meanwhile does not know of these bytes, so they are few.
  (has_put ? for_any_ : for_deletes_)
      .store(AllowanceOf(std::min(spare, buffer / 4)),
             std::memory_order_relaxed);
  return fit;
}

void DiskAllowance::AllowDeletes() {
  MutexLock lock(deps_.mu);
  const uint64_t max_budget =
      deps_.compactions.SpaceForCompactions().max_budget;
  for_deletes_.store(std::max(AllowanceOf(max_budget), kFewBytes),
                     std::memory_order_relaxed);
}

}  // namespace lissom
