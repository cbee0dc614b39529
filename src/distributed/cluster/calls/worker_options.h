// The options that a worker starts with.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_WORKER_OPTIONS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_WORKER_OPTIONS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>

#include "absl/status/statusor.h"
#include "src/distributed/cluster/calls/request_runner.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/map/rules.h"

namespace lissom::cluster {

class LargeKeys;

struct WorkerOptions {
  ServerNumber self = 0;
  std::shared_ptr<const Map> map;  // The initial map.
  uint64_t start = 0;  // From Numbers; unique among this server's workers.
  // Whether there are links to the other servers. If not, they are about to
  // open, and the worker is told.
  bool has_links = true;
  // The worker has the partitions p for which p % workers is `worker`.
  size_t worker = 0;
  size_t workers = 1;
  // Seeds the hashes of anti-entropy and of contexts. All servers of the
  // cluster share it, and clients do not know it.
  uint64_t hash_seed = 0;
  // Numbers::Next. Only writes to the eventual database need it.
  std::function<absl::StatusOr<uint64_t>()> next_number = nullptr;
  LeftOutRule left_out = Rule::kNone;
  RunRequest run_request = nullptr;  // Null: kRead and kWrite are refused.
  // Is told the server of each higher ballot that the worker learns. May be
  // null.
  std::function<void(PartitionNumber, ServerNumber)> on_leader = nullptr;
  LargeKeys* large_keys = nullptr;  // Is told what reads find. May be null.
  // Whether the disk can take more records of copies that move. Null: it can.
  std::function<bool()> has_space_for_copies = nullptr;
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_WORKER_OPTIONS_H_
