// Commands about the client's own connection.
#include <algorithm>
#include <cstdint>
#include <limits>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "src/distributed/net/resp/integer.h"
#include "src/distributed/server/commands/access.h"
#include "src/distributed/server/commands/command_functions.h"
#include "src/distributed/server/context/redis_version.h"
#include "util/strings.h"

namespace lissom::server {
namespace {

constexpr std::string_view kBadName =
    "ERR Client names cannot contain spaces, newlines or special characters.";

// Names are limited because they take memory until the client disconnects.
constexpr size_t kMaxNameBytes = 1024;
constexpr std::string_view kLongName =
    "ERR Client names cannot have more than 1024 bytes.";

// Names appear in lists whose fields are separated by blanks.
bool IsName(std::string_view text) {
  return std::all_of(text.begin(), text.end(),
                     [](char c) { return c >= '!' && c <= '~'; });
}

std::string LineOf(const Session& session, const ServerFacts& server) {
  const int64_t age =
      absl::ToInt64Seconds(server.clock->Monotonic() - session.since);
  return absl::StrCat(
      "id=", session.id, " addr=", session.address,
      " laddr=", session.local_address, " name=", session.name, " age=", age,
      " db=", session.selected,
      session.user == nullptr ? "" : " user=" + session.user->name(),
      " resp=", static_cast<int>(session.protocol), "\n");
}

void RunClientGetName(Invocation& call) {
  const std::string& name = call.session.name;
  name.empty() ? call.reply.Null() : call.reply.String(name);
}

void RunClientId(Invocation& call) {
  call.reply.Integer(static_cast<int64_t>(call.session.id));
}

void RunClientInfo(Invocation& call) {
  call.reply.Text(LineOf(call.session, call.server));
}

void RunClientList(Invocation& call) {
  const std::vector<std::string>& arguments = call.arguments;
  const bool by_type =
      arguments.size() == 4 && absl::EqualsIgnoreCase(arguments[2], "type");
  const bool by_id =
      arguments.size() >= 4 && absl::EqualsIgnoreCase(arguments[2], "id");
  if (arguments.size() > 2 && !by_type && !by_id)
    return call.reply.Error("ERR syntax error");
  if (by_type && !absl::EqualsIgnoreCase(arguments[3], "normal"))
    return call.reply.Text("");
  std::set<uint64_t> ids;
  for (size_t i = 3; by_id && i < arguments.size(); ++i) {
    const std::optional<int64_t> id = resp::ParseInteger(arguments[i]);
    if (!id.has_value()) return call.reply.Error("ERR Invalid client ID");
    ids.insert(static_cast<uint64_t>(*id));
  }
  std::string lines;
  for (const auto& [id, session] : call.sessions.all()) {
    if (!by_id || ids.contains(id)) lines += LineOf(session, call.server);
  }
  call.reply.Text(lines);
}

// Client libraries report their names here. The server does not show them.
void RunClientSetInfo(Invocation& call) {
  const std::string& attribute = call.arguments[2];
  if (!absl::EqualsIgnoreCase(attribute, "lib-name") &&
      !absl::EqualsIgnoreCase(attribute, "lib-ver")) {
    return call.reply.Error(
        absl::StrCat("ERR Unrecognized option '", attribute, "'"));
  }
  call.reply.Simple("OK");
}

void RunClientSetName(Invocation& call) {
  if (call.arguments[2].size() > kMaxNameBytes) {
    return call.reply.Error(kLongName);
  }
  if (!IsName(call.arguments[2])) return call.reply.Error(kBadName);
  call.session.name = call.arguments[2];
  call.reply.Simple("OK");
}

void RunEcho(Invocation& call) { call.reply.String(call.arguments[1]); }

void WriteHello(const Invocation& call, resp::Writer out) {
  out.Map(7);
  out.String("server");
  out.String("redis");
  out.String("version");
  out.String(kRedisVersion);
  out.String("proto");
  out.Integer(static_cast<int>(out.protocol()));
  out.String("id");
  out.Integer(static_cast<int64_t>(call.session.id));
  out.String("mode");
  out.String(call.server.redirect ? "cluster" : "standalone");
  out.String("role");
  out.String("master");
  out.String("modules");
  out.Array(0);
}

void RunHello(Invocation& call) {
  resp::Protocol protocol = call.session.protocol;
  if (call.arguments.size() > 1) {
    const std::optional<int64_t> version =
        resp::ParseInteger(call.arguments[1]);
    if (!version.has_value()) {
      return call.reply.Error(
          "ERR Protocol version is not an integer or out of range");
    }
    if (*version < 2 || *version > 3) {
      return call.reply.Error("NOPROTO unsupported protocol version");
    }
    protocol = static_cast<resp::Protocol>(*version);
  }
  for (size_t i = 2; i < call.arguments.size(); i += 2) {
    const std::string& option = call.arguments[i];
    if (absl::EqualsIgnoreCase(option, "AUTH") &&
        i + 2 < call.arguments.size()) {
      if (!Authenticate(call, call.arguments[i + 1], call.arguments[i + 2]))
        return;
      ++i;
      continue;
    }
    if (!absl::EqualsIgnoreCase(option, "SETNAME") ||
        i + 1 == call.arguments.size()) {
      return call.reply.Error(
          absl::StrCat("ERR Syntax error in HELLO option '", option, "'"));
    }
    const std::string& name = call.arguments[i + 1];
    if (name.size() > kMaxNameBytes) return call.reply.Error(kLongName);
    if (!IsName(name)) return call.reply.Error(kBadName);
    call.session.name = name;  // As in Redis, even if a later option is wrong.
  }
  if (NeedsPassword(call.server, call.session)) {
    return call.reply.Error(
        "NOAUTH HELLO needs AUTH, before it or as its option");
  }
  call.session.protocol = protocol;
  WriteHello(call, resp::Writer(&call.answer.reply, protocol));
}

void RunPing(Invocation& call) {
  if (call.arguments.size() > 2) {
    return call.reply.Error("ERR wrong number of arguments for 'ping' command");
  }
  call.arguments.size() == 1 ? call.reply.Simple("PONG")
                             : call.reply.String(call.arguments[1]);
}

void RunQuit(Invocation& call) {
  call.reply.Simple("OK");
  call.answer.close = true;
}

void RunReset(Invocation& call) {
  call.session.name.clear();
  call.session.database = cluster::Database::kStrong;
  call.session.selected = 0;
  call.session.protocol = resp::Protocol::kResp2;
  call.session.any_replica = false;
  call.session.level = {};
  call.session.user = nullptr;
  call.session.queue = nullptr;
  call.session.watched = nullptr;
  call.reply.Simple("RESET");
}

void SelectDatabase(Invocation& call, int number) {
  const std::optional<int> eventual_db = call.server.eventual_db();
  if (number != 0 && !eventual_db.has_value()) {
    // Some clients ignore the error, and would use the wrong database.
    call.answer.close = true;
    return call.reply.Error(
        "TRYAGAIN this server does not know the databases of its cluster yet");
  }
  call.session.selected = number;
  call.session.database = static_cast<cluster::Database>(cluster::SwapEventual(
      number, eventual_db.value_or(cluster::kNoEventualDb)));
  call.reply.Ok();
}

void RunSelect(Invocation& call) {
  const std::optional<int64_t> index = resp::ParseInteger(call.arguments[1]);
  constexpr int64_t kMin = std::numeric_limits<int32_t>::min();
  constexpr int64_t kMax = std::numeric_limits<int32_t>::max();
  if (!index.has_value()) {
    call.reply.Error("ERR value is not an integer or out of range");
  } else if (*index < kMin || *index > kMax) {
    call.reply.Error(absl::StrCat(
        "ERR value is out of range, value must between ", kMin, " and ", kMax));
  } else if (*index < 0 || *index >= cluster::kSelectableDatabases) {
    call.reply.Error("ERR DB index is out of range");
  } else {
    SelectDatabase(call, static_cast<int>(*index));
  }
}

constexpr CommandInfo kConnectionCommands[] = {
    {.name = "client",
     .arity = -2,
     .group = "connection",
     .summary = "Shows and names connections",
     .has_subcommands = true},
    {.name = "client|getname",
     .arity = 2,
     .run = RunClientGetName,
     .group = "connection",
     .summary = "The name of this connection",
     .flags = "noscript loading stale fast"},
    {.name = "client|help",
     .arity = 2,
     .run = RunHelp,
     .group = "connection",
     .summary = "Prints this help",
     .flags = "loading stale"},
    {.name = "client|id",
     .arity = 2,
     .run = RunClientId,
     .group = "connection",
     .summary = "The number of this connection",
     .flags = "noscript loading stale fast"},
    {.name = "client|info",
     .arity = 2,
     .run = RunClientInfo,
     .group = "connection",
     .summary = "What is known of this connection",
     .flags = "noscript loading stale"},
    {.name = "client|list",
     .arity = -2,
     .run = RunClientList,
     .group = "connection",
     .syntax = "[TYPE type|ID id ...]",
     .summary = "What is known of all connections",
     .flags = "admin noscript loading stale"},
    {.name = "client|setinfo",
     .arity = 4,
     .run = RunClientSetInfo,
     .group = "connection",
     .syntax = "LIB-NAME|LIB-VER value",
     .summary = "Accepts the name or the version of the client's library",
     .flags = "noscript loading stale fast"},
    {.name = "client|setname",
     .arity = 3,
     .run = RunClientSetName,
     .group = "connection",
     .syntax = "name",
     .summary = "Names this connection",
     .flags = "noscript loading stale fast"},
    {.name = "echo",
     .arity = 2,
     .run = RunEcho,
     .group = "connection",
     .syntax = "message",
     .summary = "Returns the message",
     .flags = "loading stale fast"},
    {.name = "hello",
     .arity = -1,
     .run = RunHello,
     .group = "connection",
     .syntax = "[2|3 [AUTH username password] [SETNAME name]]",
     .summary = "Greets the server and chooses the protocol",
     .flags = "noscript loading stale fast no_auth allow_busy"},
    {.name = "ping",
     .arity = -1,
     .run = RunPing,
     .group = "connection",
     .syntax = "[message]",
     .summary = "Returns PONG or the message",
     .flags = "fast"},
    {.name = "quit",
     .arity = -1,
     .run = RunQuit,
     .group = "connection",
     .summary = "Closes the connection",
     .flags = "noscript loading stale fast no_auth allow_busy"},
    {.name = "reset",
     .arity = 1,
     .run = RunReset,
     .group = "connection",
     .summary = "Makes the connection like a new one",
     .flags = "noscript loading stale fast no_auth allow_busy"},
    {.name = "select",
     .arity = 2,
     .run = RunSelect,
     .group = "connection",
     .syntax = "number",
     .summary =
         "Chooses the database, from 0 to 15; all are strong, except the "
         "eventual_db of LISSOM STATUS",
     .flags = "loading stale fast"},
};

}  // namespace

std::span<const CommandInfo> ConnectionCommands() {
  return kConnectionCommands;
}

}  // namespace lissom::server
