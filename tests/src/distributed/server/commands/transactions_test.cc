// MULTI, WATCH and EVAL: transaction_*.cc, script_call.cc and
// script_commands.cc.
#include <cstddef>
#include <initializer_list>
#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "gtest/gtest.h"
#include "src/distributed/server/context/users.h"
#include "src/distributed/server/scripts/script.h"
#include "tests/src/distributed/server/fake_cluster.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"

namespace lissom::server::transactions_test {
namespace {

ServerFacts Facts(bool split = false) {
  ServerFacts facts;
  facts.clock = std::make_shared<ManualClock>(absl::FromUnixSeconds(1000));
  facts.split_transactions = split;
  return facts;
}

// Commands are separated by "; ", and those after a "!" are another client's.
// The reply is that of the last one, with blanks for line ends. It may end with
// "..." in place of the rest.
struct Talk {
  std::string commands;
  std::string reply;
};

void Check(TestConnection& client, std::initializer_list<Talk> talks) {
  TestConnection other(client.server());
  for (const Talk& talk : talks) {
    std::string reply;
    const std::vector<std::string> lines = absl::StrSplit(talk.commands, "; ");
    for (const std::string& line : lines) {
      reply =
          line[0] == '!' ? other.AskLine(line.substr(1)) : client.AskLine(line);
    }
    reply = absl::StrReplaceAll(reply, {{"\r\n", " "}});
    if (!reply.empty()) reply.pop_back();
    if (talk.reply.ends_with("..."))
      reply = reply.substr(0, talk.reply.size() - 3) + "...";
    EXPECT_EQ(reply, talk.reply) << talk.commands;
  }
}

const char* const kAborted =
    "-EXECABORT Transaction discarded because of previous errors.";

TEST(Transactions, OneKeyIsOneRequest) {
  TestConnection client(Facts());
  Check(client,
        {{"MULTI; SET k a; PING; INCR k; SELECT 0; MGET k k; UNWATCH; EXEC",
          "*6 +OK +PONG -ERR value is not an integer or out of range +OK *2 $1 "
          "a $1 a +OK"}});
  EXPECT_EQ(client.cluster().calls(), 1U);
  Check(client, {
                    {"EXEC", "-ERR EXEC without MULTI"},
                    {"DISCARD", "-ERR DISCARD without MULTI"},
                    {"MULTI; MULTI", "-ERR MULTI calls can not be nested"},
                    {"WATCH k", "-ERR WATCH inside MULTI is not allowed"},
                    {"EXEC", "*0"},
                    {"MULTI; SET k b", "+QUEUED"},
                    {"DISCARD; MULTI; SET k c; RESET; GET k", "$1 a"},
                });
}

TEST(Transactions, ARefusedCommandLetsNothingBeWritten) {
  TestConnection client(Facts());
  Check(client, {
                    {"MULTI; SET k 1; NOSUCH; SET k 2; EXEC", kAborted},
                    {"MULTI; SET k 1; GET; EXEC", kAborted},
                    {"MULTI; SET k 1; RENAME k j; EXEC", kAborted},
                    {"MULTI; SET k 1; SELECT 2; EXEC", kAborted},
                    {"MULTI; SET k 1; FLUSHDB; EXEC", kAborted},
                    {"MULTI; SET k 1; EXEC now",
                     "-EXECABORT Transaction discarded because of: wrong "
                     "number of arguments for 'exec' command"},
                    {"MULTI; SET k 1; GET j; EXEC",
                     "-EXECABORT Transaction discarded because it names..."},
                    {"MULTI; GET k; GET j; EXEC",
                     "-EXECABORT Transaction discarded because it names..."},
                    {"MULTI; MGET k j; EXEC",
                     "-EXECABORT Transaction discarded because it names..."},
                    {"SELECT 1; MULTI; SET k 1; EXEC", kAborted},
                    {"EXISTS k", ":0"},
                    {"SELECT 0; MULTI", "+OK"},
                });
  const std::string large(size_t{11} << 20, 'v');
  std::string reply;
  for (int i = 0; i < 3; ++i) reply = client.Ask({"SET", "k", large});
  EXPECT_EQ(reply,
            "-ERR the commands of a transaction may take at most 32 MiB\r\n");
  Check(client, {{"EXEC", kAborted}});
}

TEST(Transactions, ExecAnswersNullAfterAChangeOfTheWatchedKey) {
  TestConnection client(Facts());
  const char* const several =
      "-EXECABORT Transaction discarded because with WATCH...";
  Check(
      client,
      {
          {"WATCH k; MULTI; INCR k; EXEC", "*1 :1"},
          {"WATCH k; !SET k 1; WATCH k; MULTI; INCR k; EXEC", "*-1"},
          {"WATCH k; !SET k 1; MULTI; GET k; EXEC", "*-1"},
          {"WATCH k; !SET k 1; MULTI; EXEC", "*-1"},
          {"WATCH k; !SET k 1; MULTI; EVAL \"redis.call('del', 'k')\" 0; EXEC",
           "*-1"},
          {"WATCH k; !SET k 1; MULTI; EVAL return 1 k; EXEC", "*-1"},
          {"WATCH k; MULTI; EXEC", "*0"},
          {"WATCH k; !SET k 1; UNWATCH; MULTI; GET k; EXEC", "*1 $1 1"},
          {"WATCH k; !SET k 1; MULTI; DISCARD; MULTI; GET k; EXEC", "*1 $1 1"},
          {"WATCH k; MULTI; SET j 1; EXEC", several},
          {"WATCH k j; MULTI; DEL k; EXEC", several},
          {"WATCH k; SELECT 2; MULTI; SET k 1; EXEC", several},
          {"SELECT 0; MGET k j", "*2 $1 1 $-1"},
      });
  client.cluster().Hold();
  client.Say("WATCH k\r\nMULTI\r\nDEL k\r\nEXEC\r\n");
  client.cluster().AnswerOne(0, absl::UnavailableError("down"));
  EXPECT_EQ(client.Hear(),
            "-TRYAGAIN nothing was written: down\r\n+OK\r\n+QUEUED\r\n*-1\r\n");
}

TEST(Transactions, SeveralKeysAreSplit) {
  TestConnection reader(Facts(/*split=*/true));
  Check(
      reader,
      {{"SADD s 1 2; SADD t 2; MULTI; SCARD s; SINTER s t; EXISTS s u s; EXEC",
        "*3 :2 *1 $1 2 :2"}});
  TestConnection client(Facts(/*split=*/true));
  std::string many = "MULTI; EVAL \"return 7\" 0; DEL";
  for (int i = 0; i < 100; ++i) many += " " + std::to_string(i);
  Check(client, {
                    {"MULTI; MSET a 1 b 2; INCR a; MGET b c a; DEL a c b; EXEC",
                     "*4 +OK :2 *3 $1 2 $-1 $1 2 :2"},
                    {"MULTI; SADD s 1; SUNION s t; SADD t 2; SUNION s t; EXEC",
                     "*4 :1 *1 $1 1 :1 *2 $1 1 $1 2"},
                    {"MSET 0 x 99 x; " + many + "; EXEC", "*2 :7 :2"},
                });
  client.cluster().Hold();
  client.Say("MULTI\r\nINCR a\r\nINCR b\r\nMSET a 5 b 5\r\nEXEC\r\n");
  client.Hear();
  client.cluster().AnswerOne(1, absl::UnavailableError("down"));
  client.cluster().AnswerOne(0);
  EXPECT_EQ(client.Hear(),
            "*3\r\n:1\r\n-TRYAGAIN nothing was written: down\r\n"
            "-UNKNOWN it may have been written: of 2 keys, the command was "
            "done for 1, may have "
            "been done for 0, and was not done for 1: down\r\n");
}

std::string Eval(const std::string& code, const std::string& rest = "1 k") {
  return "EVAL \"" + code + "\" " + rest;
}

TEST(Scripts, AScriptChangesOneKeyOrNothing) {
  TestConnection client(Facts());
  const std::string incr = "return redis.call('incr', KEYS[1])";
  const std::string sha = scripts::Sha1Hex(incr);
  const char* const second = "-ERR a script may touch only one key...";
  Check(client,
        {
            {"EVALSHA " + sha + " 1 k",
             "-NOSCRIPT No matching script. Please use EVAL."},
            {"MULTI; " + Eval(incr) + "; EVALSHA " + sha +
                 " 1 k; PEXPIRE k 50; EXEC",
             "*3 :1 :2 :1"},
            {Eval(incr) + "; PTTL k", ":50"},
            {Eval("redis.call('set', 'k', 'x') redis.call('incr', 'k')"),
             "-ERR value is not an integer..."},
            {"GET k", "$1 x"},
            {Eval("redis.call('del', 'k') redis.pcall('get', 'j')", "2 k j"),
             second},
            {"MULTI; DEL k; " + Eval("redis.call('get', 'j')") + "; EXEC",
             second},
            {Eval("redis.call('del', 'k') string.rep('a', 2^30)"),
             "-ERR the script needs more..."},
            {"EVAL_RO \"redis.call('del', 'k')\" 1 k",
             "-ERR Write commands are not allowed..."},
            {Eval("#!lua flags=no-writes\\nredis.call('del', 'k')"),
             "-ERR Write commands are not allowed..."},
            {"GET k", "$1 x"},
            {Eval("return redis.call('rpush', KEYS[2], ARGV[1])", "2 k j a") +
                 "; LRANGE j 0 -1",
             "*1 $1 a"},
            {Eval("return redis.call('del', 'j')", "0"), ":1"},
            {Eval("return redis.pcall('multi')"),
             "-ERR This Redis command is not allowed from script"},
            {Eval("return redis.pcall('nosuch')"),
             "-ERR Unknown Redis command called from script"},
            {Eval("return redis.pcall('get')"),
             "-ERR Wrong number of args calling Redis command from script"},
            {Eval("return", "-1"), "-ERR Number of keys can't be negative"},
            {Eval("return", "2 k"),
             "-ERR Number of keys can't be greater than number of args"},
            {Eval("(") + "; SCRIPT EXISTS " + sha + " " + scripts::Sha1Hex("("),
             "*2 :1 :0"},
            {"SCRIPT FLUSH; SCRIPT EXISTS " + sha, "*1 :0"},
            {"SCRIPT LOAD \"" + incr + "\"", "$40 " + sha},
            {"EVALSHA " + sha + " 1 n", ":1"},
            {"SCRIPT LOAD (", "-ERR Error compiling script..."},
            {"SCRIPT KILL", "-NOTBUSY No scripts in execution right now."},
            {Eval("return redis.call('time')"), "*2 $4 1000 $1 0"},
        });
}

TEST(Scripts, AScriptHasTheRightsOfItsUser) {
  TestConnection client(Facts());
  const int rights = 1 << static_cast<int>(Right::kRead) |
                     1 << static_cast<int>(Right::kScript);
  client.session().user =
      std::make_shared<User>("reader", rights, User::Hash());
  Check(client, {{Eval("return redis.call('exists', 'k')"), ":0"},
                 {Eval("return redis.call('incr', 'k')"), "-NOPERM..."}});
}

TEST(Scripts, AScriptRunsAgainAfterAConflict) {
  TestConnection client(Facts());
  FakeCluster& cluster = client.cluster();
  cluster.Hold();
  client.Say(Eval("return redis.call('incr', 'k')") + "\r\n");
  cluster.AnswerOne(0);  // The fetch.
  ASSERT_OK(cluster.Apply(
      {.kind = cluster::Call::Kind::kSet, .key = "k", .value = "10"}));
  cluster.Hold(false);
  EXPECT_EQ(client.Hear(), ":11\r\n");
}

}  // namespace
}  // namespace lissom::server::transactions_test
