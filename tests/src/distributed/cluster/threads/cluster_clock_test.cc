// Real threads go by the time of the majority. The simulator has more cases.
#include <atomic>
#include <cstdint>
#include <list>
#include <memory>
#include <string>

#include "gtest/gtest.h"
#include "tests/src/distributed/cluster/node/memory_network.h"
#include "tests/src/distributed/cluster/node/test_server.h"
#include "tests/support/expect_ok.h"

namespace lissom::cluster::cluster_clock_test {
namespace {

class JumpingClock final : public Clock {
 public:
  absl::Time Now() override {
    return system_->Now() + absl::Hours(hours.load());
  }
  absl::Duration Monotonic() override { return system_->Monotonic(); }

  std::atomic<int64_t> hours = 0;

 private:
  const std::shared_ptr<Clock> system_ = Clock::System();
};

TEST(WrongClockOfANode, DeletesNoKey) {
  const Map map = *FixedMap({.addresses = {"a", "b", "c"}, .partitions = 64});
  MemoryNetwork network(3);
  std::list<TestServer> servers;
  for (MemoryNetwork::Place place = 1; place <= 3; ++place) {
    servers.emplace_back(place, map, network);
  }
  // It is wrong from the start.
  const auto clock = std::make_shared<JumpingClock>();
  clock->hours = 10'000;
  TestServer& wrong = servers.back();
  wrong.clock = clock;
  for (TestServer& server : servers) server.Start();

  constexpr int kKeys = 20;
  Call set = {.kind = Call::Kind::kSet, .key = "", .value = "v"};
  set.expiry_ms = absl::ToUnixMillis(absl::Now() + absl::Hours(24));
  for (int key = 0; key < kKeys; ++key) {
    set.key = std::to_string(key);
    ASSERT_OK(wrong.Submit(set));
  }
  clock->hours = 20'000;
  for (int key = 0; key < kKeys; ++key) {
    const absl::StatusOr<Reply> reply =
        wrong.Submit({.key = std::to_string(key), .value = ""});
    ASSERT_OK(reply);
    EXPECT_EQ(reply->value, "v");
  }
  EXPECT_GT(wrong.node().SickServers()[3].clock_error_ms, 0);
  EXPECT_LT(wrong.node().clock()->Now(), absl::Now() + absl::Minutes(1));
}

}  // namespace
}  // namespace lissom::cluster::cluster_clock_test
