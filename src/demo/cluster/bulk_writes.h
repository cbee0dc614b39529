// These functions write many keys concurrently and collect the answers.
#ifndef LISSOM_SRC_DEMO_CLUSTER_BULK_WRITES_H_
#define LISSOM_SRC_DEMO_CLUSTER_BULK_WRITES_H_

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "src/demo/cluster/redis_client.h"
#include "src/distributed/net/sockets/numeric_address.h"

namespace lissom::tools {

using Answers = std::vector<absl::Status>;  // One for each key.

// How many of the answers have this code.
uint64_t Count(const Answers& answers, absl::StatusCode code);

// Returns `count` names, each the prefix followed by a number, starting at 0.
std::vector<std::string> NumberedNames(const std::string& prefix, size_t count);

// Sets all keys to `value`.
Answers SetAll(RedisClient& client, const std::vector<std::string>& names,
               const std::string& value);

struct CutAnswers {
  Answers left;
  Answers right;
};
// Sets all keys to "left" through the first of `servers` and, at the same time,
// to "right" through the last. The network is cut between these two.
CutAnswers SetOnBothSides(std::span<const NumericAddress> servers,
                          const std::vector<std::string>& names,
                          RedisClient::Database database);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_DEMO_CLUSTER_BULK_WRITES_H_
