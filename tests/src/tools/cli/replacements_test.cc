// Are the records that replace a value counted exactly, and what does it cost?
#include "src/tools/cli/replacements.h"

#include <cstdint>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "lissom/db.h"
#include "lissom/testing/memory_file_system.h"
#include "tests/support/expect_ok.h"
#include "tests/support/test_env.h"
#include "util/random.h"

namespace lissom::tools::replacements_test {
namespace {

using Keys = std::vector<std::string>;

std::unique_ptr<DB> NewDatabase(std::shared_ptr<const Comparator> order) {
  Options options;
  options.create_if_missing = true;
  options.file_system = std::make_shared<MemoryFileSystem>();
  options.comparator = std::move(order);
  return DB::Open(options, "/db").value();
}

uint64_t Load(DB& db, ReplacementCounter& counter, const Keys& keys) {
  const Replacements found = counter.Count(keys);
  EXPECT_EQ(found.unknown, 0u) << found.error;
  for (const std::string& key : keys) EXPECT_OK(db.Put({}, key, ""));
  return found.count;
}

TEST(Replacements, AreTheRecordsThatAddNoKey) {
  Random random(TestSeed());
  for (const auto& order :
       {BytewiseComparator(), ReverseBytewiseComparator()}) {
    const std::unique_ptr<DB> db = NewDatabase(order);
    std::set<std::string> stored;
    for (int load = 0; load < 3; ++load) {
      ReplacementCounter counter(*db, db->DefaultColumnFamily(), order);
      for (int batch = 0; batch < 30; ++batch) {
        Keys keys(random.Uniform(10));
        uint64_t expected = 0;
        for (std::string& key : keys) {
          key = absl::StrCat(random.Uniform(5 + stored.size() * 2));
          if (!stored.insert(key).second) ++expected;
        }
        ASSERT_EQ(Load(*db, counter, keys), expected);
      }
    }
  }
}

TEST(Replacements, CostNoLookupForSortedRecordsAndOneForOthers) {
  for (const uint64_t records : {100u, 1000u}) {
    const std::unique_ptr<DB> db = NewDatabase(BytewiseComparator());
    ReplacementCounter counter(*db, db->DefaultColumnFamily(),
                               BytewiseComparator());
    for (const uint64_t expected : {uint64_t{0}, records}) {
      uint64_t replaced = 0;
      for (uint64_t i = 0; i < records; i += 2) {
        replaced += Load(*db, counter,
                         {absl::StrCat(1000 + i), absl::StrCat(1001 + i)});
      }
      EXPECT_EQ(replaced, expected);
      EXPECT_EQ(db->GetMetrics().gets, expected);
    }
  }
}

}  // namespace
}  // namespace lissom::tools::replacements_test
