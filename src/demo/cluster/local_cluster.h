// LocalCluster runs the servers of one cluster on this machine, each in a
// process of its own. They end with this object, and with this process.
//
// Server n listens on the n-th port from the first one on. Its database is
// `directory`/server-n, its log `directory`/server-n.log. The numbers are those
// that the cluster itself gives, from 1 on; none is used twice.
//
// Threads: for the thread that creates it. That one must outlive the servers
// (ChildProcess).
#ifndef LISSOM_SRC_DEMO_CLUSTER_LOCAL_CLUSTER_H_
#define LISSOM_SRC_DEMO_CLUSTER_LOCAL_CLUSTER_H_

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "src/member/numeric_address.h"
#include "src/tools/child_process.h"

namespace lissom::tools {

class LocalCluster {
 public:
  struct Options {
    std::string lissomd;  // The program.
    std::string directory;
    NumericAddress first;  // Where server 1 listens.
    size_t servers = 5;    // That create the cluster.
  };

  explicit LocalCluster(Options options);

  // Creates the cluster anew: the databases of an earlier one are removed. It
  // answers calls when this returns. An error: a server does not start, for
  // example because its port or its database is in use, and why.
  absl::Status Create();

  // Kill is the one with -9. Start returns when all servers are linked again,
  // so all of them must run.
  void Kill(size_t number);
  absl::Status Start(size_t number);

  // Starts one more server, which joins the cluster. Returns its number when it
  // answers calls. Most of its data are still to come then. All servers must
  // run. Errors: those of Create.
  absl::StatusOr<size_t> Add();
  // Says that the server does not belong to the cluster any more. Kills it if
  // it runs.
  void Remove(size_t number) { servers_.erase(number); }

  // Cuts the network between the first `left` servers and the others, and heals
  // it again. All servers must run.
  absl::Status Cut(size_t left) const { return SetLinks(left, "DROP"); }
  absl::Status Heal(size_t left) const { return SetLinks(left, "CLEAR"); }

  // Waits until the server ends. An error: it does not, or has failed.
  absl::Status AwaitEnd(size_t number);
  // Ends all servers as their operator does. An error: one of them failed.
  absl::Status End();

  // Of the servers that belong to the cluster, in the order of their numbers.
  std::vector<size_t> numbers() const;
  std::vector<NumericAddress> addresses() const;
  std::vector<std::string> directories() const;

  const NumericAddress& address(size_t number) const {
    return servers_.at(number).address;
  }
  std::string directory(size_t number) const;

 private:
  struct Server {
    NumericAddress address;
    std::vector<std::string> cluster;  // Options that say which one is its own.
    std::optional<ChildProcess> process = std::nullopt;
  };

  void AddServer(std::vector<std::string> cluster);
  absl::Status RemoveOldDatabase(size_t number) const;
  absl::Status Launch(size_t number);
  absl::Status AwaitReady() const;  // All servers.
  absl::Status SetLinks(size_t left, const std::string& action) const;

  const Options options_;
  size_t newest_ = 0;  // The highest number that a server ever had.
  std::map<size_t, Server> servers_;
};

}  // namespace lissom::tools

#endif  // LISSOM_SRC_DEMO_CLUSTER_LOCAL_CLUSTER_H_
