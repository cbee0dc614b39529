# Finds Lua 5.1 and its modules cjson and bit, for the scripts of lissomd. Each system names
# them differently. To name them yourself, set LISSOM_LUA_INCLUDE, LISSOM_LUA,
# LISSOM_LUA_CJSON and LISSOM_LUA_BITOP.
#
# Lua must be compiled as C++ with the names of C, so that it raises errors as exceptions.
# Compiled as C it uses longjmp, which skips the destructors of the functions that scripts call.
include(CheckCXXSourceCompiles)
include(CheckCXXSourceRuns)

function(lissom_is_lua_51 result folder)
  file(STRINGS ${folder}/lua.h version REGEX "^#define[ \t]+LUA_VERSION_NUM[ \t]+501")
  if(NOT version)
    set(${result} FALSE PARENT_SCOPE)
  endif()
endfunction()

# Sets LISSOM_LUA_THROWS. For another processor it only checks that the program links.
function(lissom_check_lua)
  if(NOT LISSOM_LUA_THROWS OR NOT LISSOM_LUA_CHECKED STREQUAL LISSOM_LUA)
    unset(LISSOM_LUA_THROWS CACHE)
  endif()
  set(LISSOM_LUA_CHECKED ${LISSOM_LUA} CACHE INTERNAL "The library that LISSOM_LUA_THROWS is about")
  set(CMAKE_REQUIRED_INCLUDES ${LISSOM_LUA_INCLUDE})
  set(CMAKE_REQUIRED_LIBRARIES ${LISSOM_LUA} ${CMAKE_DL_LIBS})
  set(program [[
    #include <lua.hpp>
    static int status = 1;
    struct Local { ~Local() { status = 0; } };
    static int Raise(lua_State* lua) { Local local; return lua_error(lua); }
    int main() {
      lua_State* lua = luaL_newstate();
      lua_cpcall(lua, Raise, nullptr);
      lua_close(lua);
      return status;
    }]])
  if(CMAKE_CROSSCOMPILING)
    check_cxx_source_compiles("${program}" LISSOM_LUA_THROWS)
  else()
    check_cxx_source_runs("${program}" LISSOM_LUA_THROWS)
  endif()
endfunction()

# lissom_find_lua(result): the list of what is missing.
function(lissom_find_lua result)
  find_path(LISSOM_LUA_INCLUDE lua.h PATH_SUFFIXES lua5.1 lua-5.1 lua51 VALIDATOR lissom_is_lua_51)
  find_library(LISSOM_LUA NAMES lua5.1-c++ lua++5.1 lua++-5.1 lua++51)
  # As libraries, or as the modules that Lua's `require` loads. Their pkg-config files
  # would link the C build of Lua.
  find_library(LISSOM_LUA_CJSON NAMES lua5.1-cjson cjson.so PATH_SUFFIXES lua/5.1)
  find_library(LISSOM_LUA_BITOP NAMES lua5.1-bitop bit.so PATH_SUFFIXES lua/5.1)
  set(missing)
  lissom_need(missing LISSOM_LUA_INCLUDE "the headers of Lua 5.1 (Debian: liblua5.1-0-dev, or set LISSOM_LUA_INCLUDE)")
  lissom_need(missing LISSOM_LUA "Lua 5.1, compiled as C++ (Debian: liblua5.1-0-dev, or set LISSOM_LUA)")
  if(NOT missing)
    lissom_check_lua()
    lissom_need(missing LISSOM_LUA_THROWS
      "a Lua 5.1 that is compiled as C++ with the names of C, which ${LISSOM_LUA} is not")
  endif()
  lissom_need(missing LISSOM_LUA_CJSON "lua-cjson for Lua 5.1 (Debian: lua-cjson-dev, or set LISSOM_LUA_CJSON)")
  lissom_need(missing LISSOM_LUA_BITOP "LuaBitOp for Lua 5.1 (Debian: lua-bitop-dev, or set LISSOM_LUA_BITOP)")
  set(${result} ${missing} PARENT_SCOPE)
endfunction()
