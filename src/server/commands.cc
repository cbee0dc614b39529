#include "src/server/commands.h"

#include <cstdlib>
#include <string_view>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "src/server/access.h"
#include "util/strings.h"

namespace lissom::server {
namespace {

// An error quotes at most this much of a name, and of all arguments together.
constexpr size_t kMaxRepeatedBytes = 128;

std::string UnknownCommand(const std::vector<std::string>& arguments) {
  std::string repeated;
  for (size_t i = 1;
       i < arguments.size() && repeated.size() < kMaxRepeatedBytes; ++i) {
    const size_t room = kMaxRepeatedBytes - repeated.size();
    absl::StrAppend(&repeated, "'", arguments[i].substr(0, room), "' ");
  }
  return absl::StrCat("ERR unknown command '",
                      arguments[0].substr(0, kMaxRepeatedBytes),
                      "', with args beginning with: ", repeated);
}

std::string UnknownSubcommand(const std::vector<std::string>& arguments) {
  return absl::StrCat("ERR unknown subcommand '",
                      arguments[1].substr(0, kMaxRepeatedBytes), "'. Try ",
                      absl::AsciiStrToUpper(arguments[0]), " HELP.");
}

// A web page can make a browser send an HTTP request to this port. The page's
// text in that request would be run as inline commands.
bool IsHttp(const std::string& name) {
  return absl::EqualsIgnoreCase(name, "POST") ||
         absl::EqualsIgnoreCase(name, "Host:");
}

bool ArityFits(int arity, size_t count) {
  const size_t wanted = static_cast<size_t>(std::abs(arity));
  return arity < 0 ? count >= wanted : count == wanted;
}

// Returns the command that `arguments` name, or sets `error` and returns null.
const CommandInfo* Find(const std::vector<std::string>& arguments,
                        std::string* error) {
  // No command has a longer name, so the rest need not be copied.
  const std::string name =
      absl::AsciiStrToLower(arguments[0].substr(0, kMaxRepeatedBytes));
  const CommandInfo* const command =
      name.find('|') == std::string::npos ? FindCommand(name) : nullptr;
  if (command == nullptr) {
    *error = UnknownCommand(arguments);
    return nullptr;
  }
  if (!command->has_subcommands || arguments.size() == 1) return command;
  const CommandInfo* const subcommand = FindCommand(absl::StrCat(
      name, "|",
      absl::AsciiStrToLower(arguments[1].substr(0, kMaxRepeatedBytes))));
  if (subcommand == nullptr) *error = UnknownSubcommand(arguments);
  return subcommand;
}

// Returns the name as users type it: "LISSOM GET".
std::string TypedName(const CommandInfo& command) {
  return absl::StrReplaceAll(absl::AsciiStrToUpper(ToAbsl(command.name)),
                             {{"|", " "}});
}

// Why the client cannot run the command with so many words. Empty: it can.
std::string RefusalOfCommand(const CommandInfo& command, size_t words,
                             const ServerFacts& server,
                             const Session& session) {
  if (!ArityFits(command.arity, words)) {
    return absl::StrCat("ERR wrong number of arguments for '",
                        ToAbsl(command.name), "' command");
  }
  std::string error = CheckAccess(command, server, session);
  if (error.empty() &&
      command.only_in.value_or(session.database) != session.database) {
    return WrongDatabaseError(TypedName(command), *command.only_in);
  }
  return error;
}

}  // namespace

std::string WrongDatabaseError(std::string_view what,
                               cluster::Database database) {
  return absl::StrCat(
      "ERR ", ToAbsl(what),
      database == cluster::Database::kStrong
          ? " needs a strong database: SELECT 0"
          : " needs an eventual database: SELECT 1. DB 0 has one version of "
            "each key and always uses majorities");
}

Answer Commands::Run(std::vector<std::string> arguments, Session& session) {
  Answer answer;
  if (IsHttp(arguments[0])) {
    answer.close = true;  // Without a reply, as in Redis.
    return answer;
  }
  resp::Writer reply(&answer.reply);
  std::string error;
  const CommandInfo* const command = Find(arguments, &error);
  answer.command = command;
  if (command != nullptr)
    error = RefusalOfCommand(*command, arguments.size(), facts_, session);
  if (command == nullptr || !error.empty()) {
    reply.Error(error);
  } else {
    Invocation call = {.info = *command,
                       .arguments = arguments,
                       .session = session,
                       .sessions = sessions_,
                       .server = facts_,
                       .reply = reply,
                       .answer = answer};
    answer.has_run = true;
    command->run(call);
  }
  return answer;
}

}  // namespace lissom::server
