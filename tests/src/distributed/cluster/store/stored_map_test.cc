#include "src/distributed/cluster/store/stored_map.h"

#include <memory>
#include <string>

#include "gtest/gtest.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"

namespace lissom::cluster::stored_map_test {
namespace {

class StoredMapTest : public testing::Test {
 protected:
  StoredMapTest() {
    Options options;
    options.create_if_missing = true;
    options.file_system = std::make_shared<MemoryFileSystem>();
    options.info_log = std::make_shared<NullLogger>();
    db_ = DB::Open(options, "/db").value();
  }

  const std::shared_ptr<const Map> map_ = std::make_shared<const Map>(
      *FixedMap({.addresses = {"a", "b", "c"}, .partitions = 64}));
  std::unique_ptr<DB> db_;
};

TEST_F(StoredMapTest, ANewDirectoryHasNothing) {
  const absl::StatusOr<StoredPlace> place = ReadPlace(*db_);
  ASSERT_OK(place);
  EXPECT_EQ(place->directory, 0u);
  EXPECT_EQ(place->map, nullptr);
  EXPECT_FALSE(place->vote.has_value());
  EXPECT_OK(place->failure);
}

TEST_F(StoredMapTest, PartsAreStoredTogetherOrAlone) {
  ASSERT_OK(StorePlace(*db_, {.directory = 300, .map = map_}));
  ASSERT_OK(StorePlace(*db_, {.vote = "a vote"}));
  const absl::StatusOr<StoredPlace> place = ReadPlace(*db_);
  ASSERT_OK(place);
  EXPECT_EQ(place->directory, 300u);
  EXPECT_EQ(*place->map, *map_);
  EXPECT_EQ(place->vote, "a vote");
}

TEST_F(StoredMapTest, AFailureKeepsItsMeaning) {
  for (const absl::Status& failure :
       {absl::DataLossError("an old copy"), absl::CancelledError("has left")}) {
    ASSERT_OK(StorePlace(*db_, {.failure = failure}));
    EXPECT_EQ(ReadPlace(*db_)->failure, failure);
  }
}

TEST_F(StoredMapTest, DamageIsNamed) {
  for (const std::string key : {"sdirectory", "smap"}) {
    for (const std::string& value :
         {std::string(1, '\0'), std::string("x y")}) {
      ASSERT_OK(db_->Put({}, key, value));
      EXPECT_TRUE(absl::IsDataLoss(ReadPlace(*db_).status())) << key;
    }
    ASSERT_OK(db_->Delete({}, key));
  }
}

TEST_F(StoredMapTest, TheMapKnowsServersByTheirDirectories) {
  Map map = *map_;
  EXPECT_EQ(FindDirectory(map, 12), 0u);
  map.servers[1].directory = 12;
  EXPECT_EQ(FindDirectory(map, 12), 2u);
}

TEST_F(StoredMapTest, AnAcceptedLevelIsRefusedByEarlierVersions) {
  ASSERT_OK(StorePlace(*db_, {.directory = 7}));
  EXPECT_EQ(db_->Get("sdirectory").value(), "\x07");
  StoredPlace place = {.directory = 7};
  place.accepted = kMinLevel;
  ASSERT_OK(StorePlace(*db_, place));
  EXPECT_EQ(db_->Get("sdirectory").value(),
            "written by a later version of lissom \x05\x07");
  EXPECT_EQ(ReadPlace(*db_)->accepted, kMinLevel);
  EXPECT_EQ(ReadPlace(*db_)->directory, 7u);
  place.accepted = kMaxLevel + 1;
  ASSERT_OK(StorePlace(*db_, place));
  EXPECT_TRUE(absl::IsUnimplemented(ReadPlace(*db_).status()));
}

}  // namespace
}  // namespace lissom::cluster::stored_map_test
