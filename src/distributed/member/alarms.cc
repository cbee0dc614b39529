#include "src/distributed/member/alarms.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/time/time.h"
#include "src/distributed/cluster/map/change.h"
#include "src/distributed/cluster/map/check_step.h"
#include "src/distributed/cluster/map/majority.h"

namespace lissom {
namespace {

using cluster::Contains;
using cluster::ServerNumber;
using cluster::ServerReport;
using Alarms = std::vector<Alarm>;

constexpr int kNearlyFullPercent = 90;

// The servers that are neither gone nor down, with their reports.
std::vector<std::pair<ServerNumber, ServerReport>> LiveReports(
    const ClusterStatus& status) {
  std::vector<std::pair<ServerNumber, ServerReport>> reports;
  for (const cluster::Server& server : status.map->servers) {
    if (server.state == cluster::Server::State::kGone ||
        Contains(status.down, server.number)) {
      continue;
    }
    reports.emplace_back(server.number, status.ReportOf(server.number));
  }
  return reports;
}

// The servers that count for no majority now.
std::vector<ServerNumber> NotWorking(const ClusterStatus& status) {
  std::vector<ServerNumber> servers = status.down;
  for (const auto& [server, report] : LiveReports(status)) {
    if (report.refuses_writes ||
        status.SlownessOf(server) == cluster::Slowness::kDiskHangs) {
      servers.push_back(server);
    }
  }
  return servers;
}

// --- One function for each kind of alarm -------------------------------------

void AddNoMajority(const ClusterStatus& status, Alarms* alarms) {
  const std::vector<cluster::PartitionNumber> partitions =
      cluster::FindWithoutMajority(*status.map, NotWorking(status));
  if (partitions.empty()) return;
  alarms->push_back(
      {.name = "no_majority",
       .text = cluster::DescribeWithoutMajority(partitions),
       .advice = cluster::FindWithoutMajority(*status.map, status.down).empty()
                     ? "make the servers accept writes again"
                     : absl::StrCat("start the servers that are down. ",
                                    cluster::kRestoreAdvice)});
}

void AddNoVoters(const ClusterStatus& status, Alarms* alarms) {
  const std::vector<ServerNumber> absent = NotWorking(status);
  const std::vector<ServerNumber>& voters = status.map->voters;
  const auto working = static_cast<size_t>(std::count_if(
      voters.begin(), voters.end(),
      [&](ServerNumber voter) { return !Contains(absent, voter); }));
  if (voters.empty() || working > voters.size() / 2) return;
  alarms->push_back(
      {.name = "no_voter_majority",
       .text = absl::StrCat("no majority of the voters (",
                            absl::StrJoin(voters, ", "),
                            ") works, so no server can join or be replaced"),
       .advice =
           absl::StrCat("bring the voters back. ", cluster::kRestoreAdvice)});
}

// REPLACE cannot remove a server that a partition without a majority waits for.
void AddDown(const ClusterStatus& status, Alarms* alarms) {
  if (status.down.empty()) return;
  cluster::ServerSet needed;
  for (const cluster::PartitionNumber partition :
       cluster::FindWithoutMajority(*status.map, status.down)) {
    for (const ServerNumber owner : status.map->partitions[partition].owners())
      needed.Insert(owner);
  }
  for (const ServerNumber server : status.down) {
    alarms->push_back(
        {.name = "server_down",
         .server = server,
         .text = absl::StrCat("server ", server, " is down"),
         .advice =
             needed.Contains(server)
                 ? "start it, because partitions without a majority need it"
                 : absl::StrCat("start it, or use LISSOM REPLACE ", server)});
  }
}

void AddCertificateAlarms(const ClusterStatus& status, std::string_view name,
                          Alarms* alarms) {
  for (Alarm alarm : status.certificate_alarms) {
    if (alarm.name != name) continue;
    alarm.server = status.self;
    alarms->push_back(std::move(alarm));
  }
}

void AddExpired(const ClusterStatus& status, Alarms* alarms) {
  AddCertificateAlarms(status, "certificate_expired", alarms);
}

void AddExpiring(const ClusterStatus& status, Alarms* alarms) {
  AddCertificateAlarms(status, "certificate_expiring", alarms);
}

void AddNoLink(const ClusterStatus& status, Alarms* alarms) {
  for (const ServerNumber server : status.not_connected) {
    if (Contains(status.down, server)) continue;
    alarms->push_back(
        {.name = "no_link",
         .server = server,
         .text = absl::StrCat("server ", server, " is not connected"),
         .advice = absl::StrCat("check that it runs, and that server ",
                                status.self, " can reach its address")});
  }
}

void AddRefusedWrites(const ClusterStatus& status, Alarms* alarms) {
  for (const auto& [server, report] : LiveReports(status)) {
    if (!report.refuses_writes && !report.is_disk_full) continue;
    if (report.is_disk_full) {
      alarms->push_back(
          {.name = "disk_full",
           .server = server,
           .text = absl::StrCat("the disk of server ", server, " is full"),
           .advice = absl::StrCat(
               "free some space there, or raise its --max-disk",
               report.refuses_writes
                   ? ""
                   : ". Or delete keys, or let another server join")});
    } else {
      alarms->push_back({.name = "writes_refused",
                         .server = server,
                         .text = absl::StrCat("the database of server ", server,
                                              " rejects writes"),
                         .advice = "its log output gives the cause; fix that, "
                                   "or replace the server"});
    }
  }
}

void AddSlowServers(const ClusterStatus& status, Alarms* alarms) {
  using cluster::Slowness;
  for (const auto& [server, health] : status.sick) {
    const auto add = [alarms, server = server](const char* what,
                                               const char* how,
                                               const char* advice) {
      alarms->push_back(
          {.name = "slow_server",
           .server = server,
           .text = absl::StrCat("the ", what, " of server ", server, " ", how),
           .advice = advice});
    };
    constexpr char kOfDisk[] =
        "check the disk and what else uses it. If the problem persists, stop "
        "the server and replace it";
    // From here on, writes may wait for compactions to free space.
    constexpr int kTightPercent = 70;
    const ServerReport report = status.ReportOf(server);
    if (IsOfDisk(health.slowness) &&
        (report.is_disk_full || report.disk_percent >= kTightPercent)) {
      add("disk", "is too slow",
          "its writes may wait for space, so free some. If that does not "
          "help, check the disk");
    } else if (health.slowness == Slowness::kDiskHangs) {
      add("disk", "has not finished a write for 5 seconds", kOfDisk);
    } else if (health.slowness == Slowness::kDisk) {
      add("disk", "is too slow", kOfDisk);
    } else if (health.slowness == Slowness::kLinks) {
      add("links", "are too slow",
          "check its network. If it is far from the others on purpose, give it "
          "a --dc of its own");
    } else if (health.slowness == Slowness::kProcessor) {
      add("process", "is paused too often or too long",
          "check the load of its machine, its CPU limit, and swapping");
    }
  }
}

void AddWrongClocks(const ClusterStatus& status, Alarms* alarms) {
  for (const auto& [server, health] : status.sick) {
    if (health.lacks_time) {
      alarms->push_back(
          {.name = "wrong_clock",
           .server = server,
           .text = absl::StrCat("server ", server,
                                " finds no majority of clocks that agree, so "
                                "it may reject calls on keys with an expiry"),
           .advice = "set the clocks of all servers, or start those that are "
                     "down"});
    } else if (health.clock_error_ms != 0) {
      const absl::Duration error = absl::Seconds(health.clock_error_ms / 1000);
      alarms->push_back({.name = "wrong_clock",
                         .server = server,
                         .text = absl::StrCat(
                             "the clock of server ", server, " is ",
                             absl::FormatDuration(absl::AbsDuration(error)),
                             health.clock_error_ms > 0 ? " ahead" : " behind"),
                         .advice = "set it, and check its NTP. Until then the "
                                   "server uses the time of the majority"});
    }
  }
}

void AddDamage(const ClusterStatus& status, Alarms* alarms) {
  for (const auto& [server, report] : LiveReports(status)) {
    if (report.unreadable_slots != 0) {
      alarms->push_back(
          {.name = "unreadable_data",
           .server = server,
           .text = absl::StrCat("server ", server, " cannot read all of ",
                                report.unreadable_slots, " hash slots"),
           .advice = absl::StrCat("check its disk. If other servers have "
                                  "copies, start it with --rejoin ",
                                  server,
                                  "; otherwise save the rest with --restore")});
    }
    if (report.damaged_records != 0) {
      alarms->push_back(
          {.name = "damaged_records",
           .server = server,
           .text = absl::StrCat("server ", server, " has ",
                                report.damaged_records, " corrupt records"),
           .advice = "a majority of the other copies repairs them; without "
                     "one, SET the keys again, eventual ones at this server "
                     "with LISSOM SET key value CONTEXT damaged"});
    }
  }
}

// Returns a further remedy for a lack of servers, or nothing.
std::string OrCallOffLeave(const ClusterStatus& status) {
  for (const auto& [server, report] : LiveReports(status)) {
    if (status.map->Find(server)->state == cluster::Server::State::kLeaving &&
        cluster::MayCallOffLeave(*status.map, server)) {
      return absl::StrCat(", or keep the leaving server with LISSOM WEIGHT ",
                          server, " 1");
    }
  }
  return "";
}

void AddLostReplicas(const ClusterStatus& status, Alarms* alarms) {
  size_t lost = 0;
  for (const cluster::PartitionMap& partition : status.map->partitions) {
    for (const cluster::Replica& replica : partition.replicas()) {
      if (replica.server == 0) ++lost;
    }
  }
  if (lost == 0) return;
  alarms->push_back(
      {.name = "lost_replicas",
       .text = absl::StrCat(lost, " copies of partitions are lost"),
       .advice = "the cluster rebuilds them if it has a server for each copy; "
                 "otherwise let another server join" +
                 OrCallOffLeave(status)});
}

// If copies are lost, their alarm says the same.
void AddTooFewServers(const ClusterStatus& status, Alarms* alarms) {
  const size_t missing = cluster::CountMissingServers(*status.map);
  if (missing == 0) return;
  Alarms lost;
  AddLostReplicas(status, &lost);
  if (!lost.empty()) return;
  alarms->push_back(
      {.name = "too_few_servers",
       .text = "too few servers keep data, so some copies have no place to go",
       .advice = absl::StrCat("let ", missing, " more join",
                              OrCallOffLeave(status))});
}

void AddNearlyFull(const ClusterStatus& status, Alarms* alarms) {
  for (const auto& [server, report] : LiveReports(status)) {
    if (report.is_disk_full || report.disk_percent < kNearlyFullPercent)
      continue;
    alarms->push_back(
        {.name = "disk_nearly_full",
         .server = server,
         .text = absl::StrCat("the disk of server ", server, " is ",
                              int{report.disk_percent}, " % full"),
         .advice = "free some space there, or let another server join"});
  }
}

void AddNoSpare(const ClusterStatus& status, Alarms* alarms) {
  const std::vector<cluster::Server>& servers = status.map->servers;
  const auto machines = static_cast<size_t>(
      std::count_if(servers.begin(), servers.end(), [&](const auto& server) {
        return server.state != cluster::Server::State::kGone &&
               !(server.IsIdleSpare() && Contains(status.down, server.number));
      }));
  if (status.servers_wanted <= machines) return;
  alarms->push_back({.name = "no_spare",
                     .text = "the cluster needs a spare, but has none",
                     .advice = "start a server with --join and --spare"});
}

void AddNoSweeps(const ClusterStatus& status, Alarms* alarms) {
  for (const ServerNumber server : status.sweep_blockers) {
    alarms->push_back(
        {.name = "no_sweeps",
         .server = server,
         .text = absl::StrCat("server ", server,
                              " has prevented sweeps for a day, so deleted "
                              "keys keep their space"),
         .advice = "repair or replace it; LISSOM SWEEP names the cause"});
  }
}

void AddSingleServerStart(const ClusterStatus& status, Alarms* alarms) {
  if (!status.awaits_join) return;
  alarms->push_back({.name = "join_unanswered",
                     .server = status.self,
                     .text = status.problem,
                     .advice = "start that server; or, to keep this one alone, "
                               "start it without --join"});
}

void AddFailedCalls(const ClusterStatus& status, Alarms* alarms) {
  if (status.lasting_error.empty()) return;
  alarms->push_back(
      {.name = "calls_fail",
       .server = status.self,
       .text = absl::StrCat("calls at server ", status.self,
                            " keep failing: ", status.lasting_error),
       .advice = "unless another alarm names the cause, check the disks, the "
                 "links and the load of all servers"});
}

using AddAlarms = void (*)(const ClusterStatus&, Alarms*);
constexpr AddAlarms kAlarmKinds[] = {
    AddNoMajority,         //
    AddNoVoters,           //
    AddExpired,            //
    AddDown,               //
    AddNoLink,             //
    AddRefusedWrites,      //
    AddSlowServers,        //
    AddWrongClocks,        //
    AddDamage,             //
    AddLostReplicas,       //
    AddTooFewServers,      //
    AddNearlyFull,         //
    AddExpiring,           //
    AddNoSpare,            //
    AddNoSweeps,           //
    AddSingleServerStart,  //
    AddFailedCalls,        //
};

// --- Servers that catch up ---------------------------------------------------

void DescribeHealing(const ClusterStatus& status,
                     std::vector<std::string>* texts) {
  for (const auto& [server, report] : LiveReports(status)) {
    if (!report.is_known) {
      texts->push_back(
          absl::StrCat("server ", server, " has not reported its state yet"));
    } else if (report.partitions_to_repair != 0) {
      texts->push_back(absl::StrCat("server ", server, " may lack writes in ",
                                    report.partitions_to_repair,
                                    " partitions, and is catching up"));
    } else if (report.silent_servers != 0) {
      texts->push_back(absl::StrCat("server ", server, " gets no answers from ",
                                    report.silent_servers, " of the others"));
    }
  }
}

}  // namespace

std::vector<Alarm> FindAlarms(const ClusterStatus& status) {
  Alarms alarms;
  if (status.map == nullptr) return status.certificate_alarms;
  for (const AddAlarms add : kAlarmKinds) add(status, &alarms);
  return alarms;
}

// While a server does not work, the others cannot finish their checks. Their
// reports would only repeat the cause.
std::string DescribeUnhealthy(const ClusterStatus& status) {
  Alarms alarms;
  for (const AddAlarms add : {AddNoMajority, AddDown, AddNoLink,
                              AddRefusedWrites, AddSlowServers, AddDamage}) {
    add(status, &alarms);
  }
  AddExpired(status, &alarms);  // A server that restarts could not link to it.
  std::vector<std::string> texts;
  for (const Alarm& alarm : alarms) {
    // A server that was just killed is disconnected, but is not down yet.
    texts.push_back(alarm.name == "no_link"
                        ? alarm.text
                        : absl::StrCat(alarm.text, ": ", alarm.advice));
  }
  if (texts.empty()) DescribeHealing(status, &texts);
  return absl::StrJoin(texts, "; ");
}

}  // namespace lissom
