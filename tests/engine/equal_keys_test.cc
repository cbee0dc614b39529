// A comparator may call keys with different bytes equal. Every part of the
// engine must then treat them as one key.
#include <array>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/indexed_batch.h"
#include "lissom/repair.h"
#include "lissom/testing/memory_file_system.h"
#include "lissom/transaction.h"
#include "tests/support/expect_ok.h"
#include "tests/support/ignores_case.h"
#include "tests/support/records.h"
#include "tests/support/test_env.h"
#include "util/random.h"
#include "util/strings.h"

namespace lissom::equal_keys_test {
namespace {

// Returns the entries as "key=value ...", and expects the same backwards.
std::string Entries(Iterator& it) {
  std::string forward;
  std::string backward;
  const auto entry = [&] {
    return absl::StrCat(ToAbsl(it.key()), "=", ToAbsl(it.value()), " ");
  };
  for (it.SeekToFirst(); it.Valid(); it.Next()) forward += entry();
  for (it.SeekToLast(); it.Valid(); it.Prev()) backward.insert(0, entry());
  EXPECT_OK(it.status());
  EXPECT_EQ(forward, backward);
  return forward;
}

class EqualKeys : public testing::Test {
 protected:
  void SetUp() override {
    options_.create_if_missing = true;
    options_.file_system = std::make_shared<MemoryFileSystem>(
        MemoryFileSystem::Options{.record_operations = false});
    options_.info_log = std::make_shared<NullLogger>();
    options_.merge_operator = MergeOperator::StringAppend(',');
    Open();
  }
  void Open(bool claims_equal_bytes = false) {
    db_.reset();
    options_.comparator = std::make_shared<IgnoresCase>(claims_equal_bytes);
    auto db = DB::Open(options_, "/db");
    ASSERT_OK(db);
    db_ = *std::move(db);
  }
  void Compact() { ASSERT_OK(db_->CompactRange({}, nullptr, nullptr)); }

  // Returns what Get finds, and expects the same of MultiGet.
  std::string Get(std::string_view key, const ReadOptions& options = {}) {
    std::string value;
    const absl::Status status = db_->Get(options, key, &value);
    std::array<PinnedValue, 1> values;
    std::array<absl::Status, 1> statuses;
    db_->MultiGet(options, {&key, 1}, values, statuses);
    EXPECT_EQ(statuses[0].code(), status.code());
    if (!status.ok()) return absl::IsNotFound(status) ? "absent" : "error";
    EXPECT_EQ(values[0].view(), value);
    return value;
  }
  std::string Scan() { return Entries(*db_->NewIterator()); }

  Options options_;
  std::unique_ptr<DB> db_;
};

TEST_F(EqualKeys, ADeletedKeyDoesNotComeBack) {
  ASSERT_OK(db_->Put({}, "Ada", "old"));
  ASSERT_OK(db_->Flush());
  EXPECT_EQ(Get("aDA"), "old");
  ASSERT_OK(db_->Put({}, "ADA", "new"));
  EXPECT_EQ(Get("Ada"), "new");
  EXPECT_EQ(Scan(), "ADA=new ");
  ASSERT_OK(db_->Delete({}, "ada"));
  ASSERT_OK(db_->Flush());
  EXPECT_EQ(Get("Ada"), "absent");
  Compact();
  EXPECT_EQ(Scan(), "");
  EXPECT_TRUE(db_->GetLiveTables()->empty());
}

TEST_F(EqualKeys, AreFoundInALargeMemtableAndInUncachedCompressedBlocks) {
  constexpr int kKeys = 20'000;
  const auto value = [](int i) {
    return absl::StrCat("an otter eats ", i, " urchins on a day like today");
  };
  for (int i = 0; i < kKeys; ++i) {
    ASSERT_OK(db_->Put({}, absl::StrCat("Key", i), value(i)));
  }
  for (int round = 0; round < 2; ++round) {
    for (int i = 0; i < kKeys; i += 97) {
      ASSERT_EQ(Get(absl::StrCat("kEY", i), {.fill_cache = false}), value(i));
    }
    Compact();
    Open();
  }
}

TEST_F(EqualKeys, VersionsThatSnapshotsKeepMaySpanBlocks) {
  std::array<std::unique_ptr<const Snapshot>, 12> snapshots;
  const auto value = [](size_t i) {
    return std::string(1500, static_cast<char>('a' + i));
  };
  for (size_t i = 0; i < snapshots.size(); ++i) {
    ASSERT_OK(db_->Put({}, i % 2 == 0 ? "key" : "KEY", value(i)));
    snapshots[i] = db_->GetSnapshot();
  }
  Compact();
  for (size_t i = 0; i < snapshots.size(); ++i) {
    const ReadOptions options = {.snapshot = snapshots[i].get()};
    EXPECT_EQ(Get("key", options), value(i));
    EXPECT_EQ(Entries(*db_->NewIterator(options)),
              (i % 2 == 0 ? "key=" : "KEY=") + value(i) + " ");
  }
  EXPECT_OK(db_->VerifyChecksums());
}

// A seek in a block that stays out of the cache unpacks only one key's values.
TEST_F(EqualKeys, AreAllUnpackedByASeek) {
  constexpr int kKeys = 1500;
  Random random(1);
  std::vector<std::string> oldest;
  std::vector<std::unique_ptr<const Snapshot>> snapshots;
  for (const char* const spelling : {"key", "Key", "KEY"}) {
    for (int i = 0; i < kKeys; ++i) {
      const std::string value = RandomRecord(random);
      ASSERT_OK(db_->Put({}, absl::StrCat(spelling, i), value));
      if (snapshots.empty()) oldest.push_back(value);
    }
    snapshots.push_back(db_->GetSnapshot());
  }
  ASSERT_OK(db_->Flush());
  for (int i = 0; i < kKeys; i += 7) {
    const std::string key = absl::StrCat("key", i);
    const auto it = db_->NewIterator(
        {.snapshot = snapshots.front().get(), .fill_cache = false});
    it->SeekForPrev(key);
    ASSERT_TRUE(it->Valid());
    ASSERT_EQ(it->key(), key);
    ASSERT_EQ(it->value(), oldest[static_cast<size_t>(i)]);
  }
}

TEST_F(EqualKeys, ARepairDropsTheOperandsOfALostValue) {
  options_.min_blob_size = 64;
  Open();
  ASSERT_OK(db_->Put({}, "List", std::string(100, 'v')));
  ASSERT_OK(db_->Flush());
  const std::string blob = db_->GetLiveTables()->front().blob_files.at(0);
  ASSERT_OK(db_->Merge({}, "LIST", "operand"));
  db_.reset();
  ASSERT_OK(options_.file_system->RemoveFile("/db/" + blob, {}));
  ASSERT_OK(DB::Repair(options_, "/db"));
  Open();
  EXPECT_EQ(Get("list"), "absent");
}

TEST_F(EqualKeys, ShareTheirMergeOperands) {
  std::string expected = "base";
  ASSERT_OK(db_->Put({}, "List", expected));
  for (int i = 0; i < 40; ++i) {
    const std::string key = i % 2 == 0 ? "list" : "LIST";
    ASSERT_OK(db_->Merge({}, key, absl::StrCat(i)));
    absl::StrAppend(&expected, ",", i);
    ASSERT_EQ(Get("liST"), expected);
    ASSERT_EQ(Scan(), absl::StrCat(key, "=", expected, " "));
    if (i == 30) ASSERT_OK(db_->Flush());
  }
  Compact();
  EXPECT_EQ(Get("list"), expected);
  EXPECT_EQ(db_->GetLiveTables()->front().entries, 1u);
}

TEST_F(EqualKeys, AreOneBoundOfRangeDeletes) {
  for (const char* const key : {"a", "b", "c", "d"}) {
    ASSERT_OK(db_->Put({}, key, "v"));
  }
  Compact();
  const auto before = db_->GetSnapshot();
  ASSERT_OK(db_->DeleteRange({}, "A", "B"));
  ASSERT_OK(db_->DeleteRange({}, "b", "C"));
  ASSERT_OK(db_->DeleteRange({}, "D", "d"));  // It is empty.
  ASSERT_OK(db_->Flush());
  EXPECT_EQ(Scan(), "c=v d=v ");
  ASSERT_OK(db_->DeleteRange({}, "c", "C"));
  Compact();
  EXPECT_OK(db_->VerifyChecksums());
  Open();
  EXPECT_EQ(Scan(), "c=v d=v ");
}

// Releases up to 0.7.0 wrote Bloom filters for every comparator.
TEST_F(EqualKeys, FiltersAreUsedOnlyIfTheComparatorAllowsIt) {
  Open(/*claims_equal_bytes=*/true);
  for (const char* const key : {"A", "Ada", "Z"}) {
    ASSERT_OK(db_->Put({}, key, "v"));
  }
  ASSERT_OK(db_->Flush());
  const uint64_t before = db_->GetMetrics().filter_useful;
  EXPECT_EQ(Get("Bob"), "absent");
  EXPECT_GT(db_->GetMetrics().filter_useful, before);
  Open();
  EXPECT_EQ(Get("ADA"), "v");
  EXPECT_OK(db_->VerifyChecksums());
}

TEST_F(EqualKeys, ShareTheirLock) {
  const auto holder = db_->BeginTransaction();
  ASSERT_OK(holder->Put("Ada", "locked"));
  const auto other =
      db_->BeginTransaction({.lock_timeout = absl::ZeroDuration()});
  EXPECT_TRUE(absl::IsDeadlineExceeded(other->Put("ADA", "v")));
  EXPECT_TRUE(absl::IsUnavailable(db_->Put({.no_slowdown = true}, "ada", "")));
  ASSERT_OK(holder->DeleteRange("b", "B"));  // It is empty, and locks nothing.
  EXPECT_OK(other->Put("b", "v"));
}

TEST_F(EqualKeys, ConflictInOptimisticTransactions) {
  for (const bool flushes : {false, true}) {
    const auto transaction = db_->BeginTransaction(
        {.concurrency = TransactionOptions::Concurrency::kOptimistic});
    ASSERT_OK(transaction->Put("Ada", "lost"));
    ASSERT_OK(db_->Put({}, "ADA", "v"));
    if (flushes) ASSERT_OK(db_->Flush());
    EXPECT_TRUE(absl::IsAborted(transaction->Commit({})));
  }
}

TEST_F(EqualKeys, AreOneKeyInABatch) {
  for (const char* const key : {"A", "B", "C", "D"}) {
    ASSERT_OK(db_->Put({}, key, "old"));
  }
  IndexedBatch batch;
  batch.Put("a", "new");
  batch.Delete("b");
  batch.Merge("c", "1");
  batch.Merge("C", "2");
  // A short batch is searched at first, and a later read builds its index.
  for (int round = 0; round < 2; ++round) {
    std::string value;
    EXPECT_OK(batch.Get(*db_, {}, "A", &value));
    EXPECT_EQ(value, "new");
    EXPECT_TRUE(absl::IsNotFound(batch.Get(*db_, {}, "B", &value)));
    EXPECT_OK(batch.Get(*db_, {}, "c", &value));
    EXPECT_EQ(value, "old,1,2");
    EXPECT_EQ(Entries(*batch.NewIterator(*db_, {})), "a=new C=old,1,2 D=old ");
  }
  const auto it = batch.NewIterator(*db_, {});
  it->Seek("c");
  it->Prev();
  it->Next();
  it->Next();
  ASSERT_TRUE(it->Valid());
  EXPECT_EQ(it->key(), "D");
}

}  // namespace
}  // namespace lissom::equal_keys_test
