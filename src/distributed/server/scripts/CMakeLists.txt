# Lua scripts, without the commands that they call. Only lissomd links this.
lissom_library(scripts
  SRCS interpreter.cc lua_json.cc lua_limits.cc lua_pattern.cc lua_redis.cc lua_replies.cc
    lua_sandbox.cc lua_strings.cc script.cc script_cache.cc
  DEPS lissom::resp lissom::util absl::strings)
target_link_libraries(lissom_scripts
  PRIVATE ${LISSOM_LUA_CJSON} ${LISSOM_LUA_BITOP} ${LISSOM_LUA} ${CMAKE_DL_LIBS} PkgConfig::openssl)
target_include_directories(lissom_scripts SYSTEM PRIVATE ${LISSOM_LUA_INCLUDE})
