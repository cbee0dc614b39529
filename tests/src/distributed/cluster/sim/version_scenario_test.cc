// Traps of the eventual database, one scenario each. What random runs find
// seldom is arranged here.
#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/src/distributed/cluster/sim/simulated_cluster.h"
#include "tests/src/distributed/cluster/sim/simulation.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom::cluster::version_scenario_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::UnorderedElementsAre;
using Kind = Call::Kind;
using Values = std::vector<std::string>;

constexpr absl::Duration kLong = absl::Hours(1);

class VersionScenarioTest : public testing::Test {
 protected:
  explicit VersionScenarioTest(size_t servers = 3, Rule left_out = Rule::kNone)
      : cluster_(
            {.seed = TestSeed(), .servers = servers, .left_out = left_out}) {
    const Map& map = cluster_.map();
    const PartitionNumber partition = map.PartitionOf(HashSlotOf("k"));
    others_ = PreferenceList(map, partition);
    const auto end =
        others_.begin() +
        static_cast<ptrdiff_t>(map.partitions[partition].replicas().size());
    owners_ = {others_.begin(), end};
    others_.erase(others_.begin(), end);
  }

  Call CallOf(Kind kind, const std::string& value = "") {
    Call call;
    call.kind = kind;
    call.key = "k";
    call.value = value;
    call.database = Database::kEventual;
    call.time_ms = ++time_ms_;
    return call;
  }
  Call Set(const std::string& value,
           const std::optional<std::string>& context = std::nullopt,
           int copies = Consistency::kQuorum) {
    Call call = CallOf(Kind::kSet, value);
    call.context = context;
    call.level.write = copies;
    return call;
  }
  Reply Submit(ServerNumber number, const Call& call) {
    const absl::StatusOr<Reply> reply = cluster_.CallAndWait(number, call);
    EXPECT_OK(reply);
    return reply.ok() ? *reply : Reply();
  }
  // All versions that any of `copies` owners knows.
  Reply Read(ServerNumber number, int copies = Consistency::kAll) {
    Call call = CallOf(Kind::kGet);
    call.all_versions = true;
    call.level.read = copies;
    return Submit(number, call);
  }
  std::optional<std::string> Get(ServerNumber number) {
    return Submit(number, CallOf(Kind::kGet)).value;
  }

  void Wait(absl::Duration time) {
    cluster_.RunUntil(cluster_.world().now() + time);
  }
  // Both return when the others have noticed.
  void Kill(const std::vector<ServerNumber>& servers) {
    for (const ServerNumber number : servers) cluster_.Kill(number, false);
    Wait(absl::Seconds(1));
  }
  void Start(const std::vector<ServerNumber>& servers) {
    for (const ServerNumber number : servers) cluster_.Start(number);
    Wait(absl::Seconds(3));
  }
  void AwaitHandoff() {
    for (int i = 0; i < 30 && !cluster_.FindForeignRecord().empty(); ++i) {
      Wait(absl::Seconds(1));
    }
    EXPECT_EQ(cluster_.FindForeignRecord(), "");
  }

  SimulatedCluster cluster_;
  std::vector<ServerNumber> owners_;
  std::vector<ServerNumber> others_;  // Who stand in for them, in this order.
  uint64_t time_ms_ = 0;
};

// Sets without contexts, through any server. Without the rule of plain calls
// they would leave siblings without end.
TEST_F(VersionScenarioTest, BlindSets) {
  for (int i = 0; i < 30; ++i) {
    const ServerNumber number = owners_[static_cast<size_t>(i) % 3];
    Submit(number, Set(std::to_string(i)));
    EXPECT_EQ(Get(number), std::to_string(i));
  }
  EXPECT_THAT(Read(owners_[0]).values, ElementsAre("29"));
}

TEST_F(VersionScenarioTest, DeleteByALaggard) {
  Submit(owners_[1], Set("old"));
  Kill({owners_[0]});
  Submit(owners_[1], Set("new"));
  Start({owners_[0]});
  EXPECT_EQ(Submit(owners_[0], CallOf(Kind::kDelete)).number, 1);
  for (const ServerNumber owner : owners_) EXPECT_EQ(Get(owner), std::nullopt);
  EXPECT_THAT(Read(owners_[1]).values, ElementsAre());
  EXPECT_EQ(Submit(owners_[2], CallOf(Kind::kDelete)).number, 0);
}

// Its writer has seen the version of the SET, which is still waiting for its
// answers.
TEST_F(VersionScenarioTest, ALaterWriteOutlivesASetThatIsUnderWay) {
  const ServerNumber first = owners_[0];
  bool answered = false;
  cluster_.Submit(
      first, Set("early"),
      [&answered](const absl::StatusOr<Reply>&) { answered = true; });
  while (cluster_.server(first).Records().empty()) Wait(absl::Microseconds(20));
  for (const ServerNumber other : {owners_[1], owners_[2]}) {
    cluster_.Cut(other, first, cluster_.world().now() + kLong);
  }
  Wait(absl::Milliseconds(10));
  const Reply seen = Read(owners_[1], /*copies=*/2);
  EXPECT_THAT(seen.values, ElementsAre("early"));
  EXPECT_FALSE(answered);
  Submit(owners_[1], Set("late", seen.context));
  cluster_.EndCuts();
  Wait(absl::Seconds(2));
  EXPECT_TRUE(answered);
  EXPECT_THAT(Read(first).values, ElementsAre("late"));
}

// The first answer that the SET gets says that a later write has replaced it.
// That write is on fewer owners than the SET has asked for.
TEST_F(VersionScenarioTest, ASetThatWasReplacedStillWaitsForItsCopies) {
  const ServerNumber first = owners_[0];
  const ServerNumber second = owners_[1];
  const ServerNumber third = owners_[2];
  const std::string nothing = Read(first).context;
  const Time now = cluster_.world().now();
  cluster_.Cut(first, third, now + kLong);
  cluster_.Cut(second, third, now + kLong);
  cluster_.Cut(second, first, now + absl::Milliseconds(50));
  std::optional<absl::Status> status;
  cluster_.Submit(first, Set("early", nothing, Consistency::kAll),
                  [&status](const absl::StatusOr<Reply>& reply) {
                    status = reply.status();
                  });
  Wait(absl::Milliseconds(10));
  const Reply seen = Read(second, /*copies=*/1);
  EXPECT_THAT(seen.values, ElementsAre("early"));
  Submit(second, Set("late", seen.context, /*copies=*/1));
  Wait(absl::Seconds(1));
  EXPECT_TRUE(cluster_.server(third).Records().empty());
  EXPECT_EQ(status, std::nullopt);
  cluster_.EndCuts();
  for (int i = 0; i < 1000 && !status.has_value(); ++i) {
    Wait(absl::Milliseconds(1));
  }
  EXPECT_EQ(status, absl::OkStatus());
  EXPECT_EQ(cluster_.server(third).Records().size(), 1u);
  EXPECT_THAT(Read(third).values, ElementsAre("late"));
}

TEST_F(VersionScenarioTest, AContextReplacesWhatItsReaderHasSeen) {
  const std::string nothing = Read(owners_[0]).context;
  const std::string left = Submit(owners_[0], Set("left", nothing)).context;
  Submit(owners_[1], Set("right", nothing));
  const Reply both = Read(owners_[2]);
  EXPECT_THAT(both.values, ElementsAre("right", "left"));  // Newest first.
  // The writer of "left" has not seen "right", and knows its own write.
  Submit(owners_[2], Set("left 2", left));
  EXPECT_THAT(Read(owners_[0]).values, ElementsAre("left 2", "right"));
  Submit(owners_[0], Set("both", Read(owners_[1]).context));
  EXPECT_THAT(Read(owners_[2]).values, ElementsAre("both"));
}

// An owner has the version, and the others have not. Who has read it must find
// it again, wherever he asks.
TEST_F(VersionScenarioTest, AReadBringsCopiesUpToDate) {
  Kill({owners_[1], owners_[2]});
  Submit(owners_[0], Set("v", std::nullopt, 1));
  Start({owners_[1], owners_[2]});
  EXPECT_THAT(Read(owners_[1]).values, ElementsAre("v"));
  Kill({owners_[0]});
  EXPECT_THAT(Read(owners_[1], 1).values, ElementsAre("v"));
  EXPECT_THAT(Read(owners_[2], 1).values, ElementsAre("v"));
}

TEST_F(VersionScenarioTest, BadInputChangesNothing) {
  Submit(owners_[0], Set("v", std::nullopt, Consistency::kAll));
  const std::string context = Read(owners_[0]).context;
  const Store::Changes before = cluster_.server(owners_[1]).Records();
  const auto error = [&](const Call& call) {
    const absl::Status status = cluster_.CallAndWait(owners_[1], call).status();
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
    return std::string(status.message());
  };
  EXPECT_THAT(error(Set("x", std::nullopt, 4)), HasSubstr("W must be from 1"));
  Call get = CallOf(Kind::kGet);
  get.level.read = 4;
  EXPECT_THAT(error(get), HasSubstr("R must be from 1 to 3, not 4"));
  std::string changed = context;
  changed.back() = changed.back() == 'x' ? 'y' : 'x';
  EXPECT_THAT(error(Set("x", changed)), HasSubstr("context"));
  Call other_key = Set("x", context);
  other_key.key = "{k}2";
  EXPECT_THAT(error(other_key), HasSubstr("context"));
  EXPECT_THAT(error(CallOf(Kind::kIncrement)), HasSubstr("SELECT 0"));
  Call if_absent = Set("x");
  if_absent.condition = Call::Condition::kIfAbsent;
  EXPECT_THAT(error(if_absent), HasSubstr("SELECT 0"));
  EXPECT_THAT(error(Set(std::string(kMaxValueBytes + 1, 'x'))),
              HasSubstr("bytes"));
  EXPECT_EQ(cluster_.server(owners_[1]).Records(), before);
}

// --- Fallbacks ---------------------------------------------------------------

class FallbackTest : public VersionScenarioTest {
 protected:
  FallbackTest() : VersionScenarioTest(/*servers=*/5) {}

  // The owners on one side, the two other servers on the other one.
  void CutInTwo() {
    for (const ServerNumber owner : owners_) {
      for (const ServerNumber other : others_) {
        cluster_.Cut(owner, other, cluster_.world().now() + kLong);
        cluster_.Cut(other, owner, cluster_.world().now() + kLong);
        cluster_.BreakLink(owner, other);
        cluster_.BreakLink(other, owner);
      }
    }
    Wait(absl::Milliseconds(10));
  }
};

TEST_F(FallbackTest, BothHalvesOfACutClusterWrite) {
  const std::string nothing = Read(owners_[0]).context;
  CutInTwo();
  EXPECT_FALSE(Submit(owners_[0], Set("left", nothing)).has_fallback);
  EXPECT_TRUE(Submit(others_[0], Set("right", nothing)).has_fallback);
  EXPECT_EQ(Get(owners_[1]), "left");
  EXPECT_EQ(Get(others_[1]), "right");
  cluster_.EndCuts();
  AwaitHandoff();
  const Reply both = Read(others_[0]);
  EXPECT_THAT(both.values, UnorderedElementsAre("left", "right"));
  Submit(others_[1], Set("one", both.context));
  EXPECT_THAT(Read(owners_[2]).values, ElementsAre("one"));
}

TEST_F(FallbackTest, AStrictCallIsAnsweredByOwnersOnly) {
  CutInTwo();
  Call set = Set("v");
  set.level.strict = true;
  const absl::Status status = cluster_.CallAndWait(others_[0], set).status();
  EXPECT_TRUE(absl::IsUnavailable(status)) << status;
  Kill({owners_[1], owners_[2]});
  const absl::Status alone = cluster_.CallAndWait(owners_[0], set).status();
  EXPECT_TRUE(absl::IsUnavailable(alone)) << alone;
  Start({owners_[1]});
  EXPECT_FALSE(Submit(owners_[0], set).has_fallback);
  cluster_.EndCuts();
  EXPECT_FALSE(Submit(others_[0], set).has_fallback);
}

// Those who could stand in for them do not know the key.
TEST_F(FallbackTest, ASlowOwnerIsWaitedFor) {
  Submit(owners_[0], Set("v", std::nullopt, Consistency::kAll));
  for (const int milliseconds : {100, 600}) {
    for (const ServerNumber owner : owners_) {
      cluster_.server(owner).PauseUntil(cluster_.world().now() +
                                        absl::Milliseconds(milliseconds));
    }
    EXPECT_EQ(Get(others_[0]), "v");
  }
}

// Only the other side has the client's own last write. It would come back.
TEST_F(FallbackTest, ADeleteOfAnUnknownValueIsNotAcknowledged) {
  const std::string nothing = Read(owners_[0]).context;
  CutInTwo();
  Submit(others_[0], Set("of another client", nothing));
  Call own = CallOf(Kind::kDelete);
  own.context = Submit(others_[0], Set("own", nothing)).context;
  const absl::Status status = cluster_.CallAndWait(owners_[0], own).status();
  EXPECT_TRUE(absl::IsUnavailable(status)) << status;
  cluster_.EndCuts();
  AwaitHandoff();
  EXPECT_EQ(Submit(owners_[0], own).number, 1);
  EXPECT_THAT(Read(owners_[1]).values, ElementsAre("of another client"));
}

// No link between owners changes, so only the fallback knows of the gap.
TEST_F(FallbackTest, AnOwnerGetsTheWriteThatAFallbackCouldNotSendIt) {
  CutInTwo();
  EXPECT_TRUE(Submit(others_[0], Set("v")).has_fallback);
  cluster_.EndCuts();
  const Time end = cluster_.world().now() + absl::Seconds(20);
  for (const ServerNumber other : others_) cluster_.Cut(other, owners_[2], end);
  Wait(absl::Seconds(40));
  EXPECT_EQ(cluster_.FindForeignRecord(), "");
  EXPECT_EQ(cluster_.server(owners_[2]).Records().size(), 1u);
  EXPECT_EQ(cluster_.FindUnequalCopy(), "");
}

TEST_F(FallbackTest, ForeignRecordsSurviveARestart) {
  Kill(owners_);
  Submit(others_[0], Set("v"));
  Kill(others_);
  Start(others_);
  Start(owners_);
  AwaitHandoff();
  EXPECT_THAT(Read(owners_[0]).values, ElementsAre("v"));
}

// --- Rule V1 -----------------------------------------------------------------

class EventTest : public VersionScenarioTest,
                  public testing::WithParamInterface<Rule> {
 protected:
  EventTest() : VersionScenarioTest(/*servers=*/4, GetParam()) {}

  // Without the rule two of them have the same event, and one is gone.
  void ExpectAll(const std::set<std::string>& expected) {
    const Values values = Read(owners_[1]).values;
    const std::set<std::string> found(values.begin(), values.end());
    EXPECT_EQ(found == expected, GetParam() == Rule::kNone)
        << testing::PrintToString(values);
  }
};

// Power fails when the others have a write, and its own server has not stored
// it yet. The server must not give its event to the next write.
TEST_P(EventTest, SameEventAgain) {
  Submit(owners_[0], Set("base", std::nullopt, Consistency::kAll));
  const std::string seen = Read(owners_[0]).context;
  cluster_.server(owners_[0]).PauseBeforeCommit(absl::Seconds(1));
  cluster_.Submit(owners_[0], Set("first", seen),
                  [](const absl::StatusOr<Reply>&) {});
  Wait(absl::Milliseconds(100));
  cluster_.Kill(owners_[0], /*power_cut=*/true);
  // At once: a comparison of the copies would bring the first write back.
  cluster_.Start(owners_[0]);
  Submit(owners_[0], Set("second", seen));
  ExpectAll({"first", "second"});
}

// A fallback makes two versions, hands them over and forgets them. Then it
// learns of the first one again, from an owner that has missed the second, and
// makes another version.
TEST_P(EventTest, DoomedHandoff) {
  const std::string nothing = Read(owners_[0]).context;
  const ServerNumber fallback = others_[0];
  Kill(owners_);
  Submit(fallback, Set("first", nothing, 1));
  Start({owners_[0]});
  Read(fallback, 2);  // Read repair: the owner gets it.
  Kill({owners_[0]});
  Submit(fallback, Set("second", nothing, 1));
  Start({owners_[1], owners_[2]});
  AwaitHandoff();
  Kill({owners_[1], owners_[2]});
  Start({owners_[0]});
  EXPECT_TRUE(Submit(owners_[0], Set("third", nothing)).has_fallback);
  Kill({owners_[0]});
  Submit(fallback, Set("fourth", nothing, 1));
  Start(owners_);
  AwaitHandoff();
  ExpectAll({"first", "second", "third", "fourth"});
}

INSTANTIATE_TEST_SUITE_P(Scenario, EventTest,
                         testing::Values(Rule::kNone, Rule::kV1),
                         [](const auto& info) { return ToString(info.param); });

}  // namespace
}  // namespace lissom::cluster::version_scenario_test
