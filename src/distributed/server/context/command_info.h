// The table of all commands. A command is one function and one row in one file.
//
// Commands on the value of a key are in src/distributed/types. Any other
// command is in src/distributed/server/commands, in the file of its subject
// (connection_commands.cc,
// ...). A new file adds the function that returns its rows to
// command_functions.h and to the list in command_table.cc.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_COMMAND_INFO_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_COMMAND_INFO_H_

#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "src/distributed/cluster/wire/message.h"
#include "src/distributed/net/resp/writer.h"
#include "src/distributed/server/context/key_calls.h"
#include "src/distributed/server/context/server_facts.h"
#include "src/distributed/server/context/sessions.h"
#include "src/distributed/types/command.h"

namespace lissom::server {

struct LateResult {
  std::string reply;
  // Why the command has failed, if it has. After a timeout (IsTimeoutOfCall),
  // the commands behind it in a pipeline fail too.
  absl::Status failure = absl::OkStatus();
};

// A LateReply starts work that would delay other clients, and does not block.
// It calls `take` once with the reply, in this thread or another. That happens
// within about `timeout`, unless the command specifies its own timeout.
//
// It is started in the clients' thread, when all earlier commands of its
// connection are done. Later ones are not run before its reply. It copies what
// it needs of the Session and the ServerFacts, which may be gone by then.
using TakeReply = std::function<void(LateResult)>;
using LateReply =
    std::function<void(absl::Duration timeout, const TakeReply& take)>;

struct CommandInfo;

// A command is answered by `calls` or `late` if one of them is set, and
// otherwise by `reply`.
struct Answer {
  std::string reply;
  std::unique_ptr<KeyCalls> calls;
  LateReply late;
  // `late` also runs after an earlier command of its pipeline has timed out.
  bool late_may_overtake = false;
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
  resp::Writer reply;  // Writes to answer.reply, in the session's protocol.
  Answer& answer;
};

// NOLINTNEXTLINE(clang-analyzer-optin.performance.Padding): the order of a row.
struct CommandInfo {
  std::string_view name;  // "get", or "client|id" for a subcommand.
  // Includes the name, as in Redis. -2 means at least two.
  int arity = 0;
  void (*run)(Invocation&) = nullptr;  // Null if it has `on_keys`.
  std::string_view group = {};         // As in redis-cli's help.
  std::string_view syntax = {};        // Of the arguments.
  std::string_view summary = {};       // One sentence without a full stop.
  std::string_view answer = {};        // What it answers, if HELP is to say it.
  std::string_view flags = {};         // Redis's flags, separated by spaces.
  int first_key = 0;
  int last_key = 0;  // -1: all arguments from the first key on are keys.
  // If true, the first argument names a subcommand, and `run` handles calls
  // without arguments.
  bool has_subcommands = false;
  // kEventual: only the eventual database has the command. kStrong: only the
  // strong ones have it. nullopt: all have it.
  std::optional<cluster::Database> only_in = std::nullopt;
  // What a user needs to run it. If a row names none, AllCommands() takes it
  // from the flags "readonly", "write" and "admin".
  std::optional<Right> right = std::nullopt;
  // It runs a script. Its second argument counts the keys that follow.
  bool is_script = false;
  // A password may follow its third word, so the slow log leaves the rest out.
  bool may_have_password = false;

  // AllCommands() sets the rest.
  bool needs_user = true;  // False: it has the flag "no_auth".
  int key_step = 1;
  bool returns_values = true;  // False: its replies are small.
  const commands::Command* on_keys =
      nullptr;  // Its row in src/distributed/types.

  bool HasFlag(std::string_view flag) const;  // It searches the text.
};

// While a session has a CommandQueue, that sees each command first. This is how
// MULTI collects commands.
class CommandQueue {
 public:
  virtual ~CommandQueue() = default;

  // Gets a command that exists, fits its arity and is allowed. Returns true if
  // it has written the reply, and false if the command is to run as usual.
  virtual bool Take(Invocation& call) = 0;
  // Learns of any other command. `answer.command` may be null. It may change
  // the error in `answer.reply`, and reset `session.queue`.
  virtual void Refused(Session& session, Answer& answer) = 0;
};

// Sorted by name.
std::span<const CommandInfo> AllCommands();

// `name` is in lower case. Returns null if there is no such command.
const CommandInfo* FindCommand(std::string_view name);

// Returns the command that `arguments` name, in any case, or sets `error` and
// returns null.
const CommandInfo* FindCommand(commands::Arguments arguments,
                               std::string* error);

// Why the client cannot run the command with these arguments. Empty: it can.
std::string RefusalOfCommand(const CommandInfo& command,
                             commands::Arguments args,
                             const ServerFacts& server, const Session& session);

// The subcommands of the command `name`.
std::vector<const CommandInfo*> SubcommandsOf(std::string_view name);

// Returns the name as users type it: "LISSOM GET".
std::string TypedName(const CommandInfo& command);

// Returns the error text for `what`, a command or a form of it, that exists
// only in `database` while the client has selected the other kind.
std::string WrongDatabaseError(std::string_view what,
                               cluster::Database database,
                               int eventual_db = cluster::kNoEventualDb);

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_CONTEXT_COMMAND_INFO_H_
