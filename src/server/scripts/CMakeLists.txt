# Lua scripts, without the commands that they call. Only lissomd links this.
# The build of Lua as C++ raises errors as exceptions, which run destructors.
pkg_check_modules(lua REQUIRED IMPORTED_TARGET lua5.1-c++)
# The pkg-config files of these two would link the C build of Lua.
find_library(LISSOM_LUA_CJSON lua5.1-cjson REQUIRED)
find_library(LISSOM_LUA_BITOP lua5.1-bitop REQUIRED)
lissom_library(scripts
  SRCS interpreter.cc lua_json.cc lua_limits.cc lua_pattern.cc lua_redis.cc lua_replies.cc
    lua_sandbox.cc lua_strings.cc script.cc script_cache.cc
  DEPS lissom::resp lissom::util absl::strings)
target_link_libraries(lissom_scripts
  PRIVATE ${LISSOM_LUA_CJSON} ${LISSOM_LUA_BITOP} PkgConfig::lua PkgConfig::openssl)
