// WalkKeys visits or deletes the keys of one database in the whole cluster. It
// is a client of the workers: it asks for pages of several partitions at once,
// and reads the keys about which the owners disagree.
//
// A key that exists during the whole walk is visited once. Others may be
// visited or not. The walk holds one round of pages in memory.
//
// Threads: it has none. It begins in the caller's thread, and goes on in the
// tasks that it passes to `compute`, one at a time.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_KEYS_KEY_WALK_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_KEYS_KEY_WALK_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/wire/key_page.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

struct KeyWalk {
  // It has the contract of Node::Submit.
  std::function<void(Call, absl::Duration,
                     std::function<void(absl::StatusOr<Reply>)>)>
      call = nullptr;
  // Runs the task, at once or later, in any thread.
  std::function<void(std::function<void()>)> compute = nullptr;
  absl::Duration timeout = absl::ZeroDuration();  // Of each call.
  size_t partitions = 0;                          // Of the map.

  // The calls get their database, level and time from this one.
  Call model = {};
  KeyPosition from = {};
  uint32_t end_slot = kHashSlotCount;  // The first one that is left out.
  // By partition: whether it is walked. Empty: all are.
  std::vector<bool> covers = {};
  // Not 0: the keys come in their order, and the walk stops after about so
  // many, or sooner if it meets many deleted ones.
  size_t count = 0;
  // Gets the keys, some at a time. An error ends the walk. Null: the keys are
  // deleted instead, also the expired ones.
  std::function<absl::Status(std::vector<ListedKey>&)> take = nullptr;
};

struct KeyWalkResult {
  // The first error. kUnknown: some deletes may still take effect.
  absl::Status status = absl::OkStatus();
  // Where a walk with a count has stopped. nullopt: at the end.
  std::optional<KeyPosition> next = std::nullopt;
  uint64_t deleted = 0;  // At least so many keys were deleted.
  // By partition: whether the walk has passed a record of another database. A
  // walk of all of database 0 misses no such partition.
  std::vector<bool> has_other_databases = {};
};

// Calls `done` once, unless `compute` drops a task.
void WalkKeys(KeyWalk walk, std::function<void(KeyWalkResult)> done);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_KEYS_KEY_WALK_H_
