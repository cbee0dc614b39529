#include "src/distributed/member/api/callback_thread.h"

#include <utility>

#include "util/error.h"
#include "util/guarded.h"
#include "util/threads/background_thread.h"

namespace lissom {

CallbackThread::CallbackThread() {
  MutexLock lock(mu_);
  thread_ = StartBackgroundThread("lissom-callback", [this] { Run(); });
  id_ = thread_.get_id();
}

absl::StatusOr<CallbackThread::Place> CallbackThread::Begin(Callback callback) {
  std::list<PendingCall> call(1);
  call.front().callback = std::move(callback);
  const auto place = call.begin();
  MutexLock lock(mu_);
  if (closed_) return ClosedError();
  begun_.splice(begun_.end(), call);
  return place;
}

void CallbackThread::Finish(Place place,
                            absl::StatusOr<cluster::Reply> result) noexcept {
  Quietly([&] {
    if (!result.ok()) result = CopyForThread(result.status());
  });
  MutexLock lock(mu_);
  place->result = std::move(result);
  finished_.splice(finished_.end(), begun_, place);
  changed_.Signal();
}

void CallbackThread::Post(std::function<void()> task) {
  std::list<PendingCall> call(1);
  call.front().callback =
      [task = std::move(task)](const absl::StatusOr<cluster::Reply>& /*none*/) {
        task();
      };
  MutexLock lock(mu_);
  finished_.splice(finished_.end(), call);
  changed_.Signal();
}

void CallbackThread::Close() {
  std::thread thread;
  {
    MutexLock lock(mu_);
    closed_ = true;
    changed_.Signal();
    thread.swap(thread_);
  }
  if (thread.joinable()) thread.join();
}

bool CallbackThread::IsThisThread() const {
  MutexLock lock(mu_);
  return id_ == std::this_thread::get_id();
}

void CallbackThread::Run() {
  while (true) {
    std::list<PendingCall> calls;
    {
      MutexLock lock(mu_);
      while (finished_.empty() && !(closed_ && begun_.empty())) {
        changed_.Wait(mu_);
      }
      if (finished_.empty()) {
        id_ = {};
        return;
      }
      calls.splice(calls.end(), finished_);
    }
    for (; !calls.empty(); calls.pop_front()) {
      PendingCall& pending = calls.front();
      Quietly([&] { pending.callback(std::move(pending.result)); });
    }
  }
}

}  // namespace lissom
