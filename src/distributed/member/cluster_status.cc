#include "src/distributed/member/cluster_status.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "nlohmann/json.hpp"
#include "src/distributed/cluster/map/plan.h"
#include "src/distributed/cluster/wire/call_errors.h"
#include "src/distributed/member/alarms.h"
#include "src/distributed/net/sockets/host_address.h"

namespace lissom {
namespace {

using cluster::Server;
using cluster::ServerNumber;
using Json = nlohmann::ordered_json;

// Counts the partitions that a server has a copy of, and those that it is about
// to get a copy of.
struct Share {
  size_t has = 0;
  size_t gets = 0;
};

std::vector<Share> SharesOf(const cluster::Map& map) {
  std::vector<Share> shares(map.servers.size() + 1);  // By number; 0: none.
  for (const cluster::PartitionMap& partition : map.partitions) {
    for (const cluster::Replica& replica : partition.replicas()) {
      ++shares[replica.server].has;
      ++shares[replica.next].gets;
    }
    for (const ServerNumber learner : partition.learners()) {
      ++shares[learner].gets;
    }
  }
  return shares;
}

const char* NameOf(Server::State state) {
  switch (state) {
    case Server::State::kMember:
      return "member";
    case Server::State::kLeaving:
      return "leaving";
    case Server::State::kGone:
      return "gone";
  }
  return "";
}

// Returns the address for Redis clients, assuming that the server is a lissomd.
// Returns "" if it cannot be one.
std::string ClientsOf(const ClusterStatus& status, const Server& server) {
  if (server.number == status.self && !status.own_clients.empty()) {
    return status.own_clients;
  }
  absl::StatusOr<HostAddress> address = HostAddress::Parse(server.address);
  if (!address.ok() || address->port <= kServerPortOffset) return "";
  address->port -= kServerPortOffset;
  return address->ToString();
}

bool Has(const std::vector<ServerNumber>& servers, ServerNumber server) {
  return std::find(servers.begin(), servers.end(), server) != servers.end();
}

Json DescribeReport(const cluster::ServerReport& report) {
  return {{"load_percent", report.load_percent},
          {"hottest_percent", report.hottest_percent},
          {"disk_percent", report.disk_percent},
          {"data_percent", report.data_percent},
          {"refuses_writes", report.refuses_writes},
          {"disk_full", report.is_disk_full},
          {"partitions_to_repair", report.partitions_to_repair},
          {"damaged_records", report.damaged_records},
          {"unreadable_slots", report.unreadable_slots},
          {"silent_servers", report.silent_servers},
          {"conflicts", report.conflicts}};
}

Json Describe(const ClusterStatus& status, const Server& server,
              const Share& share) {
  Json json = {
      {"number", server.number},
      {"address_for_clients", ClientsOf(status, server)},
      {"address_for_servers", server.address},
      {"data_center", server.data_center},
      {"rack", server.rack},
      {"weight", static_cast<double>(server.weight) / Server::kUsualWeight},
      {"state", NameOf(server.state)}};
  if (server.state == Server::State::kGone) return json;
  if (server.IsSpare()) json["spare"] = true;
  json["down"] = Has(status.down, server.number);
  json["connected"] = !Has(status.not_connected, server.number);
  if (status.link_problems.contains(server.number)) {
    json["link_problem"] = status.link_problems.at(server.number);
  }
  if (status.SlownessOf(server.number) != cluster::Slowness::kNone) {
    json["slow"] = true;
  }
  json["partitions"] = share.has;
  json["partitions_to_come"] = share.gets;
  const cluster::ServerReport report = status.ReportOf(server.number);
  if (report.is_known) json["report"] = DescribeReport(report);
  return json;
}

std::string WhatIsLeft(Member& member) {
  return std::string(member.CheckSettled().message());
}

// All but `to_do`.
ClusterStatus FactsOf(Member& member) {
  const absl::Status ready = member.AwaitReady(absl::ZeroDuration());
  // Read the map last, so that it contains all servers that the lists name.
  ClusterStatus status = {.self = member.self(),
                          .problem = std::string(cluster::CauseOf(ready)),
                          .down = member.DownServers(),
                          .not_connected = member.MissingLinks(),
                          .reports = member.Reports(),
                          .servers_wanted = member.servers_wanted()};
  status.link_problems = member.LinkProblems();
  if (status.self == 0 && status.link_problems.contains(0)) {
    status.problem += "; " + status.link_problems.at(0);
  }
  status.awaits_join = ready.GetPayload(cluster::kAwaitedAddress).has_value();
  status.sick = member.SickServers();
  status.lasting_error = member.LastingError();
  status.level_held_back_by = member.LevelHeldBackBy();
  status.sweep_blockers = member.SweepBlockers();
  status.certificate_alarms = member.CertificateAlarms();
  status.eventual_db = member.eventual_db();
  status.map = member.map();
  status.alarms = FindAlarms(status);
  return status;
}

}  // namespace

ClusterStatus StatusOf(Member& member) {
  const bool was_ready = member.ready();
  std::string to_do = was_ready ? WhatIsLeft(member) : "it has just started";
  ClusterStatus status = FactsOf(member);
  if (status.problem.empty()) status.to_do = std::move(to_do);
  return status;
}

std::vector<Alarm> AlarmsOf(Member& member) { return FactsOf(member).alarms; }

std::string ToJson(const ClusterStatus& status) {
  const cluster::Map none;
  const cluster::Map& map = status.map == nullptr ? none : *status.map;
  Json json = {{"version", map.version},
               {"server", status.self},
               {"ready", status.problem.empty()}};
  if (!status.problem.empty()) json["problem"] = status.problem;
  json["settled"] = status.problem.empty() && status.to_do.empty();
  if (!status.to_do.empty()) json["to_do"] = status.to_do;
  json["copies"] = map.copies;
  json["partitions"] = map.partitions.size();
  if (status.eventual_db.has_value()) {
    json["eventual_db"] = status.eventual_db == cluster::kNoEventualDb
                              ? Json()
                              : Json(*status.eventual_db);
  }
  json["open_moves"] = map.partitions.empty() ? 0 : CountOpenMoves(map);
  if (status.servers_wanted != 0)
    json["servers_wanted"] = status.servers_wanted;
  if (status.map != nullptr) {
    json["level"] = map.level;
    if (!status.level_held_back_by.empty()) {
      json["level_held_back_by"] = status.level_held_back_by;
    }
    json["voters"] = map.voters;
    json["alarms"] = Json::array();
  }
  for (const Alarm& alarm : status.alarms) {
    json["alarms"].push_back(Json{{"name", alarm.name},
                                  {"server", alarm.server},
                                  {"text", alarm.text},
                                  {"advice", alarm.advice}});
  }
  const std::vector<Share> shares = SharesOf(map);
  json["servers"] = Json::array();
  for (const Server& server : map.servers) {
    json["servers"].push_back(Describe(status, server, shares[server.number]));
  }
  return json.dump(/*indent=*/2, ' ', /*ensure_ascii=*/false,
                   Json::error_handler_t::replace);
}

}  // namespace lissom
