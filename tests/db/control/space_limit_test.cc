// What an open database takes on disk. max_space_bytes: what is refused there,
// and that deletes, flushes and compactions lead out of it again. Files that
// nobody reads any more go.
#include <algorithm>
#include <deque>
#include <memory>
#include <new>
#include <optional>
#include <string>
#include <thread>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/hooked_executor.h"
#include "tests/support/manual_clock.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"
#include "util/random.h"
#include "util/threads/sync_point.h"

namespace lissom::space_limit_test {
namespace {

constexpr size_t kLimit = size_t{1} << 20;

class DbSpaceTest : public testing::Test {
 protected:
  DbSpaceTest() {
    options_.create_if_missing = true;
    options_.max_space_bytes = kLimit;
    options_.write_buffer_size = 4 * kLimit;
    options_.compression = {Compression::None()};
    options_.clock = clock_;
    options_.executor = hooked_;
    options_.file_system = files_;
    options_.info_log = std::make_shared<NullLogger>();
    db_ = *DB::Open(options_, "/db");
  }

  static std::string Key(int i) { return absl::StrFormat("key%06d", i); }
  absl::Status Put(const std::string& key) {
    return db_->Put({}, key, std::string(1000, 'v'));
  }
  // Puts new keys until one is refused; returns how many went in.
  int Fill() {
    int count = 0;
    absl::Status status;
    while ((status = Put(Key(count))).ok()) ++count;
    EXPECT_TRUE(absl::IsResourceExhausted(status)) << status;
    EXPECT_EQ(DetailOf(status)->kind, ErrorKind::kNoSpace);
    return count;
  }
  // What tables and logs take, as far as the metrics know.
  uint64_t UsedBytes() {
    const Metrics metrics = db_->GetMetrics();
    uint64_t used = metrics.wal_file_bytes + metrics.obsolete_bytes;
    for (const LevelMetrics& level : metrics.levels) used += level.bytes;
    return used;
  }

  const std::shared_ptr<ManualClock> clock_ = std::make_shared<ManualClock>();
  const std::shared_ptr<SimulatedExecutor> executor_ =
      std::make_shared<SimulatedExecutor>(TestSeed(), clock_);
  const std::shared_ptr<HookedExecutor> hooked_ =
      std::make_shared<HookedExecutor>(executor_);
  const std::shared_ptr<FaultInjectionFileSystem> files_ =
      std::make_shared<FaultInjectionFileSystem>(
          std::make_shared<MemoryFileSystem>(
              MemoryFileSystem::Options{.record_operations = false}));
  Options options_;
  std::unique_ptr<DB> db_;
};

TEST_F(DbSpaceTest, OverwritesAreNeverRefused) {
  for (int i = 0; i < 5000; ++i) {
    const absl::Status status = Put("one");
    ASSERT_OK(status) << "after " << i;
  }
  EXPECT_LT(db_->GetMetrics().wal_file_bytes, kLimit + 10'000);
}

// A cache that holds at most half of its limit, in values of very different
// sizes, and deletes the oldest.
TEST_F(DbSpaceTest, ACacheThatIsHalfFullIsNeverRefused) {
  constexpr size_t kLargest = kLimit / 30;
  Random random(TestSeed());
  std::deque<std::pair<std::string, size_t>> held;
  size_t bytes = 0;
  uint64_t most = 0;
  for (int i = 0; i < 3000; ++i) {
    const size_t size = kLargest >> random.Uniform(12);
    for (; bytes + size > kLimit / 2; held.pop_front()) {
      ASSERT_OK(db_->Delete({}, held.front().first));
      bytes -= held.front().second;
    }
    const absl::Status status = db_->Put(
        {}, Key(i), std::string(size, static_cast<char>('a' + i % 26)));
    ASSERT_OK(status) << "after " << i << " with " << bytes
                      << " bytes: " << status;
    held.emplace_back(Key(i), size);
    bytes += size;
    const Metrics metrics = db_->GetMetrics();
    uint64_t used = metrics.wal_file_bytes;
    for (const LevelMetrics& level : metrics.levels) used += level.bytes;
    most = std::max(most, used);
  }
  EXPECT_LE(most, kLimit + kLargest);
}

TEST_F(DbSpaceTest, NoSlowdownAndTimeoutsDoNotWaitForSpace) {
  while (Put("one").ok() && db_->GetMetrics().wal_file_bytes < kLimit - 2000) {
  }
  const std::string value(1000, 'v');
  EXPECT_TRUE(absl::IsUnavailable([&] {
    absl::Status status;
    while (status.ok()) status = db_->Put({.no_slowdown = true}, "one", value);
    return status;
  }()));
  EXPECT_OK(db_->Delete({.no_slowdown = true}, "one"));
  EXPECT_OK(Put("one"));
}

TEST_F(DbSpaceTest, DeletesFreeSpaceByThemselves) {
  const int count = Fill();
  EXPECT_GT(count, 500);
  EXPECT_OK(db_->WaitForIdle());
  while (Put("more").ok()) {  // What the log took beside the table is free.
  }
  for (int i = 0; i < count; ++i) {
    ASSERT_OK(db_->Delete({}, Key(i))) << "a delete is let through";
  }
  WriteBatch both;
  both.Delete("a");
  both.Put("b", "c");
  EXPECT_OK(db_->Write({}, both)) << "compactions began without being asked";
  EXPECT_OK(Put("after"));
  EXPECT_OK(db_->Get("after"));
  EXPECT_TRUE(IsNotFound(db_->Get(Key(0)).status()));
}

TEST_F(DbSpaceTest, WhatAnIteratorKeepsCountsUntilItGoes) {
  const int count = Fill();
  ASSERT_OK(db_->Flush());
  auto it = db_->NewIterator();
  it->SeekToFirst();
  for (int i = 0; i < count; ++i) ASSERT_OK(db_->Delete({}, Key(i)));
  ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
  EXPECT_LT(Fill(), count / 4);
  EXPECT_TRUE(it->Valid());
  it.reset();
  ASSERT_OK(db_->Flush());
  EXPECT_GT(Fill(), count / 2);
}

// A flush is due, but nobody runs it: the put must not wait for its end.
TEST_F(DbSpaceTest, APutThatWaitsGoesOnWhenAnIteratorEnds) {
  const int count = Fill();
  ASSERT_OK(db_->Flush());
  std::unique_ptr<Iterator> it = db_->NewIterator();
  for (int i = 0; i < count; ++i) ASSERT_OK(db_->Delete({}, Key(i)));
  ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
  ASSERT_OK(db_->Delete({}, "a"));
  ASSERT_OK(db_->Flush({.wait = false}));
  bool has_waited = false;
  hooked_->OnNextWait([&](Wait& wait) {
    // The executor would run the flush first, so this thread removes the files.
    hooked_->RefuseNext();
    std::thread other([&] { it.reset(); });
    wait.Block();  // Until the other thread signals, or the time is over.
    wait.Unlock();
    other.join();
    wait.Lock();
    has_waited = true;
  });
  // The timeout is for the case that nobody wakes the put.
  const std::string value(kLimit / 2, 'v');
  EXPECT_OK(db_->Put({.timeout = absl::Seconds(10)}, "b", value));
  EXPECT_TRUE(has_waited);
  EXPECT_TRUE(db_->GetMetrics().flush_pending);
}

TEST_F(DbSpaceTest, APutWaitsForTheRemovalThatAnIteratorHasRequested) {
  const int count = Fill();
  ASSERT_OK(db_->Flush());
  std::unique_ptr<Iterator> it = db_->NewIterator();
  for (int i = 0; i < count; ++i) ASSERT_OK(db_->Delete({}, Key(i)));
  ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
  ASSERT_OK(db_->WaitForIdle());
  it.reset();
  EXPECT_OK(db_->Put({}, "b", std::string(kLimit / 2, 'v')));
}

TEST_F(DbSpaceTest, WhatCannotBeRemovedCounts) {
  const int count = Fill();
  ASSERT_OK(db_->Flush());
  files_->Arm({.op = FileOp::kRemove, .path_contains = ".sst", .sticky = true});
  for (int i = 0; i < count; ++i) ASSERT_OK(db_->Delete({}, Key(i)));
  ASSERT_FALSE(db_->CompactRange({}, std::nullopt, std::nullopt).ok());
  EXPECT_LT(Fill(), count / 4);
  const std::string value(10'000, 'v');
  EXPECT_THAT(std::string(db_->Put({}, "a", value).message()),
              testing::HasSubstr("cannot be removed"));
  db_.reset();
  db_ = *DB::Open(options_, "/db");
  EXPECT_LT(Fill(), count / 4) << "Open could not remove it either";
  files_->DisarmAll();
  EXPECT_GT(Fill(), count / 2) << "the put that needs the space removes it";
}

TEST_F(DbSpaceTest, AReserveThatCannotBeRemovedDoesNotCount) {
  for (int i = 0; i < 300; ++i) ASSERT_OK(Put(Key(i)));
  ASSERT_OK(db_->Flush());
  db_.reset();
  const uint64_t fault = files_->Arm({.op = FileOp::kRemove,
                                      .path_contains = "CURRENT.000000.tmp",
                                      .sticky = true});
  db_ = *DB::Open(options_, "/db");
  EXPECT_GT(files_->hits(fault), 0u);
  const std::string value(kLimit - UsedBytes() - 10'000, 'v');
  EXPECT_OK(db_->Put({}, "a", value));
}

TEST_F(DbSpaceTest, ARefreshedIteratorKeepsNoOldFiles) {
  ASSERT_OK(Put("a"));
  ASSERT_OK(db_->Flush());
  const auto it = db_->NewIterator();
  ASSERT_OK(Put("a"));
  ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
  EXPECT_GT(db_->GetMetrics().obsolete_bytes, 0u);
  ASSERT_OK(it->Refresh());
  while (executor_->RunOne()) {
  }
  EXPECT_EQ(db_->GetMetrics().obsolete_bytes, 0u);
  it->SeekToFirst();
  EXPECT_TRUE(it->Valid());
}

#ifdef LISSOM_CHECKS
TEST_F(DbSpaceTest, TablesThatOnlyAReadHeldGoSoonAfterIt) {
  // A listener may have the only thread for compactions, and its put may wait
  // for this.
  hooked_->DropLowTimers();
  for (const bool refuses : {false, true}) {
    SCOPED_TRACE(refuses);
    for (int i = 0; i < 2; ++i) {
      ASSERT_OK(db_->Put({}, "a", absl::StrCat(i)));
      ASSERT_OK(db_->Flush());
    }
    int passed = 0;
    SyncPoints::Set("Reader:GotView", [&] {
      if (passed++ > 0) return;
      std::thread(
          [&] {  // This thread is inside an epoch, so it may use no file.
            ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
            EXPECT_GT(db_->GetMetrics().obsolete_bytes, 0u);
          })
          .join();
    });
    EXPECT_EQ(db_->Get("a").value_or("?"), "1");
    SyncPoints::ClearAll();
    hooked_->set_refuses(refuses);  // The timer's own task is enough.
    clock_->Advance(absl::Seconds(2));
    while (executor_->RunOne()) {
    }
    hooked_->set_refuses(false);
    EXPECT_EQ(db_->GetMetrics().obsolete_bytes, 0u);
  }
}

// The second put comes when the first one has removed the files, and has not
// counted the space yet.
TEST_F(DbSpaceTest, APutUsesSpaceThatAnotherOneHasJustFreed) {
  const int count = Fill();
  ASSERT_OK(db_->Flush());
  files_->Arm({.op = FileOp::kRemove, .path_contains = ".sst", .sticky = true});
  for (int i = 0; i < count; ++i) ASSERT_OK(db_->Delete({}, Key(i)));
  ASSERT_FALSE(db_->CompactRange({}, std::nullopt, std::nullopt).ok());
  Fill();
  files_->DisarmAll();
  const auto put = [&](const std::string& key) {
    // The timeout is for the case that the put waits for the other one.
    return db_->Put({.timeout = absl::Seconds(10)}, key,
                    std::string(10'000, 'v'));
  };
  absl::Status second = absl::UnknownError("no file was removed");
  SyncPoints::Set("FileCleaner:FilesRemoved", [&] {
    SyncPoints::ClearAll();
    second = put("second");
  });
  EXPECT_OK(put("first"));
  SyncPoints::ClearAll();
  EXPECT_OK(second);
}

TEST_F(DbSpaceTest, TablesGoSoonEvenIfThereWasNoMemoryForTheNextView) {
  for (int i = 0; i < 2; ++i) {
    ASSERT_OK(db_->Put({}, "a", absl::StrCat(i)));
    ASSERT_OK(db_->Flush());
  }
  SyncPoints::Set("CompactionManager:BeforeCompactionView",
                  [] { throw std::bad_alloc(); });
  const absl::Status status = db_->CompactRange({}, std::nullopt, std::nullopt);
  SyncPoints::ClearAll();
  EXPECT_OK(status);
  EXPECT_GT(db_->GetMetrics().obsolete_bytes, 0u);
  clock_->Advance(absl::Seconds(2));
  while (executor_->RunOne()) {
  }
  EXPECT_EQ(db_->GetMetrics().obsolete_bytes, 0u);
  EXPECT_EQ(db_->Get("a").value_or("?"), "1");
}

// The put must become the leader to flush. But another write of this thread is
// the leader.
TEST_F(DbSpaceTest, ATimeoutAlsoEndsTheWaitForOtherWriters) {
  Fill();
  ASSERT_OK(db_->WaitForIdle());
  ASSERT_OK(db_->Delete({}, Key(0)));  // Now a flush could free space.
  const std::string value(kLimit / 2, 'v');
  absl::Status status;
  SyncPoints::Set("WritePath:Logged", [&] {
    SyncPoints::ClearAll();
    status = db_->Put({.timeout = absl::Seconds(1)}, "a", value);
  });
  EXPECT_OK(db_->Delete({}, Key(1)));
  EXPECT_TRUE(absl::IsDeadlineExceeded(status)) << status;
}

// An iterator keeps the tables that the steps replace, so each step takes more
// space.
TEST_F(DbSpaceTest, EachStepOfACompactionCounts) {
  constexpr int kKeys = 400;
  options_.target_file_size_base = kLimit / 32;
  db_ = *DB::Open(options_, "/steps");
  const auto put = [&](int first, int step) {
    for (int i = first; i < kKeys; i += step) ASSERT_OK(Put(Key(i)));
    ASSERT_OK(db_->Flush());
  };
  put(0, 2);
  put(1, 2);
  ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
  put(0, 2);  // Together with the tables below it, this is too much for a step.
  const std::unique_ptr<Iterator> it = db_->NewIterator();
  int steps = 0;
  absl::Status status;
  SyncPoints::Set("CompactionManager:BeforeCompactionInstall", [&] {
    if (++steps != 2) return;
    const std::string value(kLimit - UsedBytes(), 'v');
    status = db_->Put({.no_slowdown = true}, "a", value);
  });
  ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
  SyncPoints::ClearAll();
  EXPECT_GT(steps, 1);
  EXPECT_TRUE(absl::IsUnavailable(status)) << "it does not fit: " << status;
}
#endif  // LISSOM_CHECKS

}  // namespace
}  // namespace lissom::space_limit_test
