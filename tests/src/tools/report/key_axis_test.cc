// Keys to places: what a report draws its bars by.
#include "src/tools/report/key_axis.h"

#include <string>
#include <vector>

#include "gtest/gtest.h"
#include "tests/support/shape.h"

namespace lissom::tools::key_axis_test {
namespace {

using NewTable = VersionEdit::NewTable;

std::vector<NewTable> Tables(const std::vector<std::string>& shapes) {
  std::vector<NewTable> tables;
  tables.reserve(shapes.size());
  for (const std::string& shape : shapes) {
    tables.push_back({.level = 1, .table = testing::ParseTable(shape)});
  }
  return tables;
}

std::vector<std::string> Keys(const std::vector<KeyAxis::Mark>& marks) {
  std::vector<std::string> keys;
  keys.reserve(marks.size());
  for (const KeyAxis::Mark& mark : marks) keys.emplace_back(mark.key);
  return keys;
}

TEST(KeyAxis, AStretchIsAsWideAsItsBytes) {
  const auto tables = Tables({"1[a-c]:1M", "2[d-f]:3M", "3[g-i]:4M"});
  const KeyAxis axis(tables, false);
  const auto width = [&](size_t i) {
    const KeyAxis::Span span = axis.Of(tables[i].table);
    return span.end - span.begin;
  };
  EXPECT_EQ(axis.Of(tables[0].table).begin, 0);
  EXPECT_DOUBLE_EQ(axis.Of(tables[2].table).end, 1);
  EXPECT_NEAR(width(1) / width(0), 3, 0.1);
  EXPECT_NEAR(width(2) / width(0), 4, 0.1);
  EXPECT_LT(axis.Of(tables[0].table).end, axis.Of(tables[1].table).begin);
}

TEST(KeyAxis, ATableAboveLiesOverWhatItCovers) {
  const auto tables = Tables({"1[a-c]", "2[d-f]", "3[b-e]:1K", "4[a-f]"});
  const KeyAxis axis(tables, false);
  EXPECT_GT(axis.Of(tables[2].table).begin, axis.Of(tables[0].table).begin);
  EXPECT_LT(axis.Of(tables[2].table).end, axis.Of(tables[1].table).end);
  EXPECT_EQ(axis.Of(tables[3].table).begin, 0);
  EXPECT_DOUBLE_EQ(axis.Of(tables[3].table).end, 1);
}

TEST(KeyAxis, OneKeyHasItsBytesToo) {
  const auto alone = Tables({"1[k-k]"});
  const KeyAxis::Span span = KeyAxis(alone, false).Of(alone[0].table);
  EXPECT_EQ(span.begin, 0);
  EXPECT_DOUBLE_EQ(span.end, 1);
  const auto two = Tables({"1[a-a]:1M", "2[b-c]:1M"});
  const KeyAxis axis(two, false);
  EXPECT_NEAR(axis.Of(two[0].table).end, 0.49, 0.02);
}

TEST(KeyAxis, TheReverseOrderRunsTheOtherWay) {
  auto tables = Tables({"1[a-c]", "2[d-f]"});
  for (NewTable& t : tables) std::swap(t.table.smallest, t.table.largest);
  const KeyAxis axis(tables, true);
  EXPECT_EQ(axis.Of(tables[1].table).begin, 0);
  EXPECT_EQ(Keys(axis.Marks(2)), (std::vector<std::string>{"f", "a"}));
}

TEST(KeyAxis, MarksAreKeysAtTheirPlaces) {
  const auto tables = Tables({"1[user/10-user/15]:3M", "2[user/16-user/17]:1M",
                              "3[user/18-user/19]:4M"});
  const KeyAxis axis(tables, false);
  const std::vector<KeyAxis::Mark> marks = axis.Marks(5);
  // Marks are three quarters of a step apart, at least.
  EXPECT_EQ(Keys(marks),
            (std::vector<std::string>{"user/10", "user/15", "user/19"}));
  EXPECT_EQ(marks[0].place, 0);
  EXPECT_EQ(marks[1].place, axis.Of(tables[0].table).end);
  EXPECT_EQ(marks[2].place, 1);
  EXPECT_EQ(axis.shared_prefix(), 6u);
}

TEST(KeyAxis, OneTableHasTwoMarks) {
  const auto tables = Tables({"1[apple-pear]"});
  EXPECT_EQ(Keys(KeyAxis(tables, false).Marks(5)),
            (std::vector<std::string>{"apple", "pear"}));
  const auto one_key = Tables({"1[fig-fig]"});
  EXPECT_EQ(Keys(KeyAxis(one_key, false).Marks(5)),
            std::vector<std::string>{"fig"});
  const KeyAxis none({}, false);
  EXPECT_TRUE(none.empty());
  EXPECT_TRUE(none.Marks(5).empty());
}

}  // namespace
}  // namespace lissom::tools::key_axis_test
