// What transactions cost at n and 10 n, and what they do without memory.
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "tests/db/transaction/small_db.h"
#include "tests/support/allocation_counter.h"
#include "tests/support/expect_ok.h"

namespace lissom::transaction_cost_test {
namespace {

// Returns the comparisons and allocations for each key. The keys are in one
// transaction, or each in its own, and all of these are open together.
uint64_t WorkForEachKey(TransactionOptions kind, int keys, bool apart) {
  const auto order = std::make_shared<CountingOrder>();
  Options options;
  options.comparator = order;
  SmallDb db(options);
  kind.track_reads = true;
  std::vector<std::unique_ptr<Transaction>> open;
  bool ok = true;
  const uint64_t allocations = CountAllocations([&] {
    std::string value;
    for (int i = 0; i < keys; ++i) {
      if (apart || i == 0) open.push_back(db->BeginTransaction(kind));
      Transaction& t = *open.back();
      const std::string key = std::to_string(100000 + i * 7919 % keys);
      ok = ok && db->Put({}, "0" + key, "").ok() &&
           t.DeleteRange(key + "a", key + "b").ok() && t.Put(key, "v").ok() &&
           t.Get({}, key, &value).ok();
      t.NewIterator()->Seek(key);
    }
    const Metrics metrics = db->GetMetrics();
    const bool locks = kind.concurrency == kWithLocks.concurrency;
    EXPECT_EQ(metrics.open_transactions, open.size());
    EXPECT_EQ(metrics.transaction_locks, locks ? 2u * keys : 0u);
    EXPECT_GE(metrics.lock_bytes, 100 * metrics.transaction_locks);
    EXPECT_GE(metrics.indexed_batch_bytes, 100u * keys);
    for (const auto& t : open) ok = ok && t->Commit().ok();
  });
  const Metrics metrics = db->GetMetrics();
  EXPECT_TRUE(ok);
  EXPECT_EQ(metrics.open_transactions + metrics.lock_bytes +
                metrics.indexed_batch_bytes,
            0u);
  return (order->comparisons + allocations) / static_cast<uint64_t>(keys);
}

TEST(TransactionCost, GrowsLittleWithKeysAndOpenTransactions) {
  for (const TransactionOptions& kind : {kWithLocks, kOptimistically}) {
    for (const bool apart : {false, true}) {
      EXPECT_LT(WorkForEachKey(kind, 1000, apart),
                2 * WorkForEachKey(kind, 100, apart));
    }
  }
}

// Returns the comparisons for each step of a queue. Each step has a save point,
// and deletes and scans a range that contains those of all earlier steps.
uint64_t WorkForEachStep(TransactionOptions kind, int steps) {
  const auto order = std::make_shared<CountingOrder>();
  Options options;
  options.comparator = order;
  SmallDb db(options);
  const auto key = [](int i) { return std::to_string(100000 + i); };
  bool ok = true;
  for (int i = 0; i <= steps; ++i) ok = ok && db->Put({}, key(i), "").ok();
  kind.track_reads = true;
  const auto t = db->BeginTransaction(kind);
  ok = ok && db->Put({}, "other", "").ok();  // Now the checks have work.
  order->comparisons = 0;
  for (int i = 1; i <= steps; ++i) {
    ok = ok && t->SetSavePoint().ok() && t->Put(key(i), "v").ok() &&
         t->DeleteRange(key(0), key(i)).ok();
    const auto it = t->NewIterator();
    it->SeekToFirst();
    ok = ok && it->Valid() && it->key() == key(i) &&
         (i % 10 != 0 || t->RollbackToSavePoint().ok());
  }
  EXPECT_TRUE(ok);
  EXPECT_OK(t->Commit());
  return order->comparisons / static_cast<uint64_t>(steps);
}

// Returns the comparisons of a range delete over a key with so many versions.
// It must find the conflict behind them.
uint64_t WorkWithVersions(int versions, bool flushes) {
  const auto order = std::make_shared<CountingOrder>();
  Options options;
  options.comparator = order;
  SmallDb db(options);
  std::vector<std::unique_ptr<const Snapshot>> snapshots;
  absl::Status status;
  for (int i = 0; i < versions; ++i) {
    status.Update(db->Put({}, "b", ""));
    snapshots.push_back(db->GetSnapshot());
  }
  const auto t = db->BeginTransaction();
  status.Update(db->Put({}, "c", ""));
  if (flushes) status.Update(db->Flush());
  order->comparisons = 0;
  status.Update(t->DeleteRange("a", "c"));
  EXPECT_OK(status);
  EXPECT_TRUE(absl::IsAborted(t->DeleteRange("", "d")));
  return order->comparisons;
}

TEST(TransactionCost, GrowsLittleWithOldVersionsInARange) {
  for (const bool flushes : {false, true}) {
    EXPECT_LT(WorkWithVersions(1000, flushes),
              2 * WorkWithVersions(100, flushes));
  }
}

TEST(TransactionCost, GrowsLittleWithRollbacksAndOverlappingRanges) {
  for (const TransactionOptions& kind : {kWithLocks, kOptimistically}) {
    EXPECT_LT(WorkForEachStep(kind, 1000), 2 * WorkForEachStep(kind, 100));
  }
}

// Overlapping ranges are checked together, or only in their new parts.
TEST(TransactionCost, ChecksExactlyTheKeysOfOverlappingRanges) {
  Random random(TestSeed());
  SmallDb db;
  const ColumnFamily families[] = {db->DefaultColumnFamily(),
                                   db->CreateColumnFamily({}, "f").value()};
  const auto key = [](uint64_t i) { return std::to_string(10 + i); };
  for (int round = 0; round < 600; ++round) {
    TransactionOptions kind = round % 2 == 0 ? kWithLocks : kOptimistically;
    kind.track_reads = true;
    const auto t = db->BeginTransaction(kind);
    const uint64_t written = random.Uniform(12);
    ASSERT_OK(db->Delete({}, key(written)));
    bool conflict = false;
    t->Put("other", "").IgnoreError();  // Commit repeats each error.
    for (int i = 0; i < 5; ++i) {
      const size_t f = random.OneIn(4) ? 1 : 0;
      const uint64_t begin = random.Uniform(12);
      const uint64_t end = begin + 1 + random.Uniform(4);
      conflict = conflict || (f == 0 && begin <= written && written < end);
      if (round % 4 < 2) {
        t->DeleteRange(families[f], key(begin), key(end)).IgnoreError();
        continue;
      }
      ReadOptions bounds;
      if (begin != 0) bounds.iterate_lower_bound = key(begin);
      if (end < 12) bounds.iterate_upper_bound = key(end);
      const auto it = t->NewIterator(bounds, families[f]);
      it->SeekToFirst();
    }
    ASSERT_EQ(absl::IsAborted(t->Commit()), conflict) << round;
  }
}

TEST(TransactionCost, ACheckReadsNoTableThatIsOlderThanTheSnapshot) {
  SmallDb db;
  ASSERT_OK(db->Put({}, "k", ""));
  ASSERT_OK(db->Flush());
  const auto t = db->BeginTransaction(kOptimistically);
  int tables = 0;
  SyncPoints::Set("ChangeFinder:Table", [&] { ++tables; });
  EXPECT_OK(t->Put("k", ""));
  EXPECT_OK(t->DeleteRange("a", "l"));
  EXPECT_OK(db->Put({}, "z", ""));
  EXPECT_OK(t->Commit());
  EXPECT_EQ(tables, 0);
}

// Reads and changes four keys. False: a call has failed.
bool Increment(DB& db, const TransactionOptions& kind, bool scans) {
  const auto t = db.BeginTransaction(kind);
  if (t == nullptr) return false;
  std::string value;
  for (const char* key : {"a", "b", "c", "d"}) {
    if (!t->GetForUpdate({}, key, &value).ok() ||
        !t->Put(key, std::to_string(std::stoi(value) + 1)).ok()) {
      return false;
    }
  }
  if (scans) {
    const auto it = t->NewIterator();
    it->Seek("b");
    if (!it->status().ok() || !t->DeleteRange("c0", "d").ok()) return false;
    if (!t->SetSavePoint().ok() || !t->DeleteRange("a", "e").ok()) return false;
    // A read that has failed must not spoil the index for the next one.
    const auto before = t->NewIterator();
    before->status().IgnoreError();
    if (!t->RollbackToSavePoint().ok()) return false;
    t->NewIterator()->status().IgnoreError();
    const auto after = t->NewIterator();
    after->Seek("a");
    if (!after->status().ok()) return false;
    EXPECT_EQ(after->Valid() ? after->value() : "no entry", "3");
  }
  return t->Commit().ok();
}

TEST(TransactionCost, ASmallOneAllocatesLittleAndSurvivesEachFailure) {
  if (!kCountsAllocations) GTEST_SKIP() << "a sanitizer owns operator new";
  for (TransactionOptions kind : {kWithLocks, kOptimistically}) {
    bool failed = true;
    for (long n = 0; failed; ++n) {
      SmallDb db;
      for (const char* key : {"a", "b", "c", "d"}) {
        ASSERT_OK(db->Put({}, key, "0"));
      }
      ASSERT_OK(db->DeleteRange({}, "x", "y"));
      kind.track_reads = false;
      ASSERT_TRUE(Increment(*db.db, kind, false));
      EXPECT_LE(CountAllocations([&] { Increment(*db.db, kind, false); }), 15u);
      kind.track_reads = true;
      bool ok = false;
      failed =
          WithFailingAllocation(n, [&] { ok = Increment(*db.db, kind, true); });
      EXPECT_EQ(db->Get("a").value() + db->Get("d").value(), ok ? "33" : "22");
      EXPECT_EQ(db->GetMetrics().transaction_locks, 0u);
    }
  }
}

}  // namespace
}  // namespace lissom::transaction_cost_test
