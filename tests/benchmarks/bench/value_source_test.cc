#include "benchmarks/bench/value_source.h"

#include <gtest/gtest.h>

#include <cstddef>
#include <set>
#include <string>
#include <string_view>

namespace lissom::bench::value_source_test {
namespace {

TEST(ValueSource, YcsbRecordsHaveTenNamedFieldsWithLengths) {
  using std::string_literals::operator""s;
  ValueSource source = ValueSource::Ycsb(1);
  // The source begins again after some thousand records.
  for (int i = 0; i < 5000; ++i) {
    const std::string_view record = source.Next();
    ASSERT_EQ(record.size(), 1140u);
    for (size_t field = 0; field < 10; ++field) {
      ASSERT_EQ(record.substr(114 * field, 14),
                "\0\0\0\6field"s + std::to_string(field) + "\0\0\0\x64"s);
    }
  }
}

TEST(ValueSource, YcsbFieldsHaveTheCharactersOfYcsb) {
  ValueSource source = ValueSource::Ycsb(1);
  std::set<std::string_view> records;
  std::set<char> characters[3];
  for (int i = 0; i < 1000; ++i) {
    const std::string_view record = source.Next();
    records.insert(record);
    for (size_t at = 0; at < 100; ++at) {
      characters[at % 3].insert(record[14 + at]);
    }
  }
  EXPECT_EQ(records.size(), 1000u);
  EXPECT_EQ(characters[0].size(), 32u);
  EXPECT_EQ(*characters[0].rbegin(), '?');
  EXPECT_EQ(characters[1].size(), 64u);
  EXPECT_EQ(*characters[1].rbegin(), '_');
  EXPECT_EQ(characters[2].size(), 64u);
  EXPECT_EQ(*characters[2].rbegin(), '\x7f');
}

}  // namespace
}  // namespace lissom::bench::value_source_test
