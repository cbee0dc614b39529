#include "src/distributed/cluster/store/store.h"

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "lissom/testing/memory_file_system.h"
#include "src/distributed/cluster/map/hash_slot.h"
#include "src/distributed/cluster/store/db_store.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "tests/src/distributed/cluster/store/map_store.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::cluster::store_test {
namespace {

const StrongRecord kRecord = {.stamp = {{1, 7, 2, 300}, 3}, .value = "eats"};

StoredVersions CopyOf(uint64_t count) {
  const EventId event = {{1, 300}, count};
  return {.record = {.clock = VectorClock(event),
                     .versions = {{.event = event, .value = "swims"}}},
          .may_continue = true};
}

std::unique_ptr<DB> Open(std::shared_ptr<MemoryFileSystem> files) {
  Options options;
  options.create_if_missing = true;
  options.file_system = std::move(files);
  options.info_log = std::make_shared<NullLogger>();
  absl::StatusOr<std::unique_ptr<DB>> db = DB::Open(options, "/db");
  EXPECT_OK(db);
  return *std::move(db);
}

TEST(Store, ATurnSeesWhatItWrote) {
  MapStore::Disk disk;
  MapStore store(disk);
  ASSERT_OK(store.Put("otter", kRecord));
  store.Promise(5, kRecord.stamp.ballot);
  EXPECT_EQ(*store.Get("otter"), kRecord);
  EXPECT_EQ(*store.Promised(5), kRecord.stamp.ballot);
  EXPECT_EQ(*store.Get("seal"), StrongRecord());
  EXPECT_EQ(*store.Promised(6), Ballot());
  EXPECT_TRUE(disk.empty());
  ASSERT_OK(store.Commit());
  EXPECT_EQ(disk.size(), 2u);
  EXPECT_EQ(*store.Get("otter"), kRecord);
}

TEST(Store, KeysStandByHashSlot) {
  MapStore::Disk disk;
  MapStore store(disk);
  ASSERT_OK(store.Put("foo", kRecord));  // HashSlot 12182, 0x2f96.
  store.Promise(0x102, kRecord.stamp.ballot);
  ASSERT_OK(store.Commit());
  EXPECT_EQ(disk.begin()->first, "b\x01\x02");
  EXPECT_EQ(disk.rbegin()->first, std::string("d\x2f\x96\0foo", 7));
}

TEST(Store, TheIndexByExpiryHasTheBytesOfFormatMd) {
  MapStore::Disk disk;
  MapStore store(disk);
  ASSERT_OK(store.Put("a", {kRecord.stamp, "x", 1000}, Database{2}));
  EXPECT_EQ(store.expiries().next_ms(), ExpirySchedule::kNever);
  ASSERT_OK(store.Commit());
  EXPECT_EQ(store.expiries().next_ms(), 1001u);
  EXPECT_EQ(disk.begin()->first, "d\x3c\x87\x02\x61");
  EXPECT_EQ(disk.rbegin()->first,
            std::string("x\x3c\x87\0\0\0\0\0\0\x03\xe8\x02\x61", 13));
}

TEST(Store, TheIndexByExpiryFollowsAllChanges) {
  Random random(1);
  MapStore::Disk disk;
  MapStore store(disk);
  for (uint64_t count = 1; count <= 3000; ++count) {
    const std::string key = absl::StrCat(random.Uniform(20));
    const auto database = static_cast<Database>(2 * random.Uniform(2));
    StrongRecord record = {.stamp = {kRecord.stamp.ballot, count}, .value = ""};
    if (random.OneIn(2)) record.expiry_ms = random.Uniform(3);
    Store::Loaded loaded;
    ASSERT_OK(store.Load(key, database, &loaded));
    if (random.OneIn(5)) {
      store.Erase(&loaded);
    } else {
      store.Overwrite(&loaded, record);
    }
    const auto all = [](std::string_view, std::string_view) {
      return Store::Fate::kDelete;
    };
    if (random.OneIn(50)) {
      ASSERT_OK(store.DeleteRecords("d", "e", all));
    }
    if (!random.OneIn(4)) continue;
    ASSERT_OK(store.Commit());
    MapStore::Disk wanted(disk.begin(), disk.lower_bound("x"));
    for (const auto& [stored_key, bytes] : MapStore::Disk(wanted)) {
      const std::optional<uint64_t> expiry = IndexedExpiry(stored_key, bytes);
      if (expiry.has_value()) wanted[ExpiryKey(stored_key, *expiry)] = "";
    }
    ASSERT_TRUE(disk == wanted) << count;
  }
}

TEST(Store, TheDatabasesDoNotShareKeys) {
  MapStore::Disk disk;
  MapStore store(disk);
  ASSERT_OK(store.Put("otter", kRecord));
  EXPECT_EQ(*store.GetVersions("otter"), StoredVersions());
  ASSERT_OK(store.PutVersions("otter", CopyOf(1)));
  EXPECT_EQ(*store.Get("otter"), kRecord);
  EXPECT_EQ(*store.GetVersions("otter"), CopyOf(1));
  ASSERT_OK(store.Commit());
  ASSERT_OK(store.DeleteVersions("otter"));
  EXPECT_EQ(*store.GetVersions("otter"), StoredVersions());
  ASSERT_OK(store.Commit());
  EXPECT_EQ(disk.size(), 1u);
  EXPECT_EQ(*store.Get("otter"), kRecord);
}

TEST(Store, NextKeyGoesThroughARangeOfSlots) {
  MapStore::Disk disk;
  MapStore store(disk);
  for (const char* key : {"{foo}b", "{foo}", "{foo}a", "bar"}) {
    ASSERT_OK(store.PutVersions(key, CopyOf(1)));
    ASSERT_OK(store.Put(key, kRecord));
  }
  ASSERT_OK(store.Commit());
  const uint32_t slot = HashSlotOf("{foo}");
  std::vector<std::string> found;
  std::optional<std::string> key;
  while (true) {
    key = store.NextKey({.first = slot - 1, .end = slot + 1}, key).value();
    if (!key.has_value()) break;
    found.push_back(*key);
  }
  EXPECT_EQ(found, (std::vector<std::string>{"{foo}", "{foo}a", "{foo}b"}));
  EXPECT_EQ(*store.NextKey({.first = slot + 1, .end = kHashSlotCount}, {}),
            std::nullopt);
}

// Ten records of one hash slot, "{foo}0" to "{foo}9", and others.
void PutTen(Store& store) {
  for (int i = 0; i < 10; ++i) {
    ASSERT_OK(store.Put(absl::StrCat("{foo}", i), kRecord));
  }
  ASSERT_OK(store.Put("otter", kRecord));
  store.Promise(5, kRecord.stamp.ballot);
  ASSERT_OK(store.Commit());
}

// Deletes the records of "{foo}", but keeps those with the key `kept`.
std::optional<std::string> DeleteAllBut(Store& store, std::string_view kept) {
  const uint32_t slot = HashSlotOf("foo");
  return store
      .DeleteRecords(SlotPrefix(slot), SlotPrefix(slot + 1),
                     [&](std::string_view stored_key, std::string_view) {
                       return KeyOfRecord(stored_key) == kept
                                  ? Store::Fate::kKeep
                                  : Store::Fate::kDelete;
                     })
      .value();
}

TEST(Store, DeletesRecordsTogether) {
  for (const std::string kept : {"", "{foo}9", "{foo}3"}) {
    SCOPED_TRACE(kept);
    MapStore::Disk disk;
    MapStore store(disk);
    PutTen(store);
    EXPECT_EQ(DeleteAllBut(store, kept), std::nullopt);
    const size_t left = kept.empty() ? 0 : 1;
    for (int pass = 0; pass < 2; ++pass) {  // Before and after the Commit.
      for (int i = 0; i < 10; ++i) {
        const std::string key = absl::StrCat("{foo}", i);
        EXPECT_EQ(*store.Get(key), key == kept ? kRecord : StrongRecord());
      }
      EXPECT_EQ(disk.size(), pass == 0 ? 12 : 2 + left);
      ASSERT_OK(store.Commit());
    }
    EXPECT_EQ(*store.Get("otter"), kRecord);
  }
}

TEST(Store, StopsDeletingWhereItIsTold) {
  MapStore::Disk disk;
  MapStore store(disk);
  PutTen(store);
  int seen = 0;
  const std::optional<std::string> next =
      store
          .DeleteRecords(SlotPrefix(0), SlotPrefix(kHashSlotCount),
                         [&](std::string_view, std::string_view) {
                           return seen++ < 9 ? Store::Fate::kDelete
                                             : Store::Fate::kStop;
                         })
          .value();
  ASSERT_TRUE(next.has_value());
  ASSERT_OK(store.Commit());
  EXPECT_EQ(disk.size(), 3u);
  EXPECT_TRUE(disk.contains(*next));
}

// In a batch, changes of the same turn come after the range delete.
TEST(Store, WhatATurnPutsAfterItHasDeletedStays) {
  const std::unique_ptr<DB> db = Open(std::make_shared<MemoryFileSystem>());
  DbStore store(*db);
  PutTen(store);
  StrongRecord newer = kRecord;
  newer.stamp.count += 1;
  newer.value = "dives";
  ASSERT_OK(store.Put("{foo}1", newer));  // Deleted again.
  DeleteAllBut(store, "");
  ASSERT_OK(store.Put("{foo}2", kRecord));
  ASSERT_OK(store.Commit());
  EXPECT_EQ(*store.Get("{foo}1"), StrongRecord());
  EXPECT_EQ(*store.Get("{foo}2"), kRecord);
  EXPECT_EQ(*store.Get("{foo}3"), StrongRecord());
  EXPECT_EQ(*store.Get("otter"), kRecord);
}

TEST(Store, ADamagedRecordIsAnErrorAndNotAnAbsentKey) {
  MapStore::Disk disk;
  MapStore store(disk);
  ASSERT_OK(store.Put("foo", kRecord));
  ASSERT_OK(store.Commit());
  disk.begin()->second.resize(4);
  EXPECT_TRUE(absl::IsDataLoss(store.Get("foo").status()));
}

TEST(Store, ALowerStampChangesNothing) {
  MapStore::Disk disk;
  MapStore store(disk);
  ASSERT_OK(store.Put("otter", kRecord));
  StrongRecord other = kRecord;
  other.value = "sleeps";
  ASSERT_OK(store.Put("otter", other));
  EXPECT_EQ(*store.Get("otter"), kRecord);
  --other.stamp.count;
  ASSERT_OK(store.Put("otter", other));
  EXPECT_EQ(*store.Get("otter"), kRecord);
}

constexpr uint64_t kSeed = 7;
const std::vector<std::string> kKeys = {"foo",  "{foo}1", "{foo}2", "otter",
                                        "seal", "",       "walrus"};

// Of everything that is stored, counted at once.
std::optional<uint64_t> HashOf(Store& store, HashSlot slot) {
  store.KeepHashes(kSeed, [](HashSlot) { return true; });
  EXPECT_OK(store.HashMore(size_t{1} << 30));
  return store.hashes().Of(slot);
}

// Pieces of the count, writes and failures come in any order.
TEST(SlotHashes, AreRightWhateverIsWrittenWhileTheyAreCounted) {
  Random random(TestSeed());
  uint64_t count = 0;
  const auto delete_some = [&](Store& store) {
    ASSERT_OK(store.DeleteRecords(SlotPrefix(0), SlotPrefix(kHashSlotCount),
                                  [&](std::string_view, std::string_view) {
                                    return random.OneIn(20)
                                               ? Store::Fate::kKeep
                                               : Store::Fate::kDelete;
                                  }));
  };
  const auto put = [&](Store& store) {
    if (random.OneIn(20)) return delete_some(store);
    const std::string& key = kKeys[random.Uniform(kKeys.size())];
    const StrongRecord record = {.stamp = {{1, 7, 2, 300}, ++count},
                                 .value = std::to_string(random.Next())};
    const uint64_t kind = random.Uniform(4);
    ASSERT_OK((kind == 0   ? store.DeleteVersions(key)
               : kind == 1 ? store.PutVersions(key, CopyOf(count))
                           : store.Put(key, record)));
  };
  for (int run = 0; run < 300; ++run) {
    MapStore::Disk disk;
    MapStore earlier(disk);
    for (uint64_t i = random.Uniform(30); i > 0; --i) put(earlier);
    ASSERT_OK(earlier.Commit());

    MapStore store(disk);
    // This server does not own the otter.
    const HashSlot foreign = HashSlotOf("otter");
    store.KeepHashes(kSeed, [=](HashSlot slot) { return slot != foreign; });
    for (int turn = 0; turn < 10; ++turn) {
      if (random.OneIn(2)) put(store);
      store.FailReads(random.OneIn(4));
      store.HashMore(1 + random.Uniform(100)).IgnoreError();
      store.FailReads(false);
      if (random.OneIn(2)) put(store);
      ASSERT_OK(store.Commit());
      for (const std::string& key : kKeys) {
        const std::optional<uint64_t> known =
            store.hashes().Of(HashSlotOf(key));
        if (!known.has_value()) continue;
        MapStore reader(disk);
        ASSERT_EQ(known, key == "otter" ? std::optional<uint64_t>(0)
                                        : HashOf(reader, HashSlotOf(key)))
            << key;
      }
    }
    ASSERT_OK(store.HashMore(size_t{1} << 30));
    ASSERT_TRUE(store.hashes().complete());
  }
}

TEST(SlotHashes, OfAnotherRecordOrKeyDiffer) {
  const auto hash = [](const std::string& key, const StrongRecord& record) {
    MapStore::Disk disk;
    MapStore store(disk);
    EXPECT_OK(store.Put(key, record));
    EXPECT_OK(store.Commit());
    return HashOf(store, HashSlotOf("foo"));
  };
  StrongRecord deleted = kRecord;
  deleted.value = std::nullopt;
  const std::optional<uint64_t> one = hash("{foo}1", kRecord);
  EXPECT_EQ(one, hash("{foo}1", kRecord));
  EXPECT_NE(one, hash("{foo}2", kRecord));
  EXPECT_NE(one, hash("{foo}1", deleted));
  EXPECT_EQ(hash("otter", kRecord), 0u);
}

TEST(SlotHashes, DoNotDependOnTheLocalByte) {
  MapStore::Disk disk;
  MapStore store(disk);
  StoredVersions copy = CopyOf(1);
  ASSERT_OK(store.PutVersions("otter", copy));
  ASSERT_OK(store.Commit());
  const std::optional<uint64_t> hash = HashOf(store, HashSlotOf("otter"));
  EXPECT_NE(hash, 0u);
  copy.may_continue = false;
  ASSERT_OK(store.PutVersions("otter", copy));
  ASSERT_OK(store.Commit());
  EXPECT_EQ(store.hashes().Of(HashSlotOf("otter")), hash);
  EXPECT_EQ(HashOf(store, HashSlotOf("otter")), hash);
}

TEST(DbStore, ReadingAheadChangesNoResult) {
  Random random(TestSeed());
  const std::unique_ptr<DB> db = Open(std::make_shared<MemoryFileSystem>());
  DbStore store(*db);
  std::map<std::string, StrongRecord> model;
  const auto any_key = [&] { return absl::StrCat("k", random.Uniform(12)); };
  for (uint64_t count = 1; count <= 5000; ++count) {
    if (random.OneIn(5)) {
      std::vector<std::string> keys(random.Uniform(Store::kMaxReadAhead + 1));
      for (std::string& key : keys)
        key = RecordKey(any_key(), Database::kStrong);
      store.ReadAhead(keys);
    }
    const std::string key = any_key();
    ASSERT_EQ(*store.Get(key), model[key]) << count;
    if (random.OneIn(2)) {
      const size_t bytes = random.OneIn(20) ? 20'000 : random.Uniform(50);
      model[key] = {.stamp = {kRecord.stamp.ballot, count},
                    .value = std::string(bytes, 'v')};
      ASSERT_OK(store.Put(key, model[key]));
    }
    if (random.OneIn(5)) {
      ASSERT_OK(store.Commit());
    }
    if (random.OneIn(500)) {
      ASSERT_OK(db->Flush());
    }
  }
}

TEST(DbStore, WhatItHasReadAheadNeedsNoDatabase) {
  const std::unique_ptr<DB> db = Open(std::make_shared<MemoryFileSystem>());
  DbStore store(*db);
  ASSERT_OK(store.Put("otter", kRecord));
  ASSERT_OK(store.Commit());
  std::vector<std::string> keys = {RecordKey("otter", Database::kStrong),
                                   RecordKey("seal", Database::kStrong)};
  store.ReadAhead(keys);
  ASSERT_OK(db->Close());
  EXPECT_EQ(store.Get("otter").value_or(StrongRecord()), kRecord);
  EXPECT_EQ(store.Get("seal").value_or(kRecord), StrongRecord());
  EXPECT_EQ(store.Get("walrus").status().code(), absl::StatusCode::kCancelled);
}

TEST(DbStore, HashesWhatItHas) {
  const std::unique_ptr<DB> db = Open(std::make_shared<MemoryFileSystem>());
  MapStore::Disk disk;
  DbStore db_store(*db);
  MapStore map_store(disk);
  for (Store* const store : std::vector<Store*>{&db_store, &map_store}) {
    store->Promise(5, kRecord.stamp.ballot);
    for (const std::string& key : kKeys) {
      ASSERT_OK(store->Put(key, kRecord));
    }
    ASSERT_OK(store->Commit());
  }
  const HashSlot slot = HashSlotOf("foo");
  EXPECT_NE(HashOf(db_store, slot), 0u);
  EXPECT_EQ(HashOf(db_store, slot), HashOf(map_store, slot));
}

// A server that has left its partitions asks this for each of them.
TEST(DbStore, AnEmptyRangeCostsNothingWhateverWasDeletedBehindIt) {
  const std::unique_ptr<DB> db = Open(std::make_shared<MemoryFileSystem>());
  DbStore store(*db);
  constexpr int kKeys = 20'000;
  std::vector<std::string> keys;
  keys.reserve(kKeys);
  for (int i = 0; i < kKeys; ++i) keys.push_back(absl::StrCat("key", i));
  for (const std::string& key : keys) {
    ASSERT_OK(store.PutVersions(key, CopyOf(1)));
  }
  ASSERT_OK(store.Commit());
  ASSERT_OK(db->Flush());
  for (const std::string& key : keys) {
    ASSERT_OK(store.DeleteVersions(key));
  }
  ASSERT_OK(store.Commit());
  ASSERT_OK(db->Flush());

  const auto count_blocks = [&](const Store::SlotRange& slots) {
    const auto count = [&] {
      const Metrics metrics = db->GetMetrics();
      return metrics.block_cache_hits + metrics.block_cache_misses;
    };
    const uint64_t before = count();
    EXPECT_TRUE(store.IsEmpty(slots).value());
    return count() - before;
  };
  EXPECT_LT(count_blocks({.first = 0, .end = 1}), 10u);
  EXPECT_GT(count_blocks({.first = 0, .end = kHashSlotCount}), 20u);
}

TEST(DbStore, ACommittedTurnSurvivesAPowerCut) {
  auto files = std::make_shared<MemoryFileSystem>();
  std::unique_ptr<DB> db = Open(files);
  DbStore store(*db);
  ASSERT_OK(store.Put("otter", kRecord));
  store.Promise(5, kRecord.stamp.ballot);
  ASSERT_OK(store.Commit());
  ASSERT_OK(store.Put("seal", kRecord));  // Its turn is never committed.
  const auto image = files->CrashImageNow(CrashPolicy::SyncedOnly());
  db.reset();

  const std::unique_ptr<DB> reopened = Open(image);
  DbStore after(*reopened);
  EXPECT_EQ(*after.Get("otter"), kRecord);
  EXPECT_EQ(*after.Promised(5), kRecord.stamp.ballot);
  EXPECT_EQ(*after.Get("seal"), StrongRecord());
}

TEST(DbStore, APowerCutAfterAnyTurnLosesNothing) {
  Random random(TestSeed());
  auto files = std::make_shared<MemoryFileSystem>();
  std::map<std::string, StoredVersions> expected;
  for (uint64_t turn = 1; turn <= 20; ++turn) {
    const std::unique_ptr<DB> db = Open(files);
    DbStore store(*db);
    for (const char* key : {"otter", "seal", "heron"}) {
      EXPECT_EQ(*store.GetVersions(key), expected[key]) << "turn " << turn;
      if (random.OneIn(3)) {
        ASSERT_OK(store.DeleteVersions(key));
        expected[key] = {};
      } else {
        ASSERT_OK(store.PutVersions(key, CopyOf(turn)));
        expected[key] = CopyOf(turn);
      }
    }
    ASSERT_OK(store.Commit());
    ASSERT_OK(store.DeleteVersions("otter"));  // This turn is never committed.
    files = files->CrashImageNow(CrashPolicy::SyncedOnly());
  }
}

}  // namespace
}  // namespace lissom::cluster::store_test
