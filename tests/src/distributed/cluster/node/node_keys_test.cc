// NodeKeys, and the OrderedCalls behind it, on a node with real threads.
#include "src/distributed/cluster/node/node_keys.h"

#include <cerrno>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/src/distributed/cluster/node/memory_network.h"
#include "tests/src/distributed/cluster/node/test_server.h"
#include "tests/support/expect_ok.h"

namespace lissom::cluster::node_keys_test {
namespace {

using testing::ElementsAre;

class Results final : public ResultSink {
 public:
  void Take(std::vector<TaggedResult> results) override {
    MutexLock lock(mu_);
    for (TaggedResult& result : results) results_.push_back(std::move(result));
    changed_.SignalAll();
  }
  std::vector<TaggedResult> Await(size_t count) {
    MutexLock lock(mu_);
    while (results_.size() < count) changed_.Wait(mu_);
    return std::exchange(results_, {});
  }

 private:
  Mutex mu_;
  CondVar changed_;
  std::vector<TaggedResult> results_ ABSL_GUARDED_BY(mu_);
};

Call CallOf(Call::Kind kind, std::string key, std::string value = "") {
  return {.kind = kind, .key = std::move(key), .value = std::move(value)};
}

class NodeKeysTest : public testing::Test {
 protected:
  void SetUp() override {
    first_.workers = 0;
    first_.Start();
    ASSERT_OK(first_.node().AwaitReady(TestServer::kTimeout));
  }

  KeyAccess& keys() { return first_.node().keys(); }
  void Begin(std::vector<Call> calls, uint64_t stream = 1) {
    std::vector<TaggedCall> tagged;
    tagged.reserve(calls.size());
    for (Call& call : calls) {
      tagged.push_back({.tag = {stream, next_number_++},
                        .call = std::move(call),
                        .timeout = TestServer::kTimeout,
                        .alone = true});
    }
    keys().CallAll(std::move(tagged), results_);
  }
  // nullopt: the read needs a call.
  std::optional<std::string> ReadAtOnce(const std::string& key,
                                        uint64_t now_ms = 0) {
    std::optional<std::string> value;
    keys().ReadAtOnce(Database::kStrong, key, {.now_ms = now_ms},
                      [&](KeyState& state) {
                        value = state.exists() ? state.bytes() : "absent";
                      });
    return value;
  }
  // The values until one needs a call, or "stop" was read.
  std::vector<std::string> ReadEach(const std::vector<std::string_view>& names,
                                    uint64_t now_ms = 0) {
    std::vector<std::string> values;
    std::set<uint64_t> seeds;
    keys().ReadEachAtOnce(
        Database::kStrong, names, {.now_ms = now_ms}, [&](KeyState& state) {
          seeds.insert({state.NextSeed(), state.NextSeed()});
          values.emplace_back(state.exists() ? state.bytes() : "absent");
          return values.back() != "stop";
        });
    EXPECT_EQ(seeds.size(), 2 * values.size());
    return values;
  }
  // Begins increments of one counter between writes of many partitions and of
  // the eventual database, and checks their order.
  void ExpectOrder(const std::string& counter) {
    constexpr size_t kRounds = 100;
    const uint64_t first = next_number_;
    for (size_t i = 0; i < kRounds; ++i) {
      Call eventual = CallOf(Call::Kind::kSet, absl::StrCat("e", i));
      eventual.database = Database::kEventual;
      Begin({CallOf(Call::Kind::kIncrement, counter),
             CallOf(Call::Kind::kSet, absl::StrCat("k", i)), eventual});
    }
    const std::vector<TaggedResult> results = results_->Await(3 * kRounds);
    for (size_t i = 0; i < results.size(); ++i) {
      ASSERT_EQ(results[i].tag.number, first + i);
      if (i % 3 != 0) continue;
      ASSERT_OK(results[i].reply);
      EXPECT_EQ(results[i].reply->number, static_cast<int64_t>(i / 3 + 1));
    }
  }

  MemoryNetwork network_{3};
  TestServer first_{1, *FixedMap({.addresses = {"a"}, .partitions = 64}),
                    network_};
  const std::shared_ptr<Results> results_ = std::make_shared<Results>();
  uint64_t next_number_ = 0;
};

TEST_F(NodeKeysTest, AServerThatIsAloneKeepsTheOrderOfAStream) {
  EXPECT_TRUE(keys().mode().alone);
  EXPECT_EQ(first_.node().workers(), 1u);
  ExpectOrder("counter");
  EXPECT_EQ(ReadAtOnce("counter"), "100");
  EXPECT_EQ(ReadAtOnce("other"), "absent");
}

TEST_F(NodeKeysTest, OnlyTheWorkerMayAnswerThatAKeyHasExpired) {
  constexpr uint64_t kExpiry = uint64_t{1} << 60;
  Call set = CallOf(Call::Kind::kSet, "k", "v");
  set.expiry_ms = kExpiry;
  ASSERT_OK(first_.Submit(set));
  EXPECT_EQ(ReadAtOnce("k", kExpiry), "v");
  EXPECT_EQ(ReadAtOnce("k", kExpiry + 1), std::nullopt);
}

TEST_F(NodeKeysTest, ReadsKeysTogetherUntilOneNeedsACall) {
  constexpr uint64_t kExpiry = uint64_t{1} << 60;
  Call expiring = CallOf(Call::Kind::kSet, "e", "2");
  expiring.expiry_ms = kExpiry;
  for (const Call& call : {CallOf(Call::Kind::kSet, "a", "1"), expiring,
                           CallOf(Call::Kind::kSet, "s", "stop"),
                           CallOf(Call::Kind::kSet, "l",
                                  std::string(LargeKeys::kMinBytes, 'v'))}) {
    ASSERT_OK(first_.Submit(call));
  }
  EXPECT_THAT(ReadEach({"a", "b", "e", "a"}),
              ElementsAre("1", "absent", "2", "1"));
  EXPECT_THAT(ReadEach({"a", "e", "a"}, kExpiry + 1), ElementsAre("1"));
  EXPECT_THAT(ReadEach({"a", "l", "a"}), ElementsAre("1"));
  EXPECT_THAT(ReadEach({"a", "s", "a"}), ElementsAre("1", "stop"));
  const std::string too_long(kMaxKeyBytes + 1, 'k');
  EXPECT_THAT(ReadEach({"a", too_long, "a"}), ElementsAre("1"));
}

TEST_F(NodeKeysTest, AStreamKeepsItsOrderAfterOthersHaveJoined) {
  TestServer second(2, std::nullopt, network_);
  TestServer third(3, std::nullopt, network_);
  for (TestServer* server : {&second, &third}) {
    server->Start();
    ASSERT_OK(server->node().AwaitSettled(TestServer::kTimeout));
  }
  ASSERT_OK(first_.node().AwaitSettled(TestServer::kTimeout));
  EXPECT_FALSE(keys().mode().alone);
  EXPECT_FALSE(keys().mode().is_only_server);
  EXPECT_EQ(ReadAtOnce("counter"), std::nullopt);
  EXPECT_THAT(ReadEach({"counter", "other"}), testing::IsEmpty());
  ExpectOrder("counter");
}

TEST_F(NodeKeysTest, NoCallOfATurnThatWasNotCommittedSucceeds) {
  ASSERT_OK(first_.Submit(CallOf(Call::Kind::kSet, "k", "old")));
  first_.files().Arm({.op = FileOp::kAppend,
                      .kind = IoContext::Kind::kWal,
                      .sticky = true,
                      .error_number = ENOSPC});
  Begin({CallOf(Call::Kind::kSet, "k", "new"), CallOf(Call::Kind::kGet, "k")});
  for (const TaggedResult& result : results_->Await(2)) {
    if (result.reply.ok()) {
      EXPECT_EQ(result.reply->value, "old");
    }
  }
  EXPECT_EQ(ReadAtOnce("k").value_or("old"), "old");
}

TEST_F(NodeKeysTest, EachCallGetsAResultWhenTheServerStops) {
  Begin(std::vector<Call>(500, CallOf(Call::Kind::kIncrement, "k")));
  first_.node().Stop();
  Begin({CallOf(Call::Kind::kGet, "k")});
  const std::vector<TaggedResult> results = results_->Await(501);
  EXPECT_EQ(results.size(), 501u);
  EXPECT_TRUE(absl::IsCancelled(results.back().reply.status()));
}

}  // namespace
}  // namespace lissom::cluster::node_keys_test
