// A server whose directory was changed from outside must not count for a
// majority. The planted bug is a start without CheckIsUnchanged.
#include <cstddef>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/repair.h"
#include "src/distributed/cluster/store/outside_change.h"
#include "src/distributed/member/changed_directory.h"
#include "tests/src/distributed/cluster/sim/simulated_cluster.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom::cluster::changed_directory_scenario_test {
namespace {

constexpr int kKeys = 20;

// The values fill several blocks, so a repair keeps the server's heartbeats.
std::string ValueOf(int key) {
  return absl::StrCat("<value ", key, ">", std::string(1000, 'v'));
}

// Server 3 misses all writes, so servers 1 and 2 have the only copies.
class ChangedDirectoryScenario : public testing::TestWithParam<bool> {
 protected:
  void SetUp() override {
    for (const ServerNumber number : {1, 2, 3}) {
      ASSERT_OK(StoreDatabaseId(cluster_.server(number).db()));
    }
    Wait();
    cluster_.Kill(3, /*power_cut=*/false);
  }
  void TearDown() override { EXPECT_EQ(cluster_.world().error, ""); }

  void Wait() { cluster_.RunUntil(cluster_.world().now() + absl::Seconds(10)); }
  MemoryFileSystem& files() { return *cluster_.server(1).files(); }

  void WriteAndStopAll() {
    Wait();
    for (int key = 0; key < kKeys; ++key) {
      const Call set = {.kind = Call::Kind::kSet,
                        .key = absl::StrCat(key),
                        .value = ValueOf(key)};
      ASSERT_OK(cluster_.CallAndWait(1, set));
    }
    cluster_.Kill(1, /*power_cut=*/false);
    cluster_.Kill(2, /*power_cut=*/false);
  }

  // As a Member does, if the parameter says so.
  void Start(ServerNumber number) {
    cluster_.Start(number);
    SimulatedServer& server = cluster_.server(number);
    if (!GetParam()) return;
    const absl::Status status =
        CheckIsUnchanged(server.db(), *server.files(), "/db");
    EXPECT_EQ(absl::IsDataLoss(status), number == 1) << status;
    if (!status.ok()) cluster_.Kill(number, /*power_cut=*/false);
  }

  absl::StatusOr<Reply> Get(int key) {
    return cluster_.CallAndWait(3, {.key = absl::StrCat(key), .value = ""});
  }

  void ExpectALossOnlyWithoutTheCheck() {
    Start(1);
    Start(3);
    Wait();
    bool denies_a_write = false;
    for (int key = 0; key < kKeys; ++key) {
      const absl::StatusOr<Reply> reply = Get(key);
      if (reply.ok() && reply->value != ValueOf(key)) denies_a_write = true;
    }
    EXPECT_EQ(denies_a_write, !GetParam());
    if (!GetParam()) return;
    Start(2);
    Wait();
    for (int key = 0; key < kKeys; ++key) {
      EXPECT_EQ(Get(key).value_or(Reply()).value, ValueOf(key));
    }
  }

  SimulatedCluster cluster_{{.seed = TestSeed(), .voters = true}};
};

TEST_P(ChangedDirectoryScenario, ARepair) {
  WriteAndStopAll();
  Options options;
  options.file_system = cluster_.server(1).files();
  options.executor = cluster_.world().executor;
  options.info_log = std::make_shared<NullLogger>();
  options.compression = {Compression::None()};
  ASSERT_OK(DB::Open(options, "/db").value()->Flush());
  for (const std::string& file : files().Files()) {
    const size_t at = files().GetBytes(file)->find(ValueOf(2));
    if (at == std::string::npos) continue;
    ASSERT_OK(files().FlipBit(file, 8 * at));
  }
  ASSERT_FALSE(DB::Repair(options, "/db").value().hurt.empty());
  ExpectALossOnlyWithoutTheCheck();
}

TEST_P(ChangedDirectoryScenario, ACheckpointOfTheEngine) {
  ASSERT_OK(cluster_.server(1).db().CreateCheckpoint({}, "/saved"));
  WriteAndStopAll();
  ASSERT_OK(files().RenameFile("/db", "/old", {}));
  ASSERT_OK(files().RenameFile("/saved", "/db", {}));
  ExpectALossOnlyWithoutTheCheck();
}

INSTANTIATE_TEST_SUITE_P(WithTheCheck, ChangedDirectoryScenario,
                         testing::Bool());

}  // namespace
}  // namespace lissom::cluster::changed_directory_scenario_test
