// A real server with large keys, and with many keys.
#include <cstddef>
#include <cstdint>
#include <cstdlib>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/time/clock.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/testing/memory_file_system.h"
#include "src/distributed/server/lissomd_server.h"
#include "tests/src/distributed/member/reserved_port.h"
#include "tests/src/distributed/server/test_client.h"
#include "tests/support/test_env.h"

namespace lissom::server::large_keys_test {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

uint64_t NumberAfter(const std::string& text, const std::string& words) {
  const size_t at = text.find(words);
  if (at == std::string::npos) return 0;
  return std::strtoull(&text[at + words.size()], nullptr, 10);
}

class LargeKeysTest : public testing::Test {
 protected:
  LargeKeysTest() {
    options_.clients = *NumericAddress::Parse(clients_.address());
    options_.http = *NumericAddress::Parse(http_.address());
    options_.member.address = "127.0.0.1:0";
    options_.member.directory = "/db";
    options_.member.eventual_db = 1;
    options_.member.db.file_system = std::make_shared<MemoryFileSystem>();
    options_.member.db.info_log = std::make_shared<NullLogger>();
    Restart();
  }

  void Restart() {
    server_ = nullptr;
    server_ =
        LissomdServer::Open(options_, std::make_shared<NullLogger>()).value();
    client_ = std::make_unique<TestClient>("127.0.0.1", options_.clients.port);
    AskUntil(*client_, "hlen absent", ":0");
  }
  std::string Metrics() {
    TestClient http("127.0.0.1", options_.http.value().port);
    http.Send("GET /metrics HTTP/1.1\r\nHost: localhost\r\n\r\n");
    http.EndSending();
    return http.ReadToTheEnd();
  }
  uint64_t Count(const std::string& what) {
    return NumberAfter(Metrics(), "\nlissom_engine_" + what + "_total ");
  }
  // Sends the command with each number in [first, end), in one pipeline.
  void Pipeline(const std::string& head, int first, int end,
                const std::string& reply) {
    std::string input;
    std::string expected;
    for (int i = first; i < end; ++i) {
      absl::StrAppend(&input, head, i, " value\r\n");
      expected += reply;
    }
    client_->Send(input);
    ASSERT_TRUE(client_->Read(expected.size()) == expected);
  }
  // Asks until the reply has `words`, because an estimate may come late.
  std::string Info(const std::string& input, const std::string& words) {
    const absl::Time end = absl::Now() + absl::Seconds(30);
    while (true) {
      client_->Send(input + "ping\r\n");
      std::string reply = client_->ReadTo("+PONG\r\n");
      if (reply.find(words) != std::string::npos || absl::Now() > end) {
        return reply;
      }
    }
  }

  const ReservedPort clients_{"127.0.0.1"};
  const ReservedPort http_{"127.0.0.1"};
  LissomdOptions options_;
  std::unique_ptr<LissomdServer> server_;
  std::unique_ptr<TestClient> client_;
};

TEST_F(LargeKeysTest, APipelineWritesItsCollectionAFewTimes) {
  for (int i = 0; i < 30'000; i += 1000) {
    Pipeline("hset h field", i, i + 1000, ":1\r\n");
  }
  EXPECT_EQ(client_->Ask("hlen h"), ":30000\r\n");
  EXPECT_LT(Count("wal_bytes"), 50'000'000U);
}

// The server has no time for any call that waits, and does not know the key.
TEST_F(LargeKeysTest, NoCallFailsBecauseItHasWaitedForTheWorker) {
  client_->Ask("setrange s 4000000 x");
  options_.timeout = absl::Milliseconds(1);
  Restart();
  std::string input;
  for (int i = 0; i < 50; ++i) input += "setrange s 0 x\r\nset small 1\r\n";
  client_->Send(input + "ping\r\n");
  EXPECT_THAT(client_->ReadTo("+PONG\r\n"), Not(HasSubstr("-")));
  EXPECT_THAT(Metrics(),
              HasSubstr("\nlissom_large_key_bytes{db=\"0\",key=\"s\"} 40000"));
}

// The server learns only from the first reply that the keys are large.
TEST_F(LargeKeysTest, ClientsThatDoNotReadGetOneLargeReplyEach) {
  constexpr size_t kBytes = 8'000'000;  // More than a socket takes.
  std::string gets;
  for (int i = 0; i < 6; ++i) {
    client_->Ask(absl::StrCat("setrange ", i, " ", kBytes - 1, " x"));
    absl::StrAppend(&gets, "get ", i, "\r\nincr after\r\n");
  }
  options_.client_buffer = 1'000'000;
  Restart();
  TestClient slow("127.0.0.1", options_.clients.port);
  slow.Send(gets);
  EXPECT_EQ(slow.ReadTo("\r\n"), "$8000000\r\n");
  EXPECT_EQ(client_->Ask("incrby after 0"), ":0\r\n");
  for (int i = 1; i <= 6; ++i) {
    if (i > 1) slow.ReadTo("\r\n");
    ASSERT_TRUE(slow.Read(kBytes + 2).ends_with("x\r\n"));
    EXPECT_EQ(slow.ReadTo("\r\n"), absl::StrCat(":", i, "\r\n"));
  }
}

TEST_F(LargeKeysTest, InfoEstimatesTheKeysAndFlushAllReadsFewOfThem) {
  Pipeline("set key", 0, 60'000, "+OK\r\n");
  for (const char* const line :
       {"select 1", "set e 1", "select 2", "setex t 999 1"}) {
    EXPECT_EQ(client_->Ask(line), "+OK\r\n");
  }
  const std::string info = Info("info keyspace\r\n", "db0");
  EXPECT_NEAR(static_cast<double>(NumberAfter(info, "db0:keys=")), 60'000,
              6'000);
  const uint64_t before = Count("keys_written");
  EXPECT_EQ(client_->Ask("flushall"), "+OK\r\n");
  EXPECT_LT(Count("keys_written") - before, 5'000U);
  Restart();
  for (const char* const number : {"0", "1", "2"}) {
    client_->Ask(absl::StrCat("select ", number));
    EXPECT_EQ(client_->Ask("dbsize"), ":0\r\n");
  }
  client_->Ask("setex t 999 1");
  EXPECT_EQ(Info("multi\r\ninfo keyspace\r\nexec\r\n", "db2"),
            "+OK\r\n+QUEUED\r\n*1\r\n$44\r\n# Keyspace\r\n"
            "db2:keys=1,expires=1,avg_ttl=0\r\n\r\n+PONG\r\n");
}

TEST(MemoryFlag, LeavesTheClientBufferAlone) {
  EXPECT_EQ(ParseCommandLine({"--dir=D", "--memory=64MiB"})
                .value()
                .options.client_buffer,
            size_t{256} << 20);
}

}  // namespace
}  // namespace lissom::server::large_keys_test
