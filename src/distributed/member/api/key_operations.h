// The calls that Cluster's functions on strong keys send, and what the
// replies mean. The forms with and without a callback share them.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_API_KEY_OPERATIONS_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_API_KEY_OPERATIONS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "lissom/cluster.h"
#include "src/distributed/cluster/record/key_state.h"
#include "src/distributed/cluster/wire/message.h"

namespace lissom {

cluster::Call CallOf(cluster::Call::Kind kind, std::string_view key,
                     std::string_view value = {});
absl::StatusOr<std::string> ResultOfGet(absl::StatusOr<cluster::Reply> reply);
absl::Status ResultOfWrite(absl::StatusOr<cluster::Reply> reply);

cluster::Call PutIfCall(std::string_view key,
                        std::optional<std::string_view> expected,
                        std::string_view value);
absl::StatusOr<bool> ResultOfPutIf(absl::StatusOr<cluster::Reply> reply);

absl::StatusOr<cluster::Call> PutWithExpiryCall(std::string_view key,
                                                std::string_view value,
                                                absl::Duration time_to_live);
absl::Status ResultOfPutWithExpiry(absl::StatusOr<cluster::Reply> reply);

cluster::Call TimeToLiveCall(std::string_view key);
absl::StatusOr<absl::Duration> ResultOfTimeToLive(
    absl::StatusOr<cluster::Reply> reply);

cluster::Call IncrementCall(std::string_view key, int64_t amount);
absl::StatusOr<int64_t> ResultOfIncrement(absl::StatusOr<cluster::Reply> reply);

// Shows `key` to `function`, and makes the changes that it wants.
absl::Status ApplyUpdate(const Cluster::UpdateFunction& function,
                         cluster::KeyState& key);

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_API_KEY_OPERATIONS_H_
