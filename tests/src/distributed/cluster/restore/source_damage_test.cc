// Restores from sources with damage. Also tests repair_space.h.
#include <cstddef>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/iterator.h"
#include "lissom/testing/memory_file_system.h"
#include "src/distributed/cluster/record/strong_record.h"
#include "src/distributed/cluster/record/versions.h"
#include "src/distributed/cluster/restore/restore.h"
#include "src/distributed/cluster/store/outside_change.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "src/distributed/cluster/store/stored_map.h"
#include "tests/src/distributed/cluster/map/created_map.h"
#include "tests/support/expect_ok.h"
#include "util/status_macros.h"

namespace lissom::cluster::source_damage_test {
namespace {

using ::testing::AllOf;
using ::testing::HasSubstr;
using Contents = std::map<std::string, std::string>;

constexpr size_t kKeys = 600;

std::string ValueOf(size_t key) {
  return absl::StrCat("<value ", key, ">", std::string(100, 'v'));
}
std::string Strong(uint64_t count, std::string value) {
  return EncodeStrongRecord(
      {.stamp = {{5, 9, 3, 100}, count}, .value = std::move(value)});
}

// Three parts of a backup, each with all keys in one table.
class SourceDamageTest : public testing::Test {
 protected:
  SourceDamageTest() {
    options_.file_system = files_;
    options_.create_if_missing = true;
    options_.compression = {Compression::None()};
    Map map = CreatedMap(3);
    map.backup = "monday";
    map.backup_id = 7;
    for (ServerNumber server = 1; server <= 3; ++server) {
      const std::unique_ptr<DB> db = *DB::Open(options_, paths_[server - 1]);
      const StoredPlace place = {.directory = server,
                                 .map = std::make_shared<const Map>(map)};
      EXPECT_OK(StorePlace(*db, place));
      WriteBatch batch;
      for (size_t key = 0; key < kKeys; ++key) {
        batch.Put(RecordKey(absl::StrCat(key)), Strong(1, ValueOf(key)));
      }
      EXPECT_OK(db->Write({}, batch));
      EXPECT_OK(db->Flush());
      const std::string label = EncodeLabel({.name = map.backup,
                                             .id = map.backup_id,
                                             .cluster = map.cluster,
                                             .server = server,
                                             .parts = {1, 2, 3}});
      EXPECT_OK(files_->SetBytes(paths_[server - 1] + "/BACKUP", label));
    }
  }

  // Makes a new table.
  void Write(const std::string& path, const WriteBatch& batch) {
    const std::unique_ptr<DB> db = *DB::Open(options_, path);
    EXPECT_OK(db->Write({}, batch));
    EXPECT_OK(db->Flush());
  }
  void Put(const std::string& path, const std::string& key,
           const std::string& record) {
    WriteBatch batch;
    batch.Put(key, record);
    Write(path, batch);
  }
  // Flips a bit of `text` in the newest file with it whose name has `name`.
  void Flip(const std::string& path, const std::string& text,
            const std::string& name = ".sst") {
    const Contents all = FilesIn(path);
    for (auto it = all.rbegin(); it != all.rend(); ++it) {
      const size_t at = it->second.find(text);
      if (!absl::StrContains(it->first, name) || at == std::string::npos) {
        continue;
      }
      EXPECT_OK(files_->FlipBit(it->first, 8 * at));
      return;
    }
    FAIL() << path << " has no " << text;
  }
  Contents FilesIn(const std::string& prefix) const {
    Contents contents;
    for (const std::string& file : files_->Files()) {
      if (file.starts_with(prefix)) contents[file] = *files_->GetBytes(file);
    }
    return contents;
  }

  // Returns the report or the error.
  std::string Run(bool accept_loss, int servers = 1, ServerNumber self = 1) {
    RestoreTarget target = {.directory = absl::StrCat("/new", self),
                            .db = options_,
                            .map = CreatedMap(servers, servers == 1 ? 1 : 3),
                            .self = self,
                            .id = "test",
                            .accept_loss = accept_loss};
    target.map.cluster = 0;
    const Contents before = FilesIn("/part");
    const absl::StatusOr<std::string> report = Restore(target);
    EXPECT_TRUE(FilesIn("/part") == before);
    const std::string left = target.directory + (report.ok() ? "/lost" : "");
    EXPECT_TRUE(files_->GetFileInfo(left)->type == FileInfo::Type::kAbsent);
    return report.value_or(report.status().ToString());
  }
  absl::StatusOr<std::string> Restore(const RestoreTarget& target) {
    LISSOM_ASSIGN_OR_RETURN(
        std::vector<RestoreSource> sources,
        OpenSources(files_, paths_,
                    std::make_shared<RepairSpace>(files_, target.directory)));
    LISSOM_ASSIGN_OR_RETURN(const RestorePlan plan,
                            RestorePlan::Make(std::move(sources)));
    return cluster::Restore(plan, target);
  }
  Contents Restored(const std::string& path = "/new1") const {
    Contents records;
    const absl::StatusOr<std::unique_ptr<DB>> db =
        DB::OpenReadOnly(options_, path);
    if (!db.ok()) return records;
    const std::unique_ptr<Iterator> it = (*db)->NewIterator({.prefix = "d"});
    for (it->SeekToFirst(); it->Valid(); it->Next()) {
      records.emplace(KeyOfRecord(it->key()), it->value());
    }
    return records;
  }

  const std::shared_ptr<MemoryFileSystem> files_ =
      std::make_shared<MemoryFileSystem>();
  Options options_;
  std::vector<std::string> paths_ = {"/part1", "/part2", "/part3"};
};

TEST_F(SourceDamageTest, DamageAtDifferentKeysOfAllPartsLosesNothing) {
  // Their hash slots are 9842, 5649 and 1584.
  Flip("/part1", ValueOf(1));
  Flip("/part2", ValueOf(2));
  Flip("/part3", ValueOf(3));
  EXPECT_THAT(
      Run(/*accept_loss=*/false),
      AllOf(HasSubstr("/part1 is corrupt, and may lack keys from"),
            HasSubstr("/part2 is corrupt"), HasSubstr("/part3 is corrupt"),
            HasSubstr("The other copies have all the strong keys"),
            HasSubstr("Restored 600 strong")));
}

TEST_F(SourceDamageTest, TwoPartsWithDamageAtOneKeyNeedConsent) {
  Flip("/part1", ValueOf(1));
  Flip("/part3", ValueOf(1));
  EXPECT_THAT(Run(/*accept_loss=*/false),
              AllOf(HasSubstr("too few copies of the corrupt keys"),
                    HasSubstr("add --accept-loss")));
  EXPECT_THAT(Run(/*accept_loss=*/true), HasSubstr("Restored 600 strong"));
}

TEST_F(SourceDamageTest, EventualWritesMayHaveBeenOnlyInTheDamagedPart) {
  const EventId event = {.actor = {2, 900}, .count = 1};
  StoredVersions copy;
  copy.record.clock = VectorClock(event);
  copy.record.versions.push_back({.event = event, .value = "otter"});
  Put("/part2", VersionsKey("cart"), EncodeVersions(copy));
  Flip("/part1", ValueOf(1));
  EXPECT_THAT(Run(/*accept_loss=*/false),
              AllOf(HasSubstr("Writes to the eventual database are missing if"),
                    HasSubstr("add --accept-loss")));
  EXPECT_THAT(Run(/*accept_loss=*/true),
              HasSubstr("600 strong and 1 eventual"));
}

TEST_F(SourceDamageTest, TheOnlySourceGivesAllButTheDamagedBlock) {
  paths_ = {"/part2"};
  ASSERT_OK(files_->RemoveFile("/part2/BACKUP", {}));
  Flip("/part2", ValueOf(1));
  EXPECT_THAT(Run(/*accept_loss=*/true),
              AllOf(HasSubstr("/part2 is corrupt"), HasSubstr("in hash slot")));
  const Contents restored = Restored();
  EXPECT_FALSE(restored.contains("1"));
  EXPECT_GT(restored.size(), kKeys * 3 / 4);
}

TEST_F(SourceDamageTest, ADamagedManifestLabelOrMapCostsNoKey) {
  Flip("/part1", "lissommf", "MANIFEST");
  Flip("/part2", "monday", "BACKUP");
  EXPECT_THAT(Run(/*accept_loss=*/false), HasSubstr("Restored 600 strong"));
  Flip("/part3", "monday");
  EXPECT_THAT(Run(/*accept_loss=*/true, 3, 2),
              AllOf(HasSubstr("Restored 600 strong"),
                    testing::Not(HasSubstr("lost its map"))));
}

TEST_F(SourceDamageTest, APartWithoutItsMapMakesNoMajority) {
  paths_ = {"/part1", "/part2"};
  Flip("/part2", "monday");
  EXPECT_THAT(Run(/*accept_loss=*/false),
              HasSubstr("too few copies of all partitions"));
}

TEST_F(SourceDamageTest, TheOnlySourceIsRestoredWithoutItsMap) {
  paths_ = {"/part2"};
  Flip("/part2", "monday");
  EXPECT_THAT(Run(/*accept_loss=*/false), HasSubstr("has lost its map"));
  EXPECT_THAT(Run(/*accept_loss=*/true), HasSubstr("Restored"));
  EXPECT_GT(Restored().size(), kKeys * 3 / 4);
}

TEST_F(SourceDamageTest, ASweptKeyStaysDeletedIfItsDeleteIsDamaged) {
  WriteBatch sweep;
  sweep.Delete(RecordKey("1"));
  sweep.Put(RecordKey("{1}mark"), Strong(2, "beside the delete"));
  for (const std::string& path : paths_) Write(path, sweep);
  Flip("/part1", "beside the delete");
  EXPECT_THAT(Run(/*accept_loss=*/false), HasSubstr("Restored 600 strong"));
  EXPECT_FALSE(Restored().contains("1"));
}

TEST_F(SourceDamageTest, AMalformedRecordCostsOnlyItself) {
  Put("/part2", RecordKey("1"), std::string("\0\1", 2));
  EXPECT_THAT(Run(/*accept_loss=*/false),
              AllOf(HasSubstr("cannot be decoded, starting with the key \"1\""),
                    HasSubstr("Restored 600 strong")));
}

// tests/testdata/cli/repair.txt shows that the program writes this key.
TEST_F(SourceDamageTest, APartThatWasRepairedNeedsConsent) {
  Put("/part1", "schanged", "repair");
  EXPECT_THAT(Run(/*accept_loss=*/false),
              AllOf(HasSubstr("/part1 has lost keys in a repair"),
                    HasSubstr("add --accept-loss")));
}

TEST_F(SourceDamageTest, ACheckpointThatDoesNotOpenStaysInDoubt) {
  {
    const std::unique_ptr<DB> db = *DB::Open(options_, "/part1");
    ASSERT_OK(StoreDatabaseId(*db));
    ASSERT_OK(db->Flush());
    ASSERT_OK(db->CreateCheckpoint({}, "/part-copy"));
  }
  Put("/part-copy", RecordKey("1"), Strong(2, "in a table that is gone"));
  for (const auto& [file, bytes] : FilesIn("/part-copy")) {
    if (!absl::StrContains(bytes, "in a table that is gone")) continue;
    ASSERT_OK(files_->RemoveFile(file, {}));
  }
  paths_[0] = "/part-copy";
  ASSERT_OK(files_->RemoveFile("/part2/BACKUP", {}));
  ASSERT_OK(files_->RemoveFile("/part3/BACKUP", {}));
  EXPECT_THAT(Run(/*accept_loss=*/false),
              AllOf(HasSubstr("checkpoint"), HasSubstr("add --accept-loss")));
}

// Servers of different clusters refuse each other.
TEST_F(SourceDamageTest, DamageOnOnlySomeMachinesMakesAnotherCluster) {
  const auto cluster_of = [&](ServerNumber self) {
    const std::string path = absl::StrCat("/new", self);
    return ReadPlace(**DB::OpenReadOnly(options_, path))->map->cluster;
  };
  ASSERT_THAT(Run(/*accept_loss=*/false, 9, 1), HasSubstr("Restored"));
  Flip("/part1", ValueOf(1));
  for (ServerNumber self = 2; self <= 9; ++self) {
    ASSERT_THAT(Run(/*accept_loss=*/false, 9, self),
                HasSubstr("All servers must read identical sources"));
    EXPECT_NE(cluster_of(self), cluster_of(1));
    EXPECT_EQ(cluster_of(self), cluster_of(2));
  }
}

// Only some of the new servers have damage in their shares. The first part has
// writes that were never acknowledged, so each key shows whether that part was
// used.
TEST_F(SourceDamageTest, AllNewServersGetEqualRecords) {
  WriteBatch open_writes;
  for (size_t key = 0; key < kKeys; key += 20) {
    open_writes.Put(
        RecordKey(absl::StrCat(key)),
        Strong(2, absl::StrCat("open ", key, "!", std::string(20'000, 'v'))));
  }
  Write("/part1", open_writes);
  Flip("/part1", "open 100!");
  Contents all;
  for (ServerNumber self = 1; self <= 9; ++self) {
    ASSERT_THAT(Run(/*accept_loss=*/false, 9, self), HasSubstr("Restored"));
    for (const auto& [key, record] : Restored(absl::StrCat("/new", self))) {
      EXPECT_TRUE(all.emplace(key, record).first->second == record) << key;
    }
  }
  EXPECT_EQ(all.size(), kKeys);
}

}  // namespace
}  // namespace lissom::cluster::source_damage_test
