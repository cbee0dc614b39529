#include "db/jobs/file_cleaner.h"

#include <cstddef>
#include <set>
#include <utility>

#include "db/compaction/fit_plan.h"
#include "db/jobs/compaction_manager.h"
#include "util/guarded.h"
#include "util/threads/sync_point.h"
#include "util/threads/thread_pool.h"

namespace lissom {

FileCleaner::Removal::Removal(FileCleaner& cleaner) : cleaner_(cleaner) {
  MutexLock lock(cleaner_.deps_.mu);
  number_ = ++cleaner_.removals_begun_;
  cleaner_.LinkTo(nullptr) = this;
}

FileCleaner::Removal::~Removal() {
  MutexLock lock(cleaner_.deps_.mu);
  cleaner_.LinkTo(this) = newer_;
  cleaner_.deps_.state.SignalAll();
}

FileCleaner::FileCleaner(const DbDeps& deps)
    : deps_(deps),
      remover_({.source = deps_.source,
                .versions = deps_.versions,
                .logs = deps_.logs,
                .events = deps_.events,
                .log = *deps_.options.info_log,
                .on_error =
                    [this](const absl::Status& error) {
                      deps_.owner.OnJobResult(error);
                    },
                .space_for_logs =
                    [this](uint64_t kept) {
                      return deps_.space.SpaceForKeptLogs(deps_.versions, kept);
                    },
                .hold = deps_.hold}),
      job_(
          deps_.state, Executor::Priority::kHigh, 1,
          [this] {
            deps_.mu.AssertHeld();
            return served_requests_ != requests_ || is_retry_due_;
          },
          [this] { RunJob(); }) {}

void FileCleaner::RequestDeletion() {
  try {
    MutexLock lock(deps_.mu);
    // While space is short, the caller's next call may count on these bytes.
    if (!deps_.space.disk_is_tight() && deps_.writes.latched().ok() &&
        deps_.state.throttle().pressure(StallCause::kSpaceLimit) == 0) {
      ++requests_;
      return job_.Poke();
    }
  } catch (...) {
    return job_.RunHere();
  }
  DeleteObsoleteFiles();
}

void FileCleaner::RunJob() {
  uint64_t requests;
  bool is_retry;
  {
    MutexLock lock(deps_.mu);
    requests = requests_;
    is_retry = std::exchange(is_retry_due_, false);
  }
  if (is_retry) Quietly([this] { PublishViews(); });
  // An iterator that ends during the removal must request another run.
  Quietly([this] { WatchIterators(); });
  {
    // Flushes have the same priority, and must not wait for a slow removal.
    const ThreadPool::Absence absence(TaskQueues::kWaiting);
    DeleteObsoleteFiles();
  }
  {
    MutexLock lock(deps_.mu);
    served_requests_ = requests;
  }
  deps_.compactions.CompactAfterTask();
}

// A compaction may have had no memory for its View.
void FileCleaner::PublishViews() {
  FamilySet::Families families;  // Destroyed without the lock.
  MutexLock lock(deps_.mu);
  // While Resume runs, the current version may have a table of an active
  // memtable already.
  if (!deps_.writes.latched().ok()) return;
  families = deps_.families.InUse(deps_.versions.FamiliesWithObsoleteTables());
  for (const auto& family : families) family->keyspace().PublishView();
}

FileCleaner::Removal*& FileCleaner::LinkTo(const Removal* removal) {
  Removal** link = &oldest_removal_;
  while (*link != removal) link = &(*link)->newer_;
  return *link;
}

// Any thread removes all files that are obsolete. So the second round waits for
// threads that have taken files away from those of the first. Waiting for an
// empty list might never end.
void FileCleaner::AwaitRemovals() {
  for (int round = 0; round < 2; ++round) {
    deps_.state.Await([this, last = removals_begun_]() LISSOM_DB_LOCKED {
      return oldest_removal_ == nullptr || oldest_removal_->number_ > last ||
             deps_.state.closing();
    });
  }
}

void FileCleaner::CountSpace() {
  if (deps_.space.reserves_step() || deps_.versions.BlobFileBytes() > 0) {
    CountStep();
  } else {
    deps_.space.SetBlobStepBytes(0);
  }
  deps_.space.CountTables(
      deps_.versions, remover_.unremoved_bytes() + deps_.logs.kept().bytes());
  if (const SpaceSizes sizes = deps_.space.sizes(); sizes.limit != 0) {
    deps_.state.throttle().Set(StallCause::kSpaceLimit, LimitPressure(sizes));
  }
}

// With many families it counts less often, so a flush costs no more with them.
void FileCleaner::CountStep() {
  if (calls_until_count_ > 0 && --calls_until_count_ > 0) return;
  StepSize step;
  deps_.families.ForEach([&](const auto& family) LISSOM_DB_LOCKED {
    step.Add(*family->keyspace().version());
    ++calls_until_count_;
  });
  deps_.space.SetBlobStepBytes(step.automatic_bytes());
  if (deps_.space.reserves_step())
    deps_.space.SetStepBytes(step.bytes(/*flush_bytes=*/0));
}

// Reads may still use tables that an edit has removed. This has the iterators
// of their families call RequestDeletion when they end. Returns false if a
// family has no iterator: then a shorter read uses the tables, and a timer is
// needed.
bool FileCleaner::WatchIterators() {
  const std::set<uint32_t> ids = deps_.versions.FamiliesWithObsoleteTables();
  if (ids.empty()) return true;
  FamilySet::Families families;
  {
    MutexLock lock(deps_.mu);
    families = deps_.families.InUse(ids);
  }
  size_t with_iterators = 0;
  for (const auto& family : families) {
    family->reader().DeleteAfterIterators();
    if (family->reader().open_iterators() > 0) ++with_iterators;
  }
  return with_iterators == ids.size();
}

// Without timers, the next flush or compaction, or Close, removes the files.
void FileCleaner::TryAgainLater() {
  MutexLock lock(deps_.mu);
  if (has_timer_) return;
  const auto retry = [this] {
    {
      MutexLock fired(deps_.mu);
      has_timer_ = false;
      is_retry_due_ = true;
    }
    job_.RunHere();
  };
  // Not kLow: the only thread for compactions may run a listener, whose put
  // waits for this.
  has_timer_ =
      deps_.state.CallLater(absl::Seconds(1), Executor::Priority::kHigh, retry);
}

void FileCleaner::DeleteObsoleteFiles() {
  const Removal removal(*this);
  const uint64_t bytes_before = deps_.space.table_bytes();
  bool has_removed_tables = false;
  // If memory runs out here, the next call removes the other files. But the
  // puts that wait must be woken now.
  Quietly([&] {
    // Frees memory and closes files, so no lock may be held.
    deps_.families.Reclaim();
    has_removed_tables = remover_.RemoveTables();
    if (!WatchIterators()) TryAgainLater();
    remover_.RemoveLogsAndManifests();
    LISSOM_SYNC_POINT("FileCleaner:FilesRemoved");
  });
  // After a drop, or a delete of most data, little is left to reserve for.
  if (has_removed_tables &&
      deps_.versions.TableBytes() + deps_.versions.BlobFileBytes() <
          bytes_before / 8) {
    Quietly([&] {
      {
        MutexLock lock(deps_.mu);
        CountSpace();
      }
      deps_.space.TrimReserve();
    });
  }
  deps_.space.MeasureFree();
  MutexLock lock(deps_.mu);
  // Do this even if no table was removed: a step of a compaction may have added
  // some, and a put may wait for an attempt that TryAgainLater could not plan.
  CountSpace();
  ++deletions_;
  deps_.state.SignalAll();
  if (has_removed_tables) deps_.compactions.NoteSpace();
}

}  // namespace lissom
