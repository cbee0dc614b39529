// VersionedKey is a key of the eventual database with the versions that it must
// have, as far as the clients that write it can know:
//
//   SET k left  -> OK                     left
//   SET k right -> OK, by another server  left and right
//   LISSOM GET k                          context C
//   LISSOM SET k both CONTEXT C -> OK     both, and no longer left and right
//
// It may also have versions from writes with an unknown outcome.
#ifndef LISSOM_SRC_DEMO_CLUSTER_VERSIONED_KEY_H_
#define LISSOM_SRC_DEMO_CLUSTER_VERSIONED_KEY_H_

#include <span>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "src/distributed/net/sockets/numeric_address.h"

namespace lissom::tools {

struct VersionedKey {
  std::string name;
  std::vector<std::string> versions = {};  // Acknowledged, and not replaced.
  std::vector<std::string> replaced = {};

  // What the last LISSOM GET has shown.
  std::vector<std::string> found = {};
  std::string context = {};

  // Records a SET that ended with `status`. Its client knew no other version.
  void TakeWrite(std::string value, const absl::Status& status);
  // Records the reply that RedisClient returned for LISSOM GET.
  void TakeRead(const std::string& reply);
  // Records that `value` was written with the context of the last read.
  void TakeReplacement(std::string value);

  // Whether the last read has shown all versions, and none that was replaced.
  bool IsRight() const;
};

bool HasSiblings(const VersionedKey& key);  // In the last read.

// Reads all keys through each server until that server returns them correctly.
// kDataLoss: a key was still wrong after 30 seconds; the message describes it.
// Other errors: a server cannot be reached.
absl::Status AwaitVersions(std::span<const NumericAddress> servers,
                           std::span<VersionedKey> keys);

// Writes one value in place of all versions that the last reads have shown.
// An error: one of the writes failed.
absl::Status ReplaceVersions(const NumericAddress& server,
                             std::span<VersionedKey> keys);

}  // namespace lissom::tools

#endif  // LISSOM_SRC_DEMO_CLUSTER_VERSIONED_KEY_H_
