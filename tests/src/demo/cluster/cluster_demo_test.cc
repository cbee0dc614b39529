// The program of `./dev cluster`, made short.
#include <fstream>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "src/demo/cluster/local_cluster.h"
#include "src/demo/cluster/redis_client.h"
#include "src/tools/child_process.h"
#include "tests/src/demo/cluster/temporary_cluster.h"
#include "tests/support/expect_ok.h"

namespace lissom::tools::cluster_demo_test {
namespace {

using ::testing::HasSubstr;

// Runs it with servers at the ports from 7101 on. Returns its exit code.
int RunDemo(const TemporaryDirectory& directory, std::string* output) {
  const std::string input = directory.path() + "/packages";
  std::ofstream packages(input);
  for (int i = 0; i < 300; ++i) packages << "Package: p" << i << "\n\n";
  packages.close();
  absl::StatusOr<ChildProcess> demo = ChildProcess::Start(
      {.command = {CLUSTER_DEMO_PROGRAM, "--lissomd", LISSOMD_PROGRAM,
                   "--input", input, "--dir", directory.path() + "/cluster",
                   "--listen", server::OwnAddress() + ":7101", "--seconds=2",
                   "--missed-keys=300",
                   // This machine may have a lot to do.
                   "--max-pause=60000"},
       .output = directory.path() + "/output"});
  EXPECT_OK(demo);
  const int exit_code = demo->Await();
  *output = demo->Output();
  return exit_code;
}

TEST(ClusterDemo, LosesNothing) {
  const TemporaryDirectory directory("cluster_demo_test");
  std::string output;
  EXPECT_EQ(RunDemo(directory, &output), 0) << output;
  EXPECT_THAT(output, HasSubstr("keys have 3 equal copies"));
  EXPECT_THAT(output, HasSubstr("the alarm comes after"));
  EXPECT_THAT(output, HasSubstr("siblings left: 0"));
  EXPECT_THAT(output, HasSubstr("when it has 512 copies of partitions"));
  EXPECT_THAT(output,
              HasSubstr("512 copies of partitions; the minimum is 512"));
  EXPECT_THAT(output, HasSubstr("exit code 0, and has 0 records"));
  EXPECT_THAT(output, HasSubstr("spare server 7 is activated"));
  EXPECT_THAT(output, HasSubstr("the spare is released"));
  EXPECT_THAT(output, HasSubstr("3 new servers from"));
  EXPECT_THAT(output, HasSubstr(" acknowledged writes, missing: 0\n"));
}

TEST(ClusterDemo, RemovesNoDatabaseOfOthers) {
  const TemporaryDirectory directory("cluster_demo_test_foreign");
  LocalCluster cluster(OneServer(directory, 7104));
  const std::string path = cluster.directories()[0];
  Options options;
  options.create_if_missing = true;
  ASSERT_OK(DB::Open(options, path).value()->Put({}, "k", "v"));
  const absl::Status status = cluster.Create();
  EXPECT_TRUE(absl::IsFailedPrecondition(status)) << status;
  std::string value;
  EXPECT_OK(DB::Open(options, path).value()->Get({}, "k", &value));
}

TEST(ClusterDemo, LeavesAProgramAloneThatHasOneOfItsPorts) {
  const TemporaryDirectory other_directory("cluster_demo_test_other");
  LocalCluster other(OneServer(other_directory, 7103));
  const absl::Status created = other.Create();
  ASSERT_OK(created);

  const TemporaryDirectory directory("cluster_demo_test");
  std::string output;
  EXPECT_EQ(RunDemo(directory, &output), 1);
  EXPECT_THAT(output, HasSubstr("server 3 did not start"));
  EXPECT_THAT(output, HasSubstr("cannot listen on"));
  const auto client = RedisClient::Connect(other.address(1));
  ASSERT_OK(client);
  EXPECT_EQ(*(*client)->Ask({"PING"}), "PONG");
}

}  // namespace
}  // namespace lissom::tools::cluster_demo_test
