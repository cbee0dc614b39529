// What the reads of an indexed batch cost at n and 10 n changes.
#include <cstdint>
#include <memory>
#include <set>
#include <span>
#include <string>
#include <string_view>

#include "gtest/gtest.h"
#include "lissom/indexed_batch.h"
#include "lissom/merge_operator.h"
#include "tests/db/transaction/small_db.h"
#include "tests/support/expect_ok.h"

namespace lissom::batch_index_test {
namespace {

struct CountingSum final : MergeOperator {
  bool FullMerge(const Input& input, std::string* result) const override {
    int sum = std::stoi(std::string(input.existing.value_or("0")));
    for (const std::string_view operand : input.operands) {
      sum += std::stoi(std::string(operand));
      ++additions;
    }
    *result = std::to_string(sum);
    return true;
  }
  bool PartialMerge(std::string_view key,
                    std::span<const std::string_view> operands,
                    std::string* result) const override {
    return FullMerge({.key = key, .operands = operands}, result);
  }
  std::string_view Name() const override { return "test.CountingSum"; }
  mutable uint64_t additions = 0;
};

std::string Key(int i) { return std::to_string(500000 + i); }

struct Reads {
  // Keeps the iterator open until the next call.
  std::string End(bool first) {
    it = batch.NewIterator(db);
    first ? it->SeekToFirst() : it->SeekToLast();
    return it->Valid() ? std::string(it->key()) : it->status().ToString();
  }
  std::string Get(std::string_view key) {
    std::string value;
    return batch.Get(db, {}, key, &value).ok() ? value : "none";
  }
  bool Rollback() { return batch.RollbackToSavePoint().ok(); }

  DB& db;
  IndexedBatch batch = {};
  std::unique_ptr<Iterator> it = nullptr;
};

struct Pattern {
  const char* name;
  bool (*step)(Reads& r, int i);  // False: a read had a wrong answer.
};

constexpr Pattern kPatterns[] = {
    {"a rollback of every tenth put",
     [](Reads& r, int i) {
       r.batch.SetSavePoint();
       r.batch.Put(Key(i), "v");
       return r.Get(Key(i)) == "v" && (i % 10 != 9 || r.Rollback());
     }},
    {"a queue with range deletes",
     [](Reads& r, int i) {
       r.batch.Put(Key(i), "v");
       r.batch.DeleteRange(Key(0), Key(i));
       return r.End(true) == Key(i);
     }},
    {"a put into a range that is deleted again and again",
     [](Reads& r, int i) {
       r.batch.DeleteRange("0", "9");
       r.batch.Put(Key(i), "v");
       return r.End(true) == Key(i) && (r.it->Next(), !r.it->Valid());
     }},
    {"a queue with deletes, backwards",
     [](Reads& r, int i) {
       r.batch.Put(Key(-i), "v");
       r.batch.Delete(Key(1 - i));
       return r.End(false) == Key(-i);
     }},
    {"a rollback of a wide range delete under an open iterator",
     [](Reads& r, int i) {
       r.batch.Put(Key(i), "v");
       r.batch.DeleteRange(Key(i) + "a", Key(i) + "b");
       r.batch.SetSavePoint();
       r.batch.DeleteRange("0", "9");
       return r.End(true) == "OK" && r.Rollback() && r.Get(Key(0)) == "v" &&
              (r.it->SeekToLast(), !r.it->Valid());
     }},
    {"merges of one key, with rollbacks",
     [](Reads& r, int i) {
       r.batch.Merge("sum", "1");
       r.batch.SetSavePoint();
       r.batch.Merge("sum", "5");
       return r.Get("sum") == std::to_string(i + 6) && r.Rollback() &&
              r.End(true) == "sum" && r.it->value() == std::to_string(i + 1);
     }},
    {"a seek to a key before many deleted keys of the database",
     [](Reads& r, int i) {
       r.batch.Put("0", "v");
       r.batch.DeleteRange(Key(i), Key(i) + "a");
       return r.db.Put({}, Key(i), "").ok() && r.End(true) == "0";
     }},
};

uint64_t WorkForEachStep(const Pattern& pattern, int steps) {
  const auto order = std::make_shared<CountingOrder>();
  const auto sum = std::make_shared<CountingSum>();
  Options options;
  options.comparator = order;
  options.merge_operator = sum;
  SmallDb db(options);
  Reads reads{*db.db};
  int done = 0;
  while (done < steps && pattern.step(reads, done)) ++done;
  EXPECT_EQ(done, steps) << pattern.name;
  return (order->comparisons + sum->additions) / static_cast<uint64_t>(steps);
}

TEST(BatchIndex, AStepCostsLittleMoreInALongBatch) {
  for (const Pattern& pattern : kPatterns) {
    EXPECT_LT(WorkForEachStep(pattern, 1000), 3 * WorkForEachStep(pattern, 100))
        << pattern.name;
  }
}

// Takes the keys of the database from both ends. With a snapshot, the database
// changes meanwhile.
uint64_t WorkForEachTakenKey(int keys, bool has_snapshot) {
  const auto order = std::make_shared<CountingOrder>();
  Options options;
  options.comparator = order;
  SmallDb db(options);
  bool ok = true;
  for (int i = 0; i < keys; ++i) ok = ok && db->Put({}, Key(i), "").ok();
  const auto snapshot = has_snapshot ? db->GetSnapshot() : nullptr;
  IndexedBatch batch;
  order->comparisons = 0;
  for (int i = 0; ok && i < keys; ++i) {
    const auto it = batch.NewIterator(*db.db, {.snapshot = snapshot.get()});
    i % 2 == 0 ? it->SeekToFirst() : it->SeekToLast();
    const std::string key = Key(i % 2 == 0 ? i / 2 : keys - 1 - i / 2);
    ok = it->Valid() && it->key() == key &&
         (!has_snapshot || db->Put({}, key, "").ok());
    batch.Delete(key);
    db.clock->Advance(absl::Milliseconds(1));
  }
  EXPECT_TRUE(ok);
  return order->comparisons / static_cast<uint64_t>(keys);
}

TEST(BatchIndex, TakingTheFirstKeyCostsLittleMoreAfterManyOthers) {
  for (const bool has_snapshot : {false, true}) {
    EXPECT_LT(WorkForEachTakenKey(1000, has_snapshot),
              3 * WorkForEachTakenKey(100, has_snapshot));
  }
}

// Scans in both directions, of which the second can use a run of the first.
std::set<std::string> KeysOf(Iterator& it) {
  std::set<std::string> forward;
  std::set<std::string> backward;
  for (it.SeekToFirst(); it.Valid(); it.Next()) forward.emplace(it.key());
  for (it.SeekToLast(); it.Valid(); it.Prev()) backward.emplace(it.key());
  EXPECT_OK(it.status());
  EXPECT_EQ(forward, backward);
  return forward;
}

TEST(BatchIndex, ARunOfDeletedKeysHidesNoOtherKey) {
  SmallDb db;
  IndexedBatch batch;
  for (int i = 0; i < 40; i += 2) {
    ASSERT_OK(db->Put({}, Key(i), ""));
    batch.Delete(Key(i));
  }
  const auto count = [&](const Snapshot* snapshot = nullptr) {
    return KeysOf(*batch.NewIterator(*db.db, {.snapshot = snapshot})).size();
  };
  const auto refreshed = batch.NewIterator(*db.db);
  EXPECT_EQ(KeysOf(*refreshed).size(), 0u);
  ASSERT_OK(
      db->PutWithExpiry({}, Key(21), "", db.clock->Now() + absl::Hours(1)));
  EXPECT_EQ(count(), 1u) << "a new key";
  ASSERT_OK(refreshed->Refresh());
  EXPECT_EQ(KeysOf(*refreshed).size(), 1u);

  const auto older = batch.NewIterator(*db.db);
  batch.SetSavePoint();
  batch.Delete(Key(21));
  EXPECT_EQ(count(), 0u);
  EXPECT_EQ(KeysOf(*older).size(), 1u);
  batch.Put(Key(10), "");
  EXPECT_EQ(count(), 1u) << "a put of the batch";
  ASSERT_OK(batch.RollbackToSavePoint());
  EXPECT_EQ(count(), 1u) << "a delete that was rolled back";

  const auto earlier = db->GetSnapshot();
  db.clock->Advance(absl::Hours(1));
  EXPECT_EQ(count(db->GetSnapshot().get()), 0u);
  EXPECT_EQ(count(earlier.get()), 1u) << "a key that has expired later";
}

TEST(BatchIndex, FreesWhatIsRolledBackAndLongListsOfOperands) {
  Options options;
  options.merge_operator = MergeOperator::StringAppend(',');
  SmallDb db(options);
  Reads reads{*db.db};
  reads.batch.SetSavePoint();
  const std::string operand(40, 'x');
  for (int i = 0; i < 100000; ++i) reads.batch.Merge("list", operand);
  ASSERT_EQ(reads.End(true), "list");
  const uint64_t bytes = db->GetMetrics().indexed_batch_bytes;
  EXPECT_LT(bytes, 100000u * 300);
  EXPECT_TRUE(reads.Rollback());
  EXPECT_NE(reads.batch.NewIterator(*db.db), nullptr);
  EXPECT_LT(db->GetMetrics().indexed_batch_bytes, bytes / 4);
  EXPECT_EQ(reads.it->value().size(), 100000u * 41 - 1);
}

}  // namespace
}  // namespace lissom::batch_index_test
