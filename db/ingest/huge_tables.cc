#include "db/ingest/huge_tables.h"

#include <algorithm>
#include <cstdint>

#include "absl/time/time.h"
#include "db/compaction/fit_plan.h"
#include "db/files/disk_space.h"
#include "db/jobs/compaction_manager.h"
#include "db/jobs/db_state.h"
#include "util/guarded.h"
#include "util/quiet_log.h"
#include "util/strings.h"

namespace lissom {
namespace {

// False: there was no split to wait for, or it has not succeeded.
bool AwaitSplits(const DbDeps& deps, Keyspace& keyspace) {
  // Nothing signals a change of the free space.
  constexpr absl::Duration kMaxWait = absl::Seconds(1);
  MutexLock lock(deps.mu);
  CompactionScheduler& compactions = keyspace.compactions();
  const uint64_t failures = compactions.failures();
  const auto has_failed = [&]() LISSOM_DB_LOCKED {
    return deps.state.closing() || !deps.writes.latched().ok() ||
           compactions.failures() != failures;
  };
  const auto over = [&]() LISSOM_DB_LOCKED {
    return has_failed() ||
           !compactions.Splits(keyspace.version(),
                               deps.compactions.CurrentConditions());
  };
  if (over()) return false;
  bool has_ended = false;
  compactions.BeginAwaitingSplits();
  Quietly([&] {
    deps.mu.AssertHeld();
    while (!over()) {
      deps.compactions.LookAgainAt(keyspace.family());
      if (!deps.compactions.TryPoke()) return;
      deps.state.AwaitUntil(deps.options.clock->Monotonic() + kMaxWait, over);
    }
    has_ended = !has_failed();
  });
  compactions.EndAwaitingSplits();
  return has_ended;
}

// A job removes the replaced tables after its plan has ended, unless iterators
// still use them.
void AwaitRemovals(const DbDeps& deps) {
  constexpr absl::Duration kMaxWait = absl::Seconds(10);
  MutexLock lock(deps.mu);
  deps.state.AwaitUntil(
      deps.options.clock->Monotonic() + kMaxWait, [&]() LISSOM_DB_LOCKED {
        return deps.space.obsolete_bytes() == 0 || deps.state.closing() ||
               deps.compactions.job().running() == 0;
      });
}

uint64_t LargestTableOf(const Keyspace& keyspace) {
  StepSize sizes;
  sizes.Add(*keyspace.version());
  return sizes.largest_table();
}

void WarnIfTooLarge(const DbDeps& deps, const Keyspace& keyspace) {
  const uint64_t bytes = LargestTableOf(keyspace);
  {
    MutexLock lock(deps.mu);
    const CompactionScheduler::Conditions conditions =
        deps.compactions.CurrentConditions();
    // Running plans give back what they write.
    if (bytes - std::min(bytes, conditions.running_budget) <=
        conditions.space.max_budget) {
      return;
    }
  }
  LogQuietly(
      *deps.options.info_log, LogLevel::kWarning, "column family ",
      Escape(FamilyNameOf(keyspace.source())), " has a table of ", bytes,
      " bytes, which is more than the free disk space. Until the table can "
      "be split, the space of its overwritten values cannot be reclaimed");
}

}  // namespace

void SplitHugeTables(const DbDeps& deps, Keyspace& keyspace) {
  deps.space.MeasureFree();
  {
    // A trim may wait for the removal of the file's old name.
    MutexLock lock(deps.mu);
    keyspace.compactions().NoteSpace();
  }
  // An iterator of the caller may keep a trim from going on. A few splits in a
  // row may be those of other tables.
  constexpr int kMaxInVain = 10;
  uint64_t largest = UINT64_MAX;
  for (int in_vain = 0; in_vain < kMaxInVain && AwaitSplits(deps, keyspace);) {
    AwaitRemovals(deps);
    deps.space.MeasureFree();
    const uint64_t now = LargestTableOf(keyspace);
    in_vain = now < largest ? 0 : in_vain + 1;
    largest = std::min(largest, now);
  }
  WarnIfTooLarge(deps, keyspace);
}

}  // namespace lissom
