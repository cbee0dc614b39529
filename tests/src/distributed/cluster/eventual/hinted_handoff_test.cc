#include "src/distributed/cluster/eventual/hinted_handoff.h"

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "src/distributed/cluster/eventual/version_replica.h"
#include "src/distributed/cluster/rebalance/removal.h"
#include "tests/src/distributed/cluster/store/map_store.h"
#include "tests/support/expect_ok.h"

namespace lissom::cluster::hinted_handoff_test {
namespace {

// A fallback for the owners of "k", which the test plays.
class HintedHandoffTest : public testing::Test {
 protected:
  HintedHandoffTest() {
    turn_.now = absl::Seconds(100);
    turn_.output = &output_;
  }

  WorkerOptions Options() {
    WorkerOptions options;
    options.self = PreferenceList(*map_, partition_).back();
    options.map = map_;
    options.next_number = [this] { return ++last_number_; };
    return options;
  }
  void Write(const std::string& value, const std::string& key = "k") {
    Version version;
    version.value = value;
    const PartitionNumber partition = map_->PartitionOf(HashSlotOf(key));
    ASSERT_OK(replica_.Write(partition, {.key = key,
                                         .seen = std::nullopt,
                                         .reported = {},
                                         .version = std::move(version)}));
    ASSERT_OK(store_.Commit());
  }
  // Returns the records that are sent in that time. Silent owners are asked
  // something, too, and answer that.
  std::vector<Outgoing> Wait(absl::Duration time) {
    turn_.now += time;
    while (turn_.timers.Next() <= turn_.now) turn_.timers.RunNext();
    EXPECT_OK(store_.Commit());
    std::vector<Outgoing> sent = std::exchange(output_.requests, {});
    std::erase_if(sent, [this](const Outgoing& each) {
      if (std::holds_alternative<Probe>(each.message.body)) {
        ++probes_;
        return true;
      }
      if (!std::holds_alternative<List>(each.message.body)) return false;
      turn_.peers.Heard(each.to, turn_.now);
      turn_.peers.HeardAbout(each.to, each.message.partition, turn_.now);
      return true;
    });
    return sent;
  }
  // The owner has stored what it was sent.
  void Answer(const Outgoing& request) {
    turn_.peers.Heard(request.to, turn_.now);
    turn_.peers.HeardAbout(request.to, request.message.partition, turn_.now);
    calls_.Take(request.to, request.message.call,
                std::optional<VersionedRecord>());
    ASSERT_OK(store_.Commit());
  }

  const std::shared_ptr<const Map> map_ = std::make_shared<const Map>(
      *FixedMap({.addresses = {"a", "b", "c", "d"}, .partitions = 64}));
  const PartitionNumber partition_ = map_->PartitionOf(HashSlotOf("k"));
  uint64_t last_number_ = 0;
  int probes_ = 0;
  MapStore::Disk disk_;
  MapStore store_{disk_};
  Output output_;
  Turn turn_{Options(), /*seed=*/1};
  CopyCalls calls_{turn_};
  HintedHandoff hinted_handoff_{store_, calls_, turn_};
  Removal removal_{store_, hinted_handoff_, turn_};
  VersionReplica replica_{store_, std::bind_front(&Removal::Notice, &removal_),
                          turn_};
};

// A late message may say that of an owner that has restarted since.
TEST_F(HintedHandoffTest, ProbesOwnersThatSeemAboutToStop) {
  for (const ServerNumber owner : map_->partitions[partition_].owners()) {
    turn_.peers.SetRetires(owner, partition_, true);
  }
  Write("v");
  EXPECT_TRUE(Wait(absl::Seconds(1)).empty());
  EXPECT_EQ(probes_, 3);
}

TEST_F(HintedHandoffTest, DeletesWhatAMajorityOfTheOwnersHas) {
  Write("v");
  const std::vector<Outgoing> sent = Wait(absl::Seconds(1));
  ASSERT_EQ(sent.size(), 3u);
  Answer(sent[0]);
  EXPECT_EQ(disk_.size(), 1u);
  Answer(sent[1]);
  EXPECT_TRUE(disk_.empty());
  EXPECT_TRUE(Wait(absl::Hours(1)).empty());
  EXPECT_EQ(turn_.timers.Next(), absl::InfiniteDuration());
}

TEST_F(HintedHandoffTest, KeepsWhatHasChangedMeanwhile) {
  Write("first");
  std::vector<Outgoing> sent = Wait(absl::Seconds(1));
  ASSERT_EQ(sent.size(), 3u);
  Write("second");
  Answer(sent[0]);
  Answer(sent[1]);
  EXPECT_EQ(disk_.size(), 1u);
  sent = Wait(absl::Seconds(1));
  ASSERT_EQ(sent.size(), 3u);
  const auto& request = std::get<MergeRequest>(sent[0].message.body);
  EXPECT_EQ(request.record.versions.front().value, "second");
  Answer(sent[1]);
  Answer(sent[2]);
  EXPECT_TRUE(disk_.empty());
}

TEST_F(HintedHandoffTest, TriesAgainUntilTheOwnersAnswer) {
  Write("v");
  Wait(absl::Seconds(1));
  Wait(absl::Seconds(5));
  Wait(absl::Seconds(1));
  const std::vector<Outgoing> sent = Wait(absl::Seconds(1));
  ASSERT_EQ(sent.size(), 3u);
  Answer(sent[0]);
  Answer(sent[2]);
  EXPECT_TRUE(disk_.empty());
}

TEST_F(HintedHandoffTest, ProbesOwnersThatAreSilentOnlyAboutThePartition) {
  for (const ServerNumber owner : map_->partitions[partition_].owners()) {
    turn_.peers.AskedAbout(owner, partition_, turn_.now);  // It is lost.
  }
  Write("v");
  EXPECT_TRUE(Wait(absl::Seconds(1)).empty());
  EXPECT_EQ(Wait(absl::Seconds(1)).size(), 3u);
}

TEST_F(HintedHandoffTest, SendsFewLargeRecordsAtOnce) {
  const std::string value(size_t{512} << 10, 'v');
  for (int i = 0; i < 100; ++i) Write(value, "k" + std::to_string(i));
  std::set<CallId> calls;
  for (std::vector<Outgoing> sent = Wait(absl::Seconds(1)); !sent.empty();
       sent = Wait(absl::Seconds(1))) {
    std::set<CallId> under_way;
    for (const Outgoing& each : sent) under_way.insert(each.message.call);
    EXPECT_LE(under_way.size(), 2u);
    calls.merge(under_way);
    for (const Outgoing& request : sent) Answer(request);
  }
  EXPECT_GT(calls.size(), 10u);
}

TEST_F(HintedHandoffTest, FindsRecordsAfterAStart) {
  Write("v");
  Turn turn(Options(), /*seed=*/1);
  turn.output = &output_;
  CopyCalls calls(turn);
  HintedHandoff hinted_handoff(store_, calls, turn);
  const Removal removal(store_, hinted_handoff, turn);
  for (int i = 0; i < 2; ++i) {  // First Removal looks into the store.
    turn.now += absl::Seconds(1);
    while (turn.timers.Next() <= turn.now) turn.timers.RunNext();
  }
  EXPECT_EQ(output_.requests.size(), 3u);
}

}  // namespace
}  // namespace lissom::cluster::hinted_handoff_test
