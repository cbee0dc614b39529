// KnownKey is a key with the values that it may have, as far as the client that
// writes it can know:
//
//   SET a 1 -> OK         1
//   SET a 2 -> UNKNOWN    1 or 2
//   GET a   -> 2          2
#ifndef LISSOM_SRC_DEMO_CLUSTER_KNOWN_KEY_H_
#define LISSOM_SRC_DEMO_CLUSTER_KNOWN_KEY_H_

#include <optional>
#include <span>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "src/distributed/net/sockets/numeric_address.h"
#include "src/tools/terminal.h"

namespace lissom::tools {

struct KnownKey {
  using Value = std::optional<std::string>;  // nullopt: the key is not there.

  std::string name;
  // The first value comes from the last acknowledged write. The others come
  // from writes with an unknown outcome, which may still take effect.
  std::vector<Value> values = {std::nullopt};

  // Records a write of `value` for which RedisClient returned `status`.
  void TakeWrite(std::string value, const absl::Status& status);

  // Records a read. Returns false if no write can explain `value`.
  bool TakeRead(const Value& value);
};

// Reads `keys` through `server`, checks them, and counts each in `progress`.
// kDataLoss: some keys have an impossible value; the message says how many, and
// describes the first. Other errors: the server did not answer.
absl::Status Compare(const NumericAddress& server, std::span<KnownKey> keys,
                     Progress& progress);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_DEMO_CLUSTER_KNOWN_KEY_H_
