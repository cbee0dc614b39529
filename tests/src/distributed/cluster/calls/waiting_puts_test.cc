// A single server whose puts wait for space. The simulator has clusters.
#include "src/distributed/cluster/calls/waiting_puts.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/testing/memory_file_system.h"
#include "src/distributed/cluster/store/db_store.h"
#include "src/distributed/cluster/threads/ordered_calls.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "tests/support/open_db.h"

namespace lissom::cluster::waiting_puts_test {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using Kind = Call::Kind;

struct Replies final : ResultSink {
  void Take(std::vector<TaggedResult> results) override {
    for (const TaggedResult& result : results) {
      texts.push_back(result.reply.ok() ? result.reply->value.value_or("done")
                                        : result.reply.status().ToString());
    }
  }

  std::vector<std::string> texts;
};

size_t Replace(std::span<const std::string_view> requests, KeyState& key,
               std::span<std::string> replies) {
  key.Update(ValueType::kString, std::string(requests[0]));
  replies[0] += requests[0];
  return 1;
}

class WaitingPutsTest : public testing::Test {
 protected:
  WaitingPutsTest() {
    Send(1, Kind::kSet, "old");
    EXPECT_THAT(RunTurn(/*lacks_space=*/false), ElementsAre("done"));
  }

  static Options InMemory() {
    Options options;
    options.create_if_missing = true;
    options.file_system = std::make_shared<MemoryFileSystem>();
    return options;
  }
  void Send(uint64_t stream, Kind kind, std::string value = "") {
    std::vector<OrderedCalls::Batch> batches(1);
    batches[0].sink = replies_;
    batches[0].arrived = clock_.Monotonic();
    batches[0].calls.push_back(
        {.tag = {.stream = stream},
         .call = {.kind = kind, .key = "k", .value = std::move(value)},
         .timeout = absl::Seconds(2),
         .alone = true});
    calls_.Add(std::move(batches));
  }
  std::vector<std::string> RunTurn(bool lacks_space) {
    Output output;
    worker_.waiting_puts().BeginTurn(lacks_space);
    worker_.Step(clock_.Monotonic(), {}, {}, &output);
    calls_.Run(worker_, store_, clock_.Monotonic(), &output);
    EXPECT_OK(store_.Commit());
    calls_.Deliver();
    return std::exchange(replies_->texts, {});
  }

  const std::shared_ptr<Map> map_ =
      std::make_shared<Map>(*FixedMap({.addresses = {"a"}, .partitions = 64}));
  const std::shared_ptr<Replies> replies_ = std::make_shared<Replies>();
  const std::unique_ptr<DB> db_ = OpenDb(InMemory());
  ManualClock clock_;
  DbStore store_{*db_};
  Worker worker_{
      store_, {.self = 1, .map = map_, .start = 5, .run_request = Replace}, 1};
  OrderedCalls calls_{*map_, clock_};
};

TEST_F(WaitingPutsTest, OnlyOtherConnectionsOvertakeAPut) {
  Send(1, Kind::kSet, "new");
  Send(1, Kind::kGet);
  Send(2, Kind::kGet);
  Send(2, Kind::kDelete);
  EXPECT_THAT(RunTurn(/*lacks_space=*/true), ElementsAre("old", "done"));
  clock_.Advance(absl::Seconds(4));
  EXPECT_THAT(RunTurn(/*lacks_space=*/true), IsEmpty());
  EXPECT_THAT(RunTurn(/*lacks_space=*/false), ElementsAre("done", "new"));
}

TEST_F(WaitingPutsTest, ARequestWaitsUnlessItMakesItsValueSmaller) {
  Send(1, Kind::kWrite, "longer");
  Send(2, Kind::kWrite, "s");
  EXPECT_THAT(RunTurn(/*lacks_space=*/true), ElementsAre("s"));
  EXPECT_THAT(RunTurn(/*lacks_space=*/false), ElementsAre("longer"));
}

TEST_F(WaitingPutsTest, APutWhoseTimeIsOverWritesNothing) {
  Send(1, Kind::kSet, "new");
  Send(1, Kind::kGet);
  EXPECT_THAT(RunTurn(/*lacks_space=*/true), IsEmpty());
  clock_.Advance(absl::Seconds(10));
  EXPECT_THAT(
      RunTurn(/*lacks_space=*/true),
      ElementsAre(HasSubstr("nothing was written: server 1 waits"), "old"));
  EXPECT_TRUE(worker_.waiting_puts().idle());
}

TEST_F(WaitingPutsTest, PutsBeyond64MiBAreRefusedAtOnce) {
  for (uint64_t stream = 1; stream <= 33; ++stream)
    Send(stream, Kind::kSet, std::string(size_t{2} << 20, 'v'));
  EXPECT_THAT(RunTurn(/*lacks_space=*/true),
              ElementsAre(HasSubstr("server 1 waits")));
}

TEST_F(WaitingPutsTest, LargePutsGoOnInSeveralTurns) {
  for (const uint64_t stream : {1u, 2u})
    Send(stream, Kind::kSet, std::string(2'000'000, 'v'));
  EXPECT_THAT(RunTurn(/*lacks_space=*/true), IsEmpty());
  EXPECT_THAT(RunTurn(/*lacks_space=*/false), ElementsAre("done"));
  EXPECT_THAT(RunTurn(/*lacks_space=*/false), ElementsAre("done"));
}

class OverdueSpace : public WaitingPutsTest {
 protected:
  OverdueSpace() {
    full_.Insert(1);
    worker_.SetFullServers(full_, /*compacting=*/full_);
    Send(1, Kind::kSet, "newer");
    Send(1, Kind::kSet, "newest");
    Send(1, Kind::kGet);
    Send(2, Kind::kGet);
    EXPECT_THAT(RunFor(absl::Seconds(6)), ElementsAre("old"));
  }
  std::vector<std::string> RunFor(absl::Duration time) {
    std::vector<std::string> all;
    for (const Time end = clock_.Monotonic() + time; clock_.Monotonic() < end;
         clock_.Advance(absl::Milliseconds(10))) {
      const std::vector<std::string> some = RunTurn(/*lacks_space=*/false);
      all.insert(all.end(), some.begin(), some.end());
    }
    return all;
  }

  ServerSet full_;
};

TEST_F(OverdueSpace, PutsSucceedIfItComesBeforeTheirTimeout) {
  worker_.SetFullServers({});
  EXPECT_THAT(RunFor(absl::Milliseconds(200)),
              ElementsAre("done", "done", "newest"));
}

TEST_F(OverdueSpace, ThePutsOfAPipelineTimeOutTogether) {
  EXPECT_THAT(RunFor(absl::Seconds(1)),
              ElementsAre(HasSubstr("is full until"),
                          HasSubstr("is full until"), "old"));
}

TEST_F(OverdueSpace, PutsStopWaitingIfNoneWillCome) {
  worker_.SetFullServers(full_);
  EXPECT_THAT(RunFor(absl::Milliseconds(200)),
              ElementsAre(HasSubstr("deletes go on"),
                          HasSubstr("deletes go on"), "old"));
}

}  // namespace
}  // namespace lissom::cluster::waiting_puts_test
