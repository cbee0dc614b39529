// Which tables a new table notes that its range deletes hide.
#include "db/output/covers.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/support/shape.h"

namespace lissom::covers_test {
namespace {

using ::lissom::testing::ParseShape;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

std::vector<Cover> Find(const char* shape,
                        const std::vector<RangeDelete>& ranges) {
  const auto version = ParseShape(shape);
  return FindCovers(*version,
                    RangeDeletes::Build(version->order(), ranges, {}));
}

Cover Over(const char* begin, const char* end, SequenceNumber oldest,
           SequenceNumber newest) {
  return {.begin = begin, .end = end, .oldest = oldest, .newest = newest};
}

TEST(Covers, OneIsEnoughForAllTablesUnderIt) {
  EXPECT_THAT(
      Find("L1: 3[a-d] 4[e-j] 5[k-z]\nL6: 1[b-c] 2[d-j]", {{{"b", "k"}, 99}}),
      ElementsAre(Over("b", "k", 99, 99)));
}

TEST(Covers, MayBeOfSeveralRangeDeletes) {
  // Table 4 has the sequences 40 to 49.
  EXPECT_THAT(Find("L6: 4[d-j]", {{{"b", "e"}, 99}, {{"e", "k"}, 50}}),
              ElementsAre(Over("b", "k", 50, 99)));
}

TEST(Covers, AreOnlyOverWholeAndOlderTables) {
  EXPECT_THAT(Find("L6: 4[d-j]", {{{"b", "j"}, 99}}), IsEmpty())
      << "the last key stays";
  EXPECT_THAT(Find("L6: 4[d-j]", {{{"b", "e"}, 99}, {{"e", "k"}, 45}}),
              IsEmpty())
      << "entries of the table may be newer";
  EXPECT_THAT(Find("L6: 4[d-j]", {{{"b", "e"}, 99}, {{"f", "k"}, 99}}),
              IsEmpty())
      << "there is a gap";
  EXPECT_THAT(Find("L6: 4[x-z]", {{{"b", "e"}, 99}}), IsEmpty());
}

// Returns how many covers there are for 1100 tables, each of them under a range
// delete of its own that ends with a key of this size.
size_t CountOfSeparate(size_t end_bytes) {
  std::string shape = "L6:";
  std::vector<std::string> keys;
  for (int i = 1000; i < 2100; ++i) {
    const std::string key = absl::StrCat(i);
    absl::StrAppend(&shape, " ", key, "[", key, "-", key, "]");
    keys.push_back(key);
    keys.push_back(key + std::string(end_bytes - key.size(), 'z'));
  }
  std::vector<RangeDelete> ranges;
  for (size_t i = 0; i < keys.size(); i += 2) {
    ranges.push_back({{keys[i], keys[i + 1]}, 1'000'000});
  }
  return Find(shape.c_str(), ranges).size();
}

TEST(Covers, HaveLimits) {
  EXPECT_EQ(CountOfSeparate(5), 1024u);
  EXPECT_EQ(CountOfSeparate(1020), 64u) << "64 KiB of keys";
  const std::string long_key(2000, 'z');
  EXPECT_THAT(Find("L6: 4[d-j]", {{{"b", long_key}, 99}}), IsEmpty());
}

}  // namespace
}  // namespace lissom::covers_test
