#include "src/distributed/server/commands/commands.h"

#include <algorithm>
#include <memory>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "src/distributed/cluster/map/hash_slot.h"
#include "src/distributed/server/commands/access.h"
#include "src/distributed/server/commands/left_out_commands.h"
#include "src/distributed/server/context/key_calls.h"
#include "src/distributed/server/routing/key_routes.h"
#include "src/distributed/server/routing/redirect.h"
#include "src/distributed/types/replies.h"
#include "util/strings.h"

namespace lissom::server {
namespace {

// An error quotes at most this much of a name, and of all arguments together.
constexpr size_t kMaxRepeatedBytes = 128;

absl::string_view Repeated(std::string_view word,
                           size_t room = kMaxRepeatedBytes) {
  return ToAbsl(word.substr(0, room));
}

std::string UnknownCommand(commands::Arguments arguments) {
  std::string repeated;
  for (size_t i = 1;
       i < arguments.size() && repeated.size() < kMaxRepeatedBytes; ++i) {
    const size_t room = kMaxRepeatedBytes - repeated.size();
    absl::StrAppend(&repeated, "'", Repeated(arguments[i], room), "' ");
  }
  return absl::StrCat("ERR unknown command '", Repeated(arguments[0]),
                      "', with args beginning with: ", repeated);
}

std::string UnknownSubcommand(commands::Arguments arguments) {
  return absl::StrCat("ERR unknown subcommand '", Repeated(arguments[1]),
                      "'. Try ", absl::AsciiStrToUpper(ToAbsl(arguments[0])),
                      " HELP.");
}

// A web page can make a browser send an HTTP request to this port. The page's
// text in that request would be run as inline commands.
bool IsHttp(std::string_view name) {
  return commands::IsWord(name, "post") || commands::IsWord(name, "host:");
}

// Finds a command that is no subcommand, in any case and without an allocation.
const CommandInfo* FindMainCommand(std::string_view name) {
  char lower[32];
  if (name.size() > sizeof lower) return nullptr;
  for (size_t i = 0; i < name.size(); ++i) {
    if (name[i] == '|') return nullptr;
    lower[i] = absl::ascii_tolower(static_cast<unsigned char>(name[i]));
  }
  return FindCommand(std::string_view(lower, name.size()));
}

// The error that sends the client to another server. Empty: there is none.
std::string RedirectOfCommand(const CommandInfo& command,
                              commands::Arguments arguments,
                              const ServerFacts& server,
                              const Session& session) {
  if (!server.redirect || command.on_keys == nullptr ||
      !cluster::IsStrong(session.database)) {
    return "";
  }
  const commands::Keys keys = commands::KeysOf(*command.on_keys, arguments);
  if (keys.empty()) return "";
  const cluster::HashSlot slot = cluster::HashSlotOf(keys[0]);
  const bool has_one_slot =
      std::all_of(keys.begin() + 1, keys.end(), [slot](std::string_view key) {
        return cluster::HashSlotOf(key) == slot;
      });
  return has_one_slot ? RedirectFor(server, keys[0]) : "";
}

}  // namespace

const CommandInfo* FindCommand(commands::Arguments arguments,
                               std::string* error) {
  const CommandInfo* const command = FindMainCommand(arguments[0]);
  if (command == nullptr) {
    *error = LeftOutError(arguments[0]);
    if (error->empty()) *error = UnknownCommand(arguments);
    return nullptr;
  }
  if (!command->has_subcommands || arguments.size() == 1) return command;
  const CommandInfo* const subcommand =
      FindCommand(absl::StrCat(ToAbsl(command->name), "|",
                               absl::AsciiStrToLower(Repeated(arguments[1]))));
  if (subcommand == nullptr) *error = UnknownSubcommand(arguments);
  return subcommand;
}

std::string TypedName(const CommandInfo& command) {
  return absl::StrReplaceAll(absl::AsciiStrToUpper(ToAbsl(command.name)),
                             {{"|", " "}});
}

std::string RefusalOfCommand(const CommandInfo& command,
                             commands::Arguments args,
                             const ServerFacts& server,
                             const Session& session) {
  if (!commands::FitsArity(command.arity, args.size())) {
    return absl::StrCat("ERR wrong number of arguments for '",
                        ToAbsl(command.name), "' command");
  }
  std::string error = CheckAccess(command, args, server, session);
  if (error.empty() && command.only_in.has_value() &&
      cluster::IsStrong(*command.only_in) !=
          cluster::IsStrong(session.database)) {
    return WrongDatabaseError(
        TypedName(command), *command.only_in,
        server.eventual_db().value_or(cluster::kNoEventualDb));
  }
  return error;
}

std::string WrongDatabaseError(std::string_view what,
                               cluster::Database database, int eventual_db) {
  if (cluster::IsStrong(database)) {
    return absl::StrCat("ERR ", ToAbsl(what),
                        " needs a strong database: SELECT 0",
                        kEventualDbAdvice);
  }
  if (eventual_db == cluster::kNoEventualDb) {
    return absl::StrCat("ERR ", ToAbsl(what),
                        " needs an eventual database, but this server has none",
                        kEventualDbAdvice);
  }
  return absl::StrCat(
      "ERR ", ToAbsl(what), " needs an eventual database: SELECT ", eventual_db,
      ". DB 0 has one version of each key and always uses majorities",
      kEventualDbAdvice);
}

const CommandInfo* Commands::FindOnOneKey(commands::Arguments args,
                                          const Session& session,
                                          std::string_view* key) {
  if (session.queue != nullptr || !cluster::IsStrong(session.database)) {
    return nullptr;
  }
  if (last_found_ == nullptr || !commands::IsWord(args[0], last_found_->name)) {
    last_found_ = FindMainCommand(args[0]);
  }
  const CommandInfo* const command = last_found_;
  if (command == nullptr || command->on_keys == nullptr ||
      !commands::FitsArity(command->arity, args.size()) ||
      (facts_.users != nullptr &&
       !CheckAccess(*command, args, facts_, session).empty())) {
    return nullptr;
  }
  const commands::Keys keys = commands::KeysOf(*command->on_keys, args);
  if (keys.size() != 1 || keys[0].size() > cluster::kMaxKeyBytes ||
      (facts_.redirect && !RedirectFor(facts_, keys[0]).empty())) {
    return nullptr;
  }
  *key = keys[0];
  return command;
}

Answer Commands::Refuse(const CommandInfo* command, std::string_view error,
                        Session& session) {
  Answer answer;
  answer.command = command;
  resp::Writer(&answer.reply).Error(error);
  const std::shared_ptr<CommandQueue> queue = session.queue;
  if (queue != nullptr) queue->Refused(session, answer);
  return answer;
}

Answer Commands::Run(std::vector<std::string> arguments, Session& session) {
  Answer answer;
  if (IsHttp(arguments[0])) {
    answer.close = true;  // Without a reply, as in Redis.
    return answer;
  }
  const std::vector<std::string_view> views(arguments.begin(), arguments.end());
  std::string error;
  const CommandInfo* const command = FindCommand(views, &error);
  if (command == nullptr) return Refuse(nullptr, error, session);
  error = RefusalOfCommand(*command, views, facts_, session);
  if (error.empty())
    error = RedirectOfCommand(*command, views, facts_, session);
  if (!error.empty()) return Refuse(command, error, session);

  answer.command = command;
  answer.has_run = true;
  Invocation call = {.info = *command,
                     .arguments = arguments,
                     .session = session,
                     .sessions = sessions_,
                     .server = facts_,
                     .reply = resp::Writer(&answer.reply, session.protocol),
                     .answer = answer};
  const std::shared_ptr<CommandQueue> queue = session.queue;
  if (queue != nullptr && queue->Take(call)) return answer;
  command->on_keys != nullptr ? RouteKeyCommand(call) : command->run(call);
  return answer;
}

}  // namespace lissom::server
