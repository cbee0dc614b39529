#include "src/distributed/server/scripts/lua_redis.h"

#include <charconv>
#include <cstddef>
#include <exception>
#include <iterator>
#include <lua.hpp>
#include <string>
#include <string_view>
#include <vector>

#include "src/distributed/server/context/redis_version.h"
#include "src/distributed/server/scripts/lua_limits.h"
#include "src/distributed/server/scripts/lua_replies.h"
#include "src/distributed/server/scripts/script.h"

namespace lissom::scripts {
namespace {

// One string may be passed thousands of times.
constexpr size_t kMaxCallBytes = size_t{40} << 20;
constexpr size_t kMaxLoggedBytes = 1024;
enum RedisLogLevel { kLogDebug, kLogVerbose, kLogNotice, kLogWarning };

RedisLibraryState& LibraryStateOf(lua_State* lua) {
  return *static_cast<RedisLibraryState*>(
      lua_touserdata(lua, lua_upvalueindex(1)));
}

int RaiseRedisError(lua_State* lua, std::string_view error) {
  PushTagged(lua, "err", error);
  return lua_error(lua);
}

// Lua's own conversion keeps only 14 digits.
void ReplaceByDigits(lua_State* lua, int index) {
  char digits[32];
  const char* const end =
      std::to_chars(std::begin(digits), std::end(digits),
                    lua_tonumber(lua, index), std::chars_format::general, 17)
          .ptr;
  lua_pushlstring(lua, digits, static_cast<size_t>(end - digits));
  lua_replace(lua, index);
}

// Runs the command that the arguments name, and returns its reply.
std::string CallHost(lua_State* lua) {
  if (lua_gettop(lua) == 0) {
    return "-ERR Please specify at least one argument for this redis lib "
           "call\r\n";
  }
  std::vector<std::string_view> args;
  size_t bytes = 0;
  for (int i = 1; i <= lua_gettop(lua); ++i) {
    if (lua_type(lua, i) == LUA_TNUMBER) ReplaceByDigits(lua, i);
    if (lua_type(lua, i) != LUA_TSTRING) {
      return "-ERR Lua redis lib command arguments must be strings or "
             "integers\r\n";
    }
    bytes += args.emplace_back(LuaString(lua, i)).size();
  }
  if (bytes > kMaxCallBytes)
    return "-ERR a command may have at most 40 MiB\r\n";
  const RedisLibraryState& state = LibraryStateOf(lua);
  std::string reply;
  resp::Writer out(&reply, state.protocol);
  std::string_view stop;
  try {
    stop = state.host->Call(args, out);
  } catch (...) {  // The key may be half changed, so pcall must not catch it.
    stop = kNoMemoryForLua;
  }
  if (!stop.empty()) LuaLimits::Fail(lua, stop);
  return reply;
}

int RedisCall(lua_State* lua) {
  const std::string reply = CallHost(lua);
  lua_settop(lua, 0);
  PushReply(lua, reply);
  return reply[0] == '-' ? lua_error(lua) : 1;
}

int RedisProtectedCall(lua_State* lua) {
  const std::string reply = CallHost(lua);
  lua_settop(lua, 0);
  PushReply(lua, reply);
  return 1;
}

bool HasOneString(lua_State* lua) {
  if (lua_gettop(lua) == 1 && lua_type(lua, 1) == LUA_TSTRING) return true;
  PushTagged(lua, "err", "ERR wrong number or type of arguments");
  return false;
}

int RedisStatusReply(lua_State* lua) {
  if (HasOneString(lua)) PushTagged(lua, "ok", LuaString(lua, 1));
  return 1;
}

// The first of several words is the code of the error.
int RedisErrorReply(lua_State* lua) {
  if (!HasOneString(lua)) return 1;
  std::string_view text = LuaString(lua, 1);
  if (text.starts_with('-')) text.remove_prefix(1);
  text = text.substr(0, text.find_last_not_of("\r\n") + 1);
  const bool has_code = text.find(' ') != std::string_view::npos;
  PushTagged(lua, "err", std::string(has_code ? "" : "ERR ").append(text));
  return 1;
}

int RedisSha1Hex(lua_State* lua) {
  if (lua_gettop(lua) != 1)
    return RaiseRedisError(lua, "ERR wrong number of arguments");
  PushLuaString(lua, Sha1Hex(LuaString(lua, 1)));
  return 1;
}

int RedisLog(lua_State* lua) {
  if (lua_gettop(lua) < 2) {
    return RaiseRedisError(lua,
                           "ERR redis.log() requires two arguments or more.");
  }
  if (lua_isnumber(lua, 1) == 0) {
    return RaiseRedisError(lua,
                           "ERR First argument must be a number (log level).");
  }
  const lua_Integer level = lua_tointeger(lua, 1);
  if (level < kLogDebug || level > kLogWarning) {
    return RaiseRedisError(lua, "ERR Invalid debug level.");
  }
  if (level < kLogNotice) return 0;
  std::string text;
  for (int i = 2; i <= lua_gettop(lua) && text.size() < kMaxLoggedBytes; ++i) {
    if (i > 2) text += ' ';
    text += LuaString(lua, i).substr(0, kMaxLoggedBytes - text.size());
  }
  LibraryStateOf(lua).host->Log(
      level == kLogNotice ? LogLevel::kInfo : LogLevel::kWarning, text);
  return 0;
}

int RedisSetResp(lua_State* lua) {
  if (lua_gettop(lua) != 1) {
    return RaiseRedisError(lua, "ERR redis.setresp() requires one argument.");
  }
  const lua_Integer version = lua_tointeger(lua, 1);
  if (version != 2 && version != 3) {
    return RaiseRedisError(lua, "ERR RESP version must be 2 or 3.");
  }
  LibraryStateOf(lua).protocol = static_cast<resp::Protocol>(version);
  return 0;
}

// Replicas always get the effects of a script, which is what this asks for.
int RedisReplicateCommands(lua_State* lua) {
  lua_pushboolean(lua, 1);
  return 1;
}

// Lua catches every exception, so pcall or a coroutine would let the script go
// on after a failed allocation. Lua's own errors are no std::exception.
template <lua_CFunction kFunction>
int StopAtException(lua_State* lua) {
  try {
    return kFunction(lua);
  } catch (const std::exception&) {
    LuaLimits::Of(lua).Stop(kNoMemoryForLua);
  }
  LuaLimits::Check(lua);
  return 0;
}

}  // namespace

void PushRedisLibrary(lua_State* lua, RedisLibraryState* state) {
  static constexpr luaL_Reg kFunctions[] = {
      {"call", StopAtException<RedisCall>},
      {"error_reply", StopAtException<RedisErrorReply>},
      {"log", StopAtException<RedisLog>},
      {"pcall", StopAtException<RedisProtectedCall>},
      {"replicate_commands", RedisReplicateCommands},
      {"setresp", RedisSetResp},
      {"sha1hex", StopAtException<RedisSha1Hex>},
      {"status_reply", RedisStatusReply}};
  lua_newtable(lua);
  for (const luaL_Reg& function : kFunctions) {
    lua_pushlightuserdata(lua, state);
    lua_pushcclosure(lua, function.func, 1);
    lua_setfield(lua, -2, function.name);
  }
  const auto set_number = [lua](const char* name, lua_Integer number) {
    lua_pushinteger(lua, number);
    lua_setfield(lua, -2, name);
  };
  set_number("LOG_DEBUG", kLogDebug);
  set_number("LOG_VERBOSE", kLogVerbose);
  set_number("LOG_NOTICE", kLogNotice);
  set_number("LOG_WARNING", kLogWarning);
  set_number("REDIS_VERSION_NUM", server::kRedisVersionNumber);
  PushLuaString(lua, server::kRedisVersion);
  lua_setfield(lua, -2, "REDIS_VERSION");
}

}  // namespace lissom::scripts
