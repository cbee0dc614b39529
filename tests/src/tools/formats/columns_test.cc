// Which columns make the key and the value.
#include "src/tools/formats/columns.h"

#include <string>
#include <string_view>
#include <vector>

#include "gmock/gmock.h"
#include "gtest/gtest.h"
#include "tests/support/expect_ok.h"

namespace lissom::tools::columns_test {
namespace {

using Texts = std::vector<std::string_view>;
using ::testing::HasSubstr;

// Returns "KEY=VALUE" for the row "1,2,3", or the error.
std::string Apply(const RecordFormat& format, const Texts& header) {
  const auto columns = Columns::Choose(format, header, /*is_header=*/true);
  if (!columns.ok()) return columns.status().ToString();
  Row row(',', /*plain=*/false);
  EXPECT_OK(row.AddLine("1,2,3"));
  Record record;
  EXPECT_OK(columns->MakeRecord(row, &record));
  return record.key + "=" + record.value;
}

TEST(Columns, TheValueIsAllThatIsNotTheKey) {
  const Texts header = {"a", "b", "c"};
  EXPECT_EQ(Apply({}, header), R"(1={"b":"2","c":"3"})");
  EXPECT_EQ(Apply({.key_column = "C,a"}, header), "3/1=2");
  EXPECT_EQ(Apply({.key_column = "a,b,c"}, header), "1/2/3=");
}

TEST(Columns, ANameComesBeforeANumber) {
  EXPECT_EQ(Apply({.key_column = "1", .value_column = "2"}, {"a", "b", "1"}),
            "3=2");
}

TEST(Columns, KeyAndValueNeedNoOption) {
  EXPECT_EQ(Apply({}, {"value", "remarks", "key"}), "3=1");
}

TEST(Columns, AMessageNamesOnlyTheFirstColumns) {
  EXPECT_THAT(Apply({.key_column = "id"}, Texts(1000, "x")),
              HasSubstr("'x' and 950 more"));
}

}  // namespace
}  // namespace lissom::tools::columns_test
