#include "src/distributed/server/scripts/lua_limits.h"

#include <cstdlib>
#include <lua.hpp>
#include <utility>

namespace lissom::scripts {
namespace {

// One instruction that compares two large strings may take a third of a second.
constexpr int kInstructionsPerHook = 4;

void CheckInHook(lua_State* lua, lua_Debug* hook) {
  if (hook->event != LUA_HOOKCOUNT || LuaLimits::Of(lua).IsCheckDue()) {
    LuaLimits::Check(lua);
  }
}

// A coroutine inherits the hook of the code that creates it.
void SetCheckHook(lua_State* lua, int instructions) {
  lua_sethook(lua, CheckInHook, LUA_MASKCALL | LUA_MASKCOUNT, instructions);
}

}  // namespace

lua_State* LuaLimits::NewState() { return lua_newstate(Allocate, this); }

LuaLimits& LuaLimits::Of(lua_State* lua) {
  void* self = nullptr;
  lua_getallocf(lua, &self);
  return *static_cast<LuaLimits*>(self);
}

void LuaLimits::Begin(lua_State* lua, Clock& clock, absl::Duration deadline) {
  clock_ = &clock;
  deadline_ = deadline;
  error_ = {};
  phase_ = Phase::kRunning;
  SetCheckHook(lua, kInstructionsPerHook);
}

std::string_view LuaLimits::End() {
  if (phase_.exchange(Phase::kIdle) == Phase::kKilled) Stop(kScriptKilled);
  clock_ = nullptr;
  return std::exchange(error_, {});
}

bool LuaLimits::Kill() {
  Phase phase = Phase::kRunning;
  return phase_.compare_exchange_strong(phase, Phase::kKilled) ||
         phase == Phase::kKilled;
}

void LuaLimits::Stop(std::string_view error) {
  if (error_.empty()) error_ = error;
}

bool LuaLimits::IsStopped() {
  if (clock_ == nullptr) return false;
  if (phase_.load(std::memory_order_relaxed) == Phase::kKilled)
    Stop(kScriptKilled);
  if (clock_->Monotonic() > deadline_) Stop(kScriptTooSlow);
  return !error_.empty();
}

// A small state has no large string, so all its instructions are fast.
bool LuaLimits::IsCheckDue() {
  constexpr size_t kSmallStateBytes = size_t{1} << 20;
  constexpr uint32_t kHooksPerCheck = 16;
  return ++hooks_ % kHooksPerCheck == 0 || bytes_ > kSmallStateBytes ||
         !error_.empty();
}

void LuaLimits::Check(lua_State* lua) {
  if (!Of(lua).IsStopped()) return;
  SetCheckHook(lua, 1);
  lua_pushnil(lua);
  lua_error(lua);
}

void LuaLimits::Fail(lua_State* lua, std::string_view error) {
  Of(lua).Stop(error);
  Check(lua);
}

void* LuaLimits::Allocate(void* self, void* block, size_t old_size,
                          size_t size) {
  LuaLimits& limits = *static_cast<LuaLimits*>(self);
  if (size == 0) {
    std::free(block);
    limits.bytes_ -= old_size;
    return nullptr;
  }
  const size_t others = limits.bytes_ - old_size;
  if (size > old_size &&
      (size > kMaxLuaBytes || others + size > kMaxLuaBytes)) {
    limits.Stop(kScriptTooLarge);
    if (!limits.is_lenient_) return nullptr;
  }
  void* const moved = std::realloc(block, size);
  if (moved == nullptr && size > old_size) {
    limits.Stop(kNoMemoryForLua);
    return nullptr;
  }
  limits.bytes_ = others + size;
  return moved == nullptr ? block : moved;  // Lua assumes that shrinking works.
}

std::string_view LuaString(lua_State* lua, int index) {
  size_t size = 0;
  const char* const bytes = lua_tolstring(lua, index, &size);
  return bytes == nullptr ? std::string_view() : std::string_view(bytes, size);
}

std::string_view CheckLuaString(lua_State* lua, int index) {
  size_t size = 0;
  const char* const bytes = luaL_checklstring(lua, index, &size);
  return {bytes, size};
}

void PushLuaString(lua_State* lua, std::string_view bytes) {
  lua_pushlstring(lua, bytes.empty() ? "" : bytes.data(), bytes.size());
}

}  // namespace lissom::scripts
