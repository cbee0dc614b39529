// MemberOptions says how a server of a cluster is opened.
#ifndef LISSOM_SRC_DISTRIBUTED_MEMBER_MEMBER_OPTIONS_H_
#define LISSOM_SRC_DISTRIBUTED_MEMBER_MEMBER_OPTIONS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "lissom/clock.h"
#include "lissom/cluster.h"
#include "lissom/logger.h"
#include "lissom/options.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/net/sockets/address.h"

namespace lissom {

struct MemberOptions {
  static constexpr size_t kMaxWorkers = 256;

  // The directory of the database, which is created if it is missing. Its
  // parent directory must exist.
  std::string directory;
  // Where this server listens for the others: see
  // NumericAddress::ParseToListen. A wildcard needs `advertise`. The only
  // server of a cluster may use port 0 for any free port.
  std::string address = "127.0.0.1:16379";
  // Creates a cluster of these servers, including this one. Each of them needs
  // the same list in the same order. Empty: use the list stored in the
  // directory; if the directory is new and `join` is empty, too, this server is
  // a cluster of its own. Once the cluster exists, the list may name either its
  // first servers or its current ones, also at new addresses.
  std::vector<std::string> servers;
  // How many servers keep each key once the cluster is large enough (1, 3, 5 or
  // 7), and into how many partitions the keys are divided (a power of two, 64
  // to 16384). Fixed when the cluster is created. Unset: use the values stored
  // in the directory, or 3 copies and 1024 partitions if it is new. They must
  // be unset when a server joins a cluster with a new directory.
  std::optional<int> copies;
  std::optional<int> partitions;

  // Joins the cluster that has a server at this address. Ignored when the
  // directory belongs to a cluster.
  std::string join = {};
  // The number of a server whose data are old, or which was replaced or has
  // left. 0: none. If `directory` belongs to that server, it is renamed, and
  // the server joins its cluster with a new directory. The cluster removes the
  // old server. The option has no effect on the directory of any other server,
  // including the new server that this one becomes. See rejoin.h.
  int rejoin = 0;
  // The weight counts only at the first start. A
  // server gets data in proportion to its weight, given in hundredths; with 0
  // it gets none. Copies of a key are in different data centres, and racks, if
  // there are enough. The first server must have a weight above 0. A server
  // that restarts or rejoins keeps its old value for each option left at its
  // default.
  uint32_t weight = cluster::Server::kUsualWeight;
  std::string rack = {};
  std::string data_center = {};

  // Threads that work on keys. 0: two for each processor, 4 to 32.
  size_t workers = 0;
  // If false, each server that loses power may lose its last second of writes,
  // which breaks the guarantees of the cluster.
  bool sync_every_write = true;
  // Allows addresses that other machines can reach, although TLS is not
  // required. Every program that can connect can then read and write all keys.
  bool trusted_network = false;

  // Called once, by a thread of the server, when Member::failure() is not OK
  // any more. It must not close the server. May be null.
  std::function<void()> on_failure = nullptr;

  Options db;  // Ignores create_if_missing. Needs the default comparator.
  std::shared_ptr<Clock> clock = Clock::System();
  std::shared_ptr<Logger> log;  // Not null.

  // The server joins without a weight, and has `weight` when it is needed.
  bool spare = false;
  ScalingOptions scaling = {};

  TlsOptions tls = {};

  // Where it writes its parts of backups. Empty: DefaultBackupDirectory.
  std::string backup_directory = {};

  // Where the other servers reach this one (HostAddress). Empty: at `address`.
  std::string advertise = {};
  const std::string& advertised() const {
    return advertise.empty() ? address : advertise;
  }
  net::Resolver resolver = net::Resolve;  // For the names of other servers.

  absl::Duration sweep_interval = absl::Hours(1);  // See ClusterOptions.

  // If it is not empty, the server must be the only one of its cluster, and it
  // rejects every handshake. The text is the message of these errors.
  std::string why_alone = {};

  std::optional<int> eventual_db = std::nullopt;  // See ClusterOptions.
};

// Returns the options with all addresses in canonical form, so that equal
// addresses are equal strings, and after ProtectRecords.
// kInvalidArgument: the options are invalid, whatever the directory contains.
absl::StatusOr<MemberOptions> CheckOptions(MemberOptions options);

// Returns the directory beside a server's `directory` that has its backups
// unless the operator names another one.
std::string DefaultBackupDirectory(const std::string& directory);

}  // namespace lissom

#endif  // LISSOM_SRC_DISTRIBUTED_MEMBER_MEMBER_OPTIONS_H_
