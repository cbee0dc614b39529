// A Get from a warm cache allocates nothing.
#include "absl/strings/str_cat.h"
#include "tests/support/allocation_counter.h"
#include "tests/support/expect_ok.h"
#include "tests/table/table_testing.h"

namespace lissom::table_allocation_test {
namespace {

TEST(TableAllocation, AWarmGetAllocatesNothing) {
  std::vector<TestEntry> entries;
  entries.reserve(20'000);
  for (int i = 0; i < 20'000; ++i) {
    entries.push_back({InternalKey(absl::StrCat("user", 1'000'000 + i),
                                   PackTrailer(5, EntryKind::kPut)),
                       std::string(100, 'v')});
  }
  for (size_t count : {size_t{100}, entries.size()}) {
    const TestTable table = BuildTable(
        BuilderOptions(),
        {entries.begin(), entries.begin() + static_cast<ptrdiff_t>(count)});
    const auto reader = MustOpen(table);
    std::vector<std::string> keys;
    keys.reserve(1000);
    for (int i = 0; i < 1000; ++i) {
      keys.push_back(absl::StrCat("user", 1'000'000 + i, i % 2 ? "x" : ""));
    }
    for (bool warm : {false, true}) {
      const unsigned long allocations = CountAllocations([&] {
        for (const std::string& key : keys) {
          PointResult result;
          const auto found =
              reader->Get(LookupKey(key, kMaxSequence), {}, &result);
          ASSERT_OK(found);
        }
      });
      if (warm) {
        EXPECT_EQ(allocations, 0u);
      } else if (kCountsAllocations) {
        EXPECT_GT(allocations, 0u);  // The counter counts.
      }
    }
  }
}

// Every scan makes new iterators, one for each table.
TEST(TableAllocation, AWarmSeekAllocatesNothingButTheIterator) {
  std::vector<TestEntry> entries;
  entries.reserve(20'000);
  for (int i = 0; i < 20'000; ++i) {
    entries.push_back({InternalKey(absl::StrCat("user", 1'000'000 + i),
                                   PackTrailer(5, EntryKind::kPut)),
                       std::string(100, 'v')});
  }
  const TestTable table = BuildTable(BuilderOptions(), entries);
  const auto reader = MustOpen(table);
  constexpr unsigned long kSeeks = 1000;
  const auto seek_all = [&] {
    for (unsigned long i = 0; i < kSeeks; ++i) {
      const std::string key =
          absl::StrCat(1'000'000 + i * 19, i % 2 ? "x" : "");
      const auto it = reader->NewIterator({});
      it->Seek({"user" + key, SeekTrailer(kMaxSequence)});
      ASSERT_TRUE(it->Valid());
    }
  };
  seek_all();
  const unsigned long allocations = CountAllocations(seek_all);
  if (kCountsAllocations) {
    EXPECT_EQ(allocations, kSeeks);
  }
}

TEST(TableAllocation, ASeekMakesNoHeadsForABlockThatIsNotKept) {
  std::vector<TestEntry> entries;
  for (const char* key : {"a", "c", "e"}) {
    entries.push_back({InternalKey(key, PackTrailer(5, EntryKind::kPut)), "v"});
  }
  const TestTable table = BuildTable(BuilderOptions(), entries);
  for (const bool kept : {false, true}) {
    const auto reader = MustOpen(table);
    const auto it = reader->NewIterator({.fill_cache = kept});
    it->SeekToFirst();
    const unsigned long allocations = CountAllocations([&] {
      it->Seek({"b", SeekTrailer(kMaxSequence)});
    });
    EXPECT_EQ(it->key().user_key, "c");
    EXPECT_EQ(allocations, kept && kCountsAllocations ? 1u : 0u);
  }
}

TEST(TableAllocation, AddingAllocatesByTheBlockNotByTheEntry) {
  std::string bytes;
  bytes.reserve(32 << 20);
  auto builder = TableBuilder::Create(
      BuilderOptions(), "t", std::make_unique<StringWritableFile>(&bytes));
  const std::string value(100, 'v');
  unsigned long before = 0;
  constexpr int kEntries = 100'000;
  for (int i = 0; i < kEntries; ++i) {
    char key[24];
    std::snprintf(key, sizeof key, "user%012d", i);
    if (i == kEntries / 2) before = g_allocations.load();
    ASSERT_OK(builder->Add({key, PackTrailer(7, EntryKind::kPut)}, value));
  }
  EXPECT_LT(g_allocations.load() - before, 200u);
}

}  // namespace
}  // namespace lissom::table_allocation_test
