// The part of a worker's turn that comes before the commit. WorkerThread and
// the simulator both run it, like this:
//
//   RunUntilCommit(parts, work, &output);
//   send(output.requests);
//   if (store.Commit().ok()) {
//     ordered.Deliver();
//     send(output.answers);
//   }
//
// Invariant: an answer leaves before the commit only if the turn has stored
//   nothing yet. So it neither acknowledges nor shows an unsynced write.
// Threads: call it from the thread of the worker.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_WORKER_TURN_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_WORKER_TURN_H_

#include <span>
#include <vector>

#include "absl/functional/function_ref.h"
#include "src/distributed/cluster/store/store.h"
#include "src/distributed/cluster/threads/ordered_calls.h"
#include "src/distributed/cluster/worker/link_changes.h"
#include "src/distributed/cluster/worker/worker.h"

namespace lissom::cluster {

struct TurnParts {
  Worker& worker;
  Store& store;  // The worker's.
  OrderedCalls& ordered;
  bool sync;  // Whether a commit waits for the disk.
  // Sends the answers that need not wait for the commit.
  absl::FunctionRef<void(std::vector<Outgoing>)> send_early;
};

struct TurnWork {
  Time now;
  std::span<Event> events;  // The turn may change their order.
  const LinkChanges& links;
  bool has_new_map;  // Worker::Adopt was called since the last turn.
};

// Passes `work` to the worker, and runs the ordered calls. Adds to `output`.
void RunUntilCommit(const TurnParts& parts, const TurnWork& work,
                    Output* output);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_THREADS_WORKER_TURN_H_
