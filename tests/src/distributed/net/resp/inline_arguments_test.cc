#include "src/distributed/net/resp/inline_arguments.h"

#include "gmock/gmock.h"
#include "gtest/gtest.h"

namespace lissom::resp::inline_arguments_test {
namespace {

using testing::ElementsAre;
using testing::IsEmpty;
using testing::Optional;

TEST(InlineArguments, AreSeparatedByBlanks) {
  EXPECT_THAT(SplitInlineArguments("  set\ta  1 "),
              Optional(ElementsAre("set", "a", "1")));
  EXPECT_THAT(SplitInlineArguments(""), Optional(IsEmpty()));
  EXPECT_THAT(SplitInlineArguments(" \t\r"), Optional(IsEmpty()));
}

TEST(InlineArguments, MayHaveBlanksInQuotes) {
  EXPECT_THAT(SplitInlineArguments(R"(echo "a b" 'c  d' "" '')"),
              Optional(ElementsAre("echo", "a b", "c  d", "", "")));
  EXPECT_THAT(SplitInlineArguments(R"(a"b c")"), Optional(ElementsAre("ab c")));
}

TEST(InlineArguments, MayHaveAnyByteInDoubleQuotes) {
  EXPECT_THAT(
      SplitInlineArguments(R"("\n\r\t\b\a\\\"\x00\xfF\q\xg1")"),
      Optional(ElementsAre(std::string("\n\r\t\b\a\\\"\0\xff", 9) + "qxg1")));
  EXPECT_THAT(SplitInlineArguments(R"('it\'s \n')"),
              Optional(ElementsAre("it's \\n")));
}

TEST(InlineArguments, NeedBalancedQuotes) {
  for (const char* line : {R"("a)", R"('a)", R"("a"b)", R"('a'b)", R"("a\")",
                           R"("\)", R"("a""b")"}) {
    EXPECT_EQ(SplitInlineArguments(line), std::nullopt) << line;
  }
}

}  // namespace
}  // namespace lissom::resp::inline_arguments_test
