// Converts between Lua's values and RESP by the rules of Redis 7.0.
//
//   RESP           Lua              RESP3 only     Lua
//   :1             1                _              nil
//   $1 a           "a"              #t             true
//   $-1, *-1       false            ,1.5           {double = 1.5}
//   *2 ...         {a, b}           %1 ...         {map = {k = v}}
//   +OK            {ok = "OK"}      ~1 ...         {set = {k = true}}
//   -ERR why       {err = "ERR why"}
//
// Both functions may raise Lua errors.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_LUA_REPLIES_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_LUA_REPLIES_H_

#include <string_view>

#include "src/distributed/net/resp/writer.h"

struct lua_State;

namespace lissom::scripts {

// Pushes the value of `reply`, which is one reply of a resp::Writer.
void PushReply(lua_State* lua, std::string_view reply);

// Pushes the table {name = text}.
void PushTagged(lua_State* lua, const char* name, std::string_view text);

// Writes the value on top of the stack, and may push others. `script_protocol`
// is what the script has chosen with redis.setresp. A value that is too deep or
// too large stops the script.
void WriteLuaValue(lua_State* lua, resp::Protocol script_protocol,
                   resp::Writer& out);

}  // namespace lissom::scripts

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_LUA_REPLIES_H_
