// A full disk stops only the writes that need space, on one server or on all.
#include <cstddef>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/map/plan.h"
#include "src/distributed/member/alarms.h"
#include "tests/src/distributed/cluster/sim/simulated_waits.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom::cluster::full_disks_test {
namespace {

using ::testing::HasSubstr;
using Kind = Call::Kind;
constexpr size_t kBytes = 40'000;
constexpr size_t kManyKeys = 200;

class Scene {
 public:
  Scene(size_t servers, Database database, const ScalingOptions& scaling = {})
      : cluster({.seed = TestSeed(),
                 .servers = servers,
                 .voters = true,
                 .scaling = scaling}),
        database_(database) {
    Wait(3);
  }
  ~Scene() { EXPECT_EQ(cluster.world().error, ""); }
  Scene(const Scene&) = delete;
  Scene& operator=(const Scene&) = delete;

  void Wait(int seconds) {
    cluster.RunUntil(cluster.world().now() + absl::Seconds(seconds));
  }
  Controller& controller() { return cluster.control_of(1)->controller(); }

  // The keys go through the servers in turn.
  absl::StatusOr<Reply> Do(Kind kind, size_t key, size_t bytes = 0) {
    Call call = {.kind = kind,
                 .key = absl::StrCat(key),
                 .value = std::string(bytes, 0),
                 .database = database_};
    for (char& c : call.value)
      c = static_cast<char>(cluster.world().random.Next());
    call.level = level;
    return cluster.CallAndWait(cluster.NextUp(key % cluster.size()), call);
  }
  size_t SizeOf(size_t key) {
    const absl::StatusOr<Reply> reply = Do(Kind::kGet, key);
    EXPECT_OK(reply);
    return reply.ok() ? reply->value.value_or("").size() : 1;
  }
  // Returns how many keys have fit.
  size_t FillAll() {
    for (ServerNumber n = 1; n <= cluster.size(); ++n)
      cluster.server(n).LimitSpace(2'000'000);
    size_t keys = 0;
    while (keys < 200 && Do(Kind::kSet, keys, kBytes).ok()) ++keys;
    Wait(8);
    EXPECT_THAT(keys, testing::AllOf(testing::Gt(30u), testing::Lt(60u)));
    return keys;
  }
  void Fill(const std::vector<ServerNumber>& servers) {
    for (size_t key = 1000; key < 1100; ++key)
      ASSERT_OK(Do(Kind::kSet, key, kBytes));
    for (const ServerNumber n : servers)
      cluster.server(n).LimitSpace(1'100'000);
    Wait(4);
  }
  // They are far more than a full server stores for the sake of reads.
  void SetManyKeys() {
    for (size_t key = 0; key < kManyKeys; ++key)
      ASSERT_OK(Do(Kind::kSet, key, kBytes));
    Wait(1);
  }
  void ExpectManyKeys(size_t bytes = kBytes) {
    for (size_t key = 0; key < kManyKeys; ++key) ASSERT_EQ(SizeOf(key), bytes);
  }

  SimulatedCluster cluster;
  Consistency level;

 private:
  const Database database_;
};

class FullDisks : public testing::TestWithParam<Database> {};
INSTANTIATE_TEST_SUITE_P(Both, FullDisks,
                         testing::Values(Database::kStrong,
                                         Database::kEventual));

TEST_P(FullDisks, ReadsAndDeletesGoOnAndWritesResume) {
  for (const size_t servers : {1, 3}) {
    Scene scene(servers, GetParam());
    const size_t keys = scene.FillAll();
    scene.cluster.Kill(1, /*power_cut=*/true);
    scene.cluster.Start(1);
    scene.Wait(3);
    for (const size_t key : {0, 1, 2, 1000}) {
      const absl::Status refusal = scene.Do(Kind::kSet, key, kBytes).status();
      EXPECT_TRUE(absl::IsUnavailable(refusal));
      EXPECT_THAT(refusal.ToString(), HasSubstr("is full"));
    }
    const std::vector<Alarm> alarms =
        FindAlarms(SimulatedStatus(scene.controller()));
    EXPECT_EQ(alarms.size(), servers);
    for (const Alarm& alarm : alarms) EXPECT_EQ(alarm.name, "disk_full");
    for (size_t key = 0; key < keys; ++key)
      EXPECT_EQ(scene.SizeOf(key), kBytes);
    for (size_t key = 0; key < keys / 3; ++key)
      ASSERT_OK(scene.Do(Kind::kDelete, key));
    scene.Wait(10);
    EXPECT_EQ(scene.SizeOf(0), 0u);
    for (const size_t key : {0, 1, 2})
      EXPECT_OK(scene.Do(Kind::kSet, key, kBytes));
  }
}

TEST_P(FullDisks, OneServerMissesWritesUntilDeletesHaveFreedSpace) {
  Scene scene(3, GetParam());
  SimulatedServer& small = scene.cluster.server(2);
  small.LimitSpace(1'100'000);
  for (size_t key = 0; key < 60; ++key)
    ASSERT_OK(scene.Do(Kind::kSet, key, kBytes));
  scene.Wait(10);
  for (size_t key = 0; key < 60; ++key) EXPECT_EQ(scene.SizeOf(key), kBytes);
  EXPECT_LT(small.db().GetMetrics().table_bytes, 1'200'000u);
  EXPECT_TRUE(scene.controller().DownServers().empty());
  for (size_t key = 0; key < 50; ++key) ASSERT_OK(scene.Do(Kind::kDelete, key));
  scene.Wait(30);
  EXPECT_EQ(DescribeUnhealthy(SimulatedStatus(scene.controller())), "");
  EXPECT_EQ(scene.cluster.FindUnequalCopy(), "");
}

TEST_P(FullDisks, AServerThatJoinsFreesSpace) {
  Scene scene(3, GetParam());
  scene.FillAll();
  ASSERT_OK(scene.cluster.Join());
  scene.Wait(30);
  EXPECT_EQ(DescribeUnhealthy(SimulatedStatus(scene.controller())), "");
  EXPECT_OK(scene.Do(Kind::kSet, 1000, kBytes));
}

TEST_P(FullDisks, MissedKeysAreReadWhileAnotherServerIsDown) {
  Scene scene(3, GetParam());
  // The full server has old values of some keys, and would repair them.
  for (size_t key = 0; key < kManyKeys; key += 2)
    ASSERT_OK(scene.Do(Kind::kSet, key, 1));
  scene.Fill({2});
  scene.SetManyKeys();
  scene.cluster.Kill(3, /*power_cut=*/true);
  scene.ExpectManyKeys();
  scene.Wait(40);  // The full server passes its leads on.
  scene.ExpectManyKeys();
}

TEST(FullDisksOfStrongKeys, AValueThatMayVanishIsNotReadButDeleted) {
  Scene scene(3, Database::kStrong);
  scene.Fill({2});
  scene.SetManyKeys();
  // No server remembers which writes have finished.
  for (const ServerNumber n : {1, 2, 3})
    scene.cluster.Kill(n, /*power_cut=*/true);
  for (const ServerNumber n : {1, 2}) scene.cluster.Start(n);
  scene.Wait(10);
  size_t refused = 0;
  for (size_t key = 0; key < kManyKeys; ++key) {
    const absl::Status status = scene.Do(Kind::kGet, key).status();
    if (!status.ok()) {
      ++refused;
      ASSERT_THAT(status.ToString(),
                  HasSubstr("value, and the disk of server 2 is full"));
    }
    ASSERT_OK(scene.Do(Kind::kDelete, key));
  }
  EXPECT_GT(refused, 0u);
  scene.ExpectManyKeys(0);
}

TEST(FullDisksOfEventualKeys, OnlyAStrictReadNeedsToRepairAllCopies) {
  Scene scene(3, Database::kEventual);
  scene.Fill({2});
  scene.SetManyKeys();
  scene.level.read = Consistency::kAll;
  scene.ExpectManyKeys();
  scene.level.strict = true;
  EXPECT_THAT(scene.Do(Kind::kGet, 0).status().ToString(),
              HasSubstr("the disk of server 2 is full"));
}

TEST(FullDisksOfEventualKeys, FallbacksStandInForFullOwners) {
  Scene scene(5, Database::kEventual);
  scene.Fill({1, 2, 3});
  scene.SetManyKeys();
  scene.ExpectManyKeys();
  for (size_t key = 0; key < kManyKeys; key += 2) {
    ASSERT_OK(scene.Do(Kind::kDelete, key));
    ASSERT_EQ(scene.SizeOf(key), 0u);
  }
  for (const ServerNumber n : {1, 2, 3}) scene.cluster.server(n).LimitSpace(0);
  scene.Wait(30);
  EXPECT_EQ(scene.cluster.FindForeignRecord(), "");
  for (size_t key = 0; key < kManyKeys; ++key)
    ASSERT_EQ(scene.SizeOf(key), key % 2 * kBytes);
}

TEST(FullDisksOfEventualKeys, OneCopyThatIsReadHasWhatAllWereSent) {
  Scene scene(4, Database::kEventual);
  scene.Fill({2});
  scene.level = {.read = 1, .write = Consistency::kAll};
  scene.SetManyKeys();
  scene.ExpectManyKeys();
}

TEST(FullDisksAndSpares, AFullServerIsReplacedIfTheOthersAreAMajority) {
  Scene scene(3, Database::kStrong, {.replace_after = absl::Seconds(10)});
  ASSERT_OK(scene.Do(Kind::kSet, 1, kBytes));
  ASSERT_OK(scene.cluster.Join(/*weight=*/0));
  scene.Wait(5);
  scene.Fill({1, 2});
  scene.Wait(20);
  ASSERT_NE(scene.cluster.map().Find(1), nullptr);
  scene.cluster.server(2).LimitSpace(0);
  scene.Wait(40);
  EXPECT_EQ(scene.cluster.map().Find(1), nullptr);
  EXPECT_EQ(scene.cluster.FindOpenMove(), "");
  EXPECT_EQ(scene.SizeOf(1), kBytes);
}

TEST(FullDisksOfStrongKeys, AValueMayBecomeSmaller) {
  Scene scene(3, Database::kStrong);
  scene.FillAll();
  EXPECT_OK(scene.Do(Kind::kSet, 0, kBytes - 1));
  EXPECT_EQ(scene.SizeOf(0), kBytes - 1);
}

TEST(NearlyFullDisks, ALeaveIsRefusedWithTheFiguresAndMovesWaitForSpace) {
  Scene scene(4, Database::kStrong);
  const auto set_use = [&](DiskUse use) {
    for (ServerNumber n = 1; n <= 4; ++n)
      scene.cluster.server(n).disk_use() = use;
    scene.Wait(3);
  };
  const MapChange leave = {.kind = MapChange::Kind::kLeave, .server = 4};
  set_use({93, 93});
  EXPECT_THAT(
      scene.controller().CheckChange(leave).ToString(),
      HasSubstr(
          "93 % full with 48 partitions, and would be 124 % full with 64"));
  set_use({97, 1});  // Other programs use the disk.
  EXPECT_OK(scene.controller().CheckChange(leave));
  set_use({96, 96});
  ASSERT_OK(scene.cluster.Change(leave));
  scene.Wait(10);
  EXPECT_EQ(CountOpenMoves(scene.cluster.map()), 48u);
  set_use({50, 50});
  scene.Wait(20);
  EXPECT_EQ(scene.cluster.map().Find(4), nullptr);
}

}  // namespace
}  // namespace lissom::cluster::full_disks_test
