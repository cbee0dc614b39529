// Commands on keys. Each becomes one call for each key (KeyCalls).
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "src/cluster/calls/command.h"
#include "src/server/command_functions.h"
#include "util/strings.h"

namespace lissom::server {
namespace {

using cluster::Command;
using cluster::Database;
using Form = KeyCalls::Form;

// Options of Redis's SET that are not built yet. They are refused, because to
// ignore them would change what the command does.
constexpr std::string_view kMissingSetOptions[] = {"GET",  "EX",   "PX",
                                                   "EXAT", "PXAT", "KEEPTTL"};

// A command for the database that the client has selected.
Command NewCommand(const Invocation& call, Command::Kind kind) {
  Command command;
  command.kind = kind;
  command.database = call.session.database;
  if (command.database == Database::kStrong) return command;
  command.level = call.session.level;
  command.time_ms =
      static_cast<uint64_t>(absl::ToUnixMillis(call.server.clock->Now()));
  return command;
}

// Answers with the calls of `command` for all keys among the arguments, or with
// an error if one of them or the value is too large.
void CallForKeys(Invocation& call, Command command, Form form) {
  const auto first = static_cast<size_t>(call.info.first_key);
  const size_t end = call.info.last_key < 0
                         ? call.arguments.size()
                         : static_cast<size_t>(call.info.last_key) + 1;
  std::vector<std::string> keys;
  for (size_t i = first; i < end; ++i) {
    command.key = std::move(call.arguments[i]);
    const absl::Status status = cluster::CheckSize(command);
    if (!status.ok()) {
      return call.reply.Error(absl::StrCat("ERR ", status.message()));
    }
    keys.push_back(std::move(command.key));
  }
  call.answer.calls.emplace(std::move(command), std::move(keys), form);
}

// Handles commands of the form "SET key value ...".
void CallSet(Invocation& call, Command::Condition condition, Form form) {
  Command command = NewCommand(call, Command::Kind::kSet);
  command.condition = condition;
  command.value = std::move(call.arguments[2]);
  CallForKeys(call, std::move(command), form);
}

// Handles LISSOM SET and LISSOM DEL, where "[CONTEXT context]" may follow the
// required arguments.
void CallWithContext(Invocation& call, Command command) {
  std::vector<std::string>& arguments = call.arguments;
  const auto required = static_cast<size_t>(-call.info.arity);
  if (arguments.size() == required + 2 &&
      absl::EqualsIgnoreCase(arguments[required], "CONTEXT")) {
    command.context = std::move(arguments.back());
  } else if (arguments.size() != required) {
    return call.reply.Error("ERR syntax error");
  }
  CallForKeys(call, std::move(command), Form::kContext);
}

}  // namespace

void RunDel(Invocation& call) {
  CallForKeys(call, NewCommand(call, Command::Kind::kDelete), Form::kNumber);
}

void RunExists(Invocation& call) {
  CallForKeys(call, NewCommand(call, Command::Kind::kGet), Form::kPresence);
}

void RunGet(Invocation& call) {
  CallForKeys(call, NewCommand(call, Command::Kind::kGet), Form::kValue);
}

void RunIncr(Invocation& call) {
  CallForKeys(call, NewCommand(call, Command::Kind::kIncrement), Form::kNumber);
}

void RunLissomDel(Invocation& call) {
  CallWithContext(call, NewCommand(call, Command::Kind::kDelete));
}

void RunLissomGet(Invocation& call) {
  Command command = NewCommand(call, Command::Kind::kGet);
  command.all_versions = true;
  CallForKeys(call, std::move(command), Form::kVersions);
}

void RunLissomSet(Invocation& call) {
  Command command = NewCommand(call, Command::Kind::kSet);
  command.value = std::move(call.arguments[3]);
  CallWithContext(call, std::move(command));
}

void RunSet(Invocation& call) {
  auto condition = Command::Condition::kNone;
  for (size_t i = 3; i < call.arguments.size(); ++i) {
    const std::string& option = call.arguments[i];
    for (const std::string_view missing : kMissingSetOptions) {
      if (absl::EqualsIgnoreCase(option, ToAbsl(missing))) {
        return call.reply.Error(absl::StrCat("ERR SET with ", ToAbsl(missing),
                                             " is not built yet"));
      }
    }
    const auto wanted =
        absl::EqualsIgnoreCase(option, "NX")   ? Command::Condition::kIfAbsent
        : absl::EqualsIgnoreCase(option, "XX") ? Command::Condition::kIfPresent
                                               : Command::Condition::kNone;
    if (wanted == Command::Condition::kNone ||
        (condition != Command::Condition::kNone && condition != wanted)) {
      return call.reply.Error("ERR syntax error");
    }
    condition = wanted;
  }
  if (condition != Command::Condition::kNone &&
      call.session.database == Database::kEventual) {
    return call.reply.Error(
        WrongDatabaseError("SET with NX or XX", Database::kStrong));
  }
  CallSet(call, condition, Form::kOk);
}

void RunSetNx(Invocation& call) {
  CallSet(call, Command::Condition::kIfAbsent, Form::kNumber);
}

}  // namespace lissom::server
