// How OrderedCalls reads. The order of its results is tested in
// node_keys_test.cc and tests/src/distributed/cluster/sim.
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
      const std::string& /*key*/) override {
    reads_.push_back(1);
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

class OkResults final : public ResultSink {
 public:
  void Take(std::vector<TaggedResult> results) override {
    for (const TaggedResult& result : results) EXPECT_OK(result.reply);
    count_ += results.size();
  }
  size_t count() const { return count_; }

 private:
  size_t count_ = 0;
};

class OrderedCallsTest : public testing::Test {
 protected:
  // Sets so many keys of one partition in one turn. Returns the store's reads.
  std::vector<size_t> ReadsOfSets(size_t count) {
    const auto results = std::make_shared<OkResults>();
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
    Output output;
    worker_.Step(kNow, {}, {}, &output);
    calls_.Run(worker_, store_, kNow, &output);
    EXPECT_OK(store_.Commit());
    calls_.Deliver();
    EXPECT_EQ(results->count(), count);
    return store_.TakeReads();
  }

 private:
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

}  // namespace
}  // namespace lissom::cluster::ordered_calls_test
