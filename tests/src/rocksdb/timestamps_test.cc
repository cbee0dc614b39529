// Column families with user-defined timestamps, without RocksDB.
#include <algorithm>
#include <atomic>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "lissom/testing/memory_file_system.h"
#include "src/rocksdb/open/database.h"
#include "tests/src/rocksdb/c_fixture.h"
#include "tests/src/rocksdb/timestamp_fixture.h"
#include "tests/src/rocksdb/timestamp_script.h"
#include "tests/support/test_env.h"

namespace lissom::timestamps_test {
namespace {

using c_helpers::ErrorOf;
using c_helpers::IsInvalid;
using c_helpers::kNewest;
using c_helpers::MemoryStore;
using c_helpers::NewFiles;
using c_helpers::Owned;
using c_helpers::Refuses;
using c_helpers::Stamp;
using c_helpers::Timestamps;
using c_helpers::TimestampScript;
using c_helpers::TimestampStore;
using c_helpers::ValueOf;
using ::testing::HasSubstr;
using ::testing::StartsWith;

constexpr std::nullopt_t kDeletion = std::nullopt;

auto NewBatch() {
  return Owned(rocksdb_writebatch_create(), rocksdb_writebatch_destroy);
}

TEST(TimestampModel, AgreesWithRandomCalls) {
  const uint64_t seed = TestSeed();
  for (const bool reversed : {false, true}) {
    MemoryStore store(NewFiles(), "/db", reversed);
    if (reversed) {
      rocksdb_options_set_enable_blob_files(store.options, 1);
      rocksdb_options_set_min_blob_size(store.options, 1000);
    }
    TimestampScript script(store, {.seed = seed, .reversed = reversed});
    script.Run(Scaled(5000));
  }
}

TEST(TimestampOrder, MayIgnoreTheCaseOfKeys) {
  using Order = c_helpers::StampedOrder<false>;
  static constexpr auto kKeys = [](void*, const char* a, size_t, unsigned char,
                                   const char* b, size_t, unsigned char) {
    return (*a | 0x20) - (*b | 0x20);
  };
  const auto both = [](void*, const char* a, size_t, const char* b, size_t) {
    const int by_key = kKeys(nullptr, a, 0, 0, b, 0, 0);
    return by_key != 0 ? by_key : Order::Times(nullptr, b + 1, 8, a + 1, 8);
  };
  const auto order = Owned(
      rocksdb_comparator_with_ts_create(nullptr, c_helpers::Keep, both,
                                        Order::Times, kKeys, Order::Name, 8),
      rocksdb_comparator_destroy);
  MemoryStore store(NewFiles());
  rocksdb_options_set_comparator(store.options, order.get());
  store.options->table.filter = nullptr;
  ASSERT_EQ(store.Open(), "");
  ASSERT_EQ(store.Write("a", 1, "old") + store.Write("B", 1, "old"), "");
  ASSERT_EQ(store.Flush(), "");
  ASSERT_EQ(store.Write("A", 2, "new") + store.Write("b", 2, kDeletion), "");
  EXPECT_EQ(store.Get("A", 1), "1=old");
  EXPECT_EQ(store.Get("a", 2), "2=new");
  EXPECT_EQ(store.Scan({}), "A@2=new end");
  ASSERT_EQ(store.RaiseCutoff(5), "");
  store.Compact();
  EXPECT_EQ(store.Scan({}), "A@2=new end");
  EXPECT_EQ(store.Get("B", 5), "absent");
}

// --- Reads

TEST_F(Timestamps, AGetSkipsTablesByTheirBloomFilters) {
  constexpr int kTables = 4;
  constexpr int kKeys = 500;  // In each table.
  const auto key_of = [](int number) { return std::to_string(10000 + number); };
  for (int table = 0; table < kTables; ++table) {
    for (int i = 0; i < kKeys; ++i) {
      for (const uint64_t time : {1, 2})
        Write(key_of(i * 8 + table), time, "v");
    }
    ASSERT_EQ(store_.Flush(), "");
  }
  // Returns how many tables the filters rule out for each get.
  const auto skipped_tables = [&](int offset, const std::string& answer) {
    const uint64_t before = metrics().filter_useful;
    for (int i = 0; i < kKeys; ++i) {
      EXPECT_EQ(store_.Get(key_of(i * 8 + offset), 7), answer);
    }
    return static_cast<double>(metrics().filter_useful - before) / kKeys;
  };
  EXPECT_NEAR(skipped_tables(2, "2=v"), kTables - 1, 0.2);
  EXPECT_NEAR(skipped_tables(6, "absent"), kTables, 0.2);
  store_.Compact();
  EXPECT_NEAR(skipped_tables(2, "2=v"), 0, 0.1);
  EXPECT_NEAR(skipped_tables(6, "absent"), 1, 0.1);
}

// The versions fill many blocks, index partitions and tables.
TEST_F(Timestamps, ReadsDoNotWalkOverAllVersionsOfAKey) {
  constexpr uint64_t kVersions = 4000;
  for (uint64_t time = 1; time <= kVersions; ++time) {
    Write("b", time, std::to_string(time) + std::string(100, '.'));
  }
  Write("a", 1, "a");
  Write("c", 1, "c");
  store_.Compact();
  for (uint64_t time = 1; time <= kVersions; time += 7) {
    ASSERT_EQ(store_.Get("b", time), store_.Shown(time, std::to_string(time)));
  }
  for (const TimestampStore::Read& read :
       {TimestampStore::Read{2000}, TimestampStore::Read{2000, 2000}}) {
    store_.WithOptions(read, [&](const rocksdb_readoptions_t* options) {
      const auto it = store_.NewIterator(options);
      const auto lookups = [&] {
        return metrics().block_cache_hits + metrics().block_cache_misses;
      };
      const uint64_t before = lookups();
      int count = 0;
      for (rocksdb_iter_seek_to_first(it.get()); rocksdb_iter_valid(it.get());
           rocksdb_iter_next(it.get())) {
        ++count;
      }
      for (rocksdb_iter_seek_to_last(it.get()); rocksdb_iter_valid(it.get());
           rocksdb_iter_prev(it.get())) {
        ++count;
      }
      EXPECT_EQ(count, read.start.has_value() ? 2 : 6);
      EXPECT_LT(lookups() - before, 100u);  // There are about 900 blocks.
    });
  }
}

TEST_F(Timestamps, AllFormsOfAGetReadTheSameVersion) {
  const std::string large(1000, 'v');
  Write("k", 1, large);
  Write("k", 3, "later");
  store_.WithOptions({2}, [&](const rocksdb_readoptions_t* read) {
    rocksdb_t* const db = store_.db;
    EXPECT_EQ(ValueOf(rocksdb_get_cf, db, read, store_.family, "k", 1), large);
    const char* const key = "k";
    size_t size = 1;
    rocksdb_pinnableslice_t* pinned = nullptr;
    char* error = nullptr;
    rocksdb_batched_multi_get_cf(db, read, store_.family, 1, &key, &size,
                                 &pinned, &error, false);
    const char* const value = rocksdb_pinnableslice_value(pinned, &size);
    EXPECT_EQ(std::string(value, size), large);
    rocksdb_pinnableslice_destroy(pinned);
    for (const char* const name : {"k", "x"}) {
      EXPECT_EQ(rocksdb_key_may_exist_cf(db, read, store_.family, name, 1,
                                         nullptr, nullptr, nullptr, 0, nullptr),
                name[0] == 'k');
    }
  });
}

TEST_F(Timestamps, AnIteratorStaysInItsPrefixAndCanBeRefreshed) {
  rocksdb_options_set_prefix_extractor(
      store_.options, rocksdb_slicetransform_create_fixed_prefix(1));
  ASSERT_EQ(store_.Open(), "");
  Write("a1", 1, "x");
  Write("b1", 1, "y");
  const auto it = store_.WithOptions({5}, [&](rocksdb_readoptions_t* read) {
    rocksdb_readoptions_set_prefix_same_as_start(read, 1);
    return store_.NewIterator(read);
  });
  Write("a1", 2, "z");
  rocksdb_iter_seek(it.get(), "a", 1);
  EXPECT_EQ(store_.EntryOf(it.get(), {}), "a1@1=x");
  rocksdb_iter_next(it.get());
  EXPECT_EQ(store_.EntryOf(it.get(), {}), "end");
  ASSERT_EQ(ErrorOf(rocksdb_iter_refresh, it.get()), "");
  ASSERT_EQ(store_.RaiseCutoff(6), "");
  EXPECT_THAT(ErrorOf(rocksdb_iter_refresh, it.get()), IsInvalid("ts_low"));
  rocksdb_iter_seek(it.get(), "a", 1);
  EXPECT_EQ(store_.EntryOf(it.get(), {}), "a1@2=z");
}

// The iterators of RocksDB 11.8.1 give the same answers, except that they do
// not reject a timestamp below the cutoff.
TEST_F(Timestamps, AnIteratorFollowsTheTimestampsOfItsOptions) {
  for (const char* key : {"a", "b", "c"}) {
    for (const uint64_t time : {1, 2, 3, 4}) Write(key, time, "v");
  }
  auto read = Owned(rocksdb_readoptions_create(), rocksdb_readoptions_destroy);
  uint64_t time = 1;
  rocksdb_readoptions_set_timestamp(read.get(), reinterpret_cast<char*>(&time),
                                    sizeof time);
  auto it = store_.NewIterator(read.get());
  TimestampStore::Read mode;
  const auto after = [&](auto move) {
    move(it.get());
    return store_.EntryOf(it.get(), mode);
  };
  EXPECT_EQ(after(rocksdb_iter_seek_to_last), "c@1=v");
  time = 2;
  EXPECT_EQ(after(rocksdb_iter_prev), "b@2=v");
  EXPECT_EQ(after(rocksdb_iter_next), "c@2=v");
  time = 3;
  EXPECT_EQ(after(rocksdb_iter_prev), "b@3=v");
  time = 1;
  EXPECT_EQ(after(rocksdb_iter_next), "c@1=v");
  time = 5;
  Write("a", 5, "new");
  EXPECT_EQ(after(rocksdb_iter_seek_to_first), "a@4=v");

  Write("a", 6, "newer");
  ASSERT_EQ(store_.RaiseCutoff(6), "");
  const std::string later = Stamp(6);
  rocksdb_readoptions_set_timestamp(read.get(), later.data(), later.size());
  ASSERT_EQ(ErrorOf(rocksdb_iter_refresh, it.get()), "");
  EXPECT_EQ(after(rocksdb_iter_seek_to_first), "a@6=newer");

  std::string start = Stamp(6);
  rocksdb_readoptions_set_iter_start_ts(read.get(), start.data(), start.size());
  EXPECT_EQ(after(rocksdb_iter_seek_to_last), "c@4=v");  // Its mode stays.
  it = store_.NewIterator(read.get());
  mode.start = 6;
  EXPECT_EQ(after(rocksdb_iter_seek_to_last), "a@6=newer");
  start[0] = 5;
  EXPECT_EQ(after(rocksdb_iter_seek_to_last), "a@5=new");

  const auto too_old = store_.NewIterator(read.get());
  rocksdb_readoptions_set_timestamp(read.get(), start.data(), start.size());
  rocksdb_iter_seek_to_first(too_old.get());
  EXPECT_THAT(store_.EntryOf(too_old.get(), mode), HasSubstr("ts_low"));

  read.reset();  // An iterator then keeps its last timestamps.
  ASSERT_EQ(ErrorOf(rocksdb_iter_refresh, it.get()), "");
  EXPECT_EQ(after(rocksdb_iter_seek_to_last), "a@5=new");
}

// --- Pruning

TEST_F(Timestamps, CompactionsKeepOneVersionBelowTheCutoff) {
  for (const uint64_t time : {1, 2, 3, 4}) Write("a", time, "v");
  Write("b", 1, "v");
  Write("b", 2, kDeletion);
  Write("c", 1, "v");
  Write("c", 3, kDeletion);
  store_.Compact();
  EXPECT_EQ(std::ranges::count(store_.AllVersions(), '@'), 8);
  const auto how =
      Owned(rocksdb_compactoptions_create(), rocksdb_compactoptions_destroy);
  rocksdb_compactoptions_set_full_history_ts_low(how.get(), Stamp(3).data(), 8);
  rocksdb_compact_range_cf_opt(store_.db, store_.family, how.get(), nullptr, 0,
                               nullptr, 0);
  EXPECT_EQ(store_.Cutoff(), 3u);
  EXPECT_THAT(store_.AllVersions(), StartsWith("a@4=v a@3=v a@2=v "));
  EXPECT_THAT(store_.AllVersions(), testing::Not(HasSubstr("a@1")));
  store_.Compact();  // The deletion of b may need a second one.
  EXPECT_EQ(store_.AllVersions(), "a@4=v a@3=v a@2=v c@3=deleted c@1=v end");
  EXPECT_THAT(store_.Get("a", 2), IsInvalid("full_history_ts_low"));
  EXPECT_THAT(store_.Scan({2}), HasSubstr("full_history_ts_low"));
  EXPECT_THAT(store_.RaiseCutoff(2), IsInvalid("full_history_ts_low"));
  EXPECT_THAT(store_.OpenAndTrim(2), IsInvalid("full_history_ts_low"));
}

TEST_F(Timestamps, ADeletionStaysWhileAnotherTableHasAnOlderVersion) {
  Write("j", 2, kDeletion);
  Write("k", 2, kDeletion);
  store_.Compact();
  Write("k", 1, "old");
  ASSERT_EQ(store_.Flush(), "");
  ASSERT_EQ(store_.RaiseCutoff(3), "");
  ASSERT_EQ(store_.Flush(), "");
  // Only the engine can compact the deletions without the older version.
  const std::string deletion = rocksdb_c::StoredKey({"k", Stamp(2)});
  ASSERT_TRUE(store_.db->db
                  ->CompactRange({.rewrite_last_level = true},
                                 store_.db->HandleOf(store_.family), deletion,
                                 deletion)
                  .ok());
  EXPECT_EQ(store_.Get("k", 3), "absent");
  EXPECT_EQ(store_.AllVersions(), "k@2=deleted k@1=old end");
}

TEST_F(Timestamps, ASnapshotKeepsAVersionWhoseSuccessorItDoesNotSee) {
  Write("k", 1, "old");
  const rocksdb_snapshot_t* const snapshot = rocksdb_create_snapshot(store_.db);
  Write("k", 2, kDeletion);
  ASSERT_EQ(store_.RaiseCutoff(3), "");
  for (int i = 0; i < 2; ++i) store_.Compact();
  EXPECT_EQ(store_.Get("k", {.snapshot = snapshot}), "1=old");
  EXPECT_EQ(store_.Get("k", kNewest), "absent");
  rocksdb_release_snapshot(store_.db, snapshot);
  for (int i = 0; i < 2; ++i) store_.Compact();
  EXPECT_EQ(store_.AllVersions(), "end");
}

TEST_F(Timestamps, SnapshotsKeepOnlyTheVersionsThatTheyRead) {
  std::vector<const rocksdb_snapshot_t*> snapshots;
  for (uint64_t time = 1; time <= 6; ++time) {
    Write("k", time, "v");
    if (time % 3 == 0) snapshots.push_back(rocksdb_create_snapshot(store_.db));
  }
  ASSERT_EQ(store_.RaiseCutoff(7), "");
  store_.Compact();
  EXPECT_EQ(store_.AllVersions(), "k@6=v k@3=v end");
  EXPECT_EQ(store_.Get("k", {.snapshot = snapshots[0]}), "3=v");
  EXPECT_EQ(store_.Get("k", {.snapshot = snapshots[1]}), "6=v");
  rocksdb_release_snapshot(store_.db, snapshots[0]);
  store_.Compact();
  EXPECT_EQ(store_.AllVersions(), "k@6=v end");
  rocksdb_release_snapshot(store_.db, snapshots[1]);
}

TEST_F(Timestamps, ADeletionStaysWhileOnlyASnapshotHasAnOlderVersion) {
  Write("k", 2, kDeletion);
  Write("k", 1, "first");
  const rocksdb_snapshot_t* const snapshot = rocksdb_create_snapshot(store_.db);
  Write("k", 1, "second");
  ASSERT_EQ(store_.RaiseCutoff(3), "");
  for (int i = 0; i < 3; ++i) store_.Compact();
  EXPECT_EQ(store_.Get("k", {.snapshot = snapshot}), "absent");
  rocksdb_release_snapshot(store_.db, snapshot);
  for (int i = 0; i < 2; ++i) store_.Compact();
  EXPECT_EQ(store_.AllVersions(), "end");
}

TEST_F(Timestamps, ACutoffThatIsRaisedDuringACopyWaitsForItsEnd) {
  for (const uint64_t time : {1, 2, 3}) Write("k", time, "v");
  {
    const rocksdb_c::CopyCount::Scope copying(store_.db->copies);
    ASSERT_EQ(store_.RaiseCutoff(4), "");
    store_.Compact();
    EXPECT_EQ(store_.AllVersions(), "k@3=v k@2=v k@1=v end");
  }
  store_.Compact();
  EXPECT_EQ(store_.AllVersions(), "k@3=v end");
}

TEST_F(Timestamps, PruningContinuesAfterAChangeOfOptions) {
  const char* const name = "target_file_size_base";
  const char* const value = "1000000";
  ASSERT_EQ(ErrorOf(rocksdb_set_options_cf, store_.db, store_.family, 1, &name,
                    &value),
            "");
  for (const uint64_t time : {1, 2}) Write("k", time, "v");
  ASSERT_EQ(store_.RaiseCutoff(3), "");
  store_.Compact();
  EXPECT_EQ(store_.AllVersions(), "k@2=v end");
}

TEST_F(Timestamps, FollowersAndCheckpointsHaveTheCutoff) {
  for (const uint64_t time : {1, 2}) Write("k", time, "v");
  MemoryStore follower(files_);
  ASSERT_EQ(follower.OpenWith(rocksdb_open_for_read_only_column_families, 0),
            "");
  ASSERT_EQ(store_.RaiseCutoff(3), "");
  store_.Compact();
  EXPECT_EQ(follower.Get("k", 1), "1=v");
  ASSERT_EQ(ErrorOf(rocksdb_try_catch_up_with_primary, follower.db), "");
  const auto checkpoint =
      Owned(rocksdb_checkpoint_object_create(store_.db, nullptr),
            rocksdb_checkpoint_object_destroy);
  ASSERT_EQ(ErrorOf(rocksdb_checkpoint_create, checkpoint.get(), "/copy", 0),
            "");
  MemoryStore copy(files_, "/copy");
  ASSERT_EQ(copy.Open(), "");
  for (const MemoryStore* const store : {&follower, &copy}) {
    EXPECT_THAT(store->Get("k", 1), IsInvalid("full_history_ts_low"));
    EXPECT_EQ(store->Get("k", 3), "2=v");
  }
}

TEST_F(Timestamps, AReadBesideARisingCutoffIsRightOrRejected) {
  std::atomic<uint64_t> written = 0;
  const uint64_t last = Scaled(300, 10);
  std::jthread writer([&] {
    for (uint64_t time = 1; time <= last; ++time) {
      Write("k", time, std::to_string(time));
      written = time;
      EXPECT_EQ(store_.RaiseCutoff(time), "");
      if (time % 4 == 0) store_.Compact();
    }
  });
  for (uint64_t time = 0; time < last; std::this_thread::yield()) {
    time = written;
    if (time == 0) continue;
    const std::string answer = store_.Get("k", time);
    if (answer == store_.Shown(time, std::to_string(time))) continue;
    ASSERT_THAT(answer, IsInvalid("full_history_ts_low"));
  }
}

// --- Batches and files

TEST_F(Timestamps, ABatchGetsItsTimestampsLater) {
  const auto batch = NewBatch();
  rocksdb_writebatch_put_cf(batch.get(), store_.family, "a", 1, "v", 1);
  rocksdb_writebatch_singledelete_cf(batch.get(), store_.family, "b", 1);
  rocksdb_writebatch_put(batch.get(), "a plain key", 11, "p", 1);
  EXPECT_THAT(Write(batch.get()), IsInvalid("without one"));
  const auto size_of = [](void*, uint32_t id) { return size_t{8} * id; };
  const auto update = [&](size_t size) {
    return ErrorOf(rocksdb_writebatch_update_timestamps, batch.get(),
                   Stamp(7).data(), size, nullptr, +size_of);
  };
  EXPECT_THAT(update(4), IsInvalid("4 bytes"));
  ASSERT_EQ(update(8), "");
  ASSERT_EQ(Write(batch.get()), "");
  EXPECT_EQ(store_.AllVersions(), "a@7=v b@7=deleted end");
  EXPECT_EQ(store_.db->db->Get("a plain key").value_or(""), "p");
}

TEST_F(Timestamps, TheFeedHasTheBatchesAsTheyWereWritten) {
  ASSERT_EQ(store_.RaiseCutoff(1), "");
  const auto batch = NewBatch();
  const std::string stamp = Stamp(2);
  rocksdb_writebatch_put_cf_with_ts(batch.get(), store_.family, "a", 1,
                                    stamp.data(), 8, "v", 1);
  rocksdb_writebatch_delete_cf_with_ts(batch.get(), store_.family, "b", 1,
                                       stamp.data(), 8);
  rocksdb_writebatch_singledelete_cf_with_ts(batch.get(), store_.family, "c", 1,
                                             stamp.data(), 8);
  ASSERT_EQ(Write(batch.get()), "");
  ASSERT_EQ(store_.RaiseCutoff(2), "");
  const auto bytes_of = [](const auto& its) {
    size_t size = 0;
    const char* const bytes = rocksdb_writebatch_data(its.get(), &size);
    return std::string(bytes, size);
  };
  const uint64_t first = rocksdb_get_latest_sequence_number(store_.db) - 4;
  const auto feed =
      Owned(rocksdb_get_updates_since(store_.db, first, nullptr, nullptr),
            rocksdb_wal_iter_destroy);
  ASSERT_NE(feed, nullptr);
  EXPECT_EQ(bytes_of(Owned(rocksdb_wal_iter_get_batch(feed.get(), nullptr),
                           rocksdb_writebatch_destroy)),
            bytes_of(batch));
  rocksdb_wal_iter_next(feed.get());
  EXPECT_EQ(rocksdb_wal_iter_valid(feed.get()), 0);
}

TEST_F(Timestamps, AnIngestedFileAddsVersions) {
  Write("a", 2, "written");
  const auto writer =
      Owned(rocksdb_sstfilewriter_create(nullptr, store_.options),
            rocksdb_sstfilewriter_destroy);
  const char* const path = "/file.sst";
  ASSERT_EQ(ErrorOf(rocksdb_sstfilewriter_open, writer.get(), path), "");
  EXPECT_THAT(ErrorOf(rocksdb_sstfilewriter_put, writer.get(), "a", 1, "", 0),
              IsInvalid("needs one"));
  EXPECT_THAT(
      ErrorOf(rocksdb_sstfilewriter_delete_range, writer.get(), "a", 1, "b", 1),
      Refuses("a range delete"));
  ASSERT_EQ(ErrorOf(rocksdb_sstfilewriter_delete_with_ts, writer.get(), "a", 1,
                    Stamp(3).data(), 8),
            "");
  ASSERT_EQ(ErrorOf(rocksdb_sstfilewriter_put_with_ts, writer.get(), "b", 1,
                    Stamp(1).data(), 8, "v", 1),
            "");
  ASSERT_EQ(ErrorOf(rocksdb_sstfilewriter_finish, writer.get()), "");
  const auto how = Owned(rocksdb_ingestexternalfileoptions_create(),
                         rocksdb_ingestexternalfileoptions_destroy);
  const auto ingest = [&](rocksdb_column_family_handle_t* family) {
    return ErrorOf(rocksdb_ingest_external_file_cf, store_.db, family, &path, 1,
                   how.get());
  };
  EXPECT_THAT(ingest(store_.plain_family), IsInvalid("timestamps"));
  ASSERT_EQ(ingest(store_.family), "");
  EXPECT_EQ(store_.AllVersions(), "a@3=deleted a@2=written b@1=v end");
  EXPECT_EQ(store_.Get("b", 1), "1=v");
}

TEST_F(Timestamps, SizesAndLiveFilesUseTheProgramsKeys) {
  for (uint64_t time = 1; time <= 5; ++time) {
    Write("k", time, std::string(2000, '.'));
  }
  ASSERT_EQ(store_.Flush(), "");
  const char* const begins[] = {"a", "k"};
  const char* const ends[] = {"k", "l"};
  const size_t key_sizes[] = {1, 1};
  uint64_t sizes[2];
  ASSERT_EQ(ErrorOf(rocksdb_approximate_sizes_cf, store_.db, store_.family, 2,
                    begins, key_sizes, ends, key_sizes, sizes),
            "");
  EXPECT_EQ(sizes[0], 0u);
  EXPECT_GT(sizes[1], 8000u);
  const auto files =
      Owned(rocksdb_livefiles(store_.db), rocksdb_livefiles_destroy);
  size_t size = 0;
  const char* const key = rocksdb_livefiles_smallestkey(files.get(), 0, &size);
  EXPECT_EQ(std::string(key, size), "k" + Stamp(5));
}

// --- Errors

TEST_F(Timestamps, CallsMustAgreeWithTheFamilyAboutTimestamps) {
  rocksdb_t* const db = store_.db;
  const auto put = [&](rocksdb_column_family_handle_t* family, size_t size) {
    return ErrorOf(rocksdb_put_cf_with_ts, db, store_.write, family, "k", 1,
                   "12345678", size, "", 0);
  };
  EXPECT_THAT(put(store_.family, 7), IsInvalid("7 bytes"));
  EXPECT_THAT(put(store_.plain_family, 8), IsInvalid("has none"));
  EXPECT_THAT(
      ErrorOf(rocksdb_put_cf, db, store_.write, store_.family, "c", 1, "", 0),
      IsInvalid("needs one"));
  EXPECT_THAT(
      ErrorOf(rocksdb_delete_cf, db, store_.write, store_.family, "c", 1),
      IsInvalid("needs one"));
  EXPECT_THAT(ValueOf(rocksdb_get_full_history_ts_low, db, store_.plain_family),
              IsInvalid("has none"));
  const auto batch = NewBatch();
  rocksdb_writebatch_delete_cf_with_ts(batch.get(), store_.family, "k", 1, "1",
                                       1);
  EXPECT_THAT(Write(batch.get()), IsInvalid("1 bytes"));

  const auto read =
      Owned(rocksdb_readoptions_create(), rocksdb_readoptions_destroy);
  const auto expect_reads_to_fail = [&](const std::string& why) {
    EXPECT_THAT(ValueOf(rocksdb_get_cf, db, read.get(), store_.family, "c", 1),
                IsInvalid(why));
    EXPECT_THAT(
        ErrorOf(rocksdb_iter_get_error, store_.NewIterator(read.get()).get()),
        IsInvalid(why));
    const char* const key = "c";
    size_t size = 1;
    char* value = nullptr;
    EXPECT_THAT(ErrorOf(rocksdb_multi_get_cf, db, read.get(), &store_.family, 1,
                        &key, &size, &value, &size),
                IsInvalid(why));
  };
  expect_reads_to_fail("rocksdb_readoptions_set_timestamp");
  rocksdb_readoptions_set_timestamp(read.get(), "123", 3);
  expect_reads_to_fail("3 bytes");
  EXPECT_EQ(store_.AllVersions(), "end");
}

TEST_F(Timestamps, UnsupportedCallsAreRefusedByName) {
  rocksdb_t* const db = store_.db;
  rocksdb_column_family_handle_t* const family = store_.family;
  EXPECT_THAT(
      ErrorOf(rocksdb_merge_cf, db, store_.write, family, "k", 1, "", 0),
      Refuses("a merge in a column family with timestamps"));
  EXPECT_THAT(ErrorOf(rocksdb_delete_range_cf, db, store_.write, family, "a", 1,
                      "b", 1),
              Refuses("a range delete"));
  const auto batch = NewBatch();
  rocksdb_writebatch_merge_cf(batch.get(), family, "k", 1, "", 0);
  EXPECT_THAT(Write(batch.get()), Refuses("a merge"));
  rocksdb_writebatch_clear(batch.get());
  rocksdb_writebatch_delete_range_cf(batch.get(), family, "a", 1, "b", 1);
  EXPECT_THAT(Write(batch.get()), Refuses("a range delete"));

  const auto indexed =
      Owned(rocksdb_writebatch_wi_create(0, 0), rocksdb_writebatch_wi_destroy);
  store_.WithOptions({}, [&](rocksdb_readoptions_t* read) {
    const auto refused = Refuses("a read of a batch");
    EXPECT_THAT(ValueOf(rocksdb_writebatch_wi_get_from_batch_cf, indexed.get(),
                        store_.options, family, "k", 1),
                refused);
    EXPECT_THAT(ValueOf(rocksdb_writebatch_wi_get_from_batch_and_db_cf,
                        indexed.get(), db, read, family, "k", 1),
                refused);
    const auto base = store_.NewIterator(read);
    EXPECT_THAT(ErrorOf(rocksdb_iter_get_error,
                        rocksdb_writebatch_wi_create_iterator_with_base_cf(
                            indexed.get(), base.get(), family)),
                refused);
    rocksdb_readoptions_set_tailing(read, 1);
    EXPECT_THAT(ErrorOf(rocksdb_iter_get_error, store_.NewIterator(read).get()),
                Refuses("a tailing iterator"));
  });
}

TEST_F(Timestamps, ExportImportAndCompactFilesAreRefused) {
  const auto checkpoint =
      Owned(rocksdb_checkpoint_object_create(store_.db, nullptr),
            rocksdb_checkpoint_object_destroy);
  EXPECT_THAT(ErrorOf(rocksdb_checkpoint_export_column_family, checkpoint.get(),
                      store_.family, "/export"),
              Refuses("the export of a column family with timestamps"));
  const auto metadata = Owned(rocksdb_export_import_files_metadata_create(),
                              rocksdb_export_import_files_metadata_destroy);
  const auto how = Owned(rocksdb_import_column_family_options_create(),
                         rocksdb_import_column_family_options_destroy);
  EXPECT_THAT(ErrorOf(rocksdb_create_column_family_with_import, store_.db,
                      store_.options, "new", how.get(), metadata.get()),
              Refuses("the import of a column family with timestamps"));
  const char* const name = "000001.sst";
  EXPECT_THAT(ErrorOf(rocksdb_compact_files_cf, store_.db, store_.family,
                      nullptr, &name, 1, 1, 0, nullptr, nullptr, nullptr),
              Refuses("compact_files in a column family with timestamps"));
}

TEST_F(Timestamps, DeleteFileMakesTheNextCallFail) {
  Write("k", 1, "v");
  ASSERT_EQ(store_.Flush(), "");
  rocksdb_delete_file(store_.db, "/999999.sst");
  Write("k", 2, "v");
  const auto files =
      Owned(rocksdb_livefiles(store_.db), rocksdb_livefiles_destroy);
  rocksdb_delete_file(store_.db, rocksdb_livefiles_name(files.get(), 0));
  EXPECT_THAT(store_.Write("k", 3, "v"), Refuses("delete_file"));
  ASSERT_EQ(store_.Open(), "");
  Write("k", 3, "v");
}

TEST_F(Timestamps, UnsupportedOptionsAreRefusedByName) {
  const int ttls[] = {0, 60};
  EXPECT_THAT(store_.OpenWith(rocksdb_open_column_families_with_ttl, ttls),
              Refuses("TTL"));
  EXPECT_THAT(
      ErrorOf(rocksdb_optimistictransactiondb_open, store_.options, "/t"),
      Refuses("timestamps in a database with transactions"));
  rocksdb_options_set_persist_user_defined_timestamps(store_.options, 0);
  EXPECT_THAT(store_.Open(), Refuses("persist_user_defined_timestamps"));
  const auto filter = Owned(rocksdb_compactionfilter_create(
                                nullptr, c_helpers::Keep, nullptr, nullptr),
                            rocksdb_compactionfilter_destroy);
  rocksdb_options_set_compaction_filter(store_.options, filter.get());
  EXPECT_THAT(store_.Open(), Refuses("a compaction filter"));
}

TEST_F(Timestamps, AComparatorOfTheSameNameCannotOpenTheFamilyWithoutThem) {
  using Order = c_helpers::StampedOrder<false>;
  const auto order = Owned(rocksdb_comparator_create(nullptr, c_helpers::Keep,
                                                     Order::Both, Order::Name),
                           rocksdb_comparator_destroy);
  rocksdb_options_set_comparator(store_.options, order.get());
  EXPECT_THAT(store_.Open(), IsInvalid("with 8-byte timestamps"));
}

}  // namespace
}  // namespace lissom::timestamps_test
