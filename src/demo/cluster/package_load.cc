#include "src/demo/cluster/package_load.h"

#include <algorithm>
#include <cstddef>
#include <fstream>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "src/demo/cluster/known_key.h"
#include "src/demo/cluster/redis_client.h"
#include "src/demo/cluster/wait_until.h"
#include "src/distributed/net/sockets/numeric_address.h"
#include "src/tools/child_process.h"
#include "src/tools/terminal.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

// Sends the packages to the servers. Each server gets one part of them.
class Pipes {
 public:
  Pipes(const PackageIndex& index, const std::string& directory,
        std::vector<NumericAddress> servers)
      : index_(index), directory_(directory), servers_(std::move(servers)) {}

  // Sends all parts at the same time.
  absl::Status Run() const {
    std::vector<ChildProcess> pipes;
    for (size_t i = 0; i < servers_.size(); ++i) {
      LISSOM_ASSIGN_OR_RETURN(ChildProcess pipe, Start(i));
      pipes.push_back(std::move(pipe));
    }
    LISSOM_RETURN_IF_ERROR(Await(pipes));
    for (size_t i = 0; i < pipes.size(); ++i) {
      if (pipes[i].ExitCode() != 0) LISSOM_RETURN_IF_ERROR(Repeat(i));
    }
    return absl::OkStatus();
  }

 private:
  absl::Status Await(std::vector<ChildProcess>& pipes) const {
    Progress progress("load with redis-cli", 0);
    progress.SetText([] { return std::string("redis-cli --pipe"); });
    LISSOM_RETURN_IF_ERROR(
        WaitUntil("redis-cli has loaded all packages", absl::Minutes(2), [&] {
          progress.MoveTo(0);
          return std::all_of(
              pipes.begin(), pipes.end(),
              [](ChildProcess& pipe) { return pipe.ExitCode().has_value(); });
        }));
    progress.MoveTo(index_.records().size());
    progress.Finish("packages");
    return absl::OkStatus();
  }

  // On a busy machine a server may seem dead for a moment, so some calls end as
  // "unknown". Repeating them is safe, because they set the same values.
  absl::Status Repeat(size_t part) const {
    constexpr int kTries = 3;
    std::string output;
    for (int i = 0; i < kTries; ++i) {
      LISSOM_ASSIGN_OR_RETURN(ChildProcess pipe, Start(part));
      if (pipe.Await() == 0) {
        PrintFact("load some of them again",
                  "redis-cli was told that writes may have failed");
        return absl::OkStatus();
      }
      output = pipe.Output();
    }
    return absl::InternalError(
        absl::StrCat("redis-cli --pipe failed: ", output));
  }

  absl::StatusOr<ChildProcess> Start(size_t part) const {
    const std::string file = absl::StrCat(directory_, "/packages-", part + 1);
    std::ofstream commands(file, std::ios::binary | std::ios::trunc);
    for (size_t i = part; i < index_.records().size(); i += servers_.size()) {
      const PackageIndex::Record& record = index_.records()[i];
      commands << RedisClient::Encode(
          {"SET", std::string(record.key), std::string(record.value)});
    }
    commands.close();
    if (commands.fail()) {
      return absl::InternalError(absl::StrCat("cannot write ", file));
    }
    const NumericAddress& server = servers_[part];
    return ChildProcess::Start(
        {.command = {"redis-cli", "-h", server.host, "-p",
                     absl::StrCat(server.port), "--pipe"},
         .input = file,
         .output = file + ".log"});
  }

  const PackageIndex& index_;
  const std::string& directory_;
  const std::vector<NumericAddress> servers_;
};

}  // namespace

absl::Status LoadPackages(const PackageIndex& index,
                          const std::string& directory,
                          CheckedCluster& cluster) {
  const Pipes pipes(index, directory, cluster.servers().addresses());
  LISSOM_RETURN_IF_ERROR(pipes.Run());
  std::vector<KnownKey> keys;
  for (const PackageIndex::Record& record : index.records()) {
    keys.push_back({.name = std::string(record.key),
                    .values = {std::string(record.value)}});
  }
  cluster.AddKeys(std::move(keys), index.records().size());
  return absl::OkStatus();
}

}  // namespace lissom::tools
