// SimulatedControl drives the real Controller of a server in the loop of the
// simulator, as Node does in its control thread.
//
// It ends with the process of its server, at any event.
#ifndef LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SIMULATED_CONTROL_H_
#define LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SIMULATED_CONTROL_H_

#include <functional>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "src/distributed/cluster/controller/controller.h"
#include "src/distributed/cluster/controller/node_options.h"
#include "src/distributed/cluster/store/stored_map.h"
#include "src/distributed/cluster/threads/transport.h"
#include "src/distributed/cluster/wire/message.h"
#include "tests/src/distributed/cluster/sim/simulated_server.h"
#include "tests/src/distributed/cluster/sim/simulated_watchdog.h"
#include "tests/src/distributed/cluster/sim/world.h"

namespace lissom::cluster {

class SimulatedControl final : private Transport, private Controller::Workers {
 public:
  // All of it outlives the control part.
  struct Parts {
    World& world;
    SimulatedServer& server;
    SimulatedServer::Send send;
    Rule left_out = Rule::kNone;
    bool keep_level = false;
    ScalingOptions scaling = {};
    // The server has stored this map, and acts under it next.
    std::function<void(const std::shared_ptr<const Map>&)> on_map;
    // The server must stop, and never start again with this directory. The
    // process has to end soon, but not in this call.
    std::function<void(const absl::Status&)> on_failure;
  };

  // For a server that has just started, and has no workers yet. Errors: those
  // of the database, and why the server must not start with this directory.
  static absl::StatusOr<std::unique_ptr<SimulatedControl>> Start(Parts parts);

  // Whether the server has workers, and may have links.
  bool is_ready() const { return controller_.ready(); }
  Controller& controller() { return controller_; }
  const Controller& controller() const { return controller_; }

  // Whether a message is for Receive, and not for a worker.
  static bool Takes(const Message& message) {
    return Controller::IsControlMessage(message.body) ||
           Bypass::IsAnswer(message);
  }
  void Receive(ServerNumber from, Message message);
  // These two require is_ready().
  void SetLinked(ServerNumber server, bool linked);
  Bypass& bypass() { return watchdog_->bypass(); }

 private:
  SimulatedControl(Parts parts, const StoredPlace& place);
  absl::Status Begin(const StoredPlace& place);

  // Transport. SimulatedCluster opens and closes the links.
  bool Send(ServerNumber to, std::vector<Message> messages) override;
  void Reconnect() override {}
  void SetServers(std::vector<Server>) override {}

  // Controller::Workers. After a failure the workers end with the process.
  absl::Status StartWorkers(const std::shared_ptr<const Map>& map,
                            ServerNumber) override {
    Transport& transport = *this;
    watchdog_.emplace(parts_.world, parts_.server, controller_.health(),
                      transport, map);
    return parts_.server.BeginWorkers();
  }
  void AdoptMap(const std::shared_ptr<const Map>& map) override {
    if (watchdog_.has_value()) bypass().Adopt(map);
    parts_.server.Adopt(map);
  }
  void FailWorkers(const absl::Status&) override {}
  void InterruptWorkers(const absl::Status&) override {
    parts_.server.InterruptWorkers();
  }

  Time now() const { return parts_.world.now(); }
  // About as long as a write takes.
  absl::Duration DrawTime();
  void RunAt(Time when);
  void Run();
  void ExpectStored(const absl::Status& status);
  void DeferHeartbeat(std::function<absl::Status()> store_and_send);
  void GiveUp();

  const Parts parts_;
  const NodeOptions options_;
  Controller controller_;
  Stopwatch& heartbeat_watch_ = controller_.health().NewStopwatch();
  std::optional<SimulatedWatchdog> watchdog_;
  Time waits_for_disk_until_ = absl::ZeroDuration();
  Time next_run_ = absl::InfiniteDuration();
};

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_SRC_DISTRIBUTED_CLUSTER_SIM_SIMULATED_CONTROL_H_
