#include "src/distributed/server/commands/access.h"

#include <map>
#include <set>
#include <string>
#include <string_view>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/server/clients/conversation.h"
#include "src/distributed/server/commands/commands.h"
#include "tests/src/distributed/server/fake_cluster.h"
#include "tests/support/expect_ok.h"
#include "tests/support/temporary_directory.h"

namespace lissom::server::access_test {
namespace {

using ::testing::HasSubstr;
using ::testing::StartsWith;

class AccessTest : public testing::Test {
 protected:
  // Each user has its name as the password. Most have one right.
  ServerFacts Facts() const {
    std::string lines = *MakeUserLine("default:read", "default");
    for (const char* const right : {"read", "write", "script", "admin"}) {
      lines += *MakeUserLine(std::string(right) + ":" + right, right);
    }
    lines += *MakeUserLine("logger:write,script,admin", "logger");
    lines += *MakeUserLine("owner:read,write,admin", "owner");
    ServerFacts facts;
    facts.users = Users::Load(files_.Write("users", lines)).value();
    return facts;
  }

  std::string Ask(const std::string& line) { return client_.AskLine(line); }

  std::set<std::string_view> Allowed() const {
    std::set<std::string_view> allowed;
    for (const CommandInfo& command : AllCommands()) {
      if (CheckAccess(command, {}, commands_.facts(), session_).empty()) {
        allowed.insert(command.name);
      }
    }
    return allowed;
  }

  const TemporaryDirectory files_{"access_test"};
  TestConnection client_{Facts()};
  Commands& commands_ = client_.server()->commands();
  Session& session_ = client_.session();
  Conversation& conversation_ = client_.conversation();
};

TEST_F(AccessTest, AStrangerCanOnlyAuthenticateOrLeave) {
  EXPECT_THAT(Allowed(),
              testing::ElementsAre("auth", "hello", "quit", "reset"));
  EXPECT_THAT(Ask("PING"), StartsWith("-NOAUTH"));
  EXPECT_THAT(Ask("HELLO 2"), StartsWith("-NOAUTH"));
  EXPECT_THAT(Ask("HELLO 2 AUTH read read SETNAME me"), StartsWith("*14"));
  EXPECT_THAT(Ask("CLIENT INFO"), HasSubstr(" user=read "));
  EXPECT_EQ(Ask("RESET"), "+RESET\r\n");
  EXPECT_THAT(Ask("PING"), StartsWith("-NOAUTH"));
  EXPECT_EQ(Ask("AUTH default"), "+OK\r\n");
  EXPECT_EQ(Ask("PING"), "+PONG\r\n");
}

TEST_F(AccessTest, ReadsOfAPipelineHaveTheRightsAndTheRoomOfTheirUser) {
  client_.cluster().set_mode({.is_only_server = true, .alone = true});
  const std::string get = "*2\r\n$3\r\nGET\r\n$1\r\nk\r\n";
  client_.Say(get + get + get);
  EXPECT_THAT(client_.Hear(), testing::Not(HasSubstr("$-1")));
  std::string input = "AUTH read read\r\n";
  for (size_t i = 0; i < ReplyBuffer::kOwnBytes / 4; ++i) input += get;
  EXPECT_EQ(client_.Say(input), 0U);
  EXPECT_EQ(client_.Hear().size(), 5 * (1 + ReplyBuffer::kOwnBytes / 4));
}

// A new command that touches keys or changes the cluster cannot be forgotten.
TEST_F(AccessTest, EachCommandNeedsItsRight) {
  std::map<std::string_view, std::string> rights;
  for (const std::string right : {"read", "write", "script", "admin"}) {
    ASSERT_EQ(Ask(absl::StrCat("AUTH ", right, " ", right)), "+OK\r\n");
    for (const std::string_view name : Allowed()) rights[name] += right[0];
  }
  const std::set<std::string_view> harmless = {"lissom|help", "lissom|level",
                                               "lissom|owners", "lissom|status",
                                               "lissom|wait"};
  for (const CommandInfo& command : AllCommands()) {
    if (command.has_subcommands) continue;
    const bool is_guarded = command.first_key != 0 ||
                            command.on_keys != nullptr ||
                            command.name.starts_with("lissom|");
    const bool has_right =
        command.HasFlag("admin") || command.HasFlag("write") ||
        command.HasFlag("readonly") || command.right == Right::kScript;
    // A command that needs two rights is allowed to none of these users.
    if (command.right != Right::kWrite && command.name != "slowlog|get") {
      EXPECT_NE(rights[command.name], "") << command.name;
    }
    EXPECT_EQ(rights[command.name].size() <= 1,
              (is_guarded && !harmless.contains(command.name)) || has_right)
        << command.name;
  }
  for (const char* const name : {"client|list", "config|get", "debug|link"}) {
    EXPECT_EQ(rights[name], "a") << name;
  }
  EXPECT_EQ(rights["get"], "r");
  EXPECT_EQ(rights["lissom|get"], "r");
  EXPECT_EQ(rights["del"], "w");
  EXPECT_EQ(rights["lissom|replace"], "a");
}

// A new write that returns data cannot be forgotten.
TEST_F(AccessTest, TheseWritesNeedNoRightToRead) {
  ASSERT_EQ(Ask("AUTH write write"), "+OK\r\n");
  std::string names;
  for (const std::string_view name : Allowed()) {
    if (FindCommand(name)->right == Right::kWrite) names.append(name) += ' ';
  }
  EXPECT_EQ(
      names,
      "append bitop del expire expireat flushall flushdb hdel hmset hset "
      "hsetnx "
      "linsert lissom|del lissom|set lpush lpushx lrem lset ltrim mset msetnx "
      "persist pexpire pexpireat psetex rename renamenx rpush rpushx sadd "
      "sdiffstore set setex setnx setrange sinterstore srem sunionstore unlink "
      "zadd zdiffstore zinterstore zrangestore zrem zremrangebylex "
      "zremrangebyrank zremrangebyscore zunionstore ");
}

TEST_F(AccessTest, AReplyWithStoredDataNeedsTheRightToRead) {
  const std::string denied = "command: it needs the right read";
  for (const std::string line :
       {"GETEX k", "SET k 1 GET", "SET k 1 EX 9 get", "INCRBY k 0", "LPOP l",
        "SORT l", "BITFIELD k GET u8 0", "HINCRBY h f 0", "ZADD z INCR 0 m",
        "ZADD z XX ch incr 0 m"}) {
    ASSERT_EQ(Ask("AUTH logger logger"), "+OK\r\n");
    EXPECT_THAT(Ask(line), HasSubstr(denied)) << line;
    EXPECT_THAT(Ask("MULTI\r\n" + line + "\r\nEXEC"), HasSubstr(denied))
        << line;
    EXPECT_THAT(Ask("EVAL \"return redis.call(unpack(ARGV))\" 0 " + line),
                HasSubstr(denied))
        << line;
    ASSERT_EQ(Ask("AUTH owner owner"), "+OK\r\n");
    EXPECT_THAT(Ask(line), testing::Not(StartsWith("-"))) << line;
  }
  EXPECT_THAT(Ask("SLOWLOG GET"), StartsWith("*"));
  ASSERT_EQ(Ask("AUTH logger logger"), "+OK\r\n");
  EXPECT_THAT(Ask("SLOWLOG GET"), HasSubstr(denied));
  // These words are no options here.
  EXPECT_EQ(Ask("SET get get\r\nZADD incr 1 incr"), "+OK\r\n:1\r\n");
}

TEST_F(AccessTest, CommandsOnOneKeyAreCheckedToo) {
  EXPECT_THAT(Ask("GET a"), StartsWith("-NOAUTH"));
  EXPECT_THAT(Ask("AUTH read read\r\nGET a\r\nSET a 1"),
              StartsWith("+OK\r\n$-1\r\n-NOPERM"));
}

TEST_F(AccessTest, AUserWhoWasRemovedIsAStrangerAgain) {
  ASSERT_EQ(Ask("AUTH admin admin"), "+OK\r\n");
  files_.Write("users", *MakeUserLine("other:read", "other"));
  ASSERT_OK(commands_.facts().users->Reload());
  EXPECT_THAT(Ask("PING"), StartsWith("-NOAUTH"));
}

TEST_F(AccessTest, GuessingEndsTheConnection) {
  for (int i = 0; i < 5; ++i) {
    EXPECT_FALSE(conversation_.ended());
    EXPECT_THAT(Ask("AUTH admin guess"), StartsWith("-WRONGPASS"));
  }
  EXPECT_TRUE(conversation_.ended());
}

TEST_F(AccessTest, OnlyAUserMaySendLargeCommands) {
  const std::string echo =
      "*2\r\n$4\r\nECHO\r\n$20000\r\n" + std::string(20'000, 'x');
  EXPECT_THAT(Ask("AUTH read read\r\n" + echo), StartsWith("+OK\r\n$20000"));
  EXPECT_THAT(Ask("RESET\r\n" + echo), HasSubstr("has not authenticated"));
  EXPECT_TRUE(conversation_.ended());
}

TEST_F(AccessTest, KeepsFewRepliesForAClientWithoutAPassword) {
  std::string pings;
  for (int i = 0; i < 12'000; ++i) pings += "PING\r\n";
  EXPECT_GT(client_.Say(pings), 0U);
  EXPECT_TRUE(conversation_.replies().is_full());
  EXPECT_THAT(Ask("AUTH read read"), testing::EndsWith("+OK\r\n"));
  EXPECT_EQ(client_.Say(pings), 0U);
}

}  // namespace
}  // namespace lissom::server::access_test
