// DeleteRange in a whole database: what readers and snapshots see, when the
// disk space is free again, and how much work reads have. The tests model_test,
// crash_test and resume_test also delete ranges.
#include <algorithm>
#include <atomic>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/merge_operator.h"
#include "lissom/resource_manager.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/engine/range_delete_fixture.h"
#include "tests/support/by_length.h"
#include "tests/support/expect_ok.h"
#include "tests/support/open_db.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"
#include "util/random.h"
#include "util/threads/sync_point.h"

namespace lissom::range_delete_test {
namespace {

using ::testing::HasSubstr;

// --- What is seen -----------------------------------------------------------

TEST_F(RangeDeleteTest, DeletesFromBeginAndBeforeEnd) {
  Open();
  for (const char* key : {"a", "b", "c", "d", "e"}) {
    ASSERT_OK(db_->Put({}, key, "1"));
  }
  ASSERT_OK(db_->DeleteRange({}, "b", "d"));
  ASSERT_OK(db_->Put({}, "c", "2"));
  const Entries expected = {{"a", "1"}, {"c", "2"}, {"d", "1"}, {"e", "1"}};
  EXPECT_EQ(All(), expected);
  Reopen();  // From the log.
  EXPECT_EQ(All(), expected);
  ASSERT_OK(db_->Put({}, "e", "1"));
  ASSERT_OK(db_->Flush());
  EXPECT_EQ(All(), expected);
  ASSERT_OK(db_->CompactRange({}, {}, {}));
  EXPECT_EQ(All(), expected);
  EXPECT_TRUE(IsNotFound(db_->Get("b").status()));
  EXPECT_EQ(db_->Get("c").value_or("-"), "2");
  EXPECT_OK(db_->VerifyChecksums());
}

TEST_F(RangeDeleteTest, SnapshotsSeeWhatWasThere) {
  Open();
  ASSERT_OK(db_->Put({}, "a", "1"));
  std::unique_ptr<const Snapshot> first = db_->GetSnapshot();
  ASSERT_OK(db_->DeleteRange({}, "a", "b"));
  ASSERT_OK(db_->Put({}, "a", "2"));
  std::unique_ptr<const Snapshot> second = db_->GetSnapshot();
  ASSERT_OK(db_->DeleteRange({}, "", "c"));
  const auto check = [&] {
    EXPECT_EQ(All(first.get()), (Entries{{"a", "1"}}));
    EXPECT_EQ(All(second.get()), (Entries{{"a", "2"}}));
    EXPECT_EQ(All(), Entries());
  };
  check();
  ASSERT_OK(db_->Flush());
  check();
  ASSERT_OK(db_->CompactRange({}, {}, {}));
  RunTasks();
  check();
  EXPECT_GT(db_->GetMetrics().range_deletes, 0u);
  // Nothing is left as soon as no snapshot needs it.
  first.reset();
  second.reset();
  RunTasks();
  EXPECT_EQ(db_->GetMetrics().tables, 0u);
}

TEST_F(RangeDeleteTest, LaterMergesBeginWithNothing) {
  options_.merge_operator = MergeOperator::StringAppend(',');
  Open();
  ASSERT_OK(db_->Merge({}, "a", "1"));
  std::unique_ptr<const Snapshot> before = db_->GetSnapshot();
  ASSERT_OK(db_->DeleteRange({}, "a", "b"));
  ASSERT_OK(db_->Merge({}, "a", "2"));
  ASSERT_OK(db_->Merge({}, "a", "3"));
  const auto check = [&] {
    if (before != nullptr) {
      EXPECT_EQ(All(before.get()), (Entries{{"a", "1"}}));
    }
    EXPECT_EQ(All(), (Entries{{"a", "2,3"}}));
    EXPECT_EQ(db_->Get("a").value_or("-"), "2,3");
  };
  check();
  ASSERT_OK(db_->Flush());
  check();
  ASSERT_OK(db_->CompactRange({}, {}, {}));
  check();
  before.reset();
  RunTasks();
  check();
}

TEST_F(RangeDeleteTest, IsAsDurableAsOtherChanges) {
  Open();
  ASSERT_OK(db_->Put({.sync = true}, "a", "1"));
  ASSERT_OK(db_->DeleteRange({.disable_wal = true}, "a", "b"));
  EXPECT_EQ(All(), Entries());
  EXPECT_EQ(OpenAfter(CrashPolicy::Everything())->Get("a").value_or("-"), "1");
  ASSERT_OK(db_->DeleteRange({.sync = true}, "a", "b"));
  EXPECT_EQ(OpenAfter(CrashPolicy::SyncedOnly())->Get("a").value_or("-"), "-");
}

// --- Bad input --------------------------------------------------------------

TEST_F(RangeDeleteTest, RefusesBadInputWithoutEffect) {
  Open();
  ASSERT_OK(db_->Put({}, "b", "1"));
  const std::string long_key(WriteBatch::kMaxKeyBytes + 1, 'k');
  WriteBatch batch;
  batch.Put("b", "2");
  batch.DeleteRange("c", "a");
  for (const absl::Status& status :
       {db_->DeleteRange({}, "c", "a"), db_->DeleteRange({}, long_key, "z"),
        db_->DeleteRange({}, "a", long_key), db_->Write({}, batch),
        db_->DeleteRange({.sync = true, .disable_wal = true}, "a", "c")}) {
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
  }
  EXPECT_THAT(std::string(db_->DeleteRange({}, "c", "a").message()),
              HasSubstr("[c, a)"));
  EXPECT_OK(db_->DeleteRange({}, "b", "b")) << "an empty range";
  EXPECT_EQ(All(), (Entries{{"b", "1"}}));
  ASSERT_OK(db_->Close());
  EXPECT_TRUE(absl::IsCancelled(db_->DeleteRange({}, "a", "c")));
}

TEST_F(RangeDeleteTest, GoesByTheOrderOfTheDatabase) {
  options_.comparator = ReverseBytewiseComparator();
  Open();
  for (const char* key : {"a", "b", "c"}) {
    ASSERT_OK(db_->Put({}, key, "1"));
  }
  EXPECT_TRUE(absl::IsInvalidArgument(db_->DeleteRange({}, "a", "c")));
  ASSERT_OK(db_->DeleteRange({}, "c", "a"));
  EXPECT_EQ(All(), (Entries{{"a", "1"}}));
}

// --- Disk space -------------------------------------------------------------

TEST_F(RangeDeleteTest, GivesDiskSpaceBackWithoutReadingTheTables) {
  Open();
  ASSERT_NO_FATAL_FAILURE(Fill(2000, 1000));
  const Metrics before = db_->GetMetrics();
  ASSERT_GT(before.table_bytes, 2'000'000u);
  ASSERT_OK(db_->DeleteRange({}, "k", "l"));
  RunTasks();
  const Metrics after = db_->GetMetrics();
  EXPECT_LT(after.table_bytes, 10'000u);
  EXPECT_EQ(after.hidden_tables_removed, before.tables);
  EXPECT_EQ(after.compaction_read_bytes, before.compaction_read_bytes);
  EXPECT_EQ(All(), Entries());
}

TEST_F(RangeDeleteTest, GivesDiskSpaceBackOfManySeparateRanges) {
  Open();
  constexpr int kTables = 200;
  // Each value is larger than a memtable, so each key gets a table of its own.
  ASSERT_NO_FATAL_FAILURE(Fill(kTables, 70'000));
  ASSERT_EQ(db_->GetMetrics().tables, uint64_t{kTables});
  WriteBatch batch;
  for (int i = 0; i < kTables; ++i) batch.DeleteRange(Key(i), Key(i) + "x");
  ASSERT_OK(db_->Write({}, batch));
  RunTasks();
  EXPECT_EQ(db_->GetMetrics().hidden_tables_removed, uint64_t{kTables});
  EXPECT_EQ(All(), Entries());
}

TEST_F(RangeDeleteTest, GivesDiskSpaceBackWhenASnapshotGoes) {
  Open();
  ASSERT_NO_FATAL_FAILURE(Fill(2000, 1000));
  std::unique_ptr<const Snapshot> snapshot = db_->GetSnapshot();
  ASSERT_OK(db_->DeleteRange({}, "k", "l"));
  RunTasks();
  EXPECT_EQ(All(snapshot.get()).size(), 2000u);
  // The snapshot keeps the tables, so another flush would free nothing.
  const uint64_t tables = db_->GetMetrics().tables;
  ASSERT_OK(db_->DeleteRange({}, "k", "l"));
  RunTasks();
  EXPECT_EQ(db_->GetMetrics().tables, tables);
  snapshot.reset();
  RunTasks();
  EXPECT_LT(db_->GetMetrics().table_bytes, 10'000u);
}

TEST_F(RangeDeleteTest, WaitForIdleWaitsForTheDiskSpace) {
  Open();
  ASSERT_NO_FATAL_FAILURE(Fill(2000, 1000));
  ASSERT_OK(db_->DeleteRange({}, "k", "l"));
  ASSERT_OK(db_->WaitForIdle());
  EXPECT_LT(db_->GetMetrics().table_bytes, 10'000u);
}

#ifdef LISSOM_CHECKS
TEST_F(RangeDeleteTest, GivesDiskSpaceBackAlthoughOthersWrite) {
  Open();
  ASSERT_NO_FATAL_FAILURE(Fill(2000, 1000));
  ASSERT_OK(db_->DeleteRange({}, "k", "l"));
  // The task that should begin the flush finds a writer in the queue.
  SyncPoints::Set("WritePath:Logged", [this] { RunTasks(); });
  ASSERT_OK(db_->Put({}, "a", "1"));
  SyncPoints::ClearAll();
  ASSERT_GT(db_->GetMetrics().table_bytes, 2'000'000u);
  ASSERT_OK(db_->Put({}, "b", "1"));
  RunTasks();
  EXPECT_LT(db_->GetMetrics().table_bytes, 10'000u);
}

TEST_F(RangeDeleteTest, GivesDiskSpaceBackAlthoughAFlushIsRunning) {
  options_.max_write_buffer_number = 3;  // A second seal needs room.
  Open();
  ASSERT_NO_FATAL_FAILURE(Fill(2000, 1000));
  ASSERT_OK(db_->Put({}, "a", "1"));
  SyncPoints::Set("FlushManager:BeforeFlushInstall", [this] {
    SyncPoints::ClearAll();
    ASSERT_OK(db_->DeleteRange({}, "k", "l"));
    RunTasks();
  });
  ASSERT_OK(db_->Flush());
  RunTasks();
  EXPECT_LT(db_->GetMetrics().table_bytes, 10'000u);
}

// The executor has no timers, so nothing but a put can begin the flush.
TEST_F(RangeDeleteTest, GivesDiskSpaceBackAlthoughAPutCameDuringAFlush) {
  Open();
  ASSERT_NO_FATAL_FAILURE(Fill(2000, 1000));
  options_.max_write_buffer_number = 2;
  ASSERT_NO_FATAL_FAILURE(Reopen());
  ASSERT_OK(db_->Put({}, "a", "1"));
  SyncPoints::Set("FlushManager:BeforeFlushInstall", [this] {
    SyncPoints::ClearAll();
    ASSERT_OK(db_->DeleteRange({}, "k", "l"));
    RunTasks();
    ASSERT_OK(db_->Put({}, "b", "1"));
  });
  ASSERT_OK(db_->Flush());
  ASSERT_OK(db_->Put({}, "c", "1"));
  RunTasks();
  EXPECT_LT(db_->GetMetrics().table_bytes, 10'000u);
}
#endif

TEST_F(RangeDeleteTest, DeletedKeysWeighNothingAtOnce) {
  Open();
  ASSERT_NO_FATAL_FAILURE(Fill(2000, 1000));
  const std::unique_ptr<const Snapshot> keeps_tables = db_->GetSnapshot();
  const KeyRange all[] = {{"k", "l"}};
  EXPECT_GT(db_->ApproximateSizes(all).value()[0], 2'000'000u);
  ASSERT_OK(db_->DeleteRange({}, "k", "l"));
  EXPECT_EQ(db_->ApproximateSizes(all).value()[0], 0u);
}

// --- Work -------------------------------------------------------------------

class CountingOrder final : public Comparator {
 public:
  int Compare(std::string_view a, std::string_view b) const override {
    ++comparisons;
    return a.compare(b);
  }
  std::string_view Name() const override { return "test.CountingOrder"; }
  bool EqualKeysHaveEqualBytes() const override { return true; }
  mutable std::atomic<uint64_t> comparisons{0};
};

// A scan of a million keys costs less than twice as much as a scan of the last
// hundredth of them, if one range delete has removed the others.
TEST_F(RangeDeleteTest, AScanPassesAnyNumberOfDeletedKeysAtOnce) {
  const auto order = std::make_shared<CountingOrder>();
  options_.comparator = order;
  options_.write_buffer_size = size_t{16} << 20;
  options_.target_file_size_base = size_t{4} << 20;
  options_.max_bytes_for_level_base = uint64_t{64} << 20;
  Open();
  const int keys = static_cast<int>(Scaled(1'000'000, 5000));
  const int deleted = keys / 100 * 99;
  ASSERT_NO_FATAL_FAILURE(Fill(keys, 20));
  const std::unique_ptr<const Snapshot> keeps_tables = db_->GetSnapshot();
  ASSERT_OK(db_->DeleteRange({}, Key(0), Key(deleted)));
  struct Work {
    uint64_t blocks = 0;
    uint64_t comparisons = 0;
  };
  const auto scan = [&](const ReadOptions& options, bool forward) {
    const auto blocks = [&] {
      const Metrics metrics = db_->GetMetrics();
      return metrics.block_cache_hits + metrics.block_cache_misses;
    };
    const uint64_t blocks_before = blocks();
    const uint64_t comparisons_before = order->comparisons;
    int found = 0;
    const std::unique_ptr<Iterator> it = db_->NewIterator(options);
    forward ? it->SeekToFirst() : it->SeekToLast();
    for (; it->Valid(); forward ? it->Next() : it->Prev()) ++found;
    EXPECT_OK(it->status());
    EXPECT_EQ(found, keys - deleted);
    const uint64_t comparisons = order->comparisons - comparisons_before;
    return Work{.blocks = blocks() - blocks_before, .comparisons = comparisons};
  };
  ReadOptions rest;
  rest.iterate_lower_bound = Key(deleted);
  const auto check = [&] {
    for (const bool forward : {true, false}) {
      SCOPED_TRACE(forward ? "forward" : "backward");
      scan({}, forward);  // Opens the tables, which is no work of a scan.
      const Work work = scan({}, forward);
      const Work least = scan(rest, forward);
      EXPECT_LT(work.blocks, 2 * least.blocks + 20);
      EXPECT_LT(work.comparisons, 2 * least.comparisons + 1000);
    }
  };
  check();  // The range delete is in the memtable.
  ASSERT_OK(db_->Flush());
  check();
}

TEST_F(RangeDeleteTest, ManyOfThemAmongGetsAreLittleWorkForEach) {
  const auto order = std::make_shared<CountingOrder>();
  options_.comparator = order;
  options_.write_buffer_size = size_t{512} << 20;
  Open();
  constexpr uint64_t kMax = 300;
  const auto comparisons_of_get = [&](std::string_view key) {
    const uint64_t before = order->comparisons;
    db_->Get(key).status().IgnoreError();
    return order->comparisons - before;
  };
  const int count = static_cast<int>(Scaled(100'000, 1000));
  for (int i = 0; i < count; ++i) {
    const std::string key = Key(i * 7919 % 100'003);
    if (i % 10 == 0) {
      ASSERT_OK(db_->Put({}, key, "1"));
    }
    ASSERT_OK(db_->DeleteRange({}, key, key + "~"));
    ASSERT_LT(comparisons_of_get(Key(i * 31 % 100'003)), kMax) << i;
  }
  ASSERT_OK(db_->Flush());
  comparisons_of_get(Key(0));  // Opens the table, which checks its order.
  for (int i = 0; i < 1000; ++i) {
    ASSERT_LT(comparisons_of_get(Key(i * 101)), kMax) << i;
  }
}

TEST_F(RangeDeleteTest, ManyOfThemOverManyTablesAreLittleWorkForEach) {
  const auto order = std::make_shared<CountingOrder>();
  options_.comparator = order;
  const int count = static_cast<int>(Scaled(100'000, 1000));
  WriteBatch batch;
  for (int i = 0; i < count; ++i) batch.DeleteRange(Key(i % 1000), "l");
  // How many comparisons a new database needs for the batch.
  const auto comparisons_over = [&](int keys) -> uint64_t {
    db_.reset();
    options_.file_system = std::make_shared<MemoryFileSystem>(
        MemoryFileSystem::Options{.record_operations = false});
    Open();
    if (keys > 0) Fill(keys, 1000);
    const uint64_t before = order->comparisons;
    EXPECT_OK(db_->Write({}, batch));
    return order->comparisons - before;
  };
  const uint64_t without_tables = comparisons_over(0);
  EXPECT_LT(comparisons_over(2000),
            without_tables + 10 * static_cast<uint64_t>(count));
}

// Compactions cut these range deletes into many small tables. If they merged
// those again, they would never end.
TEST_F(RangeDeleteTest, CompactionsEndThoughASnapshotKeepsVeryMany) {
  options_.write_buffer_size = size_t{1} << 20;
  options_.target_file_size_base = size_t{64} << 20;
  options_.max_bytes_for_level_base = uint64_t{256} << 20;
  Open();
  const std::unique_ptr<const Snapshot> snapshot = db_->GetSnapshot();
  for (int i = 0; i < 2500; ++i) {
    const std::string key = Key(i * 7919 % 2503) + std::string(1000, 'k');
    ASSERT_OK(db_->DeleteRange({}, key, key + "~"));
    ASSERT_OK(db_->Put({}, Key(i), "1"));
  }
  ASSERT_OK(db_->CompactRange({}, {}, {}));
  for (int tasks = 0; executor_->RunOne(); ++tasks) ASSERT_LT(tasks, 100);
  EXPECT_GE(db_->GetMetrics().levels[6].tables, 5u);
}

// Each of these batches is smaller than a memtable, but not what it adds to
// one.
TEST_F(RangeDeleteTest, ABatchOfManyIsTreatedAsALargeBatch) {
  for (const int n : {1000, 10'000}) {
    const size_t least_bytes = 400 * static_cast<size_t>(n);
    options_.write_buffer_size = least_bytes / 4;
    options_.max_write_buffer_number = 3;
    Open();
    WriteBatch batch;
    for (int i = 0; i < n; ++i) batch.DeleteRange(Key(2 * i), Key(2 * i + 1));
    ASSERT_OK(db_->Put({}, "a", "1"));
    ASSERT_OK(db_->Write({}, batch));
    EXPECT_EQ(db_->GetMetrics().active_memtable_entries, 0u)
        << "it has a memtable of its own";
    for (int i = 0; i < 3; ++i) {
      ASSERT_OK(db_->Write({}, batch));
      const Metrics metrics = db_->GetMetrics();
      EXPECT_GT(metrics.active_memtable_bytes, least_bytes);
      EXPECT_LT(metrics.active_memtable_bytes, 2 * least_bytes);
      EXPECT_EQ(metrics.memtables, 1u) << "it waits for the flush before it";
    }
    db_.reset();
  }
}

// The blocks of a table that is not open stay in the cache at the end.
TEST_F(RangeDeleteTest, BlocksInASharedCacheDoNotKeepTheComparator) {
  options_.resources = ResourceManager::Create(size_t{64} << 20).value();
  options_.write_buffer_size.reset();
  options_.comparator = std::make_shared<ByLength>();
  options_.max_open_files = 64;
  options_.level0_file_num_compaction_trigger = 100;
  options_.level0_slowdown_writes_trigger = 100;
  options_.level0_stop_writes_trigger = 200;
  Open();
  const auto key = [](int i) { return Key(i) + std::string(1000, 'k'); };
  for (int table = 0; table < 70; ++table) {
    for (int i = 20 * table; i < 20 * (table + 1); i += 2) {
      ASSERT_OK(db_->DeleteRange({}, key(i), key(i + 1)));
    }
    ASSERT_OK(db_->Flush());
    EXPECT_TRUE(IsNotFound(db_->Get(key(20 * table + 2)).status()));
  }
  db_.reset();
  RunTasks();
  EXPECT_EQ(options_.comparator.use_count(), 1);
}

// --- Everything together ----------------------------------------------------

class RandomRangeDeletes : public RangeDeleteTest {
 protected:
  static constexpr int kKeys = 300;

  void Step() {
    const uint64_t kind = random_.Uniform(100);
    if (kind < 60) {
      Put(Key(Draw(kKeys)));
    } else if (kind < 72) {
      DeleteRange();
    } else if (kind < 76) {
      const std::string key = Key(Draw(kKeys));
      ASSERT_OK(db_->Delete({}, key));
      model_.erase(key);
    } else if (kind < 80) {
      ASSERT_OK(db_->Flush());
    } else if (kind < 82) {
      ASSERT_OK(db_->CompactRange({}, Key(Draw(kKeys)), {}));
    } else if (kind < 86) {
      TakeOrReleaseSnapshot();
    } else if (kind < 87) {
      pinned_.clear();
      Reopen();
    } else if (kind < 95) {
      executor_->RunOne();
    } else {
      Check();
    }
  }

  void Put(const std::string& key) {
    const std::string value = absl::StrCat(++counter_, std::string(400, 'v'));
    ASSERT_OK(db_->Put({}, key, value));
    model_[key] = value;
  }

  void DeleteRange() {
    const int begin = Draw(kKeys);
    const int end = begin + Draw(random_.OneIn(10) ? kKeys : 20);
    ASSERT_OK(db_->DeleteRange({}, Key(begin), Key(end)));
    model_.erase(model_.lower_bound(Key(begin)), model_.lower_bound(Key(end)));
  }

  void TakeOrReleaseSnapshot() {
    if (pinned_.size() < 4 && random_.OneIn(2)) {
      pinned_.push_back({db_->GetSnapshot(), model_});
    } else if (!pinned_.empty()) {
      pinned_.erase(pinned_.begin() + Draw(static_cast<int>(pinned_.size())));
    }
  }

  void Check() {
    ASSERT_EQ(All(), Entries(model_.begin(), model_.end()));
    for (const Pinned& pinned : pinned_) {
      ASSERT_EQ(All(pinned.snapshot.get()),
                Entries(pinned.state.begin(), pinned.state.end()));
    }
    for (int i = 0; i < kKeys; i += 7) {
      const auto it = model_.find(Key(i));
      ASSERT_EQ(db_->Get(Key(i)).value_or("-"),
                it == model_.end() ? "-" : it->second)
          << i;
    }
  }

  int Draw(int below) {
    return static_cast<int>(random_.Uniform(static_cast<uint64_t>(below)));
  }

  struct Pinned {
    std::unique_ptr<const Snapshot> snapshot;
    std::map<std::string, std::string> state;
  };

  const uint64_t seed_ = TestSeed();
  Random random_{seed_};
  std::map<std::string, std::string> model_;
  std::vector<Pinned> pinned_;
  uint64_t counter_ = 0;
};

// There are so many that tables divide them into blocks.
TEST_F(RandomRangeDeletes, InBlocksAnswerLikeAMap) {
  SCOPED_TRACE(testing::Message() << "LISSOM_SEED=" << seed_);
  options_.write_buffer_size = size_t{4} << 20;
  Open();
  for (int round = 0; round < 6 && !HasFailure(); ++round) {
    pinned_.push_back({db_->GetSnapshot(), model_});
    for (int i = 0; i < 800; ++i) {
      const std::string key = Key(Draw(kKeys));
      if (random_.OneIn(3)) Put(key);
      if (random_.OneIn(50)) DeleteRange();
      const std::string begin =
          random_.OneIn(10) ? key : absl::StrCat(key, "/", Draw(1'000'000));
      ASSERT_OK(db_->DeleteRange({}, begin, begin + "!"));
      model_.erase(begin);
    }
    ASSERT_OK(db_->Flush());
    if (round == 4) pinned_.erase(pinned_.begin(), pinned_.begin() + 2);
    if (round % 2 == 1) {
      ASSERT_OK(db_->CompactRange({}, {}, {}));
    }
    Check();
    std::vector<std::string> keys(kKeys);
    for (int i = 0; i < kKeys; ++i) keys[static_cast<size_t>(i)] = Key(i);
    const std::vector<std::string_view> views(keys.begin(), keys.end());
    std::vector<PinnedValue> values(kKeys);
    std::vector<absl::Status> statuses(kKeys);
    db_->MultiGet({}, views, values, statuses);
    for (size_t i = 0; i < keys.size(); ++i) {
      ASSERT_EQ(statuses[i].ok(), model_.contains(keys[i])) << keys[i];
    }
    EXPECT_OK(db_->VerifyChecksums());
  }
  pinned_.clear();
  Reopen();
  Check();
}

TEST_F(RandomRangeDeletes, AnswerLikeAMap) {
  SCOPED_TRACE(testing::Message() << "LISSOM_SEED=" << seed_);
  Open();
  for (uint64_t i = Scaled(20'000, 500); i > 0 && !HasFailure(); --i) Step();
  if (!HasFailure()) Check();
  EXPECT_OK(db_->VerifyChecksums());
  pinned_.clear();
}

}  // namespace
}  // namespace lissom::range_delete_test
