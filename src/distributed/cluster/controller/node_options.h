// NodeOptions says how a node begins, and which cluster it belongs to.
#ifndef LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_NODE_OPTIONS_H_
#define LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_NODE_OPTIONS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/time/time.h"
#include "lissom/clock.h"
#include "lissom/cluster.h"
#include "lissom/file_system.h"
#include "lissom/logger.h"
#include "src/distributed/cluster/calls/request_runner.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/wire/server_report.h"

namespace lissom::cluster {

// How a server comes into a cluster that exists.
struct JoinOptions {
  // The weight, rack and data centre of the server. `number` names the server
  // that it replaces, whose data are lost or old; 0: it replaces none. The
  // other fields are ignored.
  Server server = {};
  // Addresses of servers of the cluster. The node asks them in turn.
  std::vector<std::string> through = {};
  // EncodeMap of an earlier map of the cluster. Servers of another one refuse.
  // Empty: any cluster will do.
  std::string map = {};
};

struct NodeOptions {
  // Where the others reach this server. It may differ from that of the last
  // start.
  std::string address;
  // If the directory belongs to no cluster yet, one of these must be set: the
  // map made from the list of servers, which contains `address`, or how to join
  // a cluster. Later they are ignored.
  std::optional<Map> map = std::nullopt;
  std::optional<JoinOptions> join = std::nullopt;
  size_t workers = 0;  // 0: by the processors, or one if it is alone.
  // If false, a power cut may lose the last second of writes on every server
  // that it hits, including writes that the cluster has acknowledged.
  bool sync_every_write = true;
  // How often it sends a heartbeat. Tests do not wait a second for each.
  absl::Duration heartbeat_interval = absl::Seconds(1);
  // How long a starting server waits for the handshakes of the others.
  absl::Duration handshake_time = absl::Seconds(5);
  // Called once, by the control thread, when the node has failed. It must not
  // stop the node. May be null.
  std::function<void()> on_failure = nullptr;
  std::shared_ptr<Clock> clock = Clock::System();
  std::shared_ptr<Logger> log;  // Not null.

  // Not 0: the server is a spare, which has this weight when it is needed.
  uint32_t spare_weight = 0;
  ScalingOptions scaling = {};  // CheckScaling accepts them.
  // Any thread may call it. May be null.
  std::function<DiskUse()> measure_disk = nullptr;

  // Where it writes its parts of backups, in the file system of its database.
  std::string backup_directory = {};
  std::shared_ptr<FileSystem> file_system = FileSystem::Posix();

  // Addresses at which other servers may be, if they are not where the map
  // says.
  std::vector<std::string> contacts = {};
  // Those that are not empty replace what the map says of this server.
  std::string rack = {};
  std::string data_center = {};
  // Only the simulator sets this, for a server that stands for a release
  // without the highest feature level.
  bool keep_level = false;

  // The time between sweeps that no operator has asked for.
  absl::Duration sweep_interval = absl::Hours(1);
  RunRequest run_request = nullptr;               // See WorkerOptions.
  std::optional<int> eventual_db = std::nullopt;  // See ClusterOptions.
};

}  // namespace lissom::cluster

#endif  // LISSOM_SRC_DISTRIBUTED_CLUSTER_CONTROLLER_NODE_OPTIONS_H_
