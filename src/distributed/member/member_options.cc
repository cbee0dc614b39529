#include "src/distributed/member/member_options.h"

#include <algorithm>
#include <filesystem>
#include <system_error>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "lissom/comparator.h"
#include "src/distributed/cluster/agreement/scaler.h"
#include "src/distributed/member/member_place.h"
#include "src/distributed/member/own_records.h"
#include "src/distributed/net/sockets/host_address.h"
#include "src/distributed/net/sockets/numeric_address.h"
#include "util/paths.h"
#include "util/status_macros.h"

namespace lissom {
namespace {

bool HasOtherServers(const MemberOptions& options) {
  return options.servers.size() > 1 || !options.join.empty() ||
         options.rejoin != 0;
}

// Returns where the others reach this server, and rewrites its addresses in
// canonical form.
absl::StatusOr<HostAddress> CheckOwnAddress(MemberOptions* options) {
  LISSOM_ASSIGN_OR_RETURN(const NumericAddress listen,
                          NumericAddress::ParseToListen(options->address));
  LISSOM_ASSIGN_OR_RETURN(HostAddress own,
                          HostAddress::Parse(options->advertised()));
  const bool is_exposed =
      !listen.loopback || own.reach == HostAddress::Reach::kOthers;
  if (is_exposed && !options->trusted_network && !options->tls.required()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "other machines can reach ",
        listen.loopback ? own.ToString() : listen.ToString(),
        ", and could read and write everything. Require TLS, use an address "
        "such as 127.0.0.1, or allow it with trusted_network"));
  }
  const bool must_be_found =
      HasOtherServers(*options) || !options->advertise.empty();
  const bool has_port = listen.port != 0 && own.port != 0;
  if (!has_port && must_be_found) {
    return absl::InvalidArgumentError(
        "the other servers must know the port of this one: it cannot be 0");
  }
  options->address = listen.ToString();
  const bool differs = has_port && own.ToString() != options->address;
  options->advertise = differs ? own.ToString() : "";
  return own;
}

// Also rewrites `server` in canonical form.
absl::Status CheckServer(const HostAddress& own, std::string* server) {
  using Reach = HostAddress::Reach;
  LISSOM_ASSIGN_OR_RETURN(const HostAddress address,
                          HostAddress::Parse(*server));
  *server = address.ToString();
  if (address.reach == own.reach || address.reach == Reach::kUnknown ||
      own.reach == Reach::kUnknown) {
    return absl::OkStatus();
  }
  const HostAddress& local = own.reach == Reach::kThisMachine ? own : address;
  return absl::InvalidArgumentError(absl::StrCat(
      "only servers on the same machine can reach ", local.ToString(),
      ", but another server of the cluster is on another machine"));
}

absl::Status CheckJoin(const HostAddress& own, MemberOptions* options) {
  if (options->join.empty()) return absl::OkStatus();
  if (!options->servers.empty()) {
    return absl::InvalidArgumentError(
        "a server joins a cluster, or creates one with the servers of a list: "
        "it cannot do both");
  }
  LISSOM_RETURN_IF_ERROR(CheckServer(own, &options->join));
  if (options->join != options->advertised()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat(
      options->join,
      " is the address of this server: name another server of the cluster that "
      "it is to join"));
}

// Checks weight, rack and data centre.
absl::Status CheckShare(const MemberOptions& options) {
  constexpr size_t kMaxTextBytes = 255;
  if (options.weight > cluster::Server::kMaxWeight) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the weight of a server is at most ",
        cluster::Server::kMaxWeight / cluster::Server::kUsualWeight));
  }
  if (std::max(options.rack.size(), options.data_center.size()) >
      kMaxTextBytes) {
    return absl::InvalidArgumentError(
        absl::StrCat("the names of racks and data centres must have at most ",
                     kMaxTextBytes, " bytes"));
  }
  return absl::OkStatus();
}

absl::Status CheckSpare(const MemberOptions& options) {
  if (options.spare && options.join.empty()) {
    return absl::InvalidArgumentError(
        "a spare joins a cluster: name one of its servers");
  }
  if (options.spare && options.weight == 0) {
    return absl::InvalidArgumentError(
        "a spare cannot have the weight 0: it would never get data");
  }
  if (options.sweep_interval < absl::Seconds(1)) {
    return absl::InvalidArgumentError(
        "the time between sweeps must be at least a second");
  }
  return cluster::CheckScaling(options.scaling);
}

}  // namespace

absl::StatusOr<MemberOptions> CheckOptions(MemberOptions options) {
  LISSOM_ASSIGN_OR_RETURN(const HostAddress own, CheckOwnAddress(&options));
  if (options.workers > MemberOptions::kMaxWorkers) {
    return absl::InvalidArgumentError(
        absl::StrCat("a server has at most ", MemberOptions::kMaxWorkers,
                     " workers, not ", options.workers));
  }
  // A null comparator is refused by the database.
  if (options.db.comparator != nullptr &&
      options.db.comparator->Name() != BytewiseComparator()->Name()) {
    return absl::InvalidArgumentError(
        "the cluster depends on the default key order: do not change the "
        "comparator");
  }
  ProtectRecords(options.db);
  if (options.rejoin < 0) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the number of the server that rejoins must be at least 1, not ",
        options.rejoin));
  }
  if (const int number = options.eventual_db.value_or(1);
      number < 1 || number >= cluster::kSelectableDatabases) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the number of the eventual database must be from 1 to 15, not ",
        number));
  }
  if (!options.why_alone.empty() && HasOtherServers(options)) {
    return absl::InvalidArgumentError(options.why_alone);
  }
  LISSOM_RETURN_IF_ERROR(CheckJoin(own, &options));
  LISSOM_RETURN_IF_ERROR(CheckShare(options));
  LISSOM_RETURN_IF_ERROR(CheckSpare(options));
  if (options.servers.empty()) return options;
  for (std::string& server : options.servers) {
    LISSOM_RETURN_IF_ERROR(CheckServer(own, &server));
  }
  if (std::find(options.servers.begin(), options.servers.end(),
                options.advertised()) == options.servers.end()) {
    return absl::InvalidArgumentError(absl::StrCat(
        "the list of servers does not contain the address of this one, ",
        options.advertised(), ": add it, on all servers"));
  }
  // Run the remaining checks as if a new cluster were being created.
  LISSOM_RETURN_IF_ERROR(FindPlace(options, nullptr).status());
  return options;
}

std::string DefaultBackupDirectory(const std::string& directory) {
  std::filesystem::path path = WithoutTrailingSlashes(directory);
  if (path.filename() == "." || path.filename() == "..") {
    std::error_code unknown;
    const std::filesystem::path whole =
        std::filesystem::absolute(path, unknown);
    if (!unknown)
      path = WithoutTrailingSlashes(whole.lexically_normal().string());
  }
  return path.string() + ".backups";
}

}  // namespace lissom
