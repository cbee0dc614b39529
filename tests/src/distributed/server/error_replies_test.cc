// What errors advise, and what the server keeps of errors and refused commands.
#include <string>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/calls/eventual_rules.h"
#include "src/distributed/server/context/command_stats.h"
#include "src/distributed/server/context/key_calls.h"
#include "tests/src/distributed/server/fake_cluster.h"

namespace lissom::server::error_replies_test {
namespace {

using ::testing::HasSubstr;

void FailInScript(TestConnection& client, const std::string& error) {
  EXPECT_EQ(client.Ask({"EVAL", "return {err = ARGV[1]}", "0", error}),
            absl::StrCat("-", error, "\r\n"));
}

TEST(ErrorKinds, OnlyAShortCodeIsAKind) {
  TestConnection client;
  for (const char* const error :
       {R"({"code":1,"why":"busy"})", R"({"why":"too busy"})", "locked:7",
        "a=1,b c", "BUSY", " BUSY now", "LOCKED by 7"}) {
    FailInScript(client, error);
  }
  FailInScript(client, std::string(1000, 'E') + " is long");
  EXPECT_THAT(client.AskLine("INFO errorstats"),
              testing::EndsWith("# Errorstats\r\nerrorstat_ERR:count=7\r\n"
                                "errorstat_LOCKED:count=1\r\n\r\n"));
}

TEST(ErrorKinds, ScriptsAddFewKindsAndHideNoneOfTheServer) {
  TestConnection client;
  for (int i = 0; i < 200; ++i)
    FailInScript(client, absl::StrCat("E", i, " a"));
  FailInScript(client, "E0 again");
  client.AskLine("HELLO 4");
  const auto errors = client.server()->commands().facts().stats->Read().errors;
  EXPECT_EQ(errors.size(), CommandStats::kMaxErrorKinds + 1);
  EXPECT_EQ(errors.at("ERR"), 75u);
  EXPECT_EQ(errors.at("E0"), 2u);
  EXPECT_EQ(errors.at("NOPROTO"), 1u);
}

TEST(SlowLogSecrets, NoPasswordIsKept) {
  TestConnection client;
  client.AskLine("CONFIG SET slowlog-log-slower-than 0");
  for (const char* const line :
       {"CONFIG SET requirepass hush", "config set masterauth do hush",
        "CONFIG SET slowlog-log-slower-than 0 tls-key-file-pass hush",
        "MULTI\r\nCONFIG SET requirepass hush\r\nAUTH hush\r\nEXEC",
        "AUTH hush", "AUTH otter hush", "HELLO 2 AUTH otter hush",
        "ACL SETUSER otter >hush", "MIGRATE db 1 k 0 1 AUTH hush",
        "COMMAND GETKEYS MIGRATE db 1 k 0 1 AUTH hush",
        "COMMAND GETKEYS AUTH hush", "SENTINEL SET db auth-pass hush",
        "CONFIG requirepass hush", "hush hush"}) {
    client.AskLine(line);
  }
  const std::string log = client.AskLine("SLOWLOG GET -1");
  EXPECT_THAT(log + client.AskLine("INFO") + client.AskLine("CLIENT LIST"),
              testing::Not(HasSubstr("hush")));
  EXPECT_THAT(log, HasSubstr("\nrequirepass\r\n$10\r\n(redacted)\r"));
  EXPECT_THAT(log, HasSubstr("\nslowlog-log-slower-than\r\n$1\r\n0\r"));
}

TEST(ErrorAdvice, NamesTheFlagThatCures) {
  TestConnection client;
  EXPECT_THAT(client.AskLine("MULTI\r\nMSET a 1 b 2\r\nEXEC"),
              HasSubstr("--split-transactions"));
  EXPECT_THAT(client.AskLine("INFO cluster"), HasSubstr("--redirect"));
  EXPECT_THAT(client.AskLine("LISSOM GET a"), HasSubstr("--eventual-db"));
  client.AskLine("SELECT 1");
  for (const char* const line : {"INCR a", "SET a 1 NX", "HSET a f 1",
                                 "WATCH a", "MULTI\r\nSET a 1\r\nDISCARD"}) {
    EXPECT_THAT(client.AskLine(line), HasSubstr("--eventual-db")) << line;
  }
  // The cluster itself refuses the fetch of a script.
  cluster::Call fetch;
  fetch.kind = cluster::Call::Kind::kFetch;
  fetch.database = cluster::Database::kEventual;
  EXPECT_THAT(CallErrorText(cluster::CheckEventual(fetch, 3)),
              HasSubstr("--eventual-db"));
}

}  // namespace
}  // namespace lissom::server::error_replies_test
