// What a command does to the value of its key.
#ifndef LISSOM_SRC_CLUSTER_CALLS_COMMAND_H_
#define LISSOM_SRC_CLUSTER_CALLS_COMMAND_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/cluster/wire/message.h"

namespace lissom::cluster {

struct Outcome {
  bool writes = false;
  // What it writes; nullopt: it deletes the key.
  std::optional<std::string> value = std::nullopt;
  absl::StatusOr<Reply> reply;
};

// kInvalidArgument: the key or a value is over its limit (message.h), or the
// context is over that of a value.
absl::Status CheckSize(const Command& command);

// Whether it is a SET without a condition, which does not depend on the current
// value.
bool IsBlind(const Command& command);

// Applies the command as Redis does. `present` is nullopt if the key is absent.
// The reply is kFailedPrecondition if INCR finds no integer or would overflow.
Outcome Apply(const Command& command,
              const std::optional<std::string>& present);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_CALLS_COMMAND_H_
