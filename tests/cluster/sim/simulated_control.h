// SimulatedControl does in the loop of the simulator what the control thread of
// a real server does: it greets the others, sends heartbeats, and decides with
// them on the next map. Standing and MapUpdates are the real ones. Only what
// Node does with them is written again here, without threads.
//
//   starts --all others have greeted, or the time is over--> ready --> failed
//
// It ends with the process of its server, at any event.
#ifndef LISSOM_TESTS_CLUSTER_SIM_SIMULATED_CONTROL_H_
#define LISSOM_TESTS_CLUSTER_SIM_SIMULATED_CONTROL_H_

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "src/cluster/control/heartbeats.h"
#include "src/cluster/node/map_updates.h"
#include "src/cluster/node/standing.h"
#include "src/cluster/node/transport.h"
#include "src/cluster/store/stored_map.h"
#include "src/cluster/wire/message.h"
#include "tests/cluster/sim/simulated_server.h"
#include "tests/cluster/sim/world.h"

namespace lissom::cluster {

class SimulatedControl final : private Transport {
 public:
  // All of it outlives the control part.
  struct Parts {
    World& world;
    SimulatedServer& server;
    SimulatedServer::Send send;
    bool waits_for_catch_up = true;  // See MapKeeper::Options.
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
  bool is_ready() const { return standing_.ready(); }
  // What links to other servers tell, and ask.
  Standing& standing() { return standing_; }
  const Standing& standing() const { return standing_; }
  // For what the workers report, and for changes of the map.
  MapUpdates& updates() { return updates_; }

  void Receive(ServerNumber from, const Message& message);

 private:
  SimulatedControl(Parts parts, const StoredPlace& place);
  absl::Status Begin(const StoredPlace& place);

  // Transport. MapUpdates only sends.
  bool Send(ServerNumber to, std::vector<Message> messages) override;
  void Reconnect() override {}
  void SetServers(std::vector<Server>) override {}

  Time now() const { return parts_.world.now(); }
  // About as long as a write takes.
  absl::Duration DrawTime();
  void RunAt(Time when);
  void Run();
  absl::Status BeginWorkersWhenMet();
  absl::Status UpdateMap();
  void Adopt(const std::shared_ptr<const Map>& map);
  void Heartbeat();
  void SendHeartbeat(const HeartbeatTable::Heartbeat& heartbeat);
  void GiveUp();

  const Parts parts_;
  const ServerNumber self_;
  Standing standing_;
  MapUpdates updates_;
  // A new directory is no old copy, so its server waits for nobody.
  const absl::Duration handshake_time_;
  Time next_heartbeat_;
  Time next_run_ = absl::InfiniteDuration();
};

}  // namespace lissom::cluster

#endif  // LISSOM_TESTS_CLUSTER_SIM_SIMULATED_CONTROL_H_
