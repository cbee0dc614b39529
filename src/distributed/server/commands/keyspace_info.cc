#include "src/distributed/server/commands/keyspace_info.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "src/distributed/cluster/map/map.h"
#include "util/guarded.h"
#include "util/threads/background_thread.h"

namespace lissom::server {

void KeyspaceInfo::Refresh(Done done) {
  const absl::Duration now = clock_->Monotonic();
  absl::Duration wait;
  {
    MutexLock lock(mu_);
    if (!is_running_ && !stopped_ && now >= due_) {
      if (thread_.joinable()) thread_.join();  // It has done its work.
      thread_ =
          StartBackgroundThread("lissom-keyspace", [this] { MakeEstimate(); });
      is_running_ = true;
      began_ = now;
    }
    if (is_running_) wait = began_ + kMaxWait - now;
  }
  if (wait <= absl::ZeroDuration()) return done(*this);
  waits_.Add(wait, [this, done = std::move(done)](const absl::Status&) {
    done(*this);
  });
}

void KeyspaceInfo::Stop() {
  std::thread thread;
  {
    MutexLock lock(mu_);
    stopped_ = true;
    thread.swap(thread_);
  }
  if (thread.joinable()) thread.join();
}

void KeyspaceInfo::MakeEstimate() {
  const absl::StatusOr<cluster::KeyCounts> counts =
      Guarded([this] { return estimate_(); });
  const absl::Duration now = clock_->Monotonic();
  MutexLock lock(mu_);
  if (counts.ok()) counts_ = *counts;
  due_ = now + std::min(20 * (now - began_), absl::Seconds(10));
  is_running_ = false;
  ended_.Signal();
}

absl::Status KeyspaceInfo::AwaitEstimate(absl::Duration timeout) {
  MutexLock lock(mu_);
  if (is_running_) ended_.WaitFor(mu_, timeout);
  return is_running_ ? absl::UnavailableError("") : absl::OkStatus();
}

std::string KeyspaceInfo::Section(int eventual_db, double share) const {
  const auto part = [share](uint64_t count) {
    return std::llround(static_cast<double>(count) * share);
  };
  std::string text = "# Keyspace\r\n";
  MutexLock lock(mu_);
  for (int number = 0; number < cluster::kSelectableDatabases; ++number) {
    const cluster::KeyCount& count = counts_[static_cast<size_t>(
        cluster::SwapEventual(number, eventual_db))];
    if (part(count.keys) == 0) continue;
    absl::StrAppend(&text, "db", number, ":keys=", part(count.keys),
                    ",expires=", part(count.expiring), ",avg_ttl=0\r\n");
  }
  return text;
}

}  // namespace lissom::server
