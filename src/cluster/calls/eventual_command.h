// What is special about commands on the eventual database: which of them are
// possible, how many copies they need, and what a read answers.
#ifndef LISSOM_SRC_CLUSTER_CALLS_EVENTUAL_COMMAND_H_
#define LISSOM_SRC_CLUSTER_CALLS_EVENTUAL_COMMAND_H_

#include <cstddef>
#include <cstdint>

#include "absl/status/status.h"
#include "src/cluster/record/context.h"
#include "src/cluster/record/versions.h"
#include "src/cluster/wire/message.h"

namespace lissom::cluster {

// kInvalidArgument: the eventual database cannot do this, or a key does not
// have as many copies as the command wants. OK: the rest, and what is not for
// the eventual database.
absl::Status CheckEventual(const Command& command, size_t copies);

// How many copies `wanted` stands for: a field of a Level that was checked.
size_t CopiesOf(int wanted, size_t copies);

// Where contexts of the command's key are valid. `hash_seed` is that of
// WorkerOptions.
ContextScope ScopeOf(const Command& command, uint64_t hash_seed);

// The reply to a kGet when this is the record of its key.
Reply ReplyToGet(const Command& command, const VersionedRecord& record,
                 uint64_t hash_seed);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_CLUSTER_CALLS_EVENTUAL_COMMAND_H_
