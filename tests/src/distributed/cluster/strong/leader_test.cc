// The short path of a server that is alone. The rest of Leader is tested in
// worker_test.cc and tests/src/distributed/cluster/sim.
#include "src/distributed/cluster/strong/leader.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "gtest/gtest.h"
#include "src/distributed/cluster/map/change.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "src/distributed/cluster/worker/worker.h"
#include "tests/src/distributed/cluster/store/map_store.h"
#include "tests/support/expect_ok.h"

namespace lissom::cluster::leader_test {
namespace {

using Kind = Call::Kind;

class RunAloneTest : public testing::Test {
 protected:
  static Call Of(Kind kind) { return {.kind = kind, .key = "k", .value = "1"}; }
  // Returns nullopt if it needs a usual call.
  std::optional<Reply> RunAlone(const Call& call) {
    const std::optional<absl::StatusOr<Reply>> reply =
        worker_.RunAlone(now_, partition_, call);
    EXPECT_OK(store_.Commit());
    if (!reply.has_value()) return std::nullopt;
    return reply->value();
  }
  Reply Submit(const Call& call) {
    const std::vector<Event> events = {
        {.message = {.partition = partition_,
                     .call = {0, ++calls_},
                     .body = ClientCall{call, absl::Seconds(2)}}}};
    Output output;
    worker_.Step(now_, events, {}, &output);
    EXPECT_OK(store_.Commit());
    return std::get<ClientAnswer>(output.answers.at(0).message.body)
        .reply.value();
  }

  std::shared_ptr<Map> map_ =
      std::make_shared<Map>(*FixedMap({.addresses = {"a"}, .partitions = 64}));
  const PartitionNumber partition_ = map_->PartitionOf(HashSlotOf("k"));
  MapStore::Disk disk_;
  MapStore store_{disk_};
  Worker worker_{store_, {.self = 1, .map = map_, .start = 5}, 1};
  Time now_ = absl::Seconds(1);
  uint64_t calls_ = 0;
};

TEST_F(RunAloneTest, TakesTurnsWithUsualCalls) {
  EXPECT_EQ(RunAlone(Of(Kind::kIncrement)), std::nullopt);  // No ballot yet.
  for (int64_t i = 1; i < 6; i += 2) {
    EXPECT_EQ(Submit(Of(Kind::kIncrement)).number, i);
    EXPECT_EQ(RunAlone(Of(Kind::kIncrement)), Reply{.number = i + 1});
  }
  EXPECT_EQ(RunAlone(Of(Kind::kDelete)), Reply{.number = 1});
  EXPECT_FALSE(disk_.contains(RecordKey("k")));
}

TEST_F(RunAloneTest, AnExpiredKeyStaysGoneWhenTheClockGoesBack) {
  Call set = Of(Kind::kSet);
  set.expiry_ms = 100;
  Submit(set);
  for (const uint64_t ms : {101u, 50u}) {
    worker_.SetWallClock(ms);
    EXPECT_EQ(RunAlone(Of(Kind::kGet)), Reply());
  }
}

TEST_F(RunAloneTest, LeavesTheRestToUsualCalls) {
  Call fetch = Of(Kind::kFetch);
  fetch.reserves = true;
  Call set = Of(Kind::kSet);
  set.condition = Call::Condition::kIfSame;
  set.expected = Submit(fetch).context;
  EXPECT_EQ(RunAlone(Of(Kind::kSet)), std::nullopt);
  EXPECT_EQ(Submit(set).number, 1);
  EXPECT_EQ(RunAlone(set), std::nullopt);
  EXPECT_EQ(RunAlone(fetch), std::nullopt);
  store_.FailReads(true);
  EXPECT_EQ(RunAlone(Of(Kind::kSet)), std::nullopt);
  store_.FailReads(false);
  EXPECT_NE(RunAlone(Of(Kind::kSet)), std::nullopt);
  worker_.Adopt(map_);
  EXPECT_EQ(RunAlone(Of(Kind::kSet)), std::nullopt);
}

// The new server has no weight, so the partition keeps its leader.
TEST_F(RunAloneTest, EndsWhenAnotherServerHasJoined) {
  map_->cluster = 7;
  map_->servers[0].directory = 1;
  Submit(Of(Kind::kSet));
  ASSERT_NE(RunAlone(Of(Kind::kSet)), std::nullopt);
  const absl::StatusOr<Map> joined =
      Apply(*map_, {.joining = {.address = "b", .directory = 2, .weight = 0}});
  ASSERT_OK(joined);
  worker_.Adopt(std::make_shared<Map>(*joined));
  Output output;
  worker_.Step(now_, {}, {}, &output);
  EXPECT_EQ(RunAlone(Of(Kind::kSet)), std::nullopt);
}

}  // namespace
}  // namespace lissom::cluster::leader_test
