#include "src/distributed/net/resp/integer.h"

#include <limits>

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace lissom::resp::integer_test {
namespace {

using testing::Optional;

TEST(ParseInteger, ReadsWhatRedisPrints) {
  EXPECT_THAT(ParseInteger("0"), Optional(0));
  EXPECT_THAT(ParseInteger("-1"), Optional(-1));
  EXPECT_THAT(ParseInteger("10"), Optional(10));
  EXPECT_THAT(ParseInteger("9223372036854775807"),
              Optional(std::numeric_limits<int64_t>::max()));
  EXPECT_THAT(ParseInteger("-9223372036854775808"),
              Optional(std::numeric_limits<int64_t>::min()));
}

TEST(ParseInteger, RefusesEveryOtherForm) {
  for (const char* text :
       {"", "-", "+1", "01", "-0", "-01", " 1", "1 ", "1a", "0x1", "1.0",
        "9223372036854775808", "-9223372036854775809"}) {
    EXPECT_EQ(ParseInteger(text), std::nullopt) << '"' << text << '"';
  }
}

}  // namespace
}  // namespace lissom::resp::integer_test
