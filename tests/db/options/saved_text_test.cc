// In saved options, `auto` keeps the meaning that it has for release 0.5.0.
#include "db/options/saved_text.h"

#include <string>

#include "gtest/gtest.h"

namespace lissom::saved_text_test {
namespace {

std::string Marked(const std::string& text) {
  return "; auto = with packed values\n" + text;
}

TEST(SavedText, CallsFramesAuto) {
  EXPECT_EQ(ToSavedText("compression = none, frames\n"),
            "compression = none, auto\n");
  EXPECT_EQ(FromSavedText("compression = auto, auto"),
            "compression = frames, frames");
}

TEST(SavedText, MarksAListThatPacksValues) {
  const std::string list = "compression = frames, auto\n";
  EXPECT_EQ(ToSavedText(list), Marked(list));
  EXPECT_EQ(FromSavedText(Marked(list)), Marked(list));
}

TEST(SavedText, AMarkEndsWithItsSection) {
  EXPECT_EQ(FromSavedText(Marked("[other]\ncompression = auto\n")),
            Marked("[other]\ncompression = frames\n"));
}

TEST(SavedText, KeepsAListThatAUserHasAdded) {
  EXPECT_EQ(FromSavedText("compression = auto\ncompression = auto\n"),
            "compression = frames\ncompression = auto\n");
}

TEST(SavedText, KeepsAllOtherLines) {
  for (const char* text :
       {"", "\n\n", "[frames]\ndisable_auto_compactions = true"}) {
    EXPECT_EQ(ToSavedText(text), text);
    EXPECT_EQ(FromSavedText(text), text);
  }
}

}  // namespace
}  // namespace lissom::saved_text_test
