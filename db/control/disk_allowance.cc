#include "db/control/disk_allowance.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "db/compaction/fit_plan.h"
#include "util/error.h"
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
  const uint64_t others =
      pending_bytes_.fetch_add(write.bytes, std::memory_order_relaxed);
  PendingPut pending(&pending_bytes_, {write.bytes});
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
  if (fit.lacking == 0 && write.pending != nullptr)
    write.pending->swap(pending);
  return {.lacking = fit.lacking,
          .step_fits = deps_.space.disk_is_tight() &&
                       BudgetOf(sizes).max_budget >= demand.step,
          .fits_alone = fit.lacking <= BytesToWrite(others)};
}

absl::Status DiskAllowance::LimitError(uint64_t bytes) {
  const uint64_t limit = deps_.space.limit();
  const uint64_t used = deps_.space.table_bytes() + deps_.writes.wal_bytes();
  // Would the put fit without the files that could not be removed?
  const bool is_stuck =
      used + bytes <= limit + deps_.cleaner.remover().unremoved_bytes();
  return WithDetail(
      absl::ResourceExhaustedError(absl::StrCat(
          "max_space_bytes (", limit, ") is used up: tables and WAL files use ",
          used, " bytes, and compactions can free none of them. ",
          is_stuck ? "Obsolete files cannot be removed: "
                   : "Delete data, close old iterators, resume paused "
                     "compactions, or raise the limit",
          is_stuck ? PlainText(deps_.cleaner.remover().last_error()) : "",
          WhatHoldsSpace())),
      {.kind = ErrorKind::kNoSpace});
}

absl::Status DiskAllowance::FullDiskError(const Write& write,
                                          uint64_t lacking) {
  constexpr SpaceDemand kFewDeletes = {
      .log_bytes = 1024, .has_put = false, .is_last_resort = true};
  return WithDetail(
      absl::ResourceExhaustedError(absl::StrCat(
          deps_.path,
          write.is_ingestion
              ? ": the disk is too full for these files. They are accepted "
                "when "
          : FitOf(deps_.space.sizes(), kFewDeletes).lacking == 0 &&
                  write.has_put
              ? ": the disk is full. Deletes are accepted. Puts are accepted "
                "again when "
              : ": the disk is full, and deletes have used up their part of "
                "the reserve. This write is accepted when ",
          lacking, " more bytes are free", WhatHoldsSpace(),
          ". Checkpoints on this disk also keep replaced files")),
      {.kind = ErrorKind::kNoSpace, .file = deps_.path});
}

// Returns sentences for the end of an error.
std::string DiskAllowance::WhatHoldsSpace() {
  uint64_t for_snapshots = 0;
  uint64_t largest = 0;
  bool is_paused = false;
  deps_.families.ForEach([&](const auto& family) LISSOM_DB_LOCKED {
    is_paused |= family->keyspace().current_options().disable_auto_compactions;
    const std::shared_ptr<const Version> version = family->keyspace().version();
    for (int n = 0; n < Version::kLevels; ++n) {
      for (const auto& table : version->level(n)) {
        for_snapshots += table->meta().old_version_bytes;
        largest = std::max(largest, table->meta().size);
      }
    }
  });
  std::string text =
      absl::StrCat(". Tables and blob files use ", deps_.space.table_bytes(),
                   " bytes, and WAL files ", deps_.writes.wal_bytes());
  if (const uint64_t bytes = deps_.space.obsolete_bytes(); bytes > 0) {
    absl::StrAppend(&text, ". Iterators hold ", bytes,
                    " bytes of replaced files");
  }
  if (for_snapshots > 0) {
    absl::StrAppend(&text, ". Snapshots and transactions hold ", for_snapshots,
                    " bytes of replaced values, before compression");
  }
  if (largest > deps_.compactions.SpaceForCompactions().max_budget) {
    absl::StrAppend(&text, ". One table has ", largest,
                    " bytes, and compacting it needs that much free space");
  }
  if (is_paused) text += ". Compactions are paused";
  const absl::Status failure = deps_.compactions.LastError();
  if (!failure.ok())
    text += ". The last compaction failed: " + PlainText(failure);
  return text;
}

}  // namespace lissom
