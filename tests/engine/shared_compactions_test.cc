// Databases with one memory budget take turns with their compactions
// (db/compaction/compaction_memory.h).
#include <cstddef>
#include <future>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "db/compaction/compaction_memory.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/resource_manager.h"
#include "lissom/testing/memory_file_system.h"
#include "table/frames/frame_encoder.h"
#include "tests/support/expect_ok.h"
#include "tests/support/open_db.h"
#include "tests/support/shape.h"
#include "tests/support/test_env.h"
#include "util/threads/mutex.h"
#include "util/threads/sync_point.h"

namespace lissom::shared_compactions_test {
namespace {

double NoRate() { return 0; }

struct Database {
  Mutex mu;
  CondVar cv;
};

// A request that was made by a thread of its own.
class Job {
 public:
  Job(CompactionMemory& memory, size_t bytes, Database& db)
      : thread_([&, bytes] {
          request_.emplace(memory, bytes, db.mu, db.cv);
          made_.set_value();
          ended_.get_future().wait();
          request_.reset();
        }) {
    is_made_.wait();
  }
  ~Job() {
    if (thread_.joinable()) End();
  }
  void End() {
    ended_.set_value();
    thread_.join();
  }
  bool Runs(bool is_urgent = false) {
    int calls = 0;
    return request_->Wait([&] { return !is_urgent || calls++ > 0; },
                          [&] { return is_urgent; }, NoRate);
  }

 private:
  std::optional<CompactionMemory::Request> request_;
  std::promise<void> made_;
  std::future<void> is_made_ = made_.get_future();
  std::promise<void> ended_;
  std::thread thread_;
};

class CompactionMemoryTest : public ::testing::Test {
 protected:
  CompactionMemory memory_{10};
  Database a_, b_, c_, d_;
};

TEST_F(CompactionMemoryTest, SmallRequestsDoNotPassALargeOne) {
  Job first(memory_, 4, a_);
  Job second(memory_, 4, b_);
  Job large(memory_, 50, c_);
  Job small(memory_, 1, a_);
  EXPECT_TRUE(first.Runs());
  EXPECT_TRUE(second.Runs());
  EXPECT_TRUE(Job(memory_, 0, d_).Runs()) << "a move needs no memory";
  first.End();
  EXPECT_FALSE(large.Runs() || small.Runs());
  second.End();
  EXPECT_TRUE(large.Runs());
  EXPECT_FALSE(small.Runs());
  large.End();
  EXPECT_TRUE(small.Runs());
}

TEST_F(CompactionMemoryTest, ADatabaseIsNotLimitedUntilAnotherOneWaits) {
  Job first(memory_, 10, a_);
  Job second(memory_, 10, a_);
  Job other(memory_, 10, b_);
  Job third(memory_, 10, a_);
  EXPECT_TRUE(second.Runs());
  EXPECT_FALSE(other.Runs() || third.Runs());
  other.End();  // It was cancelled.
  EXPECT_TRUE(third.Runs());
}

TEST_F(CompactionMemoryTest, OneUrgentRequestRunsBeyondTheLimit) {
  Job slow(memory_, 10, a_);
  Job patient(memory_, 10, b_);
  Job urgent(memory_, 10, c_);
  Job next(memory_, 10, d_);
  EXPECT_TRUE(urgent.Runs(/*is_urgent=*/true));
  EXPECT_FALSE(next.Runs(/*is_urgent=*/true));
  urgent.End();
  EXPECT_TRUE(next.Runs());
  slow.End();
  EXPECT_TRUE(patient.Runs());
}

TEST_F(CompactionMemoryTest, AThreadDoesNotWaitForItself) {
  const CompactionMemory::Request outer(memory_, 10, a_.mu, a_.cv);
  CompactionMemory::Request inner(memory_, 10, b_.mu, b_.cv);
  EXPECT_TRUE(inner.Wait([] { return true; }, [] { return false; }, NoRate));
}

// Two threads could otherwise wait for the memory of each other.
TEST_F(CompactionMemoryTest, AThreadWithOtherMemoryDoesNotWait) {
  CompactionMemory other(10);
  const Job running(other, 10, c_);
  const CompactionMemory::Request outer(memory_, 10, a_.mu, a_.cv);
  CompactionMemory::Request inner(other, 10, b_.mu, b_.cv);
  EXPECT_TRUE(inner.Wait([] { return true; }, [] { return false; }, NoRate));
}

TEST(BufferBytes, DoNotGrowWithLevel0InASmallBudget) {
  const auto bytes_for = [](int tables, size_t cache_bytes) {
    std::string shape = "L0:";
    for (int i = tables; i > 0; --i)
      shape += " " + std::to_string(i) + "[a-z]:9M";
    CompactionPlan plan;
    plan.inputs = testing::ParseShape(shape)->level(0);
    FitReadahead(plan, cache_bytes);
    ColumnFamilyOptions options;
    options.compression = {Compression::None()};
    return BufferBytes(plan, options) >> 20;
  };
  EXPECT_EQ(bytes_for(3, size_t{32} << 20), 7u);
  EXPECT_EQ(bytes_for(30, size_t{32} << 20), 7u);
  EXPECT_EQ(bytes_for(30, size_t{1} << 30), 34u);
}

TEST(BufferBytes, IncludeABufferForEachFileWithDirectIo) {
  CompactionPlan plan;
  plan.inputs = testing::ParseShape("L0: 2[a-z]:9M 1[a-z]:9M")->level(0);
  ColumnFamilyOptions options;
  for (const size_t files : {1, 2}) {
    EXPECT_EQ(BufferBytes(plan, options, /*direct_io=*/true),
              BufferBytes(plan, options) +
                  files * WritableFile::kDirectIoBufferBytes);
    options.min_blob_size = 1024;
  }
}

TEST(BufferBytes, IncludeTheEncodersForPackedValues) {
  const auto bytes_for = [](bool has_dictionaries) {
    TableMetadata table = testing::ParseTable("1[a-z]:9M");
    table.has_value_dictionaries = has_dictionaries;
    CompactionPlan plan;
    plan.inputs = {std::make_shared<TableFile>(nullptr, table)};
    return BufferBytes(plan, ColumnFamilyOptions());
  };
  EXPECT_GT(bytes_for(true), bytes_for(false) + 2 * kMaxValueDictionaries *
                                                    sizeof(FrameEncoder));
}

#ifdef LISSOM_CHECKS
// The budget has room for one compaction. The first one is held before its end.
class SharedCompactionsTest : public ::testing::Test {
 protected:
  SharedCompactionsTest() {
    options_.create_if_missing = true;
    options_.info_log = std::make_shared<NullLogger>();
    options_.resources = *ResourceManager::Create(size_t{4} << 20);
    options_.level0_file_num_compaction_trigger = 2;
    options_.level0_slowdown_writes_trigger = 3;
    options_.level0_stop_writes_trigger = 4;
    SyncPoints::Set("CompactionManager:BeforeCompactionInstall", [this] {
      MutexLock lock(mu_);
      const bool is_first = ++merged_ == 1;
      cv_.SignalAll();
      while (is_first && is_held_) cv_.Wait(mu_);
    });
    SyncPoints::Set("CompactionMemory:Waits", [this] {
      MutexLock lock(mu_);
      ++waits_;
      cv_.SignalAll();
    });
  }
  ~SharedCompactionsTest() override {
    Release();
    dbs_.clear();
    SyncPoints::ClearAll();
  }

  static void FlushTable(DB& db) {
    ASSERT_OK(db.Put({}, "key", "value"));
    ASSERT_OK(db.Flush());
  }
  // Opens another database, and returns when its compaction runs or waits.
  DB& AddDatabase() {
    options_.file_system = std::make_shared<MemoryFileSystem>();
    options_.executor = Executor::NewThreadPool();  // Only memory limits it.
    DB& db = *dbs_.emplace_back(OpenDb(options_));
    FlushTable(db);
    FlushTable(db);
    MutexLock lock(mu_);
    while (merged_ + waits_ < dbs_.size()) cv_.Wait(mu_);
    return db;
  }
  size_t merged() {
    MutexLock lock(mu_);
    return merged_;
  }
  void Release() {
    MutexLock lock(mu_);
    is_held_ = false;
    cv_.SignalAll();
  }

  Options options_;
  Mutex mu_;
  CondVar cv_;
  size_t merged_ = 0;
  size_t waits_ = 0;
  bool is_held_ = true;
  std::vector<std::unique_ptr<DB>> dbs_;
};

TEST_F(SharedCompactionsTest, MoreDatabasesRunNoMoreCompactionsAtOnce) {
  for (const size_t count : {size_t{3}, size_t{30}}) {
    while (dbs_.size() < count) AddDatabase();
    EXPECT_EQ(merged(), 1u) << count;
  }
  Release();
  for (const auto& db : dbs_) {
    EXPECT_OK(db->CompactRange({}, {}, {}));
    EXPECT_EQ(db->GetMetrics().levels[0].tables, 0u);
  }
}

TEST_F(SharedCompactionsTest, CloseDoesNotWaitForAnotherDatabase) {
  AddDatabase();
  EXPECT_OK(AddDatabase().Close());
  EXPECT_EQ(merged(), 1u);
}

TEST_F(SharedCompactionsTest, WritesDoNotWaitForAnotherDatabase) {
  AddDatabase();
  DB& db = AddDatabase();
  for (int i = 0; i < 3 * options_.level0_stop_writes_trigger; ++i) {
    FlushTable(db);
  }
  EXPECT_GT(merged(), 1u);
}
#endif

}  // namespace
}  // namespace lissom::shared_compactions_test
