// Compactions that end early keep their work, and every kind of reader ignores
// what they have taken from their partial tables.
#include "db/compaction/steps.h"

#include <algorithm>
#include <cstdint>
#include <cstdio>
#include <functional>
#include <map>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <thread>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/backup.h"
#include "lissom/compaction_filter.h"
#include "lissom/db.h"
#include "lissom/repair.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/interrupted_compactions.h"
#include "tests/support/latch.h"
#include "tests/support/open_db.h"
#include "tests/support/raising_small_jobs.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"
#include "util/random.h"
#include "util/threads/sync_point.h"

namespace lissom::steps_test {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;

// Keeps all values, and calls `action` at the value with the number `at`.
struct Trigger final : CompactionFilterFactory {
  struct Counting final : CompactionFilter {
    explicit Counting(Trigger& given) : trigger(given) {}
    Decision Filter(std::string_view, std::string_view, std::string*) override {
      if (++trigger.values == trigger.at) trigger.action();
      return Decision::kKeep;
    }
    Trigger& trigger;
  };
  std::unique_ptr<CompactionFilter> Create(
      const CompactionFilter::Context&) override {
    return std::make_unique<Counting>(*this);
  }
  uint64_t values = 0;
  uint64_t at = 0;
  std::function<void()> action;
};

struct TextLog final : Logger {
  void Log(LogLevel, std::string_view line) override {
    text.append(line) += '\n';
  }
  std::string text;
};

class Steps : public ::testing::Test {
 protected:
  Steps() {
    options_.create_if_missing = true;
    options_.file_system = disk_;
    options_.executor = executor_;
    options_.info_log = std::make_shared<NullLogger>();
    options_.memory_budget = size_t{1} << 30;
    options_.compression = {Compression::None()};
    options_.write_buffer_size = size_t{8} << 20;
    options_.block_size = 512;
    options_.merge_operator = MergeOperator::StringAppend(',');
    options_.compaction_filter_factory = trigger_;
    options_.disable_auto_compactions = true;
  }

  static std::string Key(uint64_t k) { return absl::StrFormat("key%06d", k); }

  void Put(const std::string& key, const std::string& value) {
    ASSERT_OK(db_->Put({}, key, value));
    model_[key] = value;
  }
  // Flushes a table with every `stride`th key from `first` on.
  void AddTable(uint64_t first, uint64_t stride, size_t value_bytes = 200) {
    for (uint64_t k = first; k < keys_; k += stride)
      Put(Key(k), absl::StrCat(++writes_, std::string(value_bytes, 'v')));
    ASSERT_OK(db_->Flush());
  }
  void AddRandomTable() {
    const uint64_t first = random_.OneIn(2) ? 0 : random_.Uniform(keys_);
    const uint64_t count =
        random_.OneIn(2) ? keys_ : 1 + random_.Uniform(keys_);
    for (int i = 0; i < 250; ++i) {
      const uint64_t k = (first + random_.Uniform(count)) % keys_;
      const std::string key = Key(k);
      const std::string value =
          absl::StrCat(++writes_, std::string(random_.Uniform(400), 'v'));
      if (random_.OneIn(60)) {
        const std::string end = Key(k + 1 + random_.Uniform(30));
        ASSERT_OK(db_->DeleteRange({}, key, end));
        model_.erase(model_.lower_bound(key), model_.lower_bound(end));
      } else if (random_.OneIn(5)) {
        ASSERT_OK(db_->Delete({}, key));
        model_.erase(key);
      } else if (random_.OneIn(3)) {
        ASSERT_OK(db_->Merge({}, key, value));
        std::string& all = model_[key];
        absl::StrAppend(&all, all.empty() ? "" : ",", value);
      } else {
        Put(key, value);
      }
    }
    ASSERT_OK(db_->Flush());
  }

  // Stops a CompactRange when it has come to so many values.
  void CompactUntil(uint64_t values) {
    std::stop_source stop;
    trigger_->at = trigger_->values + values;
    trigger_->action = [&] { stop.request_stop(); };
    const absl::Status status =
        db_->CompactRange({.stop = stop.get_token()}, {}, {});
    trigger_->at = 0;
    EXPECT_TRUE(status.ok() || absl::IsCancelled(status)) << status;
  }

  void ExpectModel(DB& db) {
    const std::unique_ptr<Iterator> it = db.NewIterator();
    it->SeekToFirst();
    for (const auto& [key, value] : model_) {
      ASSERT_TRUE(it->Valid()) << key << it->status();
      ASSERT_EQ(it->key(), key);
      ASSERT_EQ(it->value(), value) << key;
      it->Next();
    }
    ASSERT_FALSE(it->Valid()) << it->key();
    it->SeekToLast();
    for (auto entry = model_.rbegin(); entry != model_.rend(); ++entry) {
      ASSERT_TRUE(it->Valid()) << entry->first << it->status();
      ASSERT_EQ(it->key(), entry->first);
      ASSERT_EQ(it->value(), entry->second) << entry->first;
      it->Prev();
    }
    ASSERT_FALSE(it->Valid()) << it->key();
    for (uint64_t k = 0; k < keys_; k += 1 + keys_ / 300) {
      const auto found = model_.find(Key(k));
      ASSERT_EQ(db.Get(Key(k)).value_or("none"),
                found == model_.end() ? "none" : found->second);
    }
    ASSERT_OK(db.VerifyChecksums());
  }
  void ExpectModelIn(std::shared_ptr<FileSystem> files, const char* path) {
    const auto db = DB::OpenReadOnly(OptionsOn(std::move(files)), path);
    ASSERT_OK(db);
    ExpectModel(**db);
  }
  void ExpectModelAfterRepair(const std::shared_ptr<MemoryFileSystem>& image) {
    for (const std::string& path : image->Files()) {
      if (path.starts_with("/db/MANIFEST-")) {
        ASSERT_OK(image->RemoveFile(path, {}));
      }
    }
    ASSERT_OK(DB::Repair(OptionsOn(image), "/db"));
    ExpectModelIn(image, "/db");
  }
  Options OptionsOn(std::shared_ptr<FileSystem> files) const {
    Options options = options_;
    options.file_system = std::move(files);
    return options;
  }

  bool HasPartial() const { return HasPartialTables(*disk_, "/db"); }
  bool DiskHas(std::string_view text) const {
    return std::ranges::any_of(disk_->Files(), [&](const std::string& path) {
      return path.ends_with(".sst") &&
             disk_->GetBytes(path)->find(text) != std::string::npos;
    });
  }
  void RunTasks() {
    while (executor_->RunOne()) {
    }
  }

  const uint64_t seed_ = TestSeed();
  Random random_{seed_};
  std::shared_ptr<MemoryFileSystem> disk_ =
      std::make_shared<MemoryFileSystem>();
  const std::shared_ptr<SimulatedExecutor> executor_ =
      std::make_shared<SimulatedExecutor>(seed_);
  const std::shared_ptr<Trigger> trigger_ = std::make_shared<Trigger>();
  Options options_;
  uint64_t keys_ = 8000;
  uint64_t writes_ = 0;
  std::map<std::string, std::string> model_;
  std::unique_ptr<DB> db_;
};

TEST_F(Steps, EveryReaderIgnoresWhatStepsHaveTaken) {
  SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed_));
  const RaisingSmallJobs raising;
  keys_ = 600;
  options_.write_buffer_size = size_t{256} << 10;
  options_.target_file_size_base = 16 << 10;
  options_.max_bytes_for_level_base = 32 << 10;
  options_.max_bytes_for_level_multiplier = 3;
  options_.min_blob_size = 300;
  options_.max_subcompactions = 2;
  db_ = OpenDb(options_);
  const auto follower = DB::OpenReadOnly(options_, "/db").value();
  const auto backups =
      BackupEngine::Open({.file_system = disk_}, "/backups").value();
  int partial_trees = 0;
  for (int round = 0; round < 40 && !HasFailure(); ++round) {
    SCOPED_TRACE(round);
    AddRandomTable();
    CompactUntil(1 + random_.Uniform(400));
    partial_trees += HasPartial() ? 1 : 0;
    ExpectModel(*db_);
    ASSERT_OK(follower->CatchUp());
    ExpectModel(*follower);
    const auto backup = backups->CreateBackup(*db_);
    ASSERT_OK(backup);
    ASSERT_OK(backups->RestoreBackup(backup->id, "/copy"));
    ExpectModelIn(disk_, "/copy");
    ASSERT_OK(DB::Destroy(options_, "/copy"));
    ExpectModelAfterRepair(disk_->Clone());
  }
  std::printf("%d of 40 trees had partial tables\n", partial_trees);
  EXPECT_GE(partial_trees, 10);
}

TEST_F(Steps, ACrashLosesAtMostOneStepAndNoRepairNeedsTheManifest) {
  SCOPED_TRACE(absl::StrCat("LISSOM_SEED=", seed_));
  keys_ = 4000;
  options_.write_buffer_size = size_t{64} << 10;
  options_.target_file_size_base = 64 << 10;
  db_ = OpenDb(options_);
  AddTable(0, 2);
  CompactUntil(0);
  for (int i = 0; i < 4; ++i) AddRandomTable();
  CrashReplayer replayer(*disk_);
  const size_t first = disk_->operation_count();
  CompactUntil(0);
  int partial_trees = 0;
  for (size_t n = first; n <= disk_->operation_count() && !HasFailure();
       n += 3) {
    SCOPED_TRACE(n);
    replayer.AdvanceTo(n);
    const auto image = replayer.Image(n % 2 == 0 ? CrashPolicy::SyncedOnly()
                                                 : CrashPolicy::Everything());
    partial_trees += HasPartialTables(*image, "/db") ? 1 : 0;
    ExpectModelIn(image, "/db");
    ExpectModelAfterRepair(image);
  }
  EXPECT_GE(partial_trees, 3);
}

TEST_F(Steps, CloseKeepsTheWorkAndTheNextOpenContinuesIt) {
  keys_ = 40'000;  // Close itself would finish a smaller compaction.
  db_ = OpenDb(options_);
  for (uint64_t first = 0; first < 8; ++first) AddTable(first, 8, 900);
  ASSERT_OK(db_->Close());

  const auto log = std::make_shared<TextLog>();
  options_.disable_auto_compactions = false;
  Options threaded = options_;
  threaded.executor = nullptr;
  threaded.info_log = log;
  Latch is_halfway(1);
  Latch is_open(1);
  trigger_->at = keys_ / 4;
  trigger_->action = [&] {
    is_open.wait();
    is_halfway.count_down();
    while (db_->SetOptions({}).ok()) std::this_thread::yield();
    // Close holds the mutex until it has stopped the compactions.
    EXPECT_FALSE(db_->WaitForIdle().ok());
  };
  db_ = OpenDb(threaded);
  is_open.count_down();
  is_halfway.wait();
  ASSERT_OK(db_->Close());
  EXPECT_TRUE(HasPartial());
  EXPECT_THAT(log->text, HasSubstr(" stopped after "));
  EXPECT_THAT(log->text, Not(HasSubstr("failed")));

  // A new table does not make the compaction begin again.
  options_.disable_auto_compactions = true;
  db_ = OpenDb(options_);
  AddTable(0, 1000);
  ASSERT_OK(db_->SetOptions({{"disable_auto_compactions", "false"}}));
  RunTasks();
  EXPECT_EQ(trigger_->values, keys_);
  EXPECT_FALSE(HasPartial());
  ExpectModel(*db_);
}

TEST_F(Steps, TakeFewSyncsAndWriteEachByteOnce) {
  options_.write_buffer_size = size_t{64} << 10;
  options_.target_file_size_base = 64 << 10;
  db_ = OpenDb(options_);
  for (uint64_t first = 0; first < 2; ++first) AddTable(first, 2);
  const size_t first = disk_->operation_count();
  CompactUntil(0);
  size_t edits = 0;
  for (size_t n = first; n < disk_->operation_count(); ++n) {
    const MemoryOperation operation = disk_->operation(n);
    if (operation.kind == MemoryOperation::Kind::kSync &&
        operation.path.starts_with("/db/MANIFEST-")) {
      ++edits;
    }
  }
  const uint64_t tables = db_->GetMetrics().levels[6].tables;
  EXPECT_EQ(trigger_->values, keys_);
  EXPECT_GE(edits, tables / 6);
  EXPECT_LE(edits, tables / 3 + 3);
}

// The range is before the first key of the partial tables.
TEST_F(Steps, CompactRangeErasesTheStartOfAPartialTable) {
  options_.target_file_size_base = 4 << 20;
  db_ = OpenDb(options_);
  Put(Key(1), "the secret");
  AddTable(2, 2);
  ASSERT_OK(db_->Delete({}, Key(1)));
  model_.erase(Key(1));
  AddTable(3, 2);
  CompactUntil(keys_ / 2);
  ASSERT_TRUE(HasPartial());
  ASSERT_TRUE(DiskHas("the secret"));
  ASSERT_OK(db_->CompactRange({}, Key(1), Key(2)));
  EXPECT_FALSE(DiskHas("the secret"));
  ExpectModel(*db_);
}

TEST_F(Steps, AnOldIteratorAndAFollowerKeepTheFile) {
  options_.target_file_size_base = 4 << 20;
  options_.block_cache_size = 0;
  db_ = OpenDb(options_);
  for (uint64_t first = 0; first < 2; ++first) AddTable(first, 2);
  const auto follower = DB::OpenReadOnly(options_, "/db").value();
  std::unique_ptr<Iterator> it = db_->NewIterator();
  const std::string file = "/db/" + db_->GetLiveTables()->front().file_name;
  CompactUntil(keys_ / 2);
  ASSERT_TRUE(HasPartial());
  ASSERT_OK(follower->CatchUp());
  CompactUntil(0);
  EXPECT_OK(disk_->GetBytes(file));
  it.reset();
  RunTasks();
  CompactUntil(0);
  EXPECT_FALSE(disk_->GetBytes(file).ok());
  ExpectModel(*follower);
}

TEST_F(Steps, AFollowerContinuesAfterAStepWhoseSyncFailed) {
  const auto files = std::make_shared<FaultInjectionFileSystem>(disk_);
  options_.file_system = files;
  options_.target_file_size_base = 4 << 20;
  options_.block_cache_size = 0;
  db_ = OpenDb(options_);
  for (const bool takes_another_step : {false, true}) {
    for (uint64_t first = 0; first < 2; ++first) AddTable(first, 2);
    const auto follower = DB::OpenReadOnly(options_, "/db").value();
    std::stop_source stop;
    trigger_->at = trigger_->values + keys_ / 2;
    trigger_->action = [&] {
      stop.request_stop();
      files->Arm({.op = FileOp::kSync, .path_contains = "MANIFEST"});
    };
    EXPECT_FALSE(db_->CompactRange({.stop = stop.get_token()}, {}, {}).ok());
    ASSERT_TRUE(HasPartial());
    ASSERT_OK(follower->CatchUp());
    ExpectModel(*follower);
    ASSERT_OK(db_->Resume());
    ASSERT_FALSE(HasPartial());
    if (takes_another_step) CompactUntil(keys_ / 4);
    ASSERT_OK(follower->CatchUp());
    // The follower must hold the files open that the writer now removes.
    CompactUntil(0);
    RunTasks();
    ExpectModel(*follower);
  }
}

TEST_F(Steps, SizesLeaveOutTheStartOfAPartialTable) {
  options_.target_file_size_base = 4 << 20;
  db_ = OpenDb(options_);
  for (uint64_t first = 0; first < 2; ++first) AddTable(first, 2);
  const std::string ends[] = {Key(0), Key(keys_ / 4), Key(keys_ * 3 / 4)};
  const std::vector<KeyRange> ranges = {{ends[0], ends[1]}, {ends[1], ends[2]}};
  const std::vector<uint64_t> before = *db_->ApproximateSizes(ranges);
  CompactUntil(keys_ / 2);
  ASSERT_TRUE(HasPartial());
  const std::vector<uint64_t> after = *db_->ApproximateSizes(ranges);
  for (size_t i = 0; i < ranges.size(); ++i)
    EXPECT_NEAR(static_cast<double>(after[i]) / static_cast<double>(before[i]),
                1, 0.1);
  uint64_t entries = 0;
  const std::vector<LiveTable> tables = *db_->GetLiveTables();
  for (const LiveTable& table : tables) {
    entries += table.entries;
    EXPECT_EQ(table.bytes, disk_->GetBytes("/db/" + table.file_name)->size());
    EXPECT_EQ(table.smallest_key >= Key(keys_ / 2), table.level == 0);
  }
  EXPECT_EQ(entries, keys_);
}

TEST_F(Steps, ARepairOfACorruptPartialTableBringsNoKeyBack) {
  options_.target_file_size_base = 4 << 20;
  db_ = OpenDb(options_);
  AddTable(0, 1);
  const std::string file = "/db/" + db_->GetLiveTables()->front().file_name;
  ASSERT_OK(db_->DeleteRange({}, Key(100), Key(200)));
  model_.erase(model_.find(Key(100)), model_.find(Key(200)));
  ASSERT_OK(db_->Flush());
  CompactUntil(keys_ / 2);
  ASSERT_TRUE(HasPartial());
  const std::shared_ptr<MemoryFileSystem> image = disk_->Clone();
  ASSERT_OK(image->FlipBit(file, 80));
  const auto report = DB::Repair(OptionsOn(image), "/db");
  ASSERT_OK(report);
  EXPECT_TRUE(report->repaired);
  EXPECT_TRUE(report->hurt.empty());
  ExpectModelIn(image, "/db");
}

#ifdef LISSOM_CHECKS
// The disk limits the first step to a few tables of the last level, and a range
// delete has removed all their keys. The step replaces the table with that
// range delete, but only the start of an older one.
TEST_F(Steps, ARepairBringsNoKeyBackAfterAStepHasDroppedAllItsKeys) {
  options_.target_file_size_base = 64 << 10;
  int partial_trees = 0;
  for (size_t dropped = 1; dropped <= 6 && !HasFailure(); ++dropped) {
    SCOPED_TRACE(dropped);
    db_.reset();
    options_.file_system = disk_ = std::make_shared<MemoryFileSystem>();
    db_ = OpenDb(options_);
    AddTable(0, 1);
    CompactUntil(0);
    const std::string end = db_->GetLiveTables()->at(dropped).smallest_key;
    AddTable(0, 100);
    ASSERT_OK(db_->DeleteRange({}, Key(0), end));
    model_.erase(model_.begin(), model_.find(end));
    ASSERT_OK(db_->Flush());
    const uint64_t limit = db_->GetMetrics().table_bytes + (400 << 10);
    ASSERT_OK(db_->SetOptions({{"max_space_bytes", absl::StrCat(limit)}}));
    std::stop_source stop;
    SyncPoints::Set("CompactionManager:BeforeCompactionInstall",
                    [&] { stop.request_stop(); });
    const absl::Status status =
        db_->CompactRange({.stop = stop.get_token()}, {}, {});
    SyncPoints::ClearAll();
    EXPECT_TRUE(absl::IsCancelled(status)) << status;
    ASSERT_OK(db_->Close());
    partial_trees += HasPartial() ? 1 : 0;
    ExpectModelAfterRepair(disk_->Clone());
  }
  EXPECT_EQ(partial_trees, 6);
}
#endif

TEST_F(Steps, ABlobFileIsRemovedEvenIfNoTableIs) {
  const auto blob_files = [this] {
    return std::ranges::count_if(disk_->Files(), [](const std::string& path) {
      return path.ends_with(".blob");
    });
  };
  options_.min_blob_size = 100;
  options_.target_file_size_base = size_t{4} << 20;
  db_ = OpenDb(options_);
  // One table refers to two blob files, and only its first key to the second.
  AddTable(0, 1);
  Put(Key(0), std::string(200, 'b'));
  ASSERT_OK(db_->Flush());
  ASSERT_OK(db_->CompactRange({}, {}, {}));
  ASSERT_EQ(blob_files(), 2);
  AddTable(0, 2, /*value_bytes=*/50);
  CompactUntil(10);
  ASSERT_TRUE(HasPartial());
  EXPECT_EQ(blob_files(), 1);
  ExpectModel(*db_);
}

TEST_F(Steps, MetricsCountTheWholeFilesOfPartialTables) {
  db_ = OpenDb(options_);
  for (uint64_t first = 0; first < 3; ++first) AddTable(first, 3);
  CompactUntil(keys_ / 2);
  ASSERT_TRUE(HasPartial());
  const auto tables = db_->GetLiveTables();
  ASSERT_OK(tables);
  uint64_t bytes = 0;
  for (const LiveTable& table : *tables) bytes += table.bytes;
  EXPECT_EQ(db_->GetMetrics().table_bytes, bytes);
}

TEST_F(Steps, AStepLeavesNoTablesAfterTheManifestHasFailed) {
  const auto files = std::make_shared<FaultInjectionFileSystem>(disk_);
  options_.file_system = files;
  db_ = OpenDb(options_);
  for (uint64_t first = 0; first < 3; ++first) AddTable(first, 3);
  trigger_->at = keys_ / 2;
  trigger_->action = [&] {
    files->Arm({.op = FileOp::kSync, .path_contains = "MANIFEST"});
    EXPECT_FALSE(db_->CreateColumnFamily({}, "fails").ok());
    files->DisarmAll();
  };
  EXPECT_FALSE(db_->CompactRange({}, {}, {}).ok());
  EXPECT_EQ(std::ranges::count_if(
                disk_->Files(),
                [](const std::string& path) { return path.ends_with(".sst"); }),
            3);
}

}  // namespace
}  // namespace lissom::steps_test
