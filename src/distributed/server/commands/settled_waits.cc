#include "src/distributed/server/commands/settled_waits.h"

#include <algorithm>
#include <cstddef>
#include <iterator>

#include "util/error.h"
#include "util/guarded.h"
#include "util/threads/background_thread.h"

namespace lissom::server {

SettledWaits::~SettledWaits() {
  std::thread thread;
  {
    MutexLock lock(mu_);
    stopped_ = true;
    changed_.Signal();
    thread.swap(thread_);
  }
  if (thread.joinable()) thread.join();
}

void SettledWaits::Add(absl::Duration timeout, Done done) {
  MutexLock lock(mu_);
  if (!thread_.joinable()) {
    thread_ = StartBackgroundThread("lissom-settled", [this] { Run(); });
  }
  waits_.push_back(
      {.end = clock_->Monotonic() + timeout, .done = std::move(done)});
  changed_.Signal();
}

void SettledWaits::Run() {
  while (const size_t count = AwaitWork()) {
    const absl::Status status = Guarded([this] { return await_(kLook); });
    for (const Wait& wait : TakeAnswered(count, status)) {
      Quietly([&] { wait.done(CopyForThread(status)); });
    }
  }
}

size_t SettledWaits::AwaitWork() {
  MutexLock lock(mu_);
  while (waits_.empty() && !stopped_) changed_.Wait(mu_);
  return stopped_ ? 0 : waits_.size();
}

// Waits that were added after the check began must wait for the next check.
// This check may have missed a change that their clients made just before.
std::vector<SettledWaits::Wait> SettledWaits::TakeAnswered(
    size_t count, const absl::Status& status) {
  const absl::Duration now = clock_->Monotonic();
  MutexLock lock(mu_);
  const auto last = waits_.begin() + static_cast<std::ptrdiff_t>(count);
  const auto first =
      std::stable_partition(waits_.begin(), last, [&](const Wait& wait) {
        return absl::IsUnavailable(status) && wait.end > now;
      });
  std::vector<Wait> answered(std::make_move_iterator(first),
                             std::make_move_iterator(last));
  waits_.erase(first, last);
  return answered;
}

}  // namespace lissom::server
