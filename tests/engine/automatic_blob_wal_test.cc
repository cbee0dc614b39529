// A flush that adopts its WAL must know where each value is in that file,
// whichever way the value was written.
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <thread>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/transaction.h"
#include "tests/engine/automatic_blob_fixture.h"
#include "tests/support/expect_ok.h"
#include "util/threads/sync_point.h"

namespace lissom::automatic_blob::wal_test {
namespace {

TEST_F(AutomaticBlobTest, OtherEntriesOfABatchDoNotShiftItsValues) {
  Create();
  WriteBatch batch;
  for (int i = 0; i < 2 * kKeys; ++i) {
    batch.Put(Key(i), NewValue(i, kValueBytes + random_.Uniform(100)));
    if (i % 50 == 10) {
      batch.Delete(Key(i - 1));
      model_.erase(Key(i - 1));
    } else if (i % 50 == 20) {
      batch.Merge(Key(i - 1), "operand");
      model_[Key(i - 1)] += ",operand";
    } else if (i % 100 == 30) {
      batch.Merge(Key(1000 + i), NewValue(1000 + i, 1500));
    } else if (i % 10 == 5) {
      batch.Put(Key(1000 + i), NewValue(1000 + i, 10));
    }
    if (!random_.OneIn(6)) continue;
    ASSERT_OK(db_->WriteAndClear({.sync = random_.OneIn(4)}, batch));
  }
  ASSERT_OK(db_->Write({}, batch));
  EXPECT_EQ(Flush(), kAdopted);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, AWalWithARangeDeleteIsNotAdopted) {
  Create();
  Put(0);
  ASSERT_OK(db_->DeleteRange({}, Key(0), Key(1)));
  model_.erase(Key(0));
  EXPECT_EQ(Flush(), kCopied);
  ExpectIntact();
}

// A CompactRange of another column family would not erase it from the file.
TEST_F(AutomaticBlobTest, AWalWithLogDataIsNotAdopted) {
  Create();
  WriteBatch note;
  note.PutLogData("a note");
  for (const WriteBatch& batch : {note, *WriteBatch::FromData(note.data())}) {
    ASSERT_OK(db_->Write({}, batch));
    Put(0);
    EXPECT_EQ(Flush(), kCopied);
    Put(0);
    ASSERT_OK(db_->Write({}, batch));
    EXPECT_EQ(Flush(), kCopied);
  }
  WriteBatch mixed;
  for (int i = kKeys; i < 2 * kKeys; ++i) {
    if (i == kKeys + 10) mixed.Append(note);
    mixed.Put(Key(i), NewValue(i));
  }
  ASSERT_OK(db_->Write({}, mixed));
  EXPECT_EQ(Flush(), kCopied);
  Put(0);
  EXPECT_EQ(Flush(), kAdopted);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, SinglePutsOfAllSizesAreFoundInTheWal) {
  options_.write_buffer_size = 16 * kMiB;
  Create();
  int key = 0;
  for (size_t bytes = 512; bytes <= kMiB; bytes *= 2) {
    Put(key++, 1, bytes - 1);
    Put(key++, 1, bytes);
  }
  EXPECT_EQ(Flush(), kAdopted);
  EXPECT_LT(db_->GetMetrics().table_bytes, 10'000u);
  ExpectIntact();
}

TEST_F(AutomaticBlobTest, TheValuesOfTransactionsAreFoundInTheWal) {
  using Concurrency = TransactionOptions::Concurrency;
  Create();
  for (const auto way : {Concurrency::kLocks, Concurrency::kOptimistic}) {
    const auto transaction = db_->BeginTransaction({.concurrency = way});
    for (int i = 0; i < kKeys; ++i) {
      std::string old;
      if (model_.contains(Key(i))) {
        ASSERT_OK(transaction->GetForUpdate({}, Key(i), &old));
        ASSERT_TRUE(old == model_[Key(i)]);
      }
      ASSERT_OK(transaction->Put(Key(i), NewValue(i)));
      ASSERT_OK(transaction->SetSavePoint());
      ASSERT_OK(transaction->Put(Key(i), old));
      ASSERT_OK(transaction->RollbackToSavePoint());
    }
    ASSERT_OK(transaction->Commit());
    EXPECT_EQ(Flush(), kAdopted);
  }
  ExpectIntact();
}

#ifdef LISSOM_CHECKS  // The test needs sync points.
TEST_F(AutomaticBlobTest, TheValuesOfConcurrentWritersAreFoundInTheWal) {
  constexpr int kFollowers = 4;
  options_.executor = nullptr;
  options_.clock = nullptr;
  Create();
  Put(0);
  std::vector<WriteBatch> batches(kFollowers);
  int key = kKeys;
  for (WriteBatch& batch : batches) {
    for (const size_t bytes : {3000u, 10u, 5000u}) {
      batch.Put(Key(key), NewValue(key, bytes));
      ++key;
    }
  }
  // The first write does not finish before the others wait as one group.
  std::atomic<bool> has_begun = false;
  std::atomic<int> joined = 0;
  std::vector<std::thread> threads;
  threads.reserve(kFollowers);
  SyncPoints::Set("WritePath:Joined", [&] {
    if (!has_begun) return;
    ++joined;
    joined.notify_all();
  });
  SyncPoints::Set("WritePath:Logged", [&] {
    if (has_begun.exchange(true)) return;
    for (const WriteBatch& batch : batches) {
      threads.emplace_back(
          [this, own = &batch] { EXPECT_OK(db_->Write({}, *own)); });
    }
    for (int seen = joined; seen < kFollowers; seen = joined) joined.wait(seen);
  });
  const uint64_t before = db_->GetMetrics().wal_writes;
  Put(key, 1);
  for (std::thread& thread : threads) thread.join();
  SyncPoints::ClearAll();
  EXPECT_LT(db_->GetMetrics().wal_writes - before, uint64_t{1 + kFollowers});
  EXPECT_EQ(Flush(), kAdopted);
  EXPECT_EQ(db_->GetLiveTables().value().at(0).blob_bytes,
            (kKeys + 1) * kValueBytes + size_t{kFollowers} * 8000);
  ExpectIntact();
}
#endif

TEST_F(AutomaticBlobTest, SnapshotsAndIteratorsKeepTheirValues) {
  Create();
  Put(0);
  const Content first = model_;
  std::unique_ptr<const Snapshot> snapshot = db_->GetSnapshot();
  Put(0, 3);  // The same WAL has both versions of these keys.
  ASSERT_EQ(Flush(), kAdopted);
  const std::string last = model_.rbegin()->second;
  std::unique_ptr<Iterator> it = db_->NewIterator();
  Put(0);
  ASSERT_EQ(Flush(), kAdopted);
  ExpectContent(first, snapshot.get());
  ASSERT_OK(db_->CompactRange({}, std::nullopt, std::nullopt));
  EXPECT_EQ(AutomaticFiles(), 1u);
  ExpectContent(first, snapshot.get());
  it->SeekToLast();
  ASSERT_TRUE(it->Valid()) << it->status();
  EXPECT_TRUE(it->value() == last);
  it.reset();
  snapshot.reset();
  ExpectIntact();
}

}  // namespace
}  // namespace lissom::automatic_blob::wal_test
