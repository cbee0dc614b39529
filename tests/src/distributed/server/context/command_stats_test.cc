// What a conversation counts, as INFO and the metrics show it.
#include "src/distributed/server/context/command_stats.h"

#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_join.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/server/clients/conversation.h"
#include "src/distributed/server/server_metrics.h"
#include "tests/src/distributed/server/fake_cluster.h"
#include "tests/support/manual_clock.h"

namespace lissom::server::command_stats_test {
namespace {

using ::testing::HasSubstr;

class CommandStatsTest : public testing::Test {
 protected:
  ServerFacts Facts() const {
    ServerFacts facts;
    facts.clock = clock_;
    facts.slow_log = slow_;
    facts.max_memory = uint64_t{3} << 29;
    facts.resident_bytes = [] { return uint64_t{512}; };
    facts.engine = [] {
      Metrics engine;
      engine.memtable_bytes = 1024;
      engine.block_cache_usage = 2048;
      engine.table_bytes = 7;
      engine.wal_file_bytes = 2;
      engine.writes_refused = true;
      return engine;
    };
    return facts;
  }
  std::string Ask(const std::string& line) { return client_.AskLine(line); }
  void Call(const std::string& line, absl::Duration time,
            absl::StatusOr<cluster::Reply> reply) {
    client_.cluster().Hold();
    Ask(line);
    clock_->Advance(time);
    client_.cluster().AnswerOne(0, std::move(reply));
    client_.Hear();
  }

  const std::shared_ptr<ManualClock> clock_ = std::make_shared<ManualClock>();
  const std::shared_ptr<SlowLog> slow_ = std::make_shared<SlowLog>();
  TestConnection client_{Facts()};
  Commands& commands_ = client_.server()->commands();
};

TEST_F(CommandStatsTest, CountsCallsErrorsAndTimes) {
  Call("GET a", absl::Milliseconds(1), cluster::Reply{.value = "$-1\r\n"});
  Call("GET a", absl::Seconds(3), absl::UnavailableError("no majority"));
  Ask("GET");
  Ask("SWIM");
  Ask("CLIENT ID");
  const std::string info = Ask("INFO stats commandstats errorstats");
  EXPECT_THAT(info, HasSubstr("\ntotal_commands_processed:3\r\n"
                              "total_error_replies:3\r\n"));
  EXPECT_THAT(info, HasSubstr("\ncmdstat_get:calls=2,usec=3001000,usec_per_call"
                              "=1500500.00,rejected_calls=1,failed_calls=1\r"));
  EXPECT_THAT(info, HasSubstr("\ncmdstat_client|id:calls=1,"));
  EXPECT_THAT(info, HasSubstr("# Errorstats\r\nerrorstat_ERR:count=2\r\n"
                              "errorstat_TRYAGAIN:count=1\r\n\r\n"));

  const uint64_t other = commands_.sessions().Open("c:1", "b:1", {}).id;
  EXPECT_EQ(commands_.facts().stats->Read().clients, 2u);
  commands_.sessions().Close(other);
  PrometheusText text;
  WriteServerMetrics(commands_.facts().stats->Read(), text);
  for (const std::string line :
       {"lissom_clients 1", "lissom_commands_total{command=\"get\"} 2",
        "lissom_errors_total{kind=\"UNKNOWN\"} 0",
        "lissom_command_seconds_bucket{le=\"0.0005\"} 0",
        "lissom_command_seconds_bucket{le=\"0.001\"} 1",
        "lissom_command_seconds_bucket{le=\"2.5\"} 1",
        "lissom_command_seconds_bucket{le=\"+Inf\"} 2",
        "lissom_command_seconds_sum 3.001000"}) {
    EXPECT_THAT(text.text(), HasSubstr("\n" + line + "\n"));
  }
}

TEST_F(CommandStatsTest, ReportsSlowCommandsWithShortenedArguments) {
  const cluster::Reply ok = {.value = "+OK\r\n"};
  Call("SET a 1", absl::Milliseconds(9), ok);
  Call("SET a " + std::string(130, 'v'), absl::Milliseconds(10), ok);
  slow_->set_threshold(absl::ZeroDuration());
  client_.cluster().set_mode({.alone = true});
  Ask("GET a\r\nAUTH secret");
  std::string many;
  for (int i = 0; i < 30; ++i) many += " x";
  Ask("HMGET" + many + " y y y");
  std::vector<std::string> lines;
  for (const SlowLog::Entry& entry : slow_->entries()) {
    lines.insert(lines.begin(),
                 absl::StrCat(absl::FormatDuration(entry.time), " ",
                              absl::StrJoin(entry.arguments, " ")));
  }
  EXPECT_THAT(
      lines,
      testing::ElementsAre(
          "10ms SET a " + std::string(128, 'v') + "... (2 more bytes)",
          "0 GET a", "0 AUTH", "0 HMGET" + many + " ... (3 more arguments)"));
  EXPECT_EQ(Ask("CONFIG SET slowlog-log-slower-than -1"), "+OK\r\n");
  EXPECT_EQ(Ask("SLOWLOG LEN"), ":4\r\n");
  EXPECT_THAT(Ask("SLOWLOG GET 1"), testing::StartsWith("*1\r\n*6\r\n:3\r\n"));
  EXPECT_EQ(Ask("SLOWLOG RESET\r\nSLOWLOG GET -1"), "+OK\r\n*0\r\n");
}

TEST_F(CommandStatsTest, InfoShowsMemoryAndDisk) {
  EXPECT_THAT(Ask("INFO memory"),
              HasSubstr("\nused_memory:3072\r\nused_memory_human:3.00K\r\n"
                        "used_memory_rss:512\r\nused_memory_rss_human:512B\r\n"
                        "maxmemory:1610612736\r\nmaxmemory_human:1.50G\r\n"));
  EXPECT_THAT(Ask("CONFIG GET maxmemory"), HasSubstr("\n1610612736\r"));
  const std::string disk = Ask("INFO persistence");
  EXPECT_THAT(disk, HasSubstr("\naof_last_write_status:err\r"));
  EXPECT_THAT(disk, HasSubstr("\nlissom_used_disk:9\r"));
}

}  // namespace
}  // namespace lissom::server::command_stats_test
