#include "src/distributed/member/settling.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "util/status_macros.h"
#include "util/threads/mutex.h"

namespace lissom {
namespace {

// Poll, because there is no notification when a server is heard again.
constexpr absl::Duration kLook = absl::Milliseconds(100);

void PauseFor(absl::Duration time) {
  Mutex mu;
  CondVar unused;
  MutexLock lock(mu);
  unused.WaitFor(mu, time);
}

// Uses only what this server knows.
absl::Status AwaitLocally(const SettlingParts& parts, absl::Duration end) {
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

}  // namespace

absl::Status AwaitSettling(const SettlingParts& parts, absl::Duration timeout) {
  const absl::Duration end = parts.clock.Monotonic() + timeout;
  LISSOM_RETURN_IF_ERROR(AwaitLocally(parts, end));
  // A server that has left cannot ask the voters, and uses its last map.
  while (parts.confirm_map != nullptr && parts.is_ready()) {
    absl::Status confirmed = parts.confirm_map();
    LISSOM_RETURN_IF_ERROR(AwaitLocally(parts, end));
    if (confirmed.ok() || !parts.is_ready()) break;
    if (!absl::IsUnavailable(confirmed)) return confirmed;
    const absl::Duration left = end - parts.clock.Monotonic();
    if (left <= absl::ZeroDuration()) {
      return absl::UnavailableError(
          "this server could not check in time with the voters that its map is "
          "the newest: try again");
    }
    PauseFor(std::min(left, kLook));
  }
  return absl::OkStatus();
}

}  // namespace lissom
