// Commands on the versions of a key in the eventual database.
#include <cstddef>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/match.h"
#include "src/distributed/cluster/calls/call_rules.h"
#include "src/distributed/server/commands/command_functions.h"
#include "src/distributed/server/routing/plain_calls.h"

namespace lissom::server {
namespace {

// Each value follows its name, so that people can read the reply and programs
// can turn it into a map.
void WriteVersions(const cluster::Reply& reply, resp::Writer& out) {
  out.Array(4);
  out.String("context");
  out.String(reply.context);
  out.String("versions");
  out.Array(reply.values.size());
  for (const std::string& value : reply.values) out.String(value);
}

void WriteContext(const cluster::Reply& reply, resp::Writer& out) {
  out.Array(4);
  out.String("context");
  out.String(reply.context);
  out.String("stand-in");
  out.Integer(reply.has_fallback ? 1 : 0);
}

// Answers with one call for the key, which is the third argument.
void CallForVersions(Invocation& call, cluster::Call key_call) {
  key_call.key = std::move(call.arguments[2]);
  const absl::Status size = cluster::CheckSize(key_call);
  if (!size.ok()) return call.reply.Error(CallErrorText(size));
  const auto write = key_call.all_versions ? WriteVersions : WriteContext;
  std::vector<cluster::Call> calls;
  calls.push_back(std::move(key_call));
  call.answer.calls =
      CallsOf(std::move(calls),
              [write](std::span<CallResult> results, resp::Writer& out) {
                results[0].ok() ? write(*results[0], out)
                                : out.Error(CallErrorText(results[0].status()));
              });
}

// Handles LISSOM SET and LISSOM DEL, where "[CONTEXT context]" may follow the
// required arguments.
void CallWithContext(Invocation& call, cluster::Call key_call) {
  std::vector<std::string>& arguments = call.arguments;
  const auto required = static_cast<size_t>(-call.info.arity);
  if (arguments.size() == required + 2 &&
      absl::EqualsIgnoreCase(arguments[required], "CONTEXT")) {
    key_call.context = std::move(arguments.back());
  } else if (arguments.size() != required) {
    return call.reply.Error("ERR syntax error");
  }
  CallForVersions(call, std::move(key_call));
}

void RunLissomDel(Invocation& call) {
  CallWithContext(
      call, NewCall(cluster::Call::Kind::kDelete, call.server, call.session));
}

void RunLissomGet(Invocation& call) {
  cluster::Call key_call =
      NewCall(cluster::Call::Kind::kGet, call.server, call.session);
  key_call.all_versions = true;
  CallForVersions(call, std::move(key_call));
}

void RunLissomSet(Invocation& call) {
  cluster::Call key_call =
      NewCall(cluster::Call::Kind::kSet, call.server, call.session);
  key_call.value = std::move(call.arguments[3]);
  CallWithContext(call, std::move(key_call));
}

// Describes the reply of LISSOM SET and LISSOM DEL.
constexpr std::string_view kContextAnswer =
    "[\"context\", text, \"stand-in\", 1 or 0], where 1 means that another "
    "server has taken the write for an owner that was not reached";

constexpr CommandInfo kVersionCommands[] = {
    {.name = "lissom|del",
     .arity = -3,
     .run = RunLissomDel,
     .group = "cluster",
     .syntax = "key [CONTEXT context]",
     .summary =
         "Deletes the versions of an eventual key that the context covers; "
         "without a context, all that are known",
     .answer = kContextAnswer,
     .flags = "write",
     .first_key = 2,
     .last_key = 2,
     .only_in = cluster::Database::kEventual},
    {.name = "lissom|get",
     .arity = 3,
     .run = RunLissomGet,
     .group = "cluster",
     .syntax = "key",
     .summary =
         "All versions of an eventual key, and the context that covers them",
     .answer =
         "[\"context\", text, \"versions\", [value, ...]], with the newest "
         "value first",
     .flags = "readonly",
     .first_key = 2,
     .last_key = 2,
     .only_in = cluster::Database::kEventual},
    {.name = "lissom|set",
     .arity = -4,
     .run = RunLissomSet,
     .group = "cluster",
     .syntax = "key value [CONTEXT context]",
     .summary =
         "Puts a value in place of the versions of an eventual key that the "
         "context covers; without a context, of all that are known",
     .answer = kContextAnswer,
     .flags = "write denyoom",
     .first_key = 2,
     .last_key = 2,
     .only_in = cluster::Database::kEventual},
};

}  // namespace

std::span<const CommandInfo> VersionCommands() { return kVersionCommands; }

}  // namespace lissom::server
