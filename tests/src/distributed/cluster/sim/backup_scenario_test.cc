// Backups of a simulated cluster, while clients write, replicas move and
// servers are killed.
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/record/strong_record.h"
#include "src/distributed/cluster/record/versions.h"
#include "src/distributed/cluster/restore/merge_sources.h"
#include "src/distributed/cluster/restore/restore_plan.h"
#include "src/distributed/cluster/restore/restore_source.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "tests/src/distributed/cluster/sim/simulated_cluster.h"
#include "tests/support/test_env.h"
#include "util/status_macros.h"

namespace lissom::cluster::backup_scenario_test {
namespace {

using ::testing::ElementsAre;
using ::testing::HasSubstr;
using Values = std::map<std::string, std::vector<std::string>>;  // By key.

// A key's life has up to three steps: it is set to "1", set to "2", and
// deleted. A step begins only when the one before was acknowledged.
struct Life {
  Database database = Database::kStrong;
  int begun = 0;
  int acknowledged = 0;
  std::optional<std::string> context = std::nullopt;
};
using Lives = std::map<std::string, Life>;

class Scene {
 public:
  Scene(uint64_t seed, size_t copies, Rule left_out = Rule::kNone)
      : cluster_({.seed = seed,
                  .servers = 4,
                  .copies = copies,
                  .voters = true,
                  .left_out = left_out}) {
    WriteLater();
    RunFor(absl::Seconds(3));
  }

  SimulatedCluster& cluster() { return cluster_; }
  Random& random() { return cluster_.world().random; }
  void RunFor(absl::Duration time) {
    cluster_.RunUntil(cluster_.world().now() + time);
  }
  template <typename Condition>
  void RunWhile(Condition condition) {
    for (int i = 0; i < 1200 && condition(); ++i)
      RunFor(absl::Milliseconds(50));
    EXPECT_FALSE(condition()) << "after a minute";
    EXPECT_EQ(cluster_.world().error, "");
  }

  void BeginBackup(ServerNumber at, const std::string& name,
                   bool majority = false) {
    RunWhile([&] { return !cluster_.control_of(at)->is_ready(); });
    name_ = name;
    at_command_ = lives_;
    result_.reset();
    cluster_.control_of(at)->controller().Backup(
        {.name = name, .majority = majority},
        [this](const BackupResult& result) {
          result_ = result.status();
          if (result.ok()) missing_ = *result;
        });
  }
  const std::vector<ServerNumber>& missing() const { return missing_; }
  void KillAndWait(ServerNumber server) {
    cluster_.Kill(server, /*power_cut=*/true);
    RunFor(absl::Seconds(7));
  }
  absl::Status AwaitResult() {
    RunWhile([this] { return !result_.has_value(); });
    return result_.value_or(absl::UnknownError("there is no result"));
  }

  // The worst moment for a move is just after the receiver has written its
  // part.
  void MoveReplicasToFirstPart() {
    RunWhile([this] { return !result_.has_value() && FindPart() == 0; });
    const ServerNumber first = FindPart();
    if (first == 0) return;
    const uint32_t weight = 3 * cluster_.map().servers[first - 1].weight;
    // While servers are down there may be no move.
    cluster_
        .Change({.kind = MapChange::Kind::kSetWeight,
                 .server = first,
                 .weight = weight})
        .IgnoreError();
  }

  const std::vector<std::string>& risks() const { return risks_; }

  // Describes a key that the backup has in an impossible state. Empty: none.
  // If parts are missing, only strong keys count.
  std::string FindWrongKey() {
    absl::StatusOr<Values> restored = ReadBackup();
    if (!restored.ok()) return restored.status().ToString();
    for (const auto& [key, life] : lives_) {
      if (!missing_.empty() && life.database == Database::kEventual) continue;
      const int first = at_command_[key].acknowledged;
      const std::vector<std::string>& values = (*restored)[key];
      if (values.empty() && first != 0 && life.begun != 3) {
        return key + " is lost";
      }
      for (const std::string& value : values) {
        const int step = value == "1" ? 1 : 2;
        if (step >= first && step <= life.begun) continue;
        return absl::StrCat(key, " is ", value, " after step ", first);
      }
    }
    return "";
  }

 private:
  bool HasPart(ServerNumber n) {
    const std::string path = absl::StrCat("/backups/", name_, "/server-", n);
    const auto info = cluster_.server(n).files()->GetFileInfo(path);
    return info.ok() && info->type == FileInfo::Type::kDirectory;
  }
  ServerNumber FindPart() {
    for (ServerNumber n = 1; n <= cluster_.size(); ++n) {
      if (HasPart(n)) return n;
    }
    return 0;
  }

  absl::StatusOr<Values> ReadBackup() {
    std::vector<RestoreSource> sources;
    for (ServerNumber n = 1; n <= cluster_.size(); ++n) {
      if (!HasPart(n)) continue;
      const auto files =
          cluster_.server(n).files()->CrashImageNow(CrashPolicy::SyncedOnly());
      LISSOM_ASSIGN_OR_RETURN(const std::vector<RestoreSource> part,
                              OpenSources(files, {"/backups/" + name_}));
      sources.insert(sources.end(), part.begin(), part.end());
    }
    LISSOM_ASSIGN_OR_RETURN(const RestorePlan plan,
                            RestorePlan::Make(std::move(sources)));
    risks_ = plan.risks();
    EXPECT_EQ(risks_.empty(), missing_.empty());
    Values values;
    const auto take = [&](std::string_view key, std::string_view record) {
      std::vector<std::string>& own = values[std::string(KeyOfRecord(key))];
      if (!KeyOfVersions(key).has_value()) {
        own.push_back(DecodeStrongRecord(record)->value.value_or(""));
        return absl::OkStatus();
      }
      const absl::StatusOr<StoredVersions> copy = DecodeVersions(record);
      for (const Version& version : copy->record.versions) {
        if (version.value.has_value()) own.push_back(*version.value);
      }
      return absl::OkStatus();
    };
    const Map map = *FixedMap({.addresses = {"new"}, .partitions = 64});
    MergeCounts counts;
    for (PartitionNumber p = 0; p < map.partitions.size(); ++p) {
      LISSOM_RETURN_IF_ERROR(MergeSources(plan, map, p, take, &counts));
    }
    return values;
  }

  void WriteLater() {
    cluster_.world().After(absl::Milliseconds(40), [this] {
      Write();
      WriteLater();
    });
  }

  void Write() {
    const std::string key =
        absl::StrCat("key", random().Uniform(lives_.size() * 2 + 1));
    Life& life = lives_[key];
    if (life.begun != life.acknowledged || life.begun == 3) return;
    if (life.begun == 0 && random().OneIn(2)) {
      life.database = Database::kEventual;
    }
    Call call;
    call.kind = ++life.begun == 3 ? Call::Kind::kDelete : Call::Kind::kSet;
    call.key = key;
    if (life.begun < 3) call.value = absl::StrCat(life.begun);
    call.database = life.database;
    call.context = life.context;
    if (life.database == Database::kEventual) call.level.write = 1;
    const auto after = static_cast<ServerNumber>(random().Uniform(4));
    cluster_.Submit(cluster_.NextUp(after), call,
                    [&life](const absl::StatusOr<Reply>& reply) {
                      if (!reply.ok()) return;
                      ++life.acknowledged;
                      if (!reply->context.empty())
                        life.context = reply->context;
                    });
  }

  Lives lives_;
  Lives at_command_;
  std::string name_;
  std::optional<absl::Status> result_;
  std::vector<ServerNumber> missing_;
  std::vector<std::string> risks_;
  SimulatedCluster cluster_;
};

TEST(BackupScenario, HasAllWritesWhileReplicasMoveAndServersAreKilled) {
  const uint64_t seed = TestSeed();
  for (uint64_t run = 0; run < Scaled(4, 2); ++run) {
    SCOPED_TRACE(run);
    Scene scene(seed + run, /*copies=*/run % 2 == 0 ? 3 : 1);
    SimulatedCluster& cluster = scene.cluster();
    // Fallbacks have foreign records when the backup begins.
    cluster.Kill(4, /*power_cut=*/true);
    scene.RunFor(absl::Seconds(2));
    cluster.Start(4);
    cluster.network().doubled = 20;
    scene.BeginBackup(1, "first");
    scene.MoveReplicasToFirstPart();
    const auto victim =
        static_cast<ServerNumber>(2 + scene.random().Uniform(3));
    cluster.Kill(victim, /*power_cut=*/scene.random().OneIn(2));
    scene.RunFor(absl::Seconds(1));
    cluster.Start(victim);
    absl::Status result = scene.AwaitResult();
    // With very few seeds a fault costs the first backup.
    if (!result.ok()) {
      scene.RunFor(absl::Seconds(30));
      scene.BeginBackup(victim, "second");
      result = scene.AwaitResult();
    }
    ASSERT_EQ(result, absl::OkStatus());
    EXPECT_EQ(scene.FindWrongKey(), "");
    scene.RunWhile([&] { return !cluster.has_settled(); });
    scene.RunWhile([&] { return !cluster.FindForeignRecord().empty(); });
  }
}

TEST(BackupScenario, LosesWritesWithoutThePause) {
  if (!LeftOutRule::kIsPossible) GTEST_SKIP() << "needs LISSOM_CHECKS";
  std::string wrong;
  for (uint64_t seed = 1; seed <= 20 && wrong.empty(); ++seed) {
    Scene scene(seed, /*copies=*/1, Rule::kP1);
    scene.BeginBackup(1, "first");
    scene.MoveReplicasToFirstPart();
    ASSERT_EQ(scene.AwaitResult(), absl::OkStatus());
    wrong = scene.FindWrongKey();
  }
  EXPECT_THAT(wrong, testing::StartsWith("key"));
}

TEST(BackupScenario, FailsByTheNameOfAServerThatDies) {
  Scene scene(TestSeed(), /*copies=*/3);
  scene.BeginBackup(1, "first");
  scene.cluster().Kill(4, /*power_cut=*/true);
  EXPECT_THAT(scene.AwaitResult().ToString(),
              HasSubstr("server 4: it does not answer"));
  EXPECT_EQ(scene.cluster().map().backup, "");
  scene.BeginBackup(2, "second");
  EXPECT_THAT(scene.AwaitResult().ToString(), HasSubstr("server 4 is down"));
}

// The server dies while replicas move. In some runs it does not count as down
// yet, and in some it comes back during the backup.
TEST(BackupScenario, AMajorityHasAllStrongWrites) {
  const uint64_t seed = TestSeed();
  for (uint64_t run = 0; run < Scaled(4, 4); ++run) {
    SCOPED_TRACE(run);
    Scene scene(seed + run, /*copies=*/3);
    SimulatedCluster& cluster = scene.cluster();
    const auto victim =
        static_cast<ServerNumber>(2 + scene.random().Uniform(3));
    const uint64_t version = cluster.map().version;
    ASSERT_EQ(cluster.Join(), absl::OkStatus());
    scene.RunWhile([&] { return cluster.map().version < version + 2; });
    cluster.Kill(victim, /*power_cut=*/true);
    if (run % 4 != 0) scene.RunFor(absl::Seconds(7));
    scene.BeginBackup(1, "first", /*majority=*/true);
    scene.MoveReplicasToFirstPart();
    if (run % 2 == 1) cluster.Start(victim);
    ASSERT_EQ(scene.AwaitResult(), absl::OkStatus());
    EXPECT_THAT(scene.missing(), ElementsAre(victim));
    EXPECT_EQ(scene.FindWrongKey(), "");
    EXPECT_THAT(scene.risks(),
                ElementsAre(HasSubstr("is missing"),
                            HasSubstr("Only writes to the eventual database")));
  }
}

TEST(BackupScenario, NeedsAMajorityOfEachPartition) {
  for (const Rule left_out : {Rule::kNone, Rule::kP3}) {
    if (left_out != Rule::kNone && !LeftOutRule::kIsPossible) continue;
    Scene scene(/*seed=*/1, /*copies=*/1, left_out);
    scene.KillAndWait(4);
    scene.BeginBackup(1, "first", /*majority=*/true);
    if (left_out == Rule::kNone) {
      EXPECT_THAT(scene.AwaitResult().ToString(), HasSubstr("no majority"));
      continue;
    }
    ASSERT_EQ(scene.AwaitResult(), absl::OkStatus());
    EXPECT_THAT(scene.FindWrongKey(), HasSubstr("is lost"));
  }
}

TEST(BackupScenario, IsCompleteWithoutASpareThatNeverHadData) {
  Scene scene(TestSeed(), /*copies=*/3);
  SimulatedCluster& cluster = scene.cluster();
  ASSERT_EQ(cluster.Join(/*weight=*/0), absl::OkStatus());
  scene.RunWhile([&] { return cluster.size() < 5; });
  scene.KillAndWait(4);  // The others write to fallbacks.
  cluster.Start(4);
  scene.KillAndWait(5);
  scene.BeginBackup(1, "first");
  ASSERT_EQ(scene.AwaitResult(), absl::OkStatus());
  EXPECT_THAT(scene.missing(), ElementsAre());
  EXPECT_EQ(scene.FindWrongKey(), "");
}

// Server 4 takes writes as a fallback and gives all its partitions up. A pause
// keeps it from handing those writes off before it dies.
void KillAFormerOwner(Scene& scene) {
  using Kind = MapChange::Kind;
  SimulatedCluster& cluster = scene.cluster();
  scene.KillAndWait(3);
  cluster.Change({.kind = Kind::kBeginBackup, .backup = "a", .backup_id = 1})
      .IgnoreError();
  scene.RunWhile([&] { return cluster.map().backup.empty(); });
  cluster.Start(3);
  cluster.Change({.kind = Kind::kSetWeight, .server = 4, .weight = 0})
      .IgnoreError();
  scene.RunWhile([&] { return Contains(PreferenceList(cluster.map(), 0), 4); });
  scene.KillAndWait(4);
  scene.RunWhile([&] { return !cluster.map().backup.empty(); });
  scene.RunFor(absl::Seconds(2));
}

TEST(BackupScenario, NeedsAServerThatOnceHadData) {
  Scene scene(TestSeed(), /*copies=*/1);
  KillAFormerOwner(scene);
  scene.BeginBackup(1, "first");
  EXPECT_THAT(scene.AwaitResult().ToString(), HasSubstr("add MAJORITY"));
}

TEST(BackupScenario, LosesWritesWithoutAServerThatOnceHadData) {
  if (!LeftOutRule::kIsPossible) GTEST_SKIP() << "needs LISSOM_CHECKS";
  std::string wrong;
  for (uint64_t seed = 1; seed <= 10 && wrong.empty(); ++seed) {
    Scene scene(seed, /*copies=*/1, Rule::kP2);
    KillAFormerOwner(scene);
    scene.BeginBackup(1, "first");
    ASSERT_EQ(scene.AwaitResult(), absl::OkStatus());
    wrong = scene.FindWrongKey();
  }
  EXPECT_THAT(wrong, testing::StartsWith("key"));
}

TEST(BackupScenario, ThePauseEndsWithoutItsCoordinator) {
  Scene scene(TestSeed(), /*copies=*/3);
  SimulatedCluster& cluster = scene.cluster();
  scene.BeginBackup(1, "first");
  scene.RunWhile([&] { return cluster.server(2).map().backup.empty(); });
  cluster.Kill(1, /*power_cut=*/true);
  scene.RunFor(absl::Seconds(10));
  EXPECT_EQ(cluster.map().backup, "first");
  scene.RunWhile([&] { return !cluster.map().backup.empty(); });
}

}  // namespace
}  // namespace lissom::cluster::backup_scenario_test
