// Context is what a client has seen of a key in the eventual database. A read
// returns it, as text. The client passes it to its next write, which replaces
// exactly the versions that the client has seen.
//
// The text has only letters and digits, so that it can be pasted anywhere. It
// ends with a hash over the key, the clock and a secret of the cluster. The
// hash detects mistakes. It does not stop an attacker who can break XXH3, but a
// client that may write the key could delete its versions anyway.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_RECORD_CONTEXT_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_RECORD_CONTEXT_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "absl/status/statusor.h"
#include "src/distributed/cluster/record/vector_clock.h"

namespace lissom::cluster {

struct Context {
  VectorClock clock = {};
  // The client's own last write, if there are versions beside it that the
  // client has not seen. The clock cannot cover this event then: it would cover
  // earlier events of the same actor, too, and those may be such versions.
  std::optional<EventId> own = std::nullopt;

  bool operator==(const Context&) const = default;
};

// The key and the cluster for which a context is valid.
struct ContextScope {
  std::string_view key;
  uint64_t secret = 0;  // The cluster's secret. Clients never see it.
};

std::string EncodeContext(const Context& context, const ContextScope& scope);
// kInvalidArgument: `text` is damaged, or was not made for this scope.
absl::StatusOr<Context> DecodeContext(std::string_view text,
                                      const ContextScope& scope);

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_RECORD_CONTEXT_H_
