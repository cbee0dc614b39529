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
#include "src/member/numeric_address.h"
#include "src/tools/terminal.h"

namespace lissom::tools {

struct KnownKey {
  using Value = std::optional<std::string>;  // nullopt: the key is not there.

  std::string name;
  // The first one is that of the last acknowledged write. The others are those
  // of writes with an unknown fate, each of which may still happen.
  std::vector<Value> values = {std::nullopt};

  // A write of `value` has ended with `status`, which is RedisClient's.
  void TakeWrite(std::string value, const absl::Status& status);

  // False: no write can have left what a reader got.
  bool TakeRead(const Value& value);
};

// Reads `keys` through `server` and compares. Adds each to `progress`.
// kDataLoss: some do not have a value that they may have; the message says how
// many, and describes the first. Others: the server did not answer.
absl::Status Compare(const NumericAddress& server, std::span<KnownKey> keys,
                     Progress& progress);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_DEMO_CLUSTER_KNOWN_KEY_H_
