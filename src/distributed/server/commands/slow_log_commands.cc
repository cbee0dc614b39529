// The command SLOWLOG.
#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <span>
#include <string>

#include "src/distributed/net/resp/integer.h"
#include "src/distributed/server/commands/command_functions.h"
#include "src/distributed/server/context/slow_log.h"

namespace lissom::server {
namespace {

void WriteSlowEntry(const SlowLog::Entry& entry, resp::Writer& out) {
  out.Array(6);
  out.Integer(static_cast<int64_t>(entry.id));
  out.Integer(absl::ToUnixSeconds(entry.when));
  out.Integer(absl::ToInt64Microseconds(entry.time));
  out.Array(entry.arguments.size());
  for (const std::string& argument : entry.arguments) out.String(argument);
  out.String(entry.client_address);
  out.String(entry.client_name);
}

void RunSlowLogGet(Invocation& call) {
  if (call.arguments.size() > 3) return call.reply.Error("ERR syntax error");
  const int64_t wanted =
      call.arguments.size() == 2
          ? 10
          : resp::ParseInteger(call.arguments[2]).value_or(-2);
  if (wanted < -1)
    return call.reply.Error("ERR count should be greater than or equal to -1");
  const std::deque<SlowLog::Entry>& entries = call.server.slow_log->entries();
  const size_t count = std::min(entries.size(), static_cast<size_t>(wanted));
  call.reply.Array(count);
  for (size_t i = 0; i < count; ++i) WriteSlowEntry(entries[i], call.reply);
}

void RunSlowLogLen(Invocation& call) {
  call.reply.Integer(
      static_cast<int64_t>(call.server.slow_log->entries().size()));
}

void RunSlowLogReset(Invocation& call) {
  call.server.slow_log->Clear();
  call.reply.Ok();
}

constexpr CommandInfo kSlowLogCommands[] = {
    {.name = "slowlog",
     .arity = -2,
     .group = "server",
     .summary = "Shows the commands that took long",
     .has_subcommands = true},
    {.name = "slowlog|get",
     .arity = -2,
     .run = RunSlowLogGet,
     .group = "server",
     .syntax = "[count]",
     .summary = "The newest entries; 10 by default, and all for -1",
     .flags = "admin loading stale"},
    {.name = "slowlog|help",
     .arity = 2,
     .run = RunHelp,
     .group = "server",
     .summary = "Prints this help",
     .flags = "loading stale"},
    {.name = "slowlog|len",
     .arity = 2,
     .run = RunSlowLogLen,
     .group = "server",
     .summary = "The number of entries",
     .flags = "admin loading stale"},
    {.name = "slowlog|reset",
     .arity = 2,
     .run = RunSlowLogReset,
     .group = "server",
     .summary = "Removes all entries",
     .flags = "admin loading stale"},
};

}  // namespace

std::span<const CommandInfo> SlowLogCommands() { return kSlowLogCommands; }

}  // namespace lissom::server
