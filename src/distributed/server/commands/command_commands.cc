// Commands about the command table: COMMAND, and HELP of those with
// subcommands.
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "src/distributed/server/commands/command_functions.h"
#include "util/strings.h"

namespace lissom::server {
namespace {

bool IsSubcommand(const CommandInfo& command) {
  return command.name.find('|') != std::string_view::npos;
}

// All commands that are not subcommands.
std::vector<const CommandInfo*> MainCommands() {
  std::vector<const CommandInfo*> commands;
  for (const CommandInfo& command : AllCommands()) {
    if (!IsSubcommand(command)) commands.push_back(&command);
  }
  return commands;
}

// Returns the commands named by the third and later arguments, with null for an
// unknown name. Returns all commands if no names are given.
std::vector<const CommandInfo*> NamedCommands(
    const std::vector<std::string>& arguments) {
  if (arguments.size() <= 2) return MainCommands();
  std::vector<const CommandInfo*> commands;
  for (size_t i = 2; i < arguments.size(); ++i) {
    commands.push_back(FindCommand(absl::AsciiStrToLower(arguments[i])));
  }
  return commands;
}

// Writes Redis 7.0's ten elements. Those for tips and key specifications are
// empty, so clients use the positions of the keys, or ask COMMAND GETKEYS.
void WriteInfo(const CommandInfo& command, resp::Writer& reply) {
  std::vector<std::string> flags =
      absl::StrSplit(ToAbsl(command.flags), ' ', absl::SkipEmpty());
  if (command.on_keys != nullptr && command.on_keys->keys.count_at != 0 &&
      !command.HasFlag("movablekeys")) {
    flags.emplace_back("movablekeys");
  }
  reply.Array(10);
  reply.String(command.name);
  reply.Integer(command.arity);
  reply.Set(flags.size());
  for (const std::string& flag : flags) reply.Simple(flag);
  reply.Integer(command.first_key);
  reply.Integer(command.last_key);
  reply.Integer(command.first_key == 0 ? 0 : command.key_step);
  reply.Set(command.right.has_value() ? 1 : 0);
  if (command.right.has_value()) {
    reply.Simple(command.right == Right::kRead    ? "@read"
                 : command.right == Right::kWrite ? "@write"
                 : command.right == Right::kAdmin ? "@admin"
                                                  : "@scripting");
  }
  reply.Set(0);
  reply.Set(0);
  const std::vector<const CommandInfo*> subcommands =
      command.has_subcommands ? SubcommandsOf(command.name)
                              : std::vector<const CommandInfo*>();
  reply.Array(subcommands.size());
  for (const CommandInfo* subcommand : subcommands)
    WriteInfo(*subcommand, reply);
}

void WriteInfos(const std::vector<const CommandInfo*>& commands,
                resp::Writer& reply) {
  reply.Array(commands.size());
  for (const CommandInfo* command : commands) {
    command == nullptr ? reply.Null() : WriteInfo(*command, reply);
  }
}

void WriteDocs(const CommandInfo& command, resp::Writer& reply) {
  const std::vector<const CommandInfo*> subcommands =
      SubcommandsOf(command.name);
  reply.String(command.name);
  reply.Map(subcommands.empty() ? 2 : 3);
  reply.String("summary");
  reply.String(command.summary);
  reply.String("group");
  reply.String(command.group);
  if (subcommands.empty()) return;
  reply.String("subcommands");
  reply.Map(subcommands.size());
  for (const CommandInfo* subcommand : subcommands) {
    WriteDocs(*subcommand, reply);
  }
}

void RunCommand(Invocation& call) { WriteInfos(MainCommands(), call.reply); }

void RunCommandCount(Invocation& call) {
  call.reply.Integer(static_cast<int64_t>(MainCommands().size()));
}

// Redis repeats a command that is named twice. Here each is described once,
// because otherwise the reply could be fifty times as long as the request.
void RunCommandDocs(Invocation& call) {
  std::vector<const CommandInfo*> commands = NamedCommands(call.arguments);
  std::set<const CommandInfo*> seen = {nullptr};
  std::erase_if(commands, [&](const CommandInfo* command) {
    return !seen.insert(command).second;
  });
  call.reply.Map(commands.size());
  for (const CommandInfo* command : commands) WriteDocs(*command, call.reply);
}

void RunCommandGetKeys(Invocation& call) {
  const std::vector<std::string_view> words(call.arguments.begin() + 2,
                                            call.arguments.end());
  std::string error;
  const CommandInfo* const command = FindCommand(words, &error);
  if (command == nullptr)
    return call.reply.Error("ERR Invalid command specified");
  commands::Command shape = {.name = command->name,
                             .keys = {command->first_key, command->last_key}};
  if (command->is_script) shape.keys = {.first = 0, .count_at = 2};
  if (command->on_keys != nullptr) shape = *command->on_keys;
  if (shape.keys.first == 0 && shape.keys.count_at == 0) {
    return call.reply.Error("ERR The command has no key arguments");
  }
  if (!commands::FitsArity(command->arity, words.size())) {
    return call.reply.Error(
        "ERR Invalid number of arguments specified for command");
  }
  const commands::Keys keys = commands::KeysOf(shape, words);
  if (keys.empty() && !command->is_script) {
    return call.reply.Error("ERR Invalid arguments specified for command");
  }
  call.reply.Array(keys.size());
  for (const std::string_view key : keys) call.reply.String(key);
}

void RunCommandInfo(Invocation& call) {
  constexpr size_t kMaxNames =
      1000;  // A description is far longer than a name.
  if (call.arguments.size() > 2 + kMaxNames) {
    return call.reply.Error("ERR COMMAND INFO takes at most 1,000 names");
  }
  WriteInfos(NamedCommands(call.arguments), call.reply);
}

void RunCommandList(Invocation& call) {
  const std::vector<const CommandInfo*> commands = MainCommands();
  call.reply.Array(commands.size());
  for (const CommandInfo* command : commands) call.reply.String(command->name);
}

constexpr CommandInfo kCommandCommands[] = {
    {.name = "command",
     .arity = -1,
     .run = RunCommand,
     .group = "server",
     .summary = "Describes all commands",
     .flags = "loading stale",
     .has_subcommands = true},
    {.name = "command|count",
     .arity = 2,
     .run = RunCommandCount,
     .group = "server",
     .summary = "How many commands there are",
     .flags = "loading stale"},
    {.name = "command|docs",
     .arity = -2,
     .run = RunCommandDocs,
     .group = "server",
     .syntax = "[command ...]",
     .summary = "What commands do, in words",
     .flags = "loading stale"},
    {.name = "command|getkeys",
     .arity = -3,
     .run = RunCommandGetKeys,
     .group = "server",
     .syntax = "command [argument ...]",
     .summary = "The keys among the arguments of a command",
     .flags = "loading stale",
     .may_have_password = true},
    {.name = "command|help",
     .arity = 2,
     .run = RunHelp,
     .group = "server",
     .summary = "Prints this help",
     .flags = "loading stale"},
    {.name = "command|info",
     .arity = -2,
     .run = RunCommandInfo,
     .group = "server",
     .syntax = "[command ...]",
     .summary = "Where commands have their keys, and what they touch",
     .flags = "loading stale"},
    {.name = "command|list",
     .arity = 2,
     .run = RunCommandList,
     .group = "server",
     .summary = "The names of all commands",
     .flags = "loading stale"},
};

}  // namespace

std::span<const CommandInfo> CommandCommands() { return kCommandCommands; }

void RunHelp(Invocation& call) {
  const std::string name = absl::AsciiStrToLower(call.arguments[0]);
  std::vector<std::string> lines = {absl::StrCat(
      absl::AsciiStrToUpper(name),
      " <subcommand> [<arg> [value] [opt] ...]. Subcommands are:")};
  for (const CommandInfo* subcommand : SubcommandsOf(name)) {
    const std::string_view own = subcommand->name.substr(name.size() + 1);
    lines.push_back(absl::StrCat(absl::AsciiStrToUpper(ToAbsl(own)),
                                 subcommand->syntax.empty() ? "" : " ",
                                 ToAbsl(subcommand->syntax)));
    lines.push_back(absl::StrCat("    ", ToAbsl(subcommand->summary), "."));
    if (subcommand->answer.empty()) continue;
    lines.push_back(
        absl::StrCat("    Answer: ", ToAbsl(subcommand->answer), "."));
  }
  call.reply.Array(lines.size());
  for (const std::string& line : lines) call.reply.Simple(line);
}

}  // namespace lissom::server
