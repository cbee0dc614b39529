#include "src/demo/cluster/checked_writers.h"

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/demo/cluster/known_key.h"
#include "src/demo/cluster/local_cluster.h"
#include "src/demo/cluster/redis_client.h"
#include "src/demo/cluster/wait_until.h"
#include "src/tools/terminal.h"
#include "tests/src/demo/cluster/temporary_cluster.h"
#include "tests/support/expect_ok.h"

namespace lissom::tools::checked_writers_test {
namespace {

TEST(CheckedWriters, FindWhatIsMissing) {
  const TemporaryDirectory directory("checked_writers_test");
  LocalCluster cluster(OneServer(directory, 7101));
  absl::Status status = cluster.Create();
  ASSERT_OK(status);

  CheckedWriters writers("test", cluster.addresses(), 4);
  uint64_t acknowledged = 0;
  status = WaitUntil("there are writes", absl::Minutes(1), [&] {
    return (acknowledged += writers.TakeTally().acknowledged) > 500;
  });
  ASSERT_OK(status);
  std::vector<KnownKey> keys = writers.Stop();
  Progress progress("compare", 0);
  status = Compare(cluster.address(1), keys, progress);
  EXPECT_OK(status);
  EXPECT_EQ(progress.done(), keys.size());

  const auto written = std::find_if(
      keys.begin(), keys.end(),
      [](const KnownKey& key) { return key.values.front().has_value(); });
  const auto client = RedisClient::Connect(cluster.address(1));
  ASSERT_OK(client);
  EXPECT_EQ(*(*client)->Ask({"DEL", written->name}), "1");
  EXPECT_OK((*client)->Ask({"INCR", keys.back().name}));
  status = Compare(cluster.address(1), keys, progress);
  EXPECT_TRUE(absl::IsDataLoss(status)) << status;
  EXPECT_THAT(std::string(status.message()),
              testing::AllOf(testing::StartsWith("2 of "),
                             testing::HasSubstr(written->name)));
}

}  // namespace
}  // namespace lissom::tools::checked_writers_test
