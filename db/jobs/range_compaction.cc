// The functions of CompactionManager in which a caller waits for a key range.
#include <algorithm>
#include <string>
#include <vector>

#include "db/jobs/compaction_manager.h"
#include "db/output/job_packing.h"
#include "util/error.h"
#include "util/status_macros.h"
#include "util/threads/on_stop.h"
#include "util/threads/sync_point.h"

namespace lissom {

absl::Status CompactionManager::EraseSharedPhrases(
    const CompactRangeOptions& options, Family& family,
    std::optional<std::string_view> begin,
    std::optional<std::string_view> end) {
  const auto check_cancelled = [&] {
    if (options.stop.stop_requested())
      return absl::CancelledError("the compaction was stopped");
    MutexLock lock(deps_.mu);
    return deps_.state.closing() ? ClosedError() : absl::OkStatus();
  };
  // A compaction that began before the call may copy a dictionary to a table
  // outside the ranges that were found. The first round waits for it.
  for (int round = 0; round < 2; ++round) {
    LISSOM_ASSIGN_OR_RETURN(const std::vector<ClosedKeyRange> ranges,
                            RangesWithPhrasesOf(*family.keyspace().version(),
                                                begin, end, check_cancelled));
    if (ranges.empty()) break;
    for (const ClosedKeyRange& range : ranges) {
      LISSOM_RETURN_IF_ERROR(CompactRange({.stop = options.stop}, family,
                                          range.first, range.last));
    }
  }
  return absl::OkStatus();
}

absl::Status CompactionManager::CompactRange(
    const CompactRangeOptions& options, Family& family,
    std::optional<std::string_view> begin,
    std::optional<std::string_view> end) {
  Keyspace& keyspace = family.keyspace();
  std::shared_ptr<const ManualCompaction> request;
  {
    MutexLock lock(deps_.mu);
    agenda_.Add(family.id);
    const ExpiryTime expired_by =
        std::max(deps_.snapshots.ExpiredForAll(),
                 deps_.snapshots.eras().current().before().oldest);
    request = keyspace.compactions().AddManual(
        std::optional<std::string>(begin), std::optional<std::string>(end),
        options, keyspace.version(), expired_by,
        keyspace.source().open_tables->dictionary_bytes() != 0);
    job_.Poke();
  }
  const OnStop on_stop(options.stop, [&] {
    MutexLock lock(deps_.mu);
    keyspace.compactions().Cancel(*request);
    deps_.state.SignalAll();
  });
  MutexLock lock(deps_.mu);
  // Keep what has ended the wait: a Resume may accept writes again right after
  // it.
  absl::Status refused;
  deps_.state.Await([&]() LISSOM_DB_LOCKED {
    refused = deps_.writes.latched();
    return request->done() || deps_.state.closing() || !refused.ok() ||
           family.reader().dropped();
  });
  LISSOM_SYNC_POINT("CompactionManager:RangeAwaited");
  // The caller wants the space back.
  if (request->done() && request->status().ok()) deps_.cleaner.AwaitRemovals();
  if (family.reader().dropped()) return DroppedFamilyError();
  // A compaction whose edit has failed ends as cancelled. The cause is latched.
  const bool is_latched = absl::IsCancelled(request->status()) &&
                          !options.stop.stop_requested() && !refused.ok();
  if (request->done() && !is_latched) return CopyForThread(request->status());
  return deps_.state.closing() ? ClosedError() : refused;
}

}  // namespace lissom
