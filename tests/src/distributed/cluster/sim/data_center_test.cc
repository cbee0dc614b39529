// Local quorums in the simulator. Servers 1 and 2 are in one data centre, 3 and
// 4 in the second, and 5 and 6 in the third.
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/controller/relocation.h"
#include "tests/src/distributed/cluster/sim/simulated_cluster.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom::cluster::data_center_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::UnorderedElementsAre;

constexpr Consistency kLocal = {.read = Consistency::kLocalQuorum,
                                .write = Consistency::kLocalQuorum};
constexpr Consistency kStrictlyLocal = {.read = Consistency::kLocalQuorum,
                                        .write = Consistency::kLocalQuorum,
                                        .strict = true};
constexpr Consistency kEach = {.read = Consistency::kEachQuorum,
                               .write = Consistency::kEachQuorum};
constexpr Consistency kEverywhere = {.read = Consistency::kAll, .strict = true};
constexpr int kKeys = 12;

std::string KeyOf(int number) { return absl::StrCat("key", number); }

Call GetOf(const std::string& key, const Consistency& level) {
  return {.key = key,
          .value = "",
          .database = Database::kEventual,
          .level = level,
          .all_versions = true};
}

Call SetOf(const std::string& key, const std::string& value,
           const Consistency& level) {
  return {.kind = Call::Kind::kSet,
          .key = key,
          .value = value,
          .database = Database::kEventual,
          .level = level};
}

class DataCenterTest : public testing::Test {
 protected:
  DataCenterTest() {
    for (ServerNumber server = 1; server <= 6; ++server) {
      Relocate(server, absl::StrCat("dc", (server + 1) / 2));
    }
    Settle();
  }
  void TearDown() override { EXPECT_EQ(cluster_.world().error, ""); }

  void Relocate(ServerNumber server, const std::string& data_center) {
    const MapChange change =
        FindRelocation(cluster_.map(), server, {.data_center = data_center})
            .value();
    ASSERT_OK(cluster_.Change(change));
  }
  void Wait(absl::Duration time) {
    cluster_.RunUntil(cluster_.world().now() + time);
  }
  void Settle() {
    for (int i = 0; i < 600 && !cluster_.has_settled(); ++i) {
      Wait(absl::Milliseconds(100));
    }
    ASSERT_EQ(cluster_.FindOpenMove(), "");
  }
  void Heal() {
    cluster_.EndCuts();
    Settle();
    const auto find_fault = [this] {
      return cluster_.FindForeignRecord() + cluster_.FindUnequalCopy();
    };
    for (int i = 0; i < 60 && !find_fault().empty(); ++i)
      Wait(absl::Seconds(1));
    EXPECT_EQ(find_fault(), "");
  }
  void CutOffTheFirst() {
    const Time end = cluster_.world().now() + absl::Hours(1);
    for (const ServerNumber inside : {1, 2}) {
      for (const ServerNumber outside : {3, 4, 5, 6}) {
        cluster_.Cut(inside, outside, end);
        cluster_.Cut(outside, inside, end);
      }
    }
  }

  Reply Submit(ServerNumber server, const Call& call) {
    const absl::StatusOr<Reply> reply = cluster_.CallAndWait(server, call);
    EXPECT_OK(reply) << call.key << " at " << server;
    return reply.ok() ? *reply : Reply();
  }
  const PartitionMap& PartitionOf(const std::string& key) const {
    const Map& map = cluster_.map();
    return map.partitions[map.PartitionOf(HashSlotOf(key))];
  }

  SimulatedCluster cluster_{
      {.seed = TestSeed(), .servers = 6, .late_maps = false}};
};

TEST_F(DataCenterTest, EachGetsOneReplicaOfEveryPartition) {
  for (const PartitionMap& partition : cluster_.map().partitions) {
    std::set<ServerNumber> centers;
    for (const ServerNumber owner : partition.owners()) {
      centers.insert((owner + 1) / 2);
    }
    EXPECT_EQ(centers.size(), 3u);
  }
}

// The first calls come before any server has noticed the cut.
TEST_F(DataCenterTest, BothSidesOfACutWorkAndThenBecomeEqual) {
  for (int i = 0; i < kKeys; ++i) Submit(1, SetOf(KeyOf(i), "before", kEach));
  CutOffTheFirst();
  for (int i = 0; i < kKeys; ++i) {
    const std::string key = KeyOf(i);
    EXPECT_THAT(Submit(2, GetOf(key, kStrictlyLocal)).values,
                ElementsAre("before"));
    EXPECT_FALSE(Submit(1, SetOf(key, "inside", kLocal)).has_fallback);
    Submit(3, SetOf(key, "outside", kStrictlyLocal));
    EXPECT_THAT(Submit(2, GetOf(key, kLocal)).values, ElementsAre("inside"));
    EXPECT_THAT(Submit(4, GetOf(key, kLocal)).values, ElementsAre("outside"));
  }
  for (const ServerNumber server : {1, 5}) {
    EXPECT_EQ(
        cluster_.CallAndWait(server, GetOf("key0", kEach)).status().code(),
        absl::StatusCode::kUnavailable);
    EXPECT_THAT(
        cluster_.CallAndWait(server, SetOf("other", "", kEach)).status().code(),
        ::testing::AnyOf(absl::StatusCode::kUnknown,
                         absl::StatusCode::kUnavailable));
  }
  Heal();
  for (int i = 0; i < kKeys; ++i) {
    EXPECT_THAT(Submit(6, GetOf(KeyOf(i), kStrictlyLocal)).values,
                UnorderedElementsAre("inside", "outside"));
  }
}

TEST_F(DataCenterTest, OnlyALocalFallbackCountsForALocalOwner) {
  Submit(1, SetOf("old", "value", kEach));
  const auto other_than_owner = [this](const std::string& key) {
    return PartitionOf(key).IsOwner(1) ? 2u : 1u;
  };
  const ServerNumber caller = other_than_owner("old");
  cluster_.Kill(3 - caller, /*power_cut=*/false);
  Wait(absl::Seconds(1));
  // The fallback has nothing, so the read waits for the remote owners.
  EXPECT_THAT(Submit(caller, GetOf("old", kLocal)).values,
              ElementsAre("value"));
  // A remote owner coordinates these, and its own data centre must not count.
  EXPECT_TRUE(absl::IsUnavailable(
      cluster_.CallAndWait(caller, SetOf("old", "no", kStrictlyLocal))
          .status()));
  EXPECT_TRUE(Submit(caller, SetOf("old", "new", kLocal)).has_fallback);
  CutOffTheFirst();
  EXPECT_THAT(Submit(caller, GetOf("old", kLocal)).values, ElementsAre("new"));
  cluster_.Start(3 - caller);
  Heal();
  EXPECT_THAT(Submit(5, GetOf("old", kEverywhere)).values, ElementsAre("new"));
}

TEST_F(DataCenterTest, OneWithoutAReplicaNeedsAMajority) {
  Relocate(1, "dc0");
  Settle();
  int key = 0;
  while (PartitionOf(KeyOf(key)).IsOwner(1)) ++key;
  const std::vector<ServerNumber> owners = PartitionOf(KeyOf(key)).owners();
  cluster_.Kill(owners[0], /*power_cut=*/false);
  Wait(absl::Seconds(1));
  Submit(1, SetOf(KeyOf(key), "value", kStrictlyLocal));
  EXPECT_THAT(Submit(1, GetOf(KeyOf(key), kStrictlyLocal)).values,
              ElementsAre("value"));
  cluster_.Kill(owners[1], /*power_cut=*/false);
  Wait(absl::Seconds(1));
  EXPECT_TRUE(absl::IsUnavailable(
      cluster_.CallAndWait(1, SetOf(KeyOf(key), "no", kStrictlyLocal))
          .status()));
}

// The replicas move within the first data centre, and then out of it.
TEST_F(DataCenterTest, NoWriteIsLostWhileReplicasMove) {
  int written = 0;
  const auto write_until_settled = [&](bool stays_local) {
    for (int i = 0; i < 2000 && !cluster_.has_settled(); ++i) {
      const std::string key = KeyOf(written);
      if (cluster_.CallAndWait(1, SetOf(key, key, kStrictlyLocal)).ok()) {
        ++written;
        if (!stays_local) continue;
        EXPECT_THAT(Submit(2, GetOf(key, kStrictlyLocal)).values,
                    ElementsAre(key));
      }
      Wait(absl::Milliseconds(5));
    }
  };
  for (const ServerNumber server : {1, 2}) {
    ASSERT_OK(cluster_.Change(
        {.kind = MapChange::Kind::kSetWeight, .server = server, .weight = 0}));
    write_until_settled(/*stays_local=*/server == 1);
  }
  EXPECT_GT(written, 10);
  Heal();
  for (int i = 0; i < written; ++i) {
    EXPECT_THAT(Submit(4, GetOf(KeyOf(i), kEverywhere)).values,
                testing::Contains(KeyOf(i)));
  }
}

// Many writes are under way whenever server 1 loses a replica.
TEST_F(DataCenterTest, AFormerOwnerDoesNotCountAsAFallback) {
  ASSERT_OK(cluster_.Change(
      {.kind = MapChange::Kind::kSetWeight, .server = 1, .weight = 0}));
  int acknowledged = 0;
  for (int i = 0; i < 5000 && !cluster_.has_settled();) {
    for (const int end = i + 6; i < end; ++i) {
      cluster_.Submit(i % 2 == 0 ? 1 : 2, SetOf(KeyOf(i), "", kStrictlyLocal),
                      [&](const absl::StatusOr<Reply>& reply) {
                        if (!reply.ok()) return;
                        ++acknowledged;
                        EXPECT_FALSE(reply->has_fallback);
                      });
    }
    Wait(absl::Milliseconds(3));
  }
  Wait(absl::Seconds(3));
  EXPECT_GT(acknowledged, 10);
}

}  // namespace
}  // namespace lissom::cluster::data_center_test
