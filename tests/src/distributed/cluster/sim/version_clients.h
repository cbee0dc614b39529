// VersionClients are the clients of the eventual database in a Simulation, and
// what they have seen.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_VERSION_CLIENTS_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_VERSION_CLIENTS_H_

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "tests/src/distributed/cluster/sim/simulated_cluster.h"
#include "tests/src/distributed/cluster/sim/version_history.h"

namespace lissom::cluster {

class VersionClients {
 public:
  using Done = std::function<void(const absl::Status&)>;

  explicit VersionClients(SimulatedCluster& cluster);

  // Makes a random call. Requires: the server is up.
  void Submit(ServerNumber number, Done done);

  // After all faults have ended: waits until no server has foreign records, and
  // reads all copies of all keys. Returns what is wrong; empty: nothing.
  std::string ReadAll();
  std::string FindError() const;

 private:
  struct Seen {
    std::string context;
    std::set<int64_t> values;
    uint64_t read_at = 0;
    size_t copies = 0;  // That were read.
    std::optional<int64_t> own;
  };
  struct Key {
    VersionHistory history;
    std::vector<Seen> contexts =
        {};  // Clients may use any of them at any time.
    size_t calls = 0;
  };

  uint64_t NextTimestamp() { return ++last_timestamp_; }
  // N. While a small cluster grows, it differs between partitions.
  size_t OwnersOf(const std::string& name) const;
  // What a call with this quorum, which ends now, counts as in the key's
  // history.
  size_t Copies(const std::string& name, int level) const;
  Consistency DrawLevel(size_t owners);
  std::string DrawKey();
  Call CallOf(Call::Kind kind, const std::string& name);

  void Read(ServerNumber number, const std::string& name, Done done);
  void TakeRead(const std::string& name, VersionRead read, const Reply& reply);
  void Put(ServerNumber number, const std::string& name, Done done);
  void TakePut(const std::string& name, VersionPut put,
               const absl::StatusOr<Reply>& reply, int write_level);

  SimulatedCluster& cluster_;
  Random& random_;
  std::vector<std::string> names_;
  std::map<std::string, Key> keys_;
  uint64_t last_timestamp_ = 0;
};

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_VERSION_CLIENTS_H_
