// CallGroup, and the KeyQueue from which it comes.
#include "src/distributed/cluster/strong/call_group.h"

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "gtest/gtest.h"
#include "src/distributed/cluster/strong/key_queue.h"

namespace lissom::cluster::call_group_test {
namespace {

using Kind = Call::Kind;

class CallGroupTest : public testing::Test {
 protected:
  void Add(Kind kind, std::string value = "", bool reserves = false) {
    queue_.Add({.id = {0, ++calls_},
                .call = {.kind = kind,
                         .key = "k",
                         .value = std::move(value),
                         .reserves = reserves}});
  }
  // Runs the next group, and returns the numbers of its calls.
  std::string RunNext(const StrongRecord& present) {
    group_ = CallGroup();
    queue_.MoveNextGroup(&group_.calls());
    if (!group_.empty() && !group_.RunBlind(turn_, &queue_.calls())) {
      group_.Run(present, {}, turn_, &queue_.calls());
    }
    std::string numbers;
    for (const LeaderCall& call : group_.calls()) {
      numbers += std::to_string(call.id.number);
    }
    return numbers;
  }
  static Stamp StampOf(uint64_t round) {
    return {{.epoch = 1, .round = round}, 1};
  }

  Turn turn_{{.map = nullptr}, 1};
  KeyQueue queue_;
  CallGroup group_;
  uint64_t calls_ = 0;
};

TEST_F(CallGroupTest, AFetchSeesTheLastValue) {
  for (const Kind kind :
       {Kind::kFetch, Kind::kIncrement, Kind::kGet, Kind::kIncrement})
    Add(kind);
  EXPECT_EQ(RunNext({{}, "5"}), "2341");
  EXPECT_EQ(group_.calls().back().reply->value, "7");
  EXPECT_EQ(group_.result().value, "7");
}

TEST_F(CallGroupTest, LargeValuesMakeSmallGroups) {
  const std::string large(CallGroup::kMaxWorkBytes, 'x');
  Add(Kind::kFetch);
  Add(Kind::kFetch);
  Add(Kind::kSet, large);
  Add(Kind::kGet);
  EXPECT_EQ(RunNext({}), "31");
  EXPECT_EQ(RunNext({{}, large}), "2");
  EXPECT_EQ(RunNext({{}, large}), "4");
}

// Answers each request with the number of those that run with it.
size_t CountRequests(std::span<const std::string_view> requests, KeyState& key,
                     std::span<std::string> replies) {
  key.Edit(ValueType::kString);
  for (std::string& reply : replies) reply = std::to_string(requests.size());
  return requests.size();
}

TEST_F(CallGroupTest, RequestsOnALargeValueRunTogether) {
  Turn turn({.map = nullptr, .run_request = CountRequests}, 1);
  for (int i = 0; i < 50; ++i) Add(Kind::kWrite);
  queue_.MoveNextGroup(&group_.calls());
  group_.Run({{}, std::string(CallGroup::kMaxWorkBytes, 'x')}, {}, turn,
             &queue_.calls());
  ASSERT_EQ(group_.calls().size(), 50U);
  EXPECT_EQ(group_.calls().back().reply->value, "50");
}

TEST_F(CallGroupTest, OnlyABlindGroupIsRepeatedOverItsOwnResult) {
  for (const Kind first : {Kind::kSet, Kind::kIncrement}) {
    Add(first, "1");
    Add(Kind::kSet, "x");
    RunNext({StampOf(1), "0"});
    group_.NoteWrite(StampOf(3));
    EXPECT_TRUE(group_.MayWriteAgain({StampOf(1), "0"}));
    EXPECT_EQ(group_.MayWriteAgain({StampOf(2), "y"}), first == Kind::kSet);
    EXPECT_EQ(group_.MayWriteAgain({StampOf(4), "x"}), first == Kind::kSet);
    EXPECT_FALSE(group_.MayWriteAgain({StampOf(4), "x", 9}));
    EXPECT_FALSE(group_.MayWriteAgain({StampOf(4), "x", {}, ValueType::kSet}));
  }
}

TEST_F(CallGroupTest, TheCallWithTheTokenOfAReservationGoesFirst) {
  Add(Kind::kFetch, "", /*reserves=*/true);
  Add(Kind::kFetch, "", /*reserves=*/true);
  EXPECT_EQ(RunNext({}), "1");
  queue_.Reserve("token");
  Add(Kind::kIncrement);
  EXPECT_EQ(RunNext({}), "");
  queue_.Add(
      {.id = {0, 4}, .call = {.key = "k", .value = "", .expected = "token"}});
  EXPECT_EQ(RunNext({}), "432");
}

}  // namespace
}  // namespace lissom::cluster::call_group_test
