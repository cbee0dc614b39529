// Where the sandbox must not differ from Lua and Redis.
#include <new>
#include <span>
#include <string>
#include <string_view>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/server/scripts/interpreter.h"
#include "tests/support/manual_clock.h"

namespace lissom::scripts::lua_sandbox_test {
namespace {

// It has no memory for a line of the log.
class Host final : public ScriptHost {
 public:
  std::string_view Call(std::span<const std::string_view> /*args*/,
                        resp::Writer& out) override {
    out.Ok();
    return "";
  }
  void Log(LogLevel /*level*/, std::string_view /*text*/) override {
    throw std::bad_alloc();
  }
};

// Returns the reply, or the error with which the script was stopped.
std::string ReplyTo(const std::string& code) {
  ManualClock clock;
  Host host;
  Interpreter interpreter;
  std::string reply;
  resp::Writer out(&reply);
  const Interpreter::Outcome outcome =
      interpreter.Run({.script = *ParseScript(code).value(),
                       .clock = clock,
                       .deadline = absl::Seconds(1),
                       .host = &host},
                      out);
  return reply.append(outcome.stop);
}

TEST(LuaSandbox, RawReadsSeeTheLibraries) {
  for (const char* const code : {
           "return rawget(_G, 'redis') == redis",
           "return rawget(_G, 'otter') == nil",
           "return rawget(redis, 'call') == redis.call",
           "return next(bit) ~= nil",
           "return table.foreach(cjson, function() return true end)",
           "for _, f in pairs(redis) do if f == redis.log then return 1 end "
           "end",
           "for _, v in pairs(setmetatable({1}, {__newindex = {}})) do return "
           "v end",
       }) {
    EXPECT_EQ(ReplyTo(code), ":1\r\n") << code;
  }
}

TEST(LuaSandbox, RawReadsGiveNoWayToChangeALibrary) {
  EXPECT_THAT(ReplyTo("local _, t = pairs(redis) t.call = 1"),
              testing::HasSubstr("readonly table"));
  EXPECT_EQ(ReplyTo(R"(
      local seen, writable = {[KEYS] = true, [ARGV] = true}, 0
      local function visit(t)
        if type(t) ~= 'table' or seen[t] then return end
        seen[t] = true
        if pcall(rawset, t, 'otter', 1) then writable = writable + 1 end
        for _, value in pairs(t) do visit(value) end
      end
      visit(_G)
      return {writable, seen[string]})"),
            "*2\r\n:0\r\n:1\r\n");
}

TEST(LuaSandbox, AScriptCannotGoOnAfterAFailedAllocation) {
  for (const char* const call : {"pcall(f)", "xpcall(f, type)",
                                 "coroutine.resume(coroutine.create(f))"}) {
    EXPECT_EQ(ReplyTo(std::string("local function f() redis.log(3, 'a') end ") +
                      call + " return 1"),
              kNoMemoryForLua)
        << call;
  }
}

}  // namespace
}  // namespace lissom::scripts::lua_sandbox_test
