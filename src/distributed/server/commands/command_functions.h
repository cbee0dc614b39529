// The rows of each file of commands. command_table.cc puts them together.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_COMMAND_FUNCTIONS_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_COMMAND_FUNCTIONS_H_

#include <span>

#include "src/distributed/server/context/command_info.h"

namespace lissom::server {

std::span<const CommandInfo> AccessCommands();       // access.cc
std::span<const CommandInfo> ClusterCommands();      // cluster_commands.cc
std::span<const CommandInfo> CommandCommands();      // command_commands.cc
std::span<const CommandInfo> ConnectionCommands();   // connection_commands.cc
std::span<const CommandInfo> LevelCommands();        // level_command.cc
std::span<const CommandInfo> MapCommands();          // map_commands.cc
std::span<const CommandInfo> ScanCommands();         // scan_commands.cc
std::span<const CommandInfo> ScriptCommands();       // script_commands.cc
std::span<const CommandInfo> ServerCommands();       // server_commands.cc
std::span<const CommandInfo> SlowLogCommands();      // slow_log_commands.cc
std::span<const CommandInfo> TransactionCommands();  // transaction_commands.cc
std::span<const CommandInfo> VersionCommands();      // key_commands.cc

void RunHelp(Invocation& call);  // Of any command with subcommands.

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_COMMANDS_COMMAND_FUNCTIONS_H_
