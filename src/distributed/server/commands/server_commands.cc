// Commands about the server.
#include <sys/resource.h>
#include <unistd.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "src/distributed/net/resp/integer.h"
#include "src/distributed/net/resp/reader.h"
#include "src/distributed/server/commands/command_functions.h"
#include "src/distributed/server/commands/keyspace_info.h"
#include "src/distributed/server/commands/usage_info.h"
#include "src/distributed/server/context/redis_version.h"
#include "src/distributed/server/context/slow_log.h"
#include "src/distributed/types/glob.h"
#include "util/strings.h"

namespace lissom::server {
namespace {

// The servers of the cluster, without those that are gone.
std::vector<cluster::ServerNumber> PresentServers(const ServerFacts& server) {
  std::vector<cluster::ServerNumber> present;
  const std::shared_ptr<const cluster::Map> map = server.map();
  if (map == nullptr) return present;
  for (const cluster::Server& other : map->servers) {
    if (map->Find(other.number) != nullptr) present.push_back(other.number);
  }
  return present;
}

// --- CONFIG ------------------------------------------------------------------

using Settings = std::vector<std::pair<std::string, std::string>>;

// Returns the Redis settings that clients ask for, with this server's values.
// Every write is logged, as with Redis's appendonly, and there are no
// snapshots.
Settings SettingsOf(const ServerFacts& server) {
  const absl::Duration slow = server.slow_log->threshold();
  return {{"appendfsync", server.sync_every_write ? "always" : "everysec"},
          {"appendonly", "yes"},
          {"bind", server.address},
          {"cluster-enabled", server.redirect ? "yes" : "no"},
          {"databases", absl::StrCat(cluster::kSelectableDatabases)},
          {"dir", server.directory},
          {"maxclients", absl::StrCat(server.max_clients)},
          {"maxmemory", absl::StrCat(server.max_memory)},
          {"maxmemory-policy", "noeviction"},
          {"port", absl::StrCat(server.port)},
          {"proto-max-bulk-len", absl::StrCat(resp::Reader::kMaxArgumentBytes)},
          {"requirepass", ""},
          {"save", ""},
          {"slowlog-log-slower-than",
           absl::StrCat(slow == absl::InfiniteDuration()
                            ? -1
                            : absl::ToInt64Microseconds(slow))},
          {"slowlog-max-len", absl::StrCat(SlowLog::kMaxEntries)},
          {"timeout", "0"}};
}

// Looks for a match of `name` among the third and later arguments, which may
// contain * and ?. Returns the name as the client wrote it, or nullopt.
std::optional<std::string> WantedAs(const std::string& name,
                                    const std::vector<std::string>& arguments) {
  for (size_t i = 2; i < arguments.size(); ++i) {
    const std::string pattern = absl::AsciiStrToLower(arguments[i]);
    if (pattern == name) return arguments[i];
    if (commands::Glob(pattern).Matches(name).value_or(false)) return name;
  }
  return std::nullopt;
}

// --- INFO --------------------------------------------------------------------

std::string ServerSection(const Invocation& call) {
  const ServerFacts& server = call.server;
  const int64_t uptime =
      absl::ToInt64Seconds(server.clock->Monotonic() - server.since);
  return absl::StrCat(
      "# Server\r\nredis_version:", ToAbsl(kRedisVersion),
      "\r\nredis_mode:", server.redirect ? "cluster" : "standalone",
      "\r\nlissom_version:", server.version, "\r\nprocess_id:", getpid(),
      "\r\ntcp_port:", server.port, "\r\nuptime_in_seconds:", uptime,
      "\r\nuptime_in_days:", uptime / 86'400, "\r\n");
}

std::string ClientsSection(const Invocation& call) {
  return absl::StrCat(
      "# Clients\r\nconnected_clients:", call.sessions.all().size(),
      "\r\nblocked_clients:0\r\nmaxclients:", call.server.max_clients,
      "\r\ntotal_connections_received:", call.sessions.opened(), "\r\n");
}

std::string CpuSection(const Invocation& /*call*/) {
  rusage usage = {};
  getrusage(RUSAGE_SELF, &usage);
  return absl::StrFormat(
      "# CPU\r\nused_cpu_sys:%d.%06d\r\nused_cpu_user:%d.%06d\r\n",
      usage.ru_stime.tv_sec, usage.ru_stime.tv_usec, usage.ru_utime.tv_sec,
      usage.ru_utime.tv_usec);
}

// cluster_enabled tells clients that they must route their commands. Those in
// cluster mode refuse a 0 with an error of their own, so the next line has the
// cure.
std::string ClusterSection(const Invocation& call) {
  const ServerFacts& server = call.server;
  return absl::StrCat(
      "# Cluster\r\ncluster_enabled:", server.redirect ? 1 : 0,
      server.redirect ? "" : "\r\nlissom_cluster_mode_needs:--redirect",
      "\r\nlissom_server:", server.self(),
      "\r\nlissom_servers:", absl::StrJoin(PresentServers(server), ","),
      "\r\nlissom_down:", absl::StrJoin(server.down(), ","),
      "\r\nlissom_lanes:", server.workers,
      "\r\nlissom_workers:", server.workers,
      "\r\nlissom_copies:", server.copies(),
      "\r\nlissom_ready:", server.ready() ? 1 : 0, "\r\n");
}

// Some clients ask for the role before they write.
std::string ReplicationSection(const Invocation& /*call*/) {
  return "# Replication\r\nrole:master\r\nconnected_slaves:0\r\n";
}

struct Section {
  std::string_view name;
  std::string (*text)(const Invocation&);
};
constexpr Section kSections[] = {{"server", ServerSection},
                                 {"clients", ClientsSection},
                                 {"memory", MemorySection},
                                 {"persistence", PersistenceSection},
                                 {"stats", StatsSection},
                                 {"replication", ReplicationSection},
                                 {"cpu", CpuSection},
                                 {"commandstats", CommandStatsSection},
                                 {"errorstats", ErrorStatsSection},
                                 {"cluster", ClusterSection}};

bool IsWantedSection(std::string_view name,
                     const std::vector<std::string>& arguments) {
  if (arguments.size() == 1) return true;
  return std::any_of(arguments.begin() + 1, arguments.end(),
                     [&](const std::string& wanted) {
                       return absl::EqualsIgnoreCase(wanted, ToAbsl(name)) ||
                              absl::EqualsIgnoreCase(wanted, "all") ||
                              absl::EqualsIgnoreCase(wanted, "default") ||
                              absl::EqualsIgnoreCase(wanted, "everything");
                     });
}

void RunConfigGet(Invocation& call) {
  Settings settings;
  for (auto& [name, value] : SettingsOf(call.server)) {
    if (auto wanted = WantedAs(name, call.arguments)) {
      settings.emplace_back(*std::move(wanted), std::move(value));
    }
  }
  call.reply.Map(settings.size());
  for (const auto& [name, value] : settings) {
    call.reply.String(name);
    call.reply.String(value);
  }
}

void RunConfigSet(Invocation& call) {
  if (call.arguments.size() != 4 ||
      !absl::EqualsIgnoreCase(call.arguments[2], "slowlog-log-slower-than")) {
    return call.reply.Error(
        "ERR CONFIG SET changes only slowlog-log-slower-than: the other "
        "settings are options of lissomd");
  }
  const std::optional<int64_t> micros = resp::ParseInteger(call.arguments[3]);
  if (!micros.has_value())
    return call.reply.Error("ERR value is not an integer or out of range");
  call.server.slow_log->set_threshold(
      *micros < 0 ? absl::InfiniteDuration() : absl::Microseconds(*micros));
  call.reply.Ok();
}

void RunTime(Invocation& call) {
  const int64_t micros = absl::ToUnixMicros(call.server.clock->Now());
  call.reply.Array(2);
  call.reply.String(absl::StrCat(micros / 1'000'000));
  call.reply.String(absl::StrCat(micros % 1'000'000));
}

void RunRole(Invocation& call) {
  call.reply.Array(3);
  call.reply.String("master");
  call.reply.Integer(0);
  call.reply.Array(0);
}

constexpr char kNoDebugError[] =
    "ERR DEBUG command not allowed: start lissomd with --enable-debug";

void RunDebugDisk(Invocation& call) {
  if (call.server.delay_syncs == nullptr)
    return call.reply.Error(kNoDebugError);
  const std::optional<int64_t> delay = resp::ParseInteger(call.arguments[2]);
  if (!delay.has_value() || *delay < 0) {
    return call.reply.Error("ERR the delay must be a number of milliseconds");
  }
  call.server.delay_syncs(absl::Milliseconds(*delay));
  call.reply.Simple("OK");
}

void RunDebugLink(Invocation& call) {
  const std::vector<std::string>& arguments = call.arguments;
  const ServerFacts& server = call.server;
  if (!server.debug) return call.reply.Error(kNoDebugError);
  const std::optional<int64_t> number = resp::ParseInteger(arguments[2]);
  const std::vector<cluster::ServerNumber> servers = PresentServers(server);
  const bool exists = std::find(servers.begin(), servers.end(),
                                number.value_or(0)) != servers.end();
  if (!exists || server.faults == nullptr || *number == server.self()) {
    return call.reply.Error(
        absl::StrCat("ERR there is no link to server ", arguments[2]));
  }
  const auto to = static_cast<cluster::ServerNumber>(*number);
  const std::string action = absl::AsciiStrToUpper(arguments[3]);
  if (action == "DROP" && arguments.size() == 4) {
    server.faults->Drop(to);
  } else if (action == "CLEAR" && arguments.size() == 4) {
    server.faults->Clear(to);
  } else if (action == "DELAY" && arguments.size() == 5) {
    constexpr int64_t kMaxDelay = 60'000;
    const std::optional<int64_t> delay = resp::ParseInteger(arguments[4]);
    if (!delay.has_value() || *delay < 0 || *delay > kMaxDelay) {
      return call.reply.Error(absl::StrCat(
          "ERR the delay must be a number of milliseconds from 0 to ",
          kMaxDelay));
    }
    server.faults->Delay(to, absl::Milliseconds(*delay));
  } else {
    return call.reply.Error("ERR syntax error");
  }
  call.reply.Simple("OK");
}

// Adds the keyspace to `text`. With --redirect the clients add those of all
// servers. A transaction ignores the late reply: its QUEUED has waited instead.
void AnswerWithKeyspace(Invocation& call, const std::string& text) {
  const ServerFacts& server = call.server;
  double share = 1;
  if (server.redirect) {
    const std::vector<cluster::ServerNumber> leaders = server.leaders();
    share = static_cast<double>(
                std::count(leaders.begin(), leaders.end(), server.self())) /
            static_cast<double>(std::max<size_t>(leaders.size(), 1));
  }
  const int eventual_db = server.eventual_db().value_or(cluster::kNoEventualDb);
  const auto reply = [text, share, eventual_db,
                      protocol =
                          call.session.protocol](const KeyspaceInfo& keyspace) {
    std::string bytes;
    resp::Writer(&bytes, protocol)
        .Text(absl::StrCat(text, text.empty() ? "" : "\r\n",
                           keyspace.Section(eventual_db, share)));
    return bytes;
  };
  call.reply.Raw(reply(*server.keyspace));
  call.answer.late_may_overtake = true;
  call.answer.late = [reply, keyspace = server.keyspace](
                         absl::Duration, const TakeReply& take) {
    keyspace->Refresh(
        [reply, take](const KeyspaceInfo& fresh) { take({reply(fresh)}); });
  };
}

void RunInfo(Invocation& call) {
  std::string text;
  for (const Section& section : kSections) {
    if (!IsWantedSection(section.name, call.arguments)) continue;
    absl::StrAppend(&text, text.empty() ? "" : "\r\n", section.text(call));
  }
  if (call.server.keyspace != nullptr &&
      IsWantedSection("keyspace", call.arguments)) {
    return AnswerWithKeyspace(call, text);
  }
  call.reply.Text(text);
}

constexpr CommandInfo kServerCommands[] = {
    {.name = "config",
     .arity = -2,
     .group = "server",
     .summary = "Shows the settings",
     .has_subcommands = true},
    {.name = "config|get",
     .arity = -3,
     .run = RunConfigGet,
     .group = "server",
     .syntax = "pattern [pattern ...]",
     .summary = "The settings whose names match",
     .flags = "admin noscript loading stale"},
    {.name = "config|help",
     .arity = 2,
     .run = RunHelp,
     .group = "server",
     .summary = "Prints this help",
     .flags = "loading stale"},
    {.name = "config|set",
     .arity = -4,
     .run = RunConfigSet,
     .group = "server",
     .syntax = "slowlog-log-slower-than microseconds",
     .summary = "Says which commands SLOWLOG keeps; a negative time means none",
     .flags = "admin noscript loading stale",
     .may_have_password = true},
    {.name = "debug",
     .arity = -2,
     .group = "server",
     .summary = "Makes things fail, for tests",
     .has_subcommands = true},
    {.name = "debug|disk",
     .arity = 3,
     .run = RunDebugDisk,
     .group = "server",
     .syntax = "milliseconds",
     .summary = "Makes each sync of this server take this much longer",
     .flags = "admin noscript loading stale"},
    {.name = "debug|help",
     .arity = 2,
     .run = RunHelp,
     .group = "server",
     .summary = "Prints this help",
     .flags = "loading stale"},
    {.name = "debug|link",
     .arity = -4,
     .run = RunDebugLink,
     .group = "server",
     .syntax = "server DROP|DELAY milliseconds|CLEAR",
     .summary = "Loses or delays what this server sends to another one",
     .flags = "admin noscript loading stale"},
    {.name = "info",
     .arity = -1,
     .run = RunInfo,
     .group = "server",
     .syntax = "[section ...]",
     .summary = "Facts about the server",
     .flags = "loading stale"},
    {.name = "role",
     .arity = 1,
     .run = RunRole,
     .group = "server",
     .summary = "Says master, because each server takes writes",
     .flags = "noscript loading stale fast"},
    {.name = "time",
     .arity = 1,
     .run = RunTime,
     .group = "server",
     .summary =
         "The seconds and microseconds since 1970 by this server's clock",
     .flags = "loading stale fast"},
};

}  // namespace

std::span<const CommandInfo> ServerCommands() { return kServerCommands; }

}  // namespace lissom::server
