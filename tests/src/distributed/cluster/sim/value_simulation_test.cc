// Requests, groups, expiry and tokens in simulated clusters: random runs with
// ValueClients, and scenarios for what those find seldom.
#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "gtest/gtest.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "tests/src/distributed/cluster/sim/run_and_check.h"
#include "tests/src/distributed/cluster/sim/simulated_cluster.h"
#include "tests/src/distributed/cluster/sim/simulation.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom::cluster::value_simulation_test {
namespace {

using Condition = Call::Condition;
using Kind = Call::Kind;

TEST(ValueSimulation, WhateverFailsAnswersHaveAnOrder) {
  const uint64_t seed = TestSeed();
  uint64_t answered = 0;
  uint64_t failed = 0;
  for (uint64_t i = 0; i < Scaled(12, /*least=*/6) && !HasFailure(); ++i) {
    const SimulationResult result =
        RunAndCheck({.seed = seed + i,
                     .servers = i % 3 == 0 ? 1u : 3u,
                     .length = absl::Seconds(10),
                     .faults = i != 1,
                     .changes = i % 2 == 0,
                     .values = true,
                     .sweeps = i % 4 == 2});
    answered += result.answered;
    failed += result.refused + result.unknown;
  }
  EXPECT_GT(answered, failed);
}

// Always the same seeds: this asks whether the simulator can find them at all.
TEST(ValueSimulation, FindsPlantedBugs) {
  for (const Rule rule :
       {Rule::kG2, Rule::kE1, Rule::kE2, Rule::kW1, Rule::kT7}) {
    bool is_found = false;
    for (uint64_t seed = 1; seed <= 300 && !is_found; ++seed) {
      is_found = Simulation({.seed = seed, .values = true, .left_out = rule})
                     .Run()
                     .wrong_history;
    }
    EXPECT_TRUE(is_found) << ToString(rule);
  }
}

Call Of(Kind kind, std::string value = "") {
  return {.kind = kind, .key = "k", .value = std::move(value)};
}
Call Watch() {
  Call fetch = Of(Kind::kFetch);
  fetch.watches = true;
  return fetch;
}
Call SetIf(Condition condition, const Reply& fetched, std::string value) {
  Call set = Of(Kind::kSet, std::move(value));
  set.condition = condition;
  set.expected = fetched.context;
  return set;
}

// A cluster in which the first owner of "k" is its leader.
struct Scenario {
  explicit Scenario(size_t servers, Rule left_out = Rule::kNone)
      : cluster({.seed = TestSeed(),
                 .servers = servers,
                 .late_maps = false,
                 .left_out = left_out}),
        partition(cluster.map().PartitionOf(HashSlotOf("k"))),
        leader(Owner(0)) {
    Submit(leader, Of(Kind::kDelete));
  }
  ~Scenario() { EXPECT_EQ(cluster.world().error, ""); }

  ServerNumber Owner(size_t index) const {
    return cluster.map().partitions[partition].owners()[index];
  }
  Time now() { return cluster.world().now(); }
  void Wait(int64_t ms) { cluster.RunUntil(now() + absl::Milliseconds(ms)); }
  Reply Submit(ServerNumber server, const Call& call) {
    const absl::StatusOr<Reply> reply = cluster.CallAndWait(server, call);
    EXPECT_OK(reply);
    return reply.value_or(Reply());
  }
  void SetAndDelete() {
    Submit(leader, Of(Kind::kSet, "x"));
    Submit(leader, Of(Kind::kDelete));
  }
  StrongRecord Stored(ServerNumber server) {
    const std::optional<std::string> bytes =
        cluster.server(server).Records()[RecordKey("k")];
    return bytes.has_value() ? *DecodeStrongRecord(*bytes) : StrongRecord();
  }

  SimulatedCluster cluster;
  const PartitionNumber partition;
  const ServerNumber leader;
};

TEST(ValueScenario, AHotKeyNeedsFewRounds) {
  Scenario s(3);
  int64_t sum = 0;
  for (ServerNumber i = 0; i < 1000; ++i) {
    s.cluster.Submit(1 + i % 3, Of(Kind::kIncrement),
                     [&](const absl::StatusOr<Reply>& reply) {
                       sum += reply.value_or(Reply()).number;
                     });
  }
  s.Wait(100);
  EXPECT_EQ(sum, 1000 * 1001 / 2);
  EXPECT_LE(s.Stored(s.leader).stamp.count, 5u);
}

// The answers to the leader's read are late. Meanwhile another server takes
// the lead and writes, and then a second fetch comes to the old leader (G1).
TEST(ValueScenario, ALateReadJoinsNoGroup) {
  for (const Rule left_out : {Rule::kNone, Rule::kG1}) {
    Scenario s(3, left_out);
    s.Submit(s.leader, Of(Kind::kSet, "old"));
    s.Wait(50);
    s.cluster.Submit(s.leader, Watch(), [](const absl::StatusOr<Reply>&) {});
    s.cluster.RunUntil(s.now() + absl::Microseconds(900));
    s.cluster.network().latency = absl::Milliseconds(1500);
    s.Wait(10);
    s.cluster.network() = Network();
    for (const ServerNumber other : {s.Owner(1), s.Owner(2)}) {
      s.cluster.Cut(s.leader, other, s.now() + absl::Hours(1));
      s.cluster.BreakLink(other, s.leader);
    }
    s.Submit(s.Owner(1), Of(Kind::kSet, "new"));
    const absl::StatusOr<Reply> late = s.cluster.CallAndWait(s.leader, Watch());
    EXPECT_EQ(late.ok() && late->value == "old", left_out == Rule::kG1);
  }
}

TEST(ValueScenario, ASweepHidesNoWriteFromAWatch) {
  for (const Rule left_out : {Rule::kNone, Rule::kW2}) {
    Scenario s(3, left_out);
    const Reply watched = s.Submit(2, Watch());
    s.SetAndDelete();
    s.Wait(50);
    ASSERT_OK(s.cluster.Change({.kind = MapChange::Kind::kSweep,
                                .partitions = {s.partition},
                                .min_epoch = s.cluster.map().version + 1}));
    s.Wait(10'000);
    EXPECT_EQ(s.Stored(s.leader), StrongRecord());
    EXPECT_EQ(s.Submit(2, SetIf(Condition::kIfUntouched, watched, "y")).number,
              left_out == Rule::kW2 ? 1 : 0);
  }
}

TEST(ValueScenario, ASingleServerKeepsOnlyTheTombstonesOfWatchedKeys) {
  for (const Rule left_out : {Rule::kNone, Rule::kW3}) {
    Scenario s(1, left_out);
    s.SetAndDelete();
    EXPECT_EQ(s.Stored(1), StrongRecord());
    const Reply watched = s.Submit(1, Watch());
    s.SetAndDelete();
    EXPECT_EQ(s.Submit(1, SetIf(Condition::kIfUntouched, watched, "y")).number,
              left_out == Rule::kW3 ? 1 : 0);
  }
}

TEST(ValueScenario, ASingleServerDeletesNoRangeWithAWatchedKey) {
  for (const Rule left_out : {Rule::kNone, Rule::kW3}) {
    Scenario s(1, left_out);
    const Reply watched = s.Submit(1, Watch());
    s.Submit(1, Of(Kind::kSet, "x"));
    Call flush = {.kind = Kind::kList, .key = "", .value = ""};
    flush.page = {.first_slot = HashSlotOf("k"),
                  .last_slot = HashSlotOf("k"),
                  .records = 10,
                  .deletes = true};
    s.Submit(1, flush);
    EXPECT_EQ(s.Submit(1, SetIf(Condition::kIfUntouched, watched, "y")).number,
              left_out == Rule::kW3 ? 1 : 0);
  }
}

TEST(ValueScenario, ASingleServerThatHasForgottenAWatchFailsIt) {
  Scenario s(1);
  const Reply watched = s.Submit(1, Watch());
  s.cluster.Kill(1, /*power_cut=*/false);
  s.cluster.Start(1);
  s.SetAndDelete();
  EXPECT_EQ(s.Submit(1, SetIf(Condition::kIfUntouched, watched, "y")).number,
            0);
}

TEST(ValueScenario, AWatchFailsOnlyForAnExpiryThatComesAfterIt) {
  for (const size_t servers : {1u, 3u}) {
    Scenario s(servers);
    Call set = Of(Kind::kSet, "x");
    set.expiry_ms = s.cluster.server(s.leader).wall_ms() + 100;
    s.Submit(1, set);
    const Reply alive = s.Submit(1, Watch());
    EXPECT_EQ(alive.expiry_ms, set.expiry_ms);
    s.Wait(101);
    const Reply expired = s.Submit(1, Watch());
    EXPECT_EQ(expired.value, std::nullopt);
    EXPECT_GT(expired.time_ms, set.expiry_ms);
    for (const Condition condition :
         {Condition::kIfUntouched, Condition::kIfSame}) {
      EXPECT_EQ(s.Submit(1, SetIf(condition, alive, "y")).number, 0);
    }
    EXPECT_EQ(s.Submit(1, SetIf(Condition::kIfUntouched, expired, "y")).number,
              1);
  }
}

// Each of them reads, adds one and writes, while a counter never rests.
TEST(ValueScenario, ReservationsLetEveryUpdateOfAHotKeySucceed) {
  Scenario s(3);
  s.Submit(1, Of(Kind::kSet, "0"));
  Call reserve = Of(Kind::kFetch);
  reserve.reserves = true;
  int64_t updates = 0;
  int64_t increments = 0;
  const std::function<void()> count = [&] {
    s.cluster.Submit(s.leader, Of(Kind::kIncrement),
                     [&](const absl::StatusOr<Reply>& reply) {
                       increments += reply.ok() ? 1 : 0;
                       if (updates < 50) count();
                     });
  };
  count();
  // This one never writes, and holds the key only for a moment.
  s.Submit(2, reserve);
  for (ServerNumber i = 0; i < 50; ++i) {
    s.cluster.Submit(
        1 + i % 3, reserve, [&, i](const absl::StatusOr<Reply>& reply) {
          const Reply& read = reply.value();
          const std::string sum =
              std::to_string(std::stoll(read.value.value()) + 1);
          s.cluster.Submit(1 + i % 3, SetIf(Condition::kIfSame, read, sum),
                           [&](const absl::StatusOr<Reply>& set) {
                             updates += set.value().number;
                           });
        });
  }
  s.Wait(1500);
  EXPECT_EQ(updates, 50);
  EXPECT_GT(increments, 25);
  EXPECT_EQ(s.Submit(3, Of(Kind::kGet)).value,
            std::to_string(updates + increments));
}

TEST(ValueScenario, OneReplicaAnswersWithoutAMajority) {
  Scenario s(4);
  s.Submit(1, Of(Kind::kSet, "x"));
  s.Wait(50);
  const ServerNumber router = 10 - s.Owner(0) - s.Owner(1) - s.Owner(2);
  s.cluster.Kill(s.Owner(0), /*power_cut=*/false);
  s.cluster.Kill(s.Owner(1), /*power_cut=*/false);
  s.Wait(50);
  Call get = Of(Kind::kGet);
  get.any_replica = true;
  EXPECT_EQ(s.Submit(s.Owner(2), get).value, "x");
  EXPECT_EQ(s.Submit(router, get).value, "x");
}

TEST(ValueScenario, AnEventualValueExpiresByTheClockOfItsReader) {
  Scenario s(3);
  Call call = Of(Kind::kSet, "x");
  call.database = Database::kEventual;
  call.expiry_ms = 100;
  s.Submit(1, call);
  call.kind = Kind::kGet;
  call.time_ms = 99;
  EXPECT_EQ(s.Submit(2, call), (Reply{.value = "x", .expiry_ms = 100}));
  call.time_ms = 101;
  EXPECT_EQ(s.Submit(3, call), Reply());
}

}  // namespace
}  // namespace lissom::cluster::value_simulation_test
