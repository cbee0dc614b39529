#include "src/distributed/server/scripts/lua_sandbox.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <initializer_list>
#include <lua.hpp>
#include <new>
#include <string_view>

#include "src/distributed/server/scripts/lua_json.h"
#include "src/distributed/server/scripts/lua_limits.h"
#include "src/distributed/server/scripts/lua_strings.h"
#include "util/random.h"

// NOLINTNEXTLINE(readability-identifier-naming): the library has this name.
extern "C" int luaopen_bit(lua_State* lua);

namespace lissom::scripts {
namespace {

// --- Read-only tables --------------------------------------------------------

int RefuseChange(lua_State* lua) {
  return luaL_error(lua, "Attempt to modify a readonly table");
}

int RefuseUnknownGlobal(lua_State* lua) {
  const char* const name = lua_tostring(lua, 2);
  return luaL_error(
      lua, "Script attempted to access nonexistent global variable '%s'",
      name == nullptr ? "?" : name);
}

// Checks that the first argument is a table. Returns whether it is read-only.
bool IsReadOnly(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  if (luaL_getmetafield(lua, 1, "__newindex") == 0) return false;
  const bool refuses = lua_tocfunction(lua, -1) == RefuseChange;
  lua_pop(lua, 1);
  return refuses;
}

// For functions that bypass the metatable of their first argument.
void CheckWritable(lua_State* lua) {
  if (IsReadOnly(lua)) RefuseChange(lua);
}

// Makes getmetatable return false in place of the table on top of the stack.
void HideMetatable(lua_State* lua) {
  lua_pushboolean(lua, 0);
  lua_setfield(lua, -2, "__metatable");
}

// --- Functions that check their arguments first ------------------------------

// Lua's function of the same name is the upvalue, and has none of its own.
int CallOriginal(lua_State* lua) {
  return lua_tocfunction(lua, lua_upvalueindex(1))(lua);
}

int GuardedSet(lua_State* lua) {
  CheckWritable(lua);
  return CallOriginal(lua);
}

// For functions that read a table without its metatable. They get the real
// table in place of a read-only one, so they must not pass it to the script.
int ReadRealTable(lua_State* lua) {
  if (IsReadOnly(lua)) {
    luaL_getmetafield(lua, 1, "__index");
    lua_replace(lua, 1);
  }
  return CallOriginal(lua);
}

// The original overflows an int, and then the stack.
int GuardedUnpack(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  const int64_t first = luaL_optint(lua, 2, 1);
  const int64_t last =
      luaL_optint(lua, 3, static_cast<int>(lua_objlen(lua, 1)));
  if (last - first >= LUAI_MAXCSTACK) {
    return luaL_error(lua, "too many results to unpack");
  }
  return CallOriginal(lua);
}

// The other options would last beyond the script.
int GuardedCollect(lua_State* lua) {
  static constexpr const char* kOptions[] = {"collect", "count", "step",
                                             nullptr};
  luaL_checkoption(lua, 1, "collect", kOptions);
  lua_settop(lua, std::min(lua_gettop(lua), 1));
  return CallOriginal(lua);
}

int GuardedRep(lua_State* lua) {
  const size_t size = CheckLuaString(lua, 1).size();
  const lua_Integer count = luaL_checkinteger(lua, 2);
  if (size == 0 || count <= 0) {
    lua_pushliteral(lua, "");
    return 1;
  }
  if (static_cast<size_t>(count) > kMaxLuaBytes / size) {
    LuaLimits::Fail(lua, kScriptTooLarge);
  }
  return CallOriginal(lua);
}

// The original writes beyond its buffer if it is asked for -2^31 digits.
int GuardedToHex(lua_State* lua) {
  if (!lua_isnone(lua, 2)) {
    const lua_Number digits = luaL_checknumber(lua, 2);
    lua_pushnumber(lua, digits >= -8 ? std::min<lua_Number>(digits, 8) : -8);
    lua_replace(lua, 2);
  }
  return CallOriginal(lua);
}

int IsLess(lua_State* lua) {
  lua_pushboolean(lua, lua_lessthan(lua, 1, 2));
  return 1;
}

// With a function to call for each comparison, the hook sees how long it takes.
int GuardedSort(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  if (lua_isnoneornil(lua, 2)) {
    lua_settop(lua, 1);
    lua_pushcfunction(lua, IsLess);
  }
  return CallOriginal(lua);
}

// --- Functions that are replaced ---------------------------------------------

// Its upvalue is the sandbox's `next`.
int Pairs(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  lua_pushvalue(lua, lua_upvalueindex(1));
  lua_pushvalue(lua, 1);
  lua_pushnil(lua);
  return 3;
}

// A table with a few elements can have a length of billions.
void MoveElement(lua_State* lua, int64_t from, int64_t to) {
  if (to % 64 == 0) LuaLimits::Check(lua);
  lua_rawgeti(lua, 1, static_cast<int>(from));
  lua_rawseti(lua, 1, static_cast<int>(to));
}

int TableInsert(lua_State* lua) {
  CheckWritable(lua);
  const int arguments = lua_gettop(lua);
  if (arguments != 2 && arguments != 3) {
    return luaL_error(lua, "wrong number of arguments to 'insert'");
  }
  const auto end = static_cast<int64_t>(lua_objlen(lua, 1)) + 1;
  const int64_t place = arguments == 2 ? end : luaL_checkint(lua, 2);
  for (int64_t i = end; i > place; --i) MoveElement(lua, i - 1, i);
  lua_rawseti(lua, 1, static_cast<int>(place));
  return 0;
}

int TableRemove(lua_State* lua) {
  luaL_checktype(lua, 1, LUA_TTABLE);
  const auto last = static_cast<int>(lua_objlen(lua, 1));
  const int place = luaL_optint(lua, 2, last);
  if (place < 1 || place > last) return 0;
  lua_rawgeti(lua, 1, place);
  for (int i = place; i < last; ++i) MoveElement(lua, i + 1, i);
  lua_pushnil(lua);
  lua_rawseti(lua, 1, last);
  return 1;
}

// The original has one generator for the whole process.
Random& GeneratorOf(lua_State* lua) {
  lua_getfield(lua, LUA_REGISTRYINDEX, "generator");
  void* const generator = lua_touserdata(lua, -1);
  lua_pop(lua, 1);
  return *static_cast<Random*>(generator);
}

int MathRandom(lua_State* lua) {
  const int arguments = lua_gettop(lua);
  Random& random = GeneratorOf(lua);
  if (arguments == 0) {
    lua_pushnumber(lua, static_cast<lua_Number>(random.Next() >> 11) * 0x1p-53);
    return 1;
  }
  if (arguments > 2) return luaL_error(lua, "wrong number of arguments");
  const int64_t min = arguments == 1 ? 1 : luaL_checkint(lua, 1);
  const int64_t max = luaL_checkint(lua, arguments);
  luaL_argcheck(lua, min <= max, arguments, "interval is empty");
  const uint64_t offset = random.Uniform(static_cast<uint64_t>(max - min + 1));
  lua_pushinteger(lua, min + static_cast<int64_t>(offset));
  return 1;
}

int MathRandomSeed(lua_State* lua) {
  SeedSandbox(lua, static_cast<uint64_t>(luaL_checkinteger(lua, 1)));
  return 0;
}

// As in Redis, it returns the text of an error of redis.call, not its table.
int ProtectedCall(lua_State* lua) {
  luaL_checkany(lua, 1);
  const bool ok = lua_pcall(lua, lua_gettop(lua) - 1, LUA_MULTRET, 0) == 0;
  luaL_checkstack(lua, 3, "pcall");
  if (!ok && lua_istable(lua, 1)) {
    lua_pushliteral(lua, "err");
    lua_rawget(lua, 1);
    lua_remove(lua, lua_isstring(lua, 2) != 0 ? 1 : 2);
  }
  lua_pushboolean(lua, ok ? 1 : 0);
  lua_insert(lua, 1);
  return lua_gettop(lua);
}

// Lua calls no hooks in the handler of an error that a hook has raised. So the
// handler of a stopped script, which is the upvalue, must not run.
int HandleUnlessStopped(lua_State* lua) {
  if (LuaLimits::Of(lua).IsStopped()) return 1;
  lua_pushvalue(lua, lua_upvalueindex(1));
  lua_insert(lua, 1);
  lua_call(lua, 1, 1);
  return 1;
}

int GuardedXpcall(lua_State* lua) {
  luaL_checkany(lua, 2);
  lua_settop(lua, 2);
  lua_pushcclosure(lua, HandleUnlessStopped, 1);
  return CallOriginal(lua);
}

// --- Putting the libraries together ------------------------------------------

void PushLibrary(lua_State* lua, lua_CFunction open) {
  lua_pushcfunction(lua, open);
  lua_call(lua, 0, 1);
}

// These change the table on top of the stack.
void Replace(lua_State* lua, std::initializer_list<luaL_Reg> functions) {
  for (const luaL_Reg& function : functions) {
    lua_getfield(lua, -1, function.name);
    lua_pushcclosure(lua, function.func, 1);
    lua_setfield(lua, -2, function.name);
  }
}
void RemoveFields(lua_State* lua, std::initializer_list<const char*> names) {
  for (const char* const name : names) {
    lua_pushnil(lua);
    lua_setfield(lua, -2, name);
  }
}

}  // namespace

void SetLibrary(lua_State* lua, const char* name) {
  lua_newtable(lua);
  lua_newtable(lua);
  lua_pushvalue(lua, -3);
  lua_setfield(lua, -2, "__index");
  lua_pushcfunction(lua, RefuseChange);
  lua_setfield(lua, -2, "__newindex");
  HideMetatable(lua);
  lua_setmetatable(lua, -2);
  lua_setglobal(lua, name);
  lua_pop(lua, 1);
}

void SeedSandbox(lua_State* lua, uint64_t seed) {
  GeneratorOf(lua) = Random(seed);
}

void OpenSandbox(lua_State* lua) {
  new (lua_newuserdata(lua, sizeof(Random))) Random(0);
  lua_setfield(lua, LUA_REGISTRYINDEX, "generator");

  PushLibrary(lua, luaopen_base);  // It is the real table of globals.
  // Only newproxy could make an object with __gc, which runs without hooks.
  RemoveFields(lua, {"dofile", "getfenv", "load", "loadfile", "loadstring",
                     "newproxy", "print", "setfenv"});
  Replace(lua, {{"collectgarbage", GuardedCollect},
                {"next", ReadRealTable},
                {"pcall", ProtectedCall},
                {"rawget", ReadRealTable},
                {"rawset", GuardedSet},
                {"setmetatable", GuardedSet},
                {"unpack", GuardedUnpack},
                {"xpcall", GuardedXpcall}});
  lua_getfield(lua, -1, "next");
  lua_pushcclosure(lua, Pairs, 1);
  lua_setfield(lua, -2, "pairs");
  lua_getglobal(lua, "coroutine");
  SetLibrary(lua, "coroutine");

  PushLibrary(lua, luaopen_string);
  RemoveFields(lua, {"dump"});
  Replace(lua, {{"rep", GuardedRep}});
  SetPatternFunctions(lua);
  SetLibrary(lua, "string");
  lua_pushliteral(lua, "");
  lua_getmetatable(lua, -1);
  HideMetatable(lua);
  lua_pop(lua, 2);

  PushLibrary(lua, luaopen_table);
  Replace(lua, {{"foreach", ReadRealTable},
                {"insert", TableInsert},
                {"remove", TableRemove},
                {"sort", GuardedSort}});
  SetLibrary(lua, "table");

  PushLibrary(lua, luaopen_math);
  Replace(lua, {{"random", MathRandom}, {"randomseed", MathRandomSeed}});
  SetLibrary(lua, "math");

  PushLibrary(lua, luaopen_bit);
  Replace(lua, {{"tohex", GuardedToHex}});
  SetLibrary(lua, "bit");

  PushJsonLibrary(lua);
  SetLibrary(lua, "cjson");

  lua_newtable(lua);
  lua_pushcfunction(lua, RefuseUnknownGlobal);
  lua_setfield(lua, -2, "__index");
  lua_setmetatable(lua, -2);
  SetLibrary(lua, "_G");
}

}  // namespace lissom::scripts
