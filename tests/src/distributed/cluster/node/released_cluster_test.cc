// Nodes understand the directories that the servers of releases have left in
// tests/testdata/released, whose README describes them. released_servers_test
// reads the keys of the later releases as a client does.
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <future>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/node/node.h"
#include "src/distributed/cluster/store/db_store.h"
#include "src/distributed/cluster/store/outside_change.h"
#include "tests/src/distributed/cluster/node/memory_network.h"
#include "tests/support/expect_ok.h"
#include "tests/support/temporary_directory.h"
#include "tests/support/test_env.h"

namespace lissom::cluster::released_cluster_test {
namespace {

constexpr char kData[] = LISSOM_RELEASED_DATA "/";

class ReleasedCluster : public testing::Test {
 protected:
  std::string DirectoryOf(ServerNumber number) const {
    return absl::StrCat(copy_.path(), "/server", number);
  }

  // Opens the databases of servers 1, 3 and 4. Server 2 has left.
  void Open(const std::string& sample) {
    std::filesystem::copy(kData + sample, copy_.path(),
                          std::filesystem::copy_options::recursive);
    for (const ServerNumber number : {1, 3, 4}) {
      Options options;
      options.info_log = std::make_shared<NullLogger>();
      dbs_[number] = DB::Open(options, DirectoryOf(number)).value();
    }
  }

  void Start() {
    for (const auto& [number, db] : dbs_) {
      nodes_[number] =
          Node::Open({.address = absl::StrCat("127.0.0.1:1741", number),
                      .workers = 2,
                      .heartbeat_interval = absl::Milliseconds(50),
                      .handshake_time = absl::Milliseconds(100),
                      .log = std::make_shared<NullLogger>(),
                      .backup_directory = DirectoryOf(number) + ".backups"},
                     *db)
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
  MemoryNetwork network_{5};
  std::map<ServerNumber, std::unique_ptr<DB>> dbs_;
  std::map<ServerNumber, std::unique_ptr<Node>> nodes_;
};

// Server 3 was killed and missed the last writes, and then the others were
// killed. strong.txt has keys and values; "-": it was deleted.
TEST_F(ReleasedCluster, OfVersion020RisesToTheNewestLevelAndHasAllItsKeys) {
  Open("cluster-0.2");
  ASSERT_NO_FATAL_FAILURE(Start());
  const absl::Time end = absl::Now() + absl::Minutes(3);
  ASSERT_OK(nodes_[3]->AwaitReady(absl::Minutes(3)));
  std::ifstream expected(absl::StrCat(kData, "cluster-0.2/strong.txt"));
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

TEST_F(ReleasedCluster, OfVersion040KnowsItsDatabases) {
  Open("cluster-3/killed");
  for (const auto& [number, db] : dbs_) {
    EXPECT_EQ(db->Get("sdatabase").value_or("none"),
              db->GetProperty("lissom.database-id").value_or(""));
    const absl::StatusOr<OutsideTraces> traces =
        FindOutsideTraces(*db, *FileSystem::Posix(), DirectoryOf(number));
    ASSERT_OK(traces);
    EXPECT_EQ(traces->Describe(), "") << number;
  }
}

TEST_F(ReleasedCluster, OfVersion040KnowsWhenItHasSwept) {
  // The samples were written in the hour after this time.
  constexpr uint64_t kBeganMs = 1'798'711'200'000;
  Open("cluster-3/stopped");
  for (const auto& [number, db] : dbs_) {
    DbStore store(*db);
    int swept = 0;
    for (PartitionNumber partition = 0; partition < 64; ++partition) {
      const uint64_t time_ms = store.SweptBefore(partition);
      if (time_ms == 0) continue;  // It had no eventual tombstone.
      ++swept;
      EXPECT_GT(time_ms, kBeganMs);
      EXPECT_LT(time_ms, kBeganMs + 3'600'000);
    }
    EXPECT_EQ(swept, 21) << number;
  }
}

// The parameter is the feature level of the sample.
class ReleasedSpare : public ReleasedCluster,
                      public testing::WithParamInterface<FeatureLevel> {};

TEST_P(ReleasedSpare, MayBeDownDuringABackup) {
  Open(absl::StrCat("cluster-", GetParam(), "/stopped"));
  ASSERT_NO_FATAL_FAILURE(Start());
  for (const auto& [number, node] : nodes_) {
    ASSERT_OK(node->AwaitReady(absl::Minutes(3)));
  }
  const std::shared_ptr<const Map> map = nodes_[1]->map();
  EXPECT_GE(map->level, GetParam());
  ASSERT_EQ(map->servers.size(), 5);
  EXPECT_TRUE(map->servers[4].never_had_data);

  std::promise<BackupResult> done;
  nodes_[1]->Backup(
      {.name = "test", .timeout = absl::Minutes(3)},
      [&done](BackupResult result) { done.set_value(std::move(result)); });
  const BackupResult missing_parts = done.get_future().get();
  ASSERT_OK(missing_parts);
  EXPECT_THAT(*missing_parts, testing::IsEmpty());
}

INSTANTIATE_TEST_SUITE_P(, ReleasedSpare, testing::Values(3, 4, 5));

}  // namespace
}  // namespace lissom::cluster::released_cluster_test
