// What a command of a Redis client is to the server: a row of the command table
// and a function.
//
// To add a command: write its function into the file of its subject
// (key_commands.cc, connection_commands.cc, ...), declare it in
// command_functions.h, add a row to command_table.cc, and record exchanges with
// a real Redis server (tests/src/server/record_redis.sh).
#ifndef LISSOM_SRC_SERVER_COMMAND_H_
#define LISSOM_SRC_SERVER_COMMAND_H_

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/time/time.h"
#include "src/cluster/wire/message.h"
#include "src/net/resp/writer.h"
#include "src/server/key_calls.h"
#include "src/server/server_facts.h"
#include "src/server/sessions.h"

namespace lissom::server {

// Begins what would hold up other clients, and does not block. It calls `take`
// once with the reply, in this thread or another: after about `timeout` at the
// latest, unless the command names another time.
using TakeReply = std::function<void(std::string reply)>;
using LateReply =
    std::function<void(absl::Duration timeout, const TakeReply& take)>;

// How a command is answered: by `calls` or `late` if there are some, else by
// `reply`.
struct Answer {
  std::string reply;
  std::optional<KeyCalls> calls;
  LateReply late;
  bool close = false;  // Close the connection when the answer has been sent.
};

struct CommandInfo;

// What the function of a command gets. `arguments` begin with the name, and
// there are as many as the table wants.
struct Invocation {
  const CommandInfo& info;
  std::vector<std::string>& arguments;
  Session& session;
  const Sessions& sessions;
  const ServerFacts& server;
  resp::Writer reply;  // Writes to answer.reply.
  Answer& answer;
};

struct CommandInfo {
  std::string_view name;  // "get"; of a subcommand "client|id".
  // As Redis counts: with the name. -2: at least two.
  int arity = 0;
  void (*run)(Invocation&) = nullptr;
  std::string_view group = {};    // As redis-cli's help has them.
  std::string_view syntax = {};   // Of the arguments.
  std::string_view summary = {};  // One sentence without a full stop.
  std::string_view answer = {};   // What it answers, if HELP is to say it.
  std::string_view flags = {};    // Of Redis, separated by blanks.
  int first_key = 0;
  int last_key = 0;  // -1: all arguments from the first key on are keys.
  // Then the first argument names one, and `run` is for calls without any.
  bool has_subcommands = false;
  // The only database that has the command; nullopt: both have it.
  std::optional<cluster::Database> only_in = std::nullopt;
};

// Sorted by name. A subcommand stands behind its command.
std::span<const CommandInfo> AllCommands();

// `name` is in lower case. Null: there is none.
const CommandInfo* FindCommand(std::string_view name);

// The subcommands of the command `name`.
std::vector<const CommandInfo*> SubcommandsOf(std::string_view name);

// The error if `what`, a command or a form of it, is only in `database` and the
// client has selected the other one.
std::string WrongDatabaseError(std::string_view what,
                               cluster::Database database);

}  // namespace lissom::server

#endif  // LISSOM_SRC_SERVER_COMMAND_H_
