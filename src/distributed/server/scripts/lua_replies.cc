#include "src/distributed/server/scripts/lua_replies.h"

#include <algorithm>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <lua.hpp>
#include <string>

#include "src/distributed/server/scripts/lua_limits.h"

namespace lissom::scripts {
namespace {

constexpr int kMaxReplyDepth = 128;
constexpr size_t kMaxScriptReplyBytes = size_t{120} << 20;

// Replaces the value on top of the stack by the table {name = value}.
void WrapInTable(lua_State* lua, const char* name) {
  lua_createtable(lua, 0, 1);
  lua_insert(lua, -2);
  lua_setfield(lua, -2, name);
}

template <typename Number>
Number NumberOfLine(std::string_view line) {
  Number number = 0;
  std::from_chars(line.data(), line.data() + line.size(), number);
  return number;
}

void PushNextReply(lua_State* lua, std::string_view* rest);

// `type` is that of an array, a map or a set.
void PushElements(lua_State* lua, char type, int count,
                  std::string_view* rest) {
  lua_createtable(lua, type == '*' ? count : 0, 0);
  for (int i = 1; i <= count; ++i) {
    if (i % 64 == 0) LuaLimits::Check(lua);
    PushNextReply(lua, rest);
    if (type == '*') {
      lua_rawseti(lua, -2, i);
      continue;
    }
    type == '%' ? PushNextReply(lua, rest) : lua_pushboolean(lua, 1);
    lua_rawset(lua, -3);
  }
  if (type != '*') WrapInTable(lua, type == '%' ? "map" : "set");
}

void PushNextReply(lua_State* lua, std::string_view* rest) {
  luaL_checkstack(lua, 4, "a reply");
  const char type = rest->front();
  const std::string_view line = rest->substr(1, rest->find('\r') - 1);
  rest->remove_prefix(line.size() + 3);
  if (type == '+') return PushTagged(lua, "ok", line);
  if (type == '-') return PushTagged(lua, "err", line);
  if (type == '_') return lua_pushnil(lua);
  if (type == ',') {
    lua_pushnumber(lua, NumberOfLine<double>(line));
    return WrapInTable(lua, "double");
  }
  const auto number = NumberOfLine<int64_t>(line);
  if (type == ':') return lua_pushnumber(lua, static_cast<lua_Number>(number));
  if (number < 0) return lua_pushboolean(lua, 0);
  if (type != '$' && type != '=') {
    return PushElements(lua, type, static_cast<int>(number), rest);
  }
  const std::string_view bytes = rest->substr(0, static_cast<size_t>(number));
  rest->remove_prefix(bytes.size() + 2);
  if (type == '$') return PushLuaString(lua, bytes);
  PushTagged(lua, "string", bytes.substr(4));
  PushLuaString(lua, bytes.substr(0, 3));
  lua_setfield(lua, -2, "format");
  WrapInTable(lua, "verbatim_string");
}

// Each function writes the value on top of the stack, and leaves it there. None
// creates a Lua value, because that may collect garbage, and so empty a weak
// table whose entries are already counted.
class ValueWriter {
 public:
  ValueWriter(lua_State* lua, bool has_booleans, resp::Writer& out)
      : lua_(lua),
        has_booleans_(has_booleans),
        out_(out),
        start_(out.size()),
        value_(lua_gettop(lua)) {}

  void WriteAll() {
    if (lua_istable(lua_, value_)) {
      luaL_checkstack(lua_, 4 * kMaxReplyDepth + 32, "a reply");
      for (const char* const name : kFieldNames) lua_pushstring(lua_, name);
      lua_pushvalue(lua_, value_);
    }
    Write(0);
    CheckLimits(0);
  }

 private:
  // WriteAll pushes the names in this order, above the value.
  enum Field {
    kErr,
    kOk,
    kDouble,
    kBigNumber,
    kVerbatim,
    kFormat,
    kString,
    kMap,
    kSet
  };
  static constexpr const char* kFieldNames[] = {
      "err",    "ok",     "double", "big_number", "verbatim_string",
      "format", "string", "map",    "set"};

  void Write(int depth) {
    CheckLimits(depth);
    switch (lua_type(lua_, -1)) {
      case LUA_TSTRING:
        return out_.String(LuaString(lua_, -1));
      case LUA_TNUMBER:
        return WriteNumber(lua_tonumber(lua_, -1));
      case LUA_TBOOLEAN:
        return WriteBoolean(lua_toboolean(lua_, -1) != 0);
      case LUA_TTABLE: {
        const int top = lua_gettop(lua_);
        WriteTable(depth);
        return lua_settop(lua_, top);
      }
      default:
        return out_.Null();
    }
  }

  // A table may occur many times in a value, or contain itself.
  void CheckLimits(int depth) {
    if (depth > kMaxReplyDepth) {
      LuaLimits::Fail(lua_,
                      "ERR the reply of the script has more than 128 levels, "
                      "and nothing was written");
    }
    if (out_.size() - start_ > kMaxScriptReplyBytes) {
      LuaLimits::Fail(lua_,
                      "ERR the reply of the script is larger than 120 MiB, and "
                      "nothing was written");
    }
    if (++values_ % 64 == 0) LuaLimits::Check(lua_);
  }

  void WriteNumber(lua_Number number) {
    const bool fits = number >= -0x1p63 && number < 0x1p63;
    out_.Integer(fits ? static_cast<int64_t>(number)
                      : std::numeric_limits<int64_t>::min());
  }

  void WriteBoolean(bool value) {
    if (has_booleans_ && out_.is_resp3())
      return out_.Raw(value ? "#t\r\n" : "#f\r\n");
    value || has_booleans_ ? out_.Integer(value ? 1 : 0) : out_.Null();
  }

  // If the table at `table` has a field of this name and type, pushes that.
  bool PushField(int table, Field field, int type) {
    lua_pushvalue(lua_, value_ + 1 + field);
    lua_rawget(lua_, table);
    if (lua_type(lua_, -1) == type) return true;
    lua_pop(lua_, 1);
    return false;
  }

  // It may leave other values on the stack.
  void WriteTable(int depth) {
    const int table = lua_gettop(lua_);
    if (PushField(table, kErr, LUA_TSTRING))
      return out_.Error(LuaString(lua_, -1));
    if (PushField(table, kOk, LUA_TSTRING))
      return out_.Simple(LuaString(lua_, -1));
    if (PushField(table, kDouble, LUA_TNUMBER))
      return out_.Double(lua_tonumber(lua_, -1));
    if (PushField(table, kBigNumber, LUA_TSTRING)) return WriteBigNumber();
    if (PushField(table, kVerbatim, LUA_TTABLE) &&
        PushField(table + 1, kFormat, LUA_TSTRING) &&
        PushField(table + 1, kString, LUA_TSTRING)) {
      return WriteVerbatim(LuaString(lua_, -2), LuaString(lua_, -1));
    }
    lua_settop(lua_, table);
    if (PushField(table, kMap, LUA_TTABLE)) return WriteEntries(true, depth);
    if (PushField(table, kSet, LUA_TTABLE)) return WriteEntries(false, depth);
    WriteArray(depth);
  }

  void WriteBigNumber() {
    std::string digits(LuaString(lua_, -1));
    std::replace_if(
        digits.begin(), digits.end(),
        [](char c) { return c == '\r' || c == '\n'; }, ' ');
    out_.is_resp3() ? out_.Raw("(" + digits + "\r\n") : out_.String(digits);
  }

  void WriteVerbatim(std::string_view format, std::string_view text) {
    if (!out_.is_resp3()) return out_.String(text);
    std::string three(format.substr(0, 3));
    three.resize(3, ' ');
    out_.Raw("=" + std::to_string(text.size() + 4) + "\r\n" + three + ":");
    out_.Raw(text);
    out_.Raw("\r\n");
  }

  void WriteEntries(bool with_values, int depth) {
    size_t count = 0;
    for (lua_pushnil(lua_); lua_next(lua_, -2) != 0; lua_pop(lua_, 1)) ++count;
    with_values ? out_.Map(count) : out_.Set(count);
    for (lua_pushnil(lua_); lua_next(lua_, -2) != 0; lua_pop(lua_, 1)) {
      lua_pushvalue(lua_, -2);
      Write(depth + 1);
      lua_pop(lua_, 1);
      if (with_values) Write(depth + 1);
    }
  }

  // An array ends before its first nil.
  void WriteArray(int depth) {
    int count = 0;
    for (lua_rawgeti(lua_, -1, 1); !lua_isnil(lua_, -1);
         lua_rawgeti(lua_, -1, ++count + 1)) {
      lua_pop(lua_, 1);
    }
    lua_pop(lua_, 1);
    out_.Array(static_cast<size_t>(count));
    for (int i = 1; i <= count; ++i) {
      lua_rawgeti(lua_, -1, i);
      Write(depth + 1);
      lua_pop(lua_, 1);
    }
  }

  lua_State* const lua_;
  const bool has_booleans_;
  resp::Writer& out_;
  const size_t start_;
  const int value_;  // Its index in the stack.
  size_t values_ = 0;
};

}  // namespace

void PushReply(lua_State* lua, std::string_view reply) {
  PushNextReply(lua, &reply);
}

void PushTagged(lua_State* lua, const char* name, std::string_view text) {
  PushLuaString(lua, text);
  WrapInTable(lua, name);
}

void WriteLuaValue(lua_State* lua, resp::Protocol script_protocol,
                   resp::Writer& out) {
  ValueWriter(lua, script_protocol == resp::Protocol::kResp3, out).WriteAll();
}

}  // namespace lissom::scripts
