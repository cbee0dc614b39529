// The table of all commands.
#include <algorithm>
#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "src/distributed/server/commands/command_functions.h"
#include "util/strings.h"

namespace lissom::server {
namespace {

using RowsOfFile = std::span<const CommandInfo> (*)();

// clang-format off
constexpr RowsOfFile kFilesOfCommands[] = {
    AccessCommands,
    ClusterCommands,
    CommandCommands,
    ConnectionCommands,
    LevelCommands,
    MapCommands,
    ScanCommands,
    ScriptCommands,
    ServerCommands,
    SlowLogCommands,
    TransactionCommands,
    VersionCommands,
};
// clang-format on

CommandInfo RowOf(const commands::Command& command, std::string_view group) {
  const commands::KeyPositions& keys = command.keys;
  return {.name = command.name,
          .arity = command.arity,
          .group = group,
          .syntax = command.syntax,
          .summary = command.summary,
          .flags = command.flags,
          .first_key = keys.first,
          .last_key = keys.first == 0 ? 0 : keys.last,
          .key_step = keys.step,
          .returns_values =
              command.only_reads() || command.Has(commands::kReturnsValues),
          .on_keys = &command};
}

void SetRights(CommandInfo& command) {
  command.needs_user = !command.HasFlag("no_auth");
  if (command.right.has_value()) return;
  if (command.HasFlag("admin")) command.right = Right::kAdmin;
  if (command.HasFlag("write")) command.right = Right::kWrite;
  if (command.HasFlag("readonly")) command.right = Right::kRead;
}

// Immutable.
class CommandTable {
 public:
  // It is never destroyed, because threads may use it while the program ends.
  static const CommandTable& Get() {
    static const auto* const kTable = new CommandTable();
    return *kTable;
  }

  std::span<const CommandInfo> rows() const { return rows_; }
  const CommandInfo* Find(std::string_view name) const {
    const auto found = by_name_.find(name);
    return found == by_name_.end() ? nullptr : found->second;
  }

 private:
  CommandTable() {
    for (const RowsOfFile rows_of_file : kFilesOfCommands) {
      for (const CommandInfo& row : rows_of_file()) rows_.push_back(row);
    }
    for (const commands::Group& group : commands::AllGroups()) {
      for (const commands::Command& command : group.commands) {
        rows_.push_back(RowOf(command, group.name));
        AddParent(command.name, group.name);
      }
    }
    std::sort(rows_.begin(), rows_.end(),
              [](const CommandInfo& a, const CommandInfo& b) {
                return a.name < b.name;
              });
    for (CommandInfo& row : rows_) {
      SetRights(row);
      by_name_[row.name] = &row;
    }
  }

  // If `name` is a subcommand whose command has no row, adds that and its HELP.
  void AddParent(std::string_view name, std::string_view group) {
    const std::string_view parent = name.substr(0, name.find('|'));
    if (std::any_of(rows_.begin(), rows_.end(), [&](const CommandInfo& row) {
          return row.name == parent;
        })) {
      return;
    }
    rows_.push_back({.name = parent,
                     .arity = -2,
                     .group = group,
                     .summary = "Describes the value of a key",
                     .has_subcommands = true});
    rows_.push_back({.name = names_.emplace_back(std::string(parent) + "|help"),
                     .arity = 2,
                     .run = RunHelp,
                     .group = group,
                     .summary = "Prints this help",
                     .flags = "loading stale"});
  }

  std::vector<CommandInfo> rows_;
  std::deque<std::string> names_;  // That no file has.
  absl::flat_hash_map<std::string_view, const CommandInfo*,
                      std::hash<std::string_view>, std::equal_to<>>
      by_name_;
};

}  // namespace

bool CommandInfo::HasFlag(std::string_view flag) const {
  for (std::string_view rest = flags; !rest.empty();) {
    const std::string_view word = rest.substr(0, rest.find(' '));
    if (word == flag) return true;
    rest.remove_prefix(std::min(word.size() + 1, rest.size()));
  }
  return false;
}

std::span<const CommandInfo> AllCommands() {
  return CommandTable::Get().rows();
}

const CommandInfo* FindCommand(std::string_view name) {
  return CommandTable::Get().Find(name);
}

std::vector<const CommandInfo*> SubcommandsOf(std::string_view name) {
  const std::string start = absl::StrCat(ToAbsl(name), "|");
  std::vector<const CommandInfo*> subcommands;
  for (const CommandInfo& command : AllCommands()) {
    if (command.name.starts_with(start)) subcommands.push_back(&command);
  }
  return subcommands;
}

}  // namespace lissom::server
