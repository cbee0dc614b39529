#include "src/distributed/server/scripts/interpreter.h"

#include <cstddef>
#include <lua.hpp>

#include "absl/strings/str_cat.h"
#include "src/distributed/server/scripts/lua_replies.h"
#include "src/distributed/server/scripts/lua_sandbox.h"
#include "util/strings.h"

namespace lissom::scripts {
namespace {

// Between runs the state keeps at most so much, with its garbage.
constexpr size_t kMaxKeptLuaBytes = size_t{16} << 20;
constexpr size_t kMaxScriptErrorBytes = size_t{64} << 10;
constexpr const char* kChunkName = "@user_script";
// The field of the registry that maps the names of scripts to their functions.
constexpr const char* kCompiledScripts = "scripts";

// What the protected part of a run gets, and finds out.
struct ScriptJob {
  const Interpreter::Input& input;
  const RedisLibraryState& library;
  resp::Writer& out;
  std::string_view unread_code;
  bool has_compiled = false;
  int error_line = 0;
};

int OpenLibraries(lua_State* lua) {
  auto* const library = static_cast<RedisLibraryState*>(lua_touserdata(lua, 1));
  OpenSandbox(lua);
  PushRedisLibrary(lua, library);
  SetLibrary(lua, "redis");
  lua_newtable(lua);
  lua_setfield(lua, LUA_REGISTRYINDEX, kCompiledScripts);
  return 0;
}

int CollectAllGarbage(lua_State* lua) {
  for (const char* const name : {"KEYS", "ARGV"}) {
    lua_pushnil(lua);
    lua_setglobal(lua, name);
  }
  lua_gc(lua, LUA_GCCOLLECT, 0);
  return 0;
}

// The compiler calls no hooks, and takes quadratic time for some texts. So it
// gets the code in small pieces, and no more when the time is over.
const char* ReadCode(lua_State* lua, void* data, size_t* size) {
  std::string_view& rest = static_cast<ScriptJob*>(data)->unread_code;
  const std::string_view piece = rest.substr(0, 512);
  rest.remove_prefix(piece.size());
  *size = LuaLimits::Of(lua).IsStopped() ? 0 : piece.size();
  return piece.data();
}

// Pushes the function of the script, or writes an error and returns false.
bool PushScriptFunction(lua_State* lua, ScriptJob& job) {
  constexpr std::string_view kError =
      "ERR Error compiling script (new function): ";
  const char* const sha = job.input.script.sha.c_str();
  lua_getfield(lua, LUA_REGISTRYINDEX, kCompiledScripts);
  const int compiled = lua_gettop(lua);
  lua_getfield(lua, compiled, sha);
  if (!lua_isnil(lua, -1)) return true;
  // Lua does not check bytecode, which can read and write any memory.
  if (job.unread_code.starts_with(LUA_SIGNATURE[0])) {
    job.out.Error(absl::StrCat(ToAbsl(kError), "bytecode is not allowed"));
    return false;
  }
  lua_pushstring(lua, kChunkName);  // The compiler does not keep it alive.
  const int status = lua_load(lua, ReadCode, &job, kChunkName);
  LuaLimits::Check(lua);  // A part of the code may have compiled.
  if (status != 0) {
    job.out.Error(std::string(kError).append(LuaString(lua, -1)));
    return false;
  }
  lua_getglobal(lua, "_G");
  lua_setfenv(lua, -2);
  lua_pushvalue(lua, -1);
  lua_setfield(lua, compiled, sha);
  return true;
}

void SetStringsGlobal(lua_State* lua, const char* name,
                      std::span<const std::string> strings) {
  lua_createtable(lua, static_cast<int>(strings.size()), 0);
  int count = 0;
  for (const std::string& bytes : strings) {
    if (++count % 64 == 0) LuaLimits::Check(lua);
    PushLuaString(lua, bytes);
    lua_rawseti(lua, -2, count);
  }
  lua_setglobal(lua, name);
}

// The handler of a script's error. Its upvalue is the job.
int NoteErrorLine(lua_State* lua) {
  auto& job =
      *static_cast<ScriptJob*>(lua_touserdata(lua, lua_upvalueindex(1)));
  lua_Debug frame = {};
  for (int level = 1;
       job.error_line <= 0 && lua_getstack(lua, level, &frame) != 0; ++level) {
    lua_getinfo(lua, "l", &frame);
    job.error_line = frame.currentline;
  }
  return 1;
}

// The error is on top of the stack: a table of redis.call, or any other value.
void WriteScriptError(lua_State* lua, const ScriptJob& job) {
  const bool has_code = lua_istable(lua, -1);
  if (has_code) {
    lua_pushliteral(lua, "err");
    lua_rawget(lua, -2);
  }
  const bool has_text = lua_isstring(lua, -1) != 0;
  const std::string_view text =
      has_text ? LuaString(lua, -1) : luaL_typename(lua, -1);
  job.out.Error(absl::StrCat(has_code && has_text ? "" : "ERR ",
                             ToAbsl(text.substr(0, kMaxScriptErrorBytes)),
                             " script: ", job.input.script.sha, ", on ",
                             kChunkName, ":", job.error_line, "."));
}

int RunScriptJob(lua_State* lua) {
  ScriptJob& job = *static_cast<ScriptJob*>(lua_touserdata(lua, 1));
  lua_pushcclosure(lua, NoteErrorLine, 1);
  job.has_compiled = PushScriptFunction(lua, job);
  if (!job.has_compiled || job.input.host == nullptr) return 0;
  SetStringsGlobal(lua, "KEYS", job.input.keys);
  SetStringsGlobal(lua, "ARGV", job.input.args);
  SeedSandbox(lua, job.input.seed);
  const int status = lua_pcall(lua, 0, 1, 1);
  LuaLimits::Check(lua);
  if (status == 0) {
    WriteLuaValue(lua, job.library.protocol, job.out);
  } else if (status == LUA_ERRRUN || status == LUA_ERRERR) {
    WriteScriptError(lua, job);
  } else {
    LuaLimits::Fail(lua, kNoMemoryForLua);
  }
  return 0;
}

}  // namespace

Interpreter::~Interpreter() {
  MutexLock lock(mu_);
  Close();
}

Interpreter::Outcome Interpreter::Run(const Input& input, resp::Writer& out) {
  MutexLock lock(mu_);
  if (lua_ == nullptr && !Open()) return {.stop = kNoMemoryForLua};
  library_ = {.host = input.host};
  ScriptJob job = {.input = input,
                   .library = library_,
                   .out = out,
                   .unread_code = input.script.code};
  const size_t start = out.size();
  limits_.Begin(lua_, input.clock, input.deadline);
  if (lua_cpcall(lua_, RunScriptJob, &job) != 0) limits_.Stop(kNoMemoryForLua);
  const std::string_view stop = limits_.End();
  if (!stop.empty()) out.Truncate(start);
  FreeMemory();
  return {.has_compiled = job.has_compiled, .stop = stop};
}

bool Interpreter::Open() {
  lua_ = limits_.NewState();
  if (lua_ != nullptr && lua_cpcall(lua_, OpenLibraries, &library_) != 0)
    Close();
  return lua_ != nullptr;
}

// What a collection leaves are the compiled scripts. A new state has none.
void Interpreter::FreeMemory() {
  lua_settop(lua_, 0);
  if (limits_.bytes() <= kMaxKeptLuaBytes) return;
  if (lua_cpcall(lua_, CollectAllGarbage, nullptr) != 0 ||
      limits_.bytes() > kMaxKeptLuaBytes / 2) {
    Close();
  }
}

void Interpreter::Close() {
  if (lua_ != nullptr) lua_close(lua_);
  lua_ = nullptr;
}

}  // namespace lissom::scripts
