// A full disk, and what servers report while they catch up. These scenarios run
// Forwarder, ReplicaCheck, ServerMeter and ReportTable together.
#include <cstdint>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "tests/src/distributed/cluster/sim/simulated_cluster.h"
#include "tests/support/test_env.h"

namespace lissom::cluster::health_scenario_test {
namespace {

using Kind = Call::Kind;
constexpr Database kDatabases[] = {Database::kStrong, Database::kEventual};

class Health : public testing::Test {
 protected:
  explicit Health(size_t servers = 3)
      : cluster_({.seed = TestSeed(), .servers = servers, .voters = true}) {}
  void TearDown() override { EXPECT_EQ(cluster_.world().error, ""); }

  Time now() { return cluster_.world().now(); }
  void Run(absl::Duration time) { cluster_.RunUntil(now() + time); }
  Controller& controller(ServerNumber number) {
    return cluster_.control_of(number)->controller();
  }

  void WriteAndRead(ServerNumber through, const std::string& value) {
    for (const Database database : kDatabases) {
      for (int i = 0; i < 12; ++i) {
        Call call = {.kind = Kind::kSet,
                     .key = absl::StrCat("key", i),
                     .value = value,
                     .database = database};
        ASSERT_EQ(cluster_.CallAndWait(through, call).status(),
                  absl::OkStatus());
        call.kind = Kind::kGet;
        const absl::StatusOr<Reply> read = cluster_.CallAndWait(through, call);
        ASSERT_EQ(read.status(), absl::OkStatus());
        EXPECT_EQ(read->value, value);
      }
    }
  }

  // What Member::AwaitSettled wants of the reports.
  bool SeemsHealed(ServerNumber to) {
    for (const ServerReport& report : controller(to).Reports()) {
      if (!report.is_known || report.refuses_writes ||
          report.partitions_to_repair != 0 || report.silent_servers != 0) {
        return false;
      }
    }
    return true;
  }
  void AwaitHealed(ServerNumber to) {
    const Time end = now() + absl::Seconds(30);
    while (!SeemsHealed(to) && now() < end) Run(absl::Milliseconds(5));
    ASSERT_TRUE(SeemsHealed(to));
  }
  void Restart(ServerNumber number) {
    cluster_.Start(number);
    const Time end = now() + absl::Seconds(10);
    while (!controller(number).ready() && now() < end)
      Run(absl::Milliseconds(1));
  }

  // Writes the key again as soon as a write has ended.
  void KeepWriting(Database database) {
    cluster_.Submit(
        1,
        {.kind = Kind::kSet, .key = "hot", .value = "", .database = database},
        [this, database](const absl::StatusOr<Reply>&) {
          cluster_.world().After({},
                                 [this, database] { KeepWriting(database); });
        });
  }

  // As in a server that is overloaded, and drops messages.
  void KeepDoubting(ServerNumber number, Time end) {
    if (now() >= end) return;
    controller(number).meter().Doubt();
    cluster_.world().After(absl::Milliseconds(5),
                           [this, number, end] { KeepDoubting(number, end); });
  }

  SimulatedCluster cluster_;
};

TEST_F(Health, AServerWithAFullDiskForwardsCallsAndRecovers) {
  WriteAndRead(1, "before");
  cluster_.server(3).FillDisk();
  Run(absl::Seconds(2));
  for (const ServerNumber through : {3, 1, 2}) {
    WriteAndRead(through, absl::StrCat("full", through));
    Run(absl::Seconds(3));
    EXPECT_TRUE(controller(through).UnheardServers().empty());
    EXPECT_TRUE(controller(through).Reports()[2].is_disk_full);
  }
  // It takes no part in plans.
  EXPECT_EQ(controller(1).DownServers(), std::vector<ServerNumber>{3});

  cluster_.server(3).FreeDisk();
  AwaitHealed(1);
  EXPECT_EQ(cluster_.FindUnequalCopy(), "");
  WriteAndRead(3, "after");
}

TEST_F(Health, BackupsAndSweepsNameAFullDisk) {
  Run(absl::Seconds(2));
  cluster_.server(3).FillDisk();
  Run(absl::Seconds(8));
  std::vector<std::string> errors;
  const auto note = [&](const absl::Status& status) {
    errors.push_back(status.ToString());
  };
  for (const ServerNumber through : {1, 3}) {
    controller(through).Backup(
        {.name = "monday", .timeout = absl::Seconds(1)},
        [&](const BackupResult& result) { note(result.status()); });
    controller(through).Sweep(absl::Seconds(1), note);
  }
  Run(absl::Seconds(8));
  EXPECT_EQ(errors.size(), 4u);
  for (const std::string& error : errors) {
    EXPECT_NE(error.find("the disk of server 3 is full"), std::string::npos)
        << error;
  }
}

// The others must not remember a heartbeat that the directory does not have.
TEST_F(Health, AFullDiskMakesNoDirectoryOld) {
  Run(absl::Seconds(2));
  cluster_.server(3).FillDisk();
  Run(absl::Seconds(8));
  cluster_.Kill(3, /*power_cut=*/true);
  Restart(3);
  AwaitHealed(3);
  EXPECT_EQ(cluster_.FailureOf(3), absl::OkStatus());
}

class HealthOfFive : public Health {
 protected:
  HealthOfFive() : Health(/*servers=*/5) {}
};

TEST_F(HealthOfFive, AFullDiskLetsNoCallFailAfterTwoSeconds) {
  WriteAndRead(1, "before");
  cluster_.server(1).FillDisk();
  Run(absl::Seconds(2));
  for (const ServerNumber through : {2, 1, 3, 1, 4, 5}) {
    WriteAndRead(through, absl::StrCat("full", through));
  }
}

TEST_F(Health, NoReportSaysHealedBeforeAServerHasWhatItMissed) {
  AwaitHealed(1);
  cluster_.Kill(3, /*power_cut=*/false);
  Run(absl::Milliseconds(20));
  WriteAndRead(1, "missed");
  Restart(3);
  EXPECT_FALSE(controller(3).caught_up());
  EXPECT_NE(cluster_.FindUnequalCopy(), "");
  Run(absl::Milliseconds(200));  // The links open.
  AwaitHealed(1);
  EXPECT_EQ(cluster_.FindUnequalCopy(), "");
  EXPECT_TRUE(controller(3).caught_up());
}

TEST_F(Health, TheCheckEndsUnderConstantWrites) {
  cluster_.network().spread = absl::Milliseconds(20);
  for (const Database database : kDatabases) KeepWriting(database);
  cluster_.Kill(3, /*power_cut=*/false);
  Run(absl::Seconds(1));
  Restart(3);
  AwaitHealed(3);
}

// A check has 128 requests, and as many answers.
TEST_F(Health, ConstantDoubtsCostFewMessagesAndNoReportSaysHealed) {
  AwaitHealed(3);
  const uint64_t before = cluster_.message_count();
  KeepDoubting(3, now() + absl::Minutes(1));
  for (int i = 0; i < 590; ++i) {
    Run(absl::Milliseconds(100));
    ASSERT_FALSE(SeemsHealed(3));
  }
  EXPECT_LT(cluster_.message_count() - before, 6000u);
  Run(absl::Seconds(1));
  AwaitHealed(3);
}

// Under constant writes a comparison takes several seconds.
TEST_F(Health, AServerCatchesUpInSpiteOfConstantDoubts) {
  cluster_.network().spread = absl::Milliseconds(20);
  for (const Database database : kDatabases) KeepWriting(database);
  cluster_.Kill(3, /*power_cut=*/false);
  Run(absl::Seconds(1));
  Restart(3);
  const Time end = now() + absl::Minutes(1);
  KeepDoubting(3, end);
  while (!controller(3).caught_up() && now() < end) Run(absl::Seconds(1));
  EXPECT_TRUE(controller(3).caught_up());
}

TEST_F(Health, AServerCatchesUpWhileAnotherIsDown) {
  WriteAndRead(1, "before");
  cluster_.Kill(2, /*power_cut=*/false);
  cluster_.Kill(3, /*power_cut=*/false);
  Restart(3);
  Run(absl::Seconds(10));
  EXPECT_TRUE(controller(3).caught_up());
  EXPECT_FALSE(SeemsHealed(3));
}

}  // namespace
}  // namespace lissom::cluster::health_scenario_test
