// Servers that have used up their space, and whose compactions free it late.
#include <algorithm>
#include <cstddef>
#include <functional>
#include <future>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "gtest/gtest.h"
#include "lissom/executor.h"
#include "tests/src/distributed/cluster/node/memory_network.h"
#include "tests/src/distributed/cluster/node/test_server.h"
#include "tests/support/expect_ok.h"
#include "tests/support/poll_again.h"

namespace lissom::cluster::slow_compactions_test {
namespace {

using Kind = Call::Kind;

// No task begins before Open.
class GatedExecutor final : public Executor {
 public:
  void Schedule(Priority priority, std::function<void()> task) override {
    base_->Schedule(priority, [opened = opened_, task = std::move(task)] {
      opened.wait();
      task();
    });
  }
  void Open() {
    if (!std::exchange(is_open_, true)) gate_.set_value();
  }

 private:
  const std::shared_ptr<Executor> base_ = NewThreadPool();
  std::promise<void> gate_;
  const std::shared_future<void> opened_ = gate_.get_future().share();
  bool is_open_ = false;
};

class LateSpace : public testing::Test {
 protected:
  void TearDown() override { executor_->Open(); }

  void Start(const Map& map, bool has_space) {
    const auto place = static_cast<MemoryNetwork::Place>(servers_.size() + 1);
    TestServer& server = *servers_.emplace_back(
        std::make_unique<TestServer>(place, map, network_));
    if (!has_space) server.executor = executor_;
    server.Start();
    if (has_space) return;
    ASSERT_OK(server.db().SetOptions({{"max_space_bytes", "2000000"}}));
  }
  absl::Status Overwrite() {
    const Call call = {.kind = Kind::kSet,
                       .key = "large",
                       .value = std::string(50'000 + ++overwrites_, 'v')};
    return servers_[0]->Begin(call, nullptr, absl::Seconds(1)).get().status();
  }
  bool AllKnowThatSpaceIsOverdue(ServerNumber number) {
    return std::all_of(servers_.begin(), servers_.end(), [&](const auto& each) {
      return each->node().Reports()[number - 1].is_space_overdue;
    });
  }
  void ExpectThatOnlyPutsWait() {
    std::vector<std::future<absl::StatusOr<Reply>>> puts;
    for (const std::unique_ptr<TestServer>& server : servers_) {
      for (const Database database : {Database::kStrong, Database::kEventual}) {
        puts.push_back(server->Begin({.kind = Kind::kSet,
                                      .key = "new",
                                      .value = "v",
                                      .database = database}));
      }
      for (const Kind kind : {Kind::kDelete, Kind::kGet}) {
        const absl::StatusOr<Reply> reply =
            server->Begin({.kind = kind, .key = "new", .value = ""}).get();
        ASSERT_OK(reply);
        EXPECT_EQ(reply->number, 0);
        EXPECT_FALSE(reply->value.has_value());
      }
    }
    executor_->Open();
    for (auto& put : puts) EXPECT_OK(put.get());
  }

  const std::shared_ptr<GatedExecutor> executor_ =
      std::make_shared<GatedExecutor>();
  size_t overwrites_ = 0;
  MemoryNetwork network_{3};
  std::vector<std::unique_ptr<TestServer>> servers_;
};

TEST_F(LateSpace, AWorkerHoldsPutsBack) {
  Start(*FixedMap({.addresses = {"a"}, .copies = 1, .partitions = 64}),
        /*has_space=*/false);
  ASSERT_OK(servers_[0]->node().AwaitReady(TestServer::kTimeout));
  for (int i = 0;
       !absl::StrContains(Overwrite().message(), "waits for compactions"); ++i)
    ASSERT_LT(i, 80);
  ExpectThatOnlyPutsWait();
}

TEST_F(LateSpace, PutsWaitForAMajorityWhoseSpaceIsOverdue) {
  const Map map = *FixedMap({.addresses = {"a", "b", "c"}, .partitions = 64});
  for (const bool has_space : {true, false, false}) Start(map, has_space);
  for (const std::unique_ptr<TestServer>& server : servers_) {
    ASSERT_OK(server->node().AwaitReady(TestServer::kTimeout));
  }
  for (int i = 0;
       !AllKnowThatSpaceIsOverdue(2) || !AllKnowThatSpaceIsOverdue(3); ++i) {
    ASSERT_LT(i, 200) << Overwrite();
    Overwrite().IgnoreError();
  }
  ExpectThatOnlyPutsWait();
}

}  // namespace
}  // namespace lissom::cluster::slow_compactions_test
