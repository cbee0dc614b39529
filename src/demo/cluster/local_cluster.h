// LocalCluster runs the servers of one cluster on this machine, each in a
// process of its own. They end with this object, and with this process.
//
// Server n listens on the n-th port from the first one on. Its database is
// `directory`/server-n, its log `directory`/server-n.log. The numbers are those
// that the cluster itself gives, from 1 on; none is used twice.
//
// Threads: only the thread that creates it may use it. That thread must outlive
// the servers (see ChildProcess).
#ifndef LISSOM_SRC_DEMO_CLUSTER_LOCAL_CLUSTER_H_
#define LISSOM_SRC_DEMO_CLUSTER_LOCAL_CLUSTER_H_

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/distributed/net/sockets/numeric_address.h"
#include "src/tools/child_process.h"

namespace lissom::tools {

class LocalCluster {
 public:
  struct Options {
    std::string lissomd;  // The program.
    std::string directory;
    NumericAddress first;                 // Where server 1 listens.
    size_t servers = 5;                   // How many create the cluster.
    std::vector<std::string> flags = {};  // That all servers get.
    // The directories of a backup from which Create restores the cluster.
    std::vector<std::string> backup = {};
  };

  explicit LocalCluster(Options options);

  // Creates a new cluster and removes the databases of an earlier one. The
  // cluster answers calls when this returns. Fails with the reason if a server
  // does not start, for example because its port or its database is in use.
  absl::Status Create();

  // Kill sends SIGKILL. Start returns when all servers are linked again, so all
  // other servers must be running.
  void Kill(size_t number);
  absl::Status Start(size_t number);

  // Starts one more server, which joins the cluster. Returns its number as soon
  // as it answers calls, which is before it has most of its data. All servers
  // must be running. Errors: those of Create.
  absl::StatusOr<size_t> Add(bool is_spare = false);
  // Forgets a server that no longer belongs to the cluster, and kills it if it
  // is running.
  void Remove(size_t number) { servers_.erase(number); }

  // Cuts the network between the first `left` servers and the others, and heals
  // it again. All servers must run.
  absl::Status Cut(size_t left) const { return SetLinks(left, "DROP"); }
  absl::Status Heal(size_t left) const { return SetLinks(left, "CLEAR"); }

  // Waits until the server exits. Fails if it does not, or exits with an error.
  absl::Status AwaitEnd(size_t number);
  // Stops all servers as an operator would. Fails if one of them has failed.
  absl::Status End();

  // These describe the cluster's current servers, ordered by number.
  std::vector<size_t> numbers() const;
  std::vector<NumericAddress> addresses() const;
  std::vector<std::string> directories() const;

  const NumericAddress& address(size_t number) const {
    return servers_.at(number).address;
  }
  std::string directory(size_t number) const;
  const Options& options() const { return options_; }

 private:
  struct Server {
    NumericAddress address;
    std::vector<std::string> cluster;  // The options that name its cluster.
    std::optional<ChildProcess> process = std::nullopt;
  };

  void AddServer(std::vector<std::string> cluster);
  absl::Status RemoveOldDatabase(size_t number) const;
  std::vector<std::string> CommandOf(size_t number) const;
  absl::Status Restore(size_t number) const;
  absl::Status Launch(size_t number);
  absl::Status AwaitReady() const;  // All servers.
  absl::Status SetLinks(size_t left, const std::string& action) const;

  const Options options_;
  size_t newest_ = 0;  // The highest number that a server ever had.
  std::map<size_t, Server> servers_;
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_DEMO_CLUSTER_LOCAL_CLUSTER_H_
