// The servers of release 0.2.0 wrote tests/testdata/released/cluster-0.2.
// Server 2 had left. Server 3 was killed and missed the last writes, and then
// the others were killed. strong.txt has keys and values; "-": it was deleted.
#include <filesystem>
#include <fstream>
#include <future>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "src/cluster/node/node.h"
#include "tests/cluster/node/memory_network.h"
#include "tests/support/expect_ok.h"
#include "tests/support/temporary_directory.h"
#include "tests/support/test_env.h"

namespace lissom::cluster::released_cluster_test {
namespace {

constexpr char kData[] = LISSOM_RELEASED_DATA "/cluster-0.2";

class ReleasedCluster : public testing::Test {
 protected:
  void SetUp() override {
    std::filesystem::copy(kData, copy_.path(),
                          std::filesystem::copy_options::recursive);
    for (const ServerNumber number : {1, 3, 4}) {
      Options options;
      options.info_log = std::make_shared<NullLogger>();
      dbs_[number] =
          DB::Open(options, absl::StrCat(copy_.path(), "/server", number))
              .value();
      nodes_[number] =
          Node::Open({.address = absl::StrCat("127.0.0.1:1741", number),
                      .workers = 2,
                      .heartbeat_interval = absl::Milliseconds(50),
                      .log = std::make_shared<NullLogger>()},
                     *dbs_[number])
              .value();
      ASSERT_OK(nodes_[number]->Start(network_.PortOf(number)));
      network_.Connect(number, *nodes_[number]);
    }
  }
  void TearDown() override {
    for (const auto& [number, node] : nodes_) network_.Disconnect(number);
  }

  // Returns "-" if there is no value, and "" after an error.
  std::string Get(ServerNumber number, const std::string& key) {
    Call get;
    get.key = key;
    std::promise<std::string> value;
    nodes_[number]->Submit(
        get, absl::Seconds(30), [&value](const absl::StatusOr<Reply>& reply) {
          value.set_value(reply.ok() ? reply->value.value_or("-") : "");
        });
    return value.get_future().get();
  }

  const TemporaryDirectory copy_{"released_cluster_test"};
  MemoryNetwork network_{4};
  std::map<ServerNumber, std::unique_ptr<DB>> dbs_;
  std::map<ServerNumber, std::unique_ptr<Node>> nodes_;
};

TEST_F(ReleasedCluster, RisesToTheNewestLevelAndHasAllItsKeys) {
  const absl::Time end = absl::Now() + absl::Minutes(3);
  ASSERT_OK(nodes_[3]->AwaitReady(absl::Minutes(3)));
  std::ifstream expected(absl::StrCat(kData, "/strong.txt"));
  int keys = 0;
  for (std::string key, value; expected >> key >> value; ++keys) {
    std::string found = Get(3, key);
    while (found.empty() && absl::Now() < end) found = Get(3, key);
    EXPECT_EQ(found, value) << key;
  }
  EXPECT_GT(keys, 50);
  while (nodes_[3]->map()->level != kMaxLevel && absl::Now() < end) {
    Get(3, "key:1");
  }
  EXPECT_EQ(nodes_[3]->map()->level, kMaxLevel);
}

}  // namespace
}  // namespace lissom::cluster::released_cluster_test
