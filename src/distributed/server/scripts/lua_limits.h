// LuaLimits bounds the time and the memory of one Lua state. It is the state's
// allocator, and a hook calls it at each call of a function and every few
// instructions. A C function that may loop for long calls Check itself.
//
// Once a script is *stopped*, each further instruction and call raises an
// error, so that neither pcall nor a coroutine lets it go on.
//
// Lua is compiled as C++, so its errors are exceptions and run destructors.
// Threads: thread-compatible, but any thread may call Kill.
#ifndef LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_LUA_LIMITS_H_
#define LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_LUA_LIMITS_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "absl/time/time.h"
#include "lissom/clock.h"

struct lua_State;

namespace lissom::scripts {

inline constexpr absl::Duration kMaxScriptTime = absl::Seconds(1);
inline constexpr size_t kMaxLuaBytes = size_t{128} << 20;

inline constexpr std::string_view kScriptTooSlow =
    "ERR the script has run for more than 1 s, and nothing was written";
inline constexpr std::string_view kScriptTooLarge =
    "ERR the script needs more than 128 MiB of memory, and nothing was written";
inline constexpr std::string_view kNoMemoryForLua =
    "TRYAGAIN nothing was written: there is no memory for the script";
inline constexpr std::string_view kScriptKilled =
    "ERR Script killed by user with SCRIPT KILL...";

class LuaLimits {
 public:
  // Null: there is no memory. The state must be closed before this object ends.
  lua_State* NewState();
  static LuaLimits& Of(lua_State* lua);

  // Between these two a script runs, until `deadline` by the monotonic clock.
  void Begin(lua_State* lua, Clock& clock, absl::Duration deadline);
  // Returns the error for the client if the script was stopped, or else "".
  std::string_view End();

  // Stops the script that is running. Returns false if there is none.
  bool Kill();
  // `error` is a constant. Only the first one counts.
  void Stop(std::string_view error);
  bool IsStopped();   // It reads the clock.
  bool IsCheckDue();  // For the hook that counts instructions.
  // Raises an error if the script is stopped.
  static void Check(lua_State* lua);
  // Stops the script, and raises an error.
  static void Fail(lua_State* lua, std::string_view error);

  size_t bytes() const { return bytes_; }
  // While this is set, an allocation beyond the limit succeeds, and stops the
  // script later. It is for C code that would leak its own memory at an error.
  void set_lenient(bool is_lenient) { is_lenient_ = is_lenient; }

 private:
  enum class Phase : uint8_t { kIdle, kRunning, kKilled };

  static void* Allocate(void* self, void* block, size_t old_size, size_t size);

  size_t bytes_ = 0;
  uint32_t hooks_ = 0;
  bool is_lenient_ = false;
  Clock* clock_ = nullptr;  // Null: no script runs.
  absl::Duration deadline_;
  std::string_view error_;
  std::atomic<Phase> phase_ = Phase::kIdle;  // It orders no other memory.
};

// The string or number at `index`; empty for all other types. It lives as long
// as that value.
std::string_view LuaString(lua_State* lua, int index);
// The same, but it raises an error about an argument of another type.
std::string_view CheckLuaString(lua_State* lua, int index);
void PushLuaString(lua_State* lua, std::string_view bytes);

}  // namespace lissom::scripts

#endif  // LISSOM_SRC_DISTRIBUTED_SERVER_SCRIPTS_LUA_LIMITS_H_
