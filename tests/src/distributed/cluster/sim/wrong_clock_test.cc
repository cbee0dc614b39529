// One wrong clock neither deletes keys nor keeps them (rules E3 and E4).
#include <cstdint>
#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "tests/src/distributed/cluster/sim/simulated_cluster.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom::cluster::wrong_clock_test {
namespace {

constexpr absl::Duration kDay = absl::Hours(24);
constexpr int kKeys = 30;

class Scene {
 public:
  explicit Scene(Rule left_out = Rule::kNone, size_t servers = 3)
      : cluster({.seed = TestSeed(),
                 .servers = servers,
                 .voters = true,
                 .left_out = left_out}) {
    Wait(4);
  }
  ~Scene() { EXPECT_EQ(cluster.world().error, ""); }
  Scene(const Scene&) = delete;
  Scene& operator=(const Scene&) = delete;

  void Wait(double seconds) {
    cluster.RunUntil(cluster.world().now() + absl::Seconds(seconds));
  }
  void SetClock(ServerNumber number, absl::Duration error) {
    cluster.server(number).clock()->jump = shift + error;
  }
  HealthChecks& HealthOf(ServerNumber number) {
    return cluster.control_of(number)->controller().health();
  }
  // The server computes the expiry, as it does for its clients.
  absl::Status Set(ServerNumber number, int key, absl::Duration life,
                   Database database = Database::kStrong) {
    Call set = {.kind = Call::Kind::kSet,
                .key = absl::StrCat(key),
                .value = "",
                .database = database};
    const absl::Time now = HealthOf(number).clock()->Now();
    set.time_ms = static_cast<uint64_t>(absl::ToUnixMillis(now));
    set.expiry_ms = static_cast<uint64_t>(absl::ToUnixMillis(now + life));
    set.level = level;
    return cluster.CallAndWait(number, set).status();
  }
  void SetAll(ServerNumber number, absl::Duration life) {
    for (int key = 0; key < kKeys; ++key) ASSERT_OK(Set(number, key, life));
  }
  absl::StatusOr<Reply> Get(ServerNumber number, int key,
                            Database database = Database::kStrong) {
    Call get = {.key = absl::StrCat(key), .value = "", .database = database};
    get.time_ms = static_cast<uint64_t>(
        absl::ToUnixMillis(HealthOf(number).clock()->Now()));
    get.level = level;
    return cluster.CallAndWait(number, get);
  }
  bool Has(ServerNumber number, int key, Database database) {
    const absl::StatusOr<Reply> reply = Get(number, key, database);
    EXPECT_OK(reply);
    return reply.ok() && reply->value.has_value();
  }
  int Count(ServerNumber number) {
    int count = 0;
    for (int key = 0; key < kKeys; ++key) {
      const absl::StatusOr<Reply> reply = Get(number, key);
      EXPECT_OK(reply);
      if (reply.ok() && reply->value.has_value()) ++count;
    }
    return count;
  }
  void Restart(ServerNumber number) {
    cluster.Kill(number, /*power_cut=*/false);
    cluster.Start(number);
    while (!cluster.control_of(number)->is_ready()) Wait(0.0001);
  }

  SimulatedCluster cluster;
  Consistency level = {};
  absl::Duration shift;  // Of the right time from that of the world.
};

TEST(WrongClock, AJumpAheadDeletesNothing) {
  for (const Rule left_out : {Rule::kNone, Rule::kE3}) {
    Scene scene(left_out);
    scene.SetAll(1, 30 * kDay);
    scene.SetClock(2, 400 * kDay);
    scene.Count(2);  // Before any server can have noticed it.
    scene.Wait(20);
    if (left_out == Rule::kNone) {
      const int64_t error_ms =
          scene.HealthOf(3).SickServers()[2].clock_error_ms;
      EXPECT_EQ((absl::Milliseconds(error_ms) + absl::Hours(1)) / kDay, 400);
    }
    scene.SetClock(2, absl::ZeroDuration());
    scene.Wait(1);
    EXPECT_EQ(scene.Count(1) == kKeys, left_out == Rule::kNone);
    EXPECT_TRUE(scene.HealthOf(3).SickServers().empty());
  }
}

TEST(WrongClock, AClockThatIsBehindSetsTheRightExpiry) {
  Scene scene(Rule::kNone, /*servers=*/5);
  scene.SetClock(5, -kDay);
  scene.SetAll(5, absl::Seconds(10));
  scene.Wait(5);
  EXPECT_EQ(scene.Count(1), kKeys);
  scene.Wait(7);
  EXPECT_EQ(scene.Count(5), 0);
}

TEST(WrongClock, AServerThatStartsWithOneLearnsTheTimeFromOneOther) {
  Scene scene;
  scene.SetAll(1, 30 * kDay);
  scene.cluster.Kill(3, /*power_cut=*/false);
  scene.SetClock(2, 400 * kDay);
  scene.Restart(2);
  EXPECT_EQ(scene.Count(2), kKeys);
  scene.Wait(20);
  EXPECT_EQ(scene.Count(1), kKeys);
}

TEST(WrongClock, TwoNewProcessesThatDisagreeWaitForTheThird) {
  for (const Rule left_out : {Rule::kNone, Rule::kE4}) {
    Scene scene(left_out);
    scene.SetAll(1, 30 * kDay);
    for (const ServerNumber number : {1, 2, 3})
      scene.cluster.Kill(number, /*power_cut=*/false);
    scene.SetClock(2, 400 * kDay);
    scene.cluster.Start(1);
    scene.cluster.Start(2);
    scene.Wait(20);
    if (left_out == Rule::kNone) {
      EXPECT_TRUE(scene.HealthOf(1).SickServers()[2].lacks_time);
      EXPECT_TRUE(absl::IsUnavailable(scene.Get(2, 0).status()));
      EXPECT_TRUE(absl::IsUnavailable(scene.Set(2, kKeys, kDay)));
      EXPECT_TRUE(
          absl::IsUnavailable(scene.Set(2, kKeys, kDay, Database::kEventual)));
      Call list = {.kind = Call::Kind::kList, .key = "", .value = ""};
      list.page.records = 10;
      EXPECT_TRUE(
          absl::IsUnavailable(scene.cluster.CallAndWait(2, list).status()));
      const Call set = {.kind = Call::Kind::kSet, .key = "k", .value = ""};
      EXPECT_OK(scene.cluster.CallAndWait(2, set));
    }
    scene.cluster.Start(3);
    scene.Wait(3);
    EXPECT_EQ(scene.Count(1) == kKeys, left_out == Rule::kNone);
  }
}

TEST(WrongClock, AnExpiryFromBeforeTheFirstAnswerIsRefused) {
  Scene scene;
  scene.SetClock(2, kDay);
  scene.Restart(2);
  const auto stamp = static_cast<uint64_t>(
      absl::ToUnixMillis(scene.HealthOf(2).clock()->Now()));
  scene.Wait(1);
  Call set = {.kind = Call::Kind::kSet,
              .key = "k",
              .value = "",
              .database = Database::kEventual};
  set.time_ms = stamp;
  set.expiry_ms = stamp + 1000;
  EXPECT_TRUE(absl::IsUnavailable(scene.cluster.CallAndWait(2, set).status()));
  EXPECT_OK(scene.Set(2, 0, kDay, Database::kEventual));
}

TEST(WrongClock, TheMajorityMayMoveTheTime) {
  Scene scene;
  scene.SetAll(1, kDay);
  scene.SetClock(1, 2 * kDay);
  scene.SetClock(3, 2 * kDay);
  scene.Wait(2);
  EXPECT_EQ(scene.Count(2), 0);
  EXPECT_LT(scene.HealthOf(1).SickServers()[2].clock_error_ms, 0);
}

TEST(WrongClock, ASingleServerBelievesItsOwn) {
  Scene scene(Rule::kNone, /*servers=*/1);
  scene.SetAll(1, kDay);
  scene.SetClock(1, 2 * kDay);
  EXPECT_EQ(scene.Count(1), 0);
}

// The first of two servers starts alone, with this error of its clock.
void StartFirstAlone(Scene& scene, absl::Duration error) {
  ASSERT_OK(scene.cluster.Join());
  scene.Wait(5);
  // The world begins in 1970, and no clock can be behind that.
  if (error < absl::ZeroDuration()) {
    scene.shift = -2 * error;
    for (const ServerNumber number : {1, 2})
      scene.SetClock(number, absl::ZeroDuration());
    scene.Wait(5);
  }
  for (const ServerNumber number : {1, 2})
    scene.cluster.Kill(number, /*power_cut=*/false);
  scene.SetClock(1, error);
  scene.cluster.Start(1);
  scene.Wait(10);
}

TEST(WrongClock, OneThatIsCorrectedWithoutAMajorityCostsNoNewKey) {
  Scene scene(Rule::kNone, /*servers=*/1);
  StartFirstAlone(scene, -kDay);
  scene.SetClock(1, absl::ZeroDuration());
  scene.Wait(3);
  scene.SetAll(1, absl::Hours(1));
  EXPECT_EQ(scene.Count(1), kKeys);
  EXPECT_TRUE(scene.HealthOf(1).SickServers()[1].lacks_time);
  scene.cluster.Start(2);
  scene.Wait(5);
  EXPECT_EQ(scene.Count(2), kKeys);
  EXPECT_TRUE(scene.HealthOf(1).SickServers().empty());
}

TEST(WrongClock, AJumpWithoutAMajorityDeletesNothing) {
  Scene scene(Rule::kNone, /*servers=*/1);
  StartFirstAlone(scene, absl::ZeroDuration());
  scene.SetAll(1, absl::Hours(1));
  scene.SetClock(1, kDay);
  EXPECT_EQ(scene.Count(1), kKeys);
  scene.Wait(10);
  scene.cluster.Start(2);
  scene.Wait(5);
  EXPECT_EQ(scene.Count(1), kKeys);
}

TEST(WrongClock, OneThatIsAheadAtAStartAloneIsBelievedWithAnAlarm) {
  for (const Database database : {Database::kStrong, Database::kEventual}) {
    Scene scene(Rule::kNone, /*servers=*/1);
    ASSERT_OK(scene.Set(1, 0, 2 * kDay, database));
    ASSERT_OK(scene.Set(1, 1, absl::Hours(1), database));
    StartFirstAlone(scene, kDay);
    EXPECT_FALSE(scene.Has(1, 1, database));
    ASSERT_OK(scene.Set(1, 2, absl::Seconds(5), database));
    for (const int key : {0, 2}) EXPECT_TRUE(scene.Has(1, key, database));
    EXPECT_TRUE(scene.HealthOf(1).SickServers()[1].lacks_time);
    scene.Wait(6);
    EXPECT_FALSE(scene.Has(1, 2, database));
    scene.Restart(1);
    scene.Wait(10);
    EXPECT_TRUE(scene.Has(1, 0, database));
    scene.cluster.Start(2);
    scene.Wait(5);
    scene.SetClock(1, absl::ZeroDuration());
    scene.Wait(5);
    EXPECT_TRUE(scene.Has(2, 0, database));
    EXPECT_TRUE(scene.HealthOf(1).SickServers().empty());
  }
}

TEST(WrongClock, OneThatIsBehindAtAStartWithoutAMajorityCostsNoNewKey) {
  Scene scene(Rule::kNone, /*servers=*/1);
  StartFirstAlone(scene, -kDay);
  scene.SetAll(1, absl::Hours(1));
  scene.SetClock(1, absl::ZeroDuration());
  scene.cluster.Start(2);
  scene.Wait(5);
  EXPECT_EQ(scene.Count(2), kKeys);
}

TEST(WrongClock, OneThatWasAheadAtTheLastStartAloneIsForgotten) {
  Scene scene(Rule::kNone, /*servers=*/1);
  StartFirstAlone(scene, kDay);
  scene.SetClock(1, absl::ZeroDuration());
  scene.Restart(1);
  scene.Wait(5);
  EXPECT_EQ(scene.HealthOf(1).clock()->KnownMs(),
            scene.cluster.server(1).wall_ms());
}

TEST(WrongClock, AStartAloneServesNoKeyThatHasExpiredMeanwhile) {
  for (const bool has_rebooted : {false, true}) {
    for (const bool is_router : {false, true}) {
      Scene scene(Rule::kNone, /*servers=*/1);
      ASSERT_OK(scene.cluster.Join(is_router ? 0 : Server::kUsualWeight));
      scene.Wait(5);
      scene.SetAll(1, absl::Minutes(1));
      for (const ServerNumber number : {1, 2})
        scene.cluster.Kill(number, /*power_cut=*/false);
      scene.Wait(120);
      if (has_rebooted)
        scene.cluster.server(1).clock()->slept = absl::Minutes(2);
      scene.cluster.Start(1);
      scene.Wait(10);
      EXPECT_EQ(scene.Count(1), 0);
      EXPECT_TRUE(scene.HealthOf(1).SickServers()[1].lacks_time);
    }
  }
}

TEST(WrongClock, AStoredTimeThatIsAheadDeletesNothing) {
  Scene scene(Rule::kNone, /*servers=*/1);
  StartFirstAlone(scene, -kDay);
  Call call = {.kind = Call::Kind::kSet, .key = "0", .value = ""};
  const absl::Time own = scene.cluster.server(1).clock()->Now();
  call.expiry_ms =
      static_cast<uint64_t>(absl::ToUnixMillis(own + absl::Hours(1)));
  ASSERT_OK(scene.cluster.CallAndWait(1, call));
  const absl::StatusOr<Reply> fetched = scene.cluster.CallAndWait(
      1, {.kind = Call::Kind::kFetch, .key = "0", .value = ""});
  ASSERT_OK(fetched);
  EXPECT_TRUE(fetched->value.has_value());
  EXPECT_TRUE(fetched->unconfirmed.Contain(call.expiry_ms));
}

TEST(WrongClock, AfterAJumpAServerWithoutTheOthersStillSetsExpiries) {
  Scene scene;
  scene.level = {.read = 1, .write = 1};
  ASSERT_OK(scene.Set(2, 0, absl::Hours(1), Database::kEventual));
  for (const ServerNumber number : {1, 3})
    scene.cluster.Kill(number, /*power_cut=*/false);
  scene.SetClock(2, kDay);
  scene.Wait(5);
  ASSERT_OK(scene.Set(2, 1, absl::Hours(1), Database::kEventual));
  EXPECT_TRUE(scene.Has(2, 0, Database::kEventual));
  // The later time turns out to be right.
  for (const ServerNumber number : {1, 3}) {
    scene.SetClock(number, kDay);
    scene.cluster.Start(number);
  }
  scene.Wait(10);
  EXPECT_FALSE(scene.Has(2, 0, Database::kEventual));
  EXPECT_TRUE(scene.Has(2, 1, Database::kEventual));
}

TEST(WrongClock, AfterASleepTheRememberedTimeIsNeverUsed) {
  Scene scene;
  const absl::Duration sleep = absl::Seconds(30);
  scene.cluster.server(2).PauseUntil(scene.cluster.world().now() + sleep);
  scene.Wait(29.999);
  scene.cluster.server(2).clock()->slept = sleep - absl::Milliseconds(1);
  ClusterClock& clock = *scene.HealthOf(2).clock();
  for (int i = 0; i < 500; ++i) {
    const uint64_t right_ms = scene.cluster.server(1).wall_ms();
    ASSERT_GT(clock.KnownMs().value_or(right_ms) + 2000, right_ms);
    scene.Wait(0.001);
  }
  EXPECT_TRUE(clock.KnownMs().has_value());
}

}  // namespace
}  // namespace lissom::cluster::wrong_clock_test
