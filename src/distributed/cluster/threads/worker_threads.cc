#include "src/distributed/cluster/threads/worker_threads.h"

#include <algorithm>
#include <utility>

#include "lissom/clock.h"
#include "src/distributed/cluster/map/hash_slot.h"
#include "util/guarded.h"
#include "util/random.h"

namespace lissom::cluster {

absl::Status WorkerThreads::Start(WorkerThread::Parts parts) {
  first_map_ = parts.map;
  on_caught_up_ = parts.on_caught_up;
  {
    MutexLock lock(mu_);
    empty_.assign(parts.workers, false);
  }
  absl::Status status = Guarded([&] {
    for (parts.worker = 0; parts.worker < parts.workers; ++parts.worker) {
      parts.on_caught_up = [this, worker = parts.worker](CaughtUp caught_up) {
        Report(worker, std::move(caught_up));
      };
      workers_.push_back(std::make_unique<WorkerThread>(parts, SystemSeed()));
    }
    return absl::OkStatus();
  });
  if (!status.ok()) workers_.clear();
  return status;
}

void WorkerThreads::Report(size_t worker, CaughtUp caught_up) {
  {
    MutexLock lock(mu_);
    empty_[worker] = caught_up.is_empty;
    caught_up.is_empty = std::all_of(empty_.begin(), empty_.end(),
                                     [](bool is_empty) { return is_empty; });
  }
  if (caught_up != CaughtUp()) on_caught_up_(std::move(caught_up));
}

void WorkerThreads::Submit(Call call, absl::Duration timeout,
                           WorkerThread::Done done) {
  const PartitionNumber partition = first_map_->PartitionOf(call.slot());
  WorkerOf(partition).Submit(partition, std::move(call), timeout,
                             std::move(done));
}

void WorkerThreads::CallAll(std::vector<TaggedCall> calls,
                            const std::shared_ptr<ResultSink>& sink) {
  const auto is_alone = [](const TaggedCall& tagged) { return tagged.alone; };
  if (workers_.size() == 1 &&
      std::all_of(calls.begin(), calls.end(), is_alone)) {
    return workers_[0]->CallAll(std::move(calls), sink);
  }
  std::vector<TaggedCall> in_order;
  std::vector<std::vector<TaggedCall>> by_worker(workers_.size());
  for (TaggedCall& tagged : calls) {
    const PartitionNumber partition =
        first_map_->PartitionOf(tagged.call.slot());
    (tagged.alone ? in_order : by_worker[partition % workers_.size()])
        .push_back(std::move(tagged));
  }
  workers_[0]->CallAll(std::move(in_order), sink);
  for (size_t i = 0; i < workers_.size(); ++i) {
    workers_[i]->CallAll(std::move(by_worker[i]), sink);
  }
}

void WorkerThreads::Receive(ServerNumber from, uint64_t link,
                            std::vector<Message> messages) {
  std::vector<std::vector<Message>> by_worker(workers_.size());
  for (Message& message : messages) {
    if (message.partition >= first_map_->partitions.size()) continue;
    std::vector<Message>& own = by_worker[message.partition % workers_.size()];
    if (own.empty()) own.reserve(messages.size() / workers_.size() + 1);
    own.push_back(std::move(message));
  }
  for (size_t i = 0; i < workers_.size(); ++i) {
    if (!by_worker[i].empty())
      workers_[i]->Receive(from, link, std::move(by_worker[i]));
  }
}

void WorkerThreads::Adopt(const std::shared_ptr<const Map>& map) {
  for (const std::unique_ptr<WorkerThread>& worker : workers_)
    worker->Adopt(map);
}

void WorkerThreads::LoseLink(ServerNumber server) {
  for (const std::unique_ptr<WorkerThread>& worker : workers_)
    worker->LoseLink(server);
}

void WorkerThreads::GainLink(ServerNumber server) {
  for (const std::unique_ptr<WorkerThread>& worker : workers_)
    worker->GainLink(server);
}

void WorkerThreads::Retire(absl::Duration limit) {
  const absl::Duration end = Clock::System()->Monotonic() + limit;
  for (const std::unique_ptr<WorkerThread>& worker : workers_) worker->Retire();
  for (const std::unique_ptr<WorkerThread>& worker : workers_) {
    worker->AwaitRetired(end);
  }
}

void WorkerThreads::RescueCalls() {
  for (const std::unique_ptr<WorkerThread>& worker : workers_)
    worker->RescueCalls();
}

void WorkerThreads::Interrupt(const absl::Status& why) {
  for (const std::unique_ptr<WorkerThread>& worker : workers_)
    worker->Interrupt(why);
}

void WorkerThreads::Stop() {
  for (const std::unique_ptr<WorkerThread>& worker : workers_) worker->Stop();
}

void WorkerThreads::Fail(const absl::Status& why) {
  for (const std::unique_ptr<WorkerThread>& worker : workers_)
    worker->Fail(why);
}

}  // namespace lissom::cluster
