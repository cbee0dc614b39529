// The library `redis`, through which a script runs commands.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_LUA_REDIS_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_LUA_REDIS_H_

#include "src/distributed/net/resp/writer.h"
#include "src/distributed/server/scripts/script_host.h"

struct lua_State;

namespace lissom::scripts {

// What the library knows of the script that is running.
struct RedisLibraryState {
  ScriptHost* host = nullptr;
  resp::Protocol protocol = resp::Protocol::kResp2;  // Of redis.setresp.
};

// Pushes the library. `state` outlives `lua`.
void PushRedisLibrary(lua_State* lua, RedisLibraryState* state);

}  // namespace lissom::scripts

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_LUA_REDIS_H_
