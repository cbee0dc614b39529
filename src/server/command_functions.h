// The functions of all commands. command_table.cc maps commands to them.
#ifndef LISSOM_SRC_SERVER_COMMAND_FUNCTIONS_H_
#define LISSOM_SRC_SERVER_COMMAND_FUNCTIONS_H_

#include "src/server/command.h"

namespace lissom::server {

// access.cc
void RunAuth(Invocation& call);

// key_commands.cc
void RunDel(Invocation& call);
void RunExists(Invocation& call);
void RunGet(Invocation& call);
void RunIncr(Invocation& call);
void RunLissomDel(Invocation& call);
void RunLissomGet(Invocation& call);
void RunLissomSet(Invocation& call);
void RunSet(Invocation& call);
void RunSetNx(Invocation& call);

// level_command.cc
void RunLissomLevel(Invocation& call);

// map_commands.cc
void RunLissomBackup(Invocation& call);
void RunLissomLeave(Invocation& call);
void RunLissomOwners(Invocation& call);
void RunLissomReplace(Invocation& call);
void RunLissomStatus(Invocation& call);
void RunLissomSweep(Invocation& call);
void RunLissomWait(Invocation& call);
void RunLissomWeight(Invocation& call);

// connection_commands.cc
void RunClientGetName(Invocation& call);
void RunClientId(Invocation& call);
void RunClientInfo(Invocation& call);
void RunClientList(Invocation& call);
void RunClientSetInfo(Invocation& call);
void RunClientSetName(Invocation& call);
void RunEcho(Invocation& call);
void RunHello(Invocation& call);
void RunPing(Invocation& call);
void RunQuit(Invocation& call);
void RunReset(Invocation& call);
void RunSelect(Invocation& call);

// command_commands.cc
void RunCommand(Invocation& call);
void RunCommandCount(Invocation& call);
void RunCommandDocs(Invocation& call);
void RunCommandInfo(Invocation& call);
void RunCommandList(Invocation& call);
void RunHelp(Invocation& call);  // Of any command with subcommands.

// server_commands.cc
void RunConfigGet(Invocation& call);
void RunDebugLink(Invocation& call);
void RunInfo(Invocation& call);

}  // namespace lissom::server

#endif  // LISSOM_SRC_SERVER_COMMAND_FUNCTIONS_H_
