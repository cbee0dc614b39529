#include "src/distributed/cluster/worker/message_check.h"

#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "gtest/gtest.h"
#include "src/distributed/cluster/store/stored_keys.h"

namespace lissom::cluster::message_check_test {
namespace {

// worker_test.cc has the messages of the strong database.
class MessageCheckTest : public testing::Test {
 protected:
  bool Allows(Body body, uint64_t known_round = 1) const {
    Message message;
    message.partition = map_.PartitionOf(HashSlotOf("k"));
    message.epoch = 1;
    message.body = std::move(body);
    return IsPossible(message, map_, known_round);
  }
  static VersionedRecord WrittenBy(uint32_t server) {
    return {.clock = VectorClock(EventId{{server, 1}, 1})};
  }

  Map map_ = *FixedMap({.addresses = {"a", "b", "c"}, .partitions = 64});
};

TEST_F(MessageCheckTest, ABallotCanAlwaysBeFollowed) {
  Ballot ballot = {.epoch = 1, .round = 1, .server = 2, .start = 1};
  for (int i = 0; i < 40; ++i) {
    const uint64_t known = ballot.round;
    ballot.round = known + kMaxNewRounds;
    EXPECT_TRUE(Allows(Promise{ballot}, known));
    ++ballot.round;
    EXPECT_FALSE(Allows(Promise{ballot}, known));
  }
}

// Writes under the ballot of the copy would be acknowledged, and not stored.
TEST_F(MessageCheckTest, ACopyHasNoLaterRecords) {
  const Ballot older = {.epoch = 1, .round = 1, .server = 2, .start = 1};
  Ballot newer = older;
  newer.round = 2;
  const auto copy = [](const Ballot& ballot, const Ballot& record) {
    return Copy{.ballot = ballot,
                .records = {{.key = "k", .record = {{record, 1}, "v"}}}};
  };
  EXPECT_TRUE(Allows(copy(newer, older)));
  EXPECT_TRUE(Allows(copy(newer, newer)));
  EXPECT_FALSE(Allows(copy(older, newer)));
}

TEST_F(MessageCheckTest, TheLastDatabaseNeedsTheSixthLevel) {
  const Stamp stamp = {{.epoch = 1, .round = 1, .server = 2, .start = 1}, 1};
  const auto last = static_cast<Database>(kNoEventualDb);
  const Write write = {"k", {stamp, "v"}, last};
  for (const Body& body : {Body(write), Body(Copy{stamp.ballot, {write}}),
                           Body(Read{"k", {}, last})}) {
    for (const FeatureLevel level : {kMinLevel, kSixthLevel}) {
      map_.level = level;
      EXPECT_EQ(Allows(body), level == kSixthLevel) << body.index();
    }
  }
}

TEST_F(MessageCheckTest, OnlyMembersWriteVersions) {
  EXPECT_TRUE(Allows(MergeRequest{.key = "k"}));
  EXPECT_TRUE(Allows(MergeRequest{.key = "k", .record = WrittenBy(3)}));
  EXPECT_TRUE(Allows(Merged{.other = WrittenBy(3)}));
  EXPECT_TRUE(Allows(Merged()));
  for (const uint32_t server : {0, 4}) {
    EXPECT_FALSE(Allows(MergeRequest{.key = "k", .record = WrittenBy(server)}));
    EXPECT_FALSE(Allows(Merged{.other = WrittenBy(server)}));
  }
  EXPECT_FALSE(Allows(MergeRequest{.key = "other"}));
}

TEST_F(MessageCheckTest, OwnersListOnlyKeysOfThePartition) {
  EXPECT_TRUE(Allows(Listed{.versions = {{"k", 1}}}));
  EXPECT_FALSE(Allows(Listed{.versions = {{"other", 1}}}));
  for (const std::string& stored_key : {RecordKey("k"), VersionsKey("k")}) {
    EXPECT_TRUE(Allows(List{.from = stored_key}));
    EXPECT_TRUE(Allows(Listed{.next = stored_key}));
  }
  for (const std::string& stored_key : {VersionsKey("other"), BallotKey(1)}) {
    EXPECT_FALSE(Allows(List{.from = stored_key}));
    EXPECT_FALSE(Allows(Listed{.next = stored_key}));
  }
}

TEST_F(MessageCheckTest, NobodyHandsOnACallThatIsNotAllowed) {
  ClientCall request;
  request.call.kind = Call::Kind::kSet;
  request.call.key = "k";
  request.call.database = Database::kEventual;
  EXPECT_TRUE(Allows(request));
  request.call.level.write = 4;
  EXPECT_FALSE(Allows(request));
  request.call.level = {};
  request.call.kind = Call::Kind::kIncrement;
  EXPECT_FALSE(Allows(request));
}

}  // namespace
}  // namespace lissom::cluster::message_check_test
