// Copies come to other servers, and their earlier owners delete them.
#include "src/distributed/cluster/rebalance/transfer.h"

#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "tests/src/distributed/cluster/worker/several_workers.h"

namespace lissom::cluster::transfer_test {
namespace {

// Servers 1 to 3 own everything; server 4 has just joined.
class TransferTest : public SeveralWorkers {
 protected:
  TransferTest() {
    Map map = *map_;
    map.servers.push_back({.number = 4, .address = "d"});
    Adopt(std::move(map));
    Start(4);
  }

  // Each partition gets these replicas, and a new epoch.
  void SetReplicas(const std::vector<Replica>& replicas,
                   const std::vector<ServerNumber>& learners = {}) {
    Map map = *map_;
    for (PartitionMap& partition : map.partitions) {
      partition = PartitionMap(map.version + 1, replicas, learners);
    }
    caught_up_.clear();
    Adopt(std::move(map));
  }
  // How long it takes until server 4 has all copies; at most a minute.
  absl::Duration AwaitCatchUp() {
    const Time begin = now_;
    while (caught_up_.size() < 64 && now_ < begin + absl::Minutes(1)) {
      Run(absl::Milliseconds(10));
    }
    return now_ - begin;
  }
  size_t BytesOf(ServerNumber number) {
    size_t bytes = 0;
    for (const auto& [key, value] : Stored(number, 'd')) {
      bytes += key.size() + value.size();
    }
    return bytes;
  }
};

class EachDatabaseTest : public TransferTest,
                         public testing::WithParamInterface<Database> {
 protected:
  EachDatabaseTest() { database_ = GetParam(); }
};
INSTANTIATE_TEST_SUITE_P(Transfer, EachDatabaseTest,
                         testing::Values(Database::kStrong,
                                         Database::kEventual),
                         [](const auto& info) {
                           return info.param == Database::kStrong ? "Strong"
                                                                  : "Eventual";
                         });

TEST_P(EachDatabaseTest, ACopyMovesAndIsDeletedWhereItWas) {
  SetAll("k", 3000, std::string(1000, 'v'));
  const size_t bytes = BytesOf(3);
  SetReplicas({{1}, {2}, {.server = 3, .next = 4}});
  EXPECT_LT(AwaitCatchUp(), absl::Seconds(5));
  EXPECT_EQ(Stored(4, 'd'), Stored(3, 'd'));
  EXPECT_LT(sent_to_[4], bytes + bytes / 20);

  sent_bytes_ = 0;
  SetReplicas({{1}, {2}, {4}});
  Run(absl::Seconds(5));
  EXPECT_TRUE(Stored(3, 'd').empty());
  EXPECT_EQ(Stored(4, 'd'), Stored(1, 'd'));
  EXPECT_LT(sent_bytes_, bytes / 10);  // The copies are compared once.
}

// Whatever the owners have in common, it misses nothing.
TEST_P(EachDatabaseTest, ALostCopyIsMadeFromAllOthers) {
  Stop(2);
  SetAll("a", 300, "v");
  Start(2);
  deaf_ = 2;  // It has no time to catch up.
  Stop(3);
  SetReplicas({{1}, {2}, {.server = 0, .next = 4}});
  deaf_ = 0;
  EXPECT_LT(AwaitCatchUp(), absl::Seconds(10));
  EXPECT_EQ(Stored(4, 'd'), Stored(1, 'd'));
}

TEST_P(EachDatabaseTest, ClientsNoticeNothing) {
  SetAll("k", 300, "v");
  SetReplicas({{1}, {2}, {.server = 3, .next = 4}});
  SetAll("k", 300, "w");  // All are answered.
  AwaitCatchUp();
  for (int i = 0; i < 10; ++i) {
    Submit(Kind::kSet, absl::StrCat("k", i), "x");
    SetReplicas({{1}, {2}, {4}});
  }
  SetAll("k", 300, "y");
  EXPECT_EQ(Stored(4, 'd'), Stored(1, 'd'));
}

// After another change of the map the server reports again. Then little is
// sent.
TEST_P(EachDatabaseTest, WhatIsThereIsNotReadAgain) {
  SetAll("k", 3000, std::string(1000, 'v'));
  SetReplicas({{1}, {2}, {.server = 3, .next = 4}});
  AwaitCatchUp();
  sent_bytes_ = 0;
  SetReplicas({{2}, {1}, {.server = 3, .next = 4}});
  EXPECT_LT(AwaitCatchUp(), absl::Seconds(1));
  EXPECT_LT(sent_bytes_, 300'000u);
}

// The pause after a part depends on that part alone, not on those before it.
TEST_F(TransferTest, ALargeCopyMovesFastOnAFastLink) {
  SetAll("{k}", 1000, std::string(1000, 'v'));  // All in one partition.
  delay_ = absl::Microseconds(50);
  SetReplicas({{1}, {2}, {.server = 3, .next = 4}});
  EXPECT_LT(AwaitCatchUp(), absl::Milliseconds(100));
  EXPECT_EQ(Stored(4, 'd'), Stored(3, 'd'));
}

// The leader nominates its successor when it has no write under way. If the
// successor misses that message, the next call brings it the nomination.
TEST_F(TransferTest, TheNextLeaderBeginsAtOnce) {
  for (const bool is_lost : {false, true}) {
    SetReplicas({{3}, {1}, {2}});
    SetAll("k", 100, "v");
    SetReplicas({{.server = 3, .next = 4}, {1}, {2}});
    AwaitCatchUp();
    deaf_ = is_lost ? 4 : 0;
    SetReplicas({{4}, {1}, {2}});
    Run(absl::Milliseconds(5));
    deaf_ = 0;
    const Time begin = now_;
    Submit(Kind::kSet, "k7", "w");
    while (answered_ < calls_) Run(absl::Milliseconds(1));
    EXPECT_LT(now_ - begin, absl::Milliseconds(10)) << is_lost;
  }
}

// A write that only the earlier owner has, because it alone was reached.
TEST_F(TransferTest, ALateWriteIsHandedOff) {
  database_ = Database::kEventual;
  SetAll("k", 30, "v");
  SetReplicas({{1}, {2}, {.server = 3, .next = 4}});
  AwaitCatchUp();
  ChangeDisk(3, [](Store& store) {
    StoredVersions copy;
    copy.record.clock = VectorClock(EventId{{3, 1}, 1});
    copy.record.versions.push_back({.event = {{3, 1}, 1}, .value = "late"});
    return store.PutVersions("late", copy);
  });
  Stop(3);  // It forgets what has changed.
  Start(3);
  SetReplicas({{1}, {2}, {4}});
  Run(absl::Seconds(10));
  EXPECT_TRUE(Stored(3, 'd').empty());
  EXPECT_EQ(Stored(4, 'd').size(), 31u);
  EXPECT_EQ(Stored(4, 'd'), Stored(1, 'd'));
}

// Who leaves must not keep anything, and takes nothing for others.
TEST_F(TransferTest, AServerThatLeavesBecomesEmpty) {
  SetAll("k", 30, "v");
  Map map = *map_;
  map.servers[2].state = cluster::Server::State::kLeaving;
  Adopt(std::move(map));
  SetReplicas({{1}, {2}, {.server = 3, .next = 4}});
  AwaitCatchUp();
  Run(absl::Seconds(1));
  EXPECT_EQ(empty_, std::set<ServerNumber>());
  SetReplicas({{1}, {2}, {4}});
  Run(absl::Seconds(3));
  EXPECT_EQ(empty_, std::set<ServerNumber>({3}));
}

// The map comes after the first message under it.
TEST_F(TransferTest, MessagesOfTheNextEpochWaitForTheMap) {
  const std::shared_ptr<const Map> before = map_;
  SetAll("k", 30, "v");
  Map next = *map_;
  for (PartitionMap& partition : next.partitions) {
    partition = PartitionMap(next.version + 1, partition.replicas());
  }
  ++next.version;
  const auto late = std::make_shared<const Map>(next);
  servers_[1].worker->Adopt(late);
  servers_[1].links.Gain(1);
  Submit(Kind::kSet, "k1", "w");
  Run(absl::Milliseconds(50));
  EXPECT_EQ(answered_, calls_ - 1);
  EXPECT_EQ(newer_map_, next.version);
  for (const ServerNumber other : {2, 3}) {
    servers_[other].worker->Adopt(late);
    servers_[other].links.Gain(other);
  }
  Run(absl::Milliseconds(20));
  EXPECT_EQ(answered_, calls_);
}

}  // namespace
}  // namespace lissom::cluster::transfer_test
