#include "src/demo/cluster/server_changes.h"

#include <cstdint>
#include <filesystem>
#include <memory>
#include <numeric>
#include <span>
#include <string>
#include <system_error>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "src/demo/cluster/bulk_writes.h"
#include "src/demo/cluster/checked_writers.h"
#include "src/demo/cluster/moved_copies.h"
#include "src/demo/cluster/redis_client.h"
#include "src/demo/cluster/stored_copies.h"
#include "src/demo/cluster/wait_until.h"
#include "src/distributed/cluster/map/map.h"
#include "src/distributed/cluster/map/plan.h"
#include "src/tools/terminal.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

absl::Status AwaitSettled(CheckedCluster& cluster) {
  // On timeout it says what is left.
  return Administer({"LISSOM", "WAIT", "200"}, cluster);
}

void PrintShares(std::span<const uint64_t> records) {
  const auto all = static_cast<double>(
      std::accumulate(records.begin(), records.end(), uint64_t{0}));
  const double share = all / static_cast<double>(records.size());
  const auto print = [&](std::string* out, uint64_t count) {
    absl::StrAppendFormat(out, "%.1f",
                          100 * static_cast<double>(count) / share);
  };
  PrintFact("  records of each server",
            absl::StrCat(absl::StrJoin(records, ", ", print),
                         " % of an equal share"));
}

// Reads the map of the newest server.
absl::StatusOr<std::shared_ptr<const cluster::Map>> ReadMap(
    const CheckedCluster& cluster) {
  return tools::ReadMap(cluster.servers().directories().back());
}

// Stops the writers, and checks everything that the change may have broken.
absl::Status CheckAll(CheckedWriters& writers, CheckedCluster& cluster) {
  LISSOM_RETURN_IF_ERROR(cluster.EndWriters(writers));
  LISSOM_ASSIGN_OR_RETURN(const StoredCopies copies,
                          cluster.AwaitEqualCopies("compare all copies"));
  PrintFact(
      "  what is missing",
      absl::StrCat("0 writes; all ", WithCommas(copies.keys), " keys have ",
                   CheckedCluster::kCopies, " equal copies"));
  PrintShares(copies.records);
  return absl::OkStatus();
}

// Clients write while `change` runs. `change` returns when the cluster has
// settled, and prints what it has done. The clients' keys contain `name`.
absl::Status ChangeUnderWrites(const std::string& name, CheckedCluster& cluster,
                               absl::FunctionRef<absl::Status()> change) {
  CheckedWriters writers = cluster.StartWriters(name);
  LISSOM_ASSIGN_OR_RETURN(const auto before, ReadMap(cluster));
  LISSOM_RETURN_IF_ERROR(change());
  cluster.ReportWrites("  meanwhile", writers);
  LISSOM_ASSIGN_OR_RETURN(const auto after, ReadMap(cluster));
  PrintFact("  what has moved",
            absl::StrCat(CountMovedCopies(*before, *after),
                         " copies of partitions; the minimum is ",
                         MinimumMoves(*before, *after)));
  return CheckAll(writers, cluster);
}

// Waits until the spare has a weight, or has none, and the data have moved.
// Calls `meanwhile` again and again. Returns how many copies the spare has
// then.
absl::StatusOr<uint64_t> AwaitSpare(size_t spare, bool is_used,
                                    CheckedCluster& cluster,
                                    absl::FunctionRef<void()> meanwhile) {
  LISSOM_ASSIGN_OR_RETURN(
      const std::unique_ptr<RedisClient> client,
      RedisClient::Connect(cluster.servers().address(spare)));
  uint64_t copies = 0;
  absl::Status status = WaitUntil(
      is_used ? "the spare is activated" : "the spare is released",
      absl::Minutes(2), [&]() -> absl::StatusOr<bool> {
        meanwhile();
        if (!client->Ask({"LISSOM", "WAIT", is_used ? "1" : "200"}).ok())
          return false;
        LISSOM_ASSIGN_OR_RETURN(const auto map, ReadMap(cluster));
        copies = CountCopies(*map, spare);
        return map->servers[spare - 1].KeepsData() == is_used &&
               cluster::CountOpenMoves(*map) == 0;
      });
  if (status.ok()) return copies;
  const RedisClient::Reply servers = client->Ask({"LISSOM", "STATUS", "TEXT"});
  if (!servers.ok()) return status;
  return absl::Status(status.code(), absl::StrCat(status.message(), "\n",
                                                  servers->value_or("")));
}

absl::Status ReleaseSpare(CheckedCluster& cluster) {
  const size_t spare = cluster.servers().numbers().back();
  const Progress progress("the load falls", 0);
  LISSOM_ASSIGN_OR_RETURN(const uint64_t copies,
                          AwaitSpare(spare, /*is_used=*/false, cluster, [] {}));
  PrintFact("the load falls", absl::StrCat("the spare is released; after ",
                                           HumanSeconds(progress.seconds()),
                                           " it has ", copies, " copies"));
  return absl::OkStatus();
}

}  // namespace

absl::Status Administer(const RedisClient::Command& command,
                        CheckedCluster& cluster) {
  LISSOM_ASSIGN_OR_RETURN(
      const std::unique_ptr<RedisClient> client,
      RedisClient::Connect(cluster.servers().addresses().back()));
  const std::string text = absl::StrJoin(command, " ");
  std::string refusal;
  Progress progress(text, 0);
  progress.SetText([&refusal] { return refusal; });
  const auto ask = [&]() -> absl::StatusOr<bool> {
    const RedisClient::Reply reply = client->Ask(command);
    if (reply.ok()) return true;
    if (!absl::IsUnavailable(reply.status())) return reply.status();
    refusal = std::string(reply.status().message());
    progress.MoveTo(0);
    return false;
  };
  absl::Status status = WaitUntil(text + " succeeds", absl::Minutes(2), ask);
  if (!absl::IsDeadlineExceeded(status)) return status;
  return absl::DeadlineExceededError(
      absl::StrCat(status.message(), ": ", refusal));
}

absl::Status JoinServer(CheckedCluster& cluster) {
  return ChangeUnderWrites("join", cluster, [&]() -> absl::Status {
    const Progress progress("a server joins", 0);
    LISSOM_ASSIGN_OR_RETURN(const size_t number, cluster.servers().Add());
    const double ready = progress.seconds();
    LISSOM_RETURN_IF_ERROR(AwaitSettled(cluster));
    const double settled = progress.seconds();
    LISSOM_ASSIGN_OR_RETURN(const auto map, ReadMap(cluster));
    PrintFact(absl::StrCat("server ", number, " joins"),
              absl::StrCat("it answers after ", HumanSeconds(ready),
                           "; LISSOM WAIT returns after ",
                           HumanSeconds(settled), ", when it has ",
                           CountCopies(*map, number), " copies of partitions"));
    return absl::OkStatus();
  });
}

absl::Status ReplaceServer(size_t number, CheckedCluster& cluster) {
  return ChangeUnderWrites("replace", cluster, [&]() -> absl::Status {
    cluster.servers().Kill(number);
    const Progress progress("a server is lost", 0);
    LISSOM_RETURN_IF_ERROR(
        Administer({"LISSOM", "REPLACE", absl::StrCat(number)}, cluster));
    const double replaced = progress.seconds();
    cluster.servers().Remove(number);
    LISSOM_RETURN_IF_ERROR(AwaitSettled(cluster));
    PrintFact(absl::StrCat("server ", number, " is lost"),
              absl::StrCat(
                  "kill -9, never restarted; LISSOM REPLACE removes it after ",
                  HumanSeconds(replaced), "; its copies are made again after ",
                  HumanSeconds(progress.seconds())));
    return absl::OkStatus();
  });
}

absl::Status LeaveCluster(size_t number, CheckedCluster& cluster) {
  return ChangeUnderWrites("leave", cluster, [&]() -> absl::Status {
    const Progress progress("a server leaves", 0);
    LISSOM_RETURN_IF_ERROR(
        Administer({"LISSOM", "LEAVE", absl::StrCat(number)}, cluster));
    LISSOM_RETURN_IF_ERROR(AwaitSettled(cluster));
    LISSOM_RETURN_IF_ERROR(cluster.servers().AwaitEnd(number));
    const double ended = progress.seconds();
    const std::string directory = cluster.servers().directory(number);
    cluster.servers().Remove(number);
    LISSOM_ASSIGN_OR_RETURN(const StoredCopies left,
                            CompareCopies({&directory, 1}, 1));
    PrintFact(absl::StrCat("server ", number, " leaves"),
              absl::StrCat("LISSOM LEAVE; after ", HumanSeconds(ended),
                           " its process ends with exit code 0, and has ",
                           left.keys, " records"));
    if (left.keys == 0) return absl::OkStatus();
    return absl::InternalError(
        absl::StrCat(directory, " should have no records"));
  });
}

// The load is an average over three seconds, and moving data raises it. With a
// shorter wait, the moves of a release could get the spare taken in again.
//
// No spare is released while the disks are nearly full, as that of this machine
// may be. So the servers get a limit for which the disk has room, even when
// they have all written their data. They then measure their use against it.
absl::StatusOr<std::vector<std::string>> QuickScalingFlags(
    const std::string& directory) {
  std::error_code error;
  std::filesystem::create_directories(directory, error);
  std::filesystem::space_info space = {};
  if (!error) space = std::filesystem::space(directory, error);
  if (error) {
    return absl::InvalidArgumentError(
        absl::StrCat("cannot create ", directory, ": ", error.message()));
  }
  return std::vector<std::string>{
      "--scale-up-load=15", "--scale-up-after=6s", "--scale-down-load=5",
      "--scale-down-after=6s",
      absl::StrCat("--max-disk=", space.available / 4)};
}

absl::Status ScaleByLoad(CheckedCluster& cluster) {
  CheckedWriters writers = cluster.StartWriters("spare");
  LISSOM_ASSIGN_OR_RETURN(
      const std::unique_ptr<RedisClient> client,
      RedisClient::Connect(cluster.servers().addresses().back()));
  const std::vector<std::string> names = NumberedNames("load:", 200);
  {
    const Progress progress("the load rises", 0);
    LISSOM_ASSIGN_OR_RETURN(const size_t spare,
                            cluster.servers().Add(/*is_spare=*/true));
    LISSOM_ASSIGN_OR_RETURN(const uint64_t copies,
                            AwaitSpare(spare, /*is_used=*/true, cluster, [&] {
                              SetAll(*client, names, "more");
                            }));
    PrintFact("the load rises",
              absl::StrCat("spare server ", spare, " is activated; after ",
                           HumanSeconds(progress.seconds()), " it has ", copies,
                           " copies of partitions"));
  }
  cluster.ReportWrites("  meanwhile", writers);
  LISSOM_RETURN_IF_ERROR(cluster.EndWriters(writers));
  return ReleaseSpare(cluster);
}

}  // namespace lissom::tools
