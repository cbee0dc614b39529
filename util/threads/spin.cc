#include "util/threads/spin.h"

#include "absl/time/time.h"
#include "util/threads/mutex.h"
#include "util/threads/sync_point.h"

namespace lissom {

void LetOthersRun(bool again) {
  if (!again) return std::this_thread::yield();
  LISSOM_SYNC_POINT("LetOthersRun:Sleeps");
  Mutex mu;
  CondVar never_signalled;
  MutexLock lock(mu);
  never_signalled.WaitFor(mu, absl::Microseconds(50));
}

}  // namespace lissom
