#include "src/distributed/server/lissomd_addresses.h"

#include <cstdint>
#include <limits>
#include <set>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "src/distributed/member/cluster_status.h"
#include "src/distributed/net/sockets/host_address.h"
#include "src/distributed/net/sockets/numeric_address.h"
#include "util/status_macros.h"
#include "util/strings.h"

namespace lissom::server {
namespace {

absl::Status CheckClientPort(std::string_view option, uint16_t port) {
  constexpr uint16_t kMaxClientPort =
      std::numeric_limits<uint16_t>::max() - kServerPortOffset;
  if (port <= kMaxClientPort) return absl::OkStatus();
  return UsageError(
      option,
      absl::StrCat("servers connect to each other on the client port + ",
                   kServerPortOffset, ", so the client port must be at most ",
                   kMaxClientPort, ", not ", port));
}

absl::StatusOr<HostAddress> ParseClientAddress(std::string_view option,
                                               std::string_view text,
                                               const Flags& flags) {
  absl::StatusOr<HostAddress> address = HostAddress::Parse(text);
  if (!address.ok()) {
    return UsageError(option, ToStd(address.status().message()));
  }
  LISSOM_RETURN_IF_ERROR(CheckClientPort(option, address->port));
  if (address->reach == HostAddress::Reach::kOthers) {
    LISSOM_RETURN_IF_ERROR(CheckExposure(option, address->ToString(), flags));
  }
  return address;
}

absl::StatusOr<NumericAddress> ParseListen(const Flags& flags) {
  constexpr char kOption[] = "--listen";
  absl::StatusOr<NumericAddress> address =
      NumericAddress::ParseToListen(flags.listen);
  if (!address.ok()) {
    return UsageError(kOption, absl::StrCat(address.status().message(),
                                            ". A name belongs in --advertise"));
  }
  if (address->IsWildcard() && flags.advertise.empty()) {
    return UsageError(
        kOption, absl::StrCat(address->host,
                              " stands for all addresses of a machine: add "
                              "--advertise with the one that others use"));
  }
  LISSOM_RETURN_IF_ERROR(CheckClientPort(kOption, address->port));
  if (!address->loopback) {
    LISSOM_RETURN_IF_ERROR(CheckExposure(kOption, address->ToString(), flags));
  }
  return address;
}

// Returns the address that other servers use for the server whose client
// address is `clients`. Port 0 stays 0, so that both ports are any free ones.
std::string ServerAddress(HostAddress clients) {
  if (clients.port != 0) clients.port += kServerPortOffset;
  return clients.ToString();
}

// Parses the client address of a server of the cluster.
absl::StatusOr<HostAddress> ParseServer(std::string_view option,
                                        std::string_view text,
                                        const Flags& flags) {
  LISSOM_ASSIGN_OR_RETURN(HostAddress server,
                          ParseClientAddress(option, text, flags));
  if (server.port != 0) return server;
  return UsageError(option, "others must know the port: it cannot be 0");
}

// Returns the client addresses in --servers. Each may appear only once.
absl::StatusOr<std::vector<HostAddress>> ParseList(const Flags& flags) {
  constexpr char kOption[] = "--servers";
  std::vector<HostAddress> servers;
  std::set<std::string> seen;
  for (const std::string& text :
       std::vector<std::string>(absl::StrSplit(flags.servers, ','))) {
    LISSOM_ASSIGN_OR_RETURN(servers.emplace_back(),
                            ParseServer(kOption, text, flags));
    const std::string address = servers.back().ToString();
    if (!seen.insert(address).second) {
      return UsageError(kOption, address + " is listed twice");
    }
  }
  return servers;
}

// Returns the server-to-server addresses of the servers in --servers.
absl::StatusOr<std::vector<std::string>> ParseServers(const Flags& flags,
                                                      const HostAddress& self) {
  std::vector<std::string> servers;
  if (flags.servers.empty()) return servers;
  constexpr char kOption[] = "--servers";
  LISSOM_ASSIGN_OR_RETURN(const std::vector<HostAddress> list,
                          ParseList(flags));
  std::set<std::string> for_clients;
  for (const HostAddress& server : list) {
    for_clients.insert(server.ToString());
    servers.push_back(ServerAddress(server));
  }
  for (const std::string& server : servers) {
    if (!for_clients.contains(server)) continue;
    return UsageError(
        kOption,
        absl::StrCat("one server would listen for other servers at ", server,
                     ", which is the client address of another server"));
  }
  if (for_clients.contains(self.ToString())) return servers;
  return UsageError(
      kOption,
      absl::StrCat("the list does not contain this server, which ",
                   flags.advertise.empty() ? "listens on " : "advertises ",
                   self.ToString()));
}

// Returns the server-to-server address of the server that --join names.
absl::StatusOr<std::string> ParseJoin(const Flags& flags,
                                      const HostAddress& self) {
  if (flags.join.empty()) return "";
  constexpr char kOption[] = "--join";
  LISSOM_ASSIGN_OR_RETURN(const HostAddress server,
                          ParseServer(kOption, flags.join, flags));
  if (server.ToString() != self.ToString()) return ServerAddress(server);
  return UsageError(
      kOption,
      "this server listens there itself: name another one that is "
      "in the cluster");
}

}  // namespace

absl::Status ParseAddresses(const Flags& flags, LissomdOptions* options) {
  LISSOM_ASSIGN_OR_RETURN(options->clients, ParseListen(flags));
  LISSOM_ASSIGN_OR_RETURN(
      const HostAddress self,
      flags.advertise.empty()
          ? ParseClientAddress("--listen", flags.listen, flags)
          : ParseServer("--advertise", flags.advertise, flags));
  MemberOptions& member = options->member;
  member.address = ServerAddress(
      {.host = options->clients.host, .port = options->clients.port});
  if (self.port != 0) member.advertise = ServerAddress(self);
  LISSOM_ASSIGN_OR_RETURN(member.servers, ParseServers(flags, self));
  LISSOM_ASSIGN_OR_RETURN(member.join, ParseJoin(flags, self));
  return absl::OkStatus();
}

absl::Status ParseHttpAddress(const Flags& flags, LissomdOptions* options) {
  if (flags.http.empty()) return absl::OkStatus();
  constexpr char kOption[] = "--http";
  const absl::StatusOr<NumericAddress> http =
      NumericAddress::ParseToListen(flags.http);
  if (!http.ok()) return UsageError(kOption, ToStd(http.status().message()));
  const int clients = options->clients.port;
  if (clients != 0 &&
      (http->port == clients || http->port == clients + kServerPortOffset)) {
    return UsageError(
        kOption,
        absl::StrCat("the port ", http->port, " is already the port for ",
                     http->port == clients ? "clients" : "servers"));
  }
  options->http = *http;
  if (http->loopback) return absl::OkStatus();
  return CheckExposure(kOption, http->ToString(), flags);
}

absl::Status CheckExposure(std::string_view option, const std::string& address,
                           const Flags& flags) {
  std::vector<std::string> steps;
  if (flags.tls_dir.empty()) steps.emplace_back("add --tls-dir");
  if (flags.users.empty()) steps.emplace_back("add --users");
  if (flags.allow_plain_links) steps.emplace_back("remove --allow-plain-links");
  if (flags.allow_plain_clients) {
    steps.emplace_back("remove --allow-plain-clients");
  }
  if (steps.empty() || flags.trusted_network) return absl::OkStatus();
  return UsageError(
      option, absl::StrCat(
                  "other machines can reach ", address,
                  ", and could read and write everything: ",
                  absl::StrJoin(steps, " and "),
                  ". If that is what you want, add --trusted-network instead"));
}

}  // namespace lissom::server
