// These commands show which servers keep which keys, and let operators change
// the cluster's map. A change is answered later, when it has been decided.
#include <cstddef>
#include <cstdint>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "src/distributed/cluster/backup/backup_request.h"
#include "src/distributed/cluster/map/backup_pause.h"
#include "src/distributed/cluster/map/change.h"
#include "src/distributed/cluster/map/hash_slot.h"
#include "src/distributed/cluster/map/majority.h"
#include "src/distributed/cluster/map/plan.h"
#include "src/distributed/member/weight.h"
#include "src/distributed/net/resp/integer.h"
#include "src/distributed/server/commands/command_functions.h"
#include "util/strings.h"

namespace lissom::server {
namespace {

using cluster::MapChange;
using cluster::Server;
using cluster::ServerNumber;

// A client may retry after TRYAGAIN, because changes are idempotent.
std::string ErrorText(const absl::Status& status) {
  const bool is_final = absl::IsNotFound(status) || absl::IsAborted(status) ||
                        absl::IsInvalidArgument(status) ||
                        absl::IsFailedPrecondition(status);
  return absl::StrCat(is_final ? "ERR " : "TRYAGAIN ", status.message());
}

// Encodes `text`, or its error, as a reply.
LateResult ReplyOf(const absl::StatusOr<std::string>& text) {
  std::string reply;
  resp::Writer writer(&reply);
  text.ok() ? writer.Simple(*text) : writer.Error(ErrorText(text.status()));
  return {std::move(reply), text.status()};
}

// --- Changes -----------------------------------------------------------------

std::string MovesText(const cluster::Map& map) {
  const size_t moves = cluster::CountOpenMoves(map);
  if (moves == 0) return "No data have to move";
  return absl::StrCat("Now ", moves, moves == 1 ? " copy" : " copies",
                      " of partitions will be made; LISSOM WAIT waits for "
                      "that");
}

bool IsGone(const cluster::Map* map, ServerNumber server) {
  return map != nullptr && server <= map->servers.size() &&
         map->Find(server) == nullptr;
}

// The server was replaced only in part.
std::string StaysText(const cluster::Map& map, ServerNumber server) {
  std::vector<cluster::PartitionNumber> needed =
      cluster::FindWithoutMajority(map, {server});
  std::erase_if(needed, [&](cluster::PartitionNumber partition) {
    return !map.partitions[partition].IsOwner(server);
  });
  return absl::StrCat(
      " is replaced in part: without it ",
      cluster::DescribeWithoutMajority(needed),
      ", so it keeps those, and its other copies no longer count. If you can, "
      "start it again with its directory; it leaves after the repair. ",
      cluster::kRestoreAdvice);
}

// Describes the server's state in `map`, which includes the change. `was_gone`
// means that the server did not belong to the cluster before the change.
std::string ResultText(const MapChange& change, const cluster::Map& map,
                       bool was_gone) {
  const Server& server = map.servers[change.server - 1];
  std::string text = absl::StrCat("server ", server.number);
  if (change.kind == MapChange::Kind::kSetWeight) {
    const double weight = static_cast<double>(server.weight);
    absl::StrAppend(&text, " has the weight ", weight / Server::kUsualWeight);
  } else if (server.state == Server::State::kGone) {
    text += " is no longer a server of the cluster";
  } else if (change.kind == MapChange::Kind::kReplace) {
    text += StaysText(map, server.number);
  } else {
    text += " leaves the cluster when others have all of its data";
  }
  absl::StrAppend(&text, ". ", MovesText(map));
  if (change.kind == MapChange::Kind::kReplace && !was_gone) {
    absl::StrAppend(&text, ". If server ", server.number,
                    " is cut off but alive, reads with R below a majority may "
                    "be stale");
  }
  return text;
}

void BeginChange(Invocation& call, MapChange change) {
  const bool was_gone = IsGone(call.server.map().get(), change.server);
  // The answer may arrive after the ClientPort and its ServerFacts are gone.
  call.answer.late = [make = call.server.change, map = call.server.map,
                      change = std::move(change),
                      was_gone](absl::Duration timeout, const TakeReply& take) {
    make(change, timeout,
         [map, change, was_gone, take](const absl::Status& status) {
           take(ReplyOf(status.ok() ? absl::StatusOr<std::string>(
                                          ResultText(change, *map(), was_gone))
                                    : status));
         });
  };
}

// Returns the server that the third argument names. If the argument is not a
// number, writes an error reply and returns nullopt.
std::optional<ServerNumber> ParseServer(Invocation& call) {
  const std::string& text = call.arguments[2];
  const std::optional<int64_t> number = resp::ParseInteger(text);
  if (number.has_value() && *number > 0 &&
      *number <= std::numeric_limits<ServerNumber>::max()) {
    return static_cast<ServerNumber>(*number);
  }
  call.reply.Error(absl::StrCat("ERR \"", Escape(text),
                                "\" is not the number of a server: LISSOM "
                                "STATUS shows these"));
  return std::nullopt;
}

void ChangeServer(Invocation& call, MapChange::Kind kind) {
  const std::optional<ServerNumber> server = ParseServer(call);
  if (server.has_value()) BeginChange(call, {.kind = kind, .server = *server});
}

// --- Waits -------------------------------------------------------------------

// A wait is limited because a disconnected client is not noticed during it.
constexpr int64_t kMaxWaitMillis = 3'600'000;

// Answers with the result of `await`. Its time is the third argument, or else
// `wanted`, or else the timeout of all commands.
void BeginWait(Invocation& call,
               const decltype(ServerFacts::await_settled)& await,
               std::optional<absl::Duration> wanted) {
  if (call.arguments.size() > 3) return call.reply.Error("ERR syntax error");
  if (call.arguments.size() == 3) {
    const std::optional<int64_t> millis = resp::ParseInteger(call.arguments[2]);
    if (!millis.has_value() || *millis < 0 || *millis > kMaxWaitMillis) {
      return call.reply.Error(absl::StrCat(
          "ERR the time must be a number of milliseconds from 0 to ",
          kMaxWaitMillis));
    }
    wanted = absl::Milliseconds(*millis);
  }
  call.answer.late = [await, wanted](absl::Duration timeout,
                                     const TakeReply& take) {
    await(wanted.value_or(timeout), [take](const absl::Status& status) {
      // Clients poll with short waits, so a timeout must not stop their other
      // commands.
      take({ReplyOf(status.ok() ? absl::StatusOr<std::string>("OK") : status)
                .reply});
    });
  };
}

// --- OWNERS ------------------------------------------------------------------

void WriteNumbers(const std::vector<ServerNumber>& numbers,
                  resp::Writer& reply) {
  reply.Array(numbers.size());
  for (const ServerNumber number : numbers) reply.Integer(number);
}

absl::StatusOr<std::string> BackupText(const cluster::BackupResult& missing) {
  if (!missing.ok()) return missing.status();
  if (missing->empty()) return "OK";
  return absl::StrCat("OK, but without server",
                      missing->size() == 1 ? " " : "s ",
                      absl::StrJoin(*missing, ", "),
                      ": writes to the eventual database may be missing, so a "
                      "restore needs --accept-loss");
}

void RunLissomBackup(Invocation& call) {
  constexpr int64_t kMaxMillis = 86'400'000;
  cluster::BackupRequest request = {.name = call.arguments[2]};
  bool has_time = false;
  for (size_t i = 3; i < call.arguments.size(); ++i) {
    if (absl::EqualsIgnoreCase(call.arguments[i], "MAJORITY")) {
      request.majority = true;
      continue;
    }
    if (std::exchange(has_time, true)) {
      return call.reply.Error("ERR syntax error");
    }
    const std::optional<int64_t> millis = resp::ParseInteger(call.arguments[i]);
    if (!millis.has_value() || *millis < 1 || *millis > kMaxMillis) {
      return call.reply.Error(absl::StrCat(
          "ERR the time must be a number of milliseconds from 1 to ",
          kMaxMillis));
    }
    request.timeout = absl::Milliseconds(*millis);
  }
  const absl::Status valid = cluster::CheckBackupName(request.name);
  if (!valid.ok()) return call.reply.Error(ErrorText(valid));
  call.answer.late = [backup = call.server.backup, request](
                         absl::Duration, const TakeReply& take) {
    backup(request, [take](const cluster::BackupResult& result) {
      take(ReplyOf(BackupText(result)));
    });
  };
}

void RunLissomLeave(Invocation& call) {
  ChangeServer(call, MapChange::Kind::kLeave);
}

void RunLissomOwners(Invocation& call) {
  const std::shared_ptr<const cluster::Map> map = call.server.map();
  if (map == nullptr) {
    return call.reply.Error(
        "TRYAGAIN this server is joining a cluster, and does not know yet who "
        "keeps the key");
  }
  const cluster::PartitionNumber number =
      map->PartitionOf(cluster::HashSlotOf(call.arguments[2]));
  const cluster::PartitionMap& partition = map->partitions[number];
  std::vector<ServerNumber> owners;
  std::vector<ServerNumber> next;
  for (const cluster::Replica& replica : partition.replicas()) {
    if (replica.server != 0) owners.push_back(replica.server);
    if (replica.next != 0) next.push_back(replica.next);
  }
  next.insert(next.end(), partition.learners().begin(),
              partition.learners().end());
  call.reply.Array(8);
  call.reply.String("partition");
  call.reply.Integer(number);
  call.reply.String("epoch");
  call.reply.Integer(static_cast<int64_t>(partition.epoch()));
  call.reply.String("owners");
  WriteNumbers(owners, call.reply);
  call.reply.String("next owners");
  WriteNumbers(next, call.reply);
}

void RunLissomReplace(Invocation& call) {
  ChangeServer(call, MapChange::Kind::kReplace);
}

void RunLissomStatus(Invocation& call) {
  if (call.arguments.size() == 2)
    return call.reply.String(call.server.status());
  if (call.arguments.size() > 3 ||
      !absl::EqualsIgnoreCase(call.arguments[2], "text")) {
    return call.reply.Error("ERR syntax error: use LISSOM STATUS [TEXT]");
  }
  // redis-cli shows simple strings without quotes.
  const std::vector<std::string> lines = call.server.status_lines();
  call.reply.Array(lines.size());
  for (const std::string& line : lines) call.reply.Simple(line);
}

void RunLissomSweep(Invocation& call) {
  BeginWait(call, call.server.sweep, absl::Milliseconds(kMaxWaitMillis));
}

void RunLissomWait(Invocation& call) {
  BeginWait(call, call.server.await_settled, std::nullopt);
}

void RunLissomWeight(Invocation& call) {
  const std::optional<ServerNumber> server = ParseServer(call);
  if (!server.has_value()) return;
  const absl::StatusOr<uint32_t> weight = ParseWeight(call.arguments[3]);
  if (!weight.ok()) return call.reply.Error(ErrorText(weight.status()));
  BeginChange(call, {.kind = MapChange::Kind::kSetWeight,
                     .server = *server,
                     .weight = *weight});
}

// Describes the reply of the commands that change the map.
constexpr std::string_view kChangeAnswer =
    "a sentence that says how many copies will be made";

constexpr CommandInfo kMapCommands[] = {
    {.name = "lissom",
     .arity = -2,
     .group = "cluster",
     .summary = "Shows the cluster, and the versions of eventual keys",
     .has_subcommands = true},
    {.name = "lissom|backup",
     .arity = -3,
     .run = RunLissomBackup,
     .group = "cluster",
     .syntax = "name [milliseconds] [MAJORITY]",
     .summary =
         "Has each server write its part of a backup, within an hour "
         "unless a time is given; MAJORITY leaves out servers that are down",
     .answer = "OK when all parts are complete",
     .flags = "admin noscript loading stale"},
    {.name = "lissom|help",
     .arity = 2,
     .run = RunHelp,
     .group = "cluster",
     .summary = "Prints this help",
     .flags = "loading stale"},
    {.name = "lissom|leave",
     .arity = 3,
     .run = RunLissomLeave,
     .group = "cluster",
     .syntax = "server",
     .summary = "Moves the data of a server to the others. Then it is no "
                "longer a server of the cluster, and exits",
     .answer = kChangeAnswer,
     .flags = "admin noscript loading stale"},
    {.name = "lissom|owners",
     .arity = 3,
     .run = RunLissomOwners,
     .group = "cluster",
     .syntax = "key",
     .summary = "Which servers keep a key",
     .answer =
         "[\"partition\", number, \"epoch\", number, \"owners\", [server, "
         "...], \"next owners\", [server, ...]], where the next owners are "
         "getting a copy",
     .flags = "loading stale",
     .first_key = 2,
     .last_key = 2},
    {.name = "lissom|replace",
     .arity = 3,
     .run = RunLissomReplace,
     .group = "cluster",
     .syntax = "server",
     .summary = "Removes a server that is lost with its data. Others make new "
                "copies from those that are left",
     .answer = kChangeAnswer,
     .flags = "admin noscript loading stale"},
    {.name = "lissom|status",
     .arity = -2,
     .run = RunLissomStatus,
     .group = "cluster",
     .summary = "The servers, what they keep, and whether the cluster answers "
                "calls: as JSON, or with TEXT as lines",
     .flags = "loading stale"},
    {.name = "lissom|sweep",
     .arity = -2,
     .run = RunLissomSweep,
     .group = "cluster",
     .syntax = "[milliseconds]",
     .summary = "Removes the records of deleted keys from all servers, and "
                "waits for that; without a time, for an hour at most",
     .answer = "OK, or an error that says what prevents it",
     .flags = "admin noscript loading stale"},
    {.name = "lissom|wait",
     .arity = -2,
     .run = RunLissomWait,
     .group = "cluster",
     .syntax = "[milliseconds]",
     .summary = "Waits until no data have to move between servers, and all "
                "servers are up; without a time, as long as for any command",
     .answer = "OK, or an error that says what is left to do",
     .flags = "noscript loading stale"},
    {.name = "lissom|weight",
     .arity = 4,
     .run = RunLissomWeight,
     .group = "cluster",
     .syntax = "server weight",
     .summary =
         "Gives a server another share of the data: 2 is twice the usual "
         "one, 0 is none",
     .answer = kChangeAnswer,
     .flags = "admin noscript loading stale"},
};

}  // namespace

std::span<const CommandInfo> MapCommands() { return kMapCommands; }

}  // namespace lissom::server
