// Copies become equal again.
#include "src/distributed/cluster/repair/anti_entropy.h"

#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "tests/src/distributed/cluster/worker/several_workers.h"

namespace lissom::cluster::anti_entropy_test {
namespace {

using Kind = Call::Kind;

using AntiEntropyTest = SeveralWorkers;

// What holds for each of the databases.
class AntiEntropyEachDatabaseTest
    : public AntiEntropyTest,
      public testing::WithParamInterface<Database> {
 protected:
  AntiEntropyEachDatabaseTest() { database_ = GetParam(); }
};
INSTANTIATE_TEST_SUITE_P(AntiEntropy, AntiEntropyEachDatabaseTest,
                         testing::Values(Database::kStrong,
                                         Database::kEventual),
                         [](const auto& info) {
                           return info.param == Database::kStrong ? "Strong"
                                                                  : "Eventual";
                         });

TEST_P(AntiEntropyEachDatabaseTest, AnOwnerGetsTheWritesThatItMissed) {
  const std::string value(100, 'v');
  SetAll("k", 3000, value);
  Stop(3);
  SetAll("k", 6000, value);
  for (int i = 0; i < 300; ++i) Submit(Kind::kDelete, absl::StrCat("k", 7 * i));
  Run(absl::Seconds(1));
  const size_t missing = BytesMissing();
  EXPECT_GT(missing, 6000 * value.size());
  const MapStore::Disk promises = Stored(1, 'b');

  sent_bytes_ = 0;
  Start(3);
  EXPECT_LT(AwaitEqual(), absl::Seconds(5));
  EXPECT_LT(sent_bytes_, 3 * missing);
  RecordProperty("sent_percent", static_cast<int>(100 * sent_bytes_ / missing));
  // Nobody took a partition over for it.
  EXPECT_EQ(Stored(1, 'b'), promises);
  // They are at rest once the server has got its leads back.
  Run(absl::Minutes(1));
  sent_bytes_ = 0;
  Run(absl::Minutes(1));
  EXPECT_LT(sent_bytes_, 20'000u);
}

// The lists and the data of one hash slot take several messages.
TEST_P(AntiEntropyEachDatabaseTest, ALargeHashSlotIsComparedInPieces) {
  const std::string value(300, 'v');
  SetAll("{tag}", 4000, value);
  Stop(3);
  SetAll("{tag}", 3000, value);
  Start(3);
  EXPECT_LT(AwaitEqual(), absl::Seconds(10));
  // A single difference takes much less than the whole hash slot.
  Stop(3);
  SetAll("{tag}", 1, value);
  sent_bytes_ = 0;
  Start(3);
  EXPECT_LT(AwaitEqual(), absl::Seconds(10));
  EXPECT_LT(sent_bytes_, 50'000u);
}

TEST_P(AntiEntropyEachDatabaseTest, AnOwnerWithoutRecordsGetsThemAll) {
  Stop(3);
  SetAll("k", 300, "v");
  Start(3);
  EXPECT_LT(AwaitEqual(), absl::Seconds(5));
}

// Whoever has them: the server that compares, or the others.
TEST_P(AntiEntropyEachDatabaseTest, LargeRecordsComeAFewAtATime) {
  for (const ServerNumber first : {1, 3}) {
    std::string tag = "tag";
    while (FirstOwnerOf(tag) != first) tag += "'";
    Stop(3);
    SetAll(absl::StrCat("{", tag, "}"), 64, std::string(size_t{64} << 10, 'v'));
    Start(3);
    max_sent_at_once_ = 0;
    EXPECT_LT(AwaitEqual(), absl::Seconds(10));
    EXPECT_LT(max_sent_at_once_, size_t{1} << 20);
  }
}

TEST_F(AntiEntropyTest, UnusedPartitionsCostNothing) {
  Run(absl::Hours(2));
  EXPECT_EQ(sent_bytes_, 0u);
}

TEST_P(AntiEntropyEachDatabaseTest, AMessageThatWasLostIsNoticedWithinAnHour) {
  SetAll("k", 10, "1");
  deaf_ = 3;
  SetAll("k", 1, "2");
  deaf_ = 0;
  EXPECT_FALSE(AllEqual());
  EXPECT_LT(AwaitEqual(absl::Hours(2)), absl::Hours(1.5));
}

// Rule B5: it gets a new stamp before anybody else has it.
TEST_F(AntiEntropyTest, AHalfWrittenRecordIsSettled) {
  SetAll("k", 1, "old");
  for (const ServerNumber owner : {1, 2, 3}) {
    StrongRecord half = RecordOf(owner, "k0");
    ++half.stamp.count;
    half.value = "new";
    StopAll();
    ChangeDisk(owner, [&](Store& store) { return store.Put("k0", half); });
    StartAll();
    EXPECT_LT(AwaitEqual(), absl::Seconds(10));
    EXPECT_GT(RecordOf(1, "k0").stamp.ballot, half.stamp.ballot);
  }
}

TEST_F(AntiEntropyTest, ALeaderGetsWhatOnlyTheOthersHave) {
  SetAll("k", 1, "v");
  const ServerNumber leader = RecordOf(1, "k0").stamp.ballot.server;
  StopAll();
  servers_[leader].disk.erase(RecordKey("k0"));
  StartAll();
  EXPECT_LT(AwaitEqual(), absl::Seconds(10));
  EXPECT_EQ(RecordOf(leader, "k0").value, "v");
}

// The first owner was down when the key was written, so another one is the
// leader.
class OtherLeaderTest : public AntiEntropyTest {
 protected:
  OtherLeaderTest() {
    while (FirstOwnerOf(key_) == 1) key_ += "'";  // Clients call server 1.
    first_ = FirstOwnerOf(key_);
    Stop(first_);
    Submit(Kind::kSet, key_, "v");
    Run(absl::Seconds(1));
    leader_ = RecordOf(1, key_).stamp.ballot.server;
  }

  std::string key_ = "k";
  ServerNumber first_ = 0;
  ServerNumber leader_ = 0;
};

// The leader is gone, and the server that is to follow it was away: it knows of
// no ballot, until the third one tells it.
TEST_F(OtherLeaderTest, CopiesBecomeEqualWithoutTheirLeader) {
  Stop(leader_);
  Start(first_);
  Run(absl::Seconds(20));
  EXPECT_EQ(RecordOf(first_, key_).value, "v");
  EXPECT_EQ(RecordOf(first_, key_), RecordOf(6 - first_ - leader_, key_));
}

// The first owner would replace the leader if it believed its own link only.
// The third owner knows better.
TEST_F(OtherLeaderTest, AnOwnerWithoutALinkToTheLeaderDoesNotReplaceIt) {
  Start(first_);
  Run(absl::Seconds(20));
  const MapStore::Disk promises = Stored(leader_, 'b');

  Cut(first_, leader_, true);
  for (int minute = 0; minute < 150; ++minute) {
    Submit(Kind::kSet, key_, absl::StrCat(minute));
    Run(absl::Minutes(1));
  }
  EXPECT_EQ(answered_, calls_);
  EXPECT_EQ(Stored(leader_, 'b'), promises);
  EXPECT_EQ(RecordOf(first_, key_).value, "v");
  Cut(first_, leader_, false);
  EXPECT_LT(AwaitEqual(), absl::Seconds(10));
}

// While the leader compares the copies, the owner that has missed a write takes
// the partition over.
TEST_F(OtherLeaderTest, TheNextLeaderGoesOnComparing) {
  constexpr absl::Duration kSilence = absl::Milliseconds(500);
  for (int i = 0; i < 40; ++i) {
    Stop(first_);
    Submit(Kind::kSet, key_, absl::StrCat(i));
    Run(absl::Seconds(1));
    Start(first_);
    Run(absl::Milliseconds(50) * i);
    paused_ = RecordOf(1, key_).stamp.ballot.server;
    called_ = first_;
    for (int call = 0; call < 10; ++call) {
      Submit(Kind::kSet, absl::StrCat("{", key_, "}"), "v");
      Run(kSilence / 10);
    }
    paused_ = 0;
    called_ = 1;
    EXPECT_LT(AwaitEqual(absl::Seconds(20)), absl::Seconds(20)) << i;
  }
}

// The others have told it about the missed write, and no client calls them.
TEST_F(AntiEntropyTest, TheOthersGoOnWhenTheLeaderIsLost) {
  for (int i = 0; i < 50; ++i) {
    SetAll(absl::StrCat(i, "a"), 3, "v");
    Stop(3);
    SetAll(absl::StrCat(i, "b"), 30, "v");
    Start(3);
    // Each server tells it, or compares, at some moment of the next second.
    Run(absl::Milliseconds(750));
    Stop(1);
    Run(absl::Seconds(10));
    EXPECT_EQ(Stored(2, 'd'), Stored(3, 'd')) << i;
    Start(1);
    Run(absl::Seconds(10));
  }
}

// Only one link was broken, and none of the leader's.
TEST_F(AntiEntropyTest, TheLeaderHearsWhatOthersHaveMissed) {
  database_ = Database::kEventual;
  SetAll("k", 30, "v");
  Cut(2, 3, true);
  called_ = 2;
  SetAll("k", 300, "w");
  Cut(2, 3, false);
  EXPECT_LT(AwaitEqual(), absl::Seconds(10));
}

TEST_F(AntiEntropyTest, AnOwnerThatCannotBeComparedCostsNoMoreWithTime) {
  SetAll("k", 300, "v");
  Stop(3);
  Start(3);
  servers_[3].store->FailReads(true);  // It never knows its hashes.
  const auto measure = [&](absl::Duration wait) {
    Run(wait);
    sent_bytes_ = 0;
    Run(absl::Minutes(10));
    return sent_bytes_;
  };
  const size_t soon = measure(absl::Hours(0.5));
  EXPECT_GT(soon, 0u);
  EXPECT_LT(measure(absl::Hours(4)), soon + soon / 4);
}

// --- Records of the eventual database ----------------------------------------

class VersionsTest : public AntiEntropyTest {
 protected:
  explicit VersionsTest(int copies = 3) : AntiEntropyTest(copies) {
    while (FirstOwnerOf(key_) != 1) key_ += "'";  // Server 1 compares it.
    StopAll();
  }

  // Stores a copy that has the writes of `writer` up to that one.
  void Put(ServerNumber number, ServerNumber writer, uint64_t count) {
    const EventId event = {.actor = {writer, 1}, .count = count};
    const StoredVersions copy = {
        .record = {.clock = VectorClock(event),
                   .versions = {{.event = event, .value = "v"}}},
        .may_continue = number == writer};
    ChangeDisk(number,
               [&](Store& store) { return store.PutVersions(key_, copy); });
  }
  StoredVersions CopyOf(ServerNumber number) {
    return MapStore(servers_[number].disk).GetVersions(key_).value();
  }

  std::string key_ = "k";
};

TEST_F(VersionsTest, ThoseOfAllOwnersAreKept) {
  for (const ServerNumber number : {1, 2, 3}) Put(number, number, 1);
  StartAll();
  EXPECT_LT(AwaitEqual(), absl::Seconds(10));
  EXPECT_EQ(CopyOf(1).record.versions.size(), 3u);
  EXPECT_TRUE(Stored(1, 'b').empty());  // It needed no ballot.
}

// Rule V1: the server has lost its own last write, and must not count on from
// the one before.
TEST_F(VersionsTest, ACopyThatWasBehindBeginsANewActor) {
  for (const ServerNumber number : {1, 2, 3}) Put(number, 1, 2);
  Put(1, 1, 1);
  StartAll();
  EXPECT_LT(AwaitEqual(), absl::Seconds(10));
  EXPECT_EQ(CopyOf(1).record, CopyOf(2).record);
  EXPECT_FALSE(CopyOf(1).may_continue);
}

class FiveCopiesTest : public VersionsTest {
 protected:
  FiveCopiesTest() : VersionsTest(/*copies=*/5) {}
};

TEST_F(FiveCopiesTest, TwoOwnersNeedNoMajority) {
  Put(2, 2, 1);
  Start(1);
  Start(2);
  Run(absl::Seconds(10));
  EXPECT_EQ(CopyOf(1).record, CopyOf(2).record);
}

}  // namespace
}  // namespace lissom::cluster::anti_entropy_test
