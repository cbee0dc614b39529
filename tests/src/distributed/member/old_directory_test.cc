#include "src/distributed/member/old_directory.h"

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/controller/node_place.h"
#include "src/distributed/cluster/map/change.h"
#include "src/distributed/cluster/map/hash_slot.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "src/distributed/cluster/store/stored_map.h"
#include "tests/src/distributed/member/test_member.h"
#include "tests/support/expect_ok.h"

namespace lissom::old_directory_test {
namespace {

// The directory is that of the third of three servers.
class OldDirectoryTest : public testing::Test {
 protected:
  OldDirectoryTest() {
    options_.db.create_if_missing = true;
    db_ = DB::Open(options_.db, "/old").value();
  }

  void Store(const cluster::Map& map, const absl::Status& failure = {}) {
    ASSERT_OK(cluster::StorePlace(
        *db_, {.directory = 13,
               .map = std::make_shared<const cluster::Map>(map),
               .failure = failure}));
  }
  void StoreReplacement() {
    Store(cluster::Apply(
              map_, {.kind = cluster::MapChange::Kind::kReplace, .server = 3})
              .value(),
          absl::DataLossError("it was replaced"));
  }
  absl::StatusOr<OldDirectory> Open(const std::string& path = "/old") const {
    return OldDirectory::Open(options_, path, map_);
  }
  void ExpectTrustedUpTo(cluster::Epoch epoch) const {
    const OldDirectory old = Open().value();
    EXPECT_EQ(old.flaw, "");
    EXPECT_EQ(old.last_epoch, epoch);
  }
  void ExpectFlaw(const std::string& flaw) const {
    const OldDirectory old = Open().value();
    EXPECT_THAT(old.flaw, testing::HasSubstr(flaw));
    EXPECT_EQ(old.last_epoch, std::nullopt);
  }

  MemberOptions options_ = Directory("").options;
  cluster::Map map_ = cluster::CreateCluster(
      *cluster::FixedMap(
          {.addresses = {"127.0.0.1:7", "127.0.0.2:7", "127.0.0.3:7"},
           .partitions = 64}),
      {11, 12, 13});
  std::unique_ptr<DB> db_;
};

TEST_F(OldDirectoryTest, MustBeOfThisCluster) {
  EXPECT_TRUE(absl::IsDataLoss(Open("/missing").status()));
  EXPECT_TRUE(absl::IsDataLoss(Open().status()));
  Store(map_);
  EXPECT_OK(Open());
  ++map_.cluster;
  EXPECT_TRUE(absl::IsDataLoss(Open().status()));
}

TEST_F(OldDirectoryTest, IsTrustedUpToTheLastMapThatHasItsServer) {
  Store(map_);
  ExpectTrustedUpTo(map_.version);
  StoreReplacement();
  ExpectTrustedUpTo(map_.version);
}

TEST_F(OldDirectoryTest, KnowsOfNoSweepIfThatMapWasNotNoted) {
  StoreReplacement();
  ExpectTrustedUpTo(0);
}

TEST_F(OldDirectoryTest, AnOldCopyIsNotTrusted) {
  Store(map_, absl::DataLossError("old"));
  ExpectFlaw("is an old copy");
}

TEST_F(OldDirectoryTest, AChangedOneIsNotTrusted) {
  Store(map_);
  ASSERT_OK(db_->Put({}, "schanged", ""));
  ExpectFlaw("was written with --force");
}

TEST_F(OldDirectoryTest, ItsHashSlotsHaveEachEventualRecordOnceAndNoOther) {
  const std::vector<std::string> keys = {"", "a", "{a}b", "\xff\xff{a}", "b"};
  Store(map_);
  for (const std::string& key : keys) {
    ASSERT_OK(db_->Put({}, cluster::VersionsKey(key), "eventual"));
    ASSERT_OK(db_->Put({}, cluster::RecordKey(key), "strong"));
  }
  const OldDirectory old = Open().value();
  std::vector<std::string> found;
  for (uint32_t slot = 0; slot < cluster::kHashSlotCount; ++slot) {
    for (const auto it = old.EventualRecords(slot); it->Valid(); it->Next()) {
      found.emplace_back(cluster::KeyOfRecord(it->key()));
      EXPECT_EQ(cluster::HashSlotOf(found.back()), slot);
      EXPECT_EQ(it->value(), "eventual");
    }
  }
  EXPECT_THAT(found, testing::UnorderedElementsAreArray(keys));
}

}  // namespace
}  // namespace lissom::old_directory_test
