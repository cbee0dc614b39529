// ServerFacts: what commands such as INFO tell about the server.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_SERVER_FACTS_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_SERVER_FACTS_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/time/time.h"
#include "lissom/clock.h"
#include "lissom/logger.h"
#include "lissom/metrics.h"
#include "src/distributed/cluster/backup/backup_request.h"
#include "src/distributed/cluster/map/change.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/wire/message.h"
#include "src/distributed/server/context/command_stats.h"
#include "src/distributed/server/context/link_faults.h"
#include "src/distributed/server/context/scan_cursors.h"
#include "src/distributed/server/context/scan_share.h"
#include "src/distributed/server/context/slow_log.h"
#include "src/distributed/server/context/users.h"

namespace lissom::server {

class KeyspaceInfo;
struct Scripts;
std::shared_ptr<Scripts> NewScripts();  // script_call.cc

// Constant while the server runs. The functions do not block, and are
// thread-safe.
struct ServerFacts {
  std::string version;  // Of lissom.
  std::string address;  // Where clients connect, without the port.
  uint16_t port = 0;
  std::string directory;
  size_t max_clients = 10'000;
  bool sync_every_write = true;
  std::shared_ptr<Clock> clock = Clock::System();
  absl::Duration since;  // When the server started, by the monotonic clock.

  size_t workers = 0;
  // These return the current results of Member's functions of the same names.
  // The map is null while the server joins a cluster.
  std::function<std::shared_ptr<const cluster::Map>()> map = [] {
    return nullptr;
  };
  std::function<cluster::ServerNumber()> self = [] { return 1; };
  std::function<int()> copies = [] { return 1; };
  std::function<bool()> ready = [] { return true; };
  std::function<std::vector<cluster::ServerNumber>()> down = [] {
    return std::vector<cluster::ServerNumber>();
  };
  std::function<std::vector<cluster::ServerNumber>()> absent = [] {
    return std::vector<cluster::ServerNumber>();
  };
  std::function<std::vector<cluster::ServerNumber>()> leaders = [] {
    return std::vector<cluster::ServerNumber>();
  };
  std::function<cluster::ServerNumber(cluster::PartitionNumber)> leader_of =
      [](cluster::PartitionNumber) { return 1; };
  std::function<std::string()> status;  // As JSON: ClusterStatus.
  // These have the contracts of cluster::Node::Change and SettledWaits::Add.
  std::function<void(cluster::MapChange, absl::Duration timeout,
                     std::function<void(absl::Status)>)>
      change;
  std::function<void(absl::Duration timeout, std::function<void(absl::Status)>)>
      await_settled;
  // cluster::Node::Backup.
  std::function<void(const cluster::BackupRequest&,
                     std::function<void(cluster::BackupResult)>)>
      backup = nullptr;

  std::function<std::vector<std::string>()> status_lines = nullptr;  // ToLines.

  bool debug = false;            // DEBUG is allowed.
  LinkFaults* faults = nullptr;  // Null: there are no links to disturb.
  // SlowDisk::SetDelay. Null: DEBUG is not allowed.
  std::function<void(absl::Duration)> delay_syncs = nullptr;
  std::shared_ptr<Users> users = nullptr;  // Null: clients need no password.

  std::shared_ptr<CommandStats> stats = std::make_shared<CommandStats>();
  std::function<Metrics()> engine = [] { return Metrics(); };
  std::function<uint64_t()> resident_bytes = [] { return uint64_t{0}; };
  uint64_t max_memory = 0;  // The budget of the database. 0: none.
  uint64_t max_disk = 0;    // 0: no limit.

  // It has the contract of cluster::Node::Sweep.
  std::function<void(absl::Duration timeout, std::function<void(absl::Status)>)>
      sweep = nullptr;

  // The ClientPort sets these two. They may be called after it is gone.
  // For late replies. It has the contract of cluster::Node::Submit.
  std::function<void(cluster::Call, absl::Duration timeout,
                     std::function<void(absl::StatusOr<cluster::Reply>)>)>
      call = nullptr;
  // Runs the task soon in a thread that may compute for a while. Tasks run
  // one at a time, and are dropped when the server stops.
  std::function<void(std::function<void()> task)> compute = nullptr;

  // Member::eventual_db.
  std::function<std::optional<int>()> eventual_db = [] {
    return cluster::kOldEventualDb;
  };

  // The flags of these names.
  bool redirect = false;
  bool split_transactions = false;
  bool order_by_connection = false;
  size_t client_buffer = size_t{256} << 20;

  std::shared_ptr<SlowLog> slow_log = std::make_shared<SlowLog>();

  std::shared_ptr<ScanCursors> scan_cursors = std::make_shared<ScanCursors>();
  std::shared_ptr<ScanShare> scan_share = std::make_shared<ScanShare>();
  std::shared_ptr<KeyspaceInfo> keyspace = nullptr;  // Null: INFO has none.
  // The size of the replies that KEYS and SCAN are collecting.
  std::shared_ptr<std::atomic<size_t>> listed_bytes =
      std::make_shared<std::atomic<size_t>>(0);

  std::shared_ptr<Scripts> scripts = NewScripts();
  std::shared_ptr<Logger> log = nullptr;  // For scripts. May be null.
};

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_SERVER_FACTS_H_
