// How lines are split into fields.
#include "src/tools/formats/row.h"

#include <string>
#include <string_view>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/support/expect_ok.h"

namespace lissom::tools::row_test {
namespace {

using Texts = std::vector<std::string_view>;
using ::testing::HasSubstr;

TEST(Row, AQuotedFieldContinuesInTheNextLine) {
  Row row(',', /*plain=*/false);
  ASSERT_OK(row.AddLine("1,\"a \"\"b\"\","));
  EXPECT_TRUE(row.open());
  row.AddLineEnd("\r\n");
  ASSERT_OK(row.AddLine("c\",5\""));
  EXPECT_EQ(row.Texts(), (Texts{"1", "a \"b\",\r\nc", "5\""}));
}

TEST(Row, QuotesAreTextInAPlainRow) {
  Row row('\t', /*plain=*/true);
  ASSERT_OK(row.AddLine("\"a\t \"b\""));
  EXPECT_EQ(row.Texts(), (Texts{"\"a", " \"b\""}));
}

TEST(Row, PaddingIsRemovedOutsideOfQuotes) {
  Row row(',', /*plain=*/false);
  row.AllowBlanksAroundQuotes(true);
  ASSERT_OK(row.AddLine("a, \" b\", c "));
  row.Trim(row.PaddingOf(/*of_all=*/true));
  EXPECT_EQ(row.Texts(), (Texts{"a", " b", "c "}));
}

TEST(Row, StopsAtTheLimitOfFields) {
  Row row(',', /*plain=*/false);
  ASSERT_OK(row.AddLine(std::string(Row::kMaxFields - 1, ',')));
  row.Clear();
  EXPECT_THAT(row.AddLine(std::string(5'000'000, ',')).ToString(),
              HasSubstr("more than 100000 fields"));
  EXPECT_EQ(row.size(), Row::kMaxFields);
}

TEST(Row, DoesNotKeepTheMemoryOfLongFields) {
  Row row(',', /*plain=*/false);
  ASSERT_OK(row.AddLine(std::string(100'000, 'x') + ",a"));
  row.Clear();
  ASSERT_OK(row.AddLine("a,b"));
  EXPECT_LT(row[0].text.capacity(), 1000u);
}

}  // namespace
}  // namespace lissom::tools::row_test
