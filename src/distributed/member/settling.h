// A cluster is settled when no data have to move and all its servers are
// healthy. Two different parts of a server know these things, and the map may
// change between the two questions.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_SETTLING_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_SETTLING_H_

#include <functional>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "lissom/clock.h"
#include "src/distributed/cluster/map/map.h"

namespace lissom {

struct SettlingParts {
  Clock& clock;
  std::function<std::shared_ptr<const cluster::Map>()> map;
  std::function<bool()> is_ready;
  std::function<absl::Status(absl::Duration)>
      await_moves;                               // Node::AwaitSettled.
  std::function<std::string()> describe_absent;  // Empty: all are healthy.
  // Returns OK when `map` is at least as new as all maps that were decided
  // before the call. Null: the map is taken as it is.
  std::function<absl::Status()> confirm_map = nullptr;
};

// See Member::AwaitSettled.
absl::Status AwaitSettling(const SettlingParts& parts, absl::Duration timeout);

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_SETTLING_H_
