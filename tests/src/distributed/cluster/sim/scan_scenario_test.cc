// Scans of a simulated cluster while copies move, messages are lost and servers
// are killed. It tests KeyPages and WalkKeys, and the moves of all databases.
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/keys/key_walk.h"
#include "tests/src/distributed/cluster/sim/simulated_cluster.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom::cluster::scan_scenario_test {
namespace {

using Keys = std::multiset<std::string>;

KeyWalkResult RunWalk(SimulatedCluster& cluster, ServerNumber at,
                      KeyWalk walk) {
  walk.call = [&cluster, at](const Call& call, absl::Duration,
                             SimulatedCluster::Answer done) {
    cluster.Submit(at, call, std::move(done));
  };
  walk.compute = [&cluster](std::function<void()> task) {
    cluster.world().After(absl::ZeroDuration(), std::move(task));
  };
  walk.partitions = cluster.map().partitions.size();
  std::optional<KeyWalkResult> result;
  WalkKeys(std::move(walk),
           [&](KeyWalkResult end) { result = std::move(end); });
  while (!result.has_value() && cluster.world().error.empty()) {
    cluster.RunUntil(cluster.world().now() + absl::Milliseconds(2));
  }
  return result.value_or(KeyWalkResult());
}

class ScanScene {
 public:
  ScanScene(uint64_t seed, Rule left_out)
      : cluster_({.seed = seed, .left_out = left_out}),
        database_(static_cast<Database>(seed % 3)) {
    RunFor(absl::Seconds(1));
    for (int i = 0; i < 120; ++i) {
      const std::string key = absl::StrCat(i % 2 == 0 ? "{t}" : "", i);
      Write(Call::Kind::kSet, key);
      if (i % 5 == 0) {
        Write(Call::Kind::kDelete, key);
      } else {
        keys_.insert(key);
      }
    }
  }

  // Describes the first wrong scan. Empty: there is none.
  std::string Run() {
    cluster_.network().lost = cluster_.network().doubled = 10;
    for (ServerNumber joined = 4; joined <= 5; ++joined) {
      if (!cluster_.Join().ok()) return "no server can join";
      const ServerNumber victim = joined - 3;
      for (int scan = 0; scan < 3; ++scan) {
        if (scan == 1) cluster_.Kill(victim, /*power_cut=*/true);
        if (scan == 2) cluster_.Start(victim);
        const Keys found = ScanAt(joined);
        if (found != keys_) {
          return absl::StrCat(found.size(), " keys instead of ", keys_.size());
        }
      }
      for (int i = 0; i < 600 && !cluster_.has_settled(); ++i) {
        RunFor(absl::Milliseconds(100));
      }
    }
    cluster_.network().lost = 0;
    RunFor(absl::Seconds(10));
    if (ScanAt(1) != keys_) return "the moves have changed the keys";
    const KeyWalkResult flush = Walk(2, KeyWalk());
    if (flush.deleted != keys_.size() || !ScanAt(3).empty()) {
      return "not all keys were deleted: " + flush.status.ToString();
    }
    return cluster_.world().error + cluster_.FindForeignRecord();
  }

 private:
  void RunFor(absl::Duration time) {
    cluster_.RunUntil(cluster_.world().now() + time);
  }
  void Write(Call::Kind kind, const std::string& key) {
    const Call call = {
        .kind = kind, .key = key, .value = "v", .database = database_};
    ASSERT_OK(cluster_.CallAndWait(1, call));
  }

  KeyWalkResult Walk(ServerNumber at, KeyWalk walk) {
    walk.model.database = database_;
    return RunWalk(cluster_, at, std::move(walk));
  }

  // As a client of SCAN, which repeats a command that has failed.
  Keys ScanAt(ServerNumber at) {
    Keys found;
    std::optional<KeyPosition> next = KeyPosition();
    for (int tries = 0; next.has_value() && tries < 2000; ++tries) {
      Keys page;
      KeyWalk walk = {.from = *next, .count = 7};
      walk.take = [&page](std::vector<ListedKey>& keys) {
        for (const ListedKey& each : keys) page.insert(each.key);
        return absl::OkStatus();
      };
      const KeyWalkResult result = Walk(at, std::move(walk));
      if (!result.status.ok()) continue;
      found.merge(page);
      next = result.next;
    }
    return found;
  }

  SimulatedCluster cluster_;
  const Database database_;
  Keys keys_;
};

TEST(ScanScenario, AKeyThatExistsAllTheTimeIsFoundOnce) {
  for (uint64_t seed = 1; seed <= 3; ++seed) {
    EXPECT_EQ(ScanScene(seed, Rule::kNone).Run(), "") << "seed " << seed;
  }
}

TEST(ScanScenario, WithoutRuleL1KeysAreMissed) {
  if (!LeftOutRule::kIsPossible) GTEST_SKIP() << "it needs LISSOM_CHECKS";
  std::string wrong;
  for (uint64_t seed = 1; seed <= 30 && wrong.empty(); ++seed) {
    wrong = ScanScene(seed, Rule::kL1).Run();
  }
  EXPECT_NE(wrong.find("keys instead of"), std::string::npos) << wrong;
}

// Writes to the eventual database while servers 1 and 2 are cut off, so that
// some keys are only at fallbacks or at a minority of their owners.
class EventualFlush : public testing::TestWithParam<size_t> {
 protected:
  static constexpr int kKeys = 60;

  EventualFlush() {
    RunFor(absl::Seconds(1));
    for (const ServerNumber one : {1, 2}) {
      for (ServerNumber other = 3; other <= cluster_.size(); ++other) {
        cluster_.Cut(one, other, absl::InfiniteDuration());
        cluster_.Cut(other, one, absl::InfiniteDuration());
        cluster_.BreakLink(one, other);
        cluster_.BreakLink(other, one);
      }
    }
    RunFor(absl::Seconds(5));
    for (int i = 0; i < 2 * kKeys; ++i) {
      Call set = CallOn(i % kKeys);
      set.kind = Call::Kind::kSet;
      set.level.write = 1;
      // Half of the keys get a sibling on the other side.
      if (i < kKeys || i % 2 == 0) {
        EXPECT_OK(cluster_.CallAndWait(i < kKeys ? 3 : 1, set));
      }
    }
  }
  static Call CallOn(int key) {
    return {
        .key = absl::StrCat(key), .value = "", .database = Database::kEventual};
  }
  void RunFor(absl::Duration time) {
    cluster_.RunUntil(cluster_.world().now() + time);
  }
  absl::Status Flush() {
    KeyWalk walk;
    walk.model.database = Database::kEventual;
    walk.model.level = kEveryCopy;
    return RunWalk(cluster_, 1, std::move(walk)).status;
  }
  void ExpectThatAFlushLasts() {
    absl::Status status = Flush();
    for (int i = 0; i < 30 && !status.ok(); ++i) status = Flush();
    ASSERT_OK(status);
    RunFor(absl::Seconds(60));
    for (int i = 0; i < kKeys; ++i) {
      Call get = CallOn(i);
      get.level = kEveryCopy;
      get.all_versions = true;
      EXPECT_EQ(cluster_.CallAndWait(2, get).value().values.size(), 0U) << i;
    }
    EXPECT_EQ(cluster_.world().error, "");
  }

  SimulatedCluster cluster_{{.seed = TestSeed(), .servers = GetParam()}};
};

TEST_P(EventualFlush, FailsWhileAServerIsCutOff) {
  const absl::Status status = Flush();
  EXPECT_TRUE(absl::IsUnavailable(status)) << status;
  EXPECT_THAT(std::string(status.message()),
              testing::HasSubstr("does not answer"));
}

TEST_P(EventualFlush, NoKeyComesBackAfterANetworkPartition) {
  cluster_.EndCuts();
  ExpectThatAFlushLasts();
}

TEST_P(EventualFlush, NoKeyComesBackWhileCopiesMove) {
  cluster_.EndCuts();
  ASSERT_OK(cluster_.Join());
  ExpectThatAFlushLasts();
}

INSTANTIATE_TEST_SUITE_P(Servers, EventualFlush, testing::Values(3, 6));

}  // namespace
}  // namespace lissom::cluster::scan_scenario_test
