// Also tests restore_source.h and merge_sources.h.
#include "src/distributed/cluster/restore/restore.h"

#include <cstddef>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/testing/memory_file_system.h"
#include "src/distributed/cluster/restore/merge_sources.h"
#include "src/distributed/cluster/store/db_store.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "src/distributed/cluster/store/stored_map.h"
#include "tests/src/distributed/cluster/map/created_map.h"
#include "tests/support/expect_ok.h"
#include "util/status_macros.h"

namespace lissom::cluster::restore_test {
namespace {

using ::testing::HasSubstr;

std::string Strong(uint64_t epoch, std::optional<std::string> value) {
  return EncodeStrongRecord(
      {.stamp = {{epoch, 9, 3, 100}, 1}, .value = std::move(value)});
}

// The only version is the event `count` of `server`.
std::string Eventual(uint32_t server, uint64_t count,
                     std::optional<std::string> value) {
  const EventId event = {.actor = {server, 900}, .count = count};
  StoredVersions copy = {.may_continue = true};
  copy.record.clock = VectorClock(event);
  copy.record.versions.push_back(
      {.event = event, .time_ms = 50, .value = std::move(value)});
  return EncodeVersions(copy);
}

class RestoreTest : public testing::Test {
 protected:
  RestoreTest() {
    options_.file_system = files_;
    options_.create_if_missing = true;
    const auto map = std::make_shared<const Map>(CreatedMap(3));
    for (const std::string& path : paths_) {
      old_.push_back(*DB::Open(options_, path));
      EXPECT_OK(
          StorePlace(*old_.back(), {.directory = old_.size(), .map = map}));
    }
  }

  void Put(size_t server, const std::string& key, const std::string& record) {
    EXPECT_OK(old_[server - 1]->Put(WriteOptions(), key, record));
  }
  RestoreTarget Target(const std::string& directory, int servers = 1) const {
    Map map = CreatedMap(servers, 3, 128);
    map.cluster = 0;
    return {.directory = directory, .db = options_, .map = map, .self = 1};
  }
  absl::StatusOr<std::string> Run(const RestoreTarget& target) {
    old_.clear();
    LISSOM_ASSIGN_OR_RETURN(std::vector<RestoreSource> sources,
                            OpenSources(files_, paths_));
    LISSOM_ASSIGN_OR_RETURN(const RestorePlan plan,
                            RestorePlan::Make(std::move(sources)));
    return Restore(plan, target);
  }
  std::unique_ptr<DB> Open(const std::string& path) const {
    return *DB::OpenReadOnly(options_, path);
  }
  Map MapIn(const std::string& path) const {
    return *ReadPlace(*Open(path))->map;
  }

  const std::shared_ptr<MemoryFileSystem> files_ =
      std::make_shared<MemoryFileSystem>();
  Options options_;
  std::vector<std::string> paths_ = {"/old1", "/old2", "/old3"};
  std::vector<std::unique_ptr<DB>> old_;
};

TEST_F(RestoreTest, TakesTheLatestRecordsAndStampsThemAnew) {
  Put(1, RecordKey("a"), Strong(5, "old"));
  Put(2, RecordKey("a"), Strong(7, "new"));
  Put(3, RecordKey("a"), Strong(6, std::nullopt));
  Put(1, RecordKey("deleted"), Strong(5, "old"));
  Put(3, RecordKey("deleted"), Strong(6, std::nullopt));
  Put(1, VersionsKey("a"), Eventual(2, 1, "replaced"));
  Put(2, VersionsKey("a"), Eventual(2, 2, "otter"));
  Put(3, VersionsKey("a"), Eventual(3, 1, "heron"));
  Put(1, VersionsKey("deleted"), Eventual(2, 2, std::nullopt));
  Put(2, VersionsKey("deleted"), Eventual(2, 1, "old"));
  EXPECT_THAT(Run(Target("/new")).value_or(""),
              HasSubstr("1 strong and 1 eventual keys"));

  const Map map = MapIn("/new");
  EXPECT_NE(map.cluster, CreatedMap(3).cluster);
  const std::unique_ptr<DB> db = Open("/new");
  DbStore store(*db);
  const StrongRecord record = *store.Get("a");
  EXPECT_EQ(record.value, "new");
  EXPECT_EQ(record.stamp.ballot.epoch, 1u);
  EXPECT_TRUE(record.stamp.ballot ==
              *store.Promised(map.PartitionOf(HashSlotOf("a"))));
  const StoredVersions copy = *store.GetVersions("a");
  EXPECT_FALSE(copy.may_continue);
  EXPECT_TRUE(copy.record.clock == VectorClock(EventId{{1, 0}, 2}));
  ASSERT_EQ(copy.record.versions.size(), 2u);
  EXPECT_EQ(NewestFirst(copy.record, 0)[0]->value, "heron");
  EXPECT_EQ(NewestFirst(copy.record, 0)[1]->value, "otter");
}

TEST_F(RestoreTest, ServersTakeTheirSharesAndAgreeOnlyIfAllIsEqual) {
  for (int i = 0; i < 40; ++i) {
    Put(1, RecordKey(absl::StrCat(i)), Strong(5, "value"));
  }
  RestoreTarget target = Target("/none", 4);
  EXPECT_THAT(Run(target).status().ToString(), HasSubstr("--restore-id"));
  target.id = "one";
  std::vector<std::vector<StrongRecord>> copies(40);
  for (target.self = 1; target.self <= 4; ++target.self) {
    std::swap(paths_[0], paths_[target.self % 3]);
    target.directory = absl::StrCat("/new", target.self);
    ASSERT_OK(Run(target));
    EXPECT_TRUE(MapIn(target.directory) == MapIn("/new1"));
    const std::unique_ptr<DB> db = Open(target.directory);
    for (size_t i = 0; i < copies.size(); ++i) {
      const StrongRecord record = *DbStore(*db).Get(absl::StrCat(i));
      if (record.value.has_value()) copies[i].push_back(record);
    }
  }
  for (const std::vector<StrongRecord>& of_key : copies) {
    ASSERT_EQ(of_key.size(), 3u);
    EXPECT_EQ(of_key[0], of_key[1]);
    EXPECT_EQ(of_key[1], of_key[2]);
  }

  target.self = 1;
  target.directory = "/other_id";
  target.id = "two";
  ASSERT_OK(Run(target));
  EXPECT_NE(MapIn("/other_id").cluster, MapIn("/new1").cluster);
  target.directory = "/other_sources";
  target.id = "one";
  paths_.pop_back();
  EXPECT_THAT(Run(target).status().ToString(), HasSubstr("--accept-loss"));
  target.accept_loss = true;
  ASSERT_OK(Run(target));
  EXPECT_NE(MapIn("/other_sources").cluster, MapIn("/new1").cluster);
}

TEST_F(RestoreTest, TheDirectoryHasTheLevelOfTheNewCluster) {
  for (const FeatureLevel level : {kMinLevel, kMaxLevel}) {
    RestoreTarget target = Target(absl::StrCat("/new", level));
    target.level = level;
    ASSERT_OK(Run(target));
    EXPECT_EQ(MapIn(target.directory).level, level);
    EXPECT_EQ(ReadPlace(*Open(target.directory))->accepted, level);
  }
}

TEST_F(RestoreTest, TypesAndExpiriesStayAndAreIndexed) {
  const std::string key = RecordKey("a", Database{9});
  Put(2, key,
      EncodeStrongRecord({{{5, 9, 3, 100}, 1}, "v", 77, ValueType::kSet}));
  ASSERT_OK(Run(Target("/new")));
  const std::unique_ptr<DB> db = Open("/new");
  const StrongRecord record = *DbStore(*db).Get("a", Database{9});
  EXPECT_EQ(record.expiry_ms, 77u);
  EXPECT_EQ(record.type, ValueType::kSet);
  EXPECT_OK(db->Get(ExpiryKey(key, 77)));
}

TEST_F(RestoreTest, ACrashLeavesNothingThatLooksWhole) {
  Put(1, RecordKey("a"), Strong(5, "value"));
  old_.clear();
  const size_t first = files_->operation_count();
  ASSERT_OK(Run(Target("/new")));
  CrashReplayer replayer(*files_);
  bool is_whole = false;
  for (size_t n = first; n <= files_->operation_count(); ++n) {
    replayer.AdvanceTo(n);
    options_.file_system = replayer.Image(CrashPolicy::Torn(n));
    const auto db = DB::OpenReadOnly(options_, "/new");
    if (!db.ok()) continue;
    const StoredPlace place = *ReadPlace(**db);
    is_whole = place.directory != 0 && place.failure.ok();
    const bool has_key = DbStore(**db).Get("a")->value.has_value();
    EXPECT_TRUE(!is_whole || (has_key && place.map != nullptr)) << n;
    EXPECT_TRUE(!has_key || place.directory != 0) << n;
  }
  EXPECT_TRUE(is_whole);
}

TEST_F(RestoreTest, ADamagedRecordIsNamedAndLeavesTheTargetAsItWas) {
  Put(2, RecordKey("a"), std::string("\0\1", 2));
  Put(3, RecordKey("a"), std::string("\0\1", 2));
  EXPECT_THAT(Run(Target("/new")).status().ToString(),
              HasSubstr("/old2 is corrupt"));
  EXPECT_TRUE(files_->GetFileInfo("/new")->type == FileInfo::Type::kAbsent);
  ASSERT_OK(files_->CreateDirectory("/new"));
  EXPECT_EQ(Run(Target("/new")).status().code(),
            absl::StatusCode::kFailedPrecondition);
  EXPECT_THAT(*files_->ListDirectory("/new"), testing::IsEmpty());
}

}  // namespace
}  // namespace lissom::cluster::restore_test
