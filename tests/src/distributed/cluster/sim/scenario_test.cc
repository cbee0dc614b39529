// Traps of the strong database, one scenario each, and how fast it goes on
// after a failure. What random runs find seldom is arranged here.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "tests/src/distributed/cluster/sim/history.h"
#include "tests/src/distributed/cluster/sim/simulated_cluster.h"
#include "tests/src/distributed/cluster/sim/simulation.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom::cluster::scenario_test {
namespace {

constexpr absl::Duration kLong = absl::Hours(1);
const std::string kKey = "k";

Call Get() { return {.key = kKey, .value = ""}; }
Call Increment() {
  return {.kind = Call::Kind::kIncrement, .key = kKey, .value = ""};
}

class ScenarioTest : public testing::Test {
 protected:
  explicit ScenarioTest(size_t servers = 3, Rule left_out = Rule::kNone,
                        bool voters = false)
      : cluster_({.seed = TestSeed(),
                  .servers = servers,
                  .voters = voters,
                  .left_out = left_out}) {
    const Map& map = cluster_.map();
    owners_ = map.partitions[map.PartitionOf(HashSlotOf(kKey))].owners();
    // The first owner becomes the leader.
    EXPECT_EQ(cluster_.CallAndWait(owners_[0], Increment())->number, 1);
  }

  Time now() { return cluster_.world().now(); }

  // Kills the leader while clients of both other servers keep calling, each
  // with a connection for each call.
  absl::Duration TimeUntilAWrite(bool power_cut) {
    cluster_.Kill(owners_[0], power_cut);
    const Time killed = now();
    Time done = absl::InfiniteDuration();
    for (int i = 0; i < 100; ++i) {
      cluster_.Submit(owners_[1 + i % 2], Increment(),
                      [&](const absl::StatusOr<Reply>& reply) {
                        if (reply.ok()) done = std::min(done, now());
                      });
      cluster_.RunUntil(now() + absl::Milliseconds(10));
    }
    return done - killed;
  }

  SimulatedCluster cluster_;
  std::vector<ServerNumber> owners_;
};

// The leader did the INCR and its answer was lost. No other server may do it
// again, whatever the client's server thinks of the leader (S6, B6).
TEST_F(ScenarioTest, TwiceForwarded) {
  cluster_.Cut(owners_[0], owners_[1], now() + absl::Seconds(3));
  const absl::StatusOr<Reply> lost =
      cluster_.CallAndWait(owners_[1], Increment());
  EXPECT_TRUE(absl::IsUnknown(lost.status())) << lost.status();
  EXPECT_EQ(cluster_.CallAndWait(owners_[2], Get())->value, "2");
  EXPECT_EQ(cluster_.CallAndWait(owners_[1], Increment())->number, 3);
}

// The same of a SET that compares the value: it was done, so "the value is
// another one" would be a lie.
TEST_F(ScenarioTest, ComparedAndLost) {
  const Call set = {.kind = Call::Kind::kSet,
                    .condition = Call::Condition::kIfEqual,
                    .key = kKey,
                    .value = "2",
                    .expected = "1"};
  cluster_.Cut(owners_[0], owners_[1], now() + absl::Seconds(3));
  const absl::StatusOr<Reply> lost = cluster_.CallAndWait(owners_[1], set);
  EXPECT_TRUE(absl::IsUnknown(lost.status())) << lost.status();
  EXPECT_EQ(cluster_.CallAndWait(owners_[2], Get())->value, "2");
  EXPECT_EQ(cluster_.CallAndWait(owners_[2], set)->number, 0);
}

// Only the leader's own copy has the write when its power fails. Whether the
// write counts is open, but all must agree from then on (B1, B3).
TEST_F(ScenarioTest, SameBallotAgain) {
  cluster_.Cut(owners_[0], owners_[1], now() + kLong);
  cluster_.Cut(owners_[0], owners_[2], now() + kLong);
  cluster_.Submit(owners_[0], Increment(), [](const absl::StatusOr<Reply>&) {});
  cluster_.RunUntil(now() + absl::Milliseconds(100));
  cluster_.Kill(owners_[0], /*power_cut=*/true);
  cluster_.EndCuts();
  cluster_.Start(owners_[0]);
  const absl::StatusOr<Reply> first =
      cluster_.CallAndWait(owners_[0], Increment());
  ASSERT_OK(first);
  for (const ServerNumber owner : owners_) {
    EXPECT_EQ(cluster_.CallAndWait(owner, Get())->value,
              std::to_string(first->number));
  }
}

// A leader that is cut off learns of nothing. It must refuse to say that the
// key is there, because it may be deleted by now (B4).
TEST_F(ScenarioTest, CutOffLeader) {
  for (const ServerNumber other : {owners_[1], owners_[2]}) {
    cluster_.Cut(owners_[0], other, now() + kLong);
    cluster_.Cut(other, owners_[0], now() + kLong);
  }
  absl::StatusOr<Reply> deleted;
  for (int i = 0; i < 3 && !deleted.ok(); ++i) {
    deleted = cluster_.CallAndWait(
        owners_[1], {.kind = Call::Kind::kDelete, .key = kKey, .value = ""});
  }
  ASSERT_OK(deleted);
  const absl::StatusOr<Reply> set =
      cluster_.CallAndWait(owners_[0], {.kind = Call::Kind::kSet,
                                        .condition = Call::Condition::kIfAbsent,
                                        .key = kKey,
                                        .value = "x"});
  EXPECT_TRUE(absl::IsUnavailable(set.status())) << set.status();
}

// The leader's last write reaches an owner only after that owner has taken the
// partition over, so it is refused there. No link breaks, and no client uses
// the key again: only the new leader has a reason to compare the copies.
TEST_F(ScenarioTest, AnOwnerGetsTheLastWriteOfTheLeaderThatItHasReplaced) {
  const ServerNumber leader = owners_[0];
  const ServerNumber next = owners_[1];
  cluster_.RunUntil(now() + absl::Seconds(30));
  // One slow answer delays all later messages on its link.
  const PartitionNumber partition =
      cluster_.map().PartitionOf(HashSlotOf(kKey));
  cluster_.network().latency = absl::Seconds(5);
  cluster_.server(leader).Receive(
      {.from = next,
       .message = {.partition = partition,
                   .epoch = cluster_.map().partitions[partition].epoch(),
                   .call = {},
                   .body = Read{.key = kKey, .ballot = {}}}});
  cluster_.RunUntil(now() + absl::Milliseconds(1));
  cluster_.network() = Network();
  EXPECT_EQ(cluster_.CallAndWait(leader, Increment())->number, 2);
  EXPECT_NE(cluster_.FindUnequalCopy(), "");

  cluster_.server(leader).PauseUntil(now() + absl::Seconds(5));
  Call other_key = Increment();
  other_key.key = "{" + kKey + "}";
  absl::StatusOr<Reply> written;
  for (int i = 0; i < 2 && !written.ok(); ++i) {
    written = cluster_.CallAndWait(next, other_key);
  }
  ASSERT_OK(written);
  cluster_.RunUntil(now() + absl::Seconds(30));
  EXPECT_EQ(cluster_.FindUnequalCopy(), "");
}

// Two writes have reached one owner each, and the later one was computed
// without the earlier. While its owner is away, the others compare their
// copies. If they spread the earlier one as it is, clients read it, and then
// the later one (B5).
class HalfWrittenSpreadsTest : public ScenarioTest,
                               public testing::WithParamInterface<Rule> {
 protected:
  HalfWrittenSpreadsTest() : ScenarioTest(/*servers=*/3, GetParam()) {
    Add({.kind = RecordedCall::Kind::kIncrement},
        /*answer=*/1);  // Already done.
  }

  void Add(RecordedCall call, std::optional<int64_t> answer) {
    call.begin = ++last_timestamp_;
    if (answer.has_value()) call.end = ++last_timestamp_;
    call.answer = answer;
    history_.Add(call);
  }
  void Read() {
    cluster_.RunUntil(now() + absl::Seconds(20));
    const absl::StatusOr<Reply> reply = cluster_.CallAndWait(owners_[2], Get());
    ASSERT_OK(reply);
    Add({.kind = RecordedCall::Kind::kGet}, std::stoll(reply->value.value()));
  }
  // Ends when the server has stored what it was called for, and no message
  // about it has arrived.
  void CallUntilStored(ServerNumber number, const Call& call) {
    SimulatedServer& server = cluster_.server(number);
    const Store::Changes before = server.Records();
    cluster_.Submit(number, call, [](const absl::StatusOr<Reply>&) {});
    while (server.Records() == before && cluster_.world().error.empty()) {
      cluster_.RunUntil(now() + absl::Microseconds(20));
    }
  }

  History history_;
  uint64_t last_timestamp_ = 0;
};

TEST_P(HalfWrittenSpreadsTest, IsSeenByClients) {
  const Call set = {.kind = Call::Kind::kSet, .key = kKey, .value = "100"};
  CallUntilStored(owners_[0], set);
  Add({.kind = RecordedCall::Kind::kSet, .argument = 100}, std::nullopt);
  cluster_.Kill(owners_[1], /*power_cut=*/false);
  cluster_.Kill(owners_[2], /*power_cut=*/false);
  cluster_.Kill(owners_[0], /*power_cut=*/false);
  cluster_.Start(owners_[1]);
  cluster_.Start(owners_[2]);
  cluster_.RunUntil(now() + absl::Seconds(1));

  CallUntilStored(owners_[1], Increment());
  Add({.kind = RecordedCall::Kind::kIncrement}, std::nullopt);
  cluster_.Kill(owners_[2], /*power_cut=*/false);
  cluster_.Kill(owners_[1], /*power_cut=*/false);
  cluster_.Start(owners_[0]);
  cluster_.Start(owners_[2]);
  Read();
  cluster_.Start(owners_[1]);
  Read();
  EXPECT_EQ(cluster_.world().error, "");
  EXPECT_EQ(history_.IsLinearizable(), GetParam() == Rule::kNone)
      << history_.ToString();
}

INSTANTIATE_TEST_SUITE_P(Scenario, HalfWrittenSpreadsTest,
                         testing::Values(Rule::kNone, Rule::kB5),
                         [](const auto& info) { return ToString(info.param); });

// A read gets "nothing" from a server that is still to receive its copy. Under
// the next map that server counts, but its old answer must not (S2).
TEST(Scenario, MixedEpochs) {
  for (const Rule left_out : {Rule::kNone, Rule::kS2}) {
    SimulatedCluster cluster({.seed = TestSeed(),
                              .servers = 5,
                              .timeout = kLong,
                              .late_maps = false,
                              .left_out = left_out});
    const PartitionNumber partition =
        cluster.map().PartitionOf(HashSlotOf(kKey));
    const auto place = [&] { return cluster.map().partitions[partition]; };
    const auto wait = [&](absl::Duration time) {
      cluster.RunUntil(cluster.world().now() + time);
    };
    const auto await = [&](bool is_changing) {
      for (int i = 0; i < 6000 && place().IsChanging() != is_changing; ++i)
        wait(absl::Milliseconds(10));
      wait(absl::Milliseconds(10));
      return place().IsChanging() == is_changing;
    };
    const std::vector<ServerNumber> servers =
        PreferenceList(cluster.map(), partition);
    const ServerNumber giver = servers[0];
    const ServerNumber behind = servers[2];
    for (const ServerNumber other : servers) cluster.Cut(other, behind, kLong);
    ASSERT_OK(cluster.CallAndWait(giver, Increment()));

    // The move begins, but no records arrive yet.
    cluster.Cut(servers[3], giver, kLong);
    cluster.Cut(servers[4], giver, kLong);
    ASSERT_OK(
        cluster.Change({.kind = MapChange::Kind::kLeave, .server = giver}));
    ASSERT_TRUE(await(/*is_changing=*/true));
    const ServerNumber taker = place().owners().back();
    const ServerNumber reader = taker == servers[3] ? servers[4] : servers[3];
    cluster.Cut(reader, servers[1], kLong);
    std::optional<absl::StatusOr<Reply>> read;
    cluster.Submit(reader, Get(),
                   [&](const absl::StatusOr<Reply>& reply) { read = reply; });
    wait(absl::Milliseconds(100));

    cluster.Cut(taker, giver, cluster.world().now());
    ASSERT_TRUE(await(/*is_changing=*/false));
    cluster.Cut(reader, behind, cluster.world().now());
    wait(absl::Seconds(5));
    cluster.EndCuts();
    wait(absl::Seconds(5));
    ASSERT_TRUE(read.has_value());
    ASSERT_OK(*read) << read->status();
    EXPECT_EQ((*read)->value == "1", left_out == Rule::kNone);
  }
}

// A server is started with an old copy of its directory, and has forgotten a
// write. Another one has missed that write. The two are a majority, and must
// not answer together.
class OldDirectoryTest : public ScenarioTest {
 protected:
  OldDirectoryTest()
      : ScenarioTest(/*servers=*/3, Rule::kNone, /*voters=*/true) {}
};

TEST_F(OldDirectoryTest, IsRefused) {
  const SimulatedCluster::OldDirectory old = cluster_.CopyDirectory(owners_[1]);
  EXPECT_FALSE(cluster_.MustBeRefused(old));
  cluster_.RunUntil(now() + absl::Seconds(10));
  cluster_.Kill(owners_[2], /*power_cut=*/false);
  EXPECT_EQ(cluster_.CallAndWait(owners_[0], Increment())->number, 2);

  EXPECT_TRUE(cluster_.MustBeRefused(old));
  cluster_.Restore(old);
  cluster_.Start(owners_[2]);
  cluster_.RunUntil(now() + absl::Seconds(10));
  const absl::Status why = cluster_.FailureOf(owners_[1]);
  EXPECT_TRUE(absl::IsDataLoss(why)) << why;
  EXPECT_FALSE(cluster_.is_up(owners_[1]));

  cluster_.Kill(owners_[0], /*power_cut=*/false);
  const absl::Status alone = cluster_.CallAndWait(owners_[2], Get()).status();
  EXPECT_TRUE(absl::IsUnavailable(alone)) << alone;
  cluster_.Start(owners_[0]);
  cluster_.RunUntil(now() + absl::Seconds(10));
  EXPECT_EQ(cluster_.CallAndWait(owners_[2], Get())->value, "2");
  EXPECT_EQ(cluster_.world().error, "");
}

TEST_F(ScenarioTest, WritesGoOnWithinHalfASecondOfAPowerCut) {
  EXPECT_LT(TimeUntilAWrite(/*power_cut=*/true), absl::Milliseconds(500));
}

TEST_F(ScenarioTest, WritesGoOnAtOnceWhenAProcessIsKilled) {
  EXPECT_LT(TimeUntilAWrite(/*power_cut=*/false), absl::Milliseconds(50));
}

// A client need not wait for an answer that cannot come any more.
TEST_F(ScenarioTest, CallsOfABrokenConnectionEndWithIt) {
  cluster_.Cut(owners_[0], owners_[1], now() + kLong);
  absl::Status status;
  cluster_.Submit(
      owners_[1], Increment(),
      [&](const absl::StatusOr<Reply>& reply) { status = reply.status(); });
  cluster_.RunUntil(now() + absl::Milliseconds(10));
  EXPECT_OK(status);
  cluster_.BreakLink(owners_[1], owners_[0]);
  cluster_.RunUntil(now() + absl::Milliseconds(10));
  EXPECT_TRUE(absl::IsUnknown(status)) << status;
}

// The call finds no link to the leader, which is alive, and the answer may find
// none back. They have to wait, and are not lost.
TEST_F(ScenarioTest, ARestartedServerHandsCallsOnBeforeItHasLinks) {
  cluster_.Kill(owners_[1], /*power_cut=*/false);
  cluster_.RunUntil(now() + absl::Milliseconds(10));
  cluster_.Start(owners_[1]);
  const absl::StatusOr<Reply> reply =
      cluster_.CallAndWait(owners_[1], Increment());
  ASSERT_OK(reply);
  EXPECT_EQ(reply->number, 2);
}

// A server that owns no copy of the key, and only writes. The leader never has
// a reason to talk to it, and the other owners hear the leader and refuse to
// take its place.
class StrangerTest : public ScenarioTest {
 protected:
  StrangerTest() : ScenarioTest(/*servers=*/5) {
    while (std::find(owners_.begin(), owners_.end(), stranger_) !=
           owners_.end()) {
      ++stranger_;
    }
    EXPECT_OK(cluster_.CallAndWait(stranger_, Increment()));
  }

  // While the leader is busy with other calls.
  absl::StatusOr<Reply> CallFromStranger() {
    KeepLeaderBusy(now() + absl::Seconds(3));
    cluster_.RunUntil(now() + absl::Milliseconds(100));
    return cluster_.CallAndWait(stranger_, Increment());
  }
  void KeepLeaderBusy(Time end) {
    if (now() >= end) return;
    cluster_.Submit(owners_[0], Increment(),
                    [](const absl::StatusOr<Reply>&) {});
    cluster_.world().After(absl::Milliseconds(20),
                           [this, end] { KeepLeaderBusy(end); });
  }

  ServerNumber stranger_ = 1;
};

TEST_F(StrangerTest, FindsTheLeaderAgainWhenTheLinkIsBack) {
  cluster_.BreakLink(stranger_, owners_[0]);
  const absl::StatusOr<Reply> reply = CallFromStranger();
  EXPECT_OK(reply);
}

// The network loses everything for a while, and no link breaks.
TEST_F(StrangerTest, FindsTheLeaderAgainWhenMessagesArriveAgain) {
  cluster_.Cut(stranger_, owners_[0], now() + absl::Seconds(3));
  const absl::Status lost =
      cluster_.CallAndWait(stranger_, Increment()).status();
  EXPECT_TRUE(absl::IsUnknown(lost)) << lost;
  cluster_.RunUntil(now() + absl::Seconds(2));
  const absl::StatusOr<Reply> reply = CallFromStranger();
  EXPECT_OK(reply);
}

// An answer takes longer than a server is given at first, and the next call
// comes before it. Servers must learn that, and not take the partition from
// each other for ever.
TEST_F(ScenarioTest, SlowLinksAreNotTakenForDeadServers) {
  cluster_.network().latency = absl::Milliseconds(200);
  absl::Duration longest;
  for (int i = 0; i < 30; ++i) {
    for (const Call& call : {Get(), Increment()}) {
      const Time begin = now();
      cluster_.Submit(owners_[1 + i % 2], call,
                      [&, i, begin](const absl::StatusOr<Reply>&) {
                        if (i >= 10) longest = std::max(longest, now() - begin);
                      });
      cluster_.RunUntil(now() + absl::Milliseconds(300));
    }
    cluster_.RunUntil(now() + absl::Seconds(3));
  }
  // To the leader, from there to the owners, and back.
  EXPECT_LT(longest, absl::Milliseconds(850));
}

}  // namespace
}  // namespace lissom::cluster::scenario_test
