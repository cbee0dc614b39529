// How a command of src/distributed/types reaches its keys.
//
//   one key                     a request, which the key's leader runs
//   several keys, with a Split  the same for each key; the replies are combined
//   several keys, only read     FetchAndRead
//   several keys, written       refused
//
// The eventual database has no requests. There a PlainCall takes the place of
// each.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_ROUTING_KEY_ROUTES_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_ROUTING_KEY_ROUTES_H_

#include <string_view>

#include "src/distributed/cluster/wire/message.h"
#include "src/distributed/server/context/command_info.h"
#include "src/distributed/server/routing/plain_calls.h"
#include "src/distributed/types/command.h"

namespace lissom::server {

// Answers a command that has `on_keys`.
void RouteKeyCommand(Invocation& call);

// Returns the call that runs the command on `key`, which is its only key.
cluster::Call RequestCall(const commands::Command& command,
                          commands::Arguments args, std::string_view key,
                          const CallTarget& target);

// False: the reply of a command with `on_keys` is a number or a word.
bool MayReturnValues(const CommandInfo& command, commands::Arguments args);

// Whether the reply may repeat a part of the value many times. A small value
// can then make a huge reply.
bool MayRepeatValues(const commands::Command& command,
                     commands::Arguments args);

}  // namespace lissom::server

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_ROUTING_KEY_ROUTES_H_
