#include "src/distributed/cluster/threads/watchdog.h"

#include <algorithm>
#include <memory>

#include "lissom/clock.h"
#include "util/guarded.h"

namespace lissom::cluster {

void Watchdog::Start(const Parts& parts) {
  thread_.Start("lissom-watchdog", [this, parts] { Run(parts); });
}

// Without memory a step is left out, and the next one does its work.
void Watchdog::Run(const Parts& parts) {
  const std::shared_ptr<Clock> clock = Clock::System();
  absl::Duration next_check = clock->Monotonic();
  absl::Duration wait = absl::ZeroDuration();
  while (thread_.Pause(std::min(wait, next_check - clock->Monotonic()))) {
    if (const absl::Duration now = clock->Monotonic(); now >= next_check) {
      next_check = now + SlownessCheck::kInterval;
      Quietly([&] { parts.health.Step(); });
      if (IsOfDisk(parts.health.slowness()))
        Quietly([&] { parts.workers.RescueCalls(); });
      if (parts.health.slowness() == Slowness::kDiskHangs) {
        Quietly([&] {
          parts.requests.EndOverdue(absl::UnavailableError(
              "the disk of this server hangs, and the request may still take "
              "effect: ask another server"));
        });
      }
    }
    Quietly([&] { parts.health.Send(parts.transport); });
    wait = parts.bypass.Step();
  }
  parts.bypass.End();
}

}  // namespace lissom::cluster
