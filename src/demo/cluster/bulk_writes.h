// Writes of many keys at the same time, and what the clients are told about
// them.
#ifndef LISSOM_SRC_DEMO_CLUSTER_BULK_WRITES_H_
#define LISSOM_SRC_DEMO_CLUSTER_BULK_WRITES_H_

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "src/demo/cluster/redis_client.h"
#include "src/member/numeric_address.h"

namespace lissom::tools {

using Answers = std::vector<absl::Status>;  // One for each key.

// How many of the answers have this code.
uint64_t Count(const Answers& answers, absl::StatusCode code);

// `count` names: the prefix and a number from 0 on.
std::vector<std::string> NumberedNames(const std::string& prefix, size_t count);

// Sets all keys to `value`.
Answers SetAll(RedisClient& client, const std::vector<std::string>& names,
               const std::string& value);

struct CutAnswers {
  Answers left;
  Answers right;
};
// While the network is cut between the first and the last of `servers`, a
// client of each of them sets all keys, both at the same time: to "left" and to
// "right".
CutAnswers SetOnBothSides(std::span<const NumericAddress> servers,
                          const std::vector<std::string>& names,
                          RedisClient::Database database);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_DEMO_CLUSTER_BULK_WRITES_H_
