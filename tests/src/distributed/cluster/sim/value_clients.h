// ValueClients are the clients of a Simulation that use the second feature
// level: real requests on strings, lists and hashes in two databases, expiry,
// fetches and their tokens. They send bursts on one key, so that groups form.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_VALUE_CLIENTS_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_VALUE_CLIENTS_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "tests/src/distributed/cluster/sim/simulated_cluster.h"
#include "tests/src/distributed/cluster/sim/value_history.h"

namespace lissom::cluster {

class ValueClients {
 public:
  // Gets the status of each call, and whether the client has now finished.
  using Done = std::function<void(const absl::Status&, bool is_last)>;

  explicit ValueClients(SimulatedCluster& cluster) : cluster_(cluster) {}

  // Makes one or several random calls. Returns false and makes none if earlier
  // bursts have used up this turn. Requires: the server is up.
  bool Submit(ServerNumber number, const Done& done);

  // These return what is wrong; empty: nothing. ReadAll is for the time after
  // all faults.
  std::string ReadAll();
  std::string FindError() const;

 private:
  struct Fetched {
    ValueCall call;
    std::string token;
  };
  struct Key {
    std::string name;
    Database database;
    ValueType type;
    ValueHistory history;
    size_t calls = 0;
    size_t unsettled = 0;  // Calls that are open or unknown.
    std::optional<Fetched> fetched = std::nullopt;  // The last one.
  };

  Key& DrawKey();
  ValueCall DrawCall(Key& key);
  Call CallOf(const Key& key, const ValueCall& call);
  void NoteBegin(Key& key, ValueCall* call);
  void NoteEnd(Key& key, ValueCall call, const absl::StatusOr<Reply>& reply);
  std::vector<int64_t> NumbersOf(const std::string& resp);

  SimulatedCluster& cluster_;
  std::deque<Key> keys_;
  Key* present_[4] = {};  // The keys that are in use.
  size_t calls_ahead_ = 0;
  int64_t last_timestamp_ = 0;
};

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_VALUE_CLIENTS_H_
