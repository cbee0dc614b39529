// The server implements each Redis command as a row of the command table and a
// function.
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

// A LateReply starts work that would delay other clients, and does not block.
// It calls `take` once with the reply, in this thread or another. That happens
// within about `timeout`, unless the command specifies its own timeout.
using TakeReply = std::function<void(std::string reply)>;
using LateReply =
    std::function<void(absl::Duration timeout, const TakeReply& take)>;

struct CommandInfo;

// A command is answered by `calls` or `late` if one of them is set, and
// otherwise by `reply`.
struct Answer {
  std::string reply;
  std::optional<KeyCalls> calls;
  LateReply late;
  bool close = false;  // Close the connection when the answer has been sent.
  const CommandInfo* command = nullptr;  // Null: there is no such command.
  bool has_run = false;                  // False: it was refused.
};

// The input of a command's function. `arguments` begin with the command's name,
// and their number matches the arity in the table.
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
  std::string_view name;  // "get", or "client|id" for a subcommand.
  // Includes the name, as in Redis. -2 means at least two.
  int arity = 0;
  void (*run)(Invocation&) = nullptr;
  std::string_view group = {};    // As in redis-cli's help.
  std::string_view syntax = {};   // Of the arguments.
  std::string_view summary = {};  // One sentence without a full stop.
  std::string_view answer = {};   // What it answers, if HELP is to say it.
  std::string_view flags = {};    // Redis's flags, separated by spaces.
  int first_key = 0;
  int last_key = 0;  // -1: all arguments from the first key on are keys.
  // If true, the first argument names a subcommand, and `run` handles calls
  // without arguments.
  bool has_subcommands = false;
  // The only database that has the command; nullopt: both have it.
  std::optional<cluster::Database> only_in = std::nullopt;
};

// Sorted by name. A subcommand follows its command.
std::span<const CommandInfo> AllCommands();

// `name` is in lower case. Returns null if there is no such command.
const CommandInfo* FindCommand(std::string_view name);

// The subcommands of the command `name`.
std::vector<const CommandInfo*> SubcommandsOf(std::string_view name);

// Returns the error text for `what`, a command or a form of it, that exists
// only in `database` while the client has selected the other database.
std::string WrongDatabaseError(std::string_view what,
                               cluster::Database database);

}  // namespace lissom::server

#endif  // LISSOM_SRC_SERVER_COMMAND_H_
