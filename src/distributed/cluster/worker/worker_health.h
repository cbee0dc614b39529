// WorkerHealth is what a worker contributes to the ServerReport of its server.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_WORKER_WORKER_HEALTH_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_WORKER_WORKER_HEALTH_H_

#include <cstddef>
#include <cstdint>

namespace lissom::cluster {

struct WorkerHealth {
  uint64_t doubts = 0;  // See Worker::CheckReplicas. 0: no check has begun.
  // See ReplicaCheck. Foreign records that wait count as one open partition.
  size_t partitions = 0;
  size_t open_partitions = 0;
  bool is_behind = true;
  size_t silent_servers = 0;
  // See Store.
  size_t damaged_records = 0;
  size_t unreadable_slots = 0;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_WORKER_WORKER_HEALTH_H_
