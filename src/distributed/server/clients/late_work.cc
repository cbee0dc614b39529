#include "src/distributed/server/clients/late_work.h"

#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/status/status.h"
#include "src/distributed/server/clients/large_calls.h"
#include "src/distributed/server/clients/shared_watches.h"
#include "util/guarded.h"
#include "util/threads/background_thread.h"

namespace lissom::server {
namespace {

class SinkOfOneCall final : public cluster::ResultSink {
 public:
  explicit SinkOfOneCall(std::function<void(CallResult)> done)
      : done_(std::move(done)) {}

  void Take(std::vector<cluster::TaggedResult> results) override {
    for (cluster::TaggedResult& result : results) {
      done_(std::move(result.reply));
    }
  }

 private:
  const std::function<void(CallResult)> done_;
};

}  // namespace

void LateWork::Start(ServerFacts* facts) {
  const std::shared_ptr<LateWork> self = shared_from_this();
  const auto submit = [self](cluster::Call call, absl::Duration timeout,
                             SharedWatches::Done done) {
    self->Submit(std::move(call), timeout, std::move(done));
  };
  facts->call = [self, watches = std::make_shared<SharedWatches>(submit)](
                    cluster::Call call, absl::Duration timeout,
                    SharedWatches::Done done) {
    if (call.watches && self->IsLarge(call)) {
      return watches->Fetch(call, timeout, std::move(done));
    }
    self->Submit(std::move(call), timeout, std::move(done));
  };
  facts->compute = [self](std::function<void()> task) {
    self->Compute(std::move(task));
  };
  thread_ = StartBackgroundThread("lissom-compute", [this] { Run(); });
}

void LateWork::Stop() {
  std::deque<std::function<void()>> dropped;
  {
    MutexLock lock(mu_);
    stopped_ = true;
    dropped.swap(tasks_);
    changed_.SignalAll();
    while (callers_ > 0) changed_.Wait(mu_);
  }
  if (thread_.joinable()) thread_.join();
}

void LateWork::Submit(cluster::Call call, absl::Duration timeout,
                      std::function<void(CallResult)> done) {
  const std::shared_ptr<cluster::ResultSink> sink =
      std::make_shared<SinkOfOneCall>(std::move(done));
  std::vector<cluster::TaggedCall> calls(1);
  calls[0].call = std::move(call);
  calls[0].timeout = timeout;
  bool stopped = false;
  {
    MutexLock lock(mu_);
    stopped = stopped_;
    if (!stopped) ++callers_;
  }
  if (stopped) {
    std::vector<cluster::TaggedResult> results(1);
    results[0].reply = absl::CancelledError("the server has stopped");
    return sink->Take(std::move(results));
  }
  const absl::Cleanup leave = [this] {
    MutexLock lock(mu_);
    if (--callers_ == 0 && stopped_) changed_.SignalAll();
  };
  keys_.CallAll(std::move(calls), sink);
}

bool LateWork::IsLarge(const cluster::Call& call) {
  MutexLock lock(mu_);
  return !stopped_ && LargeBytesOf(call, keys_.large_keys()) != 0;
}

void LateWork::Compute(std::function<void()> task) {
  MutexLock lock(mu_);
  if (stopped_) return;
  tasks_.push_back(std::move(task));
  changed_.Signal();
}

void LateWork::Run() {
  while (true) {
    std::function<void()> task;
    {
      MutexLock lock(mu_);
      while (tasks_.empty() && !stopped_) changed_.Wait(mu_);
      if (stopped_) return;
      task = std::move(tasks_.front());
      tasks_.pop_front();
    }
    Quietly([&task] { task(); });
  }
}

}  // namespace lissom::server
