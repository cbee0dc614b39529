// WorkerThreads holds all workers of a server. They start together, when the
// server may work. The assignment of partitions to workers never changes,
// whichever servers own the partitions.
//
// Threads: Start is for one thread, and comes first. The rest is thread-safe,
// also if there are no workers yet: then it has no effect, but Submit and
// Receive need them.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_WORKER_THREADS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_WORKER_THREADS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/threads/worker_thread.h"
#include "src/distributed/cluster/wire/message.h"
#include "util/threads/mutex.h"

namespace lissom::cluster {

class WorkerThreads {
 public:
  // Starts `parts.workers` workers. `parts.on_caught_up` reports for the whole
  // server, which is empty when all workers are. After an error there are no
  // workers. kResourceExhausted, kInternal: a thread could not be started.
  absl::Status Start(WorkerThread::Parts parts);
  bool empty() const { return workers_.empty(); }

  // See WorkerThread. A message for a partition that does not exist is dropped.
  void Submit(Call call, absl::Duration timeout, WorkerThread::Done done);
  void CallAll(std::vector<TaggedCall> calls,
               const std::shared_ptr<ResultSink>& sink);
  void Receive(ServerNumber from, uint64_t link, std::vector<Message> messages);

  void Adopt(const std::shared_ptr<const Map>& map);
  void LoseLink(ServerNumber server);
  void GainLink(ServerNumber server);
  // Retires all workers, and waits for them for at most `limit`.
  void Retire(absl::Duration limit);
  void RescueCalls();
  void Interrupt(const absl::Status& why);
  void Stop();
  void Fail(const absl::Status& why);

 private:
  void Report(size_t worker, CaughtUp caught_up);
  WorkerThread& WorkerOf(PartitionNumber partition) {
    return *workers_[partition % workers_.size()];
  }

  // The map that the workers started with. Later maps have the same partitions.
  std::shared_ptr<const Map> first_map_;
  std::function<void(CaughtUp)> on_caught_up_;
  Mutex mu_;
  std::vector<bool> empty_ ABSL_GUARDED_BY(mu_);  // By worker.
  std::vector<std::unique_ptr<WorkerThread>> workers_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_WORKER_THREADS_H_
