#include "src/tools/markup.h"

#include "gtest/gtest.h"

namespace lissom::tools::markup_test {
namespace {

TEST(Markup, EscapesWhatEndsATextOrAnAttribute) {
  EXPECT_EQ(EscapeMarkup("<a b=\"c\">'d' & ä"),
            "&lt;a b=&quot;c&quot;&gt;&#39;d&#39; &amp; ä");
}

TEST(Markup, NumbersHaveNoNeedlessDigits) {
  EXPECT_EQ(SvgNumber(100, 2), "100");
  EXPECT_EQ(SvgNumber(1.5, 2), "1.5");
  EXPECT_EQ(SvgNumber(1.257, 2), "1.26");
  EXPECT_EQ(SvgNumber(-1.257, 1), "-1.3");
  EXPECT_EQ(SvgNumber(-0.01, 1), "0");
}

TEST(Markup, AnElementEscapesItsAttributesButNotItsContent) {
  SvgElement element("g");
  element.Set("x", "1").Set("class", "\"");
  EXPECT_EQ(element.Empty(), "<g x=\"1\" class=\"&quot;\"/>\n");
  EXPECT_EQ(element.StartTag(), "<g x=\"1\" class=\"&quot;\">\n");
  EXPECT_EQ(element.Around("<b/>"), "<g x=\"1\" class=\"&quot;\"><b/></g>\n");
}

}  // namespace
}  // namespace lissom::tools::markup_test
