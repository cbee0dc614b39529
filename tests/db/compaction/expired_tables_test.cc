// How the space of expired values comes back, and what must stay.
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "db/compaction/dead_tables.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/transaction.h"
#include "tests/db/read/expiry_world.h"

namespace lissom::expired_tables_test {
namespace {

class ExpiredTables : public ExpiryWorld {
 protected:
  // Of each ten keys, `of_ten` expire at `until`, and the others in a year.
  void Fill(int keys, int of_ten, int64_t until) {
    WriteBatch batch;
    for (int n = 0; n < keys; ++n) {
      batch.PutWithExpiry(Key(n), "value",
                          At(n % 10 < of_ten ? until : 31'536'000));
    }
    Ok(db_->Write({}, batch));
  }
  uint64_t Entries() { return db_->GetMetrics().estimated_keys; }
  uint64_t TableBytesRead() {
    return files_->bytes_read(IoContext::Kind::kTable);
  }
};

TEST_F(ExpiredTables, AnIdleDatabaseRemovesThemUnreadAlsoAfterAReopen) {
  Open();
  for (const int64_t until : {100, 90, 100}) {
    Fill(100, 10, until);
    Flush();
  }
  Open(disk_);
  IdleUntil(99);
  // The table in the middle has expired, but it hides the one before it.
  EXPECT_EQ(Get(Key(0)), "value");
  EXPECT_GT(db_->GetMetrics().tables, 0u);
  const uint64_t read = TableBytesRead();
  IdleUntil(100);
  EXPECT_EQ(db_->GetMetrics().tables, 0u);
  EXPECT_EQ(TableBytesRead(), read);
}

TEST_F(ExpiredTables, TheyAreRemovedAlsoIfTheClockGoesBackBeforeTheJobBegins) {
  for (int tasks = 0;; ++tasks) {
    time_->SetNow(At(0));
    Open();
    Fill(10, 10, 100);
    Flush();
    RunTasks();
    time_->Advance(absl::Seconds(100));
    // One task is the timer, and a later one is the job.
    for (int i = 0; i < tasks; ++i) ASSERT_TRUE(executor_->RunOne());
    if (db_->GetMetrics().tables == 0) {
      EXPECT_GE(tasks, 2);
      break;
    }
    time_->SetNow(At(50));
    IdleUntil(99);
    EXPECT_EQ(db_->GetMetrics().tables, 1u) << tasks;
    IdleUntil(110);
    EXPECT_EQ(db_->GetMetrics().tables, 0u) << tasks;
  }
}

TEST_F(ExpiredTables, OneThatHidesOlderValuesIsNotJustRemoved) {
  for (const bool older_is_deeper : {false, true}) {
    time_->SetNow(At(0));
    Open();
    Put("a", "old");
    Put("b", "stays");
    older_is_deeper ? Compact() : Flush();
    Put("a", "new", 10);
    Flush();
    IdleUntil(10);
    EXPECT_EQ(Scan(), "b=stays ");
    EXPECT_EQ(Entries(), 1u);
  }
}

TEST_F(ExpiredTables, ATableIsRewrittenIfAThirdHasExpiredOrOnRequest) {
  for (const int of_ten : {1, 4, 9}) {
    time_->SetNow(At(0));
    Open();
    Fill(1000, of_ten, 60);
    Compact();
    IdleUntil(60);
    const auto alive = static_cast<uint64_t>(1000 - 100 * of_ten);
    EXPECT_EQ(Entries(), of_ten == 1 ? 1000 : alive);
    Compact();
    EXPECT_EQ(Entries(), alive);
  }
}

TEST_F(ExpiredTables, ASnapshotKeepsThemUntilItIsReleased) {
  Open();
  Fill(100, 10, 10);
  Flush();
  std::unique_ptr<const Snapshot> snapshot = db_->GetSnapshot();
  IdleUntil(100);
  Compact();
  EXPECT_EQ(Get(Key(7), snapshot.get()) + Get(Key(7)), "value-");
  snapshot.reset();
  IdleUntil(110);
  EXPECT_EQ(db_->GetMetrics().tables, 0u);
}

TEST_F(ExpiredTables, ATransactionStillFindsAChangeThatHasExpired) {
  Open();
  IdleUntil(100);
  const std::unique_ptr<Transaction> transaction = db_->BeginTransaction(
      {.concurrency = TransactionOptions::Concurrency::kOptimistic});
  Put("k", "expired for all readers", 50);
  Flush();
  RunTasks();
  Compact();
  Ok(transaction->Put("k", "mine"));
  EXPECT_TRUE(absl::IsAborted(transaction->Commit({})));
}

TEST_F(ExpiredTables, NoValueComesBackAfterAPowerCutOrAnError) {
  const auto prepare = [this] {
    time_->SetNow(At(0));
    Open();
    Put("a", "old");
    Put("b", "stays");
    Compact();
    Put("a", "new", 10);
    Flush();
    Put("z", "alone", 10);
    Flush();
    RunTasks();
  };
  prepare();
  const std::shared_ptr<MemoryFileSystem> disk = disk_;
  const size_t first = disk->operation_count();
  IdleUntil(10);
  const size_t last = disk->operation_count();
  ASSERT_GT(last, first);
  for (size_t cut = first; cut <= last; ++cut) {
    // At the end the manifest has the time, so the clock does not matter.
    time_->SetNow(At(cut == last ? 0 : 10));
    Open(disk->CrashImage(cut, CrashPolicy::Torn(cut)));
    EXPECT_EQ(Scan(), "b=stays ") << cut;
  }
  for (uint64_t skip = 0;; ++skip) {
    prepare();
    const uint64_t fault = files_->Arm({.skip = skip});
    IdleUntil(10);
    if (files_->hits(fault) == 0) break;
    EXPECT_EQ(Scan(), "b=stays ") << skip;
    Open(disk_);
    Ok(db_->WaitForIdle());
    EXPECT_EQ(Entries(), 1u) << skip;
  }
}

// Too little has expired for a rewrite, but seeks pay for it again and again.
TEST_F(ExpiredTables, SeeksDoNotSkipTheSameExpiredKeysAgainAndAgain) {
  for (const int expired : {1000, 10'000}) {
    time_->SetNow(At(0));
    Open();
    Fill(expired, 10, 10);
    Put("last", std::string(50 * static_cast<size_t>(expired), 'v'));
    Compact();
    IdleUntil(10);
    int slow_seeks = 0;
    for (; Entries() > 1 && slow_seeks < 1000; ++slow_seeks) {
      const std::unique_ptr<Iterator> it = db_->NewIterator({});
      it->SeekToFirst();
      ASSERT_TRUE(it->Valid());
      ASSERT_EQ(it->key(), "last");
      RunTasks();
    }
    EXPECT_GT(slow_seeks, 0);
    EXPECT_LE(slow_seeks * expired, 40'000 + 5 * expired);
  }
}

TEST(ExpiryDueAt, WaitsForTheLastValueIfThatExpiresSoonAfter) {
  constexpr ExpiryTime kSecond = 1'000'000;
  const struct {
    ExpiryTime due, last, wanted;
  } cases[] = {{200, 225, 225}, {200, 226, 200}, {0, 300, 300}};
  for (const auto& each : cases) {
    TableMetadata table;
    EXPECT_EQ(ExpiryDueAt(table), kNeverExpires);
    table.creation_time = 100;
    table.first_expiry = 1;
    table.last_expiry = each.last * kSecond;
    table.expiry_due = each.due * kSecond;
    EXPECT_EQ(ExpiryDueAt(table), each.wanted * kSecond);
  }
}

}  // namespace
}  // namespace lissom::expired_tables_test
