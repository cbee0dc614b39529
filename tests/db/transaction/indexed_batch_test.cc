#include "lissom/indexed_batch.h"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "lissom/merge_operator.h"
#include "tests/db/transaction/small_db.h"
#include "tests/support/by_length.h"
#include "tests/support/expect_ok.h"

namespace lissom::indexed_batch_test {
namespace {

std::string AnyKey(Random& random) {
  std::string key;
  for (uint64_t left = random.Uniform(4); left > 0; --left) {
    key += "ab\xff"[random.Uniform(3)];
  }
  return key;
}

std::string PlaceOf(Iterator& it) {
  if (!it.Valid()) return it.status().ToString();
  return std::string(it.key()) + "=" + std::string(it.value());
}

void MoveAtRandom(Iterator& it, uint64_t move, const std::string& target) {
  if (move == 0) return it.SeekToFirst();
  if (move == 1) return it.SeekToLast();
  if (move == 2) return it.SeekForPrev(target);
  if (move == 3 || !it.Valid()) return it.Seek(target);
  move < 9 ? it.Next() : it.Prev();
}

// The reference is the database itself, after the batch was written.
TEST(IndexedBatch, ReadsWhatTheDatabaseHasAfterItsWrite) {
  Random random(TestSeed());
  SmallDb db;
  const std::shared_ptr<const Comparator> orders[] = {
      BytewiseComparator(), ReverseBytewiseComparator(),
      std::make_shared<ByLength>()};
  std::vector<ColumnFamily> families = {db->DefaultColumnFamily()};
  for (size_t i = 1; i < 3; ++i) {
    ColumnFamilyOptions options;
    options.comparator = orders[i];
    options.merge_operator = MergeOperator::StringAppend(',');
    families.push_back(
        db->CreateColumnFamily(options, std::to_string(i)).value());
  }
  IndexedBatch batch;
  WriteBatch& base = batch;  // The index must notice changes through it.
  std::string value;
  std::unique_ptr<Iterator> open;  // The index shares its nodes with it.
  const auto change = [&] {
    const size_t f = random.Uniform(3);
    const std::string a = AnyKey(random);
    const std::string b = AnyKey(random);
    const std::string data(random.OneIn(9) ? 300 : 1, "xyz"[random.Uniform(3)]);
    const uint64_t kind = random.Uniform(12);
    if (kind < 4) return base.Put(families[f], a, data);
    if (kind < 8 && f != 0) return base.Merge(families[f], a, data);
    if (kind < 8) {
      return base.PutWithExpiry(
          a, data, db.clock->Now() + absl::Seconds(random.Uniform(3)));
    }
    if (kind == 8 && orders[f]->Compare(a, b) <= 0) {
      return base.DeleteRange(families[f], a, b);
    }
    if (kind == 9) return base.PutLogData(a);
    if (kind == 10) return base.Delete(families[f], a);
    batch.Get(*db.db, {}, families[f], a, &value).IgnoreError();
  };
  const auto roll_back = [&] {
    if (!random.OneIn(4)) {
      open = batch.NewIterator(*db.db, {}, families[random.Uniform(3)]);
    }
    base.RollbackToSavePoint().IgnoreError();
  };
  for (int round = 0; round < 150; ++round) {
    db.clock->Advance(absl::Seconds(1));
    if (random.OneIn(2)) {
      base.Clear();
    } else {
      base = WriteBatch();
    }
    for (uint64_t left = random.Uniform(120); left > 0; --left) {
      if (random.OneIn(12)) base.SetSavePoint();
      if (random.OneIn(12)) roll_back();
      change();
    }
    const std::unique_ptr<const Snapshot> before = db->GetSnapshot();
    ASSERT_OK(db->Write({}, batch));
    const size_t f = random.Uniform(3);
    ReadOptions now;
    if (random.OneIn(3)) now.iterate_lower_bound = AnyKey(random);
    if (random.OneIn(3)) now.iterate_upper_bound = AnyKey(random);
    if (f < 2 && random.OneIn(3)) now.prefix = AnyKey(random);
    ReadOptions then = now;
    then.snapshot = before.get();
    for (int i = 0; i < 20; ++i) {
      const std::string key = AnyKey(random);
      PinnedValue pinned;
      value.clear();
      ASSERT_EQ(batch.Get(*db.db, then, families[f], key, &pinned),
                db->Get(now, families[f], key, &value));
      ASSERT_EQ(pinned.view(), value) << round;
    }
    const auto it = batch.NewIterator(*db.db, then, families[f]);
    const auto expected = db->NewIterator(now, families[f]);
    for (int i = 0; i < 60; ++i) {
      change();  // The iterator must not show it.
      if (random.OneIn(30)) base.RollbackToSavePoint().IgnoreError();
      const uint64_t move = random.Uniform(14);
      const std::string target = AnyKey(random);
      MoveAtRandom(*it, move, target);
      MoveAtRandom(*expected, move, target);
      ASSERT_EQ(PlaceOf(*it), PlaceOf(*expected)) << round << " " << move;
    }
  }
}

TEST(IndexedBatch, RefusesWhatCannotBeRead) {
  SmallDb db;
  SmallDb other;
  IndexedBatch batch;
  batch.Put("put", "v");
  batch.Merge("merged", "no operator");
  IndexedBatch foreign;
  foreign.Put(other->DefaultColumnFamily(), "put", "v");
  const auto snapshot = other->GetSnapshot();
  std::string value;
  for (const absl::Status& status :
       {batch.Get(*db.db, {}, "merged", &value),
        batch.Get(*db.db, {.snapshot = snapshot.get()}, "put", &value),
        batch.Get(*db.db, {}, other->DefaultColumnFamily(), "put", &value),
        foreign.Get(*db.db, {}, "put", &value),
        foreign.NewIterator(*db.db)->status()}) {
    EXPECT_TRUE(absl::IsInvalidArgument(status)) << status;
  }
}

TEST(IndexedBatch, CountsItsMemoryAndOutlivesTheDatabase) {
  SmallDb db;
  auto batch = std::make_unique<IndexedBatch>();
  batch->Put("k", std::string(100000, 'v'));
  const std::unique_ptr<Iterator> it = batch->NewIterator(*db.db);
  EXPECT_GT(db->GetMetrics().indexed_batch_bytes, 200000u);
  IndexedBatch copy = *batch;
  batch.reset();
  EXPECT_EQ(db->GetMetrics().indexed_batch_bytes, 0u);
  PinnedValue value;
  EXPECT_OK(copy.Get(*db.db, {}, "k", &value));
  it->SeekToFirst();
  db.db.reset();
  EXPECT_TRUE(it->value() == value.view());
  it->Next();
  EXPECT_TRUE(absl::IsCancelled(it->status()));
}

}  // namespace
}  // namespace lissom::indexed_batch_test
