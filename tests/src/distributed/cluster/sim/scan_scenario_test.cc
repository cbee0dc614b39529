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
#include "gtest/gtest.h"
#include "src/distributed/cluster/keys/key_walk.h"
#include "tests/src/distributed/cluster/sim/simulated_cluster.h"
#include "tests/support/expect_ok.h"

namespace lissom::cluster::scan_scenario_test {
namespace {

using Keys = std::multiset<std::string>;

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
    walk.call = [this, at](const Call& call, absl::Duration,
                           SimulatedCluster::Answer done) {
      cluster_.Submit(at, call, std::move(done));
    };
    walk.compute = [this](std::function<void()> task) {
      cluster_.world().After(absl::ZeroDuration(), std::move(task));
    };
    walk.partitions = cluster_.map().partitions.size();
    walk.model.database = database_;
    std::optional<KeyWalkResult> result;
    WalkKeys(std::move(walk),
             [&](KeyWalkResult end) { result = std::move(end); });
    while (!result.has_value() && cluster_.world().error.empty()) {
      RunFor(absl::Milliseconds(2));
    }
    return result.value_or(KeyWalkResult());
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

}  // namespace
}  // namespace lissom::cluster::scan_scenario_test
