#include "db/control/clock_jump.h"

#include "db/jobs/db_state.h"
#include "db/jobs/job_output.h"
#include "db/read/snapshot_list.h"
#include "db/write/write_throttle.h"
#include "util/guarded.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

absl::Status BeginAndSaveEra(const DbDeps& deps) {
  const SequenceNumber last = deps.writes.last_sequence();
  // After a crash, new values must not get the sequences of the old era.
  deps.versions.RaiseLastSequence(last);
  deps.snapshots.eras().BeginEra(last);
  VersionEdit edit;  // The VersionSet adds the jump.
  edit.needs_proof = true;
  // No write may rely on the era until a manifest has it.
  return deps.LatchIfFailed(Guarded([&] { return deps.output.Apply(edit); }));
}

}  // namespace

absl::Status HandleClockJump(const DbDeps& deps, ExpiryTime expiry,
                             const WaitLimit& wait_limit) {
  const auto lead = [&]() -> absl::Status {
    // Another write may have done it.
    if (expiry > deps.snapshots.eras().ExpiredForWrites())
      return absl::OkStatus();
    if (wait_limit.no_slowdown && deps.options.strict_no_slowdown) {
      return StalledError(StallCause::kManifest);
    }
    LISSOM_RETURN_IF_ERROR(deps.writes.SyncLogs());
    return deps.state.WithManifest(deps.writes, wait_limit,
                                   [&] { return BeginAndSaveEra(deps); });
  };
  return deps.writes.RunIfWritable(lead, wait_limit);
}

}  // namespace lissom
