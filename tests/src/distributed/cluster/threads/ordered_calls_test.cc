// How OrderedCalls reads, and what a timeout stops. The order of its results is
// tested in node_keys_test.cc and tests/src/distributed/cluster/sim.
#include "src/distributed/cluster/threads/ordered_calls.h"

#include <cstddef>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"

namespace lissom::cluster::ordered_calls_test {
namespace {

using testing::ElementsAre;

// It stays empty, and notes how many keys each read asks for.
class CountingStore final : public Store {
 public:
  std::vector<size_t> TakeReads() { return std::exchange(reads_, {}); }

 protected:
  absl::StatusOr<std::optional<std::string>> Read(
      const std::string& key) override {
    reads_.push_back(1);
    if (key.ends_with("unreadable"))
      return absl::UnavailableError("the disk does not answer");
    return std::nullopt;
  }
  void ReadCached(std::span<const std::string> keys, Taker take) override {
    reads_.push_back(keys.size());
    for (size_t i = 0; i < keys.size(); ++i) take(i, std::nullopt);
  }
  absl::Status Scan(std::string_view /*begin*/, std::string_view /*end*/,
                    SlotHashes::Visitor /*visitor*/) override {
    return absl::OkStatus();
  }
  absl::Status Write(const Ranges& /*deleted*/,
                     const Changes& /*changes*/) override {
    return absl::OkStatus();
  }

 private:
  std::vector<size_t> reads_;
};

class ResultCodes final : public ResultSink {
 public:
  void Take(std::vector<TaggedResult> results) override {
    for (const TaggedResult& result : results) {
      codes_.push_back(result.reply.status().code());
    }
  }
  const std::vector<absl::StatusCode>& codes() const { return codes_; }

 private:
  std::vector<absl::StatusCode> codes_;
};

class OrderedCallsTest : public testing::Test {
 protected:
  // Sets so many keys of one partition in one turn. Returns the store's reads.
  std::vector<size_t> ReadsOfSets(size_t count) {
    const auto results = std::make_shared<ResultCodes>();
    std::vector<OrderedCalls::Batch> batches(1);
    batches[0].sink = results;
    for (size_t i = 0; i < count; ++i) {
      batches[0].calls.push_back({.tag = {.stream = 1, .number = i},
                                  .call = {.kind = Call::Kind::kSet,
                                           .key = absl::StrCat("{k}", i),
                                           .value = "v"},
                                  .timeout = absl::Seconds(2),
                                  .alone = true});
    }
    calls_.Add(std::move(batches));
    RunTurn(kNow);
    EXPECT_EQ(results->codes(), std::vector(count, absl::StatusCode::kOk));
    return store_.TakeReads();
  }
  void RunTurn(Time now) {
    Output output;
    worker_.Step(now, {}, {}, &output);
    calls_.Run(worker_, store_, now, &output);
    EXPECT_OK(store_.Commit());
    calls_.Deliver();
  }

  static constexpr Time kNow = absl::Seconds(1);

  std::shared_ptr<Map> map_ =
      std::make_shared<Map>(*FixedMap({.addresses = {"a"}, .partitions = 64}));
  ManualClock clock_;
  CountingStore store_;
  Worker worker_{store_, {.self = 1, .map = map_, .start = 5}, 1};
  OrderedCalls calls_{*map_, clock_};
};

TEST_F(OrderedCallsTest, ReadsTheRecordsOfABatchTogether) {
  ReadsOfSets(1);  // Gets a ballot.
  EXPECT_THAT(ReadsOfSets(1), ElementsAre(1));
  EXPECT_THAT(ReadsOfSets(16), ElementsAre(16));
  EXPECT_THAT(ReadsOfSets(70), ElementsAre(32, 32, 6));
}

TEST_F(OrderedCallsTest, ATimeoutStopsACallThatStillHasTime) {
  ReadsOfSets(1);  // Gets a ballot.
  const auto results = std::make_shared<ResultCodes>();
  const auto add = [&](Call::Kind kind, const char* key, Time now) {
    std::vector<OrderedCalls::Batch> batches(1);
    batches[0].sink = results;
    batches[0].arrived = now;
    batches[0].calls.push_back({.tag = {.stream = 1},
                                .call = {.kind = kind, .key = key, .value = ""},
                                .timeout = absl::Seconds(2),
                                .alone = true});
    calls_.Add(std::move(batches));
    RunTurn(now);
  };
  add(Call::Kind::kIncrement, "{k}unreadable", kNow);
  add(Call::Kind::kDelete, "{k}old", kNow + absl::Seconds(1));
  ASSERT_THAT(results->codes(), ElementsAre());
  RunTurn(kNow + absl::Seconds(2));
  EXPECT_THAT(results->codes(), ElementsAre(absl::StatusCode::kUnavailable,
                                            absl::StatusCode::kUnavailable));
}

}  // namespace
}  // namespace lissom::cluster::ordered_calls_test
