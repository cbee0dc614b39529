#include "src/member/settling.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "util/threads/mutex.h"

namespace lissom {
namespace {

void PauseFor(absl::Duration time) {
  Mutex mu;
  CondVar unused;
  MutexLock lock(mu);
  unused.WaitFor(mu, time);
}

}  // namespace

absl::Status AwaitSettling(const SettlingParts& parts, absl::Duration timeout) {
  // Poll, because there is no notification when a server is heard again.
  constexpr absl::Duration kLook = absl::Milliseconds(100);
  const absl::Duration end = parts.clock.Monotonic() + timeout;
  while (true) {
    const std::shared_ptr<const cluster::Map> before = parts.map();
    absl::Status moved = parts.await_moves(end - parts.clock.Monotonic());
    if (!parts.is_ready() || (!moved.ok() && !absl::IsUnavailable(moved)))
      return moved;
    const std::string absent = parts.describe_absent();
    // Both answers must be about one map. The map that replaces an absent
    // server, or has a new rack, begins new moves.
    if (absent.empty() && moved.ok() && parts.map() != before) continue;
    if (absent.empty()) return moved;
    const absl::Duration left = end - parts.clock.Monotonic();
    if (left <= absl::ZeroDuration()) {
      return absl::UnavailableError(
          moved.ok() ? absent : absl::StrCat(moved.message(), "; ", absent));
    }
    PauseFor(std::min(left, kLook));
  }
}

}  // namespace lissom
