#include "src/distributed/cluster/keys/key_names.h"

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "src/distributed/cluster/store/stored_keys.h"
#include "tests/src/distributed/cluster/store/map_store.h"
#include "tests/support/expect_ok.h"

namespace lissom::cluster::key_names_test {
namespace {

// Each word is what an owner lists for one key: a value (v), an expired one (e)
// or a tombstone (t), and the count of its stamp. "-" is no record.
std::string Judge(const std::vector<std::string>& words) {
  const PartitionMap partition = PartitionMap::Of(1, {1, 2, 3});
  NameLists lists(partition);
  ServerNumber owner = 0;
  for (const std::string& word : words) {
    Listed listed;
    if (word != "-") {
      StrongRecord& record = listed.stamps.emplace_back().record;
      record.stamp = {{1, 1, 1, 1}, static_cast<uint64_t>(word[1])};
      if (word[0] != 't') record.value = "";
      if (word[0] == 'e') record.expiry_ms = 5;
    }
    lists.Add(++owner, listed);
  }
  const KeyPage page = lists.MakePage(10);
  return page.keys.empty() ? "no" : page.keys[0].is_unsure ? "read" : "yes";
}

TEST(NameLists, AKeyIsLeftOutOnlyIfAReadWouldFindItAbsent) {
  const struct {
    std::vector<std::string> lists;
    const char* verdict;
  } cases[] = {
      {{"v1", "v1"}, "yes"},       {{"v1", "v2"}, "yes"},
      {{"t1", "t1"}, "no"},        {{"e1", "e1"}, "no"},
      {{"v1", "t2"}, "read"},      {{"v1", "-"}, "read"},
      {{"-", "t2"}, "read"},       {{"v1", "t2", "v1"}, "yes"},
      {{"v1", "t2", "t2"}, "no"},  {{"v1", "-", "-"}, "no"},
      {{"v1", "t2", "-"}, "read"},
  };
  for (const auto& each : cases) {
    EXPECT_EQ(Judge(each.lists), each.verdict) << &each - cases;
  }
}

TEST(NameLists, APageEndsWhereTheShortestListDoes) {
  const PartitionMap partition = PartitionMap::Of(1, {1, 2, 3});
  const StrongRecord record = {.stamp = {{1, 1, 1, 1}, 1}, .value = ""};
  NameLists lists(partition);
  lists.Add(1, {.stamps = {{"{t}a", record}, {"{t}c", record}}});
  lists.Add(2, {.stamps = {{"{t}a", record}}, .next = RecordKey("{t}b")});
  const KeyPage page = lists.MakePage(1);
  EXPECT_EQ(page.keys.size(), 1u);
  EXPECT_TRUE(page.next == (KeyPosition{HashSlotOf("t"), "{t}b"}));
}

TEST(ListNames, PagesHaveOneDatabaseAndSkipTheOthers) {
  MapStore::Disk disk;
  MapStore store(disk);
  const StrongRecord record = {.stamp = {{1, 1, 1, 1}, 1},
                               .value = std::string(20'000, 'v')};
  for (int i = 0; i < 180; ++i) {
    const std::string key = absl::StrCat("{", i % 4, "}", i);
    ASSERT_OK(store.Put(key, record, static_cast<Database>(i % 3 * 2)));
  }
  ASSERT_OK(store.Commit());
  List list = {.parts = {0, kHashSlotCount - 1},
               .database = static_cast<Database>(2),
               .max_records = 1000};
  int names = 0;
  int pages = 0;
  do {
    const Listed listed = ListNames(store, 1, list).value();
    for (const Write& each : listed.stamps) {
      names +=
          each.database == list.database && each.record.value == "" ? 1 : 99;
    }
    list.from = listed.next;
  } while (++pages < 100 && list.from.has_value());
  EXPECT_EQ(names, 60);
  EXPECT_GT(pages, 4);
  store.DamageBlockOf(RecordKey("{1}1", list.database));
  list.from = RecordKey("{1}", list.database);
  EXPECT_EQ(ListNames(store, 1, list).status().code(),
            absl::StatusCode::kDataLoss);
}

}  // namespace
}  // namespace lissom::cluster::key_names_test
