// The signs that tell a header from a record.
#include "src/tools/formats/first_row.h"

#include <string>
#include <string_view>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace lissom::tools::first_row_test {
namespace {

using Texts = std::vector<std::string_view>;

TEST(FirstRow, KeyAndValueMustOccurOnceEach) {
  const auto found = FindKeyAndValue(Texts{"id", " VALUE", "Key "});
  EXPECT_THAT(found, testing::Optional(testing::FieldsAre(2, 1)));
  EXPECT_FALSE(FindKeyAndValue(Texts{"key", "value", "key"}).has_value());
  EXPECT_FALSE(FindKeyAndValue(Texts{"key", "values"}).has_value());
}

TEST(FirstRow, OnlyTheExactHeaderOfADumpCounts) {
  for (const TsvText text :
       {TsvText::kEscaped, TsvText::kQuoted, TsvText::kPlain}) {
    EXPECT_EQ(DumpWithHeader(DumpHeader(text)), text);
  }
  EXPECT_FALSE(DumpWithHeader("key\tvalue").has_value());
  EXPECT_FALSE(DumpWithHeader("\"key\"\t\"value\"").has_value());
}

TEST(FirstRow, ARowOfOnlyNumbersIsNotNumbered) {
  EXPECT_TRUE(IsNumbered(Texts{"k1", "2"}));
  EXPECT_TRUE(IsNumbered(Texts{"1", "otter"}));
  EXPECT_FALSE(IsNumbered(Texts{"Region", "2023"}));
  EXPECT_FALSE(IsNumbered(Texts{"2023", " 2024"}));
  EXPECT_FALSE(IsNumbered(Texts{"2024", ""}));
}

TEST(FirstRow, KeysMayDifferOnlyInTheirNumbers) {
  EXPECT_TRUE(DifferOnlyInNumbers("user:9", "\"user:10\" "));
  EXPECT_TRUE(DifferOnlyInNumbers("2024-12-31", "2025-01-01"));
  EXPECT_FALSE(DifferOnlyInNumbers("Column1", "1"));
  EXPECT_FALSE(DifferOnlyInNumbers("user1", "user"));
  EXPECT_FALSE(DifferOnlyInNumbers("1", ""));
}

}  // namespace
}  // namespace lissom::tools::first_row_test
