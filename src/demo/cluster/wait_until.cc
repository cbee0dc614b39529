#include "src/demo/cluster/wait_until.h"

#include <memory>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "lissom/clock.h"
#include "util/status_macros.h"

namespace lissom::tools {

absl::Status WaitUntil(const std::string& what, absl::Duration timeout,
                       absl::FunctionRef<absl::StatusOr<bool>()> done) {
  const std::shared_ptr<Clock> clock = Clock::System();
  const absl::Duration end = clock->Monotonic() + timeout;
  while (clock->Monotonic() < end) {
    LISSOM_ASSIGN_OR_RETURN(const bool is_done, done());
    if (is_done) return absl::OkStatus();
    absl::SleepFor(absl::Milliseconds(5));
  }
  return absl::DeadlineExceededError(absl::StrCat("timed out after ",
                                                  absl::FormatDuration(timeout),
                                                  " of waiting until ", what));
}

}  // namespace lissom::tools
