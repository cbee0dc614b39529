// The sandbox is what a script sees of Lua: libraries that reach nothing
// outside of the state, and that obey LuaLimits.
//
// All scripts share one state, so none may change what another one sees. A
// script's globals and each library are therefore empty tables that pass reads
// on to the real table and refuse writes. `rawget`, `next` and `pairs` see the
// real table, too.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_LUA_SANDBOX_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_LUA_SANDBOX_H_

#include <cstdint>

struct lua_State;

namespace lissom::scripts {

// Opens the libraries in a new state. Afterwards the global _G is the table
// that each script must get as its environment. It may raise errors.
void OpenSandbox(lua_State* lua);

void SeedSandbox(lua_State* lua, uint64_t seed);  // For math.random.

// Pops a table, and makes it the read-only global `name`.
void SetLibrary(lua_State* lua, const char* name);

}  // namespace lissom::scripts

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_LUA_SANDBOX_H_
