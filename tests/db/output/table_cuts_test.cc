#include "db/output/table_cuts.h"

#include <cstdint>
#include <string>
#include <string_view>

#include "gtest/gtest.h"
#include "lissom/options.h"

namespace lissom::table_cuts_test {
namespace {

// Each letter is a key that takes one byte. Returns them with a bar at each
// cut.
std::string Cut(std::string_view keys, const TableCuts& cuts) {
  const KeyOrder order(Options().comparator);
  TableCutter cutter(order, cuts);
  std::string tables;
  uint64_t bytes = 0;
  for (const char key : keys) {
    if (cutter.CutsBefore({&key, 1}, bytes)) {
      tables += '|';
      bytes = 0;
    }
    tables += key;
    ++bytes;
  }
  return tables;
}

TEST(TableCuts, TheKeysBetweenTheBoundsGetTheirOwnTable) {
  EXPECT_EQ(Cut("abcdef", {}), "abcdef");
  EXPECT_EQ(Cut("abcdef", {.after = "b"}), "ab|cdef");
  EXPECT_EQ(Cut("abcdef", {.before = "e"}), "abcd|ef");
  EXPECT_EQ(Cut("abcdef", {.after = "b", .before = "e"}), "ab|cd|ef");
  EXPECT_EQ(Cut("af", {.after = "b", .before = "e"}), "a|f");
}

TEST(TableCuts, OneSmallTableFollowsARunOfTombstones) {
  EXPECT_EQ(Cut("adefghi", {.samples = {"b", "c"}, .small_bytes = 2}),
            "a|de|fghi");
}

// Reads that begin at the same key offer the same samples again and again.
TEST(TableCuts, TombstonesThatAreWrittenStayInOneTable) {
  EXPECT_EQ(Cut("abcdef", {.samples = {"b", "b", "d", "d"}, .small_bytes = 9}),
            "abcdef");
}

TEST(TableCuts, ScatteredTombstonesMakeNoCut) {
  EXPECT_EQ(Cut("aceg", {.samples = {"b", "d", "f"}, .small_bytes = 1}),
            "aceg");
}

}  // namespace
}  // namespace lissom::table_cuts_test
