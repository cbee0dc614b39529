// In the text of releases up to 0.7.0, `auto` may mean frames.
#include "db/options/saved_text.h"

#include <string>

#include "gtest/gtest.h"

namespace lissom::saved_text_test {
namespace {

std::string Marked(const std::string& text) {
  return "; auto = with packed values\n" + text;
}

TEST(SavedText, ReadsAutoAsFrames) {
  EXPECT_EQ(FromOldText("compression = auto, auto"),
            "compression = frames, frames");
}

TEST(SavedText, KeepsAListAfterAMark) {
  const std::string list = "compression = frames, auto\n";
  EXPECT_EQ(FromOldText(Marked(list)), Marked(list));
}

TEST(SavedText, AMarkEndsWithItsSection) {
  EXPECT_EQ(FromOldText(Marked("[other]\ncompression = auto\n")),
            Marked("[other]\ncompression = frames\n"));
}

TEST(SavedText, KeepsAListThatAUserHasAdded) {
  EXPECT_EQ(FromOldText("compression = auto\ncompression = auto\n"),
            "compression = frames\ncompression = auto\n");
}

TEST(SavedText, KeepsAllOtherLines) {
  for (const char* text :
       {"", "\n\n", "[frames]\ndisable_auto_compactions = true"}) {
    EXPECT_EQ(FromOldText(text), text);
  }
}

}  // namespace
}  // namespace lissom::saved_text_test
