// Which calls are possible, and what they do to the value of their key.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_CALL_RULES_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_CALL_RULES_H_

#include <span>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/distributed/cluster/calls/request_runner.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/record/key_state.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

// kInvalidArgument: the key, a value or the request is over its limit
// (message.h), or the context is over that of a value.
absl::Status CheckSize(const Call& call);

// kInvalidArgument: no cluster with so many copies could run the call.
// Includes CheckSize and CheckEventual. kUnavailable: it is a kList.
absl::Status CheckForm(const Call& call, int copies);

// Whether its condition is kIfUntouched or kIfSame.
inline bool HasToken(const Call& call) {
  return call.condition == Call::Condition::kIfUntouched ||
         call.condition == Call::Condition::kIfSame;
}

// Applies a call that has passed CheckForm, as Redis does. A condition with
// a token counts as met, and a kFetch as a kGet: the rest of those is the
// leader's work. After an error the key is as it was.
// kFailedPrecondition: kIncrement finds no integer or would overflow, or there
// is a request and `run_request` is null.
absl::StatusOr<Reply> Apply(const Call& call, KeyState& key,
                            RunRequest run_request);

// Whether it is a kRead or a kWrite without a token.
inline bool IsPlainRequest(const Call& call) {
  return (call.kind == Call::Kind::kRead || call.kind == Call::Kind::kWrite) &&
         !HasToken(call);
}
// Applies the first of `calls`, at least one, and returns their
// Reply::value. Requires: they are plain requests, and `run_request` is not
// null.
std::vector<std::string> ApplyRequests(std::span<const Call* const> calls,
                                       KeyState& key, RunRequest run_request);

// Returns `error`, and names the way on if too few servers have answered, and
// `own`, the result of reading this server's copy, shows damage.
absl::Status WithDamage(absl::Status error, const absl::Status& own,
                        ServerNumber self, const PartitionMap& partition);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_CALL_RULES_H_
