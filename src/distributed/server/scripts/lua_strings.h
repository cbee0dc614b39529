// The functions of Lua's string library that take patterns, on LuaPattern.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_LUA_STRINGS_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_LUA_STRINGS_H_

struct lua_State;

namespace lissom::scripts {

// Sets find, match, gmatch, gfind and gsub in the table on top of the stack.
void SetPatternFunctions(lua_State* lua);

}  // namespace lissom::scripts

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_LUA_STRINGS_H_
