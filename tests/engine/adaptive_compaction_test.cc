// Compactions wait while nothing reads, and run early when reads pay for them.
#include <algorithm>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/sst_file.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/manual_clock.h"
#include "tests/support/open_db.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/small_disk.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::adaptive_compaction_test {
namespace {

constexpr size_t kKiB = 1024;
constexpr uint64_t kMiB = kKiB * kKiB;
constexpr uint64_t kKeys = 24'000;  // They take 24 MB.

std::shared_ptr<MemoryFileSystem> NewFiles() {
  return std::make_shared<MemoryFileSystem>(
      MemoryFileSystem::Options{.record_operations = false});
}

// A database in one thread, and the version of each key that it must have.
class World {
 public:
  explicit World(uint64_t seed, bool adapts = true,
                 std::shared_ptr<FileSystem> files = NewFiles())
      : random_(seed),
        executor_(std::make_shared<SimulatedExecutor>(seed, clock_)) {
    options_.create_if_missing = true;
    options_.file_system = std::move(files);
    options_.clock = clock_;
    options_.executor = executor_;
    options_.adaptive_compaction = adapts;
    options_.compression = {Compression::None()};
    options_.write_buffer_size = options_.target_file_size_base = 128 * kKiB;
    options_.max_bytes_for_level_base = 512 * kKiB;
    options_.block_cache_size = 64 * kKiB * kKiB;
    Reopen();
    for (uint64_t i = 0; i < kKeys; ++i) Put(i);
    EXPECT_OK(db_->WaitForIdle());
  }

  DB& db() { return *db_; }
  Options& options() { return options_; }  // For the next Reopen.
  void Reopen() {
    db_.reset();
    db_ = OpenDb(options_);
  }
  void Overwrite(uint64_t count) {
    for (uint64_t i = 0; i < count; ++i) Put(random_.Uniform(kKeys));
  }
  void Get(int count) {
    std::string value;
    for (int i = 0; i < count; ++i) {
      const uint64_t key = random_.Uniform(kKeys);
      ASSERT_OK(db_->Get({}, Key(key), &value));
      Check(key, value);
    }
    RunJobs();
  }
  void MultiGet(size_t count) {
    std::vector<uint64_t> numbers(count);
    std::vector<std::string> keys;
    keys.reserve(count);
    for (uint64_t& key : numbers) {
      key = random_.Uniform(kKeys);
      keys.push_back(Key(key));
    }
    const std::vector<std::string_view> views(keys.begin(), keys.end());
    std::vector<PinnedValue> values(count);
    std::vector<absl::Status> statuses(count);
    db_->MultiGet({}, views, values, statuses);
    for (size_t i = 0; i < count; ++i) {
      ASSERT_OK(statuses[i]);
      Check(numbers[i], values[i].view());
    }
    RunJobs();
  }
  // Each prefix is a whole key. With a suffix, no key has the prefix.
  void SeekPrefixes(int count, const char* suffix) {
    for (int i = 0; i < count; ++i) {
      const uint64_t key = random_.Uniform(kKeys);
      const auto it = db_->NewIterator({.prefix = Key(key) + suffix});
      it->SeekToFirst();
      ASSERT_OK(it->status());
      ASSERT_EQ(it->Valid(), *suffix == '\0');
      if (it->Valid()) Check(key, it->value());
    }
    RunJobs();
  }
  void Seek(int count) {
    const std::unique_ptr<Iterator> it = db_->NewIterator({});
    for (int i = 0; i < count; ++i) {
      const uint64_t key = random_.Uniform(kKeys);
      it->Seek(Key(key));
      ASSERT_TRUE(it->Valid());
      Check(key, it->value());
    }
    RunJobs();
  }
  void Scan() {
    const std::unique_ptr<Iterator> it = db_->NewIterator({});
    uint64_t key = 0;
    for (it->SeekToFirst(); it->Valid() && key < kKeys; it->Next())
      Check(key++, it->value());
    EXPECT_EQ(key, kKeys);
    RunJobs();
  }
  void ScanBackwards() {
    const std::unique_ptr<Iterator> it = db_->NewIterator({});
    uint64_t key = kKeys;
    for (it->SeekToLast(); it->Valid() && key > 0; it->Prev())
      Check(--key, it->value());
    EXPECT_EQ(key, 0u);
    RunJobs();
  }
  // Flushes up to `max_tables` while compactions get no time, and returns how
  // many there were before writes were slowed down.
  int Burst(int max_tables = 100) {
    for (int tables = 0; tables < max_tables; ++tables) {
      WriteBatch batch;
      batch.Delete("0");  // With this, the table overlaps all other tables.
      for (const uint64_t key : {kKeys - 4, kKeys - 3, kKeys - 2, kKeys - 1})
        batch.Put(Key(key), std::string(1000, versions_[key]));
      if (!db_->Write({.no_slowdown = true}, batch).ok()) return tables;
      EXPECT_OK(db_->Flush({.wait = false}));
      while (executor_->RunOne(Executor::Priority::kHigh)) {
      }
    }
    return max_tables;
  }
  // Writes a file with `count` keys from `first` on, and values of 1000 bytes.
  void WriteFile(const std::string& path, uint64_t first, uint64_t count) {
    const auto writer = SstFileWriter::Create(options_, path).value();
    for (uint64_t key = first; key < first + count; ++key)
      ASSERT_OK(writer->Put(Key(key), std::string(1000, 'v')));
    ASSERT_OK(writer->Finish());
  }
  absl::Status Ingest(const std::string& path) {
    const std::pair file(db_->DefaultColumnFamily(), path);
    return db_->IngestExternalFiles({}, std::span(&file, 1));
  }
  void Idle(int seconds) {
    for (int i = 0; i < seconds; ++i) {
      clock_->Advance(absl::Seconds(1));
      RunJobs();
    }
  }
  void RunJobs() {
    while (executor_->RunOne()) {
    }
  }
  static std::string Key(uint64_t key) { return absl::StrCat(100'000 + key); }

  uint64_t Level0() { return db_->GetMetrics().levels[0].tables; }
  bool IsWithinFixedTargets() {
    return std::ranges::all_of(
        db_->GetMetrics().levels,
        [](const LevelMetrics& level) { return level.score <= 1; });
  }
  uint64_t Runs() {
    const Metrics metrics = db_->GetMetrics();
    uint64_t runs = metrics.levels[0].tables;
    for (size_t n = 1; n < Metrics::kLevels; ++n)
      runs += metrics.levels[n].tables > 0 ? 1 : 0;
    return runs;
  }
  uint64_t Written() {
    uint64_t bytes = 0;
    for (const LevelMetrics& level : db_->GetMetrics().levels)
      bytes += level.written_bytes;
    return bytes;
  }
  // Leaves level 0 with work that was postponed.
  void FillLevel0(uint64_t tables = 10) {
    Overwrite(8000);
    for (int i = 0; i < 100 && Level0() < tables; ++i) Overwrite(100);
    ASSERT_GE(Level0(), tables);
  }

 private:
  void Put(uint64_t key) {
    std::string value(1000, 'v');
    value[0] = ++versions_[key];
    ASSERT_OK(db_->Put({}, Key(key), value));
    RunJobs();
  }
  void Check(uint64_t key, std::string_view value) {
    if (value.empty() || value[0] != versions_[key]) ADD_FAILURE() << key;
  }

  Random random_;
  const std::shared_ptr<ManualClock> clock_ = std::make_shared<ManualClock>();
  const std::shared_ptr<SimulatedExecutor> executor_;
  Options options_;
  std::unique_ptr<DB> db_;
  std::vector<char> versions_ = std::vector<char>(kKeys);
};

TEST(AdaptiveCompaction, ALoadWritesLessEvenWithThePostponedWork) {
  const uint64_t seed = TestSeed();
  const auto written = [seed](bool adapts) {
    World world(seed, adapts);
    const uint64_t before = world.Written();
    world.Overwrite(2 * kKeys);
    EXPECT_EQ(world.db().GetMetrics().pending_compaction_bytes, 0u);
    EXPECT_OK(world.db().WaitForIdle());
    const Metrics metrics = world.db().GetMetrics();
    for (const LevelMetrics& level : metrics.levels) EXPECT_LE(level.score, 1);
    EXPECT_EQ(metrics.stall(StallCause::kLevel0Files).count, 0u);
    return static_cast<double>(world.Written() - before);
  };
  EXPECT_LT(written(true), 0.8 * written(false));
}

TEST(AdaptiveCompaction, WaitForIdleMergesTheTableOfAPendingFlushToo) {
  World world(TestSeed());
  for (int i = 0; i < 8; ++i) {  // The executor runs jobs in a random order.
    world.FillLevel0(6);
    do {
      world.Overwrite(50);
    } while (world.Level0() < 6);
    ASSERT_OK(world.db().Flush({.wait = false}));
    ASSERT_OK(world.db().WaitForIdle());
    EXPECT_EQ(world.Level0(), 0u);
  }
}

TEST(AdaptiveCompaction, PostponedTablesDoNotSlowABurstDownEarlier) {
  // With fixed targets, 3 tables may wait, and 20 tables slow writes down.
  constexpr int kWithFixedTargets = 17;
  const auto files = NewFiles();
  World world(TestSeed(), /*adapts=*/true, files);
  world.FillLevel0(15);
  ASSERT_OK(world.db().SyncWal());
  const auto crashed = files->CrashImageNow(CrashPolicy::SyncedOnly());
  EXPECT_EQ(world.Burst(), kWithFixedTargets);
  EXPECT_LT(world.Level0(), 36u) << "the stop trigger";
  EXPECT_EQ(world.db().GetMetrics().stall(StallCause::kMemtables).count, 0u);

  world.RunJobs();
  ASSERT_EQ(world.Level0(), 0u);
  EXPECT_GE(world.Burst(), 20);
  EXPECT_LT(world.Level0(), 32u) << "after a burst, fewer tables are postponed";

  world.options().file_system = crashed;
  world.Reopen();
  EXPECT_GE(world.Burst(), kWithFixedTargets - 1) << "Open flushes the WAL";
}

TEST(AdaptiveCompaction, PostponedTablesDoNotMakeAnIngestionWaitEarlier) {
  const uint64_t seed = TestSeed();
  // Compactions run only if a call waits for them.
  const auto ingestions_before_a_wait = [seed](bool adapts) {
    World world(seed, adapts);
    world.FillLevel0(adapts ? 15 : 3);
    world.Burst(1);
    world.WriteFile("/file", 0, 1);
    for (int count = 0;; ++count) {
      const uint64_t tables = world.Level0();
      EXPECT_OK(world.Ingest("/file"));
      if (world.Level0() <= tables) return count;
    }
  };
  EXPECT_EQ(ingestions_before_a_wait(true), ingestions_before_a_wait(false));
}

TEST(AdaptiveCompaction, PostponedTablesDoNotSlowWritesDownAfterACrash) {
  const auto files = NewFiles();
  World world(TestSeed(), /*adapts=*/true, files);
  world.FillLevel0(15);
  std::vector<std::pair<uint64_t, std::shared_ptr<FileSystem>>> images;
  for (const int tables : {1, 4, 8}) {
    ASSERT_EQ(world.Burst(tables), tables);
    images.emplace_back(world.Level0(),
                        files->CrashImageNow(CrashPolicy::SyncedOnly()));
  }
  for (const auto& [tables, image] : images) {
    world.options().file_system = image;
    world.Reopen();
    ASSERT_EQ(world.Level0(), tables);
    world.Burst();
    EXPECT_EQ(world.Level0(), 32u) << "12 tables do not count, of " << tables;
    world.Scan();
  }
}

TEST(AdaptiveCompaction, EachKindOfReadEndsThePostponement) {
  World world(TestSeed());
  world.options().prefix_extractor = PrefixExtractor::FixedLength(6);
  world.Reopen();
  int kind = 0;
  for (const std::function<void()>& read : std::vector<std::function<void()>>{
           [&] { world.Seek(500); }, [&] { world.Get(4000); },
           [&] { world.Scan(); }, [&] { world.ScanBackwards(); },
           [&] { world.MultiGet(4000); }, [&] { world.SeekPrefixes(2000, ""); },
           [&] { world.SeekPrefixes(2000, "x"); }}) {
    SCOPED_TRACE(kind++);
    world.FillLevel0();
    int rounds = 0;
    for (; rounds < 300 && world.Level0() >= 4; ++rounds) read();
    EXPECT_GT(rounds, 1) << "a few reads are not worth a compaction";
    EXPECT_LT(world.Level0(), 4u);
  }
}

TEST(AdaptiveCompaction, ALongLevel0CausesFewMoreBlockReads) {
  World world(TestSeed());
  world.FillLevel0();
  world.Get(10'000);
  const Metrics metrics = world.db().GetMetrics();
  ASSERT_GT(metrics.filter_useful, 80'000u);
  EXPECT_LT(metrics.filter_false_positives, metrics.filter_useful / 130)
      << "with ten bits per key in all tables, it would be 1%";
}

// What stays above the last level would rewrite over ten times its bytes.
TEST(AdaptiveCompaction, SeeksMergeRunsAndCauseNoWritesInASingleOne) {
  World world(TestSeed());
  world.FillLevel0();
  const auto is_merged = [&world] {
    const Metrics metrics = world.db().GetMetrics();
    return metrics.levels[0].tables == 0 &&
           metrics.table_bytes < metrics.levels.back().bytes / 7 * 8;
  };
  const uint64_t runs = world.Runs();
  for (int i = 0; i < 200 && !is_merged(); ++i) world.Seek(5000);
  EXPECT_TRUE(is_merged());
  EXPECT_LT(world.Runs(), runs / 2);
  ASSERT_OK(world.db().CompactRange({}, std::nullopt, std::nullopt));
  ASSERT_EQ(world.Runs(), 1u);
  const uint64_t written = world.Written();
  world.Seek(50'000);
  EXPECT_EQ(world.Written(), written);
}

TEST(AdaptiveCompaction, WithFixedTargetsReadsRewriteNothing) {
  World world(TestSeed(), /*adapts=*/false);
  world.Overwrite(8000);
  ASSERT_GT(world.Runs(), 1u);
  const uint64_t written = world.Written();
  world.Seek(100'000);
  EXPECT_EQ(world.Written(), written);
}

TEST(AdaptiveCompaction, SetOptionsTurnsItOffAndTheChoiceIsSaved) {
  World world(TestSeed());
  world.FillLevel0();
  ASSERT_OK(world.db().SetOptions({{"adaptive_compaction", "false"}}));
  world.RunJobs();
  EXPECT_TRUE(world.IsWithinFixedTargets());
  world.options().use_saved_options = true;
  world.Reopen();
  EXPECT_FALSE(world.db().GetOptions()->adaptive_compaction);
}

TEST(AdaptiveCompaction, OtherOptionsLeaveItOn) {
  World world(TestSeed());
  world.options().compact_when_idle = false;
  world.options().level0_file_num_compaction_trigger = 3;
  world.options().max_bytes_for_level_multiplier = 8;
  world.Reopen();
  world.FillLevel0();
  world.Idle(70);
  EXPECT_GE(world.Level0(), 10u);
}

TEST(AdaptiveCompaction, AMinuteWithoutWritesEndsThePostponement) {
  World world(TestSeed());
  world.FillLevel0();
  world.Idle(50);
  EXPECT_GE(world.Level0(), 10u);
  world.Idle(20);
  EXPECT_TRUE(world.IsWithinFixedTargets());
}

TEST(AdaptiveCompaction, DeletingAQuarterFreesItsSpaceAfterTheNextFlush) {
  World world(TestSeed());
  world.FillLevel0();
  WriteBatch batch;
  for (uint64_t key = 0; key < kKeys; key += 4) batch.Delete(World::Key(key));
  ASSERT_OK(world.db().Write({}, batch));
  ASSERT_OK(world.db().Flush());
  world.RunJobs();
  EXPECT_LT(world.db().GetMetrics().table_bytes, 1100 * kKeys / 4 * 3);
}

TEST(AdaptiveCompaction, PostponedWorkFitsOnADiskThatFillsSuddenly) {
  const auto disk = std::make_shared<SmallDisk>(1024 * kMiB);
  World world(TestSeed(), /*adapts=*/true, disk);
  // With the first size, space is not short yet. The second one is less than
  // level 0 has.
  for (const uint64_t free_bytes : {3 * kMiB, kMiB}) {
    disk->set_capacity(1024 * kMiB);
    world.FillLevel0(15);
    disk->set_capacity(disk->used() + free_bytes);
    world.Overwrite(200);
    for (int i = 0; i < 40; ++i) {
      ASSERT_LT(world.Level0(), 4u) << free_bytes;
      world.Overwrite(100);
    }
    EXPECT_EQ(world.db().GetMetrics().background_errors, 0u) << free_bytes;
    world.Scan();
  }
}

// The parameter says whether max_space_bytes or the disk limits the space.
class PostponingInLimitedSpace : public testing::TestWithParam<bool> {
 protected:
  // Returns a database with as long a level 0 as its policy allows.
  World& Fill(bool adapts, uint64_t file_keys = 1) {
    constexpr uint64_t kSpace = 48 * kMiB;
    const auto disk = std::make_shared<SmallDisk>(1024 * kMiB);
    world_ = std::make_unique<World>(seed_, adapts, disk);
    const uint64_t before = disk->used();
    world_->WriteFile("/file", kKeys, file_keys);
    if (GetParam()) {
      world_->options().max_space_bytes = kSpace;
      world_->Reopen();
    } else {
      disk->set_capacity(kSpace + disk->used() - before);
    }
    world_->FillLevel0(adapts ? 15 : 3);
    return *world_;
  }

  const uint64_t seed_ = TestSeed();
  std::unique_ptr<World> world_;
};

INSTANTIATE_TEST_SUITE_P(, PostponingInLimitedSpace, testing::Bool());

TEST_P(PostponingInLimitedSpace, AsManyPutsFitAsWithFixedTargets) {
  const auto puts_that_fit = [this](bool adapts) {
    World& world = Fill(adapts);
    Random random(seed_);
    absl::Status status;
    int puts = 0;
    for (; status.ok(); ++puts) {
      const std::string key =
          absl::StrCat(World::Key(random.Uniform(kKeys)), "-", puts);
      status = world.db().Put({}, key, std::string(10'000, 'v'));
      world.RunJobs();
    }
    EXPECT_TRUE(absl::IsResourceExhausted(status)) << status;
    EXPECT_OK(world.db().Delete({}, "0"));
    world.Get(1000);
    return puts;
  };
  EXPECT_GE(puts_that_fit(true), 0.97 * puts_that_fit(false));
}

TEST_P(PostponingInLimitedSpace, AnIngestionGetsTheSpaceOfPostponedWork) {
  // The file does not fit next to the postponed work, but it fits after it.
  constexpr uint64_t kFileKeys = 21'000;
  for (const bool adapts : {false, true}) {
    World& world = Fill(adapts, kFileKeys);
    EXPECT_OK(world.Ingest("/file")) << adapts;
    world.Scan();
  }
}

TEST(AdaptiveCompaction, CachedIndexesRespectMaxOpenFiles) {
  World world(TestSeed());
  world.options().max_open_files = 64;  // 48 of them are for tables.
  world.Reopen();
  for (int i = 0; i < 200; ++i) {
    world.Overwrite(200);
    ASSERT_LE(world.db().GetMetrics().open_tables, 48u);
  }
  EXPECT_EQ(world.db().GetMetrics().block_cache_usage, 0u)
      << "tables that nothing reads leave no indexes";
  world.FillLevel0(15);
  const Metrics before = world.db().GetMetrics();
  world.Get(2000);
  const Metrics after = world.db().GetMetrics();
  EXPECT_GT(after.table_opens, before.table_opens + 100);
  EXPECT_EQ(after.index_cache_misses, before.index_cache_misses)
      << "the index of a closed table stays in the cache";
  EXPECT_LE(after.open_tables, 48u);
}

TEST(AdaptiveCompaction, ACrashLosesNeitherDataNorPostponedWork) {
  const uint64_t seed = TestSeed();
  const auto files = NewFiles();
  const auto disk = std::make_shared<SmallDisk>(1024 * kMiB, files);
  World world(seed, /*adapts=*/true, disk);
  world.FillLevel0(15);
  ASSERT_OK(world.db().SyncWal());
  // The crashes are before and during the postponed work.
  std::vector<std::shared_ptr<MemoryFileSystem>> images;
  uint64_t changes = 0;
  uint64_t next = 0;
  disk->set_before_change([&] {
    if (changes++ != next) return true;
    images.push_back(files->CrashImageNow(CrashPolicy::Torn(seed + changes)));
    next = 4 * next + 1 + seed % 8;
    return true;
  });
  ASSERT_OK(world.db().WaitForIdle());
  disk->set_before_change([] { return true; });
  ASSERT_GE(images.size(), 3u);
  for (const auto& image : images) {
    world.options().file_system = image;
    world.options().adaptive_compaction = !world.options().adaptive_compaction;
    world.Reopen();
    EXPECT_OK(world.db().Delete({.no_slowdown = true}, "0"));
    EXPECT_OK(world.db().WaitForIdle());
    EXPECT_TRUE(world.IsWithinFixedTargets());
    world.Scan();
  }
}

// Each column family is large enough for postponing because it has a link to
// the same large table, which no compaction overlaps.
class ManyPostponingFamilies : public testing::Test {
 protected:
  void SetUp() override {
    Options options;
    options.create_if_missing = true;
    options.file_system = disk_;
    options.executor = executor_;
    options.compression = {Compression::None()};
    db_ = OpenDb(options);
    const auto writer = SstFileWriter::Create(options, "/large").value();
    for (int i = 1000; i < 5500; ++i)
      ASSERT_OK(writer->Put(absl::StrCat("z", i), std::string(4000, 'v')));
    ASSERT_OK(writer->Finish());
    for (int i = 0; i < 100; ++i) {
      families_.push_back(
          db_->CreateColumnFamily(options, absl::StrCat(i)).value());
      ASSERT_OK(disk_->LinkFile("/large", "/link", {}));
      const std::pair<ColumnFamily, std::string> file(families_.back(),
                                                      "/link");
      ASSERT_OK(
          db_->IngestExternalFiles({.move_files = true}, std::span(&file, 1)));
    }
    FlushTables(4);
    ASSERT_OK(db_->WaitForIdle());
    ASSERT_EQ(Level0(), 0u);
  }

  // All these tables overlap, and each adds one key.
  void FlushTables(int count) {
    for (int i = 0; i < count; ++i, ++flushes_) {
      for (const ColumnFamily& family : families_) {
        ASSERT_OK(db_->Put({}, family, "a", "v"));
        ASSERT_OK(db_->Put({}, family, absl::StrCat("b", flushes_),
                           std::string(4000, 'v')));
      }
      ASSERT_OK(db_->Flush());
      RunJobs();
    }
  }
  void RunJobs() {
    while (executor_->RunOne()) {
    }
  }
  uint64_t Level0() { return db_->GetMetrics().levels[0].tables; }

  const std::shared_ptr<SmallDisk> disk_ =
      std::make_shared<SmallDisk>(100'000 * kMiB);
  const std::shared_ptr<SimulatedExecutor> executor_ =
      std::make_shared<SimulatedExecutor>(TestSeed());
  std::unique_ptr<DB> db_;
  std::vector<ColumnFamily> families_;
  int flushes_ = 0;
};

TEST_F(ManyPostponingFamilies, AllCatchUpForWaitForIdleAndWhenTheDiskFills) {
  FlushTables(5);
  ASSERT_EQ(Level0(), 500u);
  ASSERT_OK(db_->WaitForIdle());
  EXPECT_EQ(Level0(), 0u);

  FlushTables(5);
  ASSERT_EQ(Level0(), 500u);
  // Space is not short, and only the default column family changes.
  disk_->set_capacity(disk_->used() + db_->GetMetrics().table_bytes / 4);
  ASSERT_OK(db_->Put({}, "a", "v"));
  ASSERT_OK(db_->Flush());
  RunJobs();
  EXPECT_EQ(Level0(), 1u);
}

// The base level differs between the postponed and the fixed shape.
TEST(AdaptiveCompaction, AnswersAreRightWhileTheWorkloadKeepsChanging) {
  const uint64_t seed = TestSeed();
  Random random(seed);
  World world(seed);
  for (uint64_t round = 0; round < Scaled(30, 6); ++round) {
    world.Overwrite(random.Uniform(5000));
    if (random.OneIn(2)) world.Seek(static_cast<int>(random.Uniform(20'000)));
    if (random.OneIn(4)) EXPECT_OK(world.db().WaitForIdle());
    if (random.OneIn(6)) world.Reopen();
    world.Scan();
  }
}

}  // namespace
}  // namespace lissom::adaptive_compaction_test
