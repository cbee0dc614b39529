// What decides the speed on many processors and with many tables, in counts.
#include <atomic>
#include <cerrno>
#include <functional>
#include <memory>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "gtest/gtest.h"
#include "lissom/compaction_filter.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "tests/db/backup/db_on_disk.h"
#include "tests/support/latch.h"
#include "util/os/processors.h"
#include "util/threads/sync_point.h"

namespace lissom::large_server_test {
namespace {

using namespace db_on_disk;  // NOLINT(google-build-using-namespace): helpers.

class LargeServerTest : public testing::Test {
 protected:
  static constexpr int kFamilies = 8;

  ~LargeServerTest() override {
    db_.reset();
    SyncPoints::ClearAll();
  }

  // Family i gets a key, and then a flush without a wait.
  void SealFamilies(const Latch& first_begun) {
    options_.max_background_jobs = 32;
    db_ = Create(options_);
    std::vector<ColumnFamily> families(kFamilies);
    for (int i = 0; i < kFamilies; ++i)
      families[i] = Must(db_->CreateColumnFamily(options_, Key(i)));
    for (const ColumnFamily& family : families) {
      Must(db_->Put({}, family, "key", "value"));
      Must(db_->Flush({.wait = false}, family));
      first_begun.wait();
    }
  }

  const std::shared_ptr<MemoryFileSystem> disk_ =
      std::make_shared<MemoryFileSystem>();
  Options options_ = OptionsOn(disk_);
  std::unique_ptr<DB> db_;
};

TEST_F(LargeServerTest, FamiliesAreFlushedSideBySideAndRecoverAsAPrefix) {
  options_.executor = nullptr;
  std::atomic<int> begun = 0;
  Latch all_sealed(1);
  Latch others_begun(kFamilies - 1);
  Latch first_begun(1);
  SyncPoints::Set("FlushManager:Writes", [&] {
    if (begun++ > 0) return others_begun.arrive_and_wait();
    first_begun.count_down();
    all_sealed.wait();
  });
  std::vector<std::shared_ptr<MemoryFileSystem>> images;
  SyncPoints::Set("FlushManager:BeforeFlushInstall", [&] {
    for (const CrashPolicy& cut : PowerCuts(images.size()))
      images.push_back(disk_->CrashImageNow(cut));
  });
  SealFamilies(first_begun);
  all_sealed.count_down();
  Must(db_->WaitForIdle());
  SyncPoints::ClearAll();
  EXPECT_EQ(
      Must(db_->GetLiveTablesOf(Must(db_->GetColumnFamily(Key(3))))).size(),
      1u);
  ASSERT_EQ(images.size(), size_t{3} * kFamilies);
  for (size_t i = 0; i < images.size(); ++i) {
    const Content content = ContentAt(OptionsOn(images[i]), "/db");
    EXPECT_GE(content.size(), i / 3);
    int next = 0;
    for (const auto& [place, value] : content)
      EXPECT_EQ(place.first, Key(next++));
  }
}

TEST_F(LargeServerTest, OneFailedFlushAmongSeveralLosesNothingAndLeavesNoFile) {
  const auto faults = std::make_shared<FaultInjectionFileSystem>(disk_);
  options_.file_system = faults;
  options_.executor = nullptr;
  const uint64_t fault = faults->Arm({.op = FileOp::kSync,
                                      .path_contains = ".sst",
                                      .skip = 4,
                                      .error_number = EACCES});
  std::atomic<int> begun = 0;
  Latch all_sealed(1);
  Latch first_begun(1);
  SyncPoints::Set("FlushManager:Writes", [&] {
    if (begun++ == 0) first_begun.count_down();
    all_sealed.wait();
  });
  SealFamilies(first_begun);
  all_sealed.count_down();
  EXPECT_EQ(db_->WaitForIdle().code(), absl::StatusCode::kFailedPrecondition);
  EXPECT_EQ(faults->hits(fault), 1u);
  Must(db_->Resume());
  db_.reset();
  EXPECT_EQ(FilesWith(*disk_, ".sst").size(), size_t{kFamilies});
  EXPECT_EQ(ContentAt(OptionsOn(disk_), "/db").size(), size_t{kFamilies});
}

// Counts the tasks for compaction threads. They run only when the test waits,
// so none runs while the job that has started it is at work.
class LowTaskCounter final : public Executor {
 public:
  void Schedule(Priority priority, std::function<void()> task) override {
    if (priority == Priority::kLow) ++tasks;
    base_.Schedule(priority, std::move(task));
  }
  void Await(Wait& wait) override { base_.Await(wait); }

  int tasks = 0;

 private:
  SimulatedExecutor base_{1};
};

TEST_F(LargeServerTest, TheJobsAndTheMemtableLimitTheThreadsThatHelpAFlush) {
  options_.compression = {Compression::Zstd(1)};
  options_.write_buffer_size = 32 << 20;
  const auto tasks_with = [&](int jobs, int mebibytes) {
    const auto executor = std::make_shared<LowTaskCounter>();
    options_.executor = executor;
    options_.file_system = std::make_shared<MemoryFileSystem>();
    options_.max_background_jobs = jobs;
    const std::unique_ptr<DB> db = Create(options_);
    for (int i = 0; i < mebibytes; ++i)
      PutKeys(*db, 500 * i, 500 * i + 500, std::string(2 << 10, 'v'));
    int tasks = 0;
    SyncPoints::Set("FlushManager:Writes", [&] { executor->tasks = 0; });
    SyncPoints::Set("FlushManager:BeforeFlushInstall",
                    [&] { tasks = executor->tasks; });
    Must(db->Flush());
    SyncPoints::ClearAll();
    return tasks;
  };
  EXPECT_EQ(tasks_with(/*jobs=*/2, /*mebibytes=*/14), 1);
  EXPECT_EQ(tasks_with(/*jobs=*/3, /*mebibytes=*/14), 2);
  EXPECT_EQ(tasks_with(/*jobs=*/16, /*mebibytes=*/13), 3);
  EXPECT_EQ(tasks_with(/*jobs=*/16, /*mebibytes=*/3), 1);
}

#ifdef LISSOM_CHECKS  // The test chooses the number of CPUs.
// Each part of a compaction asks for a filter of its own.
struct PartCounter final : CompactionFilterFactory {
  std::unique_ptr<CompactionFilter> Create(
      const CompactionFilter::Context&) override {
    ++parts;
    return nullptr;
  }
  int parts = 0;
};

TEST_F(LargeServerTest, Level0IsCompactedInPartsThatFollowTheCpus) {
  options_.target_file_size_base = 64 << 10;
  options_.write_buffer_size = 4 << 20;
  options_.memory_budget = size_t{1} << 30;
  const auto parts_with = [&](int cpus) {
    processors_in_tests = cpus;
    const auto counter = std::make_shared<PartCounter>();
    options_.compaction_filter_factory = counter;
    options_.file_system = std::make_shared<MemoryFileSystem>();
    const std::unique_ptr<DB> db = Create(options_);
    for (int round = 0; round < 2; ++round) {
      PutKeys(*db, 0, 2000, std::string(500, 'v'));
      counter->parts = 0;
      Must(db->CompactRange({.rewrite_last_level = round == 0}, {}, {}));
    }
    EXPECT_EQ(Must(db->GetOptions()).max_subcompactions,
              options_.max_subcompactions);
    processors_in_tests = 1;
    return counter->parts;
  };
  options_.max_background_jobs = 16;
  const int undivided = parts_with(/*cpus=*/2);
  EXPECT_EQ(parts_with(/*cpus=*/16), undivided + 1);
  EXPECT_EQ(parts_with(/*cpus=*/32), undivided + 3);
  options_.max_subcompactions = 1;
  EXPECT_EQ(parts_with(/*cpus=*/64), undivided);
  options_.max_subcompactions = Options::kAutoSubcompactions;
  options_.max_background_jobs = 2;
  EXPECT_EQ(parts_with(/*cpus=*/64), undivided);
}
#endif  // LISSOM_CHECKS

TEST_F(LargeServerTest, AFlushLooksOnlyAtTheTablesOfLevel0) {
  options_.target_file_size_base = 16 << 10;
  options_.write_buffer_size = 8 << 20;
  db_ = Create(options_);
  PutKeys(*db_, 0, 200, std::string(16 << 10, 'v'));
  Must(db_->CompactRange({.rewrite_last_level = true}, {}, {}));
  ASSERT_GE(db_->GetMetrics().tables, 100u);
  int looks = 0;
  SyncPoints::Set("LevelSummary:LookAtTable", [&] { ++looks; });
  PutKeys(*db_, 7, 8, "new");
  Must(db_->Flush());
  EXPECT_EQ(looks, 1);
  SyncPoints::ClearAll();
}

TEST_F(LargeServerTest, ACommitWakesOnlyItsOwnWritersAndTheNextLeader) {
  constexpr int kWriters = 24;
  options_.executor = nullptr;
  options_.write_buffer_size = 64 << 20;
  db_ = Create(options_);
  std::atomic<int> looks = 0;
  Latch queued(kWriters);
  std::atomic<int> joined = 0;
  SyncPoints::Set("WritePath:Joined", [&] {
    if (joined++ < kWriters) queued.count_down();
  });
  SyncPoints::Set("WritePath:Logged", [&] { queued.wait(); });
  SyncPoints::Set("WriteQueue:WriterLooks", [&] { ++looks; });
  // No two of these fit into a group.
  const std::string value(600 << 10, 'v');
  std::vector<std::jthread> writers(kWriters);
  for (std::jthread& writer : writers) {
    writer =
        std::jthread([&] { Must(db_->Put({.sync = true}, "key", value)); });
  }
  writers.clear();
  SyncPoints::ClearAll();
  EXPECT_GE(looks, kWriters - 1);
  EXPECT_LE(looks, 8 * kWriters);
}

TEST_F(LargeServerTest, AReadOnlyDatabaseOpensNoFileForACachedBlock) {
  options_.target_file_size_base = 16 << 10;
  options_.write_buffer_size = 8 << 20;
  db_ = Create(options_);
  PutKeys(*db_, 0, 200, std::string(16 << 10, 'v'));
  Must(db_->CompactRange({.rewrite_last_level = true}, {}, {}));
  const auto faults = std::make_shared<FaultInjectionFileSystem>(disk_);
  options_.file_system = faults;
  options_.max_open_files = 64;
  db_ = Must(DB::OpenReadOnly(options_, "/db"));
  std::string value;
  for (int round = 0; round < 5; ++round) {
    if (round == 4) faults->Arm({.path_contains = ".sst", .error_number = EIO});
    for (int i = 0; i < 200; ++i) Must(db_->Get({}, Key(i), &value));
  }
}

TEST_F(LargeServerTest, AReadOnlyIteratorKeepsTheTableThatItIsIn) {
  options_.target_file_size_base = 16 << 10;
  options_.write_buffer_size = 8 << 20;
  db_ = Create(options_);
  PutKeys(*db_, 0, 400, std::string(5 << 10, 'v'));  // Four in a table.
  Must(db_->CompactRange({.rewrite_last_level = true}, {}, {}));
  options_.max_open_files = 64;
  db_ = Must(DB::OpenReadOnly(options_, "/db"));
  std::string value;
  for (int i = 0; i < 1200; ++i)
    Must(db_->Get({.fill_cache = false}, Key(i % 400), &value));
  const auto it = db_->NewIterator({});
  it->Seek(Key(200));
  ASSERT_TRUE(it->Valid());
  for (const std::string& table : FilesWith(*disk_, ".sst"))
    Must(disk_->RemoveFile(table, {}));
  it->Next();
  Must(it->status());
  EXPECT_TRUE(it->Valid());
}

}  // namespace
}  // namespace lissom::large_server_test
