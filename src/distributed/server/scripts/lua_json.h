// The library cjson for scripts. Its C code takes memory that Lua does not
// count, and cannot be interrupted, so the size of its input is checked first.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_LUA_JSON_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_LUA_JSON_H_

struct lua_State;

namespace lissom::scripts {

// Pushes a table with encode, decode and null. The functions that change the
// settings are left out, because all scripts share those.
void PushJsonLibrary(lua_State* lua);

}  // namespace lissom::scripts

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_LUA_JSON_H_
