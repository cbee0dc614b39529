// TransactionSteps are the steps of a history that read their own changes:
// indexed batches and transactions. A second model holds what they must see.
// Thread-compatible. The functions report failures to gtest.
#ifndef LISSOM_TESTS_ENGINE_MODEL_TRANSACTIONS_H_
#define LISSOM_TESTS_ENGINE_MODEL_TRANSACTIONS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/indexed_batch.h"
#include "lissom/transaction.h"
#include "tests/engine/compared_db.h"
#include "tests/engine/crossings.h"
#include "tests/engine/model.h"
#include "tests/engine/model_common_draws.h"
#include "tests/engine/model_cursor.h"
#include "tests/support/operations/batch_changes.h"
#include "tests/support/operations/write_ways.h"
#include "util/random.h"

namespace lissom::model {

class TransactionSteps {
 public:
  // All are borrowed.
  TransactionSteps(ComparedDb& db, CommonDraws& draws, Random& random)
      : db_(db), draws_(draws), random_(random) {}

  // Fills a batch, reads it above the state of `sequence`, and writes it.
  void UseIndexedBatch(ReadOptions options, uint64_t sequence) {
    const size_t f = random_.Uniform(kFamilies.size());
    const ColumnFamily& family = db_.families()[f];
    DB& db = db_.target().db;
    Model seen = db_.model().CopyOf(f, sequence);
    const Facts reader =
        options.snapshot != nullptr ? kBesideSnapshot : Facts{0};
    IndexedBatch batch;
    const auto compare = [&](const std::string& key) {
      PinnedValue value;
      const absl::Status status = batch.Get(db, options, family, key, &value);
      db_.Compare(status, value.view(), seen.Get(f, key, seen.now()), reader);
    };
    for (const BatchChange& change : DrawChanges(f)) {
      db_.Add(batch, change);
      AddOwn(seen, change);
      compare(change.key);
    }
    const Facts walker = reader | draws_.Narrow(f, &options);
    const auto it = batch.NewIterator(db, options, family);
    batch.SetSavePoint();  // The iterator does not show what follows.
    const std::string key = draws_.LoggedKeyIn(f);
    draws_.ChangeOf(f, key, WriteWay::kBatch).AddTo(batch, family);
    PinnedValue ignored;
    batch.Get(db, options, family, key, &ignored).IgnoreError();
    ASSERT_EQ(batch.RollbackToSavePoint(), absl::OkStatus());
    compare(key);
    draws_.Walk(*it, Cursor(seen, f, seen.now(), options), walker);
    db_.Write({}, batch);
    db_.target().counts.Add(OperationKind::kIndexedBatch);
  }

  // A transaction reads a key, another write comes, and the transaction makes
  // its changes. It must commit if and only if there is no conflict.
  void UseTransaction() {
    const size_t f = random_.Uniform(kFamilies.size());
    const ColumnFamily& family = db_.families()[f];
    const bool locks = random_.OneIn(2);
    const bool track_reads = random_.OneIn(2);
    const std::unique_ptr<Transaction> t = db_->BeginTransaction(
        {.concurrency = locks ? Concurrency::kLocks : Concurrency::kOptimistic,
         .track_reads = track_reads});
    Model seen = db_.model().CopyOf(f, db_.model().now());
    const std::string read = draws_.LoggedKeyIn(f);
    std::string value;
    absl::Status status = t->Get({}, family, read, &value);
    db_.Compare(status, value, seen.Get(f, read, seen.now()), kInTransaction);

    std::vector<BatchChange> changes = DrawChanges(f);
    const uint64_t aim = random_.Uniform(5);
    Facts facts = locks ? kWithLocks : kOptimistic;
    const BatchChange rival = WriteRival(f,
                                         aim < 2    ? changes[0].key
                                         : aim == 2 ? read
                                                    : draws_.LoggedKeyIn(f),
                                         &facts);
    bool conflict = false;
    for (const BatchChange& change : changes) {
      status = change.AddTo(*t, family);
      if (Overlap(change, rival)) {
        conflict = true;
        facts |= KindOf(change);
        if (locks) {
          ASSERT_TRUE(absl::IsAborted(status)) << status;
          return Commit(*t, changes, conflict, facts);
        }
      }
      ASSERT_EQ(status, absl::OkStatus());
      AddOwn(seen, change);
      status = t->GetForUpdate({}, family, change.key, &value);
      db_.Compare(status, value, seen.Get(f, change.key, seen.now()),
                  kInTransaction);
    }
    if (!track_reads) {
      ReadOptions options;
      const Facts reader = kInTransaction | draws_.Narrow(f, &options);
      draws_.Walk(*t->NewIterator(options, family),
                  Cursor(seen, f, seen.now(), options), reader);
    } else if (!conflict &&
               Overlap({.family = rival.family, .key = read}, rival)) {
      conflict = true;
      facts |= kOnlyRead;
    } else if (!conflict && random_.OneIn(3)) {  // It reads the whole family.
      db_.CompareAll(*t->NewIterator({}, family), Cursor(seen, f, seen.now()),
                     random_.OneIn(2), kInTransaction);
      conflict = true;
      facts |= kOnlyRead;
    }
    if (locks) {
      status = db_->Delete({.no_slowdown = true}, family, changes[0].key);
      ASSERT_TRUE(absl::IsUnavailable(status)) << status;
    }
    ChangeOtherFamily(*t, (f + 1) % kFamilies.size(), &changes);
    Commit(*t, changes, conflict, facts);
  }

 private:
  using Concurrency = TransactionOptions::Concurrency;
  using What = BatchChange::Kind;

  std::vector<BatchChange> DrawChanges(size_t f) {
    std::vector<BatchChange> changes;
    std::string key;
    for (uint64_t i = 1 + random_.Uniform(6); i > 0; --i) {
      if (changes.empty() || !random_.OneIn(3)) key = draws_.LoggedKeyIn(f);
      changes.push_back(draws_.ChangeOf(f, key, WriteWay::kBatch));
    }
    return changes;
  }

  void AddOwn(Model& seen, const BatchChange& change) {
    db_.AddTo(seen, change);
    seen.EndWrite(kOwnChange);
  }

  static Facts KindOf(const BatchChange& change) {
    if (change.kind == What::kMerge) return kMerged;
    return change.kind == What::kRangeDelete ? kRangeDeleted : Facts{0};
  }

  // Do two changes of one family touch a common key?
  bool Overlap(const BatchChange& a, const BatchChange& b) {
    const KeyOrder before = db_.model().order(a.family);
    const auto has = [&](const BatchChange& change, const std::string& key) {
      if (change.kind != What::kRangeDelete)
        return before.AreEqual(change.key, key);
      return !before(key, change.key) && before(key, change.value);
    };
    return has(a, b.key) || has(b, a.key);
  }

  // The write may have expired or left the memory before it is looked for.
  BatchChange WriteRival(size_t f, const std::string& key, Facts* facts) {
    const WriteWay way = DrawWriteWay(random_, /*ingest_one_in=*/4);
    BatchChange rival = draws_.ChangeOf(f, key, way);
    db_.Write(rival, way);
    if (rival.kind == What::kRangeDelete) *facts |= kHidesRange;
    if (way == WriteWay::kIngestion) *facts |= kHidesIngestion;
    if (random_.OneIn(8)) db_.PassTime();
    if (random_.OneIn(5)) {
      db_.Compact(f, /*rewrite_last_level=*/false);
      *facts |= kCompacted;
    }
    return rival;
  }

  // Of two changes, the second one is rolled back.
  void ChangeOtherFamily(Transaction& t, size_t f,
                         std::vector<BatchChange>* changes) {
    const ColumnFamily& family = db_.families()[f];
    changes->push_back(
        draws_.Value(f, draws_.LoggedKeyIn(f), random_.OneIn(2)));
    ASSERT_EQ(changes->back().AddTo(t, family), absl::OkStatus());
    ASSERT_EQ(t.SetSavePoint(), absl::OkStatus());
    ASSERT_EQ(t.Delete(family, changes->back().key), absl::OkStatus());
    ASSERT_EQ(t.RollbackToSavePoint(), absl::OkStatus());
  }

  void Commit(Transaction& t, const std::vector<BatchChange>& changes,
              bool conflict, Facts facts) {
    const absl::Status status = t.Commit();
    db_.Note(facts | (conflict ? kConflict : kNoConflict));
    if (conflict) {
      ASSERT_TRUE(absl::IsAborted(status)) << status;
      return;
    }
    ASSERT_EQ(status, absl::OkStatus());
    for (const BatchChange& change : changes) db_.AddTo(db_.model(), change);
    db_.model().EndWrite(kCommitted);
    db_.target().counts.Add((facts & kWithLocks) != 0
                                ? OperationKind::kLockingCommit
                                : OperationKind::kOptimisticCommit);
  }

  ComparedDb& db_;
  CommonDraws& draws_;
  Random& random_;
};

}  // namespace lissom::model

#endif  // LISSOM_TESTS_ENGINE_MODEL_TRANSACTIONS_H_
