#include "db/jobs/manifest_wait.h"

#include <optional>

namespace lissom {

absl::Status WaitForManifest(DbState& state, WritePath& writes,
                             const Patience& patience) {
  std::optional<StallCause> cause;
  {
    MutexLock lock(state.mu());
    cause = state.editing();
  }
  if (!cause.has_value()) return absl::OkStatus();
  return writes.Stall(*cause, patience, [&] {
    MutexLock lock(state.mu());
    return state.AwaitEdits(patience.deadline);
  });
}

}  // namespace lissom
