// What is special about calls on the eventual database: which of them are
// possible, how many copies they need, and what a read answers.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_EVENTUAL_RULES_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_EVENTUAL_RULES_H_

#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "src/distributed/cluster/record/context.h"
#include "src/distributed/cluster/record/key_state.h"
#include "src/distributed/cluster/record/versions.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom::cluster {

// kInvalidArgument: the eventual database does not support the call, or the
// call wants more copies than a key has. Calls for the strong database
// always pass.
absl::Status CheckEventual(const Call& call, size_t copies);

// Returns the number of copies that `wanted` means. Requires: `wanted` is a
// field of a Consistency that passed CheckEventual, and is not about data
// centres.
size_t CopiesOf(int wanted, size_t copies);

// Where contexts of the call's key are valid. `hash_seed` is that of
// WorkerOptions.
ContextScope ScopeOf(const Call& call, uint64_t hash_seed);

// Returns the reply to a kGet whose key has `record`. Versions expire by
// Call::time_ms, unless their expiry is unconfirmed.
Reply ReplyToGet(const Call& call, const VersionedRecord& record,
                 uint64_t hash_seed, const UnconfirmedTimes& unconfirmed = {});

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_EVENTUAL_RULES_H_
