#include "src/distributed/server/commands/access.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "src/distributed/server/commands/command_functions.h"
#include "src/distributed/server/routing/key_routes.h"
#include "src/distributed/types/replies.h"
#include "util/strings.h"

namespace lissom::server {
namespace {

// The user of clients that give only a password, as in Redis.
constexpr std::string_view kDefaultUser = "default";
// Each one takes a millisecond, in which the other clients wait.
constexpr int kMaxWrongPasswords = 5;

// The options of ZADD are the words between the key and the first score.
bool HasIncrOption(commands::Arguments args) {
  constexpr std::string_view kOthers[] = {"nx", "xx", "gt", "lt", "ch"};
  for (size_t i = 2; i < args.size(); ++i) {
    const auto is = [word = args[i]](std::string_view option) {
      return commands::IsWord(word, option);
    };
    if (std::ranges::none_of(kOthers, is)) return is("incr");
  }
  return false;
}

bool RevealsData(const CommandInfo& command, commands::Arguments args) {
  const commands::Command* const row = command.on_keys;
  if (row == nullptr) return command.name == "slowlog|get";
  return MayReturnValues(command, args) || row->Has(commands::kReturnsNumber) ||
         (row->Has(commands::kHasIncrOption) && HasIncrOption(args));
}

std::string MissingRightError(const CommandInfo& command, Right right) {
  return absl::StrCat("NOPERM this user has no permissions to run the '",
                      ToAbsl(command.name), "' command: it needs the right ",
                      ToAbsl(NameOf(right)));
}

}  // namespace

std::string CheckRights(const CommandInfo& command, commands::Arguments args,
                        const User& user) {
  if (command.right.has_value() && !user.Has(*command.right)) {
    return MissingRightError(command, *command.right);
  }
  if (!user.Has(Right::kRead) && RevealsData(command, args)) {
    return MissingRightError(command, Right::kRead);
  }
  return "";
}

std::string CheckAccess(const CommandInfo& command, commands::Arguments args,
                        const ServerFacts& server, const Session& session) {
  if (server.users == nullptr || !command.needs_user) return "";
  if (NeedsPassword(server, session)) return "NOAUTH Authentication required.";
  return CheckRights(command, args, *session.user);
}

bool Authenticate(Invocation& call, std::string_view name,
                  std::string_view password) {
  const std::shared_ptr<Users>& users = call.server.users;
  // Without users, Redis's default user takes any password.
  if (users == nullptr && name == kDefaultUser) return true;
  std::shared_ptr<const User> user =
      users == nullptr ? nullptr : users->Authenticate(name, password);
  if (user != nullptr) {
    call.session.user = std::move(user);
    return true;
  }
  call.reply.Error(
      "WRONGPASS invalid username-password pair or user is disabled.");
  call.answer.close = ++call.session.wrong_passwords >= kMaxWrongPasswords;
  return false;
}

namespace {

void RunAuth(Invocation& call) {
  const size_t count = call.arguments.size();
  if (count > 3) return call.reply.Error("ERR syntax error");
  if (count == 2 && call.server.users == nullptr) {
    return call.reply.Error(
        "ERR AUTH <password> called without any password configured for the "
        "default user. Are you sure your configuration is correct?");
  }
  const std::string_view name = count == 3 ? call.arguments[1] : kDefaultUser;
  if (Authenticate(call, name, call.arguments.back())) call.reply.Simple("OK");
}

constexpr CommandInfo kAccessCommands[] = {
    {.name = "auth",
     .arity = -2,
     .run = RunAuth,
     .group = "connection",
     .syntax = "[username] password",
     .summary = "Says which user the client is; without a name, default",
     .flags = "noscript loading stale fast no_auth allow_busy"},
};

}  // namespace

std::span<const CommandInfo> AccessCommands() { return kAccessCommands; }

}  // namespace lissom::server
