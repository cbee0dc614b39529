#include "src/distributed/server/commands/keyspace_info.h"

#include <atomic>
#include <cstdint>
#include <future>
#include <memory>
#include <string>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/src/distributed/server/fake_cluster.h"
#include "tests/support/manual_clock.h"

namespace lissom::server::keyspace_info_test {
namespace {

using testing::HasSubstr;

std::future<std::string> Ask(KeyspaceInfo& info) {
  const auto section = std::make_shared<std::promise<std::string>>();
  info.Refresh([section](const KeyspaceInfo& fresh) {
    section->set_value(fresh.Section(/*eventual_db=*/1, /*share=*/1));
  });
  return section->get_future();
}

TEST(KeyspaceInfo, AnswersWithTheLastEstimateWhileTheDiskHangs) {
  const auto clock = std::make_shared<ManualClock>();
  std::promise<void> disk;
  const std::future<void> has_read = disk.get_future();
  std::atomic<uint64_t> estimates = 0;
  KeyspaceInfo info(
      [&] {
        cluster::KeyCounts counts = {};
        counts[0].keys = ++estimates;
        if (counts[0].keys == 2) has_read.wait();
        return counts;
      },
      clock);
  EXPECT_THAT(Ask(info).get(), HasSubstr("db0:keys=1,"));
  std::future<std::string> waiting = Ask(info);
  clock->Advance(KeyspaceInfo::kMaxWait);
  EXPECT_THAT(waiting.get(), HasSubstr("db0:keys=1,"));
  EXPECT_THAT(Ask(info).get(), HasSubstr("db0:keys=1,"));
  disk.set_value();
  info.Stop();
  EXPECT_THAT(Ask(info).get(), HasSubstr("db0:keys=2,"));
}

TEST(KeyspaceInfo, InfoAnswersBehindAWriteWithAnUnknownResult) {
  ServerFacts facts;
  facts.keyspace = std::make_shared<KeyspaceInfo>(nullptr, facts.clock);
  facts.keyspace->Stop();  // So it answers in this thread.
  TestConnection client(facts);
  client.cluster().Hold();
  client.Say("incr a\r\ninfo keyspace\r\n");
  client.cluster().AnswerOne(0, absl::UnknownError("silent"));
  EXPECT_THAT(client.Hear(), HasSubstr("# Keyspace"));
}

}  // namespace
}  // namespace lissom::server::keyspace_info_test
