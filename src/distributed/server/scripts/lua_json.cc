#include "src/distributed/server/scripts/lua_json.h"

#include <cstddef>
#include <lua.hpp>

#include "src/distributed/server/scripts/lua_limits.h"

// NOLINTNEXTLINE(readability-identifier-naming): the library has this name.
extern "C" int luaopen_cjson(lua_State* lua);

namespace lissom::scripts {
namespace {

// Strings with equal hashes make the time of decoding quadratic.
constexpr size_t kMaxDecodedBytes = size_t{1} << 20;
constexpr size_t kMaxEncodedBytes = size_t{32} << 20;
constexpr int kMaxJsonDepth = 1000;

// Adds about the size of the value on top of the stack, as JSON. A table counts
// as often as it occurs, which may be exponential in the memory that it takes.
void AddJsonBytes(lua_State* lua, int depth, size_t* bytes) {
  *bytes += 8;
  if (lua_type(lua, -1) == LUA_TSTRING) {
    for (const char c : LuaString(lua, -1)) {
      *bytes += (c >= '\0' && c < ' ') || c == '\x7f' ? 6 : 1;
    }
  }
  if (*bytes > kMaxEncodedBytes) {
    luaL_error(lua, "cjson.encode writes at most 32 MiB");
  }
  if (!lua_istable(lua, -1)) return;
  if (depth > kMaxJsonDepth) {
    luaL_error(lua, "Cannot serialise, excessive nesting (%d)", depth);
  }
  luaL_checkstack(lua, 4, "cjson.encode");
  for (lua_pushnil(lua); lua_next(lua, -2) != 0;) {
    AddJsonBytes(lua, depth + 1, bytes);
    lua_pop(lua, 1);
    if (lua_type(lua, -1) == LUA_TSTRING) AddJsonBytes(lua, depth, bytes);
  }
  LuaLimits::Check(lua);
}

// Calls the library's function, which is the upvalue.
int CallJson(lua_State* lua) {
  lua_pushvalue(lua, lua_upvalueindex(1));
  lua_insert(lua, 1);
  LuaLimits& limits = LuaLimits::Of(lua);
  limits.set_lenient(true);
  const int status = lua_pcall(lua, lua_gettop(lua) - 1, 1, 0);
  limits.set_lenient(false);
  LuaLimits::Check(lua);
  return status == 0 ? 1 : lua_error(lua);
}

int EncodeJson(lua_State* lua) {
  luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
  size_t bytes = 0;
  AddJsonBytes(lua, 1, &bytes);
  return CallJson(lua);
}

int DecodeJson(lua_State* lua) {
  luaL_argcheck(lua, lua_gettop(lua) == 1, 1, "expected 1 argument");
  if (CheckLuaString(lua, 1).size() > kMaxDecodedBytes) {
    return luaL_error(lua, "cjson.decode reads at most 1 MiB");
  }
  return CallJson(lua);
}

}  // namespace

void PushJsonLibrary(lua_State* lua) {
  lua_pushcfunction(lua, luaopen_cjson);
  lua_call(lua, 0, 1);
  lua_getfield(lua, -1, "encode_keep_buffer");
  lua_pushboolean(lua, 0);
  lua_call(lua, 1, 0);

  lua_newtable(lua);
  lua_getfield(lua, -2, "encode");
  lua_pushcclosure(lua, EncodeJson, 1);
  lua_setfield(lua, -2, "encode");
  lua_getfield(lua, -2, "decode");
  lua_pushcclosure(lua, DecodeJson, 1);
  lua_setfield(lua, -2, "decode");
  lua_getfield(lua, -2, "null");
  lua_setfield(lua, -2, "null");
  lua_remove(lua, -2);
}

}  // namespace lissom::scripts
