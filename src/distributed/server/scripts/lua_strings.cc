#include "src/distributed/server/scripts/lua_strings.h"

#include <algorithm>
#include <cstddef>
#include <cstring>
#include <lua.hpp>
#include <optional>
#include <string_view>

#include "src/distributed/server/scripts/lua_limits.h"
#include "src/distributed/server/scripts/lua_pattern.h"

namespace lissom::scripts {
namespace {

// Where a search begins. Lua counts from 1, or from the end.
size_t SearchStart(lua_State* lua, size_t text_size) {
  const auto size = static_cast<lua_Integer>(text_size);
  const lua_Integer start = luaL_optinteger(lua, 3, 1);
  return static_cast<size_t>(
      std::clamp<lua_Integer>(start < 0 ? size + start : start - 1, 0, size));
}

bool TakeAnchor(std::string_view* pattern) {
  if (!pattern->starts_with('^')) return false;
  pattern->remove_prefix(1);
  return true;
}

int PushRange(lua_State* lua, size_t begin, size_t end) {
  lua_pushinteger(lua, static_cast<lua_Integer>(begin + 1));
  lua_pushinteger(lua, static_cast<lua_Integer>(end));
  return 2;
}

int SearchPattern(lua_State* lua, bool returns_range) {
  const std::string_view text = CheckLuaString(lua, 1);
  std::string_view source = CheckLuaString(lua, 2);
  const size_t start = SearchStart(lua, text.size());
  const size_t last = TakeAnchor(&source) ? start : text.size();
  LuaPattern pattern(lua, source, text);
  for (size_t begin = start; begin <= last; ++begin) {
    const std::optional<size_t> end = pattern.MatchAt(begin);
    if (!end.has_value()) continue;
    if (!returns_range) return pattern.PushCaptures();
    const int count = PushRange(lua, begin, *end);
    return pattern.has_captures() ? count + pattern.PushCaptures() : count;
  }
  lua_pushnil(lua);
  return 1;
}

int StringMatch(lua_State* lua) { return SearchPattern(lua, false); }

int StringFind(lua_State* lua) {
  const std::string_view text = CheckLuaString(lua, 1);
  const std::string_view word = CheckLuaString(lua, 2);
  if (lua_toboolean(lua, 4) == 0 &&
      word.find_first_of("^$*+?.([%-") != std::string_view::npos) {
    return SearchPattern(lua, true);
  }
  // Unlike std::string_view::find, memmem takes linear time.
  const std::string_view rest = text.substr(SearchStart(lua, text.size()));
  const void* const found =
      memmem(rest.data(), rest.size(), word.data(), word.size());
  if (found == nullptr) {
    lua_pushnil(lua);
    return 1;
  }
  const auto begin =
      static_cast<size_t>(static_cast<const char*>(found) - text.data());
  return PushRange(lua, begin, begin + word.size());
}

// Its upvalues are the text, the pattern, and where the next search begins.
int NextMatch(lua_State* lua) {
  const std::string_view text = LuaString(lua, lua_upvalueindex(1));
  LuaPattern pattern(lua, LuaString(lua, lua_upvalueindex(2)), text);
  for (auto begin =
           static_cast<size_t>(lua_tointeger(lua, lua_upvalueindex(3)));
       begin <= text.size(); ++begin) {
    const std::optional<size_t> end = pattern.MatchAt(begin);
    if (!end.has_value()) continue;
    lua_pushinteger(lua, static_cast<lua_Integer>(std::max(*end, begin + 1)));
    lua_replace(lua, lua_upvalueindex(3));
    return pattern.PushCaptures();
  }
  return 0;
}

int StringGmatch(lua_State* lua) {
  CheckLuaString(lua, 1);
  CheckLuaString(lua, 2);
  lua_settop(lua, 2);
  lua_pushinteger(lua, 0);
  lua_pushcclosure(lua, NextMatch, 3);
  return 1;
}

// Adds the third argument of gsub, a string, with the captures that it names.
void AddTemplate(lua_State* lua, LuaPattern& pattern, std::string_view match,
                 luaL_Buffer* out) {
  const std::string_view text = LuaString(lua, 3);
  for (size_t i = 0; i < text.size(); ++i) {
    pattern.Spend(1);
    char c = text[i];
    const bool is_escaped = c == '%';
    if (is_escaped) c = ++i < text.size() ? text[i] : '\0';
    if (!is_escaped || c < '0' || c > '9') {
      luaL_addlstring(out, &c, 1);
    } else if (c == '0') {
      luaL_addlstring(out, match.data(), match.size());
    } else {
      pattern.PushCapture(static_cast<size_t>(c - '1'));
      luaL_addvalue(out);
    }
  }
}

void AddReplacement(lua_State* lua, LuaPattern& pattern, std::string_view match,
                    luaL_Buffer* out) {
  if (lua_isstring(lua, 3) != 0) return AddTemplate(lua, pattern, match, out);
  if (lua_istable(lua, 3)) {
    pattern.PushCapture(0);
    lua_gettable(lua, 3);
  } else {
    lua_pushvalue(lua, 3);
    lua_call(lua, pattern.PushCaptures(), 1);
  }
  if (lua_toboolean(lua, -1) == 0) {
    lua_pop(lua, 1);
    return luaL_addlstring(out, match.data(), match.size());
  }
  if (lua_isstring(lua, -1) == 0) {
    luaL_error(lua, "invalid replacement value (a %s)", luaL_typename(lua, -1));
  }
  luaL_addvalue(out);
}

int StringGsub(lua_State* lua) {
  const std::string_view text = CheckLuaString(lua, 1);
  std::string_view source = CheckLuaString(lua, 2);
  if (lua_isstring(lua, 3) == 0 && !lua_istable(lua, 3) &&
      !lua_isfunction(lua, 3)) {
    luaL_argerror(lua, 3, "string/function/table expected");
  }
  const lua_Integer max =
      luaL_optinteger(lua, 4, static_cast<lua_Integer>(text.size() + 1));
  const size_t last = TakeAnchor(&source) ? 0 : text.size();
  luaL_checkstack(lua, 2 * LUA_MINSTACK, "gsub");  // The buffer uses it, too.
  LuaPattern pattern(lua, source, text);
  luaL_Buffer out;
  luaL_buffinit(lua, &out);
  lua_Integer count = 0;
  size_t copied = 0;  // The text before this is replaced or copied.
  for (size_t begin = 0; begin <= last && count < max; ++begin) {
    const std::optional<size_t> end = pattern.MatchAt(begin);
    if (!end.has_value()) continue;
    ++count;
    luaL_addlstring(&out, text.data() + copied, begin - copied);
    AddReplacement(lua, pattern, text.substr(begin, *end - begin), &out);
    copied = *end;
    if (*end > begin) begin = *end - 1;
  }
  luaL_addlstring(&out, text.data() + copied, text.size() - copied);
  luaL_pushresult(&out);
  lua_pushinteger(lua, count);
  return 2;
}

}  // namespace

void SetPatternFunctions(lua_State* lua) {
  static constexpr luaL_Reg kFunctions[] = {
      {"find", StringFind},    {"match", StringMatch}, {"gmatch", StringGmatch},
      {"gfind", StringGmatch}, {"gsub", StringGsub},   {nullptr, nullptr}};
  luaL_register(lua, nullptr, kFunctions);
}

}  // namespace lissom::scripts
