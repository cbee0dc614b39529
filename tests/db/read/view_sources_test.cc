// Iterators with a prefix: they show what a map says, whatever the filters
// contain, and they read no data of tables that the filters rule out.
#include <algorithm>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/fault_injection_file_system.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/open_db.h"
#include "tests/support/test_env.h"
#include "util/random.h"
#include "util/strings.h"

namespace lissom::view_sources_test {
namespace {

Options PrefixOptions(size_t length) {
  Options options;
  options.create_if_missing = true;
  options.file_system = std::make_shared<MemoryFileSystem>();
  options.prefix_extractor = PrefixExtractor::FixedLength(length);
  options.level0_file_num_compaction_trigger = 100;
  options.level0_slowdown_writes_trigger = 200;
  options.level0_stop_writes_trigger = 300;
  return options;
}

// Many of these keys are next to a prefix without having it.
std::string RandomKey(Random& random, size_t max_size) {
  std::string key;
  for (size_t n = random.Uniform(max_size + 1); n > 0; --n) {
    key.push_back("\0\1\xfe\xff"[random.Uniform(4)]);
  }
  if (random.OneIn(8)) key.append(9, '\xff');
  return key;
}

// Makes random moves. `keys` are those that the iterator has to show.
void Walk(Random& random, const Comparator& order,
          const std::vector<std::string>& keys, Iterator& it) {
  const auto count = static_cast<int>(keys.size());
  int at = -1;
  for (int step = 0; step < 24; ++step) {
    const std::string target = RandomKey(random, 4);
    const auto before = [&](int limit) {
      return static_cast<int>(
          std::count_if(keys.begin(), keys.end(), [&](const std::string& key) {
            return order.Compare(key, target) < limit;
          }));
    };
    const uint64_t move = random.Uniform(it.Valid() ? 12 : 4);
    if (move == 0) {
      it.SeekToFirst();
      at = 0;
    } else if (move == 1) {
      it.SeekToLast();
      at = count - 1;
    } else if (move == 2) {
      it.Seek(target);
      at = before(0);
    } else if (move == 3) {
      it.SeekForPrev(target);
      at = before(1) - 1;
    } else {
      move % 2 == 0 ? it.Next() : it.Prev();
      at += move % 2 == 0 ? 1 : -1;
    }
    ASSERT_OK(it.status());
    ASSERT_EQ(
        it.Valid() ? Escape(it.key()) : "none",
        at >= 0 && at < count ? Escape(keys[static_cast<size_t>(at)]) : "none")
        << "move " << move << " to " << Escape(target);
  }
}

void CheckPrefixRead(Random& random, DB& db, const Comparator& order,
                     const std::map<std::string, bool>& live) {
  const std::string prefix = RandomKey(random, 3);
  SCOPED_TRACE(Escape(prefix));
  ReadOptions read;
  read.prefix = prefix;
  const std::string lower = RandomKey(random, 4);
  const std::string upper = RandomKey(random, 4);
  if (random.OneIn(4)) read.iterate_lower_bound = lower;
  if (random.OneIn(4)) read.iterate_upper_bound = upper;
  std::vector<std::string> keys;
  for (const auto& [key, is_live] : live) {
    if (is_live && key.starts_with(prefix) &&
        (!read.iterate_lower_bound || order.Compare(lower, key) <= 0) &&
        (!read.iterate_upper_bound || order.Compare(key, upper) < 0)) {
      keys.push_back(key);
    }
  }
  if (order.Compare("a", "b") > 0) std::reverse(keys.begin(), keys.end());
  Walk(random, order, keys, *db.NewIterator(read));
}

// Tables with different extractors, and with range deletes over prefixes that
// their filters rule out.
TEST(PrefixReads, ShowWhatAMapHasInBothOrders) {
  Random random(TestSeed());
  for (const auto& order :
       {BytewiseComparator(), ReverseBytewiseComparator()}) {
    Options options = PrefixOptions(0);
    options.comparator = order;
    std::map<std::string, bool> live;
    for (size_t round = 0; round < 12 && !HasFailure(); ++round) {
      options.prefix_extractor = PrefixExtractor::FixedLength(round % 4);
      const std::unique_ptr<DB> db = OpenDb(options);
      WriteBatch batch;
      for (int i = round % 6 == 0 ? 150 : 12; i > 0; --i) {
        const std::string key = RandomKey(random, 4);
        live[key] = !random.OneIn(5);
        live[key] ? batch.Put(key, "v") : batch.Delete(key);
      }
      const std::string begin = RandomKey(random, 4);
      const std::string end = RandomKey(random, 4);
      if (order->Compare(begin, end) < 0) batch.DeleteRange(begin, end);
      for (auto& [key, is_live] : live) {
        is_live = is_live && (order->Compare(key, begin) < 0 ||
                              order->Compare(key, end) >= 0);
      }
      ASSERT_OK(db->Write({}, batch));
      if (round % 6 == 2) {
        ASSERT_OK(db->CompactRange({}, std::nullopt, std::nullopt));
      }
      for (int i = 0; i < 40; ++i) CheckPrefixRead(random, *db, *order, live);
      ASSERT_OK(db->Flush({}));
      ASSERT_OK(db->VerifyChecksums());
    }
  }
}

TEST(PrefixReads, ARangeDeleteOfATableThatIsRuledOutStillHides) {
  const std::unique_ptr<DB> db = OpenDb(PrefixOptions(2));
  WriteBatch newer;
  newer.DeleteRange("a", "m:2");
  newer.Put("z:1", "v");
  ASSERT_OK(db->Put({}, "m:1", "v"));
  ASSERT_OK(db->Put({}, "m:2", "v"));
  ASSERT_OK(db->Flush({}));
  ASSERT_OK(db->Write({}, newer));
  ASSERT_OK(db->Flush({}));
  const std::unique_ptr<Iterator> it = db->NewIterator({.prefix = "m:"});
  it->SeekToFirst();
  ASSERT_TRUE(it->Valid());
  EXPECT_EQ(it->key(), "m:2");
  EXPECT_EQ(db->GetMetrics().prefix_filter_useful, 1u);
}

TEST(PrefixReads, ReadOneBlockHoweverManyTablesOverlap) {
  for (const int tables : {3, 30}) {
    Options options = PrefixOptions(3);
    options.filter_policy = FilterPolicy::Bloom(40);
    const auto files =
        std::make_shared<FaultInjectionFileSystem>(options.file_system);
    options.file_system = files;
    const std::unique_ptr<DB> db = OpenDb(options);
    for (int i = 0; i < tables; ++i) {
      WriteBatch batch;
      batch.Put("a", "v");
      batch.Put(absl::StrCat("m", 10 + i, ":key"), "v");
      batch.Put("z", "v");
      ASSERT_OK(db->Write({}, batch));
      ASSERT_OK(db->Flush({}));
    }
    // The first iterator opens the tables.
    const ReadOptions read = {.fill_cache = false, .prefix = "m11:"};
    ASSERT_OK(db->WaitForIdle());
    ASSERT_OK(db->NewIterator(read)->status());
    files->ResetCounters();
    const std::unique_ptr<Iterator> it = db->NewIterator(read);
    it->SeekToFirst();
    ASSERT_TRUE(it->Valid());
    EXPECT_EQ(it->key(), "m11:key");
    EXPECT_LE(files->count(FileOp::kRead, IoContext::Kind::kTable), 1u);
    EXPECT_EQ(db->GetMetrics().prefix_filter_useful,
              static_cast<uint64_t>(2 * (tables - 1)));
  }
}

TEST(PrefixReads, AreRefusedInAnOrderOfTheUser) {
  struct OwnOrder final : Comparator {
    int Compare(std::string_view a, std::string_view b) const override {
      return a.compare(b);
    }
    std::string_view Name() const override { return "test.Own"; }
  };
  Options options = PrefixOptions(0);
  options.comparator = std::make_shared<OwnOrder>();
  const std::unique_ptr<DB> db = OpenDb(options);
  ASSERT_OK(db->Put({}, "a1", "v"));
  const std::unique_ptr<Iterator> it = db->NewIterator({.prefix = "a"});
  it->SeekToFirst();
  EXPECT_FALSE(it->Valid());
  EXPECT_TRUE(absl::IsInvalidArgument(it->status()));
}

}  // namespace
}  // namespace lissom::view_sources_test
