// MemberOptions says how a server of a cluster is opened.
#ifndef LISSOM_SRC_MEMBER_MEMBER_OPTIONS_H_
#define LISSOM_SRC_MEMBER_MEMBER_OPTIONS_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "lissom/clock.h"
#include "lissom/logger.h"
#include "lissom/options.h"
#include "src/cluster/map/map.h"

namespace lissom {

struct MemberOptions {
  static constexpr size_t kMaxWorkers = 256;

  // Of the database, which is created if it is missing. The directory above it
  // must exist.
  std::string directory;
  // Where the other servers reach this one: a numeric IP address and a port
  // (numeric_address.h). A server of one may use another address each time it
  // starts, and port 0 for any that is free.
  std::string address = "127.0.0.1:16379";
  // Creates a cluster of these servers, with this one: the same list in the
  // same order on each of them. Empty: as the directory has it; if that is new,
  // and `join` is empty, too, this server is a cluster of its own. When the
  // cluster exists, the list only has to agree with it: it may have the first
  // servers, or the present ones.
  std::vector<std::string> servers;
  // How many servers keep each key, as soon as there are so many (1, 3, 5 or
  // 7), and into how many partitions the keys are divided (a power of two, 64
  // to 16384). Fixed when the cluster is created. Unset: as the directory has
  // it; if that is new, 3 copies and 1024 partitions. A new directory that
  // joins a cluster must not have them.
  std::optional<int> copies;
  std::optional<int> partitions;

  // Joins the cluster that has a server at this address. Ignored when the
  // directory belongs to a cluster.
  std::string join = {};
  // The number of a server whose data are old, or which was replaced or has
  // left. 0: none. If this is its directory, that gets another name, beside the
  // old one, and the server joins its cluster with a new one. The cluster
  // removes the old server. No effect on the directory of another server of a
  // cluster, such as the one that this one becomes. See rejoin.h.
  int rejoin = 0;
  // For a server that joins, and for the first one of a cluster. The data that
  // a server gets are in proportion to its weight, in hundredths; 0: none.
  // Copies of a key are in different data centres, and racks, if there are
  // enough. The first server must have a weight. When a server rejoins, what is
  // left as it is here is as it was.
  uint32_t weight = cluster::Server::kUsualWeight;
  std::string rack = {};
  std::string data_center = {};

  // Threads that work on keys. 0: two for each processor, 4 to 32.
  size_t workers = 0;
  // False: a power cut may take the last second of all servers that it hits,
  // and with it what the cluster has promised.
  bool sync_every_write = true;
  // Allows addresses that other machines can reach. Nothing is encrypted, and
  // every program that can connect to the port can read and write all keys.
  bool trusted_network = false;

  // Called once, by a thread of the server, when Member::failure() is not OK
  // any more. It must not close the server. May be null.
  std::function<void()> on_failure = nullptr;

  Options db;  // create_if_missing is set. With the default comparator.
  std::shared_ptr<Clock> clock = Clock::System();
  std::shared_ptr<Logger> log;  // Not null.
};

// Returns the options with all addresses in their usual form, so that equal
// ones are equal strings.
// kInvalidArgument: they are impossible, whatever the directory contains.
absl::StatusOr<MemberOptions> CheckOptions(MemberOptions options);

}  // namespace lissom

#endif  // LISSOM_SRC_MEMBER_MEMBER_OPTIONS_H_
