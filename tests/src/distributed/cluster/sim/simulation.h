// Simulation runs a cluster and its clients for a while, in virtual time and
// from one seed. While faults happen, the clients read and write a few keys.
// Then all faults end, and the cluster must recover: each call is answered, the
// owners of each key store the same again, each server answers again, and what
// all clients have seen of each key is linearizable. Clients of the eventual
// database have promises of their own, which VersionHistory checks.
//
// Faults: messages are lost, late and doubled; links are cut in one direction
// or in both; servers pause, are killed between any two of their steps, and
// lose power; disks fill, and fail to read and to write; clocks are wrong. If
// it is wanted, the map changes, and copies move meanwhile. Then, with voters,
// servers are also started with old copies of their directories, which the
// others must refuse.
//
// Progress is checked too. Without faults every call must succeed, also while
// the map changes. LastingFault says what must hold while one fault lasts.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SIMULATION_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SIMULATION_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "src/distributed/cluster/calls/worker_options.h"
#include "tests/src/distributed/cluster/sim/history.h"
#include "tests/src/distributed/cluster/sim/lasting_fault.h"
#include "tests/src/distributed/cluster/sim/rolling_upgrade.h"
#include "tests/src/distributed/cluster/sim/simulated_backups.h"
#include "tests/src/distributed/cluster/sim/simulated_cluster.h"
#include "tests/src/distributed/cluster/sim/simulated_spares.h"
#include "tests/src/distributed/cluster/sim/simulated_sweeps.h"
#include "tests/src/distributed/cluster/sim/simulated_waits.h"
#include "tests/src/distributed/cluster/sim/simulation_options.h"
#include "tests/src/distributed/cluster/sim/value_clients.h"
#include "tests/src/distributed/cluster/sim/version_clients.h"

namespace lissom::cluster {

struct SimulationResult {
  std::string error;  // Empty: all was right.
  // The error is that clients saw something wrong. Of a strong key: no order
  // explains it.
  bool wrong_history = false;
  uint64_t answered = 0;  // Calls that had an answer,
  uint64_t refused = 0;   // that certainly wrote nothing,
  uint64_t unknown = 0;   // and those of which nobody knows.
  uint64_t kills = 0;
  uint64_t power_cuts = 0;           // Among the kills.
  uint64_t maps = 0;                 // That followed each other.
  uint64_t refused_directories = 0;  // Old copies.
  uint64_t checked_calls = 0;        // By LastingFault.
  uint64_t swept = 0;                // Tombstones, at all servers.
  SimulatedSpares::Counts spares = {};
  // While the faults last, of all servers that the map has at each moment.
  uint64_t server_seconds = 0;
  uint64_t backups = 0;  // Pauses for them.
  PathCounts paths = {};
};

class Simulation {
 public:
  explicit Simulation(const SimulationOptions& options);

  SimulationResult Run();

 private:
  uint64_t NextTimestamp() { return ++last_timestamp_; }
  ServerNumber DrawServer() { return cluster_.DrawServer(); }

  void RunAndCountServers();
  void DrawNetwork();
  void DisturbLater();
  void Disturb();
  absl::Duration DrawOutage(absl::Duration least, absl::Duration usual);
  void ChangeMapLater();
  void ChangeMap();
  int CountDataServers() const;
  bool NeedsServer() const;
  void UseOldDirectory(ServerNumber number);
  void ReplaceLater(ServerNumber number);
  void RemoveUnreachableLater();
  void KillForAWhile(ServerNumber number);
  void KillNearCommit(ServerNumber number);
  void CutForAWhile(ServerNumber number, Time end);
  void CutOneLink(ServerNumber number);
  void PauseAgainAndAgain(ServerNumber number, int times);
  void StopForAWhile(ServerNumber number);
  void FillDiskUntil(ServerNumber number, Time end);
  void BoundDisksUntil(ServerNumber number, Time end);
  void SetClockWrongUntil(Time end);
  void EndFaults();

  void CallLater();
  void BeginCall(ServerNumber number);
  void Count(const absl::Status& status);
  void EndCall(const std::string& key, RecordedCall call,
               const absl::StatusOr<Reply>& reply);
  void CheckTime(ServerNumber number, Time begin);
  std::string DrawKey();

  // These return what is wrong; empty: nothing.
  std::string AwaitOwners();
  std::string AwaitLevel();
  std::string FinishSpares();
  std::string AwaitEqualCopies();
  std::string FinishWaits() {
    return waits_.has_value() ? waits_->Finish() : "";
  }
  std::string FinishSweeps();
  std::string CallEveryServer();
  std::string FindWrongHistory() const;
  bool CallAfterAll(ServerNumber number, RecordedCall::Kind kind,
                    const std::string& key);

  const SimulationOptions options_;
  const absl::Duration timeout_;  // Of a client.
  SimulatedCluster cluster_;
  Random& random_;
  std::vector<int> fault_kinds_;
  absl::Duration between_faults_;
  bool restores_directories_ = false;
  std::optional<SimulatedCluster::OldDirectory> old_directory_;
  ServerNumber lost_ = 0;  // It had an old directory, and is to be replaced.
  absl::Duration between_calls_ = absl::Milliseconds(60);  // Of a client.
  bool calm_ = false;  // No more faults, and no more calls of clients.
  std::vector<std::string> keys_;
  std::map<std::string, History> histories_;
  VersionClients version_clients_;
  ValueClients value_clients_{cluster_};
  // What a client has seen last of each key. A SET that expects it often
  // succeeds.
  std::map<std::string, int64_t> last_seen_;
  std::optional<LastingFault> lasting_;
  std::optional<SimulatedSweeps> sweeps_;
  std::optional<SimulatedSpares> spares_;
  std::optional<SimulatedBackups> backups_;
  std::optional<SimulatedWaits> waits_;
  std::optional<RollingUpgrade> upgrade_;
  uint64_t last_timestamp_ = 0;
  SimulationResult result_;
};

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SIMULATION_H_
