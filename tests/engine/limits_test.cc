// Keys and values of every size, group commit counted, misuse of batches: what
// the contract says of single calls.
#include <atomic>
#include <cstdlib>
#include <memory>
#include <string>
#include <thread>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/simulated_executor.h"
#include "tests/support/test_env.h"
#include "util/threads/sync_point.h"

namespace lissom::limits_test {
namespace {

class LimitsTest : public testing::Test {
 protected:
  Options MakeOptions() {
    Options options;
    options.create_if_missing = true;
    options.file_system = files_;
    options.info_log = std::make_shared<NullLogger>();
    options.write_buffer_size = size_t{1} << 20;
    options.flush_on_close = false;  // Large entries must survive a replay.
    return options;
  }
  void Reopen() {
    db_.reset();
    db_ = *DB::Open(MakeOptions(), "/db");
  }

  // On the disk, for tests that would need too much memory.
  static std::string MakeDirectory() {
    std::string path = testing::TempDir() + "/lissom_large_XXXXXX";
    return mkdtemp(path.data());
  }

  std::shared_ptr<FileSystem> files_ = std::make_shared<MemoryFileSystem>(
      MemoryFileSystem::Options{.record_operations = false});
  std::unique_ptr<DB> db_;
};

TEST_F(LimitsTest, KeysAndValuesOfAnyBytesAndSizeRoundTrip) {
  Reopen();
  std::string all_bytes;
  for (int i = 0; i < 256; ++i) all_bytes += static_cast<char>(i);
  const std::vector<std::string> keys = {
      "",
      std::string(1, '\0'),
      std::string("a\0b", 3),
      std::string(300, '\xff'),
      all_bytes,
      std::string(WriteBatch::kMaxKeyBytes, 'k')};
  const std::vector<std::string> values = {"",
                                           "v",
                                           all_bytes,
                                           std::string(100'000, 'x'),
                                           std::string(5'000'000, 'y'),
                                           "short"};
  for (size_t i = 0; i < keys.size(); ++i) {
    ASSERT_OK(db_->Put({}, keys[i], values[i]));
  }
  const auto check = [&] {
    for (size_t i = 0; i < keys.size(); ++i) {
      ASSERT_EQ(*db_->Get(keys[i]), values[i]) << i;
    }
    std::unique_ptr<Iterator> it = db_->NewIterator();
    it->SeekToFirst();
    ASSERT_TRUE(it->Valid());
    EXPECT_EQ(it->key(), "");
    EXPECT_EQ(it->value(), "");
  };
  check();
  Reopen();
  check();
  ASSERT_OK(db_->Flush());
  ASSERT_OK(db_->WaitForIdle());
  check();
}

TEST_F(LimitsTest, AKeyOrValueOverItsLimitHasNoEffect) {
  Reopen();
  const std::string long_key(WriteBatch::kMaxKeyBytes + 1, 'k');
  EXPECT_EQ(db_->Put({}, long_key, "v").code(),
            absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(db_->Delete({}, long_key).code(),
            absl::StatusCode::kInvalidArgument);
  std::string value;
  EXPECT_EQ(db_->Get({}, long_key, &value).code(),
            absl::StatusCode::kInvalidArgument);
  WriteBatch batch;
  batch.Put("a", "1");
  batch.Put(long_key, "v");
  batch.Put("b", "2");
  EXPECT_EQ(db_->Write({}, batch).code(), absl::StatusCode::kInvalidArgument);
  EXPECT_TRUE(IsNotFound(db_->Get("a").status()));
  EXPECT_EQ(db_->LatestSequence(), 0u);
  EXPECT_OK(db_->Put({}, "a", "fine"));
}

TEST_F(LimitsTest, AValueOfOneGibibyteRoundTrips) {
  if (Scaled(100) < 100) GTEST_SKIP() << "too large for the short form";
  const std::string root = MakeDirectory();
  Options options = MakeOptions();
  options.file_system = FileSystem::Posix();
  {
    std::unique_ptr<DB> db = *DB::Open(options, root + "/db");
    std::string value(WriteBatch::kMaxValueBytes, 'x');
    value[12345] = 'y';
    value.back() = 'z';
    ASSERT_OK(db->Put({}, "large", value));
    value.push_back('!');
    EXPECT_EQ(db->Put({}, "too large", value).code(),
              absl::StatusCode::kInvalidArgument);
    value.pop_back();
    PinnedValue pinned;
    ASSERT_OK(db->Get({}, "large", &pinned));
    EXPECT_TRUE(pinned.view() == value);
    pinned.Reset();
    db.reset();
    db = *DB::Open(options, root + "/db");  // Through the log into a table.
    ASSERT_OK(db->Get({}, "large", &pinned));
    EXPECT_TRUE(pinned.view() == value);
  }
  EXPECT_OK(DB::Destroy(options, root + "/db"));
}

// A key of 1 MiB.
std::string LongKey(int number) {
  std::string key = std::to_string(10'000 + number);
  key.resize(size_t{1} << 20, 'k');
  return key;
}

TEST_F(LimitsTest, ABatchWithTooManyLongRangeDeletesHasNoEffect) {
  if (Scaled(100) < 100) GTEST_SKIP() << "too large for the short form";
  Reopen();
  WriteBatch batch;
  batch.Put("b", "1");
  for (int i = 0; i < 600; ++i) {
    batch.DeleteRange(LongKey(2 * i), LongKey(2 * i + 1));
  }
  const absl::Status status = db_->Write({}, batch);
  EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
  EXPECT_NE(status.message().find("256 MiB"), std::string::npos) << status;
  ASSERT_OK(db_->Put({}, "a", "1"));
  ASSERT_OK(db_->Flush());
  Reopen();
  EXPECT_EQ(db_->Get("a").value_or("?"), "1");
  EXPECT_TRUE(IsNotFound(db_->Get("b").status()));
}

// In one block of a table. Other blocks may not be that large.
TEST_F(LimitsTest, RangeDeletesWithMoreThanAGibibyteOfKeysAreFlushed) {
  if (Scaled(100) < 100) GTEST_SKIP() << "too large for the short form";
  const std::string root = MakeDirectory();
  Options options = MakeOptions();
  options.file_system = FileSystem::Posix();
  options.write_buffer_size = size_t{2} << 30;
  {
    std::unique_ptr<DB> db = *DB::Open(options, root + "/db");
    ASSERT_OK(db->Put({}, LongKey(6), "deleted"));
    ASSERT_OK(db->Put({}, LongKey(7), "left"));
    ASSERT_OK(db->Flush());
    for (int i = 0; i < 544; ++i) {
      // Without the log, to write only half as much to the disk.
      ASSERT_OK(db->DeleteRange({.disable_wal = true}, LongKey(2 * i),
                                LongKey(2 * i + 1)));
    }
    ASSERT_OK(db->Flush());
    db.reset();
    db = *DB::Open(options, root + "/db");
    EXPECT_TRUE(IsNotFound(db->Get(LongKey(6)).status()));
    EXPECT_EQ(db->Get(LongKey(7)).value_or("?"), "left");
  }
  EXPECT_OK(DB::Destroy(options, root + "/db"));
}

TEST_F(LimitsTest, AnEmptyBatchAndABatchOfNotesAreFine) {
  Reopen();
  EXPECT_OK(db_->Write({.sync = true}, WriteBatch()));
  WriteBatch notes;
  notes.PutLogData("only a note");
  EXPECT_OK(db_->Write({}, notes));
  EXPECT_OK(db_->Put({}, "k", "v"));
  EXPECT_OK(db_->Write({}, notes));
  Reopen();
  EXPECT_EQ(*db_->Get("k"), "v");
}

TEST_F(LimitsTest, ASyncWithoutTheWalIsRefused) {
  Reopen();
  const absl::Status status =
      db_->Put({.sync = true, .disable_wal = true}, "k", "v");
  EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
  EXPECT_TRUE(IsNotFound(db_->Get("k").status()));
  EXPECT_EQ(db_->LatestSequence(), 0u);
  EXPECT_OK(db_->Put({.disable_wal = true}, "k", "v"));
}

TEST_F(LimitsTest, CloseKeepsWhatTheWalWasNotGiven) {
  Reopen();
  ASSERT_OK(db_->Put({.disable_wal = true}, "a", "1"));
  ASSERT_OK(db_->Put({}, "b", "2"));
  ASSERT_OK(db_->Put({.disable_wal = true}, "c", "3"));
  const uint64_t sequence = db_->LatestSequence();
  Reopen();
  EXPECT_EQ(db_->Get("a").value_or("?"), "1");
  EXPECT_EQ(db_->Get("b").value_or("?"), "2");
  EXPECT_EQ(db_->Get("c").value_or("?"), "3");
  EXPECT_EQ(db_->LatestSequence(), sequence);
}

TEST_F(LimitsTest, AHugeBatchIsAtomicAndComplete) {
  Reopen();
  WriteBatch batch;
  for (int i = 0; i < 300'000; ++i) batch.Put(std::to_string(i), "value");
  ASSERT_OK(db_->Write({}, batch));
  Reopen();
  size_t count = 0;
  ASSERT_OK(ForEach(*db_, {}, [&](std::string_view, std::string_view) {
    ++count;
    return true;
  }));
  EXPECT_EQ(count, 300'000u);
}

TEST_F(LimitsTest, SnapshotsAndIteratorsOfAnotherDatabaseAreRefused) {
  Reopen();
  std::unique_ptr<DB> other = *DB::Open(MakeOptions(), "/other");
  const std::unique_ptr<const Snapshot> snapshot = other->GetSnapshot();
  ReadOptions options;
  options.snapshot = snapshot.get();
  std::string value;
  EXPECT_EQ(db_->Get(options, "k", &value).code(),
            absl::StatusCode::kInvalidArgument);
  EXPECT_EQ(db_->NewIterator(options)->status().code(),
            absl::StatusCode::kInvalidArgument);
}

#ifdef LISSOM_CHECKS
// A disk's sync takes long enough for the other writers to queue up. Here the
// sync point before it waits for just that: until every writer is in the queue.
TEST_F(LimitsTest, EightWritersShareSyncs) {
  constexpr int kWriters = 8;
  constexpr uint64_t kWrites = 250;  // Of each.
  auto faulty = std::make_shared<FaultInjectionFileSystem>(files_);
  files_ = faulty;
  Reopen();
  faulty->ResetCounters();
  std::atomic<int> active{kWriters};
  std::atomic<int> queued{0};
  SyncPoints::Set("WritePath:Joined", [&] { queued.fetch_add(1); });
  SyncPoints::Set("WritePath:Left", [&] { queued.fetch_sub(1); });
  SyncPoints::Set("WritePath:BeforeSync", [&] {
    while (queued.load() < active.load()) std::this_thread::yield();
  });
  std::vector<std::thread> writers;
  writers.reserve(kWriters);
  for (int w = 0; w < kWriters; ++w) {
    writers.emplace_back([&, w] {
      for (uint64_t i = 0; i < kWrites; ++i) {
        // Every tenth without sync: it rides along.
        EXPECT_OK(db_->Put({.sync = i % 10 != 9}, std::to_string(w), "v"));
      }
      active.fetch_sub(1);
    });
  }
  for (std::thread& writer : writers) writer.join();
  SyncPoints::ClearAll();
  const auto a_write = [&](FileOp op) {
    return static_cast<double>(faulty->count(op, IoContext::Kind::kWal)) /
           (kWriters * kWrites);
  };
  std::printf("%.3f syncs and %.3f writes of the log a Put\n",
              a_write(FileOp::kSync), a_write(FileOp::kAppend));
  EXPECT_LE(a_write(FileOp::kSync), 0.4);
  EXPECT_LE(a_write(FileOp::kSync), a_write(FileOp::kAppend));
}
#endif

}  // namespace
}  // namespace lissom::limits_test
