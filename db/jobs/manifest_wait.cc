#include "db/jobs/manifest_wait.h"

#include <optional>

#include "absl/time/time.h"
#include "util/status_macros.h"

namespace lissom {

absl::Status WaitForManifest(DbState& state, WritePath& writes,
                             const WaitLimit& wait_limit) {
  std::optional<StallCause> cause;
  {
    MutexLock lock(state.mu());
    cause = state.editing();
  }
  if (!cause.has_value()) return absl::OkStatus();
  return writes.Stall(*cause, wait_limit, [&] {
    MutexLock lock(state.mu());
    return state.AwaitEdits(wait_limit.deadline);
  });
}

absl::Status WithManifest(DbState& state, WritePath& writes,
                          const WaitLimit& wait_limit,
                          absl::FunctionRef<absl::Status()> use) {
  std::optional<StallCause> cause;
  while (true) {
    {
      const DbState::ManifestClaim claim(state);
      cause = claim.obstacle();
      if (!cause.has_value()) return use();
    }
    if (wait_limit.deadline == absl::InfiniteDuration()) break;
    LISSOM_RETURN_IF_ERROR(WaitForManifest(state, writes, wait_limit));
  }
  // The edits of many jobs may overlap for a long time. So a leader without a
  // deadline queues for the lock with them, and its stall lasts until the end.
  absl::Status status;
  LISSOM_RETURN_IF_ERROR(writes.Stall(*cause, wait_limit, [&] {
    {
      MutexLock lock(state.mu());
      state.AwaitEdits(wait_limit.deadline);
    }
    status = use();
    return true;
  }));
  return status;
}

}  // namespace lissom
