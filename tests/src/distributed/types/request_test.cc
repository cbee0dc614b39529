#include "src/distributed/types/request.h"

#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/types/glob.h"

namespace lissom::commands::request_test {
namespace {

using ::testing::StartsWith;
using Commands = std::vector<std::vector<std::string_view>>;

std::string RequestOf(const Commands& commands, bool is_transaction = false) {
  std::string request = NewRequest(resp::Protocol::kResp2, is_transaction);
  for (const auto& command : commands) AppendCommand(command, &request);
  return request;
}

std::string Reply(std::string_view request, Key& key) {
  std::string reply;
  RunRequest(request, key, &reply);
  return reply;
}

TEST(Request, RunsItsCommandsInOrder) {
  Key key({}, {.now_ms = 1000});
  const Commands commands = {
      {"set", "k", "1", "PX", "5"}, {"INCR", "k"}, {"pexpiretime", "k"}};
  EXPECT_EQ(Reply(RequestOf(commands), key), "+OK\r\n:2\r\n:1005\r\n");
  EXPECT_EQ(Reply(RequestOf(commands, true), key),
            "*3\r\n+OK\r\n:2\r\n:1005\r\n");
}

TEST(Request, IsBlindOnlyIfItOverwritesBeforeItLooks) {
  const std::pair<Commands, bool> cases[] = {
      {{{"set", "k", "1"}, {"incr", "k"}}, true},
      {{{"setex", "k", "9", "v"}}, true},
      {{{"set", "k", "1", "EX", "0"}, {"incr", "k"}}, false},
      {{{"set", "k", "1", "KEEPTTL"}}, false},
      {{{"set", "k", "1", "NX"}}, false},
      {{{"strlen", "k"}, {"set", "k", "1"}}, false},
      {{{"del", "k"}}, false},
  };
  for (const auto& [commands, is_blind] : cases) {
    Key key = Key::Unknown({});
    Reply(RequestOf(commands), key);
    EXPECT_EQ(key.needs_value(), !is_blind) << testing::PrintToString(commands);
  }
}

TEST(Request, ACostlyPipelineStopsEarlyAndCanGoOn) {
  const std::string large(size_t{1} << 20, 'x');
  Key key({.value = large}, {});
  Commands commands = {{"get", "k"}, {"del", "k"}, {"get", "k"}};
  const std::string reply = Reply(RequestOf(commands), key);
  EXPECT_EQ(resp::FirstReplySize(reply), reply.size());
  EXPECT_FALSE(key.changed());
  commands.erase(commands.begin());
  EXPECT_EQ(Reply(RequestOf(commands), key), ":1\r\n$-1\r\n");
}

TEST(Request, ACostlyTransactionChangesNothing) {
  const std::string large(size_t{1} << 20, 'x');
  Key key({.value = large}, {});
  EXPECT_THAT(Reply(RequestOf(Commands(1100, {"append", "k", "y"}), true), key),
              StartsWith("-EXECABORT"));
  EXPECT_FALSE(key.changed());
}

TEST(Request, SortingCountsAsMoreWork) {
  const std::string large(size_t{1} << 20, 'x');
  Key key({.value = large}, {});
  EXPECT_THAT(Reply(RequestOf(Commands(20, {"sort", "k"}), true), key),
              StartsWith("-EXECABORT"));
}

TEST(Request, AnyBytesGetAReply) {
  const std::string whole = RequestOf({{"set", "k", "v"}}, true);
  for (size_t size = 0; size < whole.size(); ++size) {
    Key key({}, {});
    EXPECT_THAT(Reply(whole.substr(0, size), key),
                StartsWith(size == 1 ? "*0" : "-ERR"));
    EXPECT_FALSE(key.changed());
  }
}

TEST(Request, HugeOffsetsAreRefusedAtOnce) {
  const Commands commands = {{"setrange", "k", "9223372036854775807", "x"},
                             {"setrange", "k", "16777216", "x"},
                             {"setbit", "k", "4294967295", "1"},
                             {"bitfield", "k", "set", "u8", "#500000000", "1"}};
  for (const auto& command : commands) {
    Key key({}, {});
    EXPECT_THAT(Reply(RequestOf({command}), key),
                StartsWith("-ERR the value would have"));
    EXPECT_FALSE(key.changed());
  }
}

TEST(Glob, MatchesAsRedisDoes) {
  const struct {
    std::string_view pattern;
    std::string_view text;
    bool matches;
  } cases[] = {{"*", "", true},           {"a*", "a", true},
               {"a*b*c", "abbxbc", true}, {"a*b*c", "abbxb", false},
               {"h?llo", "hllo", false},  {"[a-c]x", "bx", true},
               {"[c-a]x", "bx", true},    {"[^a-c]", "b", false},
               {"\\*", "*", true},        {"\\*", "a", false},
               {"[\\]]", "]", true},      {"[ab", "b", true},
               {"a\\", "a\\", true},      {"*a", "ab", false}};
  for (const auto& each : cases) {
    EXPECT_EQ(Glob(each.pattern).Matches(each.text), each.matches)
        << each.pattern;
  }
}

TEST(Glob, HasALimitOnItsWork) {
  std::string stars;
  for (int i = 0; i < 100; ++i) stars += "a*";
  const std::string text(60'000, 'a');
  EXPECT_EQ(Glob(stars + "b").Matches(text), false);
  EXPECT_EQ(Glob("*" + text.substr(30'000) + "b").Matches(text), std::nullopt);
}

}  // namespace
}  // namespace lissom::commands::request_test
