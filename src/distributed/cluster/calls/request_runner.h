// RunRequest gives meaning to the requests of clients, which are opaque bytes
// to the protocol. The leader of a key calls it for requests that may write,
// and the client's server for those that only read. Replicas store only
// records.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_REQUEST_RUNNER_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_REQUEST_RUNNER_H_

#include <cstddef>
#include <span>
#include <string>
#include <string_view>

#include "src/distributed/cluster/record/key_state.h"

namespace lissom::cluster {

// Runs the first of `requests` on `key`, and as many of the next ones as it
// likes, which may cost less than running each alone. Returns their number, and
// appends to their `replies`, which are opaque, too. An error of the client's
// command is such a reply. It is thread-safe, takes bounded time and memory for
// any bytes, and leaves at most kMaxValueBytes in the key.
using RunRequest = size_t (*)(std::span<const std::string_view> requests,
                              KeyState& key, std::span<std::string> replies);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CALLS_REQUEST_RUNNER_H_
