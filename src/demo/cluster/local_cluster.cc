#include "src/demo/cluster/local_cluster.h"

#include <signal.h>

#include <cstdint>
#include <filesystem>
#include <memory>
#include <system_error>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "lissom/db.h"
#include "src/demo/cluster/redis_client.h"
#include "src/demo/cluster/wait_until.h"
#include "util/status_macros.h"

namespace lissom::tools {
namespace {

constexpr absl::Duration kTimeout = absl::Seconds(30);

}  // namespace

LocalCluster::LocalCluster(Options options) : options_(std::move(options)) {
  std::vector<std::string> list;
  for (size_t i = 0; i < options_.servers; ++i) {
    NumericAddress address = options_.first;
    address.port += static_cast<uint16_t>(i);
    list.push_back(address.ToString());
  }
  while (newest_ < options_.servers) {
    AddServer({"--servers", absl::StrJoin(list, ",")});
  }
}

void LocalCluster::AddServer(std::vector<std::string> cluster) {
  NumericAddress address = options_.first;
  address.port += static_cast<uint16_t>(newest_);
  servers_.emplace(++newest_,
                   Server{.address = address, .cluster = std::move(cluster)});
}

std::vector<size_t> LocalCluster::numbers() const {
  std::vector<size_t> numbers;
  numbers.reserve(servers_.size());
  for (const auto& [number, server] : servers_) numbers.push_back(number);
  return numbers;
}

std::vector<NumericAddress> LocalCluster::addresses() const {
  std::vector<NumericAddress> addresses;
  addresses.reserve(servers_.size());
  for (const auto& [number, server] : servers_) {
    addresses.push_back(server.address);
  }
  return addresses;
}

std::string LocalCluster::directory(size_t number) const {
  return absl::StrCat(options_.directory, "/server-", number);
}

std::vector<std::string> LocalCluster::directories() const {
  std::vector<std::string> directories;
  directories.reserve(servers_.size());
  for (const auto& [number, server] : servers_) {
    directories.push_back(directory(number));
  }
  return directories;
}

absl::Status LocalCluster::Create() {
  std::error_code error;
  std::filesystem::create_directories(options_.directory, error);
  if (error) {
    return absl::InvalidArgumentError(absl::StrCat(
        "cannot create ", options_.directory, ": ", error.message()));
  }
  for (const size_t number : numbers()) {
    LISSOM_RETURN_IF_ERROR(RemoveOldDatabase(number));
    if (!options_.backup.empty()) LISSOM_RETURN_IF_ERROR(Restore(number));
  }
  for (const size_t number : numbers()) {
    LISSOM_RETURN_IF_ERROR(Launch(number));
  }
  return AwaitReady();
}

// Each run leaves a log beside its databases. A database without such a log is
// not ours, and is not removed.
absl::Status LocalCluster::RemoveOldDatabase(size_t number) const {
  const std::string path = directory(number);
  const std::string log = path + ".log";
  std::error_code error;
  if (std::filesystem::exists(path, error) &&
      !std::filesystem::exists(log, error)) {
    return absl::FailedPreconditionError(
        absl::StrCat(path, " is not from an earlier run: use another --dir"));
  }
  LISSOM_RETURN_IF_ERROR(DB::Destroy(lissom::Options(), path));
  if (std::filesystem::remove(log, error)) {
    std::filesystem::remove_all(path + ".backups", error);
  }
  return absl::OkStatus();
}

std::vector<std::string> LocalCluster::CommandOf(size_t number) const {
  const Server& server = servers_.at(number);
  std::vector<std::string> command = {
      options_.lissomd,  "--enable-debug", "--dir",
      directory(number), "--listen",       server.address.ToString()};
  // The demo loads many independent keys through one pipeline.
  command.emplace_back("--order=key");
  command.emplace_back("--eventual-db=1");  // See RedisClient::Database.
  command.insert(command.end(), server.cluster.begin(), server.cluster.end());
  command.insert(command.end(), options_.flags.begin(), options_.flags.end());
  return command;
}

absl::Status LocalCluster::Restore(size_t number) const {
  std::vector<std::string> command = CommandOf(number);
  command.insert(command.end(), {"--restore-id", "demo", "--restore"});
  command.insert(command.end(), options_.backup.begin(), options_.backup.end());
  LISSOM_ASSIGN_OR_RETURN(
      ChildProcess process,
      ChildProcess::Start(
          {.command = command, .output = directory(number) + ".log"}));
  if (process.Await() == 0) return absl::OkStatus();
  return absl::InternalError(
      absl::StrCat("server ", number, " was not restored: ", process.Output()));
}

// Does not connect until our server reports that it listens on the port,
// because another program may be using that port.
absl::Status LocalCluster::Launch(size_t number) {
  Server& server = servers_.at(number);
  const std::vector<std::string> command = CommandOf(number);
  LISSOM_ASSIGN_OR_RETURN(
      ChildProcess started,
      ChildProcess::Start(
          {.command = command, .output = directory(number) + ".log"}));
  ChildProcess& process = server.process.emplace(std::move(started));
  return WaitUntil(
      absl::StrCat("server ", number, " listens"), kTimeout,
      [&]() -> absl::StatusOr<bool> {
        if (!process.ExitCode().has_value()) {
          return absl::StrContains(process.Output(), "listens on ");
        }
        return absl::UnavailableError(absl::StrCat(
            "server ", number,
            " did not start: ", absl::StripAsciiWhitespace(process.Output())));
      });
}

absl::Status LocalCluster::Start(size_t number) {
  LISSOM_RETURN_IF_ERROR(Launch(number));
  return AwaitReady();
}

absl::StatusOr<size_t> LocalCluster::Add(bool is_spare) {
  std::vector<std::string> flags = {"--join", addresses().front().ToString()};
  if (is_spare) flags.emplace_back("--spare");
  AddServer(std::move(flags));
  LISSOM_RETURN_IF_ERROR(RemoveOldDatabase(newest_));
  LISSOM_RETURN_IF_ERROR(Start(newest_));
  return newest_;
}

absl::Status LocalCluster::AwaitReady() const {
  for (const NumericAddress& address : addresses()) {
    LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RedisClient> client,
                            RedisClient::Connect(address));
    LISSOM_RETURN_IF_ERROR(WaitUntil(
        absl::StrCat(address.ToString(), " is linked to all servers"), kTimeout,
        [&]() -> absl::StatusOr<bool> {
          LISSOM_ASSIGN_OR_RETURN(const std::optional<std::string> status,
                                  client->Ask({"LISSOM", "STATUS"}));
          return absl::StrContains(status.value_or(""), "\"ready\": true") &&
                 !absl::StrContains(*status, "\"connected\": false");
        }));
  }
  return absl::OkStatus();
}

void LocalCluster::Kill(size_t number) {
  servers_.at(number).process.reset();  // ~ChildProcess kills it.
}

// Sends `action` to both ends of each link between the two sides.
absl::Status LocalCluster::SetLinks(size_t left,
                                    const std::string& action) const {
  for (const auto& [from, server] : servers_) {
    LISSOM_ASSIGN_OR_RETURN(const std::unique_ptr<RedisClient> client,
                            RedisClient::Connect(server.address));
    for (const size_t to : numbers()) {
      if ((from <= left) == (to <= left)) continue;
      LISSOM_RETURN_IF_ERROR(
          client->Ask({"DEBUG", "LINK", absl::StrCat(to), action}).status());
    }
  }
  return absl::OkStatus();
}

absl::Status LocalCluster::AwaitEnd(size_t number) {
  ChildProcess& process = *servers_.at(number).process;
  LISSOM_RETURN_IF_ERROR(
      WaitUntil(absl::StrCat("server ", number, " ends"), kTimeout,
                [&] { return process.ExitCode().has_value(); }));
  if (process.ExitCode() == 0) return absl::OkStatus();
  return absl::InternalError(absl::StrCat("server ", number, " ended with ",
                                          *process.ExitCode(), ": ",
                                          process.Output()));
}

absl::Status LocalCluster::End() {
  for (auto& [number, server] : servers_) server.process->Signal(SIGTERM);
  for (const size_t number : numbers()) {
    LISSOM_RETURN_IF_ERROR(AwaitEnd(number));
  }
  return absl::OkStatus();
}

}  // namespace lissom::tools
