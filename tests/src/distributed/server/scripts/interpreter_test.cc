// It also tests the files lua_*.cc.
#include "src/distributed/server/scripts/interpreter.h"

#include <cstdint>
#include <initializer_list>
#include <memory>
#include <span>
#include <string>
#include <string_view>

#include "absl/strings/str_replace.h"
#include "gtest/gtest.h"

namespace lissom::scripts::interpreter_test {
namespace {

// Each reading takes a tick, so the limit on time is one on work.
class TickingClock final : public Clock {
 public:
  absl::Time Now() override { return absl::UnixEpoch(); }
  absl::Duration Monotonic() override { return absl::Microseconds(++ticks_); }

 private:
  int64_t ticks_ = 0;
};

// Its commands: "reply RESP", "kill" and "stop". Any other returns its last
// word.
class Lua final : public ScriptHost {
 public:
  // The reply with blanks for line ends, or "stopped: " and the error.
  std::string Run(std::string_view code, int ticks = 2000,
                  resp::Protocol protocol = resp::Protocol::kResp2) {
    const std::shared_ptr<const Script> script = ParseScript(code).value();
    const std::string words[] = {"key", "argument"};
    std::string reply;
    resp::Writer out(&reply, protocol);
    const Interpreter::Outcome outcome = interpreter_.Run(
        {.script = *script,
         .clock = clock_,
         .deadline = clock_.Monotonic() + absl::Microseconds(ticks),
         .host = this,
         .keys = std::span(words).first(1),
         .args = std::span(words).last(1)},
        out);
    if (!outcome.stop.empty())
      return reply + "stopped: " + std::string(outcome.stop);
    reply.resize(reply.size() - 2);
    return absl::StrReplaceAll(reply, {{"\r\n", " "}, {script->sha, "SHA"}});
  }

  std::string_view Call(std::span<const std::string_view> args,
                        resp::Writer& out) override {
    if (args[0] == "stop") return "ERR stop";
    if (args[0] == "kill") interpreter_.Kill();
    args[0] == "reply" ? out.Raw(args[1]) : out.String(args.back());
    return "";
  }
  void Log(LogLevel /*level*/, std::string_view text) override { log += text; }

  std::string log;

 private:
  TickingClock clock_;
  Interpreter interpreter_;
};

struct Case {
  const char* code;
  const char* reply;  // Or a part of it, after a "~".
};

void Check(std::initializer_list<Case> cases,
           resp::Protocol protocol = resp::Protocol::kResp2) {
  Lua lua;
  for (const Case& each : cases) {
    const std::string reply = lua.Run(each.code, 2000, protocol);
    const bool fits = each.reply[0] == '~'
                          ? reply.find(each.reply + 1) != std::string::npos
                          : reply == each.reply;
    EXPECT_TRUE(fits) << each.code << "\nreturns " << reply << "\nand not "
                      << each.reply;
  }
}

TEST(Interpreter, ConvertsValuesAndErrorsAsRedisDoes) {
  Check({
      {"return {KEYS[1], ARGV[1], 1.9, true, false, nil, 2}",
       "*5 $3 key $8 argument :1 :1 $-1"},
      {"return {{ok = 'a\\nb'}, {err = 'x'}, {double = 1.5}, {map = {a = 1}}, "
       "1e30}",
       "*5 +a b -x $3 1.5 *2 $1 a :1 :-9223372036854775808"},
      {"redis.setresp(3) return {true, false}", "*2 :1 :0"},
      {"return false", "$-1"},
      {"return {redis.call('a', 1e15), redis.call('a', 0.1)}",
       "*2 $16 1000000000000000 $19 0.10000000000000001"},
      {"return redis.call('reply', "
       "'*4\\r\\n:7\\r\\n$-1\\r\\n+OK\\r\\n*0\\r\\n')",
       "*4 :7 $-1 +OK *0"},
      {"return redis.pcall('reply', '-NO way\\r\\n').err", "$6 NO way"},
      {"return {pcall(redis.call, 'reply', '-NO way\\r\\n')}",
       "*2 $-1 $6 NO way"},
      {"\nredis.call('reply', '-NO way\\r\\n')",
       "-NO way script: SHA, on @user_script:2."},
      {"error('a')", "-ERR user_script:1: a script: SHA, on @user_script:1."},
      {"error()", "-ERR nil script: SHA, on @user_script:1."},
      {"error({})", "-ERR nil script: SHA, on @user_script:1."},
      {"return (",
       "-ERR Error compiling script (new function): user_script:1: unexpected "
       "symbol near '<eof>'"},
      {"return redis.pcall('get', {})", "~must be strings or integers"},
      {"return {redis.error_reply('x'), redis.error_reply('-X y\\r\\n'), "
       "redis.status_reply('z')}",
       "*3 -ERR x -X y +z"},
      {"return redis.sha1hex('')", "~da39a3ee5e6b4b0d3255bfef95601890afd80709"},
      {"return cjson.encode(cjson.decode('{\"a\":[1,null]}'))",
       "$14 {\"a\":[1,null]}"},
      {"return cjson.decode('{')", "~Expected object key"},
      {"return {bit.band(6, 3), bit.tohex(255, -2^31), bit.tohex(255, 2)}",
       "*3 :2 $8 000000FF $2 ff"},
      {"local t = {3, 1} table.insert(t, 2) table.insert(t, 1, 9) "
       "table.remove(t, 2) "
       "table.sort(t) return {unpack(t)}",
       "*3 :1 :2 :9"},
      {"return {math.random(5, 5), math.random() < 1, xpcall(error, type)}",
       "*4 :5 :1 $-1 $3 nil"},
      {"return coroutine.wrap(function() coroutine.yield(4) end)()", ":4"},
  });
  Check(
      {
          {"return {true, false, {big_number = '12'}, {verbatim_string = "
           "{format = 'md', string = 'x'}}}",
           "*4 :1 _ (12 =5 md :x"},
          {"redis.setresp(3) return {true, false, redis.call('reply', "
           "'_\\r\\n')}",
           "*2 #t #f"},
          {"return redis.call('reply', '%1\\r\\n,-inf\\r\\n~1\\r\\n:1\\r\\n')",
           "%1 ,-inf ~1 :1"},
      },
      resp::Protocol::kResp3);
}

TEST(Interpreter, MatchesPatternsAsLuaDoes) {
  Check({
      {"return {('hello'):find('l+')}", "*2 :3 :4"},
      {"return {('a.b'):find('.', -2, true)}", "*2 :2 :2"},
      {"return {('abc'):find('', 9)}", "*2 :4 :3"},
      {"return {('k = v'):find('(%w+)%s*=%s*()')}", "*4 :1 :4 $1 k :5"},
      {"return {('ba'):match('^a') or 0, ('a$'):match('a$.?'), ('  x "
       "'):match('^%s*(.-)%s*$')}",
       "*3 :0 $2 a$ $1 x"},
      {"return {('f(a(b))c'):match('%b()'), ('a]-z'):match('[]-]+'), "
       "('aZ9'):match('[^%l0-8]+')}",
       "*3 $6 (a(b)) $2 ]- $2 Z9"},
      {"return {('x \"a\" y'):match('([\"\\'])(.-)%1')}", "*2 $1 \" $1 a"},
      {"return {('THE (big) cat'):gsub('%f[%a]%a+', '<%0>')}",
       "*2 $19 <THE> (<big>) <cat> :3"},
      {"return {('abc'):gsub('%w*', '-')}", "*2 $2 -- :2"},
      {"return {('abc'):gsub('', '%%', 2)}", "*2 $5 %a%bc :2"},
      {"return {('aaa'):gsub('^a', string.upper)}", "*2 $3 Aaa :1"},
      {"return (('ab'):gsub('(.)', {a = 1}))", "$2 1b"},
      {"local t = {} for a, b in ('a=1,b=2'):gmatch('(%w)=(%w)') do t[#t + 1] "
       "= b .. a end return t",
       "*2 $2 1a $2 2b"},
      {"return ('a'):find('[a')", "~malformed pattern (missing ']')"},
      {"return ('a'):find('a%')", "~malformed pattern (ends with '%')"},
      {"return ('a'):find('(a')", "~unfinished capture"},
      {"return ('a'):match('a)')", "~invalid pattern capture"},
      {"return ('a'):gsub('a', '%2')", "~invalid capture index"},
      {"return ('a'):find(('a?'):rep(1e5))", "~pattern too complex"},
  });
}

TEST(Interpreter, AScriptReachesNothingElseAndLeavesNothingBehind) {
  const char* const read_only = "~Attempt to modify a readonly table";
  Check({
      {"x = 1", read_only},
      {"redis.call = nil", read_only},
      {"rawset(_G, 'x', 1)", read_only},
      {"table.insert(math, 1)", read_only},
      {"setmetatable(string, nil)", read_only},
      {"return {getmetatable(''), getmetatable(_G), getmetatable(cjson)}",
       "*3 $-1 $-1 $-1"},
      {"return x", "~nonexistent global variable 'x'"},
      {"KEYS[1] = 'other'", "$-1"},
      {"return KEYS", "*1 $3 key"},
      {"for _, name in ipairs{'load', 'loadstring', 'loadfile', 'dofile', "
       "'os', 'io', 'debug',"
       "'package', 'require', 'getfenv', 'setfenv', 'newproxy', 'print'} do "
       "if pcall(function() return _G[name] end) then return name end end "
       "return string.dump or cjson.encode_max_depth or 0",
       ":0"},
      {"\x1bLuaQ", "~bytecode is not allowed"},
      {"collectgarbage('stop')", "~invalid option"},
      {"unpack({}, -2, 2^31 - 1)", "~too many results"},
      {"return (''):rep(2^31 - 1)", "$0 "},
      {"local function f() return ('a'):gsub('a', f) end f()",
       "~stack overflow"},
      {"local t = {} t[1] = t cjson.encode(t)", "~excessive nesting"},
      {"cjson.decode((' '):rep(2^20 + 1))", "~at most 1 MiB"},
  });
}

TEST(Interpreter, NoScriptEvadesItsLimits) {
  const char* const slow = "~stopped: ERR the script has run for more than 1 s";
  const char* const large = "~stopped: ERR the script needs more than 128 MiB";
  Check({
      {"while true do end", slow},
      {"while true do pcall(function() while true do end end) end", slow},
      {"local function f() while true do end end while true do xpcall(f, f) "
       "end",
       slow},
      {"local function f() while true do end end "
       "while true do coroutine.resume(coroutine.create(f)) end",
       slow},
      {"return ('a'):rep(40):find(('a*'):rep(40) .. 'b')", slow},
      {"local t = {} for i = 1, 2000 do t[i] = 1 end table.sort(t)", slow},
      {"table.insert({}, -2^31, 1)", slow},
      // Beside a large string, the clock is read more often.
      {"local s = ('a'):rep(2^21) for i = 1, 20000 do end", slow},
      {"local t = {} for i = 1, 60 do t = {t, t} end return t", slow},
      {"local t = {} for i = 1, 60 do t = {t, t} end cjson.encode(t)", slow},
      {"pcall(string.rep, 'a', 2^31 - 1) return 1", large},
      {"local t = {} t[1] = t return t",
       "~stopped: ERR the reply of the script has more than 128 levels"},
      {"pcall(redis.call, 'stop') return 1", "stopped: ERR stop"},
      {"redis.call('kill') return 1", "~stopped: ERR Script killed"},
      {"return 1", ":1"},
  });
  Lua lua;
  std::string joined = "local s = ('a'):rep(2^21) pcall(function() return s";
  for (int i = 0; i < 70; ++i) joined += "..s";
  EXPECT_EQ(lua.Run(joined + " end) return 1"),
            "stopped: " + std::string(kScriptTooLarge));
  EXPECT_EQ(lua.Run(std::string(100'000, ' ') + "return 1", 100),
            "stopped: " + std::string(kScriptTooSlow));
}

TEST(Interpreter, CompilesAScriptOnceAndLogsWhatMatters) {
  Lua lua;
  const std::string code = std::string(100'000, ' ') + "return 1";
  EXPECT_EQ(lua.Run(code), ":1");
  EXPECT_EQ(lua.Run(code, 100), ":1");  // Compiling takes more ticks.
  lua.Run(
      "redis.log(redis.LOG_DEBUG, 'x') redis.log(redis.LOG_WARNING, 'a', 1)");
  EXPECT_EQ(lua.log, "a 1");
}

}  // namespace
}  // namespace lissom::scripts::interpreter_test
