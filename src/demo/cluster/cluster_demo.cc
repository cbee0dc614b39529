// lissom_cluster_demo shows what a cluster on this machine does when servers
// die, when the network is cut, and when servers join and leave: it loses
// nothing, and each server gets the data that it should have.
//
// It runs a sequence of steps (RunSteps). Every acknowledged write is recorded
// in a KnownKey, or in a VersionedKey for the eventual database, and is read
// back. The keys written during a step are read through every server, and all
// keys are read through one server each.
//
// The exit code is 0 only if nothing was missing and nothing took too long.
// `./dev cluster` runs it.
#include <cstddef>
#include <cstdio>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "src/demo/cluster/checked_cluster.h"
#include "src/demo/cluster/network_cuts.h"
#include "src/demo/cluster/package_load.h"
#include "src/demo/cluster/restored_backup.h"
#include "src/demo/cluster/server_changes.h"
#include "src/demo/cluster/server_failures.h"
#include "src/demo/package_index.h"
#include "src/distributed/net/sockets/numeric_address.h"
#include "src/tools/arguments.h"
#include "src/tools/terminal.h"
#include "util/error.h"
#include "util/guarded.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

struct Flags {
  std::string lissomd;
  std::string input;  // Empty: ask apt-cache.
  std::string directory = "build/cluster";
  std::string listen = "127.0.0.1:7101";
  double seconds = 25;
  size_t missed_keys = 10'000;
  double max_pause_ms = 500;
};

void AddFlags(Arguments app, Flags& flags) {
  app.AddOption("--lissomd", flags.lissomd, "The server's program.").Required();
  app.AddOption("--input", flags.input,
                "Debian package stanzas (default: what apt-cache dumpavail "
                "prints).");
  app.AddOption("--dir", flags.directory,
                "Where the servers keep their databases. Those of an earlier "
                "run are removed.")
      .ShowDefault();
  app.AddOption("--listen", flags.listen,
                "Where the first server listens. The others take the ports "
                "that follow.")
      .ShowDefault();
  app.AddOption("--seconds", flags.seconds,
                "How long clients write while servers are killed.")
      .ShowDefault();
  app.AddOption("--missed-keys", flags.missed_keys,
                "How many keys are written while a server is away.")
      .ShowDefault();
  app.AddOption("--max-pause", flags.max_pause_ms,
                "For how many milliseconds a client's writes may fail after a "
                "kill.")
      .ShowDefault();
}

absl::Status StartServers(CheckedCluster& cluster) {
  Progress progress("start", 0);
  LISSOM_RETURN_IF_ERROR(cluster.servers().Create());
  const std::vector<NumericAddress> addresses = cluster.servers().addresses();
  PrintFact("start",
            absl::StrCat(addresses.size(), " servers from ",
                         addresses.front().ToString(), " upwards, started in ",
                         HumanSeconds(progress.seconds()), "; each key is on ",
                         CheckedCluster::kCopies, " of them"));
  return absl::OkStatus();
}

absl::Status EndServers(const Flags& flags, CheckedCluster& cluster) {
  LISSOM_RETURN_IF_ERROR(cluster.servers().End());
  PrintFact("end", absl::StrCat("all servers; their databases stay in ",
                                flags.directory));
  PrintFact(
      "see what is stored",
      absl::StrCat("lissom scan ", cluster.servers().directories().front(),
                   " --prefix d"));
  return absl::OkStatus();
}

absl::Status CheckPauses(const Flags& flags, const CheckedCluster& cluster) {
  const absl::Duration limit = absl::Milliseconds(flags.max_pause_ms);
  if (cluster.longest_pause() <= limit) return absl::OkStatus();
  return absl::DeadlineExceededError(
      absl::StrCat("nothing is missing, but a client could not write for ",
                   absl::ToInt64Milliseconds(cluster.longest_pause()),
                   " ms; the limit is ", absl::FormatDuration(limit)));
}

absl::Status RunSteps(const PackageIndex& index, const Flags& flags,
                      CheckedCluster& cluster) {
  LISSOM_RETURN_IF_ERROR(StartServers(cluster));
  LISSOM_RETURN_IF_ERROR(LoadPackages(index, flags.directory, cluster));
  LISSOM_RETURN_IF_ERROR(KillEachServer(absl::Seconds(flags.seconds), cluster));
  LISSOM_RETURN_IF_ERROR(SlowDownDisk(absl::Seconds(2), cluster));
  LISSOM_RETURN_IF_ERROR(MissWrites(flags.missed_keys, cluster));
  LISSOM_RETURN_IF_ERROR(CutTheNetwork(cluster));
  LISSOM_RETURN_IF_ERROR(WriteOnBothSides(cluster));
  LISSOM_RETURN_IF_ERROR(JoinServer(cluster));
  LISSOM_RETURN_IF_ERROR(ReplaceServer(1, cluster));
  LISSOM_RETURN_IF_ERROR(LeaveCluster(2, cluster));
  LISSOM_RETURN_IF_ERROR(ScaleByLoad(cluster));
  LISSOM_RETURN_IF_ERROR(cluster.ReadOnce());
  LISSOM_RETURN_IF_ERROR(BackUpAndRestore(cluster));
  LISSOM_RETURN_IF_ERROR(EndServers(flags, cluster));
  return CheckPauses(flags, cluster);
}

absl::Status Run(const Flags& flags) {
  LISSOM_ASSIGN_OR_RETURN(const NumericAddress first,
                          NumericAddress::Parse(flags.listen));
  LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<const PackageIndex> index,
                          PackageIndex::Read(flags.input));
  LISSOM_ASSIGN_OR_RETURN(const std::vector<std::string> scaling,
                          QuickScalingFlags(flags.directory));
  CheckedCluster cluster({.lissomd = flags.lissomd,
                          .directory = flags.directory,
                          .first = first,
                          .servers = 5,
                          .flags = scaling});
  LISSOM_RETURN_IF_ERROR(RunSteps(*index, flags, cluster));
  std::printf("%s acknowledged writes, missing: 0\n",
              WithCommas(cluster.acknowledged()).c_str());
  return absl::OkStatus();
}

int Main(int argc, char** argv) {
  int exit_code = 0;
  const absl::Status status = Guarded([&]() -> absl::Status {
    Flags flags;
    ArgumentParser parser("lissom_cluster_demo",
                          "Shows that a cluster of lissomd loses nothing.");
    AddFlags(parser.arguments(), flags);
    using Kind = ArgumentParser::Result::Kind;
    const ArgumentParser::Result result = parser.Parse({argv + 1, argv + argc});
    if (result.kind == Kind::kAccepted) return Run(flags);
    if (result.kind == Kind::kAnswered) {
      std::fputs(result.text.c_str(), stdout);
    } else {
      std::fprintf(stderr, "%s\nRun with --help for more information.\n",
                   result.text.c_str());
    }
    exit_code = result.exit_code;
    return absl::OkStatus();
  });
  if (status.ok()) return exit_code;
  std::fprintf(stderr, "lissom_cluster_demo: FAILED: %s\n",
               PlainText(status).c_str());
  return 1;
}

}  // namespace
}  // namespace lissom::tools

int main(int argc, char** argv) { return lissom::tools::Main(argc, argv); }
