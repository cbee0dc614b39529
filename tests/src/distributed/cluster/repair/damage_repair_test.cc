#include "src/distributed/cluster/repair/damage_repair.h"

#include <memory>
#include <string>
#include <utility>

#include "gtest/gtest.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "tests/src/distributed/cluster/worker/several_workers.h"

namespace lissom::cluster::damage_repair_test {
namespace {

class DamageTest : public SeveralWorkers {
 protected:
  std::string StoredKey() const {
    return database_ == Database::kStrong ? RecordKey("k0") : VersionsKey("k0");
  }
  // Leaves the local byte and the kind.
  void Truncate(ServerNumber number) {
    servers_[number].disk.at(StoredKey()).resize(2);
  }
  WorkerHealth HealthOf(ServerNumber number) {
    return servers_[number].worker->health();
  }
  // Restarts all servers under a map with five servers, in which each partition
  // is like `place`.
  void RestartWith(const PartitionMap& place) {
    StopAll();
    Map map = *MapOf(5);
    map.version = place.epoch();
    for (PartitionMap& each : map.partitions) each = place;
    map_ = std::make_shared<const Map>(std::move(map));
    for (const ServerNumber number : {1, 2, 3, 4, 5}) Start(number);
  }
};

TEST_F(DamageTest, TheOthersRepairARecordOfAnyOwner) {
  for (const Database database : {Database::kStrong, Database::kEventual}) {
    database_ = database;
    SetAll("k", 1, "v");
    for (const ServerNumber number : {1, 2, 3}) {
      Stop(number);
      Truncate(number);
      Start(number);
      Run(absl::Seconds(20));
      ASSERT_TRUE(AllEqual()) << number;
      EXPECT_EQ(HealthOf(number).damaged_records, 0u);
      EXPECT_EQ(HealthOf(number).unreadable_slots, 0u);
    }
  }
  EXPECT_EQ(RecordOf(1, "k0").value, "v");
}

// Each read that fails asks for anti-entropy.
TEST_F(DamageTest, ConstantReadsDoNotDelayTheRepair) {
  SetAll("k", 1, "v");
  Run(absl::Seconds(20));
  Truncate(3);
  for (int i = 0; i < 100; ++i) {
    Submit(Kind::kGet, "k0");
    Run(absl::Milliseconds(100));
  }
  EXPECT_EQ(answered_, calls_);
  EXPECT_TRUE(AllEqual());
}

// Server 3 has missed the last write, so its copy alone must repair nothing.
TEST_F(DamageTest, ARecordWaitsForAMajorityOfTheOthers) {
  for (const Database database : {Database::kStrong, Database::kEventual}) {
    database_ = database;
    SetAll("k", 1, "old");
    Stop(3);
    SetAll("k", 1, "new");
    Stop(2);
    Truncate(1);
    Start(3);
    Submit(Kind::kGet, "k0");
    Run(absl::Seconds(20));
    EXPECT_EQ(++answered_, calls_) << "the read was answered";
    EXPECT_EQ(HealthOf(1).damaged_records, 1u);
    Start(2);
    Run(absl::Seconds(20));
    EXPECT_TRUE(AllEqual());
    EXPECT_TRUE(servers_[1].disk.at(StoredKey()).ends_with("new"));
  }
}

// The owners have promised a ballot of server 4, which has forgotten it.
TEST_F(DamageTest, ALeaderWhoseCopyHasMovedDoesNotPreventTheRepair) {
  RestartWith(PartitionMap::Of(1, {4, 1, 2, 3}));
  SetAll("k", 1, "v");
  Truncate(3);
  RestartWith(PartitionMap::Of(2, {1, 2, 3}));
  Run(absl::Minutes(1));
  EXPECT_TRUE(AllEqual());
}

TEST_F(DamageTest, AWriteReplacesTheOnlyCopyThatCounts) {
  database_ = Database::kEventual;
  RestartWith(PartitionMap(1, {Replica{.server = 1}}, /*learners=*/{2}));
  SetAll("k", 1, "old");
  Truncate(1);
  SetAll("k", 1, "new");
  EXPECT_EQ(HealthOf(1).damaged_records, 0u);
}

TEST_F(DamageTest, OnlyAnOperatorReplacesCopiesThatAMajorityHasLost) {
  database_ = Database::kEventual;
  for (const ServerNumber damaged : {2, 3}) {
    context_.reset();
    SetAll("k", 1, "old");
    for (ServerNumber number = 1; number <= damaged; ++number) Truncate(number);
    Submit(Kind::kSet, "k0", "plain");
    Run(absl::Seconds(20));
    EXPECT_EQ(servers_[1].disk.at(StoredKey()).size(), 2u);
    context_ = "damaged";
    const uint64_t before = answered_;
    for (called_ = 1; called_ < damaged; ++called_) {
      Submit(Kind::kSet, "k0", "new");
      Run(absl::Seconds(20));
    }
    EXPECT_GT(answered_, before);
    EXPECT_TRUE(AllEqual());
    answered_ = calls_;
    called_ = 1;
  }
}

TEST_F(DamageTest, AWriteReplacesARecordButItsLateCopyDoesNot) {
  SetAll("k", 1, "old");
  const Write late = {.key = "k0", .record = RecordOf(1, "k0")};
  const ServerNumber leader = late.record.stamp.ballot.server;
  const ServerNumber other = leader % 3 + 1;
  SetAll("k", 1, "new");
  Truncate(other);
  servers_[other].inbox.push_back(
      {.from = leader,
       .message = {.partition = map_->PartitionOf(HashSlotOf("k0")),
                   .epoch = 1,
                   .call = {1, 1},
                   .body = late}});
  Run(absl::Milliseconds(10));
  EXPECT_EQ(servers_[other].disk.at(StoredKey()).size(), 2u);
  Submit(Kind::kSet, "k0", "newer");
  Run(absl::Milliseconds(10));
  EXPECT_EQ(RecordOf(other, "k0").value, "newer");
}

TEST_F(DamageTest, ARecordOfALaterVersionIsNeverReplaced) {
  for (const Database database : {Database::kStrong, Database::kEventual}) {
    database_ = database;
    SetAll("k", 1, "v");
    const std::string later("\0\x7f?", 3);
    Stop(3);
    servers_[3].disk.at(StoredKey()) = later;
    Start(3);
    SetAll("k", 1, "w");
    Run(absl::Seconds(20));
    EXPECT_EQ(servers_[3].disk.at(StoredKey()), later);
  }
}

TEST_F(DamageTest, AnUnreadableBlockDoesNotStopAntiEntropy) {
  SetAll("k", 1, "v");
  Stop(3);
  SetAll("missed", 200, "v");
  Start(3);
  servers_[3].store->DamageBlockOf(StoredKey());
  Run(absl::Minutes(5));
  EXPECT_TRUE(AllEqual());
  EXPECT_EQ(servers_[3].store->Get("k0")->value, "v");
  EXPECT_EQ(HealthOf(3).unreadable_slots, 1u);

  servers_[3].store->DamageBlockOf("");
  Run(absl::Seconds(5));
  EXPECT_EQ(HealthOf(3).unreadable_slots, 0u);
}

}  // namespace
}  // namespace lissom::cluster::damage_repair_test
